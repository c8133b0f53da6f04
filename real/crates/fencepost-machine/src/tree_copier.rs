//! Copies folders again and again, and stores each version of a file only once.

use nix::sys::stat::{Mode, SFlag, mknod};
use std::collections::BTreeMap;
use std::fs::{self, File, FileTimes, Metadata};
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt, lchown, symlink};
use std::path::{Path, PathBuf};

/// Makes copies that nobody may change, because they share their files.
#[derive(Debug, Default)]
pub struct TreeCopier {
    /// The latest copy of each file, and the version of the file that it has.
    copies: BTreeMap<PathBuf, (PathBuf, [i64; 4])>,
}

impl TreeCopier {
    /// Copies all that is in the folder `from` into the empty folder `to`, with the marks of an overlay. Sockets and
    /// pipes are left out.
    pub fn copy(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            let (original, copy, file) = (entry.path(), to.join(entry.file_name()), entry.metadata()?);
            if file.is_dir() {
                fs::create_dir(&copy)?;
                self.copy(&original, &copy)?;
                keep_attributes(&original, &copy, &file)?;
            } else if file.is_symlink() {
                symlink(fs::read_link(&original)?, &copy)?;
            } else if file.file_type().is_char_device() {
                mknod(&copy, SFlag::S_IFCHR, Mode::empty(), 0)?;
            } else if file.is_file() {
                let version = [file.ino() as i64, file.size() as i64, file.ctime(), file.ctime_nsec()];
                let earlier = self.copies.get(&original).filter(|(_, known)| *known == version);
                if earlier.is_none_or(|(earlier, _)| fs::hard_link(earlier, &copy).is_err()) {
                    copy_file(&original, &copy)?;
                    keep_attributes(&original, &copy, &file)?;
                }
                self.copies.insert(original, (copy, version));
            }
        }
        Ok(())
    }
}

/// Unlike [`fs::copy`], this goes on if the tick of a tracer interrupts it.
fn copy_file(original: &Path, copy: &Path) -> io::Result<()> {
    let (mut from, mut to) = (File::open(original)?, File::create(copy)?);
    loop {
        match io::copy(&mut from, &mut to) {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            result => return result.map(drop),
        }
    }
}

fn keep_attributes(original: &Path, copy: &Path, file: &Metadata) -> io::Result<()> {
    for name in
        xattr::list(original).into_iter().flatten().filter(|it| it.to_string_lossy().contains(".overlay."))
    {
        xattr::set(copy, &name, &xattr::get(original, &name)?.unwrap_or_default())?;
    }
    File::open(copy)?.set_times(FileTimes::new().set_modified(file.modified()?))?;
    // Only root may keep the owner.
    let _ = lchown(copy, Some(file.uid()), Some(file.gid()));
    fs::set_permissions(copy, file.permissions())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_copy_keeps_its_version_and_shares_what_has_not_changed() {
        let [original, first, second] = [(); 3].map(|()| tempfile::tempdir().unwrap());
        fs::create_dir(original.path().join("data")).unwrap();
        let write = |name: &str, text: &str| fs::write(original.path().join(name), text).unwrap();
        let mut copier = TreeCopier::default();
        write("data/same", "same");
        write("data/changed", "old");
        copier.copy(original.path(), first.path()).unwrap();
        write("data/changed", "newer");
        copier.copy(original.path(), second.path()).unwrap();
        let read = |copy: &tempfile::TempDir| fs::read_to_string(copy.path().join("data/changed")).unwrap();
        assert_eq!([read(&first), read(&second)], ["old", "newer"]);
        assert_eq!(fs::metadata(second.path().join("data/same")).unwrap().nlink(), 2);
    }
}
