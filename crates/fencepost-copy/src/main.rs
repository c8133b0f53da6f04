//! `fencepost-copy FROM TO` copies a folder to or from an object store. `fencepost merge` uses it to download
//! the results of a sweep that was split between machines.

mod settings;

use futures_util::{StreamExt, TryStreamExt};
use object_store::path::Path as Key;
use object_store::{ObjectStore, ObjectStoreExt, WriteMultipart};
use std::error::Error;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::Path;
use std::process::ExitCode;
use tempfile::{Builder, NamedTempFile};
use url::Url;
use walkdir::WalkDir;

const USAGE: &str = "\
Usage: fencepost-copy FROM TO

Copies a folder to or from an object store. One of both is a folder, the other one a URL such as
s3://bucket/folder, gs://bucket/folder or az://container/folder. Credentials, region and endpoint
come from variables that begin with AWS_, GOOGLE_ or AZURE_, such as AWS_ACCESS_KEY_ID, AWS_REGION
and AWS_ENDPOINT_URL.
";
/// The exit code of `fencepost` for wrong arguments.
const WRONG: u8 = 254;
/// The maximum number of files, or of pieces of one file, that are copied at the same time.
const AT_ONCE: usize = 16;
/// The file that marks a folder as a stored run. It is uploaded last, so that readers never see a partial
/// upload.
const HEAD: &str = "run.json";

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [from, to] = arguments.as_slice() else {
        eprint!("{USAGE}");
        return ExitCode::from(if arguments == ["--help"] { 0 } else { WRONG });
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    match runtime.map_err(Into::into).and_then(|runtime| runtime.block_on(copy(from, to))) {
        Ok(files) => {
            eprintln!("Copied {files} files to {to}");
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("error: `{from}` cannot be copied to `{to}`: {error}");
            ExitCode::from(WRONG)
        }
    }
}

/// Copies all files, and returns their number.
async fn copy(from: &str, to: &str) -> Result<usize, Box<dyn Error>> {
    match (from.contains("://"), to.contains("://")) {
        (true, false) => download(from, Path::new(to)).await,
        (false, true) => upload(Path::new(from), to).await,
        _ => Err("one of both has to be a folder, and the other one a URL such as s3://bucket/folder".into()),
    }
}

fn open(url: &str) -> Result<(Box<dyn ObjectStore>, Key), Box<dyn Error>> {
    let options = settings::settings(std::env::vars_os());
    Ok(object_store::parse_url_opts(&Url::parse(url)?, options)?)
}

async fn download(from: &str, to: &Path) -> Result<usize, Box<dyn Error>> {
    let (store, folder) = open(from)?;
    let found: Vec<Key> = store.list(Some(&folder)).map_ok(|object| object.location).try_collect().await?;
    if found.is_empty() {
        return Err("there is nothing".into());
    }
    let files = futures_util::stream::iter(&found).map(|key| async {
        let inside = key.prefix_match(&folder).into_iter().flatten();
        let path = inside.fold(to.to_owned(), |path, part| path.join(part.as_ref()));
        // If the file is a link, replace its target.
        let path = path.canonicalize().unwrap_or(path);
        let mut draft = draft_for(&path)?;
        let mut pieces = store.get(key).await?.into_stream();
        while let Some(piece) = pieces.try_next().await? {
            draft.write_all(&piece)?;
        }
        draft.persist(path)?;
        Ok::<(), Box<dyn Error>>(())
    });
    files.buffer_unordered(AT_ONCE).try_collect::<()>().await?;
    Ok(found.len())
}

/// A temporary file beside `path`, with the mode of that file. So a broken download leaves the file as it was.
fn draft_for(path: &Path) -> io::Result<NamedTempFile> {
    let folder = path.parent().ok_or(io::ErrorKind::IsADirectory)?;
    fs::create_dir_all(folder)?;
    let draft = Builder::new().prefix(".fencepost-").make_in(folder, |name| File::create_new(name))?;
    if let Ok(old) = path.metadata() {
        draft.as_file().set_permissions(old.permissions())?;
    }
    Ok(draft)
}

async fn upload(from: &Path, to: &str) -> Result<usize, Box<dyn Error>> {
    let (store, folder) = open(to)?;
    let entries: Vec<_> = WalkDir::new(from).sort_by_file_name().into_iter().collect::<Result<_, _>>()?;
    let mut files: Vec<&Path> =
        entries.iter().filter(|entry| entry.file_type().is_file()).map(|entry| entry.path()).collect();
    files.sort_by_key(|file| file.ends_with(HEAD));
    for file in &files {
        let mut key = folder.to_string();
        file.strip_prefix(from)?.iter().for_each(|part| key += &format!("/{}", part.to_string_lossy()));
        let mut upload = WriteMultipart::new(store.put_multipart(&Key::parse(key)?).await?);
        let (mut file, mut piece) = (File::open(file)?, vec![0; 1 << 20]);
        loop {
            let length = file.read(&mut piece)?;
            if length == 0 {
                break;
            }
            upload.wait_for_capacity(AT_ONCE).await?;
            upload.write(&piece[..length]);
        }
        upload.finish().await?;
    }
    Ok(files.len())
}
