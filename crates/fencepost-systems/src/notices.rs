//! Finds the loss notices of a client that stand for no loss. No owner hears these, so the checkers cannot judge them.

use crate::protocol::OwnerAndLock;
use fencepost_model::{Call, Mono, Span};
use std::collections::BTreeMap;

/// The most notices of one loss. A library may report both its doubt about a session and the session's end.
const MAX_NOTICES: u32 = 3;
/// The share of a lease after which a loss may be true even without a fault, in millionths.
const SURE_SHARE: u64 = 800_000;

/// A notice that stands for no loss, with its description.
pub(crate) enum StrayLoss {
    /// A fault may explain this one.
    AfterRelease(String),
    Repeated(String),
}

#[derive(Default)]
pub(crate) struct LossNotices {
    latest_grants: BTreeMap<OwnerAndLock, LatestGrant>,
    pub stray: Option<StrayLoss>,
}

struct LatestGrant {
    sure_until: Mono,
    is_released_in_time: bool,
    notices: u32,
}

impl LossNotices {
    pub fn note_grant(&mut self, of: OwnerAndLock, now: Mono, lease: Span) {
        let sure_until = now + lease.millionths(SURE_SHARE);
        self.latest_grants.insert(of, LatestGrant { sure_until, is_released_in_time: false, notices: 0 });
    }

    pub fn note_request(&mut self, of: &OwnerAndLock, call: Call, now: Mono) {
        if let (Call::Release, Some(grant)) = (call, self.latest_grants.get_mut(of)) {
            grant.is_released_in_time = now < grant.sure_until && grant.notices == 0;
        }
    }

    pub fn note_loss(&mut self, of: &OwnerAndLock) {
        let (Some(grant), lock) = (self.latest_grants.get_mut(of), &of.1) else { return };
        grant.notices += 1;
        if grant.is_released_in_time {
            let what = format!("said that `{lock}` was lost, although its owner had released it in time");
            self.stray = Some(StrayLoss::AfterRelease(what));
        } else if grant.notices > MAX_NOTICES {
            self.stray =
                Some(StrayLoss::Repeated(format!("reported one loss of `{lock}` {} times", grant.notices)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stray_after(released_at: Option<u64>, count: u32) -> Option<StrayLoss> {
        let (mut notices, of) = (LossNotices::default(), (1, "orders".into()));
        notices.note_grant(of.clone(), Mono(0), Span(100));
        released_at.into_iter().for_each(|at| notices.note_request(&of, Call::Release, Mono(at)));
        (0..count).for_each(|_| notices.note_loss(&of));
        notices.stray
    }

    #[test]
    fn only_a_late_release_may_be_followed_by_a_loss() {
        assert!(matches!(stray_after(Some(50), 1), Some(StrayLoss::AfterRelease(_))));
        assert!(stray_after(Some(100), 1).is_none());
    }

    #[test]
    fn a_loss_may_be_reported_only_a_few_times() {
        assert!(stray_after(None, 3).is_none());
        assert!(matches!(stray_after(None, 4), Some(StrayLoss::Repeated(_))));
    }
}
