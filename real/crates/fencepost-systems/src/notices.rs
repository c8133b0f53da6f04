//! Finds loss notices that follow a timely release. No owner hears these, so the checkers cannot judge them.

use crate::protocol::OwnerAndLock;
use fencepost_model::{Mono, Span};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The share of a lease after which a loss may be true even without a fault, in millionths.
const SURE_SHARE: u64 = 800_000;

#[derive(Default)]
pub(crate) struct LossNotices {
    /// The time up to which each held lock cannot have expired.
    sure_until: BTreeMap<OwnerAndLock, Mono>,
    released_in_time: BTreeSet<OwnerAndLock>,
    /// The lock of the latest such notice.
    pub stray: Option<Arc<str>>,
}

impl LossNotices {
    pub fn note_grant(&mut self, of: OwnerAndLock, now: Mono, lease: Span) {
        self.released_in_time.remove(&of);
        self.sure_until.insert(of, now + lease.millionths(SURE_SHARE));
    }

    pub fn note_release(&mut self, of: &OwnerAndLock, now: Mono) {
        if self.sure_until.remove(of).is_some_and(|until| now < until) {
            self.released_in_time.insert(of.clone());
        }
    }

    pub fn note_loss(&mut self, of: &OwnerAndLock) {
        self.sure_until.remove(of);
        if self.released_in_time.contains(of) {
            self.stray = Some(of.1.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_late_release_may_be_followed_by_a_loss() {
        for (released_at, is_stray) in [(50, true), (100, false)] {
            let (mut notices, of) = (LossNotices::default(), (1, "orders".into()));
            notices.note_grant(of.clone(), Mono(0), Span(100));
            notices.note_release(&of, Mono(released_at));
            notices.note_loss(&of);
            assert_eq!(notices.stray.is_some(), is_stray);
        }
    }
}
