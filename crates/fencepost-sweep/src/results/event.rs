//! The events that a sweep reports: one stream for the table, JSON Lines and the progress bar.
//!
//! Only [`RunEvent::Progress`] depends on the number of threads.

use crate::results::expectation::PropertyExpectation;
use crate::results::figures::{Required, is_stall};
use crate::{
    ConditionResult, Exit, Partition, PropertyResult, PropertyTally, RowStatus, RunCounts, Seeds, Shortfall,
};
use fencepost_model::{CaseId, Span, UnusedValue};
use fencepost_scenario::{FigureFloors, Scenario, Variant};
use fencepost_sim::Runtime;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The version of the serialised form of [`RunEvent`].
pub const EVENT_FORMAT: u32 = 1;

#[derive(Clone, Debug, Serialize)]
#[serde(tag = "event", rename_all = "kebab-case")]
pub enum RunEvent {
    Started(Started),
    /// The number of finished runs, and the total. This is the only event that depends on the speed of the
    /// machine.
    Progress {
        done: u64,
        of: u64,
    },
    /// All runs of one scenario variant are done. These events arrive in the order of the selection.
    Row(Box<Row>),
    /// The determinism check failed: a run gave a different digest (hash of its events) when it was repeated.
    NotRepeated(NotRepeated),
    Finished(Summary),
}

/// The size and the options of a sweep, reported before its first run.
#[derive(Clone, Debug, Serialize)]
pub struct Started {
    /// The value of [`EVENT_FORMAT`].
    pub format: u32,
    pub version: &'static str,
    pub runtime: Runtime,
    pub scenarios: u64,
    /// The number of variants in all scenarios together.
    pub rows: u64,
    pub runs: u64,
    /// The requested seeds; `None` to use each scenario's own number of seeds.
    pub seeds: Option<Seeds>,
    /// The part of a split sweep that this machine runs; `None` if the sweep is not split.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub partition: Option<Partition>,
    /// The lengths of the longest scenario id and the longest variant name. They set the column widths of a
    /// table that is printed before all rows are known.
    pub widths: (usize, usize),
}

/// The results of one scenario and variant.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    pub scenario: String,
    pub variant: String,
    pub lock: String,
    /// The names of the bugs that were switched on deliberately, including a deliberately flawed gate.
    pub defects: Vec<String>,
    pub path: String,
    /// The scenario's name on the command line: its id, or its path if it cannot be found by id.
    pub called: String,
    #[serde(with = "crate::hex")]
    pub scenario_digest: u64,
    pub seeds: Seeds,
    /// The number of seeds that the scenario declares.
    pub declared: u64,
    /// The number of requested seeds that this machine has to run, if the sweep is split between machines.
    #[serde(skip)]
    pub here: u64,
    /// The part of a split sweep that this machine ran; `None` if the sweep was not split.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub partition: Option<Partition>,
    /// The worst status among the properties and `sometimes` conditions of this variant.
    pub status: RowStatus,
    /// How each property compares with its expectation, in the order of `tally.properties`.
    pub opinions: Vec<PropertyResult>,
    /// Whether each of the scenario's `sometimes` conditions occurred, in file order.
    pub sights: Vec<(String, ConditionResult)>,
    /// The values of the file that these runs did not use as given. One that matters makes the status unclear.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unused: Vec<UnusedValue>,
    #[serde(skip)]
    pub floors: FigureFloors,
    /// The floors that these runs break, or that none of them finished a job.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub shortfalls: Vec<Shortfall>,
    pub tally: RunCounts,
}

/// A non-deterministic run: repeating it gave a different digest (hash of its events).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NotRepeated {
    pub case: CaseId,
    #[serde(with = "crate::hex")]
    pub first: u64,
    /// The hash of the repeated run's events; `None` if fencepost itself panicked in that run.
    #[serde(serialize_with = "hex_if_any", deserialize_with = "any_hex")]
    pub again: Option<u64>,
}

/// The totals of a sweep.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Summary {
    pub runs: u64,
    pub virtual_time: Span,
    pub as_expected: u64,
    /// The number of scenario variants whose result depends on seeds that were not run.
    pub deferred: u64,
    pub unclear: u64,
    pub unexpected: u64,
    /// The number of scenario variants in which fencepost itself panicked.
    pub crashed: u64,
    pub repeated: u64,
    /// The number of runs that failed the determinism check, because repeating them gave different events.
    pub not_repeated: u64,
    pub stopped: bool,
    pub exit: Exit,
}

impl Row {
    /// Builds the result row of one scenario variant, by comparing the verdicts of its runs with what the
    /// scenario expects.
    pub(crate) fn judge(
        scenario: &Scenario,
        variant: &Variant,
        called: &str,
        seeds: Seeds,
        mut tally: RunCounts,
    ) -> Row {
        tally.sort();
        let ran_all = tally.runs == seeds.count();
        let (expect, complete) = (&scenario.expect, ran_all && seeds.cover(scenario.seeds));
        let allows_bug = expect.allows_bug_of(variant);
        let opinion = |property: &PropertyTally| {
            let may = expect.may_violate(&variant.name, property.property);
            let planted = expect.excuses_planted(variant, property.property);
            let must = expect.must_violate(&variant.name, property.property);
            let unasked = expect.unasked_of(variant).contains(&property.property);
            PropertyResult::of(
                property.counts(tally.runs),
                PropertyExpectation { may, must, unasked, planted, allows_bug, complete },
            )
        };
        let opinions: Vec<PropertyResult> = tally.properties.iter().map(opinion).collect();
        let sights: Vec<_> =
            expect.sometimes.iter().map(|it| (it.clone(), tally.sight(it, complete))).collect();
        let floors = scenario.floors.of(&variant.name);
        let needs_job = scenario.needs_finished_job(&variant.name);
        let is_stalled = tally.properties.iter().any(|it| it.broken > 0 && is_stall(it.property));
        let required = Required { floors: &floors, needs_job, is_complete: complete };
        let shortfalls = tally.figures.shortfalls(&required, tally.runs, is_stalled);
        let parts = of_checks(&opinions, &sights, variant).chain(shortfalls.iter().map(|it| it.status));
        let status = RowStatus::of(parts, tally.crashes, ran_all);
        let mut unused = variant.unused.clone();
        if tally.runs > 0 {
            let is_used =
                |place| tally.fired.contains(&place) || !scenario.is_fault_for(place, &variant.name);
            unused.extend(scenario.unused_in_runs(&is_used, tally.syncs > 0));
        }
        Row {
            scenario: scenario.id.clone(),
            variant: variant.name.clone(),
            lock: variant.descriptor.name.to_owned(),
            defects: planted_defects(variant),
            path: scenario.path.clone(),
            called: called.to_owned(),
            scenario_digest: scenario.digest,
            seeds,
            declared: scenario.seeds,
            here: seeds.count(),
            partition: None,
            status,
            opinions,
            sights,
            unused,
            floors,
            shortfalls,
            tally,
        }
    }

    /// The status of one replayed run. Floors and finished jobs are about all runs of a variant, so they do not count.
    pub(crate) fn status_of_replay(&self, variant: &Variant) -> RowStatus {
        RowStatus::of(of_checks(&self.opinions, &self.sights, variant), self.tally.crashes, true)
    }

    pub fn properties(&self) -> impl Iterator<Item = (&PropertyTally, PropertyResult)> {
        self.tally.properties.iter().zip(self.opinions.iter().copied())
    }

    /// The number of runs that were not made, because the sweep was stopped.
    pub fn missing(&self) -> u64 {
        let RunCounts { runs, crashes, lost, .. } = self.tally;
        if lost.is_some() { 0 } else { self.here.saturating_sub(runs + crashes) }
    }

    /// The case id for a seed, as users type it: `scenario/variant@seed`.
    pub fn typed(&self, seed: u64) -> String {
        format!("{}/{}@{seed}", self.called, self.variant)
    }

    pub fn case(&self, seed: u64) -> CaseId {
        CaseId { scenario: self.scenario.clone(), variant: self.variant.clone(), seed }
    }
}

/// The status of each property, each condition, and the values that the lock has not used.
fn of_checks(
    opinions: &[PropertyResult],
    sights: &[(String, ConditionResult)],
    variant: &Variant,
) -> impl Iterator<Item = RowStatus> {
    let parts = opinions.iter().map(|it| it.status()).chain(sights.iter().map(|(_, it)| it.status()));
    parts.chain(RowStatus::of_unused(&variant.unused))
}

impl Summary {
    pub(crate) fn add(&mut self, row: &Row) {
        self.count(row.status, row.tally.runs, row.tally.virtual_time);
    }

    pub(crate) fn count(&mut self, status: RowStatus, runs: u64, virtual_time: Span) {
        self.runs += runs;
        self.virtual_time += virtual_time;
        let count = match status {
            RowStatus::Ok => &mut self.as_expected,
            RowStatus::Deferred => &mut self.deferred,
            RowStatus::Unclear => &mut self.unclear,
            RowStatus::Unexpected => &mut self.unexpected,
            RowStatus::Crashed => &mut self.crashed,
        };
        *count += 1;
        self.exit = self.exit.worst(status.exit());
    }

    /// Completes the summary with the results of the determinism checks, and whether the sweep was stopped
    /// early.
    pub(crate) fn close(&mut self, repeated: u64, not_repeated: u64, stopped: bool) {
        (self.repeated, self.not_repeated, self.stopped) = (repeated, not_repeated, stopped);
        if not_repeated > 0 {
            self.exit = self.exit.worst(Exit::NotRepeated);
        }
        if stopped {
            self.exit = self.exit.worst(Exit::Stopped);
        }
    }
}

/// Lists the variant's planted defects, including deliberately flawed gates at the resource or the provider.
pub(crate) fn planted_defects(variant: &Variant) -> Vec<String> {
    let gates = [("gate", Some(variant.gate)), ("provider", variant.provider)];
    let flawed = gates.into_iter().filter_map(|(kind, gate)| {
        gate.filter(|gate| gate.is_flawed()).map(|gate| format!("{kind} {}", gate.word()))
    });
    variant.defects.iter().cloned().chain(flawed).collect()
}

fn hex_if_any<S: Serializer>(digest: &Option<u64>, serializer: S) -> Result<S::Ok, S::Error> {
    digest.map(|digest| format!("{digest:016x}")).serialize(serializer)
}

fn any_hex<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    let text = Option::<String>::deserialize(deserializer)?;
    let digest = |text: String| u64::from_str_radix(&text, 16).map_err(serde::de::Error::custom);
    text.map(digest).transpose()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;
    use fencepost_model::Gate;

    /// A deliberately flawed check at the resource is listed as a planted defect, because stored results are
    /// judged from that list alone.
    #[test]
    fn a_flawed_gate_is_listed_as_a_defect() {
        let selection = testing::selection();
        let variant = selection.scenarios[0].variants().next().expect("the scenario has a variant");
        for (gate, word, _) in Gate::ALL {
            for variant in [
                Variant { gate: *gate, ..variant.clone() },
                Variant { provider: Some(*gate), ..variant.clone() },
            ] {
                assert_eq!(variant.is_planted(), !planted_defects(&variant).is_empty(), "{word}");
            }
        }
    }
}
