//! The unsynced changes of one file.
//!
//! After a power cut, the length and each sector are as they were at some time since the last sync. These times may
//! differ, but a truncation goes together with the writes from its last block on.

use crate::content::{BLOCK, Content, SECTOR, pieces};
use crate::damage::bytes;
use crate::power_cut::{PowerCut, Survivors};
use std::collections::BTreeMap;
use std::io;
use std::ops::Range;
use std::path::Path;

#[derive(Clone, Debug, Default)]
pub struct FileChanges {
    /// Oldest first.
    unsynced: Vec<Change>,
    /// By block, the writes that a failed sync has given up. Only another change of the block can save them.
    abandoned: BTreeMap<u64, Vec<Change>>,
}

#[derive(Clone, Debug)]
struct Change {
    number: u64,
    kind: Kind,
    /// The bytes that were written or cut off.
    range: Range<u64>,
    /// Their earlier values. Any further ones were zeros, or lay beyond the end.
    old: Vec<u8>,
    old_length: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Write,
    /// A write whose sync has failed.
    Failed,
    Truncation,
    Extension,
}

/// The difference that a power cut has made to a file.
#[derive(Debug)]
pub struct FileLoss {
    length_before: u64,
    length: u64,
    /// From the first to the last of the remaining bytes whose writes were undone.
    undone: Option<Range<u64>>,
}

impl Change {
    fn part(&self, range: Range<u64>) -> Change {
        let index = |at: u64| self.old.len().min(at.saturating_sub(self.range.start) as usize);
        Change { old: self.old[index(range.start)..index(range.end)].to_vec(), range, ..*self }
    }

    /// The numbers of the blocks that reach the disk when this change is synced.
    fn blocks(&self) -> Range<u64> {
        match self.kind {
            Kind::Write => self.range.start / BLOCK..self.range.end.div_ceil(BLOCK),
            Kind::Truncation => self.range.start.saturating_sub(1) / BLOCK..u64::MAX,
            Kind::Failed | Kind::Extension => 0..0,
        }
    }

    /// Undoes the change in the sectors whose number `is_lost` accepts.
    fn undo(
        &self,
        content: &mut dyn Content,
        loss: &mut FileLoss,
        mut is_lost: impl FnMut(u64) -> bool,
    ) -> io::Result<()> {
        let remaining = self.range.start..self.range.end.min(loss.length);
        for piece in pieces(remaining, SECTOR).filter(|piece| is_lost(piece.start / SECTOR)) {
            let Change { mut old, range: Range { start, end }, .. } = self.part(piece);
            old.resize((end - start) as usize, 0);
            content.write_from(start, &old)?;
            if start < loss.length_before {
                let all = loss.undone.take().unwrap_or(start..start);
                loss.undone = Some(all.start.min(start)..all.end.max(end).min(loss.length_before));
            }
        }
        Ok(())
    }
}

impl FileChanges {
    pub fn is_empty(&self) -> bool {
        self.unsynced.is_empty() && self.abandoned.is_empty()
    }

    /// The number of bytes of memory that the record takes.
    pub fn size(&self) -> usize {
        let all = self.unsynced.iter().chain(self.abandoned.values().flatten());
        all.map(|change| FileChanges::size_of_change(change.old.len())).sum()
    }

    pub const fn size_of_change(old_bytes: usize) -> usize {
        size_of::<Change>() + old_bytes
    }

    /// `old` has the bytes that are overwritten.
    pub fn record_write(&mut self, number: u64, range: Range<u64>, old: Vec<u8>, old_length: u64) {
        if !range.is_empty() {
            self.unsynced.push(Change { number, kind: Kind::Write, range, old, old_length });
        }
    }

    /// `old` has the bytes that are cut off. It may leave out zeros at their end.
    pub fn record_length(&mut self, number: u64, length: u64, old: Vec<u8>, old_length: u64) {
        if length != old_length {
            let kind = if length < old_length { Kind::Truncation } else { Kind::Extension };
            let range = length..length + old.len() as u64;
            self.unsynced.push(Change { number, kind, range, old, old_length });
        }
    }

    /// Records a length that is durable at once, as it is for real programs in plans before format 3.
    pub fn record_durable_length(&mut self, length: u64) {
        for change in &mut self.unsynced {
            *change = change.part(change.range.start.min(length)..change.range.end.min(length));
            change.old_length = length;
        }
    }

    /// Makes the changes up to this number durable.
    pub fn sync(&mut self, number: u64) {
        let covered = self.unsynced.partition_point(|change| change.number <= number);
        for change in self.unsynced.drain(..covered) {
            if change.kind == Kind::Failed {
                for piece in pieces(change.range.clone(), BLOCK) {
                    self.abandoned.entry(piece.start / BLOCK).or_default().push(change.part(piece));
                }
            } else {
                self.abandoned.retain(|block, _| !change.blocks().contains(block));
            }
        }
    }

    /// Gives up the writes up to this number. Linux marks their blocks as clean, so they can still be read, but the
    /// next sync skips them.
    pub fn fail_sync(&mut self, number: u64) {
        let covered = self.unsynced.iter_mut().filter(|it| it.number <= number && it.kind == Kind::Write);
        covered.for_each(|change| change.kind = Kind::Failed);
    }

    /// Changes `content` to what the power cut leaves of it.
    pub fn lose_power(self, content: &mut dyn Content, cut: &mut PowerCut<'_>) -> io::Result<FileLoss> {
        let (changes, survivors, length_before) = (&self.unsynced, cut.survivors(), content.length()?);
        let length_at = |index: usize| changes.get(index).map_or(length_before, |it| it.old_length);
        // The length has seen this many changes.
        let kept = match survivors {
            Survivors::None => 0,
            Survivors::All => changes.len(),
            Survivors::Oldest => cut.below(changes.len()),
            Survivors::Scattered => cut.below(changes.len() + 1),
        };
        // The next write has got as far as this byte.
        let torn = changes
            .get(kept)
            .filter(|it| survivors == Survivors::Oldest && it.kind == Kind::Write)
            .and_then(|it| {
                let count =
                    cut.below(it.range.end.min(length_at(kept + 1)).saturating_sub(it.range.start) as usize);
                (count > 0).then_some(it.range.start + count as u64)
            });
        let truncations =
            Vec::from_iter(changes.iter().enumerate().filter(|(_, it)| it.kind == Kind::Truncation));
        let mut known = BTreeMap::new();
        // The number of changes that a sector has seen.
        let mut kept_in = |sector: u64| match survivors {
            Survivors::Scattered => *known.entry(sector).or_insert_with(|| {
                let bounds =
                    truncations.iter().filter(|(_, it)| it.blocks().contains(&(sector * SECTOR / BLOCK)));
                bounds.fold(cut.below(changes.len() + 1), |count, &(index, _)| {
                    if index < kept { count.max(index + 1) } else { count.min(index) }
                })
            }),
            _ => kept + usize::from(torn.is_some_and(|end| sector * SECTOR < end)),
        };
        let mut loss =
            FileLoss { length_before, length: length_at(kept).max(torn.unwrap_or(0)), undone: None };
        content.set_length(loss.length)?;
        for (index, change) in changes.iter().enumerate().rev() {
            change.undo(content, &mut loss, |sector| index >= kept_in(sector))?;
        }
        for (block, writes) in &self.abandoned {
            let rewritten = changes.iter().position(|change| change.blocks().contains(block));
            for write in writes.iter().rev() {
                write.undo(content, &mut loss, |sector| {
                    rewritten.is_none_or(|index| index >= kept_in(sector))
                })?;
            }
        }
        Ok(loss)
    }
}

impl FileLoss {
    /// The story's words; `None` if nothing was lost.
    pub fn describe(&self, name: &Path) -> Option<String> {
        let writes = self.undone.as_ref().map(|it| format!("writes to bytes {} to {}", it.start, it.end - 1));
        let end = match self.length_before.checked_sub(self.length) {
            None => Some("the truncation".to_owned()),
            Some(0) => None,
            Some(_) if self.length == 0 => Some("the whole content".to_owned()),
            Some(count) => Some(format!("the last {}", bytes(count))),
        };
        let parts = Vec::from_iter(writes.into_iter().chain(end));
        (!parts.is_empty()).then(|| format!("lost {} of `{}`", parts.join(" and "), name.display()))
    }
}
