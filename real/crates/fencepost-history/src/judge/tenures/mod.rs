//! Judges locks that have an owner, in one pass, no matter how many outcomes are unknown.
//!
//! **Rule.** The *core* of a tenure is the time in which it certainly held the lock. It runs from
//! the return of its (outermost) acquire to the call of the release that ends it, or for ever. An
//! acquire of unknown outcome is ignored. A release of unknown outcome ends the core when it is
//! called. Refused calls did not happen. The history is linearizable if and only if conflicting
//! cores do not overlap, counts stay within the depth, every successful release has a tenure, and
//! the tokens of successive tenures increase.
//!
//! **Proof.** *Only if*: the lock is held from some point before the acquire returns to some point
//! after the release is called. So each legal hold contains its core, and holds do not overlap.
//! Tokens must follow the order of the holds, which is that of the cores. *If*: place each acquire
//! just before its return, and each release just after its call. Then the holds are the cores.
//! Inner calls of a re-entrant lock lie inside, because an owner is sequential.
//!
//! **Assumptions.** Each owner has one call in flight, and makes no more calls after an unknown outcome. A
//! passing verdict is correct even without these, because the order above is legal. A violation that involves
//! an owner that breaks them is *unclear* until the full search decides it.
//!
//! **Streaming.** The outcome of a release is known only after its call. So each tenure records the first one
//! that began during it, its *intruder*, and is judged once its own end is known. Later ones are ignored, so
//! memory only grows with the number of owners.
//!
//! **Leases.** A core also ends when the lease has run out, counted from the call of the last
//! successful acquire or extension, less the clock error. If nobody knows the lease, a tenure with
//! an intruder is *unclear*, unless a later success (a release or an extension) shows that it still
//! existed.
//!
//! **Late lines.** If only the return of a release was logged, the core ends `log_delay` before that line. An
//! overlap with the rest is *unclear*. Likewise, a lease may have begun that long before `acquired`.
//!
//! Source: our own argument; Wing and Gong 1993 for the definition. `tests/history/differential.rs`
//! compares it with a complete search.

mod overlap;
mod token;

use super::fencing::Fencing;
use super::flaw::{Flaw, FlawChoice};
use super::idle::{IdleLock, is_long_ago};
use super::owner_table::OwnerTable;
use super::tenure_state::{End, LeaseState, Owner, Tenure, lease_state, renewal};
use crate::{
    Action, CitedEvent, CounterExample, HistoryEvent, HistoryOwnerId, HistoryRules, HistoryVerdict,
    LeaseTerm, ObjectId, Phase, PropertyVerdict, Stamp, Uncertainty, ViolationKind,
};
use fencepost_model::property_name;
use std::marker::PhantomData;

#[derive(Clone, Copy, Debug)]
pub(super) struct TenureRules {
    /// Number of times that an owner may take the lock before it must release it.
    pub depth: u32,
    pub fenced: bool,
    pub shared: bool,
}

pub(super) struct Tenures<F> {
    kind: TenureRules,
    rules: HistoryRules,
    owners: OwnerTable<Owner>,
    /// The current holders against which each new acquire must still be checked.
    live: Vec<HistoryOwnerId>,
    /// Tenures that ended so recently that clock error may hide an overlap with the next acquire. Each entry
    /// holds the event that ended the tenure, and whether the tenure was shared.
    recent: Vec<(CitedEvent, bool)>,
    fencing: Fencing,
    grant: HistoryVerdict,
    ownership: HistoryVerdict,
    flaw: PhantomData<F>,
}

impl<F: FlawChoice> Tenures<F> {
    pub fn new(kind: TenureRules, rules: HistoryRules) -> Tenures<F> {
        Tenures {
            kind,
            rules,
            owners: OwnerTable::default(),
            live: Vec::new(),
            recent: Vec::new(),
            fencing: Fencing::new(rules.error()),
            grant: HistoryVerdict::Holds,
            ownership: HistoryVerdict::Holds,
            flaw: PhantomData,
        }
    }

    /// Whether nobody holds the lock or has a call in flight, and no recent holder matters any more.
    pub fn is_idle(&self, now: Stamp) -> bool {
        self.live.is_empty()
            && self.recent.iter().all(|(ended, _)| is_long_ago(ended.stamp, now, self.rules.error()))
            && self.owners.values().all(|owner| owner.tenure.is_none() && owner.open == 0)
    }

    /// Moves the state of an idle lock into `idle`.
    pub fn save(&mut self, idle: &mut IdleLock) {
        idle.largest = self.fencing.largest;
        if self.owners.values().any(|it| it.unknown || it.has_overlapping_calls || it.was_told_of_loss) {
            idle.unusual().owners = std::mem::take(&mut self.owners);
        }
        for (index, verdict) in self.verdicts().into_iter().enumerate() {
            idle.keep_verdict(index, std::mem::take(verdict));
        }
    }

    pub fn restored(kind: TenureRules, rules: HistoryRules, idle: &mut IdleLock) -> Tenures<F> {
        let mut tenures = Tenures::new(kind, rules);
        tenures.fencing.largest = idle.largest;
        if let Some(unusual) = &mut idle.unusual {
            tenures.owners = std::mem::take(&mut unusual.owners);
        }
        for (index, verdict) in tenures.verdicts().into_iter().enumerate() {
            *verdict = idle.take_verdict(index);
        }
        tenures
    }

    fn verdicts(&mut self) -> [&mut HistoryVerdict; 3] {
        [&mut self.grant, &mut self.ownership, &mut self.fencing.verdict]
    }

    pub fn take(&mut self, event: &HistoryEvent) {
        let owner = self.owners.of(event.who);
        match (event.phase, event.invoked) {
            (Phase::Invoke, _) => {
                owner.has_overlapping_calls |= owner.open > 0 || owner.unknown;
                owner.open += 1;
            }
            (_, Some(_)) => owner.open = owner.open.saturating_sub(1),
            // A "lock lost" notification is not a call, so it does not affect the tracking of concurrent
            // calls.
            (_, None) if event.action == Action::Lost => {}
            (_, None) => owner.has_overlapping_calls |= owner.open > 0 || owner.unknown,
        }
        owner.unknown |= event.phase == Phase::Info;
        match (event.action, event.phase) {
            (Action::Acquire | Action::AcquireShared, Phase::Ok) => self.acquired(event),
            (Action::Acquire, Phase::Info) if F::has(Flaw::UnknownAcquireTakes) => self.acquired(event),
            (Action::Release, Phase::Invoke) => self.releasing(event),
            (Action::Release, Phase::Ok) => self.released(event),
            (Action::Release, Phase::Info) if F::has(Flaw::UnknownReleaseEndsNothing) => {
                self.release_refused(event.who)
            }
            (Action::Release, Phase::Info) => self.released(event),
            (Action::Release, Phase::Fail) if F::has(Flaw::RefusedReleaseEnds) => self.released(event),
            (Action::Release, Phase::Fail) => self.release_refused(event.who),
            (Action::Extend, Phase::Ok) => self.extended(event),
            (Action::Lost, Phase::Ok) => self.lost(event),
            _ => {}
        }
    }

    fn acquired(&mut self, event: &HistoryEvent) {
        if self.try_reentry(event) {
            return;
        }
        let shared =
            self.kind.shared && (event.action == Action::AcquireShared) != F::has(Flaw::ModesSwapped);
        let mut tenure = Tenure {
            shared,
            count: 1,
            acquired: CitedEvent::of(event),
            renewed: renewal::<F>(event),
            token: event.token,
            releasing: None,
            intruder: None,
            second: None,
            bad_token: None,
            late: false,
            overlaps_with: Vec::new(),
            possible_violations: Vec::new(),
        };
        match self.lease_state(&tenure, event.stamp) {
            LeaseState::Expired => return self.acquired_late(event, tenure),
            LeaseState::Unknown => tenure.late = true,
            LeaseState::Running => {}
        }
        let mut place = 0;
        while let Some(who) = self.live.get(place).copied() {
            if who != event.who && self.note_intruder(who, event, &mut tenure) {
                self.live.swap_remove(place);
            } else {
                place += 1;
            }
        }
        self.check_recent_ends(event, shared);
        self.check_new_token(event, &mut tenure);
        let owner = self.owners.of(event.who);
        owner.tenure = Some(Box::new(tenure));
        owner.was_told_of_loss = false;
        self.live.push(event.who);
    }

    /// Handles an acquire whose reply took longer than the lease. If another owner has the lock by then, the
    /// overlap is uncertain, because this tenure may already have expired.
    fn acquired_late(&mut self, event: &HistoryEvent, mut tenure: Tenure) {
        tenure.late = true;
        self.check_recent_ends(event, tenure.shared);
        let others = self.live.iter().filter(|who| **who != event.who);
        let mut holders = others.filter_map(|who| self.owners.get(*who)?.tenure.as_ref());
        // Look for another owner's tenure that conflicts with this one. Include expired tenures, which may
        // still be extended, and tenures with a release in flight, which may fail.
        let overlapping = holders.find(|other| !(tenure.shared && other.shared));
        if let Some(other) = overlapping {
            let example =
                CounterExample::overlap(event.key, false, None, vec![other.acquired, tenure.acquired]);
            self.grant.keep_worse(HistoryVerdict::Unclear(Uncertainty::Possible(example)));
        }
        if self.kind.fenced
            && let Some(bad) = self.fencing.next::<F>(event)
        {
            let example = bad.example(event.key);
            self.fencing.record(match bad.is_ordered {
                true => self.violation_by(&[event.who], example),
                false => HistoryVerdict::Unclear(Uncertainty::Possible(example)),
            });
        }
        self.owners.of(event.who).tenure = Some(Box::new(tenure));
        // Keep tracking this tenure although its lease seems to have run out. A later successful extension
        // would prove that it was still valid.
        self.live.push(event.who);
    }

    /// Handles an acquire by an owner that already holds the lock. Returns whether re-entry is allowed.
    fn try_reentry(&mut self, event: &HistoryEvent) -> bool {
        let Some(mut tenure) = self.owners.of(event.who).tenure.take() else { return false };
        let depth = self.kind.depth + u32::from(F::has(Flaw::OneTooDeep));
        let lease_state = self.lease_state(&tenure, event.stamp);
        if tenure.count < depth && lease_state != LeaseState::Expired {
            tenure.count += 1;
            tenure.renewed = renewal::<F>(event).or(tenure.renewed);
            self.check_reentry_token(&mut tenure, event);
            self.owners.of(event.who).tenure = Some(tenure);
            return true;
        }
        self.live.retain(|who| *who != event.who);
        let again = CounterExample {
            key: event.key,
            story: ViolationKind::TakenAgain,
            events: vec![tenure.acquired, CitedEvent::of(event)],
        };
        let opinion = match (self.rules.lease, lease_state) {
            (_, LeaseState::Expired) => HistoryVerdict::Holds,
            (LeaseTerm::Unknown, _) | (_, LeaseState::Unknown) => {
                HistoryVerdict::Unclear(Uncertainty::SilentOwner(again))
            }
            _ => self.violation_by(&[event.who], again),
        };
        self.grant.keep_worse(opinion);
        self.judge_ended(event.key, &tenure, End::Silent);
        false
    }

    fn releasing(&mut self, event: &HistoryEvent) {
        let Some(tenure) = &mut self.owners.of(event.who).tenure else { return };
        if tenure.count == 1 || F::has(Flaw::FreedByFirstRelease) {
            tenure.releasing = Some(event.stamp);
        }
    }

    fn release_refused(&mut self, who: HistoryOwnerId) {
        if let Some(tenure) = &mut self.owners.of(who).tenure {
            tenure.releasing = None;
        }
    }

    fn released(&mut self, event: &HistoryEvent) {
        let owner = self.owners.of(event.who);
        let Some(mut tenure) = owner.tenure.take() else {
            if event.phase == Phase::Ok && !owner.was_told_of_loss && !F::has(Flaw::ForgivesReleases) {
                self.not_held(event);
            }
            return;
        };
        if tenure.count > 1 && !F::has(Flaw::FreedByFirstRelease) {
            tenure.count -= 1;
            owner.tenure = Some(tenure);
            return;
        }
        self.live.retain(|who| *who != event.who);
        let end = match event.invoked {
            Some(_) if F::has(Flaw::EndsAtReturn) => End::Released(event.stamp),
            Some(invoked) if event.phase == Phase::Ok || F::has(Flaw::TriedIsDone) => {
                End::Released(tenure.releasing.unwrap_or(invoked))
            }
            Some(invoked) => End::Tried(tenure.releasing.unwrap_or(invoked)),
            None => End::ReturnOnly(event.stamp),
        };
        self.judge_ended(event.key, &tenure, end);
    }

    fn extended(&mut self, event: &HistoryEvent) {
        let Some(tenure) = &mut self.owners.of(event.who).tenure else {
            return self.not_held(event);
        };
        if F::has(Flaw::ExtensionIgnored) {
            return;
        }
        let before = std::mem::replace(&mut tenure.renewed, renewal::<F>(event));
        tenure.renewed = tenure.renewed.max(before);
        // A successful extension proves that the tenure had not expired. So recheck, with the extended lease,
        // the other owners that acquired the lock in the meantime.
        let (rules, asked) = (self.rules, event.invoked.unwrap_or(event.stamp));
        if matches!(rules.lease, LeaseTerm::Of(_)) {
            let renewed = tenure.renewed;
            for intruder in tenure.intruder.iter_mut().chain(&mut tenure.second) {
                intruder.lease_state = match lease_state(&rules, renewed, intruder.acquired.stamp) {
                    LeaseState::Running if intruder.late => LeaseState::Unknown,
                    lease_state => lease_state,
                };
            }
        }
        if rules.lease != LeaseTerm::Unknown {
            return;
        }
        let (suspected, overlapping) =
            (std::mem::take(&mut tenure.possible_violations), std::mem::take(&mut tenure.overlaps_with));
        let extended = tenure.clone();
        self.confirm(&extended.acquired, suspected, &overlapping);
        if extended.intruder.is_some_and(|intruder| intruder.acquired.stamp.n < asked.n) {
            self.judge_ended(event.key, &extended, End::Released(asked));
        }
    }

    fn not_held(&mut self, event: &HistoryEvent) {
        self.ownership.keep_worse(self.violation_by(&[event.who], CounterExample::not_held(event)));
    }

    fn lost(&mut self, event: &HistoryEvent) {
        let owner = self.owners.of(event.who);
        owner.was_told_of_loss = true;
        let Some(tenure) = owner.tenure.take() else { return };
        self.live.retain(|who| *who != event.who);
        self.judge_ended(event.key, &tenure, End::Lost(event.stamp));
    }

    /// Turns a counterexample into a "violated" verdict. The verdict is "unclear" instead if an owner in
    /// `who` had overlapping calls, because then only a search of all call orders can decide.
    fn violation_by(&self, who: &[HistoryOwnerId], example: CounterExample) -> HistoryVerdict {
        let has_overlapping_calls =
            who.iter().any(|who| self.owners.get(*who).is_some_and(|owner| owner.has_overlapping_calls));
        example.verdict(has_overlapping_calls, Uncertainty::NeedsSearch)
    }

    fn lease_state(&self, tenure: &Tenure, now: Stamp) -> LeaseState {
        lease_state(&self.rules, tenure.renewed, now)
    }

    pub fn finish(mut self, key: ObjectId) -> Vec<PropertyVerdict> {
        let left: Vec<Box<Tenure>> =
            self.owners.values_mut().filter_map(|owner| owner.tenure.take()).collect();
        for tenure in left {
            // Treat a release that never returned as having an unknown outcome: it may have taken effect
            // immediately.
            let end = match tenure.releasing {
                Some(_) if F::has(Flaw::UnknownReleaseEndsNothing) => End::Silent,
                Some(stamp) if F::has(Flaw::TriedIsDone) => End::Released(stamp),
                Some(stamp) => End::Tried(stamp),
                None => End::Silent,
            };
            self.judge_ended(key, &tenure, end);
        }
        let mut rows =
            vec![PropertyVerdict { property: property_name::EXCLUSIVE_GRANT, opinion: self.grant }];
        if self.kind.fenced {
            rows.push(PropertyVerdict { property: property_name::FENCING, opinion: self.fencing.finish() });
        }
        rows.push(PropertyVerdict { property: property_name::OWNERSHIP, opinion: self.ownership });
        rows
    }
}
