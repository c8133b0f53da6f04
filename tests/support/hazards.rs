//! Asks about the measurements of a job file and its floors directly under `[floor]`, without the rest of its table.

use super::job::{answer_in, request_of_file, what_if};
use super::{CATALOGUE, TempProject};
use fencepost::StopFlag;
use fencepost_job::guard::{FloorVerdict, HazardFloor};
use fencepost_job::{FaultHeadroom, JobAnswer, JobScenario, Request, Tolerated, Wanted};
use fencepost_model::Hazard;
use fencepost_sweep::Harm;

/// Searches only the scenarios of the file's hazards, and no fixes.
pub fn hazard_answer(mut request: Request) -> JobAnswer {
    request.rows.retain(|row| row.cure_of.is_none());
    let project = TempProject::new();
    let mut selection = request.selection(&CATALOGUE, &project.path("job/scenarios")).unwrap();
    let wanted = request.hazard_scenarios();
    selection.scenarios.retain(|chosen| wanted.iter().any(|it| it.word() == chosen.scenario.id));
    answer_in(&selection, &request, Wanted::Table, &project.path("job"), &|_| {})
}

/// The only floor of this file.
pub fn floor(file: &str) -> HazardFloor {
    let mut floors = hazard_answer(request_of_file(file)).guard.unwrap().hazard_floors;
    assert_eq!(floors.len(), 1, "{file}");
    // Cargo shows this output only if the test fails.
    println!("{file}\n{floors:?}\n");
    floors.remove(0)
}

pub fn verdict(file: &str) -> FloorVerdict {
    floor(file).verdict
}

/// The property that the run behind the only floor of this file breaks; `None` if there is no such run.
pub fn broken_property(file: &str) -> Option<String> {
    match floor(file).cell?.tolerated {
        Tolerated::Margin(margin) => Some(margin.property),
        _ => None,
    }
}

pub fn headroom(file: &str, hazard: Hazard) -> FaultHeadroom {
    let all = hazard_answer(request_of_file(file)).rows.remove(0).headroom;
    println!("{file}\n{all:?}\n");
    all.into_iter().find(|it| it.hazard == hazard).expect("the file has measured the hazard")
}

/// The largest fault in these scenarios that gives no two holders, in milliseconds; `None` if no size does.
pub fn safe_millis(file: &str, scenarios: &[JobScenario]) -> Option<u64> {
    let (row, stop) = (request_of_file(file).rows.remove(0), StopFlag::new());
    let all = scenarios.iter().map(|scenario| what_if(&stop).tolerated(&row, *scenario, Harm::Exclusion));
    match all.fold(Tolerated::All, Tolerated::least) {
        Tolerated::All => None,
        Tolerated::Margin(margin) => Some(margin.tolerated() / 1_000_000),
        Tolerated::Unknown(why) => panic!("{file}\n{why}"),
    }
}
