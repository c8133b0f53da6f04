//! Checks the fencing tokens of tenures.

use super::super::flaw::{Flaw, FlawChoice};
use super::super::tenure_state::{PossibleViolation, Tenure};
use super::Tenures;
use crate::{
    CitedEvent, CounterExample, HistoryEvent, HistoryVerdict, LeaseTerm, Uncertainty, ViolationKind,
};

impl<F: FlawChoice> Tenures<F> {
    pub(super) fn check_new_token(&mut self, event: &HistoryEvent, tenure: &mut Tenure) {
        if !self.kind.fenced {
            return;
        }
        let Some(bad) = self.fencing.next::<F>(event) else { return };
        if self.rules.lease == LeaseTerm::Unknown && !bad.is_ordered {
            return tenure.possible_violations.push(PossibleViolation::Token(bad.example(event.key)));
        }
        // If two acquires were concurrent, the order of their grants is only known once the first holder is
        // done, so their tokens are judged then.
        let earlier = bad.before;
        if bad.is_ordered && earlier.who != event.who {
            return self.fencing.record(HistoryVerdict::Violated(bad.example(event.key)));
        }
        if let Some(tenure) = &mut self.owners.of(earlier.who).tenure
            && tenure.acquired.stamp == earlier.stamp
        {
            tenure.bad_token.get_or_insert(bad);
            return;
        }
        self.fencing.record(match tenure.late && !bad.is_ordered {
            true => HistoryVerdict::Unclear(Uncertainty::Possible(bad.example(event.key))),
            false => self.violation_by(&bad.owners(), bad.example(event.key)),
        });
    }

    pub(super) fn check_reentry_token(&mut self, tenure: &mut Tenure, event: &HistoryEvent) {
        if !self.kind.fenced || event.token.is_none() {
            return;
        }
        if tenure.token.is_none() {
            tenure.token = event.token;
            return self.check_new_token(event, tenure);
        }
        if tenure.token != event.token && !F::has(Flaw::IgnoresSecondToken) {
            let events = vec![tenure.acquired, CitedEvent::of(event)];
            let example = CounterExample { key: event.key, story: ViolationKind::TwoTokens, events };
            self.fencing.record(self.violation_by(&[event.who], example));
        }
    }
}
