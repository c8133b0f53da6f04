//! The results of a `fencepost try` that was split between machines, and the report of all of them together.

use super::facts::Tried;
use super::figures::WorkerFigures;
use super::words::runs_of;
use super::{TryFinding, TryReport};
use fencepost_sweep::{Exit, Partition};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Serialize, Deserialize)]
pub struct TryPart {
    /// The version of fencepost, which decides on the planned runs.
    pub version: String,
    /// The program and the options that affect the result, as in a try file.
    pub test: Map<String, Value>,
    pub partition: Partition,
    pub exit: Exit,
    pub report: TryReport,
    /// Whether the lock search of release 00210ff7 wrote this part. It planned other runs than the present search.
    #[serde(skip)]
    pub is_of_lock_search: bool,
}

impl TryPart {
    /// Migrates a part of release 00210ff7, which has `whole_setting` and `tried_counts` only inside its sentences.
    /// Its "pairs of faults" are no kind of run any more, and count only in `runs`.
    pub fn migrated(mut self) -> TryPart {
        let report = &mut self.report;
        if report.whole_setting.is_some() || !report.tried_counts.is_empty() {
            return self;
        }
        for (planned, is_of_lock_search) in [("runs", false), ("faults", true)] {
            let part = format!(", part {} of the {planned}", self.partition);
            if let Some((head, tail)) = report.setting.rsplit_once(&part) {
                report.whole_setting = Some(format!("{head}{tail}"));
                self.is_of_lock_search = is_of_lock_search;
            }
        }
        for text in &report.tried {
            let count = text.split(' ').next().and_then(|it| it.parse().ok()).unwrap_or(0);
            let kind = Tried::all().find(|kind| runs_of(*kind, count) == *text);
            report.tried_counts.extend(kind.map(|kind| (kind, count)));
        }
        self
    }
}

pub fn join(parts: &[TryPart]) -> TryReport {
    let reports = || parts.iter().map(|part| &part.report);
    let union = |list: fn(&TryReport) -> &Vec<String>| {
        reports().flat_map(list).cloned().collect::<BTreeSet<_>>().into_iter().collect()
    };
    let settings = reports().map(|report| report.whole_setting.as_ref().unwrap_or(&report.setting));
    let mut tried_counts = BTreeMap::new();
    for (kind, count) in reports().flat_map(|report| &report.tried_counts) {
        *tried_counts.entry(*kind).or_default() += count;
    }
    let mut unclear = by_part(parts, |report| report.unclear.clone());
    let searched = || parts.iter().filter(|part| part.report.whole_setting.is_some());
    if searched().any(|part| part.is_of_lock_search) && searched().any(|part| !part.is_of_lock_search) {
        unclear.push("the parts chose different searches, so runs are missing; run them again".to_owned());
    }
    let sentences = |text: fn(&TryReport) -> &Option<String>| {
        let all = by_part(parts, |report| text(report).iter().cloned().collect());
        (!all.is_empty()).then(|| all.join(" "))
    };
    let mut races = Vec::from_iter(reports().flat_map(|report| report.races.iter().cloned()));
    races.sort_by_key(|row| row.verdict);
    TryReport {
        command: parts[0].report.command.clone(),
        setting: settings.max_by_key(|it| it.len()).cloned().unwrap_or_default(),
        whole_setting: None,
        calm: reports().map(|report| report.calm.clone()).find(|calm| !calm.is_empty()).unwrap_or_default(),
        findings: findings(parts),
        tolerance: sentences(|report| &report.tolerance),
        advised: sentences(|report| &report.advised),
        tried: tried_counts.iter().map(|(kind, count)| runs_of(*kind, *count)).collect(),
        tried_counts,
        workers: reports().filter_map(|report| report.workers.clone()).reduce(WorkerFigures::join),
        untried: sentences(|report| &report.untried),
        unclear,
        is_complete: reports().all(|report| report.is_complete),
        masked: union(|report| &report.masked),
        roles: reports().map(|report| report.roles.clone()).max_by_key(Vec::len).unwrap_or_default(),
        runs: reports().map(|report| report.runs).sum(),
        contacts: union(|report| &report.contacts),
        files: union(|report| &report.files),
        races,
    }
}

/// Collects sentences. One that only some parts have begins with its part, because it may not hold for the whole.
fn by_part(parts: &[TryPart], sentences: impl Fn(&TryReport) -> Vec<String>) -> Vec<String> {
    let mut all = Vec::new();
    for part in parts {
        for sentence in sentences(&part.report) {
            if !parts.iter().all(|other| sentences(&other.report).contains(&sentence)) {
                all.push(format!("Part {}: {sentence}", part.partition));
            } else if !all.contains(&sentence) {
                all.push(sentence);
            }
        }
    }
    all
}

/// One finding for each cause. Damage comes first, and among it that which needs no fault.
fn findings(parts: &[TryPart]) -> Vec<TryFinding> {
    let mut all: Vec<(usize, &TryFinding)> =
        parts.iter().flat_map(|part| part.report.findings.iter().enumerate()).collect();
    all.sort_by_key(|(rank, it)| {
        (!it.is_harm, !it.is_accepted, it.faults.iter().any(|it| it != "none"), *rank)
    });
    let cause = |it: &TryFinding| {
        let name = it.names.first().and_then(|name| name.split(':').next());
        (name.unwrap_or(&it.what).to_owned(), it.is_harm, it.race.clone())
    };
    let mut joined: Vec<TryFinding> = Vec::new();
    for (_, finding) in all {
        match joined.iter_mut().find(|known| cause(known) == cause(finding)) {
            Some(known) => {
                let new =
                    Vec::from_iter(finding.names.iter().filter(|it| !known.names.contains(it)).cloned());
                known.names.extend(new);
            }
            None => joined.push(finding.clone()),
        }
    }
    joined
}
