use super::{assert_reached, compare, log, seeds, shown};
use crate::services::on_tokio::server;
use fencepost_io::fs::{self, File};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::io::SeekFrom;
use std::path::Path;
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};

/// The first four are never folders, which a simulated disk cannot rename.
const PATHS: [&str; 7] = ["a", "./a", "b", "d/a", "d", "d/e", "a/x"];

fn text(rng: &mut StdRng) -> Vec<u8> {
    (0..rng.random_range(0..8)).map(|_| rng.random_range(b'a'..=b'z')).collect()
}

async fn call_on_path(rng: &mut StdRng, folder: &Path, files: &mut Vec<File>) -> String {
    let index = rng.random_range(0..PATHS.len());
    let (path, file) = (folder.join(PATHS[index]), PATHS[rng.random_range(0..4)]);
    let result = match rng.random_range(0..12) {
        0 | 1 => format!("read {}", shown(fs::read_to_string(path).await)),
        2 => format!("write {}", shown(fs::write(path, text(rng)).await)),
        3 => format!("rename from {file} {}", shown(fs::rename(folder.join(file), path).await)),
        4 => format!("remove {}", shown(fs::remove_file(path).await)),
        5 => format!("exists {}", shown(fs::try_exists(path).await)),
        6 | 7 if matches!(index, 4 | 5) => format!("create folder {}", shown(fs::create_dir_all(path).await)),
        _ => {
            let flags = [0.8, 0.7, 0.2, 0.2, 0.5, 0.1].map(|chance| rng.random_bool(chance));
            let mut options = File::options();
            options.read(flags[0]).write(flags[1]).append(flags[2]).truncate(flags[3]);
            let opened = match options.create(flags[4]).create_new(flags[5]).open(path).await {
                // The position in a folder depends on the file system.
                Ok(file) if index >= 4 => file.sync_all().await,
                opened => opened.map(|file| files.push(file)),
            };
            format!("open {flags:?} {}", shown(opened))
        }
    };
    format!("{} {result}", PATHS[index])
}

async fn call_on_file(rng: &mut StdRng, file: &mut File) -> String {
    let (size, by) = (rng.random_range(0..12), rng.random_range(-6..4));
    match rng.random_range(0..12) {
        0..4 => format!("write {}", shown(file.write(&text(rng)).await)),
        4..7 => {
            let mut bytes = vec![0; size as usize];
            format!("read {size} {}", shown(file.read(&mut bytes).await.map(|count| &bytes[..count])))
        }
        7 | 8 => {
            let to =
                [SeekFrom::Start(size), SeekFrom::Current(by), SeekFrom::End(by)][rng.random_range(0..3)];
            format!("seek {to:?} {}", shown(file.seek(to).await))
        }
        9 => format!("set_len {size} {}", shown(file.set_len(size).await)),
        10 => format!("flush {}", shown(file.flush().await)),
        _ => format!("sync {}", shown(file.sync_data().await)),
    }
}

async fn use_files(folder: &Path, seed: u64) -> Vec<String> {
    let (rng, mut files, mut seen) = (&mut StdRng::seed_from_u64(seed), Vec::new(), Vec::new());
    for _ in 0..60 {
        if files.is_empty() || rng.random_bool(0.6) {
            seen.push(call_on_path(rng, folder, &mut files).await);
            continue;
        }
        let index = rng.random_range(0..files.len());
        for _ in 0..3 {
            seen.push(format!("{index} {}", call_on_file(rng, &mut files[index]).await));
        }
        // A pending write would race with the calls on other handles.
        seen.push(format!("{index} flush {}", shown(files[index].flush().await)));
    }
    seen
}

#[tokio::test]
async fn files_behave_as_on_linux() {
    let mut all = Vec::new();
    for seed in seeds(40) {
        let real = use_files(tempfile::tempdir().unwrap().path(), seed).await;
        let simulated = server(move || async move {
            log(use_files("/data".as_ref(), seed).await);
            Ok(())
        });
        compare(&real, simulated, seed);
        all.extend(real);
    }
    assert_reached(&all, &["NotFound", "AlreadyExists", "NotADirectory", "IsADirectory", "flush Err", "\\0"]);
}
