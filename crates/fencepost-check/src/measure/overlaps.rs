//! Measures for how long two owners were granted a lock, or thought they held it, at the same time.

use crate::LockState;
use crate::state::Boundary;
use fencepost_model::{Instant, LockId, TenureId};

/// The durations of mutual-exclusion violations, as seen either by the service (grants) or by the owners
/// (beliefs).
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

    /// Starts or stops timing an overlap after the holders of a lock have changed. `open` returns a lock's
    /// current holders.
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
