//! Finds the releases in the corpus, and reads their files.
//!
//! To add a release:
//!
//! 1. Create a folder with the name of its commit, and add that to `RELEASES`.
//! 2. Write one file of each kind into `files/` with the released binary. Pack folders as `.tar.gz`: the tests
//!    unpack them. Use relative paths, and start the binary as `fencepost`, so that no file names your machine.
//! 3. Open each of them with a `[[check]]` in `checks.toml`, and each job file with a `[[job]]`. Run `compare` on a
//!    job file only if its format is new.
//! 4. Pack the `.toml` files of `scenarios/` as `scenarios.tar.gz`.
//!
//! If the promise about programs moves to that release, also change `PROMISED`, and move these parts there:
//!
//! 5. The checks with `fields`. `tests/released/record.py BINARY CHECKOUT FOLDER` then writes `json/` and
//!    `command-line.txt`.
//! 6. `programs.tar.gz`. In its manifests, `{{checkout}}` stands for the path of the checkout.
//! 7. `guides.rs`.

use crate::support::{ROOT, TempProject};
use std::fs;
use std::path::{Path, PathBuf};

/// The commit of each release, oldest first.
const RELEASES: [&str; 10] = [
    "db900f8", "a7ac828d", "00210ff7", "e31ba632", "93d2a312", "f9526dda", "aaf5b78b", "99719a0e",
    "7fbee4da", "2cbe69e3",
];

/// The release whose manual programs may rely on.
pub const PROMISED: Release = Release { name: "2cbe69e3" };

pub struct Release {
    pub name: &'static str,
}

fn corpus() -> PathBuf {
    Path::new(ROOT).join("tests/released")
}

impl Release {
    pub fn all() -> [Release; RELEASES.len()] {
        RELEASES.map(|name| Release { name })
    }

    pub fn path(&self, file: &str) -> PathBuf {
        corpus().join(self.name).join(file)
    }

    pub fn read(&self, file: &str) -> String {
        fs::read_to_string(self.path(file)).unwrap_or_else(|error| panic!("{}/{file}: {error}", self.name))
    }

    /// Creates a temporary folder with a copy of `files`, in which the archives are unpacked.
    pub fn project(&self) -> TempProject {
        let (project, folder) = (TempProject::new(), self.path("files"));
        for file in files_in(&folder) {
            if file.ends_with(".tar.gz") {
                unpack(&folder.join(file), &project);
            } else {
                project.write(&file, fs::read(folder.join(&file)).unwrap());
            }
        }
        project
    }
}

/// Ignores the permissions in the archive: some of its folders are read-only.
pub fn unpack(archive: &Path, project: &TempProject) {
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(fs::File::open(archive).unwrap()));
    for mut entry in archive.entries().unwrap().map(Result::unwrap) {
        let path = project.folder.path().join(entry.path().unwrap());
        if entry.header().entry_type().is_dir() {
            fs::create_dir_all(path).unwrap();
        } else {
            assert!(entry.header().entry_type().is_file(), "{}", path.display());
            fs::create_dir_all(path.with_file_name("")).unwrap();
            std::io::copy(&mut entry, &mut fs::File::create(path).unwrap()).unwrap();
        }
    }
}

/// The sorted paths of all files under a folder, relative to it.
pub fn files_in(folder: &Path) -> Vec<String> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.path().is_dir() {
            files.extend(files_in(&entry.path()).iter().map(|file| format!("{name}/{file}")));
        } else {
            files.push(name);
        }
    }
    files.sort();
    files
}

#[test]
fn every_folder_of_the_corpus_is_a_listed_release() {
    let files = files_in(&corpus());
    let folders = files.iter().filter_map(|file| Some(file.split_once('/')?.0));
    let unlisted: Vec<&str> = folders.filter(|folder| !RELEASES.contains(folder)).collect();
    assert!(unlisted.is_empty(), "add to RELEASES: {unlisted:?}");
}
