//! Judges overlapping tenures, once it is known how the first one ended.
//!
//! Each tenure records the first one that began during it, its *intruder*. If the lease is unknown, an
//! apparent intruder may be an earlier grant that expired before its reply arrived. So if it was requested
//! before the first tenure was granted, the overlap is only a *possible violation*. It counts once the
//! history proves that the intruder still held the lock later.

use super::super::flaw::{Flaw, FlawChoice};
use super::super::tenure_state::{
    End, Intruder, LeaseState, PossibleViolation, Tenure, ending, is_surely_between, nearly, ran_out, span,
    within,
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
        let ran = match ran_out(&rules, tenure.renewed, event.stamp) {
            LeaseState::On if new.late => LeaseState::Unknown,
            ran => ran,
        };
        let asked = event.invoked.unwrap_or(event.stamp);
        let is_later = rules.lease != LeaseTerm::Unknown || asked.n > tenure.acquired.stamp.n;
        let intruder = Intruder { acquired: new.acquired, ran, late: new.late, is_later };
        if !is_later {
            new.overlaps_with.push(who);
        }
        // Two acquires within the clock error of each other are only weak evidence of an overlap, so prefer a
        // later acquire as evidence.
        let began = tenure.acquired.stamp;
        let is_weak =
            |intruder: &Intruder| rules.error() > 0 && within(began, intruder.acquired.stamp, rules.error());
        let place = if tenure.intruder.is_none() { &mut tenure.intruder } else { &mut tenure.second };
        if place.as_ref().is_none_or(is_weak) {
            *place = Some(intruder);
        }
        // Keep comparing until there is an overlap that the clock error cannot explain.
        !is_weak(&intruder)
    }

    /// Records proof that an owner really held the lock when its acquire returned, which confirms its
    /// suspected violations.
    pub(super) fn confirm(
        &mut self,
        acquired: &CitedEvent,
        charges: Vec<PossibleViolation>,
        beside: &[HistoryOwnerId],
    ) {
        for charge in charges {
            match charge {
                PossibleViolation::Grant(example) => {
                    self.grant.keep_worse(self.sure(&[example.events[0].who, acquired.who], example))
                }
                PossibleViolation::Token(example) => {
                    self.fencing.say(self.sure(&[example.events[0].who, acquired.who], example))
                }
            }
        }
        for who in beside {
            if let Some(tenure) = &mut self.owners.of(*who).tenure
                && let Some(intruder) = &mut tenure.intruder
                && intruder.acquired.stamp == acquired.stamp
            {
                intruder.is_later = true;
            }
        }
    }

    /// Judges a tenure that has ended against those that began while it was open.
    pub(super) fn settle(&mut self, key: ObjectId, tenure: &Tenure, end: End) {
        if let End::Released(_) = end {
            self.confirm(&tenure.acquired, tenure.possible_violations.clone(), &tenure.overlaps_with);
        } else {
            for charge in tenure.possible_violations.iter().cloned() {
                match charge {
                    PossibleViolation::Grant(example) => {
                        self.grant.keep_worse(HistoryVerdict::Unclear(Uncertainty::SilentOwner(example)));
                    }
                    PossibleViolation::Token(example) => {
                        self.fencing.say(HistoryVerdict::Unclear(Uncertainty::Possible(example)));
                    }
                }
            }
        }
        if self.rules.error() > 0
            && let End::Released(stamp) | End::Tried(stamp) | End::Lost(stamp) | End::Bare(stamp) = end
        {
            let ended =
                CitedEvent { stamp, action: Action::Release, phase: Phase::Invoke, ..tenure.acquired };
            self.recent.push((ended, tenure.shared));
        }
        let intruders = tenure.intruder.into_iter().chain(tenure.second);
        let clashes = intruders.filter_map(|intruder| self.clash(key, tenure, intruder, end));
        let Some(opinion) = clashes.reduce(HistoryVerdict::worse) else {
            if let Some(bad) = tenure.bad_token {
                let opinion = match tenure.late {
                    true => HistoryVerdict::Unclear(Uncertainty::Possible(bad.example(key))),
                    false => self.sure(&bad.owners(), bad.example(key)),
                };
                self.fencing.say(opinion);
            }
            return;
        };
        // The second owner's reply may have arrived after its lease had run out. Then the violation stays
        // uncertain until its tenure is shown to have existed later.
        let Some(Intruder { acquired, is_later: false, .. }) = tenure.intruder else {
            return self.grant.keep_worse(opinion);
        };
        let (HistoryVerdict::Violated(example) | HistoryVerdict::Unclear(Uncertainty::NeedsSearch(example))) =
            opinion
        else {
            return self.grant.keep_worse(opinion);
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
    fn clash(&self, key: ObjectId, tenure: &Tenure, intruder: Intruder, end: End) -> Option<HistoryVerdict> {
        let mut events = vec![tenure.acquired, intruder.acquired];
        let came = intruder.acquired.stamp;
        let until = match end {
            // A lost lock proves no overlap, because the grant may have ended long before its owner was told.
            End::Lost(_) => return None,
            // An acquire after the release is no overlap, unless clock error could reverse their order.
            End::Released(stamp) | End::Tried(stamp)
                if came.n > stamp.n && !nearly(stamp, came, self.rules.error()) =>
            {
                return None;
            }
            _ if intruder.ran == LeaseState::Out => return None,
            End::Released(stamp) | End::Tried(stamp) => Some(stamp),
            End::Bare(_) | End::Silent => None,
        };
        let certain = is_surely_between(tenure.acquired.stamp, came, until, self.rules.error());
        match end {
            End::Released(stamp) | End::Tried(stamp) => {
                events.push(ending(tenure.acquired.who, stamp, Action::Release, Phase::Invoke));
            }
            End::Bare(stamp) => events.push(ending(tenure.acquired.who, stamp, Action::Release, Phase::Ok)),
            End::Lost(_) | End::Silent => {}
        }
        let example = CounterExample::overlap(key, certain, span(came, until), events);
        Some(match (end, self.rules.lease, intruder.ran) {
            (End::Silent | End::Tried(_), LeaseTerm::Unknown, _) | (End::Silent, _, LeaseState::Unknown) => {
                HistoryVerdict::Unclear(Uncertainty::SilentOwner(example))
            }
            (End::Bare(_), ..) | (End::Released(_) | End::Tried(_), _, LeaseState::Unknown) => {
                HistoryVerdict::Unclear(Uncertainty::Possible(example))
            }
            _ if !certain => HistoryVerdict::Unclear(Uncertainty::Possible(example)),
            _ => self.sure(&[tenure.acquired.who, intruder.acquired.who], example),
        })
    }

    /// Reports a possible overlap with a tenure that ended within the clock error.
    pub(super) fn ended_just_before(&mut self, event: &HistoryEvent, shared: bool) {
        let error = self.rules.error();
        if error == 0 || F::has(Flaw::ForgetsRecentEnds) {
            return;
        }
        self.recent.retain(|(ended, _)| within(ended.stamp, event.stamp, error));
        let near = self.recent.iter().find(|(ended, was_shared)| {
            ended.who != event.who && !(shared && *was_shared) && nearly(ended.stamp, event.stamp, error)
        });
        let Some((ended, _)) = near else { return };
        let example = CounterExample::overlap(event.key, false, None, vec![*ended, CitedEvent::of(event)]);
        self.grant.keep_worse(HistoryVerdict::Unclear(Uncertainty::Possible(example)));
    }
}
