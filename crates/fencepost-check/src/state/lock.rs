//! The current state of one lock.

use fencepost_model::TenureId;

#[derive(Clone, Debug, Default)]
pub struct LockTenures {
    pub granted: Vec<TenureId>,
    pub believed: Vec<TenureId>,
    /// Tenures that are stored on at least one node.
    pub kept: Vec<TenureId>,
    /// Tenures that are stored on a quorum of nodes.
    pub present: Vec<TenureId>,
    pub open_acquires: u32,
    /// The number of end-of-run probes that are still trying to acquire the lock.
    pub probing: u32,
    /// Whether a server has ever granted the lock.
    pub has_store: bool,
    pub newest: Option<TenureId>,
}

impl LockTenures {
    pub fn is_asked(&self) -> bool {
        self.open_acquires > 0 || self.probing > 0
    }

    pub fn is_free(&self) -> bool {
        self.kept.is_empty() && (self.has_store || self.believed.is_empty())
    }
}

/// Adds the tenure to `list` if `on` is true, and removes it otherwise. A lock has few tenures at a time, so
/// a linear search is fast enough.
pub fn set(list: &mut Vec<TenureId>, tenure: TenureId, on: bool) {
    match (list.iter().position(|listed| *listed == tenure), on) {
        (None, true) => list.push(tenure),
        (Some(index), false) => {
            list.swap_remove(index);
        }
        _ => {}
    }
}
