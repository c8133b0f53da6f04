//! Keeps the copies of one run going as a supervisor does, skips idle time, and collects the events.

use super::leaps::next_leap;
use crate::history::job::leases::Leases;
use crate::history::job::marks::{OpenCalls, mark, may_be_effect};
use crate::history::job::ticks::MINUTE;
use crate::history::job::{LONGEST_JOB, ends_by_itself};
use crate::record::{Happening, RunEvent, RunRecord, Watch};
use crate::schedule::Pace;
use crate::testbed::Testbed;
use fencepost_findings::troubles::{Actor, Problem, Trouble};
use fencepost_model::{Instant, Span};
use fencepost_wire::StatementKind;
use std::collections::{BTreeMap, BTreeSet};
use std::io;

/// The longest time that runs normally before a leap is considered again.
const STEP: Span = Span::from_millis(500);
/// The delay of a first restart. It doubles with each further one.
const RESTART_DELAY: Span = Span::from_secs(1);
const MAX_RESTARTS: u32 = 10;
/// The number of ticks of a slow scheduler for which leaps stay short, and the longest time between two of them.
const SLOW_TICKS: usize = 4;
const LONGEST_PERIOD: Span = Span::from_secs(25 * 3600);
/// The most marks that are new once. Lines with random words would otherwise be new for ever.
const MAX_KNOWN: usize = 1_000;
/// The repeats of a statement that a record keeps, even if they change nothing.
const KEPT_REPEATS: usize = 2;
/// The most repeats of a printed line that a record keeps in full.
const MAX_LINES: usize = 1_000;
/// A record has each repeated statement at least this often.
const SAMPLE_EVERY: Span = Span::from_secs(6 * 3600);
/// A run ends early once it has had this many events.
const MAX_EVENTS: usize = 100_000;
/// The time for which a run goes on once a lock is stuck.
const STUCK_WATCH: Span = Span::from_secs(3600);

#[derive(Default)]
pub struct Supervisor {
    /// The events that the record keeps.
    pub events: Vec<RunEvent>,
    pub watch: Watch,
    /// The pace from now on.
    pub pace: Pace,
    /// Time runs normally until this moment.
    pub awake_until: Instant,
    /// The time for which a job may be at work after something new has happened.
    pub busy: Span,
    /// The time of each copy's next start.
    pub starts: BTreeMap<usize, Instant>,
    /// The copies that are not started again when they end.
    pub retired: BTreeSet<usize>,
    /// Whether a copy may be a client. Then it is started again only if it ends as no client does.
    may_have_clients: bool,
    restarts: BTreeMap<usize, u32>,
    leases: Leases,
    attempts: BTreeMap<usize, AttemptState>,
    /// The marks that are not new any more, and the time of the latest new event.
    known: BTreeSet<String>,
    new_at: Instant,
    /// The times of the effects in the first two minutes, and the number of later ones.
    effects: Vec<Instant>,
    slow_ticks: usize,
    event_count: usize,
    /// The number of events that [`Supervisor::watch`] has looked at.
    watched: usize,
}

#[derive(Default)]
struct AttemptState {
    /// The number of repeats of each event, and the time of the latest one that was kept.
    repeats: BTreeMap<String, (usize, Instant)>,
    /// The latest statement, if it was left out. It is kept after all if a line follows.
    left_out: Option<RunEvent>,
    /// Whether the next statement is kept, because it follows a line or a call.
    keeps_next: bool,
    /// The connections whose open transaction has changed something.
    writing: BTreeSet<usize>,
    calls: OpenCalls,
}

impl Supervisor {
    pub fn new(may_have_clients: bool) -> Supervisor {
        let awake_until = Instant::START + MINUTE;
        Supervisor { awake_until, busy: LONGEST_JOB, may_have_clients, ..Supervisor::default() }
    }

    /// Runs until an event is the awaited one, for at most `longest`. Returns whether one was.
    pub fn watch(
        &mut self,
        testbed: &mut Testbed,
        longest: Span,
        mut is_awaited: impl FnMut(&RunEvent) -> bool,
    ) -> io::Result<bool> {
        let end = testbed.now() + longest;
        loop {
            self.absorb(testbed)?;
            while let Some(event) = self.events.get(self.watched) {
                self.watched += 1;
                if is_awaited(event) {
                    return Ok(true);
                }
            }
            if testbed.now() >= end || self.is_over(testbed.now()) {
                return Ok(false);
            }
            match self.starts.iter().map(|(copy, at)| (*at, *copy)).min() {
                Some((at, copy)) if at <= testbed.now() => {
                    self.starts.remove(&copy);
                    testbed.begin(copy)?;
                    self.new_at = testbed.now();
                }
                start => {
                    self.go_on(testbed, start.map_or(end, |(at, _)| at.min(end)).since(testbed.now()))?
                }
            }
        }
    }

    fn is_over(&self, now: Instant) -> bool {
        let stuck_at = self.leases.stuck().map(|(index, _)| self.events[index].at);
        self.event_count > MAX_EVENTS || stuck_at.is_some_and(|at| now >= at + STUCK_WATCH)
    }

    /// Runs up to this time, or to the start of the leap that ends there.
    pub fn approach(&mut self, testbed: &mut Testbed, at: Instant) -> io::Result<()> {
        while testbed.now() < at && !self.is_over(testbed.now()) {
            match self.next_leap(testbed) {
                Some(leap) if testbed.now() + leap + STEP > at => break,
                leap => {
                    _ = self.watch(testbed, leap.unwrap_or(STEP).min(at.since(testbed.now())), |_| false)?
                }
            }
        }
        Ok(())
    }

    /// The length of the next leap; `None` if time has to run normally.
    fn next_leap(&self, testbed: &Testbed) -> Option<Span> {
        let now = testbed.now();
        let allowed =
            self.pace.longest_leap(now.since(self.new_at), self.busy, now.since(self.watch.struck_at()));
        let allowed = self.leases.kept_alive().map_or(allowed, |lease| allowed.min(Span(lease.0 / 4)));
        next_leap(allowed, testbed.wall_time()).filter(|_| now >= self.awake_until)
    }

    /// Makes one leap, or runs normally up to the next event.
    fn go_on(&mut self, testbed: &mut Testbed, longest: Span) -> io::Result<()> {
        let Some(leap) = self.next_leap(testbed).filter(|_| longest >= STEP) else {
            return testbed.run_until(longest.min(STEP), |it| !it.record.events.is_empty()).map(drop);
        };
        let now = testbed.now();
        self.watch.first_leap.get_or_insert(now);
        testbed.leap(leap.min(longest))
    }

    /// Takes the testbed's new events, and arranges the restart of each copy that has ended.
    pub fn absorb(&mut self, testbed: &mut Testbed) -> io::Result<()> {
        for mut event in std::mem::take(&mut testbed.record.events) {
            self.event_count += 1;
            if let Happening::Step(step) = &mut event.what {
                self.attempts.entry(event.attempt).or_default().calls.follow(step);
            }
            if event.what == Happening::Answered {
                let copy = testbed.record.attempts[event.attempt].copy;
                // The other processes of a copy end with its first one, as in a container.
                testbed.clean_up(copy)?;
                let is_client =
                    self.may_have_clients && ends_by_itself(&testbed.record.attempts[event.attempt]);
                let restarts = self.restarts.entry(copy).or_default();
                if !self.retired.contains(&copy) && !is_client && *restarts < MAX_RESTARTS {
                    self.starts.insert(copy, event.at + RESTART_DELAY.saturating_mul(1 << *restarts));
                    *restarts += 1;
                }
            }
            if self.is_new(&event) {
                self.new_at = testbed.now();
            }
            let kept = self.attempts.entry(event.attempt).or_default().sift(event);
            for event in kept {
                self.leases.follow(&event);
                self.events.push(event);
            }
        }
        Ok(())
    }

    /// Whether an event is a reason to slow down. Also keeps the first ticks of a scheduler on time.
    fn is_new(&mut self, event: &RunEvent) -> bool {
        let is_next = self.effects.last().is_none_or(|last| event.at.since(*last) > STEP);
        if self.watch.struck.is_none() && may_be_effect(event) && is_next {
            if event.at.0 < 2 * MINUTE.0 {
                self.effects.push(event.at);
                self.awake_until = event.at + MINUTE;
            } else if !self.has_fast_ticks() && event.step().is_none_or(|step| step.server.is_none()) {
                self.slow_ticks += 1;
                self.busy = if self.slow_ticks < SLOW_TICKS { LONGEST_PERIOD } else { Span::ZERO };
                return self.slow_ticks < SLOW_TICKS;
            }
        }
        match mark(event) {
            Some(mark) => self.known.len() < MAX_KNOWN && self.known.insert(mark),
            None => event.step().is_none(),
        }
    }

    /// Whether effects have come again and again, into the second minute.
    pub fn has_fast_ticks(&self) -> bool {
        self.effects.len() > 1 && self.effects.last().is_some_and(|last| last.0 > MINUTE.0)
    }

    /// Lets time run normally for a while, and treats all marks but these as new again.
    pub fn wake_up(&mut self, now: Instant, known: BTreeSet<String>) {
        (self.new_at, self.known) = (now, known);
    }

    /// Ends the copies, and reads the data.
    pub fn finish(mut self, testbed: &mut Testbed, copies: usize) -> io::Result<RunRecord> {
        self.absorb(testbed)?;
        let listens = (0..copies).any(|copy| !testbed.ports(copy).is_empty());
        let watch = Watch { end: testbed.now(), waiting: testbed.open_statements(), listens, ..self.watch };
        let attempts = testbed.record.attempts.clone();
        (0..copies).try_for_each(|copy| testbed.kill(copy))?;
        let mut record = RunRecord { events: self.events, attempts, watch, ..testbed.finish()? };
        if self.event_count > MAX_EVENTS {
            record.troubles.push(Trouble::Of(Actor::Program, Problem::Overfull(MAX_EVENTS)));
        }
        Ok(record)
    }
}

impl AttemptState {
    /// Returns the events that the record keeps because of this one.
    fn sift(&mut self, event: RunEvent) -> Vec<RunEvent> {
        let (mark, step) = (mark(&event), event.step());
        let Some(name) = mark.clone().or_else(|| Some(format!("{} in vain", step?.statement.name))) else {
            return vec![event];
        };
        let (count, kept_at) = self.repeats.entry(name).or_default();
        *count += 1;
        let is_sample = event.at.0 >= 2 * kept_at.0 || event.at.since(*kept_at) >= SAMPLE_EVERY;
        let is_needed = match (step, &event.what) {
            (Some(step), _) if mark.is_some() => {
                self.writing.insert(step.connection);
                true
            }
            (Some(step), _)
                if matches!(step.statement.kind, StatementKind::Commit | StatementKind::Rollback) =>
            {
                self.writing.remove(&step.connection) || self.keeps_next
            }
            (Some(_), _) => self.keeps_next,
            (None, what) => *count <= MAX_LINES || matches!(what, Happening::Printed { .. }),
        };
        if !is_needed && !is_sample && *count > KEPT_REPEATS {
            self.left_out = step.is_some().then_some(event).or(self.left_out.take());
            return Vec::new();
        }
        *kept_at = event.at;
        self.keeps_next = step.is_none_or(|step| step.server.is_none());
        let before = self.left_out.take().filter(|_| self.keeps_next);
        before.into_iter().chain([event]).collect()
    }
}
