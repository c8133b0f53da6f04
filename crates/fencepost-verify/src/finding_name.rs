//! Names the findings about a real system by their causes.
//!
//! A name follows from one run, and has no numbers. So it stays the same for other seeds and versions, and a system
//! file can accept it.

use crate::cause::FaultFamily;
use crate::lapse::Holding;
use crate::subject::Subject;
use fencepost_model::property_name::{FENCING, KEEPS_SERVING, PROGRESS};
use fencepost_model::{
    Call, ClientEvent, EventKind, Evidence, Fault, Finding, Instant, Offer, Outcome, OwnerId, Plan,
    ProcessId, ProcessRole, ProgramFlaw, Span, TenureId, TraceEvent, Violation, WorldEvent,
};
use fencepost_sim::RunResult;

/// The age from which a lease counts as used up, in millionths of it.
const WHOLE_LEASE: u64 = 900_000;

/// Empty unless the lock is real. The run has to be recorded.
pub(crate) fn finding_name(
    subject: &Subject,
    property: &str,
    violation: &Violation,
    plan: &Plan,
    run: &RunResult,
) -> String {
    let Some(lease) = subject.lease().filter(|_| subject.is_real()) else { return String::new() };
    let faults = faults_before(violation.at, plan, run);
    let symptom = match (&violation.evidence, property) {
        (Evidence::Overlap { first, first_owner, from, .. }, _)
            if could_have_renewed(*first, *first_owner, *from, lease, plan, run) =>
        {
            return "two-holders/renewal-stopped".to_owned();
        }
        (Evidence::Overlap { first, from, .. }, _)
            if subject.client.offers(Offer::Extend)
                && unwatched_lease_start(*first, *from, run)
                    .is_some_and(|it| from.since(it) >= lease.millionths(WHOLE_LEASE)) =>
        {
            return "two-holders/lease-ran-out".to_owned();
        }
        (Evidence::Overlap { .. }, _) => {
            return format!("two-holders/{}", cause_of_overlap(violation, &faults, lease, run));
        }
        (evidence @ Evidence::Caller { .. }, _) => return evidence.name_in_real_system().unwrap_or_default(),
        (Evidence::Misbehaviour { finding: Finding::ProgramFailed(failure), .. }, _) => &*failure.name,
        (Evidence::Misbehaviour { finding: Finding::NeverReturned(_), .. }, _) => "client-hangs",
        (_, PROGRESS) => "stuck",
        (_, FENCING) => "token-order",
        (_, KEEPS_SERVING) => "outage",
        _ => property,
    };
    // A leak grows over the whole run, so an earlier fault says nothing about its cause.
    if flaw_of(violation) == Some(ProgramFlaw::LeaksConnections) {
        return symptom.to_owned();
    }
    format!("{symptom}/{}", if faults.is_empty() { "no-fault" } else { "after-fault" })
}

fn flaw_of(violation: &Violation) -> Option<ProgramFlaw> {
    match &violation.evidence {
        Evidence::Misbehaviour { finding: Finding::ProgramFailed(failure), .. } => failure.flaw(),
        _ => None,
    }
}

/// Whether a real program would use up the real time of further runs in the same way.
pub(crate) fn slows_all_runs(violation: &Violation, plan: &Plan, run: &RunResult) -> bool {
    match flaw_of(violation) {
        Some(ProgramFlaw::Floods) => faults_before(violation.at, plan, run).is_empty(),
        flaw => matches!(flaw, Some(ProgramFlaw::FloodsOutput | ProgramFlaw::Spins)),
    }
}

/// Whether a finding says nothing new beside a known one. A failure that needs no fault also occurs after one. In a
/// short hold, a holder that is never told only seems to be told late.
pub(crate) fn is_covered(name: &str, known: &str) -> bool {
    let [(symptom, cause), (known_symptom, known_cause)] =
        [name, known].map(|it| it.split_once('/').unwrap_or((it, "")));
    symptom == known_symptom
        && (cause == known_cause
            || matches!((cause, known_cause), ("after-fault", "no-fault") | ("told-late", "never-told")))
}

/// Whether a holder without a deadline lost its lease because its renewal did not resume after a fault. The length of
/// that fault is then no excuse, so this cause comes before all others.
fn could_have_renewed(
    tenure: TenureId,
    owner: OwnerId,
    overlap: Instant,
    lease: Span,
    plan: &Plan,
    run: &RunResult,
) -> bool {
    let (Some((got, false)), end) = belief_of(tenure, run) else { return false };
    let (holder, granted) = (run.roster.process_of(owner), last_reply_sent(owner, got, run).unwrap_or(got));
    let mut faults = faults_before(end, plan, run);
    faults.retain(|it| it.concerns(holder));
    // A wrong clock moves the end of the lease, or the holder's timers.
    let has_true_clocks = faults.iter().all(|it| it.family != FaultFamily::Clock);
    let open = faults.iter().map(|it| it.over).max().filter(|open| has_true_clocks && *open > granted);
    let holding = Holding { holder, granted, until: overlap };
    open.is_some_and(|open| holding.has_stopped_renewing(open, end, lease.millionths(WHOLE_LEASE), run))
}

/// When a holder got its lock and whether it had a deadline, and when it stopped thinking that it held the lock.
fn belief_of(tenure: TenureId, run: &RunResult) -> (Option<(Instant, bool)>, Instant) {
    let start = run.history.iter().find_map(|event| match event.kind {
        EventKind::Client(ClientEvent::BeliefStarted { tenure: it, deadline, .. }) if it == tenure => {
            Some((event.at, deadline.is_some()))
        }
        _ => None,
    });
    let end = run.history.iter().find(
        |event| matches!(event.kind, EventKind::Client(ClientEvent::BeliefEnded { tenure: it, .. }) if it == tenure),
    );
    (start, end.map_or(run.ended_at, |it| it.at))
}

/// The time at which a server last granted or extended a lease before `end`; `None` if its holder has a deadline.
fn unwatched_lease_start(tenure: TenureId, end: Instant, run: &RunResult) -> Option<Instant> {
    let acquire = run.history.iter().find_map(|event| match event.kind {
        EventKind::Client(ClientEvent::BeliefStarted { tenure: it, tag, deadline: None, .. })
            if it == tenure =>
        {
            Some(tag)
        }
        _ => None,
    })?;
    let renewed = run.history.iter().filter(|it| it.at <= end).rfind(|event| {
        let EventKind::Client(ClientEvent::Returned { tag, outcome, .. }) = event.kind else { return false };
        tag.of_attempt() == acquire && matches!(outcome, Outcome::Granted { .. } | Outcome::Extended { .. })
    })?;
    last_reply_sent(acquire.owner, renewed.at, run)
}

/// The time at which a server sent the last message that an owner's process had got by `end`.
fn last_reply_sent(owner: OwnerId, end: Instant, run: &RunResult) -> Option<Instant> {
    run.history.iter().rev().filter(|it| it.at <= end).find_map(|event| match event.kind {
        EventKind::Trace(TraceEvent::Command { target, took: Some(took), .. })
            if target == run.roster.process_of(owner) =>
        {
            Some(event.at - took)
        }
        _ => None,
    })
}

struct Strike<'a> {
    family: FaultFamily,
    from: Instant,
    until: Instant,
    /// When it has ended, and the last message that it delays has arrived.
    over: Instant,
    /// The longest time for which it keeps any message back.
    silence: Span,
    processes: &'a [ProcessId],
    hits_server: bool,
    /// The client whose message it hits; `None` for other faults, or if it may be any client.
    client: Option<&'a str>,
}

impl Strike<'_> {
    fn concerns(&self, holder: ProcessId) -> bool {
        self.hits_server
            || self.processes.is_empty()
            || self.processes.contains(&holder)
            || self.family == FaultFamily::Clock
    }
}

/// The time for which these faults have kept messages back since `start`.
fn silence_since<'a>(start: Instant, faults: impl Iterator<Item = &'a Strike<'a>>) -> Span {
    faults.fold(Span::ZERO, |sum, it| sum + it.until.since(it.from.max(start)).min(it.silence))
}

fn faults_before<'a>(end: Instant, plan: &'a Plan, run: &'a RunResult) -> Vec<Strike<'a>> {
    let earlier = run.history.iter().take_while(|event| event.at <= end);
    Vec::from_iter(earlier.filter_map(|event| {
        let EventKind::World(WorldEvent::Fired { fault, lasts, struck, .. }) = &event.kind else {
            return None;
        };
        let what = Some(&plan.faults[fault.index()].what).filter(|it| !it.is_ordinary_use())?;
        let lasts = match what {
            Fault::Kill { restart_after, .. } | Fault::PowerCut { restart_after, .. } => {
                restart_after.unwrap_or(plan.length)
            }
            _ => lasts.0,
        };
        let hits_server =
            struck.processes.iter().any(|it| run.roster.processes[it.index()].role == ProcessRole::Server);
        let silence = if let Fault::Delay { by, .. } = what { *by + *by } else { lasts };
        let (from, until) = (event.at, end.min(event.at + lasts));
        Some(Strike {
            family: FaultFamily::of(what),
            from,
            until,
            over: event.at + lasts + if matches!(what, Fault::Delay { .. }) { silence } else { Span::ZERO },
            silence,
            processes: &struck.processes,
            hits_server,
            client: if let Fault::Message { client, .. } = what { client.as_deref() } else { None },
        })
    }))
}

/// The first explanation that fits.
fn cause_of_overlap(
    violation: &Violation,
    faults: &[Strike<'_>],
    lease: Span,
    run: &RunResult,
) -> &'static str {
    let Evidence::Overlap { first, first_owner, second_owner, from, .. } = violation.evidence else {
        return "";
    };
    let (start, end) = belief_of(first, run);
    let ((got, has_deadline), holder) = (start.unwrap_or_default(), run.roster.process_of(first_owner));
    let asked = run.history.iter().rfind(|it| {
        it.at <= got
            && matches!(it.kind, EventKind::Client(ClientEvent::Invoked { tag, call: Call::Acquire, .. }) if tag.owner == first_owner)
    });
    let asked = asked.map_or(got, |it| it.at);
    let recent = got.min(from - lease) - lease;
    let faults = || faults.iter().filter(|it| it.concerns(holder));
    let has = |family| {
        faults().any(|it| {
            it.family == family && (it.hits_server && it.until >= recent || family == FaultFamily::Clock)
        })
    };
    let own_faults = || faults().filter(|it| it.client.is_none_or(|it| it == run.roster.process(holder)));
    // TCP's back-off can double an outage, and the last renewal was a while before it.
    let was_silent_since =
        |start| !has_deadline && silence_since(start, own_faults()) >= lease.millionths(300_000);
    let granted = last_reply_sent(first_owner, got, run).unwrap_or(got);
    let lapse = Holding { holder, granted, until: from }.lapse(lease.millionths(WHOLE_LEASE), run);
    let has_lost_time =
        was_silent_since(recent) && own_faults().any(|it| it.from <= got && it.until >= asked);
    let is_cut_off = lapse.is_some_and(was_silent_since) && own_faults().any(|it| it.until > got);
    let has_run_out = lapse.is_some() && from.since(got) >= lease.millionths(WHOLE_LEASE);
    let is_second_stale = last_reply_sent(second_owner, from, run)
        .is_some_and(|sent| from.since(sent) >= lease.millionths(WHOLE_LEASE));
    match faults().next() {
        _ if is_second_stale => "stale-grant",
        _ if is_cut_off && end.since(from) > lease.saturating_mul(3) => "never-told",
        _ if is_cut_off => "told-late",
        _ if has(FaultFamily::Crash) || has(FaultFamily::Storage) => "server-crash",
        _ if has(FaultFamily::Clock) => "clock",
        Some(_) if has_run_out && !has_deadline => "renewal-stopped",
        Some(_) if has_lost_time => "stale-grant",
        Some(_) => "late-message",
        None if has_run_out => "lease-ran-out",
        None if holder == run.roster.process_of(second_owner) => "one-process",
        None => "no-fault",
    }
}

#[cfg(test)]
mod tests {
    use super::is_covered;

    #[test]
    fn a_failure_without_a_fault_covers_only_the_same_failure_after_one() {
        assert!(is_covered("stuck/after-fault", "stuck/no-fault"));
        assert!(!is_covered("stuck/no-fault", "stuck/after-fault"));
        assert!(!is_covered("client-ends/after-fault", "stuck/no-fault"));
        assert!(!is_covered("two-holders/late-message", "two-holders/no-fault"));
    }
}
