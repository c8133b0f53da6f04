//! Compares a run with the runs that do the same work without overlap.

use super::defects;
use super::effects::Effect;
use super::locks::{self, LockChange, LockKind};
use super::parts::{self, Part, PartKind, Parts, differing};
use super::reference::Reference;
use super::serial::{self, AcceptedWork};
use super::{stores, timers};
use crate::fault::InjectedFault;
use crate::record::{Answer, Happening, RunRecord, Step};
use crate::schedule::{Moment, Schedule, Serial, Variant};
use crate::testbed::MAX_EVENTS;
use fencepost_model::Span;
use fencepost_wire::{Fact, Failure, shape};
use std::collections::BTreeSet;

/// A copy that was held for longer than this may have failed because of a time-out of its own.
const SHORT_HOLD: Span = Span::from_millis(250);

/// Something that is wrong or remarkable in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Symptom {
    /// The user's check failed, and printed this line.
    CheckFailed(String),
    /// No run without overlap leaves this part as it is.
    WrongData(Difference),
    /// A call was made more often than the whole work ever makes it, and the data are right.
    RepeatedCall(Difference),
    RepeatedJob(String),
    /// This attempt failed although nothing but the order was changed. `error` is the server's message.
    Failed {
        attempt: usize,
        error: Option<String>,
    },
    /// This attempt never answered.
    Hung(usize),
    /// This lock stays taken for ever.
    Stuck(String),
    /// A copy that works alone loses this lock by its own renewal, and fails.
    DroppedLock(String),

    /// The data are right, but no run without overlap gives these answers.
    OtherAnswers,
    /// Each of these parts matches some run without overlap, but no single run matches all.
    MixedOrders(Vec<String>),
    /// A copy wrote to this part on a path that it never takes without overlap.
    SideWrite(String),
    /// These keys have an expiry, and match no run without overlap.
    StaleKeys(String),
    RemovedForeignLock(String),
    /// A copy reported success, although its write to this table changed nothing.
    DroppedWrite(String),
    /// A copy lost a reply, and did its write again.
    RepeatedWrite,
    /// The copy that met the fault never answered.
    HungAfterFault,
}

/// A part as a run left it, and as the most similar run without overlap does.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Difference {
    pub name: String,
    pub found: Part,
    pub expected: Part,
}

/// The result for one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RunVerdict {
    /// Damage comes first.
    pub symptoms: Vec<Symptom>,
    /// Sentences about things that keep the run from being called harmless.
    pub unclear: Vec<String>,
}

impl Symptom {
    /// The part that is damaged; `None` if the symptom names none.
    pub const fn difference(&self) -> Option<&Difference> {
        match self {
            Symptom::WrongData(difference) | Symptom::RepeatedCall(difference) => Some(difference),
            _ => None,
        }
    }

    pub const fn is_damage(&self) -> bool {
        use Symptom::{CheckFailed, DroppedLock, Failed, Hung, RepeatedCall, RepeatedJob, Stuck, WrongData};
        matches!(
            self,
            CheckFailed(_)
                | WrongData(_)
                | RepeatedCall(_)
                | RepeatedJob(_)
                | Failed { .. }
                | Hung(_)
                | Stuck(_)
                | DroppedLock(_)
        )
    }
}

impl RunVerdict {
    pub fn has_damage(&self) -> bool {
        self.symptoms.iter().any(Symptom::is_damage)
    }
}

/// Judges a run. The error lists runs without overlap, of which the reference needs at least one more.
pub fn judge(run: &RunRecord, reference: &Reference) -> Result<RunVerdict, Vec<Serial>> {
    let mut verdict = RunVerdict { symptoms: Vec::new(), unclear: run.troubles.clone() };
    verdict.symptoms.extend(failed_check(run, reference)?);
    verdict.symptoms.extend(repeated_jobs(run));
    if run.events.len() > MAX_EVENTS {
        verdict
            .unclear
            .push(format!("a run ended early, after {MAX_EVENTS} statements; let it poll less for the test"));
    } else {
        verdict.symptoms.extend(progress(run, reference));
    }
    if !matches!(run.schedule, Schedule::Serial(_)) {
        compare(run, reference, &mut verdict)?;
        verdict.symptoms.extend(failures(run, reference));
    } else if let Some(renewal) = defects::fails_by_renewal(run, &reference.locks) {
        verdict.symptoms.push(Symptom::DroppedLock(renewal.lock));
        verdict.unclear.push("no order and no fault can be judged while a copy fails by itself".to_owned());
    }
    let removed = reference.locks.events(run).into_iter().find(|it| it.change == LockChange::RemovedForeign);
    verdict.symptoms.extend(removed.map(|event| Symptom::RemovedForeignLock(event.lock)));
    verdict.symptoms.sort_by_key(|symptom| !symptom.is_damage());
    Ok(verdict)
}

/// The failure of the user's check. A check that expects one attempt of each copy cannot judge further ones.
fn failed_check(run: &RunRecord, reference: &Reference) -> Result<Option<Symptom>, Vec<Serial>> {
    let Some(line) = &run.failed_check else { return Ok(None) };
    if reference.first().is_some_and(|usual| run.attempts.len() > usual.attempts.len()) {
        let serial = serial::whole(run, reference).swap_remove(0);
        let has_all_succeeded = run.attempts.iter().all(|attempt| attempt.is_success());
        match reference.runs(&serial).first() {
            None if has_all_succeeded => return Err(vec![serial]),
            Some(same) if has_all_succeeded && same.failed_check.is_some() => return Ok(None),
            _ => {}
        }
    }
    Ok(Some(Symptom::CheckFailed(line.clone())))
}

/// Compares the data, the calls and the answers.
fn compare(run: &RunRecord, reference: &Reference, verdict: &mut RunVerdict) -> Result<(), Vec<Serial>> {
    let (found, work) = (reference.parts(run), AcceptedWork::of(run, reference));
    let (whole, partial) = (serial::whole(run, reference), serial::partial(run, &work, reference));
    // Try the schedules without a gap first, because they explain most runs.
    let mut schedules: Vec<&Serial> = whole.iter().chain(&partial).collect();
    schedules.sort_by_key(|serial| (serial.wait, serial.gap));
    let outcomes = |serial: &Serial| {
        let runs = reference.runs(serial).iter().filter(|run| !serial::is_locked_out(serial, run, reference));
        runs.map(|run| reference.parts(run)).collect::<Vec<_>>()
    };
    let known: Vec<(&Serial, Parts)> = schedules
        .iter()
        .flat_map(|serial| outcomes(serial).into_iter().map(move |parts| (*serial, parts)))
        .collect();
    let wrong = |expected: &Parts| data_differences(&found, expected, run, reference);

    if let Some((matching, _)) = known.iter().find(|(_, expected)| wrong(expected).is_empty()) {
        if !whole.contains(matching) {
            verdict.symptoms.extend(repeated_calls(&found, &whole, reference)?);
            let is_repeated = work.has_retry && run.attempts.iter().all(|attempt| attempt.is_success());
            let has_lost_reply = run.schedule.overlap().is_some_and(|it| it.place.moment == Moment::After);
            let is_cut = run.schedule.fault() == Some(InjectedFault::Cut);
            verdict
                .symptoms
                .extend((is_repeated && has_lost_reply && is_cut).then_some(Symptom::RepeatedWrite));
            verdict.unclear.extend(hidden_work(run, reference));
            let mut of_whole = known.iter().filter(|(serial, _)| whole.contains(serial)).map(|it| &it.1);
            if let Some(name) = lost_work(run, reference)
                && of_whole.clone().all(|expected| wrong(expected).contains(&name))
                && let Some(expected) = of_whole.next()
            {
                verdict.symptoms.push(Symptom::WrongData(Difference::of(&name, &found, expected)));
                return Ok(());
            }
        }
        if run.schedule.fault().is_none_or(|fault| matches!(fault, InjectedFault::Pause(_))) {
            verdict.symptoms.extend(notes(run, &found, &known, reference));
        }
        return Ok(());
    }
    let late = reference.first().and_then(|usual| timers::late_alone(run, usual.attempts.len()));
    let late = late.filter(|_| known.iter().any(|(_, expected)| timers::fills_more(&found, expected)));
    // Before anything is called wrong, run every schedule, and repeat it to learn its noise.
    for (runs, variation) in [(0, 0), (1, 1)] {
        let mut missing: Vec<Serial> = Vec::new();
        for serial in schedules.iter().copied().chain(&late).filter(|it| reference.runs(it).len() == runs) {
            let serial = Serial { variation, ..serial.clone() };
            missing.extend((!missing.contains(&serial)).then_some(serial));
        }
        if !missing.is_empty() {
            return Err(missing);
        }
    }
    // The parts may come from different orders, but only of the work that was accepted, and with time for the
    // leases to end that ended here.
    let gap = schedules.iter().map(|serial| serial.gap).max().unwrap_or_default();
    let same_work =
        || known.iter().filter(|(serial, _)| work.is_done_by(serial) && serial.gap == gap).map(|it| &it.1);
    let distance = |expected: &&Parts| wrong(expected).len();
    let closest =
        same_work().min_by_key(distance).or_else(|| known.iter().map(|it| &it.1).min_by_key(distance));
    let closest = closest.expect("the whole work has been run");
    let is_unexplained = |name: &String| match work.side_parts.contains(name) {
        true => known.iter().all(|(_, expected)| wrong(expected).contains(name)),
        false => same_work().all(|expected| wrong(expected).contains(name)),
    };
    let unexplained: Vec<String> = wrong(closest).into_iter().filter(is_unexplained).collect();
    if unexplained.is_empty() {
        let names: BTreeSet<String> = same_work().flat_map(wrong).collect();
        verdict.symptoms.push(Symptom::MixedOrders(names.into_iter().collect()));
        verdict.symptoms.extend(repeated_calls(&found, &whole, reference)?);
    }
    for name in unexplained {
        let difference = Difference::of(&name, &found, closest);
        let is_usual_row = |(row, _): &(parts::Cells, i64)| {
            reference
                .usual()
                .any(|run| reference.parts(run).get(&name).is_some_and(|it| it.rows.get(row) > Some(&0)))
        };
        let is_aside = work.side_parts.contains(&name)
            && !difference.found.surplus(&difference.expected).iter().any(is_usual_row);
        verdict.symptoms.push(if is_aside {
            Symptom::SideWrite(name)
        } else {
            Symptom::WrongData(difference)
        });
    }
    Ok(())
}

impl Difference {
    pub(super) fn of(name: &str, found: &Parts, expected: &Parts) -> Difference {
        let [found, expected] = [found, expected].map(|parts| parts.get(name));
        let kind = found.or(expected).map(|part| part.kind).unwrap_or_default();
        let [found, expected] =
            [found, expected].map(|part| part.cloned().unwrap_or(Part { kind, ..Part::default() }));
        Difference { name: name.to_owned(), found, expected }
    }
}

/// The parts in which two outcomes differ, and in which that means damage.
fn data_differences(
    found: &Parts,
    expected: &Parts,
    run: &RunRecord,
    reference: &Reference,
) -> BTreeSet<String> {
    let is_data = |name: &String| {
        [found, expected].iter().flat_map(|parts| parts.get(name)).any(|it| it.kind.is_data())
    };
    let has_expired = |name: &String| {
        let keys = run.events.iter().filter_map(|event| event.step()).flat_map(|step| &step.keys);
        let mut own = keys.filter(|key| shape(&key.name) == *name);
        own.any(|key| {
            key.after.as_ref().and_then(|it| it.expires).is_some_and(|expires| expires <= run.end())
        })
    };
    let is_judged = |name: &String| !reference.noise.unstable.contains(name) && !has_expired(name);
    differing(found, expected).into_iter().filter(|name| is_data(name) && is_judged(name)).collect()
}

/// Finds calls that the run makes more often than the whole work does.
fn repeated_calls(
    found: &Parts,
    whole: &[Serial],
    reference: &Reference,
) -> Result<Vec<Symptom>, Vec<Serial>> {
    let mut symptoms = Vec::new();
    for (name, part) in found.iter().filter(|(_, part)| part.kind == PartKind::Calls && part.total() > 1) {
        let outcomes = whole.iter().flat_map(|serial| reference.runs(serial)).map(|run| reference.parts(run));
        let most = outcomes.max_by_key(|parts| parts.get(name).map(Part::total)).unwrap_or_default();
        if most.get(name).is_some_and(|most| most.total() >= part.total()) {
            continue;
        }
        if let Some(missing) = whole.iter().find(|serial| reference.runs(serial).is_empty()) {
            return Err(vec![missing.clone()]);
        }
        symptoms.extend(
            most.contains_key(name).then(|| Symptom::RepeatedCall(Difference::of(name, found, &most))),
        );
    }
    Ok(symptoms)
}

fn repeated_jobs(run: &RunRecord) -> Option<Symptom> {
    let mut done = BTreeSet::new();
    run.events.iter().find_map(|event| match &event.what {
        Happening::Printed { job: Some(job), .. } if !done.insert(job) => {
            Some(Symptom::RepeatedJob(job.clone()))
        }
        _ => None,
    })
}

/// Says so if a copy may have done more work than could be counted.
fn hidden_work(run: &RunRecord, reference: &Reference) -> Option<String> {
    let mut idle = (0..run.attempts.len())
        .filter(|it| run.attempts[*it].is_success() && reference.effects(run, *it).is_empty());
    let (_, step) =
        idle.find_map(|attempt| run.steps(attempt).find(|(_, step)| step.facts.contains(&Fact::Opaque)))?;
    Some(format!(
        "it is not known what `{}` wrote; check the data with `--after COMMAND`",
        step.statement.name
    ))
}

/// Finds differences that are no damage in a run whose data are right.
fn notes(run: &RunRecord, found: &Parts, known: &[(&Serial, Parts)], reference: &Reference) -> Vec<Symptom> {
    let is_unexplained = |name: &str| {
        !reference.noise.unstable.contains(name)
            && known.iter().all(|(_, it)| differing(found, it).contains(name))
    };
    let mut notes = Vec::new();
    let successes = |run: &RunRecord| run.attempts.iter().filter(|attempt| attempt.is_success()).count();
    let whole = || {
        known.iter().filter(|(serial, _)| serial.is_whole()).flat_map(|(serial, _)| reference.runs(serial))
    };
    let has_more_successes = whole().all(|other| successes(run) > successes(other));
    if run.schedule.fault().is_some() {
        return has_more_successes.then_some(Symptom::OtherAnswers).into_iter().collect();
    }
    let labels =
        |run: &RunRecord| run.attempts.iter().map(|it| (it.copy, it.label())).collect::<BTreeSet<_>>();
    let is_unusual = whole().all(|other| labels(other) != labels(run)) || is_unexplained(parts::ANSWERS);
    // A copy that finds the lock taken, or loses against another, has a reason to answer otherwise.
    let has_reason = (0..run.attempts.len())
        .any(|it| was_turned_away(run, it, reference) && !run.attempts[it].is_success());
    let has_waited = (0..run.attempts.len()).any(|attempt| was_refused(run, attempt, reference));
    if has_more_successes || is_unusual && !has_reason && !has_waited {
        notes.push(Symptom::OtherAnswers);
    }
    notes.extend(
        dropped_write(run, reference)
            .or_else(|| Some(skipped_work(run, reference)?.1))
            .map(Symptom::DroppedWrite),
    );
    let stale =
        found.iter().filter(|(name, part)| part.kind == PartKind::ExpiringKeys && is_unexplained(name));
    notes.extend(stale.map(|(name, _)| Symptom::StaleKeys(name.clone())));
    notes
}

/// Whether the attempt found a lock taken. A table that holds data too is only a guess, and excuses nothing.
fn was_refused(run: &RunRecord, attempt: usize, reference: &Reference) -> bool {
    let mut own = reference.locks.events(run).into_iter().filter(|event| event.attempt == attempt);
    own.any(|it| {
        it.change == LockChange::Refused
            && (it.kind != LockKind::Table || reference.locks.is_only_lock(&it.lock))
    })
}

/// The table in which a successful attempt did not do a write that always takes effect without overlap.
fn dropped_write(run: &RunRecord, reference: &Reference) -> Option<String> {
    let writes = |run: &RunRecord, attempt: usize, name: &str| {
        let mut own = run.steps(attempt).filter(|(_, step)| step.statement.name == name);
        own.any(|(_, step)| step.facts.iter().any(|fact| matches!(fact, Fact::Wrote { .. })))
    };
    let always_writes =
        |name: &str| reference.usual().all(|run| (0..run.attempts.len()).all(|it| writes(run, it, name)));
    let mut steps = (0..run.attempts.len())
        .filter(|attempt| run.attempts[*attempt].is_success() && !was_refused(run, *attempt, reference))
        .flat_map(|attempt| run.steps(attempt).map(move |(_, step)| (attempt, step)));
    steps.find_map(|(attempt, step)| match step.facts.first()? {
        Fact::Unmatched { object } if always_writes(&step.statement.name) => {
            (!writes(run, attempt, &step.statement.name)).then(|| object.clone())
        }
        _ => None,
    })
}

/// An attempt that succeeds without any effect and has met no lock, with a part that it writes in every usual run.
fn skipped_work(run: &RunRecord, reference: &Reference) -> Option<(usize, String)> {
    let is_idle = |it: &usize| {
        run.attempts[*it].is_success()
            && reference.effects(run, *it).is_empty()
            && !was_refused(run, *it, reference)
    };
    (0..run.attempts.len()).filter(is_idle).find_map(|attempt| {
        let first_part = |path: Vec<Effect>| path.into_iter().flat_map(|effect| effect.parts).next();
        let paths = reference.paths(run.attempts[attempt].copy);
        Some((attempt, paths.into_iter().map(first_part).collect::<Option<Vec<_>>>()?.pop()?))
    })
}

/// The part whose write was skipped, if no other copy does that work, no lock was in use, and the answer is the usual
/// one. A copy that skips work which another one does may have seen that the other is at it.
fn lost_work(run: &RunRecord, reference: &Reference) -> Option<String> {
    let (attempt, part) = skipped_work(run, reference).filter(|_| run.schedule.fault().is_none())?;
    let (copy, answer) = (run.attempts[attempt].copy, run.attempts[attempt].answer());
    let writes = |copy: usize| -> BTreeSet<String> {
        reference.paths(copy).into_iter().flatten().flat_map(|effect| effect.statements).collect()
    };
    let mut others = run.attempts.iter().filter(|other| other.copy != copy);
    let mut usual = reference.usual().flat_map(|run| &run.attempts);
    let is_lost = others.all(|other| !writes(copy).is_subset(&writes(other.copy)))
        && reference.locks.events(run).iter().all(|event| event.kind == LockKind::Row)
        && usual.any(|it| it.copy == copy && it.answer() == answer);
    is_lost.then_some(part)
}

/// Whether a lock, a condition or a constraint has turned the attempt away.
fn was_turned_away(run: &RunRecord, attempt: usize, reference: &Reference) -> bool {
    let mut facts = run.steps(attempt).flat_map(|(_, step)| &step.facts);
    was_refused(run, attempt, reference)
        || facts.any(|fact| matches!(fact, Fact::Unmatched { .. } | Fact::Failed { .. }))
}

/// Finds attempts that fail in a run without a fault, in a way that they never do without overlap.
fn failures(run: &RunRecord, reference: &Reference) -> Option<Symptom> {
    if run.schedule.fault().is_some() {
        return None;
    }
    let is_usual = |code: &str| {
        reference
            .usual()
            .flat_map(RunRecord::facts)
            .any(|it| matches!(it, Fact::Failed { code: usual, .. } if usual == code))
    };
    let is_on_lock =
        |step: &Step| step.statement.objects.iter().any(|table| reference.locks.is_only_lock(table));
    let is_long = run.delay().is_some_and(|(_, length)| length > SHORT_HOLD);
    run.attempts.iter().enumerate().find_map(|(index, attempt)| {
        let answer = attempt
            .answer()
            .filter(|it| !it.is_success() && !reference.labels(attempt.copy).contains(&it.label()))?;
        let steps = run.steps(index).filter(|(_, step)| !is_on_lock(step) || has_deadlock(&step.facts));
        let error = steps.flat_map(|(_, step)| &step.facts).filter_map(|fact| match fact {
            Fact::Failed { code, message, .. } if !is_usual(code) => Some(message.clone()),
            _ => None,
        });
        let aborted = aborted_transaction(run, index).filter(|_| !was_refused(run, index, reference));
        let aborted = aborted.map(|_| "a watched key has changed".to_owned());
        let error = error.into_iter().next().or(aborted);
        let was_held =
            run.events.iter().any(|it| it.attempt == index && matches!(it.what, Happening::Held { .. }));
        let is_damage = match error {
            Some(_) => answer.is_crash() || matches!(answer, Answer::Exit(_)),
            None => answer.is_crash() && !was_refused(run, index, reference) && !(was_held && is_long),
        };
        is_damage.then_some(Symptom::Failed { attempt: index, error })
    })
}

/// The index of the attempt's last `EXEC`, if `WATCH` has aborted it. Redis sends no error for that.
pub(super) fn aborted_transaction(run: &RunRecord, attempt: usize) -> Option<usize> {
    let (index, step) =
        run.steps(attempt).filter(|(_, it)| it.statement.name.starts_with("EXEC [")).last()?;
    step.facts.iter().any(|fact| matches!(fact, Fact::Unmatched { .. })).then_some(index)
}

pub(super) fn has_deadlock(facts: &[Fact]) -> bool {
    facts.iter().any(|fact| matches!(fact, Fact::Failed { kind: Failure::Deadlock, .. }))
}

/// Finds a lock that nobody will ever get again, or else an attempt that never answered.
fn progress(run: &RunRecord, reference: &Reference) -> Option<Symptom> {
    let events = reference.locks.events(run);
    let last = run.attempts.len().checked_sub(1)?;
    for left in locks::held(&events) {
        // The last attempt of such a run began after every lease had ended.
        let is_late = run.attempts[..last].iter().any(|it| it.copy == run.attempts[last].copy);
        let refusal = events.iter().rfind(|it| it.attempt == last && it.lock == left.lock);
        let is_refused = refusal.is_some_and(|it| it.change == LockChange::Refused);
        let is_stuck = match left.kind {
            LockKind::Key if left.expires().is_none() => {
                run.changes.iter().any(|it| it.object == left.lock && !it.expires)
            }
            // A service goes on renewing a lock that it has failed to release.
            LockKind::Key => {
                let answer = run.attempts[left.attempt].answer.as_ref();
                is_late && is_refused && answer.is_some_and(|(at, _)| *at < run.events[left.index].at)
            }
            LockKind::Row => false,
            // A table that the usual runs leave changed records progress, and a claim in it is meant to last.
            LockKind::Table if !reference.locks.is_only_lock(&left.lock) => false,
            LockKind::Table | LockKind::Named => {
                (is_late || run.attempts[last].answer.is_none()) && is_refused
            }
        };
        if is_stuck && run.attempts[left.attempt].answer.is_some() {
            return Some(Symptom::Stuck(left.lock.clone()));
        }
    }
    let has_come_back = run.attempts[..last].iter().any(|it| it.copy == run.attempts[last].copy)
        && run.schedule.overlap().is_some_and(|it| it.variant == Variant::Plain);
    if has_come_back && stores::is_used(run) && stores::is_locked_out(run, last, reference) {
        return Some(Symptom::Stuck("the lock in the store".to_owned()));
    }
    let is_hit = |attempt: usize| {
        let fault = run.schedule.fault().filter(|fault| fault.length().is_none() || fault.affects_server());
        let fault = fault.filter(|_| !run.schedule.hits_waiter());
        fault.is_some_and(|fault| attempt == 0 || fault.affects_server() && fault != InjectedFault::Error)
    };
    let hung: Vec<usize> = (0..=last).filter(|attempt| run.attempts[*attempt].answer.is_none()).collect();
    let blameless = hung.iter().copied().find(|attempt| !is_hit(*attempt));
    blameless.map(Symptom::Hung).or((!hung.is_empty()).then_some(Symptom::HungAfterFault))
}
