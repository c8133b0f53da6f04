//! The times that a real client has to keep, and the faults that suspend them.

use crate::rules::MESSAGES_PER_CALL;
use crate::{LockState, Rules};
use fencepost_model::FaultKind::{self, Corrupt, DiskError, Drift, Jump, Kill, Restart, Skew, Suspend, Wipe};
use fencepost_model::{ClientProfile, Event, EventKind, Offer, Plan, ProcessRole, Span, WorldEvent};

/// The usual calls that one call of a library may take, with its handshakes and subscriptions.
const CALLS: u64 = 4;

/// The limits for one run of a real system.
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct CallerLimits {
    pub(super) lease: Span,
    /// The wait that each acquire asks for.
    pub(super) wait: Span,
    pub(super) keeps_waits: bool,
    /// Whether acquires get no time-out.
    pub(super) blocks: bool,
    pub(super) has_status: bool,
    /// Whether a lease lasts only if its owner extends it.
    pub(super) needs_extensions: bool,
    /// The longest time for the messages of one call.
    pub(super) call: Span,
    /// The longest wait for a free lock.
    pub(super) hand_over: Span,
    pub(super) lock_delay: Span,
    /// The kind and the effect of each planned fault; `None` for ordinary use.
    faults: Vec<Option<(FaultKind, FaultEffect)>>,
}

/// The effect of a fault on what callers can expect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FaultEffect {
    /// Calls may fail, and the clients need time to recover.
    Passing,
    /// Nothing is promised for the rest of the run.
    Lasting,
}

impl CallerLimits {
    pub fn new(
        client: &ClientProfile,
        tolerates: impl Fn(FaultKind) -> bool,
        rules: &Rules,
        plan: &Plan,
    ) -> CallerLimits {
        let delays =
            plan.faults.iter().filter_map(|it| it.what.ordinary_delay()).fold(Span::ZERO, |sum, it| sum + it);
        let (lease, call) = (
            rules.needs.lease,
            (rules.call_time + delays.saturating_mul(MESSAGES_PER_CALL)).saturating_mul(CALLS),
        );
        let effect = |kind| match kind {
            Skew | Jump | Drift | Suspend | DiskError | Corrupt | Wipe => (kind, FaultEffect::Lasting),
            _ => (kind, if tolerates(kind) { FaultEffect::Passing } else { FaultEffect::Lasting }),
        };
        CallerLimits {
            lease,
            wait: plan.workload.patience,
            keeps_waits: client.is_strict,
            blocks: client.time_out(plan.workload.patience, lease).is_none(),
            has_status: client.offers(Offer::Status),
            needs_extensions: client.offers(Offer::Extend),
            call,
            hand_over: client.hand_over(lease, plan.data_servers().count()) + call,
            lock_delay: client.lock_delay.with(lease),
            faults: plan
                .faults
                .iter()
                .map(|it| (!it.what.is_ordinary_use()).then(|| effect(it.what.kind())))
                .collect(),
        }
    }

    /// The part of a lease that is left after any usual allowance for drift.
    pub(super) const fn sure_lease(&self) -> Span {
        self.lease.millionths(800_000)
    }

    /// `None` unless the event is a fault. The death of a client is none for the others.
    pub(super) fn effect_of(&self, event: &Event, state: &LockState) -> Option<FaultEffect> {
        let EventKind::World(WorldEvent::Fired { fault, struck, .. }) = &event.kind else { return None };
        let mut roles = struck.processes.iter().map(|it| state.roster().processes[it.index()].role);
        match self.faults[fault.index()]? {
            (Kill | Restart, FaultEffect::Passing) if roles.all(|role| role == ProcessRole::Client) => None,
            (_, effect) => Some(effect),
        }
    }
}
