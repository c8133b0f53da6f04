//! Counts the acquires of a run, and finds the longest wait for a lock.

use crate::LockState;
use fencepost_model::{BeliefEnd, Call, ClientEvent, Instant, OpTag, Outcome, Refusal, Span, WorkFigures};

#[derive(Debug, Default)]
pub(crate) struct Waits {
    figures: WorkFigures,
    /// The time of the first election; `None` before it, and for a lock without a leader.
    ready: Option<Instant>,
    /// By owner: the time in failed acquires since its last grant.
    waited: Vec<Waited>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Waited {
    incarnation: u16,
    time: Span,
}

impl Waits {
    /// Begins again at the first election, because a cluster in production has had it long ago.
    pub fn note_election(&mut self, state: &LockState) {
        if self.ready.is_none() && state.calm_tail_start().is_none() {
            *self = Waits { ready: Some(state.now()), ..Waits::default() };
        }
    }

    #[inline(always)]
    pub fn note(&mut self, event: &ClientEvent, state: &LockState) {
        match *event {
            ClientEvent::Returned { call: Call::Acquire, tag, outcome, .. } => {
                self.returned(tag, outcome, state)
            }
            ClientEvent::BeliefEnded { why: BeliefEnd::DeadlinePassed, .. } => {
                self.figures.deadline_stops += 1
            }
            ClientEvent::BeliefEnded { why: BeliefEnd::Lost, .. } => self.figures.lost_locks += 1,
            _ => {}
        }
    }

    fn returned(&mut self, tag: OpTag, outcome: Outcome, state: &LockState) {
        let Some(invoked) = state.attempt(tag).map(|attempt| attempt.invoked) else { return };
        let is_probe = state.calm_tail_start().is_some_and(|tail| invoked >= tail);
        if is_probe || outcome == (Outcome::Refused { reason: Refusal::Cancelled }) {
            return;
        }
        let owner = tag.owner.index();
        let earlier =
            self.waited.get_mut(owner).map(std::mem::take).filter(|it| it.incarnation == tag.incarnation);
        let time = earlier.unwrap_or_default().time + state.now().since(invoked.max(self.ready()));
        self.figures.longest_wait = self.figures.longest_wait.max(time);
        self.figures.acquires += 1;
        if !matches!(outcome, Outcome::Granted { .. }) {
            self.figures.failed_acquires += 1;
            self.waited.resize(self.waited.len().max(owner + 1), Waited::default());
            self.waited[owner] = Waited { incarnation: tag.incarnation, time };
        }
    }

    /// The instant from which the figures count.
    pub fn ready(&self) -> Instant {
        self.ready.unwrap_or(Instant::START)
    }

    /// The figures without the jobs, which no event reports.
    pub fn finish(&self, state: &LockState) -> WorkFigures {
        let end = state.calm_tail_start().unwrap_or(state.now());
        WorkFigures { measured: end.since(self.ready()), ..self.figures }
    }
}

#[cfg(test)]
mod tests {
    use crate::history_builder::HistoryBuilder;
    use fencepost_model::Span;

    #[test]
    fn a_wait_lasts_over_failed_acquires_and_ends_with_a_grant() {
        let failed = HistoryBuilder::new().asks("a1").at("2s").refused("a1").at("10s");
        let served = failed.asks("a2").at("11s").granted("a2").acquired("a2");
        let again = served.asks("a3").at("13s").granted("a3").acquired("a3");
        let work = again.calm_tail().asks("b1").at("30s").refused("b1").judged().judgement.work;
        assert_eq!((work.longest_wait, work.measured), (Span::from_secs(3), Span::from_secs(13)));
        assert_eq!((work.acquires, work.failed_acquires), (3, 1));
    }
}
