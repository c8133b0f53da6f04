//! Disks. Each machine has one, with files that can be appended to, replaced and synced.
//!
//! Data that was written but not synced is in the memory of the operating system. It survives the
//! death of the process. A power cut loses it or keeps a part of it, which may end in the middle of
//! a record.

use fencepost_model::{Digest, FaultKind, Instant, Span};
use std::hash::Hash;

/// The initial capacity of a file, which is enough for a short run.
const INITIAL_CAPACITY: usize = 512;

#[derive(Clone, Debug, Default)]
pub struct Disk {
    files: Vec<File>,
    /// Syncs that are under way, oldest first.
    syncing: Vec<Sync>,
    syncs_started: u32,
    /// The active disk stalls: each fault's index, and the time that it adds to a sync (`None` if syncs
    /// hang).
    pub(crate) stalls: Vec<(u32, Option<Span>)>,
    /// The ids of syncs that are blocked until the disk stall ends.
    pub(crate) stuck: Vec<u32>,
    /// The number of completed syncs.
    pub(crate) syncs_completed: u64,
    /// The number of `disk-error` faults in force.
    pub(crate) errors: u32,
    /// The incarnation of the process whose call has failed last, and the time of that failure.
    pub(crate) last_error: Option<(u16, Instant)>,
    /// The `corrupt` and `wipe` faults that the program's files have yet to suffer.
    pub(crate) damage: Vec<FaultKind>,
}

#[derive(Clone, Debug, Default, Hash)]
struct File {
    name: &'static str,
    content: Vec<u8>,
    /// The number of bytes that are guaranteed to survive a power cut.
    durable: usize,
    /// Incremented when the file is replaced.
    version: u32,
    /// The previous version, which a power cut may bring back until the new one is synced.
    previous: Option<PreviousVersion>,
}

#[derive(Clone, Debug, Hash)]
struct PreviousVersion {
    content: Vec<u8>,
    durable: usize,
    version: u32,
}

#[derive(Clone, Debug, Hash)]
struct Sync {
    number: u32,
    ticket: u32,
    /// The data that this sync makes durable: the version and length of each file when the sync began.
    extents: Vec<(u32, usize)>,
}

impl Disk {
    /// Adds the disk's state to the digest: synced and unsynced data, and active stalls.
    pub(crate) fn fold_into(&self, digest: &mut Digest) {
        (&self.files, &self.syncing, self.syncs_started).hash(digest);
        self.stalls.iter().for_each(|(_, slower)| slower.hash(digest));
    }
}

impl File {
    fn synced(&mut self, version: u32, length: usize) {
        if version == self.version {
            self.durable = self.durable.max(length);
            self.previous = None;
        } else if let Some(previous) = &mut self.previous
            && previous.version == version
        {
            previous.durable = previous.durable.max(length);
        }
    }

    fn lose_power(&mut self, draw: &mut impl FnMut() -> u64) {
        match self.previous.take() {
            Some(previous) if draw() & 1 == 0 => {
                self.content = previous.content;
                self.content.truncate(previous.durable);
            }
            Some(_) => {}
            None => {
                let growth = (self.content.len() - self.durable) as u64;
                if growth > 0 {
                    let kept = (u128::from(draw()) * u128::from(growth + 1)) >> 64;
                    self.content.truncate(self.durable + kept as usize);
                }
            }
        }
        self.durable = self.content.len();
    }
}

impl Disk {
    fn file(&mut self, name: &'static str) -> &mut File {
        let index = match self.files.iter().position(|file| file.name == name) {
            Some(index) => index,
            None => {
                self.files.push(File {
                    name,
                    content: Vec::with_capacity(INITIAL_CAPACITY),
                    ..File::default()
                });
                self.files.len() - 1
            }
        };
        &mut self.files[index]
    }

    /// Returns the content of a file, which is empty if it was never written.
    pub fn read(&self, name: &str) -> &[u8] {
        self.files.iter().find(|file| file.name == name).map_or(&[], |file| &file.content)
    }

    pub fn append(&mut self, name: &'static str, bytes: &[u8]) {
        self.file(name).content.extend_from_slice(bytes);
    }

    /// Replaces the content of a file atomically, as if a new file were renamed to its name.
    pub fn replace(&mut self, name: &'static str, bytes: Vec<u8>) {
        let file = self.file(name);
        let content = std::mem::replace(&mut file.content, bytes);
        let previous = PreviousVersion { content, durable: file.durable, version: file.version };
        file.previous.get_or_insert(previous);
        file.durable = 0;
        file.version += 1;
    }

    /// Removes all files. No sync may be under way.
    #[doc(hidden)]
    pub fn erase(&mut self) {
        self.files.clear();
    }

    /// Puts a file there that is durable at once, as an operator does.
    #[doc(hidden)]
    pub fn install(&mut self, name: &'static str, content: Vec<u8>) {
        let file = self.file(name);
        *file = File { name, durable: content.len(), content, version: file.version + 1, previous: None };
    }

    /// Starts syncing all files, and returns the sync's id.
    pub(crate) fn begin_sync(&mut self, ticket: u32) -> u32 {
        self.syncs_started += 1;
        let extents = self.files.iter().map(|file| (file.version, file.content.len())).collect();
        self.syncing.push(Sync { number: self.syncs_started, ticket, extents });
        self.syncs_started
    }

    /// Completes a sync and returns the id that the server gave it; `None` if the process died or lost power
    /// first.
    pub(crate) fn end_sync(&mut self, number: u32) -> Option<u32> {
        let index = self.syncing.iter().position(|sync| sync.number == number)?;
        let Sync { ticket, extents, .. } = self.syncing.remove(index);
        self.make_durable(extents);
        self.syncs_completed += 1;
        Some(ticket)
    }

    /// Whether a power cut could lose anything.
    pub(crate) fn has_unsynced_data(&self) -> bool {
        self.files.iter().any(|file| file.previous.is_some() || file.durable < file.content.len())
    }

    pub(crate) fn is_syncing(&self) -> bool {
        !self.syncing.is_empty()
    }

    /// Ends the pending syncs without making anything durable.
    pub(crate) fn drop_syncs(&mut self) {
        self.syncing.clear();
        self.stuck.clear();
    }

    /// Completes the pending syncs without notifying anybody.
    pub(crate) fn complete_syncs(&mut self) {
        std::mem::take(&mut self.syncing).into_iter().for_each(|sync| self.make_durable(sync.extents));
    }

    fn make_durable(&mut self, extents: Vec<(u32, usize)>) {
        self.files.iter_mut().zip(extents).for_each(|(file, (version, length))| file.synced(version, length));
    }

    /// Loses power. A random part of what was appended but not synced survives, and may end inside
    /// a record. A file that was replaced has either its old or its new content.
    pub(crate) fn lose_power(&mut self, mut draw: impl FnMut() -> u64) {
        self.drop_syncs();
        self.files.iter_mut().for_each(|file| file.lose_power(&mut draw));
    }

    /// How much longer a sync takes at present; `None` if it hangs.
    pub(crate) fn slowness(&self) -> Option<Span> {
        self.stalls.iter().try_fold(Span::ZERO, |sum, (_, slower)| slower.map(|slower| sum + slower))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written() -> Disk {
        let mut disk = Disk::default();
        disk.append("log", b"one");
        let number = disk.begin_sync(7);
        disk.append("log", b"two");
        assert_eq!(disk.end_sync(number), Some(7));
        disk
    }

    #[test]
    fn a_sync_makes_durable_what_was_there_when_it_began() {
        let mut disk = written();
        disk.lose_power(|| 0);
        assert_eq!(disk.read("log"), b"one");
    }

    #[test]
    fn a_power_cut_may_keep_a_torn_part_of_what_was_not_synced() {
        let mut disk = written();
        disk.lose_power(|| u64::MAX / 2);
        assert_eq!(disk.read("log"), b"onet");
        let mut disk = written();
        disk.lose_power(|| u64::MAX);
        assert_eq!(disk.read("log"), b"onetwo");
    }

    #[test]
    fn unsynced_data_survives_the_process_but_not_a_later_power_cut() {
        let mut disk = written();
        let number = disk.begin_sync(8);
        disk.drop_syncs();
        assert_eq!((disk.read("log"), disk.has_unsynced_data()), (&b"onetwo"[..], true));
        assert_eq!(disk.end_sync(number), None);
        disk.lose_power(|| 0);
        assert_eq!((disk.read("log"), disk.has_unsynced_data()), (&b"one"[..], false));
    }

    #[test]
    fn a_replaced_file_is_old_or_new_and_never_torn() {
        for (drawn, expected) in [(0, &b"one"[..]), (1, &b"other"[..])] {
            let mut disk = written();
            disk.replace("log", b"other".to_vec());
            disk.lose_power(|| drawn);
            assert_eq!(disk.read("log"), expected);
        }
    }

    #[test]
    fn a_sync_that_the_power_cut_overtook_never_comes_back() {
        let mut disk = written();
        let number = disk.begin_sync(8);
        disk.lose_power(|| 0);
        assert_eq!(disk.end_sync(number), None);
    }
}
