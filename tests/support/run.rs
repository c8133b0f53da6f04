//! The result of a run, as lines of text.

use super::script::line_of;
use fencepost_model::{
    ClientEvent, Event, EventKind, Evidence, FaultId, Finding, Instant, OpTag, Outcome, OwnerId, Roster,
    RowChange, StoreEvent, TenureEvent, TraceEvent, Verdict, Violation, WorldEvent, property_name,
};
use fencepost_sim::{FaultOutcome, RunResult};

/// A finished run, with a timestamped line of text for each event and each message that a test script logged.
pub struct Run {
    pub result: RunResult,
    lines: Vec<(Instant, String)>,
}

impl Run {
    pub fn new(result: RunResult, logged: &[String]) -> Run {
        let line = |event: &Event| Some((event.at, describe(event, &result.roster, logged)?));
        let lines = result.history.iter().filter_map(line).collect();
        Run { result, lines }
    }

    /// The lines that begin with one of these texts, such as `4ms c1: answered hello`.
    pub fn lines(&self, beginnings: &[&str]) -> Vec<String> {
        let wanted = |text: &str| beginnings.iter().any(|beginning| text.starts_with(beginning));
        let lines = self.lines.iter().filter(|(_, text)| wanted(text));
        lines.map(|(at, text)| format!("{at} {text}")).collect()
    }

    /// The times of all lines with exactly this text.
    pub fn times_of(&self, text: &str) -> Vec<Instant> {
        self.lines.iter().filter(|(_, line)| line == text).map(|(at, _)| *at).collect()
    }

    /// The time of the first line with exactly this text. Panics if there is none.
    pub fn first_time_of(&self, text: &str) -> Instant {
        *self.times_of(text).first().unwrap_or_else(|| panic!("no line is `{text}`"))
    }

    /// The time of the only line with exactly this text. Panics unless there is exactly one.
    pub fn time_of(&self, text: &str) -> Instant {
        match self.times_of(text)[..] {
            [at] => at,
            ref times => panic!("`{text}` should occur once, but occurs at {times:?}"),
        }
    }

    /// The index of the line with exactly this text in the run's history. Panics unless there is exactly one.
    pub fn position_of(&self, text: &str) -> usize {
        self.time_of(text);
        self.lines.iter().position(|(_, line)| line == text).expect("`time_of` found the line")
    }

    /// Applies `of` to every event, and returns the `Some` results with their times.
    pub fn select_events<T>(&self, of: impl Fn(&EventKind) -> Option<T>) -> Vec<(Instant, T)> {
        let events = self.result.history.iter();
        events.filter_map(|event| Some((event.at, of(&event.kind)?))).collect()
    }

    pub fn has_line(&self, text: &str) -> bool {
        !self.times_of(text).is_empty()
    }

    /// The verdict on a property. Panics if it was not judged.
    pub fn verdict(&self, property: &str) -> &Verdict {
        let verdict = self.result.judgement.of(property);
        verdict.unwrap_or_else(|| panic!("`{property}` was not judged"))
    }

    pub fn violations(&self, property: &str) -> &[Violation] {
        self.verdict(property).violations()
    }

    /// Panics if a property is violated or unclear.
    pub fn assert_all_hold(&self) {
        for report in &self.result.judgement.properties {
            let fine = matches!(report.verdict, Verdict::Holds | Verdict::NotOffered);
            assert!(fine, "{}: {:#?}", report.property, report.verdict);
        }
    }

    /// Every reported misbehaviour, with the name of its owner if there is one.
    pub fn findings(&self) -> Vec<(Option<String>, Finding)> {
        let finding = |event: &Event| match &event.kind {
            EventKind::Client(ClientEvent::Misbehaved { owner, finding }) => {
                Some((owner.map(|owner| self.result.roster.owner(owner).to_owned()), finding.clone()))
            }
            _ => None,
        };
        self.result.history.iter().filter_map(finding).collect()
    }

    /// The first misbehaviour that `well-behaved` reports.
    pub fn misbehaviour(&self) -> Option<(Option<OwnerId>, Finding)> {
        match &self.violations(property_name::WELL_BEHAVED).first()?.evidence {
            Evidence::Misbehaviour { owner, finding } => Some((*owner, finding.clone())),
            other => panic!("unexpected evidence:  {other:?}"),
        }
    }

    /// The time at which a fault first fired; `None` if it did not.
    pub fn fired_at(&self, fault: usize) -> Option<Instant> {
        match &self.result.fault_outcomes[fault] {
            FaultOutcome::Fired { at, .. } => Some(*at),
            FaultOutcome::NotFired | FaultOutcome::NotOffered => None,
        }
    }

    /// The times of sending and delivery of each message of this kind.
    pub fn message_times(&self, kind: &str) -> Vec<(Instant, Instant)> {
        let delivery = |event: &Event| match &event.kind {
            EventKind::Trace(TraceEvent::Delivered { label, sent, .. }) if *label == kind => {
                Some((*sent, event.at))
            }
            _ => None,
        };
        self.result.history.iter().filter_map(delivery).collect()
    }
}

/// Prints the run's history if the test is failing, so that assertions need not include it.
impl Drop for Run {
    fn drop(&mut self) {
        if std::thread::panicking() {
            println!("{}\n", self.lines(&[""]).join("\n"));
        }
    }
}

/// Formats an event as a line of text; `None` if it is not shown.
fn describe(event: &Event, roster: &Roster, logged: &[String]) -> Option<String> {
    let owner_of = |tag: &OpTag| roster.owner(tag.owner);
    Some(match &event.kind {
        EventKind::Client(event) => return describe_client(event, roster, logged),
        EventKind::Store(StoreEvent::Row { node, key, change, primary, .. }) => {
            let change = match change {
                RowChange::Attempted => key.to_string(),
                RowChange::Created { .. } => format!("{key} created"),
                RowChange::Changed { .. } => format!("{key} changed"),
                RowChange::Removed { reason } => format!("{key} removed: {reason:?}"),
            };
            if *primary { change } else { format!("{} copies {change}", roster.process(*node)) }
        }
        EventKind::Store(StoreEvent::Promoted { node }) => format!("{} is promoted", roster.process(*node)),
        EventKind::Store(StoreEvent::Demoted { node }) => format!("{} is demoted", roster.process(*node)),
        EventKind::Tenure(event) => match event {
            TenureEvent::Granted { tenure, tag, .. } => {
                format!("grant {} to {}", tenure.0, owner_of(tag))
            }
            TenureEvent::Extended { tenure, .. } => format!("grant {} extended", tenure.0),
            TenureEvent::Gone { tenure, reason, .. } => format!("grant {} gone: {reason:?}", tenure.0),
            TenureEvent::PromiseEnded { tenure, .. } => format!("grant {} ran out", tenure.0),
            TenureEvent::Waits { tag, .. } => format!("{} waits", owner_of(tag)),
            TenureEvent::WaitsNoMore { tag, .. } => format!("{} waits no more", owner_of(tag)),
        },
        EventKind::World(event) => describe_world(event, roster)?,
        _ => return None,
    })
}

fn describe_client(event: &ClientEvent, roster: &Roster, logged: &[String]) -> Option<String> {
    Some(match event {
        ClientEvent::HeldBack { tag } => logged[line_of(tag)?].clone(),
        ClientEvent::Invoked { tag, call, .. } => {
            format!("{} calls {}", roster.owner(tag.owner), format!("{call:?}").to_lowercase())
        }
        ClientEvent::Returned { tag, call, outcome, .. } => {
            let outcome = match outcome {
                Outcome::Granted { .. } => "granted".to_owned(),
                Outcome::Extended { .. } => "extended".to_owned(),
                Outcome::Counted { holds } => format!("taken {holds} times"),
                other => format!("{other:?}"),
            };
            format!("{} {}: {outcome}", roster.owner(tag.owner), format!("{call:?}").to_lowercase())
        }
        ClientEvent::BeliefStarted { tenure, tag, .. } => {
            format!("belief {} of {}", tenure.0, roster.owner(tag.owner))
        }
        ClientEvent::BeliefEnded { tenure, why } => format!("belief {} ended: {why:?}", tenure.0),
        ClientEvent::DeadlineReached { tenure } => format!("deadline of {}", tenure.0),
        ClientEvent::BeliefExtended { tenure, .. } => format!("belief {} extended", tenure.0),
        ClientEvent::Finished { .. } | ClientEvent::Misbehaved { .. } => return None,
    })
}

fn describe_world(event: &WorldEvent, roster: &Roster) -> Option<String> {
    let fault_of = |fault: &FaultId| format!("fault {}", fault.0 + 1);
    Some(match event {
        WorldEvent::Fired { fault, target, .. } => format!("{} at {target}", fault_of(fault)),
        WorldEvent::Healed { fault } => format!("{} over", fault_of(fault)),
        WorldEvent::Paused { process } => format!("{} stops", roster.process(*process)),
        WorldEvent::Resumed { process } => format!("{} goes on", roster.process(*process)),
        WorldEvent::Killed { process } => format!("{} dies", roster.process(*process)),
        WorldEvent::Started { process, incarnation } => {
            format!("{} starts, life {incarnation}", roster.process(*process))
        }
        WorldEvent::Suspended { machine } => format!("{} sleeps", roster.machine(*machine)),
        WorldEvent::Woken { machine } => format!("{} wakes", roster.machine(*machine)),
        WorldEvent::CalmTail => "calm tail".to_owned(),
        _ => return None,
    })
}
