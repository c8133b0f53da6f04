//! Keeps the copies of one run going as a supervisor does, skips idle time, and collects the events.

use super::events::{OpenCalls, mark, may_be_effect};
use super::leases::Leases;
use super::pace::{Pace, next_leap};
use super::trial::WorkerRun;
use crate::record::{Attempt, Happening, RunEvent};
use crate::testbed::Testbed;
use fencepost_model::{Instant, Span};
use fencepost_wire::StatementKind;
use std::collections::{BTreeMap, BTreeSet};
use std::io;

/// The time for which a run goes on normally after its start, and after each effect in its first two minutes. So the
/// first ticks of a scheduler come on time.
pub const MINUTE: Span = Span::from_secs(62);
/// The time for which a job may be silent, as long as its duration is not known.
const LONGEST_JOB: Span = Span::from_secs(600);
/// The longest time that runs normally before a leap is considered again.
const STEP: Span = Span::from_millis(500);
/// The time that runs normally before a wait for a takeover is given up. It is enough to elect a leader.
const LAST_STRETCH: Span = Span::from_secs(20);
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

pub struct Session {
    pub testbed: Testbed,
    pub run: WorkerRun,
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
    pub may_have_clients: bool,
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
    /// The number of events that [`Session::watch`] has looked at.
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

impl Session {
    pub fn new(mut testbed: Testbed) -> Session {
        testbed.has_workers = true;
        Session {
            run: WorkerRun { wall_at_start: testbed.wall_time(), ..WorkerRun::default() },
            testbed,
            pace: Pace::Quick,
            awake_until: Instant::START + MINUTE,
            busy: LONGEST_JOB,
            starts: BTreeMap::new(),
            retired: BTreeSet::new(),
            may_have_clients: false,
            restarts: BTreeMap::new(),
            leases: Leases::default(),
            attempts: BTreeMap::new(),
            known: BTreeSet::new(),
            new_at: Instant::START,
            effects: Vec::new(),
            slow_ticks: 0,
            event_count: 0,
            watched: 0,
        }
    }

    pub fn now(&self) -> Instant {
        self.testbed.now()
    }

    /// Lets this much time pass.
    pub fn wait(&mut self, time: Span) -> io::Result<()> {
        self.watch(time, |_| false).map(drop)
    }

    /// Runs until an event is the awaited one, for at most `longest`. Returns whether one was.
    pub fn watch(
        &mut self,
        longest: Span,
        mut is_awaited: impl FnMut(&RunEvent) -> bool,
    ) -> io::Result<bool> {
        let end = self.now() + longest;
        loop {
            self.absorb()?;
            while let Some(event) = self.run.record.events.get(self.watched) {
                self.watched += 1;
                if is_awaited(event) {
                    return Ok(true);
                }
            }
            if self.now() >= end || self.is_over() {
                return Ok(false);
            }
            match self.starts.iter().map(|(copy, at)| (*at, *copy)).min() {
                Some((at, copy)) if at <= self.now() => {
                    self.starts.remove(&copy);
                    self.testbed.begin(copy)?;
                    self.new_at = self.now();
                }
                start => self.go_on(start.map_or(end, |(at, _)| at.min(end)).since(self.now()))?,
            }
        }
    }

    /// Like [`Session::watch`], but time runs normally at the end. Leaps may end the lease of a leader again and again,
    /// and then it never gets to its sweep.
    pub fn watch_to_the_end(
        &mut self,
        longest: Span,
        mut is_awaited: impl FnMut(&RunEvent) -> bool,
    ) -> io::Result<bool> {
        let end = self.now() + longest;
        if self.watch(longest.saturating_sub(LAST_STRETCH), &mut is_awaited)? {
            return Ok(true);
        }
        self.awake_until = self.awake_until.max(end);
        self.watch(end.since(self.now()), is_awaited)
    }

    fn is_over(&self) -> bool {
        let stuck_at = self.leases.stuck().map(|(index, _)| self.run.record.events[index].at);
        self.event_count > MAX_EVENTS || stuck_at.is_some_and(|at| self.now() >= at + STUCK_WATCH)
    }

    /// Runs up to this time, or to the start of the leap that ends there.
    pub fn approach(&mut self, at: Instant) -> io::Result<()> {
        while self.now() < at && !self.is_over() {
            match self.next_leap() {
                Some(leap) if self.now() + leap + STEP > at => break,
                leap => self.wait(leap.unwrap_or(STEP).min(at.since(self.now())))?,
            }
        }
        Ok(())
    }

    /// The length of the next leap; `None` if time has to run normally.
    fn next_leap(&self) -> Option<Span> {
        let now = self.now();
        let allowed =
            self.pace.longest_leap(now.since(self.new_at), self.busy, now.since(self.run.struck_at()));
        let allowed = self.leases.kept_alive().map_or(allowed, |lease| allowed.min(Span(lease.0 / 4)));
        next_leap(allowed, self.testbed.wall_time()).filter(|_| now >= self.awake_until)
    }

    /// Makes one leap, or runs normally up to the next event.
    fn go_on(&mut self, longest: Span) -> io::Result<()> {
        let Some(leap) = self.next_leap().filter(|_| longest >= STEP) else {
            return self.testbed.run_until(longest.min(STEP), |it| !it.record.events.is_empty()).map(drop);
        };
        let now = self.now();
        self.run.first_leap.get_or_insert(now);
        self.testbed.leap(leap.min(longest))
    }

    /// Takes the testbed's new events, and arranges the restart of each copy that has ended.
    pub fn absorb(&mut self) -> io::Result<()> {
        for mut event in std::mem::take(&mut self.testbed.record.events) {
            self.event_count += 1;
            if let Happening::Step(step) = &mut event.what {
                self.attempts.entry(event.attempt).or_default().calls.follow(step);
            }
            if event.what == Happening::Answered {
                let copy = self.testbed.record.attempts[event.attempt].copy;
                // The other processes of a copy end with its first one, as in a container.
                self.testbed.clean_up(copy)?;
                let is_client =
                    self.may_have_clients && is_client(&self.testbed.record.attempts[event.attempt]);
                let restarts = self.restarts.entry(copy).or_default();
                if !self.retired.contains(&copy) && !is_client && *restarts < MAX_RESTARTS {
                    self.starts.insert(copy, event.at + RESTART_DELAY.saturating_mul(1 << *restarts));
                    *restarts += 1;
                }
            }
            if self.is_new(&event) {
                self.new_at = self.now();
            }
            let kept = self.attempts.entry(event.attempt).or_default().sift(event);
            for event in kept {
                self.leases.follow(&event);
                self.run.record.events.push(event);
            }
        }
        Ok(())
    }

    /// Whether an event is a reason to slow down. Also keeps the first ticks of a scheduler on time.
    fn is_new(&mut self, event: &RunEvent) -> bool {
        let is_next = self.effects.last().is_none_or(|last| event.at.since(*last) > STEP);
        if self.run.fault.is_none() && may_be_effect(event) && is_next {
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
    pub fn wake_up(&mut self, known: BTreeSet<String>) {
        (self.new_at, self.known) = (self.now(), known);
    }

    /// Ends the copies, and reads the data.
    pub fn finish(mut self, copies: usize) -> io::Result<WorkerRun> {
        self.absorb()?;
        (self.run.end, self.run.waiting) = (self.now(), self.testbed.open_statements());
        self.run.listens = (0..copies).any(|copy| !self.testbed.ports(copy).is_empty());
        let attempts = self.testbed.record.attempts.clone();
        (0..copies).try_for_each(|copy| self.testbed.kill(copy))?;
        let events = std::mem::take(&mut self.run.record.events);
        self.run.record = self.testbed.finish()?;
        (self.run.record.events, self.run.record.attempts) = (events, attempts);
        if self.event_count > MAX_EVENTS {
            let advice = "let it poll or print less for the test";
            self.run
                .record
                .troubles
                .push(format!("a run ended early, after {MAX_EVENTS} statements and lines; {advice}"));
        }
        Ok(self.run)
    }
}

/// Whether a program ended by itself in a run without faults. A worker may fail later, when a leap ends its lease.
pub fn is_client(attempt: &Attempt) -> bool {
    let limit = if attempt.is_success() { LONGEST_JOB } else { MINUTE };
    attempt.answer.as_ref().is_some_and(|(at, _)| *at < Instant::START + limit)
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
