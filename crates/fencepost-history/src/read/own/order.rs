//! Sorts the records of several machines by their times.

use super::{Op, Record};
use crate::read::notes::Notes;
use crate::read::{ReadError, place};
use std::collections::BTreeMap;

/// The first and the last time of a file.
pub(super) type Period = (i64, i64);

/// Turns a file around if its newest line comes first, and numbers its runs of lines that are in order.
/// `run` is the last number in use.
pub(super) fn prepare(file: &mut [Record], run: &mut u32, notes: &mut Notes) -> Period {
    let steps = file.windows(2).filter(|pair| pair[0].who == pair[1].who);
    let (back, forward) = steps.fold((0, 0), |(back, forward), pair| {
        (back + u64::from(pair[1].at < pair[0].at), forward + u64::from(pair[1].at > pair[0].at))
    });
    if back > 1 && back > 4 * forward {
        file.reverse();
        notes.add(None, "the newest line comes first");
    }
    let mut last = Some(i64::MAX);
    for record in &mut *file {
        *run += u32::from(record.at < last);
        (record.run, last) = (*run, record.at);
    }
    let times = || file.iter().filter_map(|record| record.at);
    (times().min().unwrap_or(i64::MAX), times().max().unwrap_or(i64::MIN))
}

/// Sorts records. Those with equal times keep the order of their lines, and older files come first.
pub(super) fn sort(records: &mut [Record], periods: &[Period]) {
    records.sort_by_key(|record| (record.at, periods[place(record.line).0].0));
}

/// Whether some file ends before another one begins.
pub(super) fn are_apart(periods: &[Period]) -> bool {
    let used = || periods.iter().filter(|(first, last)| first <= last);
    used().map(|period| period.1).min() < used().map(|period| period.0).max()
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
            ends.any(|end| end.run != start.run && end.who != start.who)
        };
        starts.find(is_tied).map(|start| start.line)
    })
}

/// Fails if sorting has put the end of a call before its start, which shows that a clock was set back.
pub(super) fn check_calls(sorted: &[Record]) -> Result<(), ReadError> {
    // The last line of each caller, if it began a call or ended one that had not begun.
    let mut unpaired: BTreeMap<_, &Record> = BTreeMap::new();
    for record in sorted.iter().filter(|record| !record.meaning().0.is_some_and(|it| it.is_observation())) {
        let last = unpaired.remove(&(record.who, record.key));
        if let Some(end) = last.filter(|end| end.op.start() == Some(record.op) && end.at < record.at)
            && record.line < end.line
            && record.run + 1 == end.run
        {
            return Err(clock_set_back(end.line));
        }
        let is_paired = last.is_some_and(|start| record.op.start() == Some(start.op));
        if !is_paired && !matches!(record.op, Op::Refused | Op::Unknown | Op::Lost) {
            unpaired.insert((record.who, record.key), record);
        }
    }
    Ok(())
}

fn clock_set_back(line: u64) -> ReadError {
    let help = "if a clock was set back and the lines are in their true order, add --order lines; \
                otherwise --order times";
    ReadError::new(line, "by its time, this call ends before it begins", help)
}
