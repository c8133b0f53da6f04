//! Measures how long conflicting grants or beliefs overlapped.

use crate::LockState;
use crate::state::Boundary;
use fencepost_model::{Instant, LockId, TenureId};

/// The durations of overlaps, either of grants or of beliefs. An overlap lasts while at least two
/// conflicting intervals of a lock are open.
#[derive(Debug)]
pub struct Overlaps {
    /// For each lock, when the current overlap began.
    since: Vec<Option<Instant>>,
    lengths_us: Vec<u64>,
}

impl Overlaps {
    pub fn new(locks: usize) -> Overlaps {
        Overlaps { since: vec![None; locks], lengths_us: Vec::new() }
    }

    /// Starts or ends an overlap after a grant or belief has changed. `open` returns the tenures of a lock
    /// that currently have one.
    pub fn note(
        &mut self,
        change: Option<(TenureId, Boundary)>,
        open: fn(&LockState, LockId) -> &[TenureId],
        state: &LockState,
    ) {
        let Some(lock) = change.and_then(|(tenure, _)| Some(state.tenure(tenure)?.lock)) else { return };
        let Some(since) = self.since.get_mut(lock.index()) else { return };
        match (*since, conflict(open(state, lock), state)) {
            (None, true) => *since = Some(state.now()),
            (Some(from), false) => {
                *since = None;
                self.lengths_us.push(state.now().since(from).0 / 1_000);
            }
            _ => {}
        }
    }

    pub fn close(mut self, at: Instant) -> Vec<u64> {
        let open = self.since.iter().flatten().map(|from| at.since(*from).0 / 1_000);
        self.lengths_us.extend(open);
        self.lengths_us
    }
}

/// Whether any two of these tenures conflict. There are few enough to compare all pairs.
fn conflict(open: &[TenureId], state: &LockState) -> bool {
    let tenures = || open.iter().filter_map(|tenure| state.tenure(*tenure));
    tenures().enumerate().any(|(place, one)| tenures().skip(place + 1).any(|other| one.conflicts(other)))
}
