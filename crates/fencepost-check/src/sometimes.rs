//! Detects the conditions that scenarios list under `sometimes`. They show whether the runs of a
//! scenario ever reached the interesting cases.

use crate::state::Boundary;
use crate::{LockState, Rules};
use fencepost_model::{
    BeliefEnd, Call, ClientEvent, EndReason, Event, EventKind, FaultId, LogChange, OpTag, Outcome,
    ResourceEvent, StoreEvent, TenureEvent, TenureId, WorldEvent,
};

/// The conditions that a run can meet, in alphabetical order.
#[derive(Clone, Copy)]
enum Condition {
    Contention,
    Extension,
    Failover,
    HandOver,
    LeaseExpiry,
    LossNotice,
    UnknownAcquire,
    UnknownRelease,
    WriteRefused,
}

/// The names of the conditions in scenario files, in the same order.
const WORDS: [&str; 9] = [
    "contention",
    "extension",
    "failover",
    "hand-over",
    "lease-expiry",
    "loss-notice",
    "unknown-acquire",
    "unknown-release",
    "write-refused",
];

#[derive(Debug, Default)]
pub(crate) struct MetConditions {
    /// A bit for each [`Condition`] that has occurred.
    words: u16,
    /// Whether a replicated log has elected a leader yet.
    elected: bool,
    fired: Vec<FaultId>,
}

impl MetConditions {
    #[inline(always)]
    pub(crate) fn note(&mut self, event: &Event, state: &LockState) {
        match &event.kind {
            EventKind::Client(event) => self.note_client(event, state),
            EventKind::Tenure(TenureEvent::Extended { .. }) => self.see(Condition::Extension),
            EventKind::Tenure(TenureEvent::PromiseEnded { .. })
            | EventKind::Tenure(TenureEvent::Gone {
                reason: EndReason::Expired | EndReason::SessionEnded,
                ..
            }) => {
                self.see(Condition::LeaseExpiry);
            }
            EventKind::Store(StoreEvent::Promoted { .. }) => self.see(Condition::Failover),
            // The first election is not a failover.
            EventKind::Store(StoreEvent::Log { change: LogChange::Elected { .. }, .. }) if !self.elected => {
                self.elected = true;
            }
            EventKind::Store(StoreEvent::Log { change: LogChange::Elected { .. }, .. }) => {
                self.see(Condition::Failover);
            }
            EventKind::Resource(ResourceEvent::Decided { accepted: false, .. }) => {
                self.see(Condition::WriteRefused);
            }
            EventKind::World(WorldEvent::Fired { fault, .. }) if !self.fired.contains(fault) => {
                self.fired.push(*fault);
            }
            _ => {}
        }
        if let Some((tenure, Some(before))) = state.changes().ranked
            && has_other_owner(state, tenure, before)
        {
            self.see(Condition::HandOver);
        }
    }

    #[inline(always)]
    fn note_client(&mut self, event: &ClientEvent, state: &LockState) {
        match event {
            ClientEvent::Invoked { tag, call: Call::Acquire, lock } => {
                let others = state.granted(*lock).iter().chain(state.believed(*lock));
                let mut others = others.filter_map(|tenure| state.tenure(*tenure));
                let taken = others.any(|tenure| is_foreign(tenure.attempt, *tag));
                if taken || state.open_acquires(*lock) > 1 {
                    self.see(Condition::Contention);
                }
            }
            ClientEvent::Returned { call: Call::Acquire, outcome: Outcome::Unknown, .. } => {
                self.see(Condition::UnknownAcquire);
            }
            ClientEvent::Returned { call: Call::Release, outcome: Outcome::Unknown, .. } => {
                self.see(Condition::UnknownRelease);
            }
            ClientEvent::BeliefExtended { .. } => self.see(Condition::Extension),
            ClientEvent::BeliefEnded { why: BeliefEnd::Lost, .. }
                if matches!(state.changes().belief, Some((_, Boundary::End))) =>
            {
                self.see(Condition::LossNotice);
            }
            _ => {}
        }
    }

    fn see(&mut self, word: Condition) {
        self.words |= 1 << word as u16;
    }

    pub(crate) fn words(&self, rules: &Rules) -> Vec<String> {
        let plain = WORDS.iter().enumerate().filter(|(bit, _)| self.words >> bit & 1 == 1);
        let fired = self.fired.iter().filter_map(|fault| rules.fault_names.get(fault.index()));
        let mut words: Vec<String> = plain.map(|(_, word)| (*word).to_owned()).collect();
        words.extend(fired.map(|word| ["fired:", word].concat()));
        words.sort_unstable();
        words.dedup();
        words
    }
}

fn is_foreign(attempt: OpTag, tag: OpTag) -> bool {
    (attempt.owner, attempt.incarnation) != (tag.owner, tag.incarnation)
}

fn has_other_owner(state: &LockState, tenure: TenureId, before: TenureId) -> bool {
    match (state.tenure(tenure), state.tenure(before)) {
        (Some(tenure), Some(before)) => tenure.owner() != before.owner(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::HistoryBuilder;
    use fencepost_model::{BeliefEnd, Call, EndReason, FaultId, Outcome, WorldEvent};

    fn seen(history: HistoryBuilder) -> Vec<String> {
        history.judged().judgement.seen
    }

    #[test]
    fn a_single_owner_meets_no_condition() {
        let history = HistoryBuilder::new().at("1s").asks("a1").granted("a1").believes("a1").writes("a1", 0);
        let history = history.stops_believing("a1", BeliefEnd::Released).gone("a1", EndReason::Released);
        assert_eq!(seen(history.granted("a2")), [""; 0], "the same owner takes it again");
    }

    #[test]
    fn contention_needs_another_waiter_or_holder() {
        assert_eq!(seen(HistoryBuilder::new().asks("a1").asks("b1")), ["contention"]);
        assert_eq!(seen(HistoryBuilder::new().asks("a1").refused("a1").asks("b1")), [""; 0]);
        assert_eq!(seen(HistoryBuilder::new().granted("a1").asks("b1")), ["contention"]);
        assert_eq!(seen(HistoryBuilder::new().believes("a1").asks("b1")), ["contention"]);
        assert_eq!(seen(HistoryBuilder::new().granted("a1").asks("a2")), [""; 0], "the same owner");
    }

    #[test]
    fn every_other_word_has_its_event() {
        let start = || HistoryBuilder::new().believes("a1").granted("a1");
        let fired = WorldEvent::Fired {
            fault: FaultId(1),
            target: "c1".into(),
            lasts: Default::default(),
            struck: Default::default(),
        };
        for (history, word) in [
            (start().believes("b1"), "hand-over"),
            (start().promise_ends("a1"), "lease-expiry"),
            (start().gone("a1", EndReason::Expired), "lease-expiry"),
            (start().gone("a1", EndReason::SessionEnded), "lease-expiry"),
            (start().extended("a1"), "extension"),
            (start().belief_extended("a1"), "extension"),
            (start().returns("a2", Call::Acquire, Outcome::Unknown), "unknown-acquire"),
            (start().returns("a1", Call::Release, Outcome::Unknown), "unknown-release"),
            (start().stops_believing("a1", BeliefEnd::Lost), "loss-notice"),
            (start().write_is_refused("a1", 0), "write-refused"),
            (start().promoted("n2"), "failover"),
            (start().rules(|rules| rules.fault_names = vec!["kill", "pause"]).world(fired), "fired:pause"),
        ] {
            assert_eq!(seen(history), [word]);
        }
    }

    #[test]
    fn words_are_sorted() {
        let history =
            HistoryBuilder::new().asks("a1").asks("b1").granted("a1").promise_ends("a1").granted("b1");
        assert_eq!(seen(history), ["contention", "hand-over", "lease-expiry"]);
    }
}
