//! Packs a folder into a reproducible `.tar.gz`.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use flate2::{Compression, GzBuilder};
use tar::{Builder, EntryType, Header};
use walkdir::WalkDir;

/// Packs the files of `folder` under `name`. Owner, time and umask of this machine are left out.
pub fn write(folder: &Path, name: &str, archive: &Path) -> io::Result<()> {
    // Leave the file name and time out of the gzip header, so that the archive is reproducible.
    let gzip = GzBuilder::new().mtime(0).write(File::create(archive)?, Compression::best());
    let mut tar = Builder::new(gzip);
    for entry in WalkDir::new(folder).sort_by_file_name() {
        let entry = entry?;
        if entry.file_type().is_dir() {
            continue;
        }
        let (path, bytes) =
            (entry.path().strip_prefix(folder).map_err(io::Error::other)?, fs::read(entry.path())?);
        let mut header = Header::new_ustar();
        header.set_entry_type(EntryType::Regular);
        let is_program = ["fencepost", "fencepost-copy"].iter().any(|name| path.ends_with(name));
        header.set_mode(if is_program { 0o755 } else { 0o644 });
        header.set_size(bytes.len() as u64);
        tar.append_data(&mut header, Path::new(name).join(path), bytes.as_slice())?;
    }
    tar.into_inner()?.finish()?.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_files_are_the_same_archive_whenever_they_were_written() -> io::Result<()> {
        let dist_folder = tempfile::tempdir()?;
        let mut archives = Vec::new();
        for (turn, order) in
            [["b.txt", "a/c.txt", "fencepost"], ["fencepost", "a/c.txt", "b.txt"]].iter().enumerate()
        {
            let folder = dist_folder.path().join(turn.to_string());
            fs::create_dir_all(folder.join("a"))?;
            for path in order {
                fs::write(folder.join(path), path)?;
            }
            if turn == 0 {
                File::open(folder.join("b.txt"))?.set_modified(std::time::UNIX_EPOCH)?;
            }
            let archive = dist_folder.path().join(format!("{turn}.tar.gz"));
            write(&folder, "fencepost-1", &archive)?;
            archives.push(fs::read(archive)?);
        }
        assert_eq!(archives[0], archives[1]);
        let mut tar = tar::Archive::new(flate2::read::GzDecoder::new(archives[0].as_slice()));
        let mut entries = Vec::new();
        for entry in tar.entries()? {
            let entry = entry?;
            entries.push((
                entry.path()?.display().to_string(),
                entry.header().mode()?,
                io::read_to_string(entry)?,
            ));
        }
        let entry = |path: &str, mode: u32| (format!("fencepost-1/{path}"), mode, path.to_owned());
        assert_eq!(entries, [entry("a/c.txt", 0o644), entry("b.txt", 0o644), entry("fencepost", 0o755)]);
        Ok(())
    }
}
