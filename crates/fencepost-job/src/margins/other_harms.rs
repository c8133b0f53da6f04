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
        by_family(table, lock, |cells| least_with_case(cells.iter().map(|cell| of_cell(cell)).collect()))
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

/// The faults that all results tolerate, and the run behind that. If another margin is still moving, the least one keeps its
/// run and loses its safe size.
fn least_with_case(all: Vec<(Tolerated, String)>) -> (Tolerated, String) {
    let least = all.iter().map(|(it, _)| it.clone()).fold(Tolerated::All, Tolerated::least);
    let is_behind = |tolerated: &Tolerated| match tolerated {
        Tolerated::Margin(margin) if least.is_moving() => {
            Tolerated::Margin(margin.clone().without_safe_size()) == least
        }
        other => *other == least,
    };
    let (_, case) = all.into_iter().find(|(it, _)| is_behind(it)).expect("a family has a cell");
    (least, case)
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_sweep::store::StoredMargin;

    #[test]
    fn beside_a_moving_margin_a_smaller_one_keeps_its_run_and_loses_its_safe_size() {
        let margin = |safe: u64| {
            let mut margin = StoredMargin::default();
            margin.fault = Some("pause".to_owned());
            margin.times = 1;
            margin.safe = Some(safe);
            margin.breaks = Some(safe + 1);
            margin
        };
        let moving = (Tolerated::Margin(margin(900).without_safe_size()), "moving".to_owned());
        let smaller = (Tolerated::Margin(margin(500)), "smaller".to_owned());
        let least = least_with_case(vec![moving, smaller]);
        assert_eq!(least, (Tolerated::Margin(margin(500).without_safe_size()), "smaller".to_owned()));
    }
}
