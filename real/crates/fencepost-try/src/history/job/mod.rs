//! Learns from the runs without faults what the job is, and what a copy does without one.

pub mod leases;
pub mod marks;
mod ownership;
pub mod ticks;

use super::items::{LINES, changed_item};
use super::noise::Noise;
use super::outcome::Outcome;
use super::roles::{Hints, Roles};
use super::{History, expiring};
use crate::record::{Attempt, Condition, RunEvent, RunRecord, Watch};
use fencepost_findings::facts::{Item, ItemKind, Role};
use fencepost_model::{Instant, Span};
use fencepost_wire::shape;
use marks::{Effect, is_change, mark, quote, written};
use std::collections::{BTreeMap, BTreeSet};
use ticks::{MINUTE, Ticks};

/// The repeats of one statement or line that count as steps of the job.
pub const MAX_REPEATS: usize = 2;
/// A copy that does nothing for this long sleeps or computes.
pub const SLEEP: Span = Span::from_millis(10);
/// The time after its last effect in which a copy may still finish a job.
const AFTERMATH: Span = Span::from_secs(30);
/// The time for which a job may be silent, as long as its duration is not known.
pub const LONGEST_JOB: Span = Span::from_secs(600);
/// A mark that comes more often than this in one period is a heartbeat, and no part of a tick.
const MAX_PER_TICK: usize = 3;

#[derive(Debug, Default)]
pub struct Job {
    /// The run without faults that each run with a fault repeats up to its spot.
    pub source: RunRecord,
    /// The indices of the job's events in the source. Of a scheduler, these are the events of its second tick.
    pub events: Vec<usize>,
    /// The marks of these events, each with its count.
    pub marks: BTreeMap<String, usize>,
    /// The marks that copies leave without a job.
    idle: BTreeSet<String>,
    /// The kinds of effects that are judged.
    pub kinds: BTreeSet<String>,
    /// The rhythm of each of them; empty for a job that is done once.
    pub ticks: Vec<Ticks>,
    /// The user's tables and keys.
    pub data: BTreeSet<String>,
    /// The keys that the job leaves to expire. They are compared, but only those in `data` show that work is done.
    pub expiring: BTreeSet<String>,
    /// The expiring keys that look like locks.
    pub locks: BTreeSet<String>,
    pub noise: Noise,
    /// The roles that the user has set.
    pub roles: Roles,
    /// The copies that end by themselves, such as one that adds a job and waits for its result.
    pub clients: BTreeSet<usize>,
    /// The effects and data that are not judged, because copies have them without a job too.
    pub ignored: BTreeSet<String>,
    /// Whether a copy changes data under a lock in Redis even without a job.
    pub works_under_a_lock: bool,
}

/// Recognises the first event in which another copy takes the job over.
pub struct Takeover<'a> {
    job: &'a Job,
    victim: Option<usize>,
    counts: BTreeMap<String, usize>,
    /// The end of the time in which only a statement of the victim is late, so that its own sweep can take over.
    delay_ends: Instant,
    /// Whether the victim had begun the job before the fault.
    pub has_claim: bool,
}

impl Job {
    /// Learns from the run with all copies, the run with one copy of each program, and perhaps a later repeat of that.
    /// The job is empty if no work was seen.
    pub fn learn(together: &RunRecord, alone: &RunRecord, later: Option<&RunRecord>, hints: &Hints) -> Job {
        let mut alone = alone.clone();
        let restart = alone.watch.struck.take().map_or(alone.events.len(), |it| it.index);
        let fresh = alone.events.split_off(restart);
        let all = &alone.events;
        let (busy, late) = all.split_at(all.partition_point(|event| !alone.watch.is_late(event.at)));
        let clients: BTreeSet<usize> =
            alone.attempts.iter().filter(|it| ends_by_itself(it)).map(|it| it.copy).collect();
        let is_client = |event: &RunEvent| clients.contains(&alone.attempts[event.attempt].copy);
        let kinds_in = |events| marks::effects(events, &BTreeSet::new()).into_iter().map(|it| it.kind);
        let recurring: BTreeSet<String> = kinds_in(late).collect();
        let at_each_start: BTreeSet<String> = kinds_in(&fresh).filter(|kind| kind != LINES).collect();
        let work: Vec<RunEvent> = busy.iter().filter(|event| !is_client(event)).cloned().collect();
        let own = ownership::of_job(&alone, [&work, late, &fresh]);
        let left = expiring::left(all, |_| true);
        // An expiring key may be a cache or the framework's copy of a result, unless the job adds to it.
        let is_work = &ownership::lasting(&alone) | &expiring::left(all, |it| it.additions > 0);
        let mut job = Job {
            kinds: kinds_in(&work)
                .filter(|it| !recurring.contains(it) && !at_each_start.contains(it))
                .collect(),
            data: &own & &is_work,
            expiring: &own & &left,
            idle: idle_marks(late, &fresh)
                .chain(busy.iter().filter(|it| is_client(it)).filter_map(mark))
                .collect(),
            ignored: ownership::changed(&alone).into_iter().chain(kinds_in(all)).collect(),
            works_under_a_lock: [late, &fresh].iter().any(|it| ownership::works_under_a_lock(&alone, it)),
            ..Job::default()
        };
        job.roles = Roles::learn([].into_iter(), hints);
        for (name, role) in
            hints.roles.iter().flat_map(|(name, role)| [(name.clone(), role), (shape(name), role)])
        {
            if *role != Role::Data {
                job.kinds.remove(&name);
                job.data.remove(&name);
                job.expiring.remove(&name);
            } else if left.contains(&name) || alone.changes.iter().any(|it| changed_item(it).name == name) {
                job.expiring.extend(left.get(&name).cloned());
                job.data.insert(name);
            }
        }
        // With `--effect`, the user has said which work matters.
        if job.is_empty() || recurring.contains(LINES) {
            job.expiring.clear();
            job.learn_ticks(&alone, together, recurring);
        } else {
            job.locks = &(&job.expiring - &job.data) & &expiring::left(all, |it| it.is_claim);
            let last = work.iter().rfind(|event| job.is_effect(event));
            let end = last.map_or(Instant::START, |event| event.at + AFTERMATH);
            let is_own = |event: &RunEvent| {
                let is_marked = mark(event).is_some() && !job.is_idle(event);
                event.at <= end && !is_client(event) && (is_marked || job.is_effect(event))
            };
            job.events = (0..all.len()).filter(|index| is_own(&all[*index])).collect();
        }
        job.source = if job.is_periodic() { together.clone() } else { alone };
        for mark in job.events.iter().filter_map(|index| mark(&job.source.events[*index])) {
            *job.marks.entry(mark).or_default() += 1;
        }
        job.ignored.retain(|name| ![&job.kinds, &job.data, &job.expiring].iter().any(|it| it.contains(name)));
        if let Some(later) = later {
            let runs = [&job.source, later]
                .map(|it| (it, expiring::outlived(&it.events, &it.changes, &job.expiring)));
            let repeats =
                runs.iter().map(|(run, changes)| History { changes, ..History::of(run, &job.roles) });
            job.noise = Noise::learn(&[repeats.collect()], 1, &[], &job.roles);
        }
        Job { clients, ..job }
    }

    fn learn_ticks(&mut self, alone: &RunRecord, together: &RunRecord, recurring: BTreeSet<String>) {
        self.data = if recurring.is_empty() { ownership::growing(alone) } else { BTreeSet::new() };
        let [by_one, by_all] = [alone, together].map(|run| marks::effects(&run.events, &self.data));
        for kind in recurring.iter().chain(&self.data) {
            let own: Vec<&Effect> = by_one.iter().filter(|effect| effect.kind == *kind).collect();
            let goes_on = own.last().is_some_and(|last| alone.watch.is_late(last.at));
            let Some(mut ticks) = Ticks::learn(&own, alone.watch.end).filter(|_| goes_on) else { continue };
            ticks.align(&by_one, &by_all, alone.wall.saturating_sub(together.wall));
            // Copies that take turns in a loop, or each send a heartbeat, have no ticks to count.
            let attempts =
                ticks.own(&by_all).into_iter().filter(|it| it.at <= ticks.until).map(|it| it.attempt);
            if ticks.is_countable() || attempts.collect::<BTreeSet<_>>().len() == 1 {
                self.ticks.push(ticks);
            }
        }
        self.ticks.sort_by_key(|ticks| ticks.kind != LINES);
        self.kinds = self.ticks.iter().map(|ticks| ticks.kind.clone()).collect();
        self.data.retain(|name| self.kinds.contains(name));
        let Some(ticks) = self.ticks.first() else { return };
        let Some(tick) = ticks.second_tick(&by_all) else { return };
        let (all, half) = (&together.events, Span(ticks.period.0 / 2));
        let window: Vec<usize> =
            (0..all.len()).filter(|it| (tick - half..tick + half).contains(&all[*it].at)).collect();
        let mut counts = BTreeMap::new();
        for event in window.iter().map(|index| &all[*index]) {
            *counts.entry((event.attempt, mark(event))).or_insert(0) += 1;
        }
        let is_own = |event: &RunEvent| {
            self.is_effect(event)
                || mark(event).is_some() && counts[&(event.attempt, mark(event))] <= MAX_PER_TICK
        };
        self.events = window.into_iter().filter(|index| is_own(&all[*index])).collect();
        self.idle = all.iter().take_while(|event| event.at <= ticks.until).filter_map(mark).collect();
    }

    /// Whether no work was seen.
    pub fn is_empty(&self) -> bool {
        self.kinds.is_empty() && self.data.is_empty()
    }

    pub fn is_periodic(&self) -> bool {
        !self.ticks.is_empty()
    }

    /// Whether the contents of this table or key are compared.
    pub fn compares(&self, name: &str) -> bool {
        self.data.contains(name) || self.expiring.contains(name)
    }

    /// The outcome of a run, as if the job's keys had not expired.
    pub fn outcome(&self, run: &History<'_>) -> Outcome {
        let changes = &expiring::outlived(run.events, run.changes, &self.expiring);
        self.noise.outcome(&History { changes, ..run.clone() }, &self.roles)
    }

    /// The effects of the run without faults.
    pub fn usual_effects(&self) -> Vec<Effect> {
        self.effects(&self.source.events)
    }

    /// The job's events in the source.
    fn own(&self) -> impl DoubleEndedIterator<Item = &RunEvent> + Clone {
        self.events.iter().map(|index| &self.source.events[*index])
    }

    /// The effects that are judged.
    pub fn effects(&self, events: &[RunEvent]) -> Vec<Effect> {
        let mut effects = marks::effects(events, &self.data);
        effects.retain(|effect| self.kinds.contains(&effect.kind));
        effects
    }

    /// The piece of work that an effect among these events stands for.
    pub fn work(&self, events: &[RunEvent], effect: &Effect) -> Item {
        match effect.kind.as_str() {
            LINES => ItemKind::Lines.named(quote(&events[effect.index])),
            kind if self.data.contains(kind) => ItemKind::Table.named(kind),
            kind => ItemKind::Calls.named(kind),
        }
    }

    fn writes_data(&self, event: &RunEvent) -> bool {
        event.step().is_some_and(|step| written(step).any(|name| self.data.contains(&name)))
    }

    /// Whether an event is an effect, or writes the user's data.
    pub fn is_effect(&self, event: &RunEvent) -> bool {
        self.writes_data(event) || !self.effects(std::slice::from_ref(event)).is_empty()
    }

    /// The statement that comes directly before the event with this index in the source; `None` after a sleep.
    pub fn step_before(&self, index: usize) -> Option<&RunEvent> {
        let (events, event) = (&self.source.events, &self.source.events[index]);
        let step = events[..index].iter().rfind(|it| it.attempt == event.attempt && it.step().is_some());
        step.filter(|step| event.at.since(step.at) <= SLEEP)
    }

    /// The write that a printed line only reports: one of the user's data, or a `SET … NX` after the job's claim.
    pub fn reported_write(&self, line: usize) -> Option<&RunEvent> {
        let is_guard = |event: &RunEvent| {
            let mut keys = event.step().into_iter().flat_map(|step| &step.keys);
            self.own().next() != Some(event)
                && keys.any(|key| key.is_written && key.condition == Condition::IfMissing)
        };
        let is_line = self.source.events[line].step().is_none();
        self.step_before(line).filter(|step| is_line && (self.writes_data(step) || is_guard(step)))
    }

    /// Whether an event has a mark of the job.
    pub fn has(&self, event: &RunEvent) -> bool {
        mark(event).is_some_and(|mark| self.marks.contains_key(&mark))
    }

    /// Whether an event has one of the marks up to the job's first effect. The later ones may be mere tidying up.
    pub fn begins_with(&self, event: &RunEvent) -> bool {
        let first_effect = self.own().position(|it| self.is_effect(it)).unwrap_or(0);
        self.has(event) && self.own().take(first_effect + 1).any(|it| mark(it) == mark(event))
    }

    /// Whether a copy gets hold of the job with this event, or shows that it has it. The job's other statements prove
    /// nothing, because a sweep may give the job up with the same ones.
    pub fn is_taken_with(&self, event: &RunEvent) -> bool {
        let is_claim = self.first_step().and_then(mark) == mark(event);
        self.is_unusual(event)
            || self.has(event) && (is_claim || event.step().is_none() || self.is_effect(event))
    }

    /// The job's first statement; `None` if it only prints.
    pub fn first_step(&self) -> Option<&RunEvent> {
        self.own().find(|it| it.step().is_some())
    }

    /// The marks that only idle copies leave.
    pub fn routine(&self) -> BTreeSet<String> {
        self.idle.iter().filter(|mark| !self.marks.contains_key(*mark)).cloned().collect()
    }

    /// Whether copies leave the mark of this event without a job too.
    pub fn is_idle(&self, event: &RunEvent) -> bool {
        mark(event).is_some_and(|mark| self.idle.contains(&mark))
    }

    /// Whether an event is a change that neither the job nor an idle copy makes, such as the rescue of a job.
    pub fn is_unusual(&self, event: &RunEvent) -> bool {
        event.step().is_some_and(is_change) && !self.has(event) && !self.is_idle(event)
    }

    pub fn begin(&self) -> Instant {
        self.own().next().map_or(Instant::START, |event| event.at)
    }

    pub fn end(&self) -> Instant {
        self.own().next_back().map_or(Instant::START, |event| event.at)
    }

    pub fn duration(&self) -> Span {
        self.end().since(self.begin())
    }

    /// Whether an event after a fault shows that the job is in somebody's hands again, or finished.
    pub fn settles(&self, event: &RunEvent, victim: Option<usize>) -> bool {
        if !self.has(event) {
            return false;
        }
        let effect = self.own().rfind(|it| self.is_effect(it));
        let acknowledgement =
            self.own().skip_while(|it| Some(*it) != effect).skip(1).find(|it| it.step().is_some());
        let is_at_work = event.step().is_none() || self.is_effect(event);
        is_at_work && Some(event.attempt) != victim
            || acknowledgement.or(effect).and_then(mark) == mark(event)
    }

    pub fn is_settled(&self, events: &[RunEvent], watch: &Watch) -> bool {
        events[watch.index()..].iter().any(|event| self.settles(event, watch.victim()))
    }

    /// Prepares the recognition of a takeover among the events after the fault.
    pub fn takeover(&self, events: &[RunEvent], watch: &Watch) -> Takeover<'_> {
        let before = events[..watch.index()].iter();
        let before =
            before.filter(|event| self.has(event) && (!self.is_periodic() || event.at >= self.begin()));
        let mut takeover = Takeover {
            job: self,
            victim: watch.victim(),
            counts: BTreeMap::new(),
            delay_ends: Instant::START,
            has_claim: false,
        };
        for event in before {
            takeover.has_claim |= Some(event.attempt) == takeover.victim;
            takeover.is(event);
        }
        if watch.is_delayed() {
            takeover.delay_ends = watch.resumed.unwrap_or(Instant::NEVER);
        }
        takeover
    }
}

impl Takeover<'_> {
    /// Takes the next event. Once the victim has begun, other copies may work on other jobs, so only a step too many
    /// counts.
    pub fn is(&mut self, event: &RunEvent) -> bool {
        let is_other = Some(event.attempt) != self.victim;
        if !is_other && event.at < self.delay_ends {
            return self.job.is_unusual(event) || event.step().is_some() && self.job.has(event);
        }
        let Some((mark, usual)) = mark(event).and_then(|mark| self.job.marks.get_key_value(&mark)) else {
            return is_other && self.job.is_unusual(event);
        };
        let count = self.counts.entry(mark.clone()).or_default();
        *count += 1;
        is_other && (*count > *usual || !self.has_claim || self.job.is_periodic())
    }
}

/// The marks of a copy that has been idle for long, and of one that has just started. A statement that only a
/// start sends counts even if it changed nothing, because it may have at the very first start.
fn idle_marks<'a>(late: &'a [RunEvent], fresh: &'a [RunEvent]) -> impl Iterator<Item = String> + 'a {
    let names =
        |events: &'a [RunEvent]| events.iter().filter_map(RunEvent::step).map(|it| &it.statement.name);
    let polls: BTreeSet<&String> = names(late).collect();
    let at_start = names(fresh).filter(move |name| !polls.contains(name)).cloned();
    late.iter().chain(fresh).filter_map(mark).chain(at_start)
}

/// Whether a program ended by itself in a run without faults. A worker may fail later, when a leap ends its lease.
pub fn ends_by_itself(attempt: &Attempt) -> bool {
    let limit = if attempt.is_success() { LONGEST_JOB } else { MINUTE };
    attempt.answer.as_ref().is_some_and(|(at, _)| *at < Instant::START + limit)
}
