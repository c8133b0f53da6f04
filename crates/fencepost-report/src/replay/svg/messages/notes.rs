//! Labels and bars on each process's timeline in the message diagram: grants, lock holding, operations and
//! pauses.

use crate::replay::event_words::{belief_end, end_word};
use crate::replay::fault_text;
use crate::replay::focus::Focus;
use crate::replay::recorded_run::{RecordedRun, violations_by_event};
use fencepost_model::{
    Access, ClientEvent, Event, EventKind, Instant, ProcessId, ResourceEvent, TenureEvent, WorldEvent,
};

/// A label on the line of a process.
pub(super) struct Note {
    pub at: Instant,
    pub process: ProcessId,
    pub text: String,
    /// Short names of the properties violated here.
    pub flags: Vec<&'static str>,
}

/// A bar on a process's timeline: a period in which it thinks it holds the lock, or does not run.
pub(super) struct Bar {
    pub process: ProcessId,
    pub from: Instant,
    /// The end of the bar; `None` if it lasts until the end of the run.
    pub until: Option<Instant>,
    pub is_belief: bool,
}

pub(super) fn notes(run: &RecordedRun<'_>, focus: &Focus) -> Vec<Note> {
    let flags = violations_by_event(run);
    let note = |event: &Event| {
        let (process, text) = words(run, focus, &event.kind)?;
        let flags = flags.get(&event.n).cloned().unwrap_or_default();
        Some(Note { at: event.at, process, text, flags })
    };
    let shown = run.history.iter().filter(|event| focus.follows(event) && focus.is_in_window(event));
    shown.filter_map(note).collect()
}

fn words(run: &RecordedRun<'_>, focus: &Focus, kind: &EventKind) -> Option<(ProcessId, String)> {
    match kind {
        EventKind::Tenure(TenureEvent::Granted { tenure, node, .. }) => {
            Some((*node, format!("grants #{}", tenure.0)))
        }
        EventKind::Tenure(TenureEvent::PromiseEnded { tenure, node }) => {
            Some((*node, format!("lease of #{} ends", tenure.0)))
        }
        EventKind::Tenure(TenureEvent::Gone { tenure, node, reason }) => {
            Some((*node, format!("#{} {}", tenure.0, end_word(*reason))))
        }
        EventKind::Client(ClientEvent::BeliefStarted { tenure, tag, .. }) => {
            Some((run.roster.process_of(tag.owner), format!("holds #{}", tenure.0)))
        }
        EventKind::Client(ClientEvent::BeliefEnded { tenure, why }) => {
            let owner = focus.owner_of(*tenure)?;
            Some((run.roster.process_of(owner), belief_end(*why).to_owned()))
        }
        EventKind::Resource(ResourceEvent::Decided { tenure, access, accepted, .. }) => {
            let answer = match access {
                Access::Commit { .. } => "done",
                _ if *accepted => "taken",
                _ => "refused",
            };
            let verb = access.word();
            let resource = run.roster.process_at(access.site())?;
            Some((resource, format!("{verb} #{} {answer}", tenure.0)))
        }
        EventKind::World(WorldEvent::Paused { process }) => Some((*process, "is paused".to_owned())),
        EventKind::World(WorldEvent::Resumed { process }) => Some((*process, "resumes".to_owned())),
        EventKind::World(WorldEvent::Killed { process }) => Some((*process, "dies".to_owned())),
        EventKind::World(WorldEvent::Started { process, incarnation }) if *incarnation > 0 => {
            Some((*process, "starts again".to_owned()))
        }
        EventKind::World(WorldEvent::Stepped { machine, by }) => {
            Some((run.process_on(*machine)?, format!("clock {}", fault_text::signed(*by))))
        }
        _ => None,
    }
}

/// Returns the bars for beliefs, pauses and dead processes.
pub(super) fn bars(run: &RecordedRun<'_>, focus: &Focus) -> Vec<Bar> {
    let beliefs = focus.timeline.beliefs.iter().filter(|belief| focus.tenures.contains(&belief.tenure));
    let beliefs: Vec<_> = beliefs.collect();
    let bar = |(index, event): (usize, &Event)| {
        if let EventKind::World(WorldEvent::Paused { process } | WorldEvent::Killed { process }) = event.kind
        {
            let until = runs_again(run, process, event.at);
            return Some(Bar { process, from: event.at, until, is_belief: false });
        }
        let belief = beliefs.iter().find(|belief| belief.from == index)?;
        let until = belief.until.map(|until| run.history[until].at);
        Some(Bar { process: run.roster.process_of(belief.owner), from: event.at, until, is_belief: true })
    };
    run.history.iter().enumerate().filter_map(bar).collect()
}

fn runs_again(run: &RecordedRun<'_>, stopped: ProcessId, since: Instant) -> Option<Instant> {
    run.history.iter().find_map(|event| match event.kind {
        EventKind::World(WorldEvent::Resumed { process } | WorldEvent::Started { process, .. }) => {
            (process == stopped && event.at >= since).then_some(event.at)
        }
        _ => None,
    })
}
