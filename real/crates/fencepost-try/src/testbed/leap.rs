//! Lets idle time pass in one step.

use super::Testbed;
use fencepost_model::{Instant, Span};
use std::io;

/// The time that servers get after a leap, to end blocking calls before the programs' time-outs fire.
const HEAD_START: Span = Span::from_millis(1);
/// The time that programs run normally after a leap.
const AWAKE: Span = Span::from_millis(4);
/// The longest time for which a leap waits for messages that are under way.
const DRAINING: Span = Span::from_millis(200);

/// The intervals at which Redis wakes up by itself: while a worker waits in a blocking command, and while nobody waits.
const BLOCKED_TICK: Span = Span::from_millis(500);
const IDLE_TICK: Span = Span::from_secs(2);

impl Testbed {
    /// Moves all clocks forward, as if all machines had been suspended. Each timer that is due meanwhile fires
    /// once, at the end. So a poller does one turn, however long the leap is.
    pub fn leap(&mut self, time: Span) -> io::Result<()> {
        self.host.advance(self.host.now() + time);
        self.waking = self.host.now() + HEAD_START;
        self.wait(HEAD_START + AWAKE)?;
        let is_calm = |it: &Testbed| {
            it.messages.iter().all(|(_, (id, message))| it.blocked_until(*id, message) > it.host.now())
        };
        self.run_until(DRAINING, is_calm).map(drop)
    }

    /// The time at which a timer of Redis fires that is due at this one. Redis does its housekeeping ten times a second,
    /// which costs more than idle programs do. A command still wakes it at once, and finds no expired key.
    pub(super) fn redis_wakes(&self, due: Instant) -> Instant {
        let is_awaited = self.connections.values().any(|it| !it.unanswered.is_empty());
        let is_quiet = self.copies.iter().all(|copy| self.now().since(copy.active_at) > IDLE_TICK);
        let tick = match (self.has_workers, is_awaited) {
            _ if due <= self.waking || self.subject.setup.replication.is_some() => return due,
            _ if self.subject.setup.is_real_time || self.counts_places => return due,
            (true, true) => BLOCKED_TICK,
            (true, false) => IDLE_TICK,
            (false, false) if is_quiet && self.is_saved => IDLE_TICK,
            (false, _) => return due,
        };
        Instant(due.0.next_multiple_of(tick.0))
    }

    /// Sets all wall clocks forward, without counting that as time of the run.
    pub fn shift_clocks(&mut self, time: Span) {
        self.step_all_clocks(time.0 as i64);
    }

    /// The true time of day, as the time since 1970.
    pub fn wall_time(&self) -> Span {
        Span(self.host.wall_at_start() as u64 + self.host.now().0)
    }
}
