//! Slows down one step of a call, such as the second request of an acquire.
//!
//! Drawn faults rarely hit such a step while its holder uses the whole lease, or while rivals go on. So these worlds have
//! no faults. One run shows the steps, and each further run repeats it with one of them slow.

use super::dice::{Dice, percent, range};
use super::frame::ordinary_latency;
use super::workload;
use crate::subject::Subject;
use fencepost_model::{
    ClientEvent, Direction, Distribution, EventKind, Fault, Instant, Placement, Plan, PlannedFault,
    ProcessId, ProcessRole, Span, Split, Target, TraceEvent, WorkloadPlan,
};
use fencepost_scenario::Vocabulary;
use fencepost_scenario::drawn::Conditions;
use fencepost_sim::RunResult;

/// The time in which a server answers, beside the way there and back.
const SERVICE_TIME: Span = Span::from_millis(10);
/// The number of a client's sendings on either side of a grant, a release or an extension among which a step is drawn.
const NEAR: u64 = 16;

pub(super) fn conditions(subject: &Subject, vocabulary: &Vocabulary, number: u64) -> Conditions {
    let (dice, lease) = (Dice::new(number), lease(subject));
    let latency = subject.job.latency.unwrap_or(percent(ordinary_latency(subject), 20));
    let mut work = WorkloadPlan { patience: percent(lease, 500), ..workload::plain(subject, vocabulary) };
    work.think = range(Span::ZERO, percent(lease, 2));
    let extends = subject.features.extend && dice.one_in(5);
    work.extend_every = extends.then(|| workload::at_least_a_millisecond(percent(lease, 20)));
    let (clients, hold, turns) = match dice.one_in(3) {
        true => (3, range(percent(lease, 25), percent(lease, 70)), 2),
        // The holder works until its deadline, and a rival waits for that.
        false => (2, Distribution::constant(percent(lease, 160)), 1),
    };
    let workload = WorkloadPlan { hold, per_owner: Some(turns), ..work };
    let (length, latency) = (percent(lease, 500), range(percent(latency, 50), latency));
    Conditions { length, clients, owners: 1, latency, sync: None, workload, faults: Vec::new() }
}

/// The plan of this recorded run with one slow step; `None` if the run has no such step.
pub(crate) fn with_slow_step(subject: &Subject, plan: &Plan, run: &RunResult, dice: &Dice) -> Option<Plan> {
    let (lease, uses_whole_lease) = (lease(subject), plan.workload.hold.min() > lease(subject));
    // The last holder has no rival.
    let nth = if uses_whole_lease { 0 } else { dice.between(0, 2) as usize };
    let (client, granted) = grants(run).nth(nth)?;
    let sendings = sendings(run, client);
    let (before, after) = sendings.split_at(sendings.partition_point(|at| *at < granted));
    let distance = dice.spread(1, NEAR) as usize;
    let has_later_call = !uses_whole_lease || plan.workload.extend_every.is_some();
    let is_in_acquire = !has_later_call || dice.one_in(3);
    let at = *if is_in_acquire {
        before.iter().rev().take(distance).next_back()
    } else {
        after.iter().take(distance).next_back()
    }?;

    // A step that is slow by over a lease is overtaken by rivals. A less slow one moves a deadline, or is overtaken by a retry.
    let is_overtaken = !(uses_whole_lease || is_in_acquire && dice.one_in(2));
    let by = if is_overtaken {
        dice.percent_of(lease, 105, 250)
    } else {
        percent(lease, dice.pick(&[14, 18, 23, 30, 45, 70]))
    };
    let direction = if uses_whole_lease && !dice.one_in(4) { Direction::To } else { Direction::From };
    let step = match direction {
        Direction::To => plan.network.latency.max().saturating_mul(2) + SERVICE_TIME,
        _ => plan.network.latency.max(),
    };
    // A client may repeat a step that takes long. Its copies are then slow too, or they get through.
    let hold = if !is_overtaken && dice.one_in(2) { step + by } else { step };
    let who = Target::Named(run.roster.process(client).to_owned());
    let begins = at.since(Instant::START).saturating_sub(Span::from_micros(1));
    let fault =
        |name: &str, begins, what| PlannedFault { name: name.to_owned(), place: Placement::At(begins), what };
    let mut faults = vec![fault("1", begins, Fault::Delay { who: who.clone(), by, direction, hold })];
    if uses_whole_lease && !is_in_acquire {
        // A later extension would hide a wrong deadline of this one.
        let cut = Fault::Partition {
            who,
            split: Split::Isolate,
            direction: Direction::Both,
            hold: percent(lease, 200),
        };
        faults.push(fault("2", begins + by + step.saturating_mul(4), cut));
    }
    Some(Plan { faults, ..plan.clone() })
}

fn lease(subject: &Subject) -> Span {
    subject.lease().unwrap_or(Span::from_secs(1))
}

/// The client and the time of each grant.
fn grants(run: &RunResult) -> impl Iterator<Item = (ProcessId, Instant)> {
    let all = run.history.iter().filter_map(|event| match event.kind {
        EventKind::Client(ClientEvent::BeliefStarted { tag, .. }) => {
            Some((run.roster.process_of(tag.owner), event.at))
        }
        _ => None,
    });
    all.filter(|(process, _)| run.roster.processes[process.index()].role == ProcessRole::Client)
}

/// The times at which a client sends requests to the lock's servers, or opens connections for them.
fn sendings(run: &RunResult, client: ProcessId) -> Vec<Instant> {
    let is_server = |process: ProcessId| run.roster.processes[process.index()].role == ProcessRole::Server;
    let mut times = Vec::from_iter(run.history.iter().filter_map(|event| {
        match event.kind {
            EventKind::Trace(TraceEvent::Sent { source, target, label }) => {
                (source == client && is_server(target) && !matches!(label, "close" | "shutdown"))
                    .then_some(event.at)
            }
            _ => None,
        }
    }));
    times.dedup();
    times
}
