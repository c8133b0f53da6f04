//! The data from which a run's diagrams and descriptions are made.

use super::headline::{most_severe, most_severe_of};
use crate::formatting::short_name;
use fencepost_model::{
    Event, EventKind, Instant, Judgement, MachineId, Plan, PlannedFault, ProcessId, ProcessRole, Roster,
    Site, Verdict, Violation, WorldEvent,
};
use fencepost_sweep::{FaultRole, Replayed, Story};
use std::collections::BTreeMap;

/// A run, or part of a history that was recorded elsewhere.
#[derive(Clone, Copy)]
pub(crate) struct RecordedRun<'a> {
    /// `None` for an imported history.
    pub plan: Option<&'a Plan>,
    pub faults: &'a [PlannedFault],
    /// The role of each fault; empty if they were not examined.
    pub fault_roles: &'a [FaultRole],
    pub roster: &'a Roster,
    pub judgement: &'a Judgement,
    pub history: &'a [Event],
    /// The harm that the run was asked for; `None` if it was named by its seed.
    pub story: Option<Story>,
    /// Extra texts for an imported history; `None` for a simulated run.
    pub imported: Option<ImportedTexts<'a>>,
}

/// For a history that was recorded outside the simulator: the texts that its diagram shows instead of times
/// and verdicts.
#[derive(Clone, Copy)]
pub(crate) struct ImportedTexts<'a> {
    /// The position of each event in its file.
    pub positions: &'a [String],
    /// Sentences to show below the diagram.
    pub captions: &'a [String],
}

impl<'a> RecordedRun<'a> {
    pub fn of(replayed: &'a Replayed) -> RecordedRun<'a> {
        let result = &replayed.result;
        RecordedRun {
            plan: Some(&replayed.plan),
            faults: &replayed.plan.faults,
            fault_roles: &replayed.fault_roles,
            roster: &result.roster,
            judgement: &result.judgement,
            history: &result.history,
            story: Story::of_case(&replayed.called),
            imported: None,
        }
    }

    /// The violation that pictures and steppers are about: the most severe one of the story, or else of the run.
    pub fn main_violation(self) -> Option<(&'static str, &'a Violation)> {
        let of_story = self.story.and_then(|story| most_severe_of(self.judgement, |it| story.is_about(it)));
        of_story.or_else(|| most_severe(self.judgement))
    }

    /// All violations, each with the name of its property.
    pub fn violations(self) -> impl Iterator<Item = (&'static str, &'a Violation)> {
        let reports = self.judgement.properties.iter();
        reports.flat_map(|report| report.verdict.violations().iter().map(|it| (report.property, it)))
    }

    /// The properties that could not be judged, each with the reason in words.
    pub fn unclear(self) -> impl Iterator<Item = (String, String)> {
        let reports = &self.judgement.properties;
        reports.iter().enumerate().filter_map(move |(index, report)| match &report.verdict {
            Verdict::Unclear(why) if reports[..index].iter().all(|it| it.verdict != report.verdict) => {
                Some((self.judged(&report.verdict), crate::sentence::why(why)))
            }
            _ => None,
        })
    }

    /// The names of the properties with this verdict, separated by commas.
    pub fn judged(self, verdict: &Verdict) -> String {
        let reports = self.judgement.properties.iter().filter(|report| report.verdict == *verdict);
        reports.map(|report| report.property).collect::<Vec<_>>().join(", ")
    }

    /// Whether `wanted` happened at the same instant as the event with this index.
    pub fn coincides(&self, index: usize, wanted: WorldEvent) -> bool {
        let (at, wanted) = (self.history[index].at, EventKind::World(wanted));
        let before = self.history[..index].iter().rev().take_while(|event| event.at == at);
        let after = self.history[index..].iter().take_while(|event| event.at == at);
        before.chain(after).any(|event| event.kind == wanted)
    }

    /// The time of the next event that matches one of `wanted`, searching the history from `index` onwards.
    pub fn next_time_of(&self, index: usize, wanted: &[WorldEvent]) -> Option<Instant> {
        let is_wanted = |event: &&Event| matches!(&event.kind, EventKind::World(it) if wanted.contains(it));
        self.history[index..].iter().find(is_wanted).map(|event| event.at)
    }

    pub fn process_on(&self, machine: MachineId) -> Option<ProcessId> {
        let on = self.roster.processes.iter().position(|process| process.machine == machine);
        on.map(|index| ProcessId(index as u32))
    }

    pub fn process_named(&self, name: &str) -> Option<ProcessId> {
        let index = self.roster.processes.iter().position(|process| &*process.name == name)?;
        Some(ProcessId(index as u32))
    }

    pub fn has_several_servers(&self) -> bool {
        self.roster.processes.iter().filter(|process| process.role == ProcessRole::Server).count() > 1
    }

    /// The text for the time column of an event.
    pub fn stamp(&self, index: usize) -> String {
        match self.imported {
            Some(imported) => imported.positions.get(index).cloned().unwrap_or_default(),
            None => self.history[index].at.in_seconds(),
        }
    }
}

/// The heading of the servers' lane: the name of the server, or `service` if there are several.
pub(crate) fn service_name(roster: &Roster) -> String {
    let mut servers = roster.processes.iter().filter(|process| process.role == ProcessRole::Server);
    match (servers.next(), servers.next()) {
        (Some(only), None) => only.name.to_string(),
        _ => "service".to_owned(),
    }
}

/// The heading of the lane of the resource.
pub(crate) fn resource_name(roster: &Roster) -> &'static str {
    if roster.process_at(Site::Provider).is_some() { "resource, provider" } else { Site::Resource.name() }
}

/// The short names of the violated properties, keyed by the number of the event that violates them.
pub(crate) fn violations_by_event(run: &RecordedRun<'_>) -> BTreeMap<u64, Vec<&'static str>> {
    let mut flags: BTreeMap<u64, Vec<&'static str>> = BTreeMap::new();
    for (property, violation) in run.violations() {
        let names = flags.entry(violation.event).or_default();
        if !names.contains(&short_name(property)) {
            names.push(short_name(property));
        }
    }
    flags
}
