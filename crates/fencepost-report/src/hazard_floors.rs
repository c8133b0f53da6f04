//! Words the floors that stand directly under `[floor]`, each with the cell that decides it.

use crate::grid::margin::tolerated;
use crate::hazard_words::hazard_amount;
use fencepost_explore::grid::Harm;
use fencepost_job::guard::{FloorVerdict, HazardFloor};
use fencepost_job::{HazardCell, JobScenario, MissingFigure, Tolerated};

/// The floor as the file states it, such as `pause = 5s`.
pub(crate) fn demand(floor: &HazardFloor) -> String {
    let size = floor.size.map_or("hold".to_owned(), |size| hazard_amount(floor.hazard, size));
    format!("{} = {size}", floor.hazard)
}

/// The figure that the floor was held against.
pub(crate) fn figure(floor: &HazardFloor) -> String {
    match (&floor.cell, floor.outage) {
        (None, _) => "no target".to_owned(),
        (Some(cell), Some(outage)) if cell.tolerated == Tolerated::All => format!("outage {outage}"),
        (Some(cell), _) => cell_in_words(cell),
    }
}

/// A margin with its harm and its scenario, such as `pause > 910 ms damages the data (the holder pauses)`.
pub(crate) fn cell_in_words(cell: &HazardCell) -> String {
    let Tolerated::Margin(margin) = &cell.tolerated else { return tolerated(&cell.tolerated) };
    let harm = match cell.harm {
        Harm::Data => "damaged data",
        Harm::Fencing => "an old token",
        Harm::Progress => "a stuck lock",
        Harm::Skipped => "a lost lock",
        _ => "a violation of mutual exclusion",
    };
    if margin.fault.is_none() {
        return format!("{harm} without a fault");
    }
    let title = JobScenario::of(&cell.scenario).map_or(&*cell.scenario, |it| it.meaning());
    let cause = title.split(" (").next().unwrap_or(title).to_lowercase();
    format!("{} gives {harm} ({cause})", tolerated(&cell.tolerated))
}

/// The verdict as a sentence without its full stop.
pub(crate) fn verdict(floor: &HazardFloor) -> String {
    let unchecked = |why: &str| format!("cannot be checked, because {why}");
    let verdict = match floor.verdict {
        FloorVerdict::Kept => "is kept".to_owned(),
        FloorVerdict::Broken | FloorVerdict::TooSlow => format!("is not kept: {}", figure(floor)),
        FloorVerdict::Unconfirmed => {
            "is not confirmed: no run breaks it, but the search found no safe size".to_owned()
        }
        FloorVerdict::NotMeasured => unchecked(&why_not_measured(floor)),
        FloorVerdict::Lacks(MissingFigure::Holds) => {
            unchecked("the file gives neither `job.work` nor `holds`")
        }
        FloorVerdict::Lacks(MissingFigure::Deployment) => unchecked(
            "the file does not describe the store with keys such as `replicas`, `persistence` or `replication`",
        ),
        FloorVerdict::StopsSooner => {
            unchecked("the real client stops as soon as its connection breaks, and its model only later")
        }
    };
    format!("the floor `{}` {verdict}", demand(floor))
}

fn why_not_measured(floor: &HazardFloor) -> String {
    match &floor.cell {
        None => "this lock has nothing that the fault could hit".to_owned(),
        Some(HazardCell { tolerated: Tolerated::Unknown(why), .. }) => why.clone(),
        Some(HazardCell { tried: Some(tried), .. }) => {
            format!("faults were only tried up to {}", hazard_amount(floor.hazard, *tried))
        }
        Some(_) => "one of its cells is unclear".to_owned(),
    }
}
