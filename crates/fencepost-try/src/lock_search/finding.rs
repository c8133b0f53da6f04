//! Judges a run and lists what went wrong, the most severe findings first.

mod jobs;
mod result;
pub(crate) mod sections;
mod semaphore;

use crate::fault::InjectedFault;
use crate::lock_search::history::{History, ObservedWrite};
use crate::lock_search::locks::Locks;
use crate::lock_search::log::{LogEntry, Observation};
use crate::lock_search::run::{RunOutcome, StopReason};
use crate::store::value::{LoggedValue, StoreKey};
use fencepost_check::{Judge, Rules};
use fencepost_machine::host::ProgramExit;
use fencepost_model::{
    EndOfRun, EndReason, Event, EventKind, Evidence, Instant, Judgement, OwnerId, Span, TenureEvent, Verdict,
    Violation, property_name,
};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Something that went wrong in a run, sorted by severity. Harmful findings come first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProgramFinding {
    /// The user's `--after` command failed. Contains the last line that it printed.
    CheckFailed(String),
    /// A copy of the program overwrote what another copy had written in the meantime.
    LostUpdate {
        /// The Redis key that was overwritten.
        key: String,
        value: Option<String>,
        /// The key's final value in the fault-free run; `None` if the two runs cannot be compared.
        expected: Option<String>,
    },
    /// The data differ from those of a run without faults.
    WrongResult {
        key: String,
        value: Option<String>,
        /// The key's final value in the fault-free run; `None` if the key does not exist there.
        expected: Option<String>,
    },
    /// A job was done several times, according to the lines that the program copies print.
    DoneAgain { job: String, times: usize },
    /// Every copy of the program succeeded, but none did this job, which the fault-free run does.
    NotDone(String),
    /// More copies were in the critical section at once than the semaphore has permits.
    OverCapacity { holders: usize, permits: usize },
    /// Two copies were in the critical section at once, although no fault had hit them or a server.
    TwoHolders,
    /// Without any fault, several copies wait for ever for a lock that nobody uses.
    Deadlock,
    /// Nobody can get the lock any more, because its holder does not know that it holds it.
    Stuck,
    /// The programs did not end, although they do without a fault.
    NeverEnds,
    /// The lock was unavailable for this long, because its holder did not know that it held it. This does not
    /// count as damage, because a dead holder causes the same wait.
    Blocked(Span),
    /// A copy of the program removed the lock while another copy held it, so a third one could have taken it.
    RemovedForeignLock,
    /// A copy of the program wrote to this key after another copy had held the lock. Only the user can say
    /// whether that is wrong.
    LateWrite(String),
    /// A copy of the program executed this statement in a database after another copy had held the lock. Only
    /// the user can say whether the data are right.
    LateStatement(String),
    /// A copy of the program printed this line, which means that it did its work, after another copy had held
    /// the lock. Only the user can say whether that is wrong.
    LateWork(String),
    /// The fault itself destroyed this data key, so the final data cannot be used to judge the lock.
    DataDestroyed(String),
    /// A copy of the program ended without ever having held the lock.
    GaveUp,
    /// Two copies of the program believed at the same time that they held the lock.
    Overlap,
}

impl ProgramFinding {
    /// Whether the finding means damage. With any lease, two owners can both think they hold the lock after a
    /// long pause. That is harmless if the resource checks writes itself.
    pub const fn is_harm(&self) -> bool {
        matches!(
            self,
            ProgramFinding::CheckFailed(_)
                | ProgramFinding::LostUpdate { .. }
                | ProgramFinding::WrongResult { .. }
                | ProgramFinding::DoneAgain { .. }
                | ProgramFinding::NotDone(_)
                | ProgramFinding::OverCapacity { .. }
                | ProgramFinding::TwoHolders
                | ProgramFinding::Deadlock
                | ProgramFinding::Stuck
                | ProgramFinding::NeverEnds
        )
    }
}

#[derive(Clone, Debug)]
pub struct JudgedRun {
    pub history: History,
    pub judgement: Judgement,
    /// Everything that went wrong in the run, the most severe first.
    pub findings: Vec<ProgramFinding>,
}

impl JudgedRun {
    pub fn is_harmed(&self) -> bool {
        self.findings.iter().any(ProgramFinding::is_harm)
    }

    /// Returns the time from which the first program copy kept working on an expired lease. `None` if its
    /// lease did not expire during the work, or if another copy took the lock before the work was finished.
    pub fn unprotected_since(&self) -> Option<Instant> {
        let History { events, timeline, .. } = &self.history;
        let expired =
            timeline.beliefs.iter().filter(|belief| belief.owner == OwnerId(0)).filter_map(|belief| {
                let ended =
                    timeline.promises_of(belief.tenure).next()?.ended.filter(|it| belief.includes(*it))?;
                let is_taken =
                    timeline.promises.iter().any(|next| next.from > ended && belief.includes(next.from));
                let finished = belief.until.map_or(Instant::NEVER, |until| events[until].at);
                (!is_taken).then_some((finished, Reverse(events[ended].at)))
            });
        // If the work needed several locks, it is unprotected once the last of them has expired.
        expired.min().map(|(_, Reverse(at))| at)
    }

    /// Whether the program renewed the lease of a lock that it held.
    pub fn has_renewals(&self) -> bool {
        self.history.timeline.promises.iter().any(|promise| !promise.extended.is_empty())
    }
}

/// A lock is reported as blocked if nobody can get it for longer than this.
const MAX_HARMLESS_WAIT: Span = Span::from_secs(2);

/// Judges a run and compares it with the fault-free run `baseline`. Pass `None` to judge the fault-free run
/// itself.
pub fn judge(outcome: &RunOutcome, locks: &Locks, baseline: Option<&RunOutcome>) -> JudgedRun {
    let history = History::of(&outcome.log, locks, outcome.copies);
    let mut judge = Judge::new(history.roster.clone(), Rules::default());
    history.events.iter().for_each(|event| judge.observe(event));
    let judgement = judge.finish(EndOfRun::Complete, outcome.ended_at);
    let mut findings = Vec::new();
    if let Some(output) = &outcome.failed_check {
        findings.push(ProgramFinding::CheckFailed(output.clone()));
    }
    let lost = violations(&judgement, property_name::NO_LOST_UPDATE);
    findings.extend(
        lost.iter().filter_map(|violation| lost_update(violation, &history, outcome, baseline, locks)),
    );
    // Do not compare the final data with the fault-free run's if a program gave up on the lock: its work is
    // expected to be missing.
    let comparable = baseline.filter(|_| !gave_up(outcome, locks));
    let late = violations(&judgement, property_name::EXCLUSIVE_EFFECT);
    let writes = late.iter().filter_map(|late| history.writes.get(&late.event));
    let mut late_keys: Vec<&StoreKey> =
        writes.filter(|write| !write.is_checked).map(|write| &write.key).collect();
    if findings.is_empty() {
        findings.extend(
            comparable.and_then(|baseline| result::wrong_result(outcome, baseline, locks, &late_keys)),
        );
    }
    let destroyed = outcome.log.iter().find_map(|entry| match &entry.what {
        Observation::Vanished { key, .. } if baseline?.data.get(key)?.expires.is_none() => Some(key.text()),
        _ => None,
    });
    if let Some(key) = destroyed {
        (findings, late_keys) = (vec![ProgramFinding::DataDestroyed(key)], Vec::new());
    }
    findings.extend(jobs::findings(outcome, comparable));
    findings.extend(stuck(outcome, locks));
    findings.extend(sections::two_holders(&outcome.log).filter(|_| locks.is_by_lines()));
    if outcome.end != StopReason::Complete
        && baseline.is_some_and(|baseline| baseline.end == StopReason::Complete)
    {
        findings.push(ProgramFinding::NeverEnds);
    }
    if !findings.iter().any(ProgramFinding::is_harm) {
        findings.extend(late_keys.iter().map(|key| ProgramFinding::LateWrite(key.text())));
    }
    for violation in late {
        findings.extend(history.statements.get(&violation.event).cloned().map(ProgramFinding::LateStatement));
        findings.extend(history.lines.get(&violation.event).cloned().map(ProgramFinding::LateWork));
    }
    let is_foreign = |event: &Event| {
        matches!(event.kind, EventKind::Tenure(TenureEvent::Gone { reason: EndReason::RemovedByOther, .. }))
    };
    findings.extend(history.events.iter().any(is_foreign).then_some(ProgramFinding::RemovedForeignLock));
    if baseline.is_some_and(|baseline| gave_up(outcome, locks) && !gave_up(baseline, locks)) {
        findings.push(ProgramFinding::GaveUp);
    }
    let overlaps = |violation: &Violation| matches!(violation.evidence, Evidence::Overlap { .. });
    let has_overlap = violations(&judgement, property_name::EXCLUSIVE_BELIEF).iter().any(overlaps);
    findings.extend(has_overlap.then_some(ProgramFinding::Overlap));
    if let Some(permits) = locks.permits {
        semaphore::revise(&mut findings, &history, permits);
    }
    findings.sort();
    findings.dedup();
    JudgedRun { history, judgement, findings }
}

/// The violations of a property; empty if it holds or was not judged.
pub(crate) fn violations<'a>(judgement: &'a Judgement, property: &str) -> &'a [Violation] {
    judgement.of(property).map_or(&[], Verdict::violations)
}

fn lost_update(
    violation: &Violation,
    history: &History,
    outcome: &RunOutcome,
    baseline: Option<&RunOutcome>,
    locks: &Locks,
) -> Option<ProgramFinding> {
    let ObservedWrite { key, is_checked } = history.writes.get(&violation.event)?;
    let differs = || {
        baseline.is_some_and(|baseline| result::differing_keys(outcome, baseline, locks, &[]).contains(key))
    };
    let text = |data: &BTreeMap<StoreKey, LoggedValue>| data.get(key).map(LoggedValue::text);
    // Compare the final data with the fault-free run's only if no program was killed.
    let comparable = baseline.filter(|_| all_finished(outcome));
    let (expected, value) = (comparable.and_then(|baseline| text(&baseline.data)), text(&outcome.data));
    // It is not a lost update if the final value is right: a script may have checked the old value, or a flag
    // such as `done` was set twice.
    let is_right = value.is_some() && value == expected;
    if is_right || *is_checked && !differs() {
        return None;
    }
    Some(ProgramFinding::LostUpdate { key: key.text(), value, expected })
}

fn all_finished(outcome: &RunOutcome) -> bool {
    let killed =
        |entry: &LogEntry| matches!(entry.what, Observation::Ended { how: ProgramExit::Signal(_), .. });
    outcome.end == StopReason::Complete && !outcome.log.iter().any(killed)
}

/// Whether a copy of the program has ever had a lock.
pub(crate) fn has_held_lock(outcome: &RunOutcome, locks: &Locks, copy: usize) -> bool {
    outcome.log.iter().any(|entry| match &entry.what {
        Observation::Executed { copy: by, keys, .. } if *by == copy => {
            keys.iter().any(|change| change.is_written && locks.leases.contains_key(&change.key))
        }
        _ => entry.entering_copy() == Some(copy),
    })
}

/// Whether a copy of the program ended without ever having held a lock, although the fault did not affect it.
pub(crate) fn gave_up(outcome: &RunOutcome, locks: &Locks) -> bool {
    // Exempt programs that the fault hit, because they may legitimately fail. The others should only have had
    // to wait longer.
    let is_affected = |copy: usize| {
        outcome.log.iter().any(|entry| match entry.what {
            Observation::FaultInjected {
                fault: InjectedFault::Refuse(_) | InjectedFault::Failover | InjectedFault::Restart { .. },
                ..
            } => true,
            Observation::FaultInjected { copy: of, .. } => of == copy,
            _ => false,
        })
    };
    let mut others = (0..outcome.copies).filter(|copy| !is_affected(*copy));
    others.any(|copy| {
        matches!(outcome.ended(copy), Some(ProgramExit::Code(_))) && !has_held_lock(outcome, locks, copy)
    })
}

/// Reports a lock that nobody could get, because a copy of the program had taken it without knowing.
fn stuck(outcome: &RunOutcome, locks: &Locks) -> Option<ProgramFinding> {
    let times = locks
        .leases
        .keys()
        .flat_map(|key| (0..outcome.copies).map(move |copy| blocked_for(outcome, key, copy)));
    match times.max()? {
        Span::LONGEST => Some(ProgramFinding::Stuck),
        time => (time > MAX_HARMLESS_WAIT).then_some(ProgramFinding::Blocked(time)),
    }
}

/// The longest time for which others were blocked by a lock that this program copy had taken without
/// knowing; [`Span::LONGEST`] if they never got it. Time after the copy exits is excluded, because waiting
/// for the lease to expire is then intended.
fn blocked_for(outcome: &RunOutcome, lock: &StoreKey, copy: usize) -> Span {
    let (mut is_held_unknowingly, mut since, mut longest) = (false, None::<Instant>, Span::ZERO);
    for entry in &outcome.log {
        match &entry.what {
            Observation::Ended { copy: of, .. } if *of == copy => {
                longest = longest.max(entry.at.since(since.take().unwrap_or(entry.at)));
                is_held_unknowingly = false;
            }
            Observation::Executed { copy: by, command, keys, .. } => {
                let Some(change) = keys.iter().find(|change| change.key == *lock) else { continue };
                if change.before.is_none() && change.after.is_some() {
                    longest = longest.max(entry.at.since(since.take().unwrap_or(entry.at)));
                    is_held_unknowingly = *by == copy && !is_answered(outcome, *command);
                } else if is_held_unknowingly && !change.is_written {
                    since.get_or_insert(entry.at);
                }
            }
            _ => {}
        }
    }
    match since {
        Some(_) if outcome.end != StopReason::Complete => Span::LONGEST,
        Some(since) => outcome.ended_at.since(since).max(longest),
        None => longest,
    }
}

fn is_answered(outcome: &RunOutcome, command: usize) -> bool {
    outcome
        .first(|it| matches!(it, Observation::Answered { command: Some(of), .. } if *of == command))
        .is_some()
}

impl LoggedValue {
    pub fn text(&self) -> String {
        let text = String::from_utf8_lossy(&self.content);
        let lines: Vec<&str> = text.lines().filter(|line| !is_length_header(line)).collect();
        lines.join(" ")
    }
}

/// Whether this Redis protocol line is a length header, such as `$5` or `*2`.
fn is_length_header(line: &str) -> bool {
    line.starts_with(['$', '*', '%', '~']) && line[1..].bytes().all(|byte| byte.is_ascii_digit())
}
