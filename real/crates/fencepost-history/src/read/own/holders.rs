//! Finds the holding that each line of a log belongs to.
//!
//! One name in two processes or threads is two owners. A holding may still end in another thread, or under a line
//! that does not name its lock. Each end needs a holding, so an acquisition that was not read shows up as a doubt.

use super::Op;
use super::owners::Names;
use super::record::{Record, Style, Traits, UNNAMED};
use crate::read::ReadError;
use crate::read::notes::{Notes, shortened};
use crate::{HistoryOwnerId, ObjectId};
use std::collections::BTreeMap;

/// Two messages within this many nanoseconds may tell of the same event.
const SAME_MOMENT: i64 = 1_000_000_000;
/// The most holdings of one name that are looked through.
const MAX_HOLDINGS: usize = 64;
/// The number of past holdings and attempts that are remembered at least.
const REMEMBERED: usize = 10_000;

type Party = (HistoryOwnerId, ObjectId);

/// What one thread has to do with one lock.
#[derive(Clone, Copy, Debug)]
struct Holding {
    process: u32,
    thread: u16,
    owner: HistoryOwnerId,
    /// The number of acquisitions that have not ended.
    count: u32,
    last: (Op, i64),
    /// Whether the last acquisition was one that another message may repeat.
    is_vague: bool,
}

#[derive(Default)]
pub(super) struct Holders {
    parties: BTreeMap<Party, Vec<Holding>>,
    /// The size of `parties` at which old holdings are forgotten next.
    next_purge: usize,
    /// For each lock, the first name that was seen to hold it.
    first_holders: Vec<Option<HistoryOwnerId>>,
    /// Whether two names have held the same lock.
    pub changes_hands: bool,
    pub has_acquisition: bool,
    /// Whether the lock of a line had to be inferred.
    pub has_inferred_lock: bool,
    /// The first acquisition whose lock is not known.
    pub unnamed: Option<u64>,
}

impl Holders {
    /// Returns the record with its owner and its lock; `None` if it adds nothing to the history.
    pub fn take(
        &mut self,
        mut record: Record,
        style: Style,
        names: &mut Names,
        notes: &mut Notes,
    ) -> Option<Record> {
        if matches!(record.op, Op::Granted | Op::Ended) {
            return Some(record);
        }
        let is_vague = record.key == UNNAMED || record.traits.contains(Traits::LEADERSHIP);
        if record.key == UNNAMED {
            record.key = self.lock_of(&record, names)?;
        }
        self.purge();
        let holdings = self.parties.entry((record.who, record.key)).or_default();
        let begins = matches!(record.op, Op::Acquiring | Op::Acquired);
        let index = match nearest(holdings, &record, begins) {
            Some(index) => index,
            None if begins || record.is_informal() && record.op == Op::Refused => {
                add(holdings, &record, names)
            }
            None => return self.without_holding(record, style, names, notes),
        };
        let holding = &mut holdings[index];
        let (last, is_recent) = (holding.last.0, record.at.saturating_sub(holding.last.1) <= SAME_MOMENT);
        let (is_releasing, is_held) = (last == Op::Releasing, holding.count > 0);
        let is_repeated = match record.op {
            Op::Acquired => is_held && last == Op::Acquired && is_recent && (is_vague || holding.is_vague),
            Op::Releasing => is_releasing && holding.count == 1,
            Op::Extended => is_releasing,
            op => op == Op::Extending,
        };
        if is_repeated && record.is_informal() {
            return None;
        }
        let is_end = matches!(record.op, Op::Releasing | Op::Released | Op::Lost | Op::Extended);
        if is_end && !is_held && (record.is_informal() || is_releasing && style.ends_at_releasing) {
            let is_echo = is_recent
                || record.op == Op::Lost
                || last != record.op && (last, record.op) != (Op::Released, Op::Releasing);
            holding.last = (record.op, record.at);
            return if is_echo { None } else { self.without_holding(record, style, names, notes) };
        }
        holding.count = match record.op {
            Op::Acquired => holding.count + u32::from(!is_releasing || !is_held),
            Op::Releasing if style.ends_at_releasing => holding.count.saturating_sub(1),
            Op::Released => holding.count.saturating_sub(1),
            Op::Lost => 0,
            _ => holding.count,
        };
        // An attempt that fails does not change a holding.
        if record.op.is_of_owner() && (!is_held || !matches!(record.op, Op::Refused | Op::Acquiring)) {
            (holding.last, holding.is_vague) = ((record.op, record.at), is_vague);
        }
        if begins {
            holding.thread = record.thread;
        }
        let owner = holding.owner;
        if record.op == Op::Acquired {
            self.has_acquisition = true;
            self.changes_hands |= *self.first_holder(record.key).get_or_insert(record.who) != record.who;
        }
        Some(Record { who: owner, ..record })
    }

    fn first_holder(&mut self, key: ObjectId) -> &mut Option<HistoryOwnerId> {
        self.first_holders.resize(self.first_holders.len().max(key.0 as usize + 1), None);
        &mut self.first_holders[key.0 as usize]
    }

    /// The lock of a line that names none: the one that its owner has to do with. `None` if it does not matter.
    fn lock_of(&mut self, record: &Record, names: &mut Names) -> Option<ObjectId> {
        let parties =
            self.parties.range((record.who, ObjectId(0))..(record.who, UNNAMED)).rev().take(MAX_HOLDINGS);
        let is_acquired = record.op == Op::Acquired;
        let fits = |it: &&Holding| match it.last {
            (Op::Acquired, at) if is_acquired => record.at.saturating_sub(at) <= SAME_MOMENT,
            (op, _) => !is_acquired || matches!(op, Op::Acquiring | Op::Refused),
        };
        let rank = |it: &Holding| {
            (it.count > 0, it.process == record.process, it.thread == record.thread, it.last.1)
        };
        let ranked =
            parties.filter_map(|((_, key), all)| Some((all.iter().filter(fits).map(rank).max()?, *key)));
        let key = match ranked.max() {
            Some((_, key)) if record.op != Op::Acquiring => key,
            _ => names.only_lock()?,
        };
        if names.is_only_lock(key) {
            self.unnamed = self.unnamed.or(is_acquired.then_some(record.line));
        } else {
            self.has_inferred_lock |= !matches!(record.op, Op::Refused | Op::Extending);
        }
        Some(key)
    }

    /// Handles a line of an owner that is not known to hold the lock.
    fn without_holding(
        &mut self,
        record: Record,
        style: Style,
        names: &mut Names,
        notes: &mut Notes,
    ) -> Option<Record> {
        let is_end = matches!(record.op, Op::Releasing | Op::Released | Op::Lost | Op::Extended);
        let has_failed = record.traits.contains(Traits::FAILED);
        if !is_end || has_failed || !record.is_informal() && !style.is_foreign {
            return (!record.op.is_of_owner() || !(record.is_informal() || is_end && has_failed))
                .then_some(record);
        }
        if self.first_holder(record.key).is_none() {
            notes.add(Some(record.line), "the log begins while a lock is held");
            let acquired = Record { op: Op::Acquired, ..record };
            *self.first_holder(record.key) = Some(record.who);
            if record.op == Op::Extended {
                return self.take(acquired, style, names, notes);
            }
            if record.op == Op::Releasing && !record.is_informal() && !style.ends_at_releasing {
                // Its `released` follows, and is the first line of this holding that counts.
                *self.first_holder(record.key) = None;
                return None;
            }
            let holdings = self.parties.entry((record.who, record.key)).or_default();
            add(holdings, &record, names);
            return None;
        }
        if !record.is_informal() {
            return Some(record);
        }
        let (who, lock) =
            (shortened(names.owners.name(record.who.0)), shortened(names.keys.name(record.key.0)));
        notes.doubt(ReadError::new(
            record.line,
            format!("this line is `{}`, but no line says that {who} had acquired `{lock}`", record.op.name()),
            "begin the log earlier, or give the line of the acquisition as --pattern '(?<who>\\S+) (?<acquired>WORDS) \
             (?<lock>\\S+)'; if owners or locks are mixed up, name their fields with --field who=NAME and --field \
             lock=NAME; --skip TEXT leaves out lines",
        ));
        None
    }

    /// Forgets the older half of the holdings that are over, once there are many.
    fn purge(&mut self) {
        if self.parties.len() < self.next_purge.max(2 * REMEMBERED) {
            return;
        }
        let over = self.parties.values().flatten().filter(|it| it.count == 0);
        let mut times: Vec<i64> = over.map(|it| it.last.1).collect();
        times.sort_unstable();
        let oldest = times.len().checked_sub(REMEMBERED).map(|index| times[index]);
        self.parties.retain(|_, holdings| {
            holdings.retain(|it| it.count > 0 || Some(it.last.1) > oldest);
            !holdings.is_empty()
        });
        self.next_purge = 2 * self.parties.len();
    }
}

/// The index of the holding that a record belongs to. Of equally near ones, the oldest counts.
fn nearest(holdings: &[Holding], record: &Record, begins: bool) -> Option<usize> {
    let ranked = holdings.iter().enumerate().rev().take(MAX_HOLDINGS).filter_map(|(index, it)| {
        let is_process = it.process == record.process;
        let is_thread = is_process && it.thread == record.thread;
        let is_own_echo = is_thread && matches!(it.last.0, Op::Lost | Op::Refused | Op::Acquiring);
        match record.op {
            Op::Acquiring if !is_thread && it.last.0 == Op::Acquiring && !record.is_informal() => None,
            _ if begins => {
                (is_thread || is_process && it.count == 0).then_some(([is_thread, false, false], index))
            }
            Op::Refused | Op::Unknown if record.is_informal() => is_thread.then_some(([true; 3], index)),
            // An owner whose attempt failed may still log a release, which must not end another's holding.
            _ => Some(([it.count > 0 && is_thread || is_own_echo, it.count > 0, is_process], index)),
        }
    });
    ranked.max_by_key(|(rank, _)| *rank).map(|(_, index)| index)
}

/// Adds a holding for the writer of a record, and returns its index.
fn add(holdings: &mut Vec<Holding>, record: &Record, names: &mut Names) -> usize {
    if holdings.len() >= MAX_HOLDINGS {
        holdings.retain(|it| it.count > 0);
    }
    let is_busy = |it: &&Holding| it.count > 0 || it.last.0 == Op::Acquiring;
    let is_taken =
        |owner| holdings.iter().rev().take(MAX_HOLDINGS).filter(is_busy).any(|it| it.owner == owner);
    let owner = names.owner(record.who, record.process, is_taken);
    let Record { process, thread, op, at, .. } = *record;
    holdings.reserve_exact(1);
    holdings.push(Holding { process, thread, owner, count: 0, last: (op, at), is_vague: false });
    holdings.len() - 1
}
