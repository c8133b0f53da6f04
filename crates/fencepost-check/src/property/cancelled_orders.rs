//! The part of `complete` that finds an order which is both charged and cancelled, in either order.

use crate::{Findings, LockState};
use fencepost_model::{Access, Event, Evidence, Instant, LockId, OwnerId, TenureId};
use std::collections::BTreeMap;

/// An order is named by the version at which it is pending.
#[derive(Default)]
pub(super) struct Orders {
    /// The current version of each register.
    versions: BTreeMap<LockId, u64>,
    charged: BTreeMap<(LockId, u64), Charge>,
    /// The tenure that has cancelled each order.
    cancelled: BTreeMap<(LockId, u64), TenureId>,
}

#[derive(Clone, Copy)]
struct Charge {
    tenure: TenureId,
    owner: OwnerId,
    at: Instant,
}

impl Orders {
    pub fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        let Some((tag, tenure, lock, access)) = event.accepted() else { return };
        let order = match access {
            Access::Charge { job, .. } => {
                self.charged.insert((lock, job), Charge { tenure, owner: tag.owner, at: event.at });
                (lock, job)
            }
            Access::Write { parent, version } | Access::Commit { parent, version } => {
                // Only a cancellation raises the version by two.
                let before = self.versions.insert(lock, version).unwrap_or(parent);
                if version != before + 2 {
                    return;
                }
                self.cancelled.insert((lock, parent), tenure);
                (lock, parent)
            }
            Access::Read { .. } | Access::Stage { .. } => return,
        };
        if let (Some(charge), Some(canceller)) = (self.charged.get(&order), self.cancelled.get(&order)) {
            let Charge { tenure, owner, at } = *charge;
            findings.violated(state, Evidence::HalfDone { tenure, owner, at }, &[tenure, *canceller]);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::HistoryBuilder;
    use fencepost_model::UseCase;
    use fencepost_model::property_name::COMPLETE;

    fn two_holders() -> HistoryBuilder {
        HistoryBuilder::new().use_case(UseCase::Call).believes("a1").believes("b1")
    }

    #[test]
    fn an_order_is_charged_or_cancelled_but_not_both() {
        assert!(two_holders().cancels("b1", 0).charges("a1", 0).judged().verdict(COMPLETE).is_violated());
        assert!(two_holders().charges("a1", 0).cancels("b1", 0).judged().verdict(COMPLETE).is_violated());
        two_holders().cancels("b1", 0).charges("a1", 2).writes("a1", 2).judged().holds(COMPLETE);
        two_holders().charges("a1", 0).writes("a1", 0).cancels("b1", 1).judged().holds(COMPLETE);
    }
}
