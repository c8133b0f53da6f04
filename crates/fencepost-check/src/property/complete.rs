//! `complete`: a transfer makes both of its updates or none, a scheduler runs every job, and a charged order is
//! not cancelled.
//!
//! No lock claims this property. It is checked at the end of the run, because until then a missing update may
//! still be in flight.

use super::cancelled_orders::Orders;
use super::no_skipped_job::missed_job;
use super::{EventSource, Property, RunEnd};
use crate::{Findings, LockState, Rules};
use fencepost_model::{
    Access, Call, ClientEvent, EndOfRun, Event, EventKind, Evidence, Instant, OpTag, ResourceEvent, Roster,
    TenureId, UnclearReason, UseCase, property_name,
};

/// Checks that no transfer is left half done, no scheduled job is skipped, and no cancelled order is charged.
#[derive(Default)]
pub struct Complete {
    transfers: Vec<Transfer>,
    /// The scheduled jobs that ran.
    jobs: Vec<u64>,
    orders: Orders,
}

/// One transfer between accounts, from its owner's first acquire to the next release.
struct Transfer {
    first_acquire: OpTag,
    is_released: bool,
    /// The number of updates that took effect.
    updates: u64,
    /// The tenure and time of the transfer's latest update.
    last: Option<(TenureId, Instant)>,
    /// One entry for each write that the transfer made inside a transaction: the tenure that made it.
    staged: Vec<TenureId>,
}

impl Property for Complete {
    fn name(&self) -> &'static str {
        property_name::COMPLETE
    }

    fn offered(&self, _: &Rules, roster: &Roster) -> bool {
        roster
            .use_case
            .is_some_and(|it| it == UseCase::Scheduler || it.is_transfer() || it.has_cancellations())
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        matches!(source, EventSource::Call | EventSource::Owner | EventSource::Resource)
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        match state.roster().use_case {
            Some(use_case) if use_case.is_transfer() => self.follow_transfers(event),
            Some(UseCase::Scheduler) => {
                self.jobs.extend(event.accepted().and_then(|(.., access)| access.completed_from()));
            }
            _ => self.orders.observe(event, state, findings),
        }
    }

    fn finish(&mut self, end: &RunEnd, state: &LockState, findings: &mut Findings) {
        if end.how == EndOfRun::OutOfBudget {
            return findings.unclear(UnclearReason::TailCutShort);
        }
        for transfer in self.transfers.iter().filter(|transfer| transfer.updates == 1) {
            let owner = transfer.first_acquire.owner;
            let is_over = transfer.is_released || state.death_of(transfer.first_acquire).is_some();
            match transfer.last.filter(|_| is_over) {
                Some((tenure, at)) => {
                    findings.violated(state, Evidence::HalfDone { tenure, owner, at }, &[tenure])
                }
                None => findings.unclear(UnclearReason::TailCutShort),
            }
        }
        if state.roster().use_case == Some(UseCase::Scheduler) {
            self.jobs.sort_unstable();
            let missed = missed_job(end, state, |job| self.jobs.binary_search(&job).is_ok());
            missed.into_iter().for_each(|evidence| findings.violated(state, evidence, &[]));
        }
    }
}

impl Complete {
    fn follow_transfers(&mut self, event: &Event) {
        match event.kind {
            EventKind::Client(ClientEvent::Invoked { tag, call, .. }) => {
                match (call, self.transfer_of(tag)) {
                    (Call::Acquire, None | Some(Transfer { is_released: true, .. })) => {
                        self.transfers.push(Transfer {
                            first_acquire: tag,
                            is_released: false,
                            updates: 0,
                            last: None,
                            staged: Vec::new(),
                        })
                    }
                    (Call::Release, Some(transfer)) => transfer.is_released = true,
                    _ => {}
                }
            }
            EventKind::Resource(ResourceEvent::Decided { tag, tenure, access, accepted: true, .. }) => {
                let Some(transfer) = self.transfer_of(tag) else { return };
                transfer.updates += match access {
                    Access::Write { .. } => 1,
                    Access::Commit { .. } => {
                        transfer.staged.iter().filter(|it| **it == tenure).count() as u64
                    }
                    Access::Stage { .. } => return transfer.staged.push(tenure),
                    Access::Read { .. } | Access::Charge { .. } => return,
                };
                transfer.last = Some((tenure, event.at));
            }
            _ => {}
        }
    }

    fn transfer_of(&mut self, tag: OpTag) -> Option<&mut Transfer> {
        self.transfers.iter_mut().rev().find(|transfer| {
            let first = transfer.first_acquire;
            (first.owner, first.incarnation) == (tag.owner, tag.incarnation) && first.attempt <= tag.attempt
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history_builder::{HistoryBuilder, instant};
    use property_name::COMPLETE;

    #[test]
    fn a_transfer_makes_both_updates_or_none() {
        let begun =
            || HistoryBuilder::new().use_case(UseCase::Transfer).invokes("a1", Call::Acquire).believes("a1");
        let dies = |history: HistoryBuilder| history.killed("a").judged();
        assert!(dies(begun().writes("a1", 0)).verdict(COMPLETE).is_violated());
        assert!(dies(begun().stages("a1", 0).commits("a1", 0)).verdict(COMPLETE).is_violated());
        dies(begun().writes("a1", 0).writes("a1", 1)).holds(COMPLETE);
        dies(begun().stages("a1", 0)).holds(COMPLETE);
        dies(begun().stages("a1", 0).stages("a1", 1).commits("a1", 0)).holds(COMPLETE);
    }

    #[test]
    fn every_job_that_was_due_has_run() {
        let ran = |job| {
            HistoryBuilder::new()
                .use_case(UseCase::Scheduler)
                .believes("a1")
                .writes("a1", 0)
                .writes("a1", job)
                .at("3s")
                .calm_tail()
                .judged()
        };
        assert_eq!(ran(2).violation(COMPLETE).evidence, Evidence::MissedJob { job: 1, due: instant("2s") });
        ran(1).holds(COMPLETE);
    }
}
