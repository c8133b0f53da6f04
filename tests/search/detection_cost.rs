//! Tests that finding each planted defect takes about as many runs as `detection_cost.txt` records. It counts
//! runs rather than time, because that count is the same on every machine.

use crate::support::{CATALOGUE, INDEX, TempProject};
use fencepost::StopFlag;
use fencepost_explore::detection::{AttemptLimits, DetectionMethod, planted, search_for_defect};
use fencepost_explore::search::SearchTarget;
use fencepost_sim::Runtime;
use std::fmt::Write;

/// The recorded number of runs needed to find each defect. Each line has a lock, a defect, a strategy and
/// that number.
const RECORDED_RUNS: &str = include_str!("detection_cost.txt");
/// The strategies with which this test looks for planted defects. Systematic search is left out, because it
/// is too slow to run on every commit.
const STRATEGIES: [DetectionMethod; 2] = [DetectionMethod::AsWritten, DetectionMethod::Random];
/// The run limit for a defect that is not yet listed in `detection_cost.txt`.
const DEFAULT_RUN_LIMIT: u64 = 2_000;

/// Finding a defect takes at most twice the runs recorded in `tests/search/detection_cost.txt`, plus sixteen. On
/// failure, the test prints new contents for that file; if you adopt them, say why in the commit message.
#[test]
#[ignore = "needs the gate"]
fn every_defect_is_found_as_soon_as_before() {
    let planted = planted(&CATALOGUE, &INDEX).unwrap();
    let (mut table, mut worse) = (String::new(), Vec::new());
    for bug in planted {
        let name = format!("{} {}", bug.lock, bug.defect);
        let Some((scenario, variant)) = &bug.place else {
            worse.push(format!("{name}: no scenario plants it by itself"));
            continue;
        };
        let target = SearchTarget::new(&CATALOGUE, scenario, variant, Runtime::best()).unwrap();
        for strategy in STRATEGIES {
            let line = format!("{name} {}", strategy.word());
            let known =
                RECORDED_RUNS.lines().find_map(|known| known.strip_prefix(&line)?.trim().parse::<u64>().ok());
            let runs = known.map_or(DEFAULT_RUN_LIMIT, |known| 2 * known + 16);
            let limits = AttemptLimits { runs, jobs: None };
            let result = search_for_defect(&target, strategy, 0, limits, &StopFlag::new(), &mut |_| {});
            match result.caught {
                Some((_, run)) => drop(writeln!(table, "{line} {run}")),
                None => worse.push(format!("{line}: not in {} runs", result.runs)),
            }
            if known.is_none() {
                worse.push(format!("{line}: not checked in"));
            }
        }
    }
    assert!(worse.is_empty(), "{worse:#?}\n{table}");
}

#[test]
fn detection_works_beside_the_files_of_its_scenarios() {
    let project = TempProject::new();
    let planted = planted(&CATALOGUE, &INDEX).unwrap();
    let (scenario, _) = planted[0].place.as_ref().unwrap();
    assert!(std::path::Path::new(&scenario.path).is_relative());
    project.write(&scenario.path, scenario.text());
    let defect = &planted[0].defect;
    project.run(&format!("detection --defect {defect} --starts 1 --twin-runs 2")).expect(0, &[defect]);
}
