//! The functions of `fs` that take a path, on a simulated disk.

use super::blocking::blocking;
use super::descriptor::Descriptor;
use super::disk::{Access, Entry, absolute};
use super::machine::{Call, Machine};
use std::io::{self, ErrorKind};
use std::path::Path;

const RENAMED_FOLDER: &str = "the lock renamed a folder, but `fencepost_io::fs` can rename only files";

pub(crate) async fn read(machine: &Machine, path: &Path) -> io::Result<Vec<u8>> {
    let path = absolute(path);
    let reading = blocking(machine, move |machine, _| {
        let disk = machine.disk();
        disk.content(disk.find(&path)?).map(<[u8]>::to_vec)
    });
    reading.await
}

/// The file is empty for a while. The write follows even if the caller stops waiting.
pub(crate) async fn write(machine: &Machine, path: &Path, bytes: Vec<u8>) -> io::Result<()> {
    let (path, access) =
        (absolute(path), Access { write: true, create: true, truncate: true, ..Access::default() });
    let opening = blocking(machine, move |machine, _| {
        let file = Descriptor::open(machine, &path, access);
        file.map(|file| blocking(machine, move |machine, world| file.write(machine, world, &mut 0, &bytes)))
    });
    opening.await?.await
}

pub(crate) async fn rename(machine: &Machine, from: &Path, to: &Path) -> io::Result<()> {
    let (from, to) = (absolute(from), absolute(to));
    let renaming = blocking(machine, |machine, _| {
        if machine.is_harsh && matches!(machine.disk().find(&from), Ok(Entry::Folder)) {
            machine.call(Call::NotSimulated(RENAMED_FOLDER));
        }
        machine.disk().rename(from, to)
    });
    renaming.await
}

pub(crate) async fn remove_file(machine: &Machine, path: &Path) -> io::Result<()> {
    let path = absolute(path);
    blocking(machine, |machine, _| machine.disk().remove(path)).await
}

pub(crate) async fn create_dir_all(machine: &Machine, path: &Path) -> io::Result<()> {
    let path = absolute(path);
    blocking(machine, move |machine, _| machine.disk().create_folders(&path)).await
}

pub(crate) async fn try_exists(machine: &Machine, path: &Path) -> io::Result<bool> {
    let path = absolute(path);
    match blocking(machine, move |machine, _| machine.disk().find(&path)).await {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        found => found.map(|_| true),
    }
}
