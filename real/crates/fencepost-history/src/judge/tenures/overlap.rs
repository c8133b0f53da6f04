//! Judges overlapping tenures, once it is known how the first one ended.
//!
//! Each tenure records the first one that began during it, its *intruder*. If the lease is unknown, an
//! apparent intruder may be an earlier grant that expired before its reply arrived. So if it was requested
//! before the first tenure was granted, the overlap is only a *possible violation*. It counts once the
//! history proves that the intruder still held the lock later.

use super::super::flaw::{Flaw, FlawChoice};
use super::super::tenure_state::{
    End, Intruder, LeaseState, PossibleViolation, Tenure, cited_end, is_before_late_line, is_surely_between,
    is_within_clock_error, lease_state, may_be_reversed, span,
};
use super::Tenures;
use crate::{
    Action, CitedEvent, CounterExample, HistoryEvent, HistoryOwnerId, HistoryVerdict, LeaseTerm, ObjectId,
    Phase, Uncertainty,
};

impl<F: FlawChoice> Tenures<F> {
    /// Records that another owner acquired the lock while `who` held it. Returns `false` if later acquires
    /// must still be checked against `who`.
    pub(super) fn note_intruder(
        &mut self,
        who: HistoryOwnerId,
        event: &HistoryEvent,
        new: &mut Tenure,
    ) -> bool {
        let rules = self.rules;
        let Some(tenure) = &mut self.owners.of(who).tenure else { return true };
        if new.shared && tenure.shared {
            return false;
        }
        let lease_state = match lease_state(&rules, tenure.renewed, event.stamp) {
            LeaseState::Running if new.late => LeaseState::Unknown,
            lease_state => lease_state,
        };
        let asked = event.invoked.unwrap_or(event.stamp);
        let is_later = rules.lease != LeaseTerm::Unknown || asked.n > tenure.acquired.stamp.n;
        let intruder = Intruder { acquired: new.acquired, lease_state, late: new.late, is_later };
        if !is_later {
            new.overlaps_with.push(who);
        }
        // An overlap is weak evidence if clock error could reverse the order of the two acquires. Replace
        // such evidence with a later acquire when there is one.
        let began = tenure.acquired.stamp;
        let is_weak = |intruder: &Intruder| {
            rules.error() > 0 && may_be_reversed(began, intruder.acquired.stamp, rules.error())
        };
        let place = if tenure.intruder.is_none() { &mut tenure.intruder } else { &mut tenure.second };
        if place.as_ref().is_none_or(is_weak) {
            *place = Some(intruder);
        }
        // If clock error could explain this overlap, tell the caller to keep checking later acquires against
        // this holder.
        !is_weak(&intruder)
    }

    /// Reports the violations that were suspected of a tenure. Call this once a later event proves that the
    /// tenure had not already expired when its acquire returned.
    pub(super) fn confirm(
        &mut self,
        acquired: &CitedEvent,
        suspected: Vec<PossibleViolation>,
        overlapping: &[HistoryOwnerId],
    ) {
        for violation in suspected {
            match violation {
                PossibleViolation::Grant(example) => {
                    self.grant.keep_worse(self.violation_by(&[example.events[0].who, acquired.who], example))
                }
                PossibleViolation::Token(example) => {
                    self.fencing.record(self.violation_by(&[example.events[0].who, acquired.who], example))
                }
            }
        }
        for who in overlapping {
            if let Some(tenure) = &mut self.owners.of(*who).tenure
                && let Some(intruder) = &mut tenure.intruder
                && intruder.acquired.stamp == acquired.stamp
            {
                intruder.is_later = true;
            }
        }
    }

    /// Judges a tenure that has ended against those that began while it was open.
    pub(super) fn judge_ended(&mut self, key: ObjectId, tenure: &Tenure, end: End) {
        if let End::Released(_) | End::ReturnOnly(_) = end {
            self.confirm(&tenure.acquired, tenure.possible_violations.clone(), &tenure.overlaps_with);
        } else {
            for violation in tenure.possible_violations.iter().cloned() {
                match violation {
                    PossibleViolation::Grant(example) => {
                        self.grant.keep_worse(HistoryVerdict::Unclear(Uncertainty::SilentOwner(example)));
                    }
                    PossibleViolation::Token(example) => {
                        self.fencing.record(HistoryVerdict::Unclear(Uncertainty::Possible(example)));
                    }
                }
            }
        }
        if self.rules.error() > 0
            && let End::Released(stamp) | End::Tried(stamp) | End::Lost(stamp) | End::ReturnOnly(stamp) = end
        {
            let ended =
                CitedEvent { stamp, action: Action::Release, phase: Phase::Invoke, ..tenure.acquired };
            self.recent.push((ended, tenure.shared));
        }
        let intruders = tenure.intruder.into_iter().chain(tenure.second);
        let overlaps = intruders.filter_map(|intruder| self.judge_overlap(key, tenure, intruder, end));
        let Some(verdict) = overlaps.reduce(HistoryVerdict::worse) else {
            if let Some(bad) = tenure.bad_token {
                let verdict = match tenure.late {
                    true => HistoryVerdict::Unclear(Uncertainty::Possible(bad.example(key))),
                    false => self.violation_by(&bad.owners(), bad.example(key)),
                };
                self.fencing.record(verdict);
            }
            return;
        };
        // The second owner's grant may have expired before its reply arrived, in which case there was no
        // overlap. So the violation stays uncertain until a later event proves that this grant was still
        // valid.
        let Some(Intruder { acquired, is_later: false, .. }) = tenure.intruder else {
            return self.grant.keep_worse(verdict);
        };
        let (HistoryVerdict::Violated(example) | HistoryVerdict::Unclear(Uncertainty::NeedsSearch(example))) =
            verdict
        else {
            return self.grant.keep_worse(verdict);
        };
        match &mut self.owners.of(acquired.who).tenure {
            Some(other) if other.acquired.stamp == acquired.stamp => {
                other.possible_violations.push(PossibleViolation::Grant(example));
            }
            _ => self.grant.keep_worse(HistoryVerdict::Unclear(Uncertainty::SilentOwner(example))),
        }
    }

    /// Judges whether `intruder` got the lock while `tenure` still held it, given how `tenure` ended. `None`
    /// if they did not overlap.
    fn judge_overlap(
        &self,
        key: ObjectId,
        tenure: &Tenure,
        intruder: Intruder,
        end: End,
    ) -> Option<HistoryVerdict> {
        let mut events = vec![tenure.acquired, intruder.acquired];
        let intruded = intruder.acquired.stamp;
        let until = match end {
            // A lost lock proves no overlap, because the grant may have ended long before its owner was told.
            End::Lost(_) => return None,
            // An acquire after the release is no overlap, unless clock error could reverse their order.
            End::Released(stamp) | End::Tried(stamp)
                if intruded.n > stamp.n && !is_within_clock_error(stamp, intruded, self.rules.error()) =>
            {
                return None;
            }
            _ if intruder.lease_state == LeaseState::Expired => return None,
            End::Released(stamp) | End::Tried(stamp) | End::ReturnOnly(stamp) => Some(stamp),
            End::Silent => None,
        };
        let certain = is_surely_between(tenure.acquired.stamp, intruded, until, self.rules.error())
            && !matches!(end, End::ReturnOnly(logged) if !is_before_late_line(intruded, logged, &self.rules));
        match end {
            End::Released(stamp) | End::Tried(stamp) => {
                events.push(cited_end(tenure.acquired.who, stamp, Action::Release, Phase::Invoke));
            }
            End::ReturnOnly(stamp) => {
                events.push(cited_end(tenure.acquired.who, stamp, Action::Release, Phase::Ok))
            }
            End::Lost(_) | End::Silent => {}
        }
        let example = CounterExample::overlap(key, certain, span(intruded, until), events);
        Some(match (end, self.rules.lease, intruder.lease_state) {
            (End::Silent | End::Tried(_), LeaseTerm::Unknown, _) | (End::Silent, _, LeaseState::Unknown) => {
                HistoryVerdict::Unclear(Uncertainty::SilentOwner(example))
            }
            (_, _, LeaseState::Unknown) => HistoryVerdict::Unclear(Uncertainty::Possible(example)),
            _ if !certain => HistoryVerdict::Unclear(Uncertainty::Possible(example)),
            _ => self.violation_by(&[tenure.acquired.who, intruder.acquired.who], example),
        })
    }

    /// Marks the verdict as unclear if this acquire follows the end of a conflicting tenure so closely that
    /// clock error could hide an overlap.
    pub(super) fn check_recent_ends(&mut self, event: &HistoryEvent, shared: bool) {
        let error = self.rules.error();
        if error == 0 || F::has(Flaw::ForgetsRecentEnds) {
            return;
        }
        self.recent.retain(|(ended, _)| may_be_reversed(ended.stamp, event.stamp, error));
        let near = self.recent.iter().find(|(ended, was_shared)| {
            ended.who != event.who
                && !(shared && *was_shared)
                && is_within_clock_error(ended.stamp, event.stamp, error)
        });
        let Some((ended, _)) = near else { return };
        let example = CounterExample::overlap(event.key, false, None, vec![*ended, CitedEvent::of(event)]);
        self.grant.keep_worse(HistoryVerdict::Unclear(Uncertainty::Possible(example)));
    }
}
