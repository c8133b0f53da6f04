//! `truthful` for a real client: up to the first fault, no call fails or denies a held lock, and a wait lasts as long
//! as asked.

use super::limits::CallerLimits;
use super::statuses::Statuses;
use crate::{Findings, LockState, Property};
use fencepost_model::{
    BeliefEnd, Call, CallerFlaw, ClientEvent, Event, EventKind, Evidence, Instant, LockId, OpTag, Outcome,
    OwnerId, ProcessRole, Refusal, Span, property_name,
};
use std::collections::BTreeMap;

const FAILED_WAITS: u32 = 5;
/// The time that a call under a lock may take beside its messages.
const PROMPT: Span = Span::from_secs(1);

pub(super) struct Answers {
    limits: CallerLimits,
    has_fault: bool,
    statuses: Statuses,
    /// The number of waits that ended with an error; `None` once one has ended with a refusal.
    failed_waits: Option<u32>,
    /// The start of each owner's latest call.
    invoked: BTreeMap<OwnerId, Instant>,
    holdings: BTreeMap<(OwnerId, LockId), Holding>,
}

struct Holding {
    /// The time up to which the lease cannot have ended.
    sure_until: Instant,
    /// The first grant to another owner after this one's deadline.
    replaced: Option<Instant>,
    has_ended: bool,
}

impl Property for Answers {
    fn name(&self) -> &'static str {
        property_name::TRUTHFUL
    }

    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        self.has_fault |= self.limits.effect_of(event, state).is_some();
        if let Some(evidence) =
            self.statuses.observe(event, &self.limits, self.has_fault.then(|| state.health().since()))
        {
            findings.violated(state, evidence, &[]);
        }
        let (EventKind::Client(client), false) = (&event.kind, self.has_fault) else { return };
        match *client {
            ClientEvent::Invoked { tag, .. } => _ = self.invoked.insert(tag.owner, event.at),
            ClientEvent::Returned { tag, call, lock, outcome } => {
                let (owner, since) = (tag.owner, self.invoked[&tag.owner]);
                let flaw = match call {
                    Call::Acquire => self.flaw_of_acquire(outcome, since, event.at),
                    Call::Status if !self.limits.has_status => None,
                    Call::Status if tag.attempt == tag.op && outcome == Outcome::Unknown => {
                        Some(CallerFlaw::Error)
                    }
                    Call::Status if tag.attempt == tag.op => None,
                    _ => self.flaw_under_lock((owner, lock), outcome, since, event.at),
                };
                if let Some(flaw) = flaw.filter(|_| is_warm(tag, state)) {
                    let bound = if call == Call::Acquire { self.limits.wait } else { PROMPT };
                    findings.violated(state, Evidence::Caller { flaw, lock, owner, call, since, bound }, &[]);
                }
                self.note_outcome((owner, lock), outcome, since, event.at);
            }
            ClientEvent::BeliefEnded { tenure, why: BeliefEnd::Lost | BeliefEnd::DeadlinePassed } => {
                let key = state.tenure(tenure).map(|it| (it.owner(), it.lock));
                key.and_then(|key| self.holdings.get_mut(&key))
                    .into_iter()
                    .for_each(|it| it.has_ended = true);
            }
            _ => {}
        }
    }
}

/// Whether the caller's program has run since the warm-up. Any other may still be starting.
pub(super) fn is_warm(call: OpTag, state: &LockState) -> bool {
    let roster = state.roster();
    call.incarnation == 0
        && roster.processes[roster.process_of(call.owner).index()].role == ProcessRole::Client
}

impl Answers {
    pub fn new(limits: CallerLimits) -> Answers {
        Answers {
            limits,
            has_fault: false,
            statuses: Statuses::default(),
            failed_waits: Some(0),
            invoked: BTreeMap::new(),
            holdings: BTreeMap::new(),
        }
    }

    fn flaw_of_acquire(&mut self, outcome: Outcome, since: Instant, now: Instant) -> Option<CallerFlaw> {
        let (&CallerLimits { wait, keeps_waits, hand_over, .. }, took) = (&self.limits, now.since(since));
        self.failed_waits.take_if(|_| matches!(outcome, Outcome::Refused { .. }));
        match outcome {
            // A time-out in the middle of a request leaves the outcome unknown, but that cannot be so each time.
            Outcome::Unknown if took + self.limits.call >= wait && took <= wait + hand_over => {
                self.failed_waits = self.failed_waits.map(|count| count + 1);
                (keeps_waits && self.failed_waits >= Some(FAILED_WAITS)).then_some(CallerFlaw::Error)
            }
            Outcome::Unknown if keeps_waits || took < wait.min(self.limits.sure_lease()) => {
                Some(CallerFlaw::Error)
            }
            _ if !keeps_waits => None,
            Outcome::Refused { reason: Refusal::TimedOut } if took + hand_over < wait => {
                Some(CallerFlaw::ShortWait)
            }
            _ => (took > wait + hand_over && !self.limits.blocks).then_some(CallerFlaw::LongWait),
        }
    }

    fn flaw_under_lock(
        &self,
        key: (OwnerId, LockId),
        outcome: Outcome,
        since: Instant,
        now: Instant,
    ) -> Option<CallerFlaw> {
        let holding = self.holdings.get(&key)?;
        match outcome {
            Outcome::Extended { .. } if holding.replaced.is_some_and(|at| at < since) => {
                Some(CallerFlaw::FalseExtension)
            }
            _ if holding.has_ended || since + self.limits.call >= holding.sure_until => None,
            Outcome::Unknown => Some(CallerFlaw::Error),
            Outcome::NotHeld | Outcome::Held { by_me: false } => Some(CallerFlaw::FalseRefusal),
            // The answer to a second acquire of a lock that does not count says nothing.
            Outcome::Refused { .. } => None,
            _ => (now.since(since) > PROMPT + self.limits.call).then_some(CallerFlaw::SlowCall),
        }
    }

    fn note_outcome(&mut self, key: (OwnerId, LockId), outcome: Outcome, since: Instant, now: Instant) {
        let (Outcome::Granted { deadline, .. } | Outcome::Extended { deadline }) = outcome else { return };
        let is_renewed = deadline.is_none() && !self.limits.needs_extensions;
        let sure_until = if is_renewed { Instant::NEVER } else { since + self.limits.sure_lease() };
        if matches!(outcome, Outcome::Granted { .. }) {
            for (_, earlier) in self.holdings.iter_mut().filter(|((_, lock), _)| *lock == key.1) {
                let is_over = earlier.has_ended || earlier.sure_until <= now;
                earlier.replaced = earlier.replaced.or(is_over.then_some(now));
                // Its lock is gone, so a refusal is true. `exclusive-belief` judges the overlap.
                earlier.sure_until = Instant::START;
            }
            self.holdings.insert(key, Holding { sure_until, replaced: None, has_ended: false });
        } else if now > since {
            // An extension that takes no time has not reached a server.
            self.holdings.entry(key).and_modify(|it| it.sure_until = sure_until);
        }
    }
}
