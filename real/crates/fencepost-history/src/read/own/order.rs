//! Sorts the records of several machines by their times.

use super::Op;
use super::record::Record;
use crate::read::calendar::SECOND;
use crate::read::notes::Notes;
use crate::read::{ReadError, place};
use std::collections::BTreeMap;

/// The first and the last time of a file.
#[derive(Clone, Copy)]
pub(super) struct Period {
    first: i64,
    last: i64,
    is_reversed: bool,
}

impl Period {
    pub const EMPTY: Period = Period { first: i64::MAX, last: i64::MIN, is_reversed: false };
}

/// Turns a file around if its newest line comes first, and numbers its runs of lines that are in order.
/// `run` is the last number in use.
pub(super) fn prepare(file: &mut [Record], run: &mut u32, notes: &mut Notes) -> Period {
    let steps = file.windows(2).filter(|pair| pair[0].who == pair[1].who);
    let (back, forward) = steps.fold((0, 0), |(back, forward), pair| {
        (back + u64::from(pair[1].at < pair[0].at), forward + u64::from(pair[1].at > pair[0].at))
    });
    let is_reversed = back > 1 && back > 4 * forward;
    if is_reversed {
        file.reverse();
        notes.add(None, "the newest line comes first");
    }
    let mut last = i64::MAX;
    for record in &mut *file {
        *run += u32::from(record.at < last);
        (record.run, last) = (*run, record.at);
    }
    let times = || file.iter().map(|record| record.at);
    Period { first: times().min().unwrap_or(i64::MAX), last: times().max().unwrap_or(i64::MIN), is_reversed }
}

/// Sorts records. Those with equal times keep the order of their lines, and older files come first.
pub(super) fn sort(records: &mut [Record], periods: &[Period]) {
    let position = |record: &Record| {
        let file = place(record.line).0;
        (periods[file].first, file, if periods[file].is_reversed { !record.index } else { record.index })
    };
    // A stable sort would need more memory.
    records.sort_unstable_by(|a, b| a.at.cmp(&b.at).then_with(|| position(a).cmp(&position(b))));
}

/// Whether some file ends before another one begins.
pub(super) fn are_apart(periods: &[Period]) -> bool {
    let used = || periods.iter().filter(|period| period.first <= period.last);
    used().map(|period| period.last).min() < used().map(|period| period.first).max()
}

/// Whether all files lie within a quarter of an hour. A difference of zones would then only move them apart.
pub(super) fn fit_one_zone(periods: &[Period]) -> bool {
    let (first, last) = (periods.iter().map(|it| it.first).min(), periods.iter().map(|it| it.last).max());
    first.zip(last).is_some_and(|(first, last)| last.saturating_sub(first) < 900 * SECOND)
}

/// Finds a lock that changes hands at one time in lines whose order is unknown. Returns one of the lines.
pub(super) fn tied_handover(sorted: &[Record]) -> Option<u64> {
    sorted.chunk_by(|a, b| a.at == b.at).filter(|tied| tied.len() > 1).find_map(|tied| {
        let mut ends = BTreeMap::new();
        for end in tied.iter().filter(|it| matches!(it.op, Op::Releasing | Op::Lost | Op::Ended)) {
            // The first and the last end of each lock are enough, because the lines of a run are adjacent.
            ends.entry((end.key, end.op == Op::Ended)).or_insert([end; 2])[1] = end;
        }
        let mut starts = tied.iter().filter(|it| matches!(it.op, Op::Acquired | Op::Granted));
        let is_tied = |start: &&Record| {
            let mut ends = ends.get(&(start.key, start.op == Op::Granted)).into_iter().flatten();
            ends.any(|end| end.run != start.run && (end.who, end.process) != (start.who, start.process))
        };
        starts.find(is_tied).map(|start| start.line)
    })
}

/// Fails if sorting has put the end of a call before its start, which shows that a clock was set back.
pub(super) fn check_calls(sorted: &[Record]) -> Result<(), ReadError> {
    // The last line of each caller, if it began a call or ended one that had not begun.
    let mut unpaired: BTreeMap<_, &Record> = BTreeMap::new();
    for record in sorted.iter().filter(|record| record.op.is_of_owner() && !record.is_informal()) {
        let last = unpaired.remove(&(record.who, record.process, record.key));
        if let Some(end) = last.filter(|end| end.op.start() == Some(record.op) && end.at < record.at)
            && record.line < end.line
            && record.run + 1 == end.run
        {
            return Err(clock_set_back(end.line));
        }
        let is_paired = last.is_some_and(|start| record.op.start() == Some(start.op));
        if !is_paired && !matches!(record.op, Op::Refused | Op::Unknown | Op::Lost) {
            unpaired.insert((record.who, record.process, record.key), record);
        }
    }
    Ok(())
}

fn clock_set_back(line: u64) -> ReadError {
    let help = "if a clock was set back and the lines are in their true order, add --order lines; \
                otherwise --order times";
    ReadError::new(line, "by its time, this call ends before it begins", help)
}
