//! The leader's timers for deadlines of the state machine, such as lease expiries.
//!
//! A leader starts a timer when it applies the command that set the deadline, or when it takes office. It
//! uses its own monotonic clock. A new leader never starts a timer earlier than its predecessor did, so
//! nothing expires early.

use fencepost_model::{Mono, Span};
use std::collections::BTreeMap;

/// A leader's running timers, one for each deadline.
pub(super) struct Deadlines<D> {
    running: BTreeMap<D, Running>,
    /// The last applied log index when the timers were last updated from the state machine; `None` before the
    /// first update.
    pub counted: Option<u64>,
}

#[derive(Clone, Copy, Debug)]
struct Running {
    since: Mono,
    lasts: Span,
    /// When the expiry command was last proposed. It is proposed again if it gets lost.
    proposed: Option<Mono>,
}

impl<D: Copy + Ord> Deadlines<D> {
    pub fn new() -> Deadlines<D> {
        Deadlines { running: BTreeMap::new(), counted: None }
    }

    /// Makes the timers match `wanted`, the state machine's current deadlines. Starts a timer at `now` for
    /// each new deadline, and drops the timers of deadlines that are gone.
    pub fn sync_with(&mut self, mut wanted: Vec<(D, Span)>, now: Mono) {
        wanted.sort_unstable_by_key(|(deadline, _)| *deadline);
        if wanted.iter().map(|(deadline, _)| deadline).eq(self.running.keys()) {
            return;
        }
        let (mut wanted, mut new) = (wanted.into_iter().peekable(), Vec::new());
        self.running.retain(|running, _| {
            new.extend(std::iter::from_fn(|| wanted.next_if(|(deadline, _)| deadline < running)));
            wanted.next_if(|(deadline, _)| deadline == running).is_some()
        });
        let fresh = |(deadline, lasts)| (deadline, Running { since: now, lasts, proposed: None });
        self.running.extend(new.into_iter().chain(wanted).map(fresh));
    }

    /// Counts each deadline that `earlier` has timed from its start there.
    pub fn continue_from(&mut self, earlier: &Deadlines<D>) {
        earlier.running.iter().for_each(|(deadline, running)| self.restart(*deadline, running.since));
    }

    /// Restarts a deadline's timer at `now`, because its client has shown that it is alive.
    pub fn restart(&mut self, deadline: D, now: Mono) {
        if let Some(running) = self.running.get_mut(&deadline) {
            running.since = now;
        }
    }

    /// Restarts a timer at `now`. Returns `false` if it has run out, because its expiry may already have been
    /// proposed.
    pub fn renew(&mut self, deadline: D, now: Mono) -> bool {
        let runs = self.remaining(deadline, now).is_some();
        if runs {
            self.restart(deadline, now);
        }
        runs
    }

    /// The full time of a deadline; `None` if it has no timer here.
    pub fn length(&self, deadline: D) -> Option<Span> {
        self.running.get(&deadline).map(|running| running.lasts)
    }

    /// Whether the expiry of a deadline has been proposed.
    pub fn is_proposed(&self, deadline: D) -> bool {
        self.running.get(&deadline).is_some_and(|running| running.proposed.is_some())
    }

    /// The time until a deadline passes; `None` if it has passed or has no timer here.
    pub fn remaining(&self, deadline: D, now: Mono) -> Option<Span> {
        let running = self.running.get(&deadline)?;
        let ends = running.since + running.lasts;
        (now < ends).then(|| ends.since(now))
    }

    /// The first end of a deadline whose expiry has not been proposed.
    pub fn next_end(&self) -> Option<Mono> {
        let waiting = self.running.values().filter(|running| running.proposed.is_none());
        waiting.map(|running| running.since + running.lasts).min()
    }

    pub fn any_ends_by(&self, time: Mono) -> bool {
        self.running.values().any(|running| running.since + running.lasts <= time)
    }

    /// Returns the deadlines that have passed, so that the leader can propose their expiry. A proposal may
    /// get lost, so a deadline that still exists after `retry_after` is returned again.
    pub fn take_expired(&mut self, now: Mono, retry_after: Span) -> Vec<D> {
        let due = |running: &Running| {
            now >= running.since + running.lasts && running.proposed.is_none_or(|at| now >= at + retry_after)
        };
        let over = self.running.iter_mut().filter(|(_, running)| due(running));
        over.map(|(deadline, running)| {
            running.proposed = Some(now);
            *deadline
        })
        .collect()
    }

    /// Drops all deadlines, because this member no longer leads.
    pub fn forget(&mut self) {
        self.running.clear();
        self.counted = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Span = Span::from_secs(1);

    fn at(seconds: u64) -> Mono {
        Mono(SECOND.0 * seconds)
    }

    #[test]
    fn a_deadline_runs_from_when_it_was_first_seen() {
        let mut deadlines = Deadlines::new();
        deadlines.sync_with(vec![(1, SECOND)], at(1));
        deadlines.sync_with(vec![(1, SECOND), (2, SECOND)], at(2));
        assert_eq!(deadlines.take_expired(at(2), SECOND), [1]);
        assert!(deadlines.take_expired(at(2), SECOND).is_empty(), "proposed a moment ago");
        assert_eq!(deadlines.take_expired(at(3), SECOND), [1, 2], "and proposed again");
    }

    #[test]
    fn a_deadline_that_is_gone_ends_nothing() {
        let mut deadlines = Deadlines::new();
        deadlines.sync_with(vec![(1, SECOND)], at(1));
        deadlines.sync_with(vec![], at(1));
        assert!(deadlines.take_expired(at(9), SECOND).is_empty());
        deadlines.sync_with(vec![(1, SECOND)], at(9));
        deadlines.restart(1, at(11));
        assert!(deadlines.take_expired(at(11), SECOND).is_empty(), "the timer was restarted");
    }

    /// A passed deadline cannot be renewed, because its expiry may already have been proposed.
    #[test]
    fn a_deadline_that_has_passed_is_not_renewed() {
        let mut deadlines = Deadlines::new();
        deadlines.sync_with(vec![(1, SECOND)], at(1));
        assert!(deadlines.renew(1, Mono(at(2).0 - 1)));
        assert_eq!(deadlines.remaining(1, at(2)), Some(Span(SECOND.0 - 1)));
        assert!(!deadlines.renew(1, at(3)));
        assert!(!deadlines.renew(2, at(3)), "it has no timer");
        assert_eq!(deadlines.take_expired(at(3), SECOND), [1]);
    }
}
