//! Compares the work of a run with that of the run without faults.

use super::events::Effect;
use super::job::Job;
use super::leases::Leases;
use super::trial::{WorkerFault, WorkerRun};
use crate::history::History;
use crate::history::outcome::{difference, differing};
use crate::record::{Condition, Happening, RunEvent, RunRecord};
use fencepost_model::{Instant, Span};
use fencepost_report::program::facts::Difference;
use std::collections::BTreeMap;

/// Copies that repeat this many ticks of each other both lead.
pub const REPEATS_OF_TWO_LEADERS: usize = 3;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Damage {
    /// The effect repeats an earlier one.
    Twice(Effect),
    /// Two copies go on firing each tick, from this effect on.
    TwoLeaders(Effect),
    /// This effect of the run without faults is missing.
    Lost(Effect),
    NoLeader,
    /// The user's data are wrong. `surplus` is the index of a write too many; `None` if a
    /// write is missing.
    Data {
        difference: Difference,
        surplus: Option<usize>,
    },
    /// The client with the event of this index failed, although its job was done.
    ClientFailed(usize),
    CheckFailed(String),
}

#[derive(Clone, Debug, Default)]
pub struct Verdict {
    pub damage: Option<Damage>,
    /// Whether the victim had begun the job before the fault.
    pub has_claim: bool,
    /// The index of the event in which another copy took over; `None` if none did.
    pub takeover: Option<usize>,
    /// The index of the event in which another copy began the job after the fault; `None` if none did.
    pub rerun: Option<usize>,
    /// Whether data of `--before` that the job's run removes are still there, untouched.
    pub is_still_queued: bool,
    /// The longest time without a tick, and the number of missing ticks; `None` if none is missing.
    pub gap: Option<(Span, u64)>,
    /// The event in which a copy removed the lock of another, and the key.
    pub removed_lock: Option<(usize, String)>,
    /// The event from which on a copy kept the lock of an ended one alive, or in which that one took
    /// it without an expiry, and the key.
    pub stuck_lock: Option<(usize, String)>,
}

impl Damage {
    /// The index of the event that does the damage; `None` if the damage is that something does not happen.
    pub const fn index(&self) -> Option<usize> {
        match self {
            Damage::Twice(effect) | Damage::TwoLeaders(effect) => Some(effect.index),
            Damage::Data { surplus, .. } => *surplus,
            Damage::ClientFailed(index) => Some(*index),
            Damage::Lost(_) | Damage::NoLeader | Damage::CheckFailed(_) => None,
        }
    }
}

pub fn judge(job: &Job, run: &WorkerRun) -> Verdict {
    let (events, leases) = (&run.record.events, Leases::of(&run.record.events));
    let mut takeover = job.takeover(run);
    let after = run.fault.map_or(0..0, |fault| fault..events.len());
    let mut verdict = Verdict {
        has_claim: takeover.has_claim,
        takeover: after.clone().find(|index| takeover.is(&events[*index])),
        is_still_queued: job.source.record.changes.iter().any(|usual| {
            let is_consumed = !usual.removed.is_empty() && usual.added.is_empty() && !usual.expires;
            is_consumed && !run.record.changes.iter().any(|change| change.object == usual.object)
        }),
        stuck_lock: leases.stuck().or_else(|| left_lock(job, run)),
        removed_lock: leases.removed,
        ..Verdict::default()
    };
    let rest = verdict.takeover.map_or(0..0, |takeover| takeover..events.len());
    verdict.rerun = rest
        .filter(|it| Some(events[*it].attempt) != run.victim())
        .skip_while(|it| !job.is_taken_with(&events[*it]))
        .find(|it| job.begins_with(&events[*it]));
    let effects = job.effects(events);
    if let Some(ticks) = job.ticks.first() {
        // The next tick is no second run of this one.
        let usual = ticks.second_tick(&job.effects(&job.source.record.events));
        let tick = ticks.second_tick(&effects).min(usual).unwrap_or(Instant::START);
        let is_in_tick = |it: &Effect| it.at > run.struck_at() && it.at < tick + Span(ticks.period.0 / 8 * 7);
        verdict
            .rerun
            .take_if(|_| !effects.iter().any(|it| Some(it.attempt) != run.victim() && is_in_tick(it)));
    }
    verdict.gap = job.ticks.first().and_then(|ticks| ticks.longest_gap(&effects, run.struck_at()));
    let damage =
        if job.is_periodic() { wrong_ticks(job, run, &effects) } else { wrong_work(job, run, &effects) };
    // A sweep may have to wait for the transaction of a late statement.
    let delayed_until = run.resumed.filter(|_| run.fault() == Some(WorkerFault::Delay));
    let swept = verdict.takeover.or(delayed_until.map(|end| events.partition_point(|event| event.at < end)));
    let damage = damage.or_else(|| failed_client(job, run, swept?));
    verdict.damage = damage.or_else(|| run.record.failed_check.clone().map(Damage::CheckFailed));
    verdict
}

/// Finds a key that the victim has taken without an expiry and left for ever, although a copy without a fault gives it
/// back.
fn left_lock(job: &Job, run: &WorkerRun) -> Option<(usize, String)> {
    let is_given_back = |name: &String| {
        let mut keys = job.source.record.events.iter().filter_map(RunEvent::step).flat_map(|step| &step.keys);
        keys.any(|key| key.name == *name && key.is_written && key.after.is_none())
    };
    let is_left = |name: &String| {
        run.record.changes.iter().any(|it| it.object == *name && !it.expires && it.removed.is_empty())
    };
    let steps = run.record.steps(run.victim().filter(|_| !job.is_periodic())?);
    let taken = steps.flat_map(|(index, step)| step.keys.iter().map(move |key| (index, key)));
    let taken = taken.filter(|(index, key)| {
        key.is_written && key.condition == Condition::IfMissing && job.is_idle(&run.record.events[*index])
    });
    taken
        .filter(|(_, key)| is_left(&key.name) && is_given_back(&key.name))
        .last()
        .map(|(index, key)| (index, key.name.clone()))
}

fn wrong_work(job: &Job, run: &WorkerRun, effects: &[Effect]) -> Option<Damage> {
    let usual = job.effects(&job.source.record.events);
    let (usual_counts, counts) = (count(&usual), count(effects));
    let mut seen = BTreeMap::new();
    let is_repeat = |effect: &&Effect| {
        let repeats = names(effect).filter(|name| {
            let count = seen.entry((effect.kind.clone(), name.cloned())).or_insert(0);
            *count += 1;
            *count > *usual_counts.get(&(&effect.kind, *name)).unwrap_or(&1)
        });
        repeats.count() > 0
    };
    let is_short = |kind, name| counts.get(&(kind, name)) < usual_counts.get(&(kind, name));
    // A write whose copy ends before the answer is not recorded. Then the next run of the job sends it in vain.
    let is_done = |write: &RunEvent| {
        let name = |event: &'_ RunEvent| event.step().map(|step| step.statement.name.clone());
        let count = |run: &WorkerRun| run.record.events.iter().filter(|it| name(it) == name(write)).count();
        count(run) >= count(&job.source)
    };
    let mut missing = usual.iter().filter(|it| names(it).all(|name| is_short(&it.kind, name)));
    let missing = missing.find(|it| !job.reported_write(it.index).is_some_and(is_done));
    let twice = effects.iter().find(is_repeat).cloned().map(Damage::Twice);
    twice.or(missing.cloned().map(Damage::Lost)).or_else(|| wrong_data(job, run))
}

/// The names under which an effect is counted: `None` for all of its kind, and that of its job.
fn names(effect: &Effect) -> impl Iterator<Item = Option<&String>> {
    [None].into_iter().chain(effect.job.as_ref().map(Some))
}

/// The number of effects of each kind, in all and for each name of a job.
fn count(effects: &[Effect]) -> BTreeMap<(&String, Option<&String>), usize> {
    let mut counts = BTreeMap::new();
    for effect in effects {
        for name in names(effect) {
            *counts.entry((&effect.kind, name)).or_insert(0) += 1;
        }
    }
    counts
}

fn wrong_data(job: &Job, run: &WorkerRun) -> Option<Damage> {
    let runs = [&job.source, run].map(|run| History::of(&run.record, &job.roles));
    let [expected, found] = runs.each_ref().map(|run| job.noise.outcome(run, &job.roles));
    differing(&found, &expected).iter().filter(|item| job.data.contains(&item.name)).find_map(|item| {
        let [usual, own] = runs
            .each_ref()
            .map(|run| Vec::from_iter(run.effects.iter().filter(|it| it.items.contains(item))));
        // The same writes by one copy can only differ because they came later, as in a column with the date.
        if own.len() == usual.len() && own.iter().all(|effect| effect.attempt == own[0].attempt) {
            return None;
        }
        let surplus = own.last().map(|effect| effect.index).filter(|_| own.len() >= usual.len());
        Some(Damage::Data { difference: difference(item, &found, &expected, 1), surplus })
    })
}

fn wrong_ticks(job: &Job, run: &WorkerRun, effects: &[Effect]) -> Option<Damage> {
    job.ticks.iter().find_map(|ticks| {
        // Later, the leaps of a run without faults make all timers fire at once.
        let until = if run.fault.is_some() { Instant::NEVER } else { ticks.until };
        let repeats = ticks.repeats(&effects[..effects.partition_point(|effect| effect.at <= until)]);
        let since = run.resumed.unwrap_or(run.struck_at());
        match repeats.first().copied().cloned() {
            Some(first) if run.fault.is_some() && lasts(&repeats, ticks.period) => {
                Some(Damage::TwoLeaders(first))
            }
            Some(first) => Some(Damage::Twice(first)),
            None => (ticks.own(effects).iter().filter(|it| it.at > since).count() <= ticks.size)
                .then_some(Damage::NoLeader),
        }
    })
}

/// Whether the repeats go on for several periods.
fn lasts(repeats: &[&Effect], period: Span) -> bool {
    repeats.chunk_by(|one, next| next.at.since(one.at).0 < period.0 / 2).count() >= REPEATS_OF_TWO_LEADERS
}

/// Finds a client that failed because of a takeover. An earlier failure is the client's own time-out.
fn failed_client(job: &Job, run: &WorkerRun, takeover: usize) -> Option<Damage> {
    let RunRecord { events, attempts, .. } = &run.record;
    let has_failed = |index: &usize| {
        let attempt = &attempts[events[*index].attempt];
        events[*index].what == Happening::Answered
            && job.clients.contains(&attempt.copy)
            && !attempt.is_success()
    };
    (takeover..events.len()).find(has_failed).map(Damage::ClientFailed)
}
