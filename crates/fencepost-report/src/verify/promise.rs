//! A broken promise in words, so that it can be stored and shown without the lock.

use crate::formatting::{in_words, list};
use crate::page::format::counted;
use crate::replay::{ReplayOptions, StepLimits, account_and_diagram, described, story_in_a_page};
use crate::{sentence, shrunk};
use fencepost_model::property_name::{WELL_BEHAVED, is_added, plain_description};
use fencepost_model::{CallerFlaw, Plan, Span, Verdict};
use fencepost_verify::{BrokenPromise, FindingCause};
use serde::{Deserialize, Serialize};

/// Longer lists of faults are cut off. They occur only in runs that were not shrunk.
const MAX_FAULTS: usize = 6;
/// Messages and syncs up to this time are not worth a mention.
pub(super) const ORDINARY_TIME: Span = Span::from_millis(20);

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct PromiseReport {
    pub property: String,
    /// Empty in results of format 1.
    #[serde(default)]
    pub cause: FindingCause,
    /// The other promises that the same run breaks.
    pub also: Vec<String>,
    pub sentence: String,
    /// The use and the faults of the smallest run.
    pub needs: Vec<String>,
    pub story: String,
    /// The story as a part of a page.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub picture: String,
    /// The text of the file that repeats the run: a scenario, or else a plan in JSON.
    pub regression: String,
    /// The path of that file; `None` if it was not written.
    pub kept: Option<String>,
    /// Whether shrinking was interrupted.
    pub can_shrink: bool,
}

impl PromiseReport {
    pub(super) fn of(broken: &BrokenPromise) -> PromiseReport {
        let BrokenPromise { property, violation, run, .. } = broken;
        // A story is about the worst violation, which may be a late result of one among the servers.
        let run = &mut run.clone();
        if is_added(property) || *property == WELL_BEHAVED {
            run.result.judgement.properties.retain(|it| it.property == *property);
        }
        if !broken.cause.name.is_empty() {
            // The story of a real run is about this finding, and leaves out the others.
            for report in run.result.judgement.properties.iter_mut().filter(|it| it.verdict.is_violated()) {
                report.verdict = if report.property == *property {
                    Verdict::Violated(vec![violation.clone()])
                } else {
                    Verdict::NotOffered
                };
            }
        }
        let has_story = !run.result.history.is_empty();
        let story =
            if has_story { account_and_diagram(run, &ReplayOptions::default()) } else { String::new() };
        let scenario = broken.shrunk.as_ref().map(shrunk::regression_file).or(broken.text.clone());
        PromiseReport {
            property: (*property).to_owned(),
            cause: broken.cause.clone(),
            also: broken.also.iter().map(|it| (*it).to_owned()).collect(),
            sentence: sentence::violation(property, violation, &run.result.roster),
            needs: needs(&run.plan, !broken.cause.name.is_empty()),
            story: anstream::adapter::strip_str(&story).to_string(),
            picture: if has_story { story_in_a_page(run, StepLimits::PROMISE) } else { String::new() },
            regression: scenario.unwrap_or_else(|| serde_json::json!(run.plan).to_string()),
            kept: None,
            can_shrink: broken.shrunk.as_ref().is_some_and(|it| it.stopped),
        }
    }

    pub(super) fn title(&self) -> String {
        let flaw = CallerFlaw::ALL.iter().find(|(_, word, _)| self.cause.name.starts_with(word));
        match flaw.map_or(plain_description(&self.property), |(.., meaning)| meaning) {
            own if own == self.property => format!("its own invariant ({own})"),
            plain => format!("{plain} ({})", self.property),
        }
    }

    pub(super) fn breaks(&self, property: &String) -> bool {
        self.property == *property || self.also.contains(property)
    }

    /// Whether the other finding adds nothing to this one.
    pub(super) fn covers(&self, other: &PromiseReport) -> bool {
        if !self.cause.name.is_empty() {
            return self.cause.name == other.cause.name;
        }
        let is_alike = self.property != other.property || self.cause.symptom == other.cause.symptom;
        self.breaks(&other.property) && is_alike && self.cause.has_faults_like(&other.cause)
    }

    /// The command to type next; `None` if the run has no file.
    pub(super) fn next(&self) -> Option<String> {
        let command = if self.can_shrink { "shrink" } else { "replay" };
        Some(format!("fencepost {command} {}", fencepost_model::shell::quoted(self.kept.as_ref()?)))
    }

    /// The name of a real system's finding, and how to accept it.
    pub(super) fn named_cause(&self) -> Option<String> {
        let name = Some(&self.cause.name).filter(|it| !it.is_empty())?;
        Some(format!(
            "{name}; if you can live with it, add `accept.\"{name}\" = \"your reason\"` to the system file"
        ))
    }

    pub(super) fn summary(&self) -> String {
        let cause = self.named_cause().map(|it| format!("Cause: {it}\n")).unwrap_or_default();
        format!("{}\n{cause}Needs: {}\n", self.sentence, self.needs.join("; "))
    }
}

fn needs(plan: &Plan, is_real: bool) -> Vec<String> {
    let Plan { workload, clients, faults, .. } = plan;
    let owners = clients.first().map_or(1, |client| client.owners.len());
    let slow = |what: &str, time: Span| {
        (time > ORDINARY_TIME).then(|| format!("{what} of up to {}", in_words(time)))
    };
    let latency = plan.network.latency.max();
    let usage = [
        Some(counted(clients.len() as u64, "client")),
        (owners > 1).then(|| format!("{owners} owners in a process")),
        Some(format!("work of up to {}", in_words(workload.hold.max()))),
        (workload.locks.len() > 1).then(|| format!("the locks {}", workload.locks.join(", "))),
        workload.extend_every.map(|time| format!("an extension every {}", in_words(time))),
        workload.has_readers().then(|| "readers".to_owned()),
        (workload.ask_status > 0).then(|| "status requests".to_owned()),
        (!workload.obeys_deadline).then(|| "owners that ignore their deadline".to_owned()),
        // A library can have a time-out that even a usual latency exceeds.
        slow("a latency", latency).or_else(|| {
            (is_real && faults.is_empty()).then(|| format!("a latency of up to {}", in_words(latency)))
        }),
        slow("disk syncs", plan.disk.sync.max()),
        faults.is_empty().then(|| "no fault".to_owned()),
    ];
    let mut all: Vec<String> = faults.iter().take(MAX_FAULTS).map(described).collect();
    all.extend(
        (faults.len() > MAX_FAULTS).then(|| counted((faults.len() - MAX_FAULTS) as u64, "more fault")),
    );
    all.push(list(usage.into_iter().flatten()));
    all
}
