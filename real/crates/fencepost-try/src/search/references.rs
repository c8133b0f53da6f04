//! Keeps the runs without overlap, and chooses the references of a run: the same plan without the overlap.

use super::patterns::place;
use crate::fault::InjectedFault;
use crate::history::baseline::Baseline;
use crate::history::conflicts::{self, is_read};
use crate::history::job::Job;
use crate::history::locks::LockChange;
use crate::history::noise::Noise;
use crate::history::roles::{Hints, Roles};
use crate::history::work::Progress;
use crate::history::{History, outcome};
use crate::judge::{Likeness, Reference, Verdict, job, judge, refused_repeats};
use crate::record::{RunRecord, Step};
use crate::schedule::{Extent, Moment, Place, Schedule, Serial, Turn};
use fencepost_findings::facts::Doubt;
use fencepost_model::{Instant, Span};
use fencepost_wire::{Fact, StatementKind, shape};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// All orders are listed for up to this many turns. With more, only the order that the run suggests is.
const MAX_PERMUTED: usize = 4;
/// A copy that begins this much later than the fault has waited for a lease.
const LATE: Span = Span::from_millis(500);
/// The time that is added to a delay, so that a timer which has just fired finishes its work.
const EXTRA: Span = Span::from_millis(20);

#[derive(Clone, Debug, Default)]
pub struct References {
    /// The runs by their schedule with variation 0.
    runs: BTreeMap<Serial, Vec<RunRecord>>,
    /// The runs of workers without faults: with all copies, with one of each program, and perhaps with that one later.
    surveys: Vec<RunRecord>,
    /// The job that they show; `None` for programs that end.
    pub job: Option<Arc<Job>>,
    pub hints: Hints,
    pub roles: Roles,
    pub noise: Noise,
}

fn is_usual(serial: &Serial) -> bool {
    !serial.turns.is_empty() && serial.is_whole() && serial.gap == Span::ZERO && serial.wait == Span::ZERO
}

/// The copy that is late in a schedule, and its delay.
fn lateness(serial: &Serial) -> Option<(usize, Span)> {
    serial.turns.iter().find_map(|turn| match turn.extent {
        Extent::Fault(_, InjectedFault::Pause(delay) | InjectedFault::SlowWork(delay)) => {
            Some((turn.copy, delay))
        }
        _ => None,
    })
}

impl References {
    pub fn new(hints: Hints, runs: Vec<RunRecord>) -> References {
        let mut references = References { hints, ..References::default() };
        references.extend(runs);
        references
    }

    /// Adds runs without overlap, and learns from them.
    pub fn extend(&mut self, runs: Vec<RunRecord>) {
        for run in runs {
            if let Schedule::Serial(serial) = &run.schedule {
                self.runs.entry(Serial { variation: 0, ..serial.clone() }).or_default().push(run);
            } else if let Schedule::Watched(_) = run.schedule {
                self.surveys.push(run);
            }
        }
        if let [together, alone, later @ ..] = &self.surveys[..] {
            self.job = Some(Job::learn(together, alone, later.first(), &self.hints).into());
        }
        self.roles = Roles::learn(self.usual(), &self.hints);
        let history = |run| History::of(run, &self.roles);
        let (usual, others): (Vec<_>, Vec<_>) = self.runs.iter().partition(|(serial, _)| is_usual(serial));
        let groups: Vec<Vec<History<'_>>> =
            usual.iter().chain(&others).map(|it| it.1.iter().map(history).collect()).collect();
        let late =
            others.iter().filter(|(serial, _)| lateness(serial).is_some()).filter_map(|(serial, late)| {
                let usual = self.runs.get(&Serial::whole(serial.turns.iter().map(|turn| turn.copy)))?;
                Some([history(&usual[0]), history(&late[0])])
            });
        self.noise = Noise::learn(&groups, usual.len(), &late.collect::<Vec<_>>(), &self.roles);
    }

    fn runs(&self, serial: &Serial) -> &[RunRecord] {
        self.runs.get(serial).map_or(&[], Vec::as_slice)
    }

    pub fn all(&self) -> impl Iterator<Item = &RunRecord> {
        self.runs.values().flatten().chain(&self.surveys)
    }

    /// The run of all workers without a fault; `None` for programs that end.
    pub fn together(&self) -> Option<&RunRecord> {
        self.surveys.first()
    }

    /// The runs in which the copies do their whole work, one right after the other.
    pub fn usual(&self) -> impl Iterator<Item = &RunRecord> {
        self.runs.iter().filter(|(serial, _)| is_usual(serial)).flat_map(|(_, runs)| runs)
    }

    pub fn baseline(&self) -> Baseline<'_> {
        let usual = self.usual().map(|run| History::of(run, &self.roles)).collect();
        Baseline { usual, roles: &self.roles, noise: &self.noise }
    }

    /// The names to which the user has given a role, and that mean nothing in these runs.
    pub fn unseen_roles(&self) -> Vec<String> {
        let runs = self.all().filter(|_| !self.hints.roles.is_empty());
        let seen: BTreeSet<String> =
            runs.flat_map(|run| outcome::names(&History::of(run, &self.roles))).collect();
        let is_seen = |name: &String| {
            seen.iter().any(|it| *it == shape(name) || it == name || it.starts_with(&format!("{name}.")))
        };
        self.hints.roles.keys().filter(|name| !is_seen(name)).cloned().collect()
    }

    /// Judges a run by the references at hand, and lists those that could still change the verdict.
    pub fn judge(&self, record: &RunRecord) -> (Verdict, Vec<Serial>) {
        let (run, baseline) = (&History::of(record, &self.roles), &self.baseline());
        let troubles = record.troubles.iter().cloned().map(Doubt::Trouble);
        let troubles = troubles.chain(refused_repeats(record, self.all(), &self.roles));
        if let Some(job) = &self.job {
            let mut verdict = job::judge(run, job);
            verdict.doubts.extend(troubles);
            return (verdict, Vec::new());
        }
        let is_serial = matches!(record.schedule, Schedule::Serial(_));
        let wanted = if is_serial { Vec::new() } else { self.wanted(record, run, baseline) };
        let (mut groups, mut references) = (Vec::new(), Vec::new());
        for (serial, likeness) in &wanted {
            let mut work = serial.clone();
            work.turns.sort();
            groups.extend((!groups.contains(&work)).then(|| work.clone()));
            let group = groups.iter().position(|it| *it == work).unwrap_or(0);
            let histories = self.runs(serial).iter().map(|run| History::of(run, &self.roles));
            let whole = histories
                .filter(|it| !is_locked_out(serial, it, baseline) && !does_less(serial, it, run, baseline));
            references.extend(whole.map(|history| Reference { history, likeness: *likeness, group }));
        }
        let mut verdict = judge(run, baseline, (!is_serial).then_some(&references));
        verdict.doubts.retain(|doubt| *doubt != Doubt::UnseenWork || !self.hints.is_checked);
        verdict.doubts.extend(troubles);
        // Before anything is called wrong, run every schedule, and repeat it to learn its noise.
        let with = |runs: usize| {
            let lacking = wanted.iter().filter(move |(serial, _)| self.runs(serial).len() == runs);
            lacking
                .map(move |(serial, _)| Serial { variation: runs as u32, ..serial.clone() })
                .collect::<Vec<_>>()
        };
        let late = || Vec::from_iter(self.late_alone(record, run, baseline).filter(|_| verdict.has_damage()));
        let missing = [with(0), with(1)].into_iter().find(|it| !it.is_empty()).unwrap_or_else(late);
        let missing = if verdict.is_open { missing } else { Vec::new() };
        (verdict, missing)
    }

    /// The ways to do the work of a run without overlap. Those without a wait come first, because they explain most.
    fn wanted(
        &self,
        record: &RunRecord,
        run: &History<'_>,
        baseline: &Baseline<'_>,
    ) -> Vec<(Serial, Likeness)> {
        let progress: Vec<Progress<'_>> =
            (0..run.attempts.len()).map(|it| Progress::of(run, it, baseline)).collect();
        let mut works = works(record, run, &progress);
        if progress.iter().any(|it| !it.routine.is_empty()) {
            works.extend(self::works(
                record,
                run,
                &Vec::from_iter(progress.iter().map(Progress::without_routine)),
            ));
        }
        let (gap, mut wanted, mut seen) = (self.gap(run, baseline), Vec::new(), BTreeSet::new());
        // A copy that was paused does the rest of its work at a later time of day.
        for (wait, gap) in [(Span::ZERO, Span::ZERO), (Span::ZERO, gap), (gap, Span::ZERO)] {
            for (turns, likeness) in works.iter().filter(|it| wait == Span::ZERO || it.1 == Likeness::Whole) {
                for turns in orders(turns) {
                    // Orders that differ only in the names of equal copies are run only for two turns without a wait.
                    let is_named = !self.hints.are_alike || turns.len() < 3 && wait + gap == Span::ZERO;
                    let key: Vec<_> =
                        turns.iter().map(|it| (is_named.then_some(it.copy), it.extent.clone())).collect();
                    let serial = Serial { turns, wait, gap, variation: 0 };
                    wanted.extend(seen.insert((key, wait, gap)).then_some((serial, *likeness)));
                }
            }
        }
        wanted
    }

    /// The wait between two turns that lets the same leases end as in the run, and no others. It is rounded down, so
    /// that runs share their references.
    fn gap(&self, run: &History<'_>, baseline: &Baseline<'_>) -> Span {
        let Some(strike) = run.strike() else { return Span::ZERO };
        let waited = run.end().since(run.at(strike.index)).max(strike.fault.clock_step());
        let lifetimes = baseline.lifetimes().into_iter().chain([self.hints.table_lease()]);
        let ended = lifetimes.filter(|it| *it <= waited + run.at(strike.index).since(Instant::START)).max();
        let rounded = Span(LATE.0 << (waited.0 / LATE.0).max(1).ilog2());
        if waited <= LATE { Span::ZERO } else { ended.map_or(rounded, |it| rounded.max(it + EXTRA)) }
    }

    /// The next schedule in which a copy is at least as late as in this run, but works after all others: the one that
    /// was held, and then the one that has waited longest for a server. It shows what the delay itself changes. If
    /// there is a stale read, any such run of the copy will do.
    fn late_alone(&self, record: &RunRecord, run: &History<'_>, baseline: &Baseline<'_>) -> Option<Serial> {
        let slow = |since| {
            InjectedFault::SlowWork(Span::from_millis(
                (run.end().since(since) + EXTRA).as_millis().next_power_of_two(),
            ))
        };
        let held = record.schedule.overlap().zip(run.delay()).map(|(overlap, (since, _))| {
            (overlap.place.clone(), overlap.fault.filter(|it| it.is_delay()).unwrap_or(slow(since)))
        });
        let wait = |(index, step): &(usize, &Step)| run.at(*index).since(step.sent);
        let steps = run.all_steps().filter(|it| held.is_none() || wait(it) > Span::ZERO);
        let waited = steps.min_by_key(|it| Reverse(wait(it))).map(|(index, step)| {
            (place(run.attempts[run.events[index].attempt].copy, step, Moment::Before), slow(step.sent))
        });
        let copies = baseline.first().map_or(0, |usual| usual.attempts.len());
        let alone = |(place, fault): (Place, InjectedFault)| {
            let copy = place.copy;
            let mut serial = Serial::whole((1..copies).map(|distance| (copy + distance) % copies));
            serial.turns.push(Turn { copy, extent: Extent::Fault(place, fault) });
            let is_enough = |known: &Serial| {
                lateness(known).is_some_and(|it| it.0 == copy && Some(it.1) >= fault.length())
            };
            let is_known = self.runs.keys().any(is_enough) && conflicts::of(run).iter().any(|it| it.is_cycle);
            (!is_known && self.runs(&serial).is_empty()).then_some(serial)
        };
        held.into_iter().chain(waited).find_map(alone)
    }
}

/// The statement at which the first fault of a run has struck.
fn struck_place(run: &History<'_>) -> Option<Place> {
    let strike = run.strike()?;
    let (moment, statement) = strike.at?;
    let earlier = run
        .steps(strike.attempt)
        .filter(|(index, step)| *index < strike.index && step.statement.name == statement.name);
    let count = earlier.count() as u32 + u32::from(moment == Moment::Before);
    Some(Place { copy: run.attempts[strike.attempt].copy, name: statement.name.clone(), count, moment })
}

/// The turns that may stand for the attempts of a run, in one of their orders.
fn works(record: &RunRecord, run: &History<'_>, progress: &[Progress<'_>]) -> Vec<(Vec<Turn>, Likeness)> {
    let mut attempts: Vec<_> = run.attempts.iter().enumerate().collect();
    attempts.sort_by_key(|(_, attempt)| attempt.answer.as_ref().map(|(at, _)| *at));
    let whole = |left_out: Option<usize>| {
        Serial::whole(attempts.iter().filter(|it| Some(it.0) != left_out).map(|it| it.1.copy)).turns
    };
    // Each try is a turn, in the order of their ends. `instead` replaces the tries of one attempt.
    let turns = |all_tries: bool, instead: Option<(usize, Extent)>| {
        let mut turns = Vec::new();
        for (attempt, own) in progress.iter().enumerate() {
            let copy = run.attempts[attempt].copy;
            if let Some((_, extent)) = instead.clone().filter(|it| it.0 == attempt) {
                turns.push((0, Turn { copy, extent }));
                continue;
            }
            // The fault of a server also hits the others, which may then do nothing but log their failure.
            let is_hit = instead.is_some()
                && run.fault().is_some_and(|it| it.affects_server())
                && !run.attempts[attempt].is_success();
            if own.has_sent_all && own.tries.len() < 2
                || is_hit && own.tries.is_empty() && !own.strays.is_empty()
            {
                let last = run.steps(attempt).last().map_or(0, |(index, _)| index);
                turns.push((last, Turn { copy, extent: Extent::Whole }));
                continue;
            }
            for effects in
                own.tries.iter().skip(if all_tries { 0 } else { own.tries.len().saturating_sub(1) })
            {
                let extent =
                    if effects.len() >= own.most { Extent::Whole } else { Extent::Effects(effects.len()) };
                turns.extend(effects.last().map(|last| (last.index, Turn { copy, extent })));
            }
        }
        turns.sort();
        turns.into_iter().map(|(_, turn)| turn).collect::<Vec<_>>()
    };
    let retried =
        if progress.iter().any(|it| it.tries.len() > 1) { Likeness::Retried } else { Likeness::Partial };
    let mut works = vec![
        (whole(None), Likeness::Whole),
        (turns(false, None), Likeness::Partial),
        (turns(true, None), retried),
    ];
    match run.strike().zip(record.schedule.overlap().map(|it| it.place.clone()).or_else(|| struck_place(run)))
    {
        // A waiter may write, as to a counter, but it has not begun its work.
        Some((strike, _)) if run.has_killed_waiter() => {
            works.push((whole(Some(strike.attempt)), Likeness::Partial))
        }
        Some((strike, place)) if strike.fault.is_failure() => {
            // A server that loses a claim would do so without overlap too, and that is no excuse.
            let fault = if let InjectedFault::Restart { .. } = strike.fault {
                InjectedFault::Restart { keeps_data: true }
            } else {
                strike.fault
            };
            works.push((turns(true, Some((strike.attempt, Extent::Fault(place, fault)))), retried));
        }
        _ => {}
    }
    for (attempt, own) in progress.iter().enumerate() {
        let refused = refusal(run, attempt, own).map(|extent| turns(true, Some((attempt, extent))));
        works.extend(refused.map(|turns| (turns, retried)));
    }
    works
}

/// The turn that stands for an attempt which was refused and then wrote something else, such as a line of a log: the
/// statement that has refused it fails.
fn refusal(run: &History<'_>, attempt: usize, progress: &Progress<'_>) -> Option<Extent> {
    let stray = progress.strays.first().filter(|_| progress.done() < progress.most)?;
    let is_hit = run.strike().is_some_and(|it| it.attempt == attempt && it.fault.is_failure());
    let before = || run.steps(attempt).filter(|(index, _)| *index < stray.index && !is_hit);
    let is_refusal =
        |index: usize| run.locks_of(attempt).any(|it| it.index == index && it.change == LockChange::Refused);
    let is_lost = |fact: &Fact| matches!(fact, Fact::Unmatched { .. } | Fact::Failed { .. });
    let refusal = before().find(|(index, step)| is_refusal(*index) || step.facts.iter().any(is_lost));
    let (_, step) = refusal
        .or(before().filter(|(_, it)| is_read(it) && it.statement.kind != StatementKind::Rollback).last())?;
    Some(Extent::Fault(place(run.attempts[attempt].copy, step, Moment::Before), InjectedFault::Error))
}

/// Whether a whole turn has broken down by the fault of another.
fn has_crashed(serial: &Serial, run: &History<'_>, attempt: usize) -> bool {
    let has_fault = serial.turns.iter().any(|turn| matches!(turn.extent, Extent::Fault(..)));
    has_fault
        && serial.turns[attempt].extent == Extent::Whole
        && run.attempts.get(attempt).and_then(|it| it.answer()).is_some_and(|it| it.is_crash())
}

/// Whether a copy that meets a fault does less of its work than it did in the run. That would explain a lost update.
fn does_less(serial: &Serial, reference: &History<'_>, run: &History<'_>, baseline: &Baseline<'_>) -> bool {
    let done = |run: &History<'_>, attempt| Progress::of(run, attempt, baseline).done();
    serial.turns.iter().take(reference.attempts.len()).enumerate().any(|(index, turn)| {
        let own = run.attempts.iter().position(|attempt| attempt.copy == turn.copy);
        (matches!(turn.extent, Extent::Fault(..)) || has_crashed(serial, reference, index))
            && own.is_some_and(|own| done(reference, index) < done(run, own))
    })
}

/// Whether a lock that a cut-off copy left behind has kept another from its turn. Such a run has not done the
/// work of its schedule, and would explain a lost update.
fn is_locked_out(serial: &Serial, run: &History<'_>, baseline: &Baseline<'_>) -> bool {
    let is_short = |(attempt, turn): (usize, &Turn)| {
        let (mut own, effects) = (run.locks_of(attempt), run.effects_of(attempt).count());
        let fewest = baseline.paths(turn.copy).iter().map(Vec::len).min().unwrap_or(0);
        let has_done_its_turn = match turn.extent {
            Extent::Whole => own.clone().any(|event| event.is_grant() && event.is_proper()),
            Extent::Effects(count) => effects >= count,
            Extent::Fault(..) => true,
        };
        // A copy may also read a lock and leave, which shows only in how little it does.
        !has_done_its_turn
            && !has_crashed(serial, run, attempt)
            && (effects < fewest || own.any(|event| event.change == LockChange::Refused))
    };
    !serial.is_whole() && serial.turns.iter().enumerate().any(is_short)
}

/// The orders of these turns, the given one first. The turns of one copy keep their order.
fn orders(turns: &[Turn]) -> Vec<Vec<Turn>> {
    if turns.len() <= 1 || turns.len() > MAX_PERMUTED {
        return vec![turns.to_vec()];
    }
    let mut all = Vec::new();
    for (index, first) in turns.iter().enumerate() {
        if !turns[..index].iter().any(|earlier| earlier.copy == first.copy) {
            let rest = [&turns[..index], &turns[index + 1..]].concat();
            all.extend(orders(&rest).into_iter().map(|rest| [vec![first.clone()], rest].concat()));
        }
    }
    all
}
