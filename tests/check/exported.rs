//! Tests that a run gets the same verdicts when it is exported as a history and read back.

use crate::support::{CATALOGUE, quick_plans, record_plan};
use fencepost_check::Rules as RunRules;
use fencepost_check::export;
use fencepost_history::read::Reader;
use fencepost_history::{HistoryRules, HistoryVerdict, Model, Report, judge_all};
use fencepost_model::{EventKind, UseCase, Verdict, property_name};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The properties that are judged both in a run and in the history of an exclusive lock.
const COMPARED_PROPERTIES: [&str; 4] = [
    property_name::EXCLUSIVE_GRANT,
    property_name::EXCLUSIVE_BELIEF,
    property_name::EXCLUSIVE_EFFECT,
    property_name::FENCING,
];

/// Parses and checks a history, with the lock model that the parser infers.
fn judge_history(text: &str) -> Report {
    let mut reader = Reader::open(text.as_bytes(), None).expect("an exported history can be opened");
    // The kind of lock cannot be inferred from a history without grants, so default to a fenced lock.
    let model = reader.guess_model().unwrap().unwrap_or(Model::Fenced);
    let order_is_trusted = reader.is_one_clock().unwrap();
    judge_all(&mut reader, HistoryRules { order_shows_beliefs: order_is_trusted, ..HistoryRules::of(model) })
        .unwrap()
}

/// Whether a run and its history agree on a property. `None` if one of them cannot judge it.
fn agree(run: &Verdict, history: Option<&HistoryVerdict>) -> Option<bool> {
    match (run, history) {
        (Verdict::Violated(_), Some(HistoryVerdict::Violated(_))) => Some(true),
        (Verdict::Holds, Some(HistoryVerdict::Holds)) => Some(true),
        (Verdict::Holds | Verdict::NotOffered, None | Some(HistoryVerdict::NotOffered)) => None,
        (Verdict::NotOffered, Some(HistoryVerdict::Holds)) => None,
        _ => Some(false),
    }
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_a_run_is_judged_the_same_when_it_is_read_from_a_file() {
    let mut differences = Vec::new();
    let mut broken: BTreeMap<&str, u32> = BTreeMap::new();
    let mut compared: BTreeMap<&str, u32> = BTreeMap::new();
    for plan in quick_plans(4) {
        let result = record_plan(&plan);
        let descriptor = CATALOGUE.system(&plan.variant.lock).expect("the lock is built in").descriptor();
        let rules = Arc::new(RunRules::of(&descriptor, &plan));
        let has_grants = result.history.iter().any(|event| matches!(event.kind, EventKind::Tenure(_)));
        // Exported histories cannot express semaphores and lock downgrades.
        let is_downgrade = plan.workload.use_case() == Some(UseCase::Downgrade);
        if !has_grants || rules.features.permits.is_some() || is_downgrade {
            continue;
        }
        for export in [export::edn, export::lines] {
            let report = judge_history(&export(&result.roster, &rules, &result.history));
            for property in COMPARED_PROPERTIES {
                let (run, file) = (result.judgement.of(property), report.of(property));
                let Some(is_same) = agree(run.expect("every property is judged"), file) else { continue };
                if !is_same {
                    differences.push(format!("{}, {property}: {run:?}, from the file: {file:?}", plan.case));
                }
                *compared.entry(property).or_default() += 1;
                let is_broken = matches!(file, Some(HistoryVerdict::Violated(_)));
                *broken.entry(property).or_default() += u32::from(is_broken);
            }
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
    println!("compared {compared:?}, broken in {broken:?}");
    for property in COMPARED_PROPERTIES {
        assert!(compared[property] > 50, "{property} was compared {} times", compared[property]);
        assert!(broken[property] > 0, "{property} was never broken");
    }
}
