//! Tests that each excuse, a property with one of its assumptions, has a planted bug that it does not cover.

use super::client_bugs::{CLIENT_BUGS, WithBug};
use super::read;
use crate::support::{CATALOGUE, ROOT, parse_scenario, run_plan, shipped, shipped_scenarios};
use fencepost::sim::{RunOptions, run};
use fencepost_check::Rules;
use fencepost_model::{Assumption, Instant, Judgement, Plan, Standing};
use fencepost_scenario::Scenario;
use serde_json::json;
use std::collections::BTreeSet;

/// The number of seeds that a row may try, so that it survives a change of the simulator.
const SEEDS: u64 = 200;

type Excuse = (String, Assumption);

/// A line of `planted.txt`.
struct Row {
    excuse: Excuse,
    bug: String,
    scenario: Scenario,
    variant: String,
    first_seed: u64,
}

fn excuse(property: &str, assumption: &str) -> Excuse {
    (property.to_owned(), serde_json::from_value(json!(assumption)).unwrap())
}

fn rows() -> Vec<Row> {
    let row = |line: &str| {
        let [assumption, property, bug, file, variant, seed] = Vec::from_iter(line.split_whitespace())[..]
        else {
            panic!("a row has six columns: {line}")
        };
        let scenario = match file.rsplit_once('/') {
            Some((_, id)) => parse_scenario(id, &read(&format!("{file}.toml"))),
            None => shipped(file),
        };
        let (bug, variant) = (bug.to_owned(), variant.to_owned());
        Row {
            excuse: excuse(property, assumption),
            bug,
            scenario,
            variant,
            first_seed: seed.parse().unwrap(),
        }
    };
    read("verdicts/excuses/planted.txt").lines().filter(|line| !line.starts_with('#')).map(row).collect()
}

/// The excuses in the claims of the plan's lock.
fn claimed_excuses(plan: &Plan) -> BTreeSet<Excuse> {
    let system = CATALOGUE.system(&plan.variant.lock).unwrap();
    let mut excuses = BTreeSet::new();
    for claim in Rules::of_kind(system.kind(), &system.descriptor(), plan).claims {
        excuses
            .extend(claim.alternatives.iter().flatten().map(|it| (claim.property.to_owned(), it.assumption)));
    }
    excuses
}

/// The excuses that the files in `search/mended` state.
fn mended_excuses() -> BTreeSet<Excuse> {
    let mut excuses = BTreeSet::new();
    for entry in std::fs::read_dir(format!("{ROOT}/tests/search/mended")).unwrap() {
        let text = std::fs::read_to_string(entry.unwrap().path()).unwrap();
        for line in text.lines().filter_map(|line| line.strip_prefix("# excused: ")) {
            let (property, assumptions) = line.split_once(" by ").unwrap();
            excuses.extend(assumptions.split(", ").map(|it| excuse(property, it)));
        }
    }
    excuses
}

impl Row {
    /// The time from which the assumption excuses the correct lock; `None` if it never does, or the lock is blamed.
    fn excused_from(&self, plan: &Plan, needs_same_property: bool) -> Option<Instant> {
        let (property, assumption) = &self.excuse;
        let mut times = Vec::new();
        for report in run_plan(plan).judgement.properties {
            let counts = !needs_same_property || report.property == property;
            for violation in report.verdict.violations() {
                match &violation.standing {
                    Standing::Inside => return None,
                    Standing::Outside(all) if counts && all.iter().any(|it| it.assumption == *assumption) => {
                        times.push(violation.at);
                    }
                    _ => {}
                }
            }
        }
        // Time-outs are compared with the plan's network, so they are too short from the start.
        times
            .into_iter()
            .min()
            .map(|at| if *assumption == Assumption::TimelyAnswers { Instant::START } else { at })
    }

    fn run_with_bug(&self, mut plan: Plan) -> Judgement {
        let Some((_, bug)) = CLIENT_BUGS.into_iter().find(|(name, _)| *name == self.bug) else {
            plan.variant.defects.push(self.bug.clone());
            return run_plan(&plan).judgement;
        };
        let system = WithBug(CATALOGUE.system(&plan.variant.lock).unwrap(), bug);
        run(&plan, &system, CATALOGUE.workload(&plan.workload.name).unwrap(), RunOptions::default()).judgement
    }

    fn is_blamed(&self, seed: u64, needs_same_property: bool) -> bool {
        let plan = self.scenario.plan(&self.variant, seed);
        assert!(claimed_excuses(&plan).contains(&self.excuse), "{} lacks {:?}", plan.case, self.excuse);
        let Some(from) = self.excused_from(&plan, needs_same_property) else { return false };
        let judgement = self.run_with_bug(plan);
        let violations = judgement.of(&self.excuse.0).unwrap().violations();
        violations.iter().any(|it| it.standing == Standing::Inside && it.at >= from)
    }
}

#[test]
fn every_excuse_has_a_planted_bug() {
    let (rows, mut excuses) = (rows(), mended_excuses());
    for scenario in shipped_scenarios().iter().chain(rows.iter().map(|row| &row.scenario)) {
        excuses.extend(scenario.variants.iter().flat_map(|it| claimed_excuses(&scenario.plan(&it.name, 0))));
    }
    // No run exceeds `majority-alive`, so it excuses nothing.
    excuses.retain(|it| it.1 != Assumption::MajorityAlive && rows.iter().all(|row| row.excuse != *it));
    assert!(excuses.is_empty(), "tests/verdicts/excuses/planted.txt lacks {excuses:?}");
}

#[test]
#[ignore = "needs the gate"]
fn no_excuse_covers_its_planted_bug() {
    let mended = mended_excuses();
    let is_covered =
        |row: &Row| !(0..SEEDS).any(|n| row.is_blamed(row.first_seed + n, mended.contains(&row.excuse)));
    let covered = Vec::from_iter(rows().into_iter().filter(is_covered).map(|row| (row.excuse, row.bug)));
    assert!(covered.is_empty(), "the excuse no longer applies, or covers the bug: {covered:?}");
}
