//! Sorts the events of a Jepsen history by their times.

use super::ReadError;
use crate::HistoryEvent;

/// Sorts events whose calls are paired already, and numbers them again.
pub(super) fn sort(events: &mut [HistoryEvent]) -> Result<(), ReadError> {
    events.sort_unstable_by_key(|event| (event.stamp.at, event.stamp.n));
    let mut numbers = vec![None; events.len()];
    for (n, event) in (0..).zip(events) {
        numbers[event.stamp.n as usize] = Some(n);
        event.stamp.n = n;
        if let Some(invoked) = &mut event.invoked {
            invoked.n = numbers[invoked.n as usize].ok_or_else(|| time_goes_back(event.stamp.line))?;
        }
    }
    Ok(())
}

pub(super) fn time_goes_back(line: u64) -> ReadError {
    let help = "check each test by itself; if a clock was set back and the lines are in their true order, \
                add --order lines";
    ReadError::new(line, "its time is before that of an earlier line of the same process", help)
}
