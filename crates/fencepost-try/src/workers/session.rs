//! Keeps the copies of one run going as a supervisor does, skips idle time, and collects the events.

use super::events::mark;
use super::leases::Leases;
use super::pace::{Pace, next_leap};
use super::trial::WorkerRun;
use crate::record::{Happening, RunEvent};
use crate::testbed::Testbed;
use fencepost_model::{Instant, Span};
use fencepost_wire::StatementKind;
use std::collections::{BTreeMap, BTreeSet};
use std::io;

/// The time for which a run goes on normally after its start, so that three ticks of a minute come on time.
pub const OPENING: Span = Span::from_secs(200);
/// The delay of a first restart. It doubles with each further one.
const RESTART_DELAY: Span = Span::from_secs(1);
const MAX_RESTARTS: u32 = 10;
/// An event is new the first times that an attempt has it. Time runs normally after a new event.
const NEW_REPEATS: usize = 2;
/// The most new events of an attempt. Lines with random words would otherwise all be new.
const MAX_NEW: usize = 400;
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
    /// The time of each copy's next start.
    pub starts: BTreeMap<usize, Instant>,
    /// The copies that are not started again when they end.
    pub retired: BTreeSet<usize>,
    /// A copy that ends before this time is not started again.
    pub restarts_from: Instant,
    restarts: BTreeMap<usize, u32>,
    leases: Leases,
    attempts: BTreeMap<usize, AttemptState>,
    new_at: Instant,
    event_count: usize,
    /// The number of events that [`Session::watch`] has looked at.
    watched: usize,
}

#[derive(Default)]
struct AttemptState {
    /// The number of repeats of each event, and the time of the latest one that was kept.
    repeats: BTreeMap<String, (usize, Instant)>,
    new_count: usize,
    /// The latest statement, if it was left out. It is kept after all if a line follows.
    left_out: Option<RunEvent>,
    /// Whether the next statement is kept, because it follows a line or a call.
    keeps_next: bool,
    /// The connections whose open transaction has changed something.
    writing: BTreeSet<usize>,
}

impl Session {
    pub fn new(mut testbed: Testbed) -> Session {
        testbed.records_output = true;
        Session {
            run: WorkerRun { wall_at_start: testbed.wall_time(), ..WorkerRun::default() },
            testbed,
            pace: Pace::Quick,
            awake_until: Instant::START + OPENING,
            starts: BTreeMap::new(),
            retired: BTreeSet::new(),
            restarts_from: Instant::START,
            restarts: BTreeMap::new(),
            leases: Leases::default(),
            attempts: BTreeMap::new(),
            new_at: Instant::START,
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

    fn is_over(&self) -> bool {
        let stuck_at = self.leases.stuck().map(|(index, _)| self.run.record.events[index].at);
        self.event_count > MAX_EVENTS || stuck_at.is_some_and(|at| self.now() >= at + STUCK_WATCH)
    }

    /// Makes one leap, or runs normally up to the next event.
    fn go_on(&mut self, longest: Span) -> io::Result<()> {
        let now = self.now();
        let allowed = self.pace.longest_leap(now.since(self.new_at), now.since(self.run.struck_at()));
        let allowed = self.leases.kept_alive().map_or(allowed, |lease| allowed.min(Span(lease.0 / 4)));
        let step = Span::from_secs(1);
        let leap = next_leap(allowed.min(longest.saturating_sub(step)), self.testbed.wall_time());
        match leap.filter(|_| now >= self.awake_until) {
            Some(leap) => {
                self.run.first_leap.get_or_insert(now);
                self.testbed.leap(leap)
            }
            None => self.testbed.run_until(longest.min(step), |it| !it.record.events.is_empty()).map(drop),
        }
    }

    /// Takes the testbed's new events, and arranges the restart of each copy that has ended.
    pub fn absorb(&mut self) -> io::Result<()> {
        for event in std::mem::take(&mut self.testbed.record.events) {
            self.event_count += 1;
            if event.what == Happening::Answered {
                let copy = self.testbed.record.attempts[event.attempt].copy;
                // The other processes of a copy end with its first one, as in a container.
                self.testbed.kill(copy)?;
                let restarts = self.restarts.entry(copy).or_default();
                if !self.retired.contains(&copy) && event.at >= self.restarts_from && *restarts < MAX_RESTARTS
                {
                    self.starts.insert(copy, event.at + RESTART_DELAY.saturating_mul(1 << *restarts));
                    *restarts += 1;
                }
            }
            let (is_new, kept) = self.attempts.entry(event.attempt).or_default().sift(event);
            if is_new {
                self.new_at = self.now();
            }
            for event in kept {
                self.leases.follow(&event);
                self.run.record.events.push(event);
            }
        }
        Ok(())
    }

    /// Lets time run normally for a while, and treats everything as new again.
    pub fn wake_up(&mut self) {
        self.new_at = self.now();
        self.attempts
            .values_mut()
            .for_each(|attempt| (attempt.repeats, attempt.new_count) = Default::default());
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
        Ok(self.run)
    }
}

impl AttemptState {
    /// Returns whether the event is new, and the events that the record keeps because of it.
    fn sift(&mut self, event: RunEvent) -> (bool, Vec<RunEvent>) {
        let (mark, step) = (mark(&event), event.step());
        let Some(name) = mark.clone().or_else(|| Some(format!("{} in vain", step?.statement.name))) else {
            return (true, vec![event]);
        };
        let (count, kept_at) = self.repeats.entry(name).or_default();
        *count += 1;
        let is_new = *count <= NEW_REPEATS && self.new_count < MAX_NEW;
        self.new_count += usize::from(is_new);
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
        if !is_needed && !is_sample && *count > NEW_REPEATS {
            self.left_out = step.is_some().then_some(event).or(self.left_out.take());
            return (is_new, Vec::new());
        }
        *kept_at = event.at;
        self.keeps_next = step.is_none_or(|step| step.server.is_none());
        let before = self.left_out.take().filter(|_| self.keeps_next);
        (is_new, before.into_iter().chain([event]).collect())
    }
}
