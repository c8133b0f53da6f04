//! Tests that a run gets the same verdicts when it is exported as a history and read back.

use crate::support::{quick_scenarios, run_plan};
use fencepost::check::Rules as RunRules;
use fencepost::check::export;
use fencepost::history::read::Reader;
use fencepost::history::{HistoryRules, HistoryVerdict, Model, Report, judge_all};
use fencepost_model::{UseCase, Verdict, property_name};
use fencepost_sim::{RunOptions, RunResult};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The properties that are judged both in a run and in the history of an exclusive lock.
const SHOWN: [&str; 4] = [
    property_name::EXCLUSIVE_GRANT,
    property_name::EXCLUSIVE_BELIEF,
    property_name::EXCLUSIVE_EFFECT,
    property_name::FENCING,
];

/// Parses and checks a history, with the lock model that the parser infers.
fn judge_history(text: &str) -> Report {
    let mut reader = Reader::open(text.as_bytes(), None).expect("a history of ours can be opened");
    // The kind of lock cannot be inferred from a history without grants, so default to a fenced lock.
    let model = reader.guess_model().expect("it can be read").unwrap_or(Model::Fenced);
    let order_is_trusted = reader.is_one_clock().expect("it can be read");
    judge_all(&mut reader, HistoryRules { order_shows_beliefs: order_is_trusted, ..HistoryRules::of(model) })
        .expect("it can be read")
}

/// Whether a run and its history agree on a property. `None` if one of them cannot judge it.
fn agree(result: &RunResult, report: &Report, property: &str) -> Option<bool> {
    let run = result.judgement.of(property).expect("every property is judged");
    match (run, report.of(property)) {
        (Verdict::Violated(_), Some(HistoryVerdict::Violated(_))) => Some(true),
        (Verdict::Holds, Some(HistoryVerdict::Holds)) => Some(true),
        (Verdict::Holds | Verdict::NotOffered, None | Some(HistoryVerdict::NotOffered)) => None,
        (Verdict::NotOffered, Some(HistoryVerdict::Holds)) => None,
        _ => Some(false),
    }
}

#[test]
fn a_run_is_judged_the_same_when_it_is_read_from_a_file() {
    let mut differences = Vec::new();
    let mut broken: BTreeMap<&str, u32> = BTreeMap::new();
    let mut compared: BTreeMap<&str, u32> = BTreeMap::new();
    for scenario in quick_scenarios() {
        for variant in &scenario.variants {
            for seed in 0..4 {
                let plan = scenario.plan(&variant.name, seed);
                let result = run_plan(&plan, RunOptions { record: true, ..RunOptions::default() });
                if result.history.iter().all(|event| !is_service(&event.kind)) {
                    continue;
                }
                let rules = Arc::new(RunRules::of(&variant.descriptor, &plan));
                // Skip semaphores and lock downgrades, which exported histories cannot express.
                if rules.features.permits.is_some() || plan.workload.use_case() == Some(UseCase::Downgrade) {
                    continue;
                }
                let edn = export::edn(&result.cast, &rules, &result.history);
                let lines = export::lines(&result.cast, &rules, &result.history);
                for text in [&edn, &lines] {
                    let report = judge_history(text);
                    for property in SHOWN {
                        let Some(is_same) = agree(&result, &report, property) else { continue };
                        let run = result.judgement.of(property);
                        let said = report.of(property);
                        if !is_same {
                            differences.push(format!(
                                "{}, {property}: {run:?}, and from the file: {said:?}",
                                plan.case
                            ));
                        }
                        *compared.entry(property).or_default() += 1;
                        let is_broken = matches!(said, Some(HistoryVerdict::Violated(_)));
                        *broken.entry(property).or_default() += u32::from(is_broken);
                    }
                }
            }
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
    println!("compared {compared:?}, broken in {broken:?}");
    for property in SHOWN {
        assert!(compared[property] > 50, "{property} was compared {} times", compared[property]);
        assert!(broken[property] > 0, "{property} was never broken");
    }
}

fn is_service(kind: &fencepost_model::EventKind) -> bool {
    matches!(kind, fencepost_model::EventKind::Tenure(_))
}
