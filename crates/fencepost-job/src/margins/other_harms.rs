//! The margins of the harms that have no floors: two clients that hold the lock, and a job that is skipped.

use super::what_if::Tolerated;
use fencepost_explore::grid::{Cell, Doubt, FaultFamily, GridLock, GridTable, Harm, weakest};
use serde::{Deserialize, Serialize};

/// The faults of one family that a lock tolerates without a harm.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FamilyMargin {
    pub faults: FaultFamily,
    pub tolerated: Tolerated,
    /// The failing run, as `fencepost replay` accepts it. Empty if there is none.
    pub case: String,
}

impl FamilyMargin {
    /// The search has to have been asked for these margins.
    pub(crate) fn of_two_holders(table: &GridTable, lock: &GridLock) -> Vec<FamilyMargin> {
        let of_cell = |cell: &Cell| match (&cell.two_holders, &cell.doubt) {
            (Some((margin, case)), _) => (Tolerated::Margin(margin.clone()), case.clone()),
            (None, Some(Doubt::Unclear(why))) => (Tolerated::Unknown(why.clone()), String::new()),
            (None, None) if !cell.has_two_holders && !cell.not_offered.contains(&Harm::Exclusion) => {
                (Tolerated::All, String::new())
            }
            _ => (Tolerated::unmeasured(), String::new()),
        };
        by_family(table, lock, |cells| {
            let all = Vec::from_iter(cells.iter().map(|cell| of_cell(cell)));
            let least = all.iter().map(|(it, _)| it.clone()).fold(Tolerated::All, Tolerated::least);
            all.into_iter().find(|(it, _)| *it == least).expect("a family has a cell")
        })
    }

    /// Only the families in which this harm is done.
    pub(crate) fn of_harm(table: &GridTable, lock: &GridLock, harm: Harm) -> Vec<FamilyMargin> {
        let mut all = by_family(table, lock, |cells| {
            let failure = weakest(cells, harm).and_then(|cell| cell.failure(harm));
            (Tolerated::in_cells(cells, harm), failure.map(|it| it.case.clone()).unwrap_or_default())
        });
        all.retain(|it| !it.case.is_empty());
        all
    }
}

fn by_family(
    table: &GridTable,
    lock: &GridLock,
    least: impl Fn(&[&Cell]) -> (Tolerated, String),
) -> Vec<FamilyMargin> {
    let of_family = |faults: FaultFamily| {
        let cells = Vec::from_iter(table.family(lock, faults).into_iter().map(|(_, cell)| cell));
        let (tolerated, case) = (!cells.is_empty()).then(|| least(&cells))?;
        Some(FamilyMargin { faults, tolerated, case })
    };
    FaultFamily::ALL.iter().filter_map(|(faults, ..)| of_family(*faults)).collect()
}
