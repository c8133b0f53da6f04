//! Describes each event of a run in one sentence that names its subject.

use super::StepKind::{self, Access as Operation, Detail, Event as Main, Fault};
use crate::replay::event_words::{belief_end, end_word, outcome_word, with_token};
use crate::replay::fault_text;
use crate::replay::focus::Focus;
use crate::replay::recorded_run::RecordedRun;
use crate::sentence;
use fencepost_model::{
    Access, BeliefEnd, Call, ClientEvent, Event, EventKind, LogChange, Outcome, ProcessId, ResourceEvent,
    Roster, ShownAs, Span, StoreEvent, TenureEvent, WorldEvent,
};

/// The kind of a step, its place and its sentence.
type Described = (StepKind, Option<ProcessId>, String);

/// Returns `None` for a message, and for an event that another one describes better.
pub(super) fn describe(run: &RecordedRun<'_>, focus: &Focus, event: &Event) -> Option<Described> {
    match &event.kind {
        EventKind::Client(it) => client(run.roster, focus, it),
        EventKind::Store(it) => store(run.roster, it),
        EventKind::Tenure(it) => tenure(run.roster, it),
        EventKind::Resource(it) => Some(resource(run.roster, it, focus.proof.remark(event))),
        EventKind::World(it) => world(run, it),
        EventKind::Trace(_) => None,
    }
}

fn by(roster: &Roster, kind: StepKind, process: ProcessId, predicate: &str) -> Option<Described> {
    Some((kind, Some(process), format!("{} {predicate}", roster.process(process))))
}

fn client(roster: &Roster, focus: &Focus, event: &ClientEvent) -> Option<Described> {
    let (kind, owner, predicate) = match *event {
        ClientEvent::Invoked { tag, call, lock } => {
            let verb = match call {
                Call::Acquire => "asks for",
                Call::Extend => "asks to extend",
                Call::Release => "asks to release",
                Call::Status => "asks who holds",
                Call::Enter => "asks again for",
                Call::Leave => "gives back one hold of",
            };
            (Detail, tag.owner, format!("{verb} {}", roster.lock(lock)))
        }
        ClientEvent::Returned { tag, outcome, .. } => {
            let answer = match outcome {
                Outcome::Refused { .. } => outcome_word(&outcome).trim_start_matches("is "),
                Outcome::Unknown => "unknown",
                _ => outcome_word(&outcome).trim_start_matches("told: "),
            };
            (Detail, tag.owner, format!("gets the result: {answer}"))
        }
        ClientEvent::BeliefStarted { tenure, tag, lock, token, .. } => {
            (Main, tag.owner, format!("holds {} as #{}{}", roster.lock(lock), tenure.0, with_token(token)))
        }
        ClientEvent::BeliefExtended { tenure, .. } => {
            (Detail, focus.owner_of(tenure)?, format!("has a new deadline for #{}", tenure.0))
        }
        ClientEvent::DeadlineReached { tenure } => {
            (Main, focus.owner_of(tenure)?, format!("reaches the deadline of #{}", tenure.0))
        }
        ClientEvent::BeliefEnded { tenure, why } => {
            let predicate = match why {
                BeliefEnd::Released => format!("releases #{}", tenure.0),
                BeliefEnd::Lost => format!("is told that it has lost #{}", tenure.0),
                _ => format!("no longer holds #{} ({})", tenure.0, belief_end(why)),
            };
            (Main, focus.owner_of(tenure)?, predicate)
        }
        ClientEvent::HeldBack { tag } => (Main, tag.owner, "skips a write".to_owned()),
        ClientEvent::Finished { owner, .. } => (Detail, owner, "is done".to_owned()),
        ClientEvent::Misbehaved { owner, ref finding } => {
            let text = format!("the lock's code {}", sentence::finding(finding));
            return Some((Fault, owner.map(|owner| roster.process_of(owner)), text));
        }
    };
    Some((kind, Some(roster.process_of(owner)), format!("{} {predicate}", roster.owner_label(owner))))
}

fn store(roster: &Roster, event: &StoreEvent) -> Option<Described> {
    let (kind, node, predicate) = match *event {
        StoreEvent::Row { .. } | StoreEvent::Answered { .. } => return None,
        StoreEvent::NodeUp { node, lost_rows: true } => (Main, node, "is up, and has lost data".to_owned()),
        StoreEvent::NodeUp { node, .. } => (Detail, node, "is up".to_owned()),
        StoreEvent::NodeDown { node } => (Detail, node, "is down".to_owned()),
        StoreEvent::Promoted { node } => (Main, node, "becomes the leader".to_owned()),
        StoreEvent::Demoted { node } => (Main, node, "steps down".to_owned()),
        StoreEvent::Log { node, change } => {
            let is_main = matches!(change, LogChange::Elected { .. } | LogChange::Installed { .. });
            (if is_main { Main } else { Detail }, node, crate::sentence::log_change(change, roster))
        }
        StoreEvent::Invariant { failure: None, .. } => return None,
        StoreEvent::Invariant { node, name, .. } => (Main, node, format!("breaks the invariant `{name}`")),
    };
    by(roster, kind, node, &predicate)
}

fn tenure(roster: &Roster, event: &TenureEvent) -> Option<Described> {
    let lease =
        |promised: Option<Span>| promised.map_or(String::new(), |it| format!(" for {}", it.in_seconds()));
    let (kind, node, predicate) = match *event {
        TenureEvent::Granted { tenure, node, tag, promised, token, .. } => {
            let (owner, lease, token) = (roster.owner_label(tag.owner), lease(promised), with_token(token));
            (Main, node, format!("grants #{} to {owner}{lease}{token}", tenure.0))
        }
        TenureEvent::Extended { tenure, node, promised } => {
            (Detail, node, format!("extends #{}{}", tenure.0, lease(promised)))
        }
        TenureEvent::Gone { tenure, node, reason } => {
            (Main, node, format!("drops #{}: {}", tenure.0, end_word(reason)))
        }
        TenureEvent::PromiseEnded { tenure, node } => {
            return Some((
                Main,
                Some(node),
                format!("the lease of #{} ends on {}", tenure.0, roster.process(node)),
            ));
        }
        TenureEvent::Waits { tag, node, .. } => {
            (Detail, node, format!("queues {}", roster.owner_label(tag.owner)))
        }
        TenureEvent::WaitsNoMore { tag, node, .. } => {
            (Detail, node, format!("takes {} off the queue", roster.owner_label(tag.owner)))
        }
    };
    by(roster, kind, node, &predicate)
}

fn resource(roster: &Roster, event: &ResourceEvent, remark: Option<&str>) -> Described {
    let ResourceEvent::Decided { tag, tenure, access, accepted, .. } = *event;
    let predicate = match access {
        _ if !accepted => format!("is refused a {}", access.word()),
        Access::Read { version } => format!("reads version {version}"),
        Access::Write { version, .. } | Access::Stage { version, .. } => format!("writes version {version}"),
        Access::Commit { version, .. } => format!("commits version {version}"),
        Access::Charge { job, .. } => format!("has job {job} done"),
    };
    let remark = remark.map_or(String::new(), |remark| format!(", {remark}"));
    let text = format!("{} (#{}) {predicate}{remark}", roster.owner_label(tag.owner), tenure.0);
    (Operation, roster.process_at(access.site()), text)
}

fn world(run: &RecordedRun<'_>, event: &WorldEvent) -> Option<Described> {
    let roster = run.roster;
    let on = |machine, predicate: &str| by(roster, Fault, run.process_on(machine)?, predicate);
    let of_owner = |kind, owner, predicate: &str| {
        Some((kind, Some(roster.process_of(owner)), format!("{} {predicate}", roster.owner_label(owner))))
    };
    match *event {
        WorldEvent::Fired { fault, ref struck, .. }
            if fault_text::has_line(&run.faults[fault.index()].what) =>
        {
            let text = fault_text::as_struck(&run.faults[fault.index()].what, struck, roster);
            let only = struck.processes.first().filter(|_| struck.processes.len() == 1);
            Some((Fault, only.copied(), format!("fault: {text}")))
        }
        WorldEvent::Healed { fault } if run.faults[fault.index()].what.facts().shown_as == ShownAs::Band => {
            Some((
                Fault,
                None,
                format!("fault is over: {}", fault_text::what(&run.faults[fault.index()].what)),
            ))
        }
        WorldEvent::Fired { .. } | WorldEvent::Healed { .. } | WorldEvent::Started { incarnation: 0, .. } => {
            None
        }
        WorldEvent::Paused { process } => by(roster, Fault, process, "is paused"),
        WorldEvent::Resumed { process } => by(roster, Fault, process, "resumes"),
        WorldEvent::Killed { process } => by(roster, Fault, process, "dies"),
        WorldEvent::Started { process, .. } => by(roster, Fault, process, "starts again"),
        WorldEvent::PowerLost { machine } => on(machine, "loses power"),
        WorldEvent::Suspended { machine } => on(machine, "is suspended"),
        WorldEvent::Woken { machine } => on(machine, "wakes up"),
        WorldEvent::Stepped { machine, by } => {
            on(machine, &format!("has its wall clock changed by {}", fault_text::signed(by)))
        }
        WorldEvent::RateChanged { machine, ppm } => {
            on(machine, &format!("has its clocks run at {ppm:+} ppm"))
        }
        WorldEvent::CalmTail => Some((Fault, None, "all faults end".to_owned())),
        WorldEvent::Probing { owner, lock } => {
            of_owner(Detail, owner, &format!("checks that {} can still be acquired", roster.lock(lock)))
        }
        WorldEvent::Hung { owner, background: true } => of_owner(Fault, owner, "hangs in the background"),
        WorldEvent::Hung { owner, .. } => of_owner(Fault, owner, "hangs"),
        WorldEvent::Continued { owner, .. } => of_owner(Fault, owner, "no longer hangs"),
    }
}
