//! The files of one machine, as they are and as a power cut would leave them.
//!
//! A sync makes the content of its own file durable, and all names, as the journal of ext4 does.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

/// The folder of a server, from which relative paths count.
pub(super) const FOLDER: &str = "/data";

/// The options with which a file is opened.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Access {
    pub read: bool,
    pub write: bool,
    pub append: bool,
    pub truncate: bool,
    pub create: bool,
    pub create_new: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Entry {
    Folder,
    File(usize),
}

/// A value that reaches the disk only with a sync. The two versions share their memory while they are equal.
#[derive(Default)]
struct Cached<T> {
    now: Arc<T>,
    durable: Arc<T>,
    /// The number of the sync that wrote `durable`.
    synced_by: u64,
}

impl<T> Cached<T> {
    fn synced(&mut self, number: u64, value: Arc<T>) {
        // A slow disk can finish syncs out of order.
        if number > self.synced_by {
            (self.synced_by, self.durable) = (number, value);
        }
    }
}

type Names = BTreeMap<PathBuf, Entry>;

pub(crate) struct Disk {
    names: Cached<Names>,
    files: Vec<Cached<Vec<u8>>>,
    syncs: u64,
}

/// The state at the beginning of a sync, which is durable at its end.
pub(crate) struct Snapshot {
    number: u64,
    names: Arc<Names>,
    file: Option<(usize, Arc<Vec<u8>>)>,
}

fn absolute(path: &Path) -> PathBuf {
    path.components().fold(PathBuf::from(FOLDER), |mut whole, part| {
        match part {
            Component::CurDir => {}
            Component::ParentDir => _ = whole.pop(),
            _ => whole.push(part),
        }
        whole
    })
}

impl Disk {
    pub(super) fn empty() -> Disk {
        let names =
            Arc::new(Path::new(FOLDER).ancestors().map(|it| (it.to_owned(), Entry::Folder)).collect());
        let names = Cached { now: Arc::clone(&names), durable: names, synced_by: 0 };
        Disk { names, files: Vec::new(), syncs: 0 }
    }

    pub fn find(&self, path: &Path) -> io::Result<Entry> {
        self.names.now.get(&absolute(path)).copied().ok_or(ErrorKind::NotFound.into())
    }

    /// Fails unless a file can get this name.
    fn check_place(&self, path: &Path) -> io::Result<()> {
        match (self.find(&path.join(".."))?, self.find(path)) {
            (Entry::File(_), _) => Err(ErrorKind::NotADirectory.into()),
            (_, Ok(Entry::Folder)) => Err(ErrorKind::IsADirectory.into()),
            _ => Ok(()),
        }
    }

    fn name(&mut self, path: &Path, entry: Entry) {
        Arc::make_mut(&mut self.names.now).insert(absolute(path), entry);
    }

    pub(super) fn open(&mut self, path: &Path, access: Access) -> io::Result<Entry> {
        let (writes, creates) = (access.write || access.append, access.create || access.create_new);
        if !writes && (!access.read || creates || access.truncate) || access.append && access.truncate {
            return Err(ErrorKind::InvalidInput.into());
        }
        match self.find(path) {
            Ok(_) if access.create_new => Err(ErrorKind::AlreadyExists.into()),
            Ok(entry) if access.truncate => self.content_mut(entry).map(Vec::clear).map(|()| entry),
            Ok(Entry::Folder) if writes => Err(ErrorKind::IsADirectory.into()),
            Err(_) if creates => {
                self.check_place(path)?;
                self.name(path, Entry::File(self.files.len()));
                self.files.push(Cached::default());
                self.find(path)
            }
            found => found,
        }
    }

    pub fn remove(&mut self, path: &Path) -> io::Result<Entry> {
        self.check_place(path)?;
        Arc::make_mut(&mut self.names.now).remove(&absolute(path)).ok_or(ErrorKind::NotFound.into())
    }

    /// Renames a file. A folder cannot be renamed.
    pub fn rename(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        self.check_place(to)?;
        self.remove(from).map(|entry| self.name(to, entry))
    }

    pub fn create_folders(&mut self, path: &Path) -> io::Result<()> {
        let path = absolute(path);
        if path.ancestors().any(|folder| matches!(self.find(folder), Ok(Entry::File(_)))) {
            return Err(ErrorKind::NotADirectory.into());
        }
        path.ancestors().for_each(|folder| self.name(folder, Entry::Folder));
        Ok(())
    }

    pub(super) fn content(&self, entry: Entry) -> io::Result<&[u8]> {
        let Entry::File(index) = entry else { return Err(ErrorKind::IsADirectory.into()) };
        Ok(&self.files[index].now)
    }

    pub(super) fn content_mut(&mut self, entry: Entry) -> io::Result<&mut Vec<u8>> {
        let Entry::File(index) = entry else { return Err(ErrorKind::IsADirectory.into()) };
        Ok(Arc::make_mut(&mut self.files[index].now))
    }

    pub(super) fn begin_sync(&mut self, entry: Entry) -> Snapshot {
        self.syncs += 1;
        let file =
            if let Entry::File(index) = entry { Some((index, self.files[index].now.clone())) } else { None };
        Snapshot { number: self.syncs, names: self.names.now.clone(), file }
    }

    pub(super) fn end_sync(&mut self, Snapshot { number, names, file }: Snapshot) {
        self.names.synced(number, names);
        file.into_iter().for_each(|(index, content)| self.files[index].synced(number, content));
    }

    /// Takes each file and the names back to their last sync, with a chance of one half. Otherwise a file that has
    /// only grown keeps a random part of the new bytes, and anything else stays as it is.
    pub(super) fn lose_power(&mut self, mut draw: impl FnMut() -> u64) {
        if draw() & 1 == 0 {
            self.names.now = self.names.durable.clone();
        }
        self.names.durable = self.names.now.clone();
        for Cached { now, durable, .. } in self.files.iter_mut().filter(|file| file.now != file.durable) {
            if draw() & 1 == 0 {
                *now = durable.clone();
            } else if let Some(growth) = now.strip_prefix(durable.as_slice()) {
                let kept = durable.len() + (draw() % (growth.len() as u64 + 1)) as usize;
                Arc::make_mut(now).truncate(kept);
            }
            *durable = now.clone();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn append(disk: &mut Disk, path: &str, bytes: &str) -> Entry {
        let entry =
            disk.open(path.as_ref(), Access { append: true, create: true, ..Access::default() }).unwrap();
        disk.content_mut(entry).unwrap().extend(bytes.bytes());
        entry
    }

    fn sync(disk: &mut Disk, entry: Entry) {
        let snapshot = disk.begin_sync(entry);
        disk.end_sync(snapshot);
    }

    /// The content of `log` after a power cut in which every draw has this value.
    fn after_power_cut(mut disk: Disk, drawn: u64) -> Option<String> {
        disk.lose_power(|| drawn);
        let entry = disk.find("log".as_ref()).ok()?;
        Some(String::from_utf8(disk.content(entry).unwrap().to_vec()).unwrap())
    }

    #[test]
    fn a_sync_keeps_what_its_own_file_had_when_it_began() {
        let disk = || {
            let mut disk = Disk::empty();
            let log = append(&mut disk, "log", "one");
            let snapshot = disk.begin_sync(log);
            append(&mut disk, "log", "two");
            disk.end_sync(snapshot);
            let other = append(&mut disk, "other", "x");
            sync(&mut disk, other);
            disk
        };
        assert_eq!([0, 1, 3].map(|drawn| after_power_cut(disk(), drawn).unwrap()), ["one", "onet", "onetwo"]);
    }

    #[test]
    fn a_rename_is_durable_after_a_sync_of_the_folder_and_the_content_after_its_own() {
        let replaced = |syncs_file: bool, syncs_folder: bool| {
            let mut disk = Disk::empty();
            let old = append(&mut disk, "log", "old");
            sync(&mut disk, old);
            let new = append(&mut disk, "./log.new", "new");
            syncs_file.then(|| sync(&mut disk, new));
            disk.rename("/data/log.new".as_ref(), "log".as_ref()).unwrap();
            syncs_folder.then(|| sync(&mut disk, Entry::Folder));
            after_power_cut(disk, 0).unwrap()
        };
        assert_eq!([replaced(true, true), replaced(true, false), replaced(false, true)], ["new", "old", ""]);
    }

    #[test]
    fn a_sync_that_ends_late_takes_nothing_back() {
        let mut disk = Disk::empty();
        let log = append(&mut disk, "log", "one");
        let slow = disk.begin_sync(log);
        append(&mut disk, "log", "two");
        sync(&mut disk, log);
        disk.end_sync(slow);
        assert_eq!(after_power_cut(disk, 0).unwrap(), "onetwo");
    }
}
