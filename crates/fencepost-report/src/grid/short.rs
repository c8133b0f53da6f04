//! The short grid: for each lock and each family of faults, whether the data is safe, and else from which size it is not.
//!
//! Each of its cells is the worst of some cells of the full grid.

use super::margin;
use super::safety::{is_stall, unsafe_harms};
use super::settings::without_twins;
use super::words::Tone;
use crate::assumption_cure::margin_cause;
use crate::formatting::distinct;
use fencepost_explore::grid::{Cell, CellVerdict, Column, Doubt, GridLock, GridTable};
use fencepost_model::{FaultImpact, FaultKind};

pub(crate) const QUESTION: &str = "Which faults can damage the data?";

fencepost_model::named! {
    /// A column of the short grid.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum FaultFamily {
        /// nothing goes wrong
        None = "no fault",
        /// a holder or a server dies
        Crash = "crash",
        /// messages are cut off or held up
        Partition = "partition",
        /// a clock is wrong
        Skew = "clock skew",
        /// a holder or a server stops for a while
        Pause = "pause",
        /// any other fault, or several kinds together
        Other = "other faults",
    }
}

impl FaultFamily {
    fn of_fault(word: &str) -> FaultFamily {
        use FaultImpact::{ClockOffset, ClockRate, ClockStep, Crash, Silence, Sleep, Stop};
        match FaultKind::of(word).filter(|kind| *kind != FaultKind::Stall).map(|kind| kind.facts().impact) {
            Some(Crash) => FaultFamily::Crash,
            Some(Silence) => FaultFamily::Partition,
            Some(ClockOffset | ClockRate | ClockStep) => FaultFamily::Skew,
            Some(Sleep | Stop) => FaultFamily::Pause,
            _ => FaultFamily::Other,
        }
    }

    fn of_column(column: &Column) -> FaultFamily {
        match distinct(column.faults.iter().map(|word| FaultFamily::of_fault(word)))[..] {
            [] => FaultFamily::None,
            [only] => only,
            _ => FaultFamily::Other,
        }
    }
}

pub(crate) struct ShortCell<'a> {
    pub text: String,
    pub tone: Tone,
    /// The cell of the full grid that has the smallest margin; `None` if the data was not at risk.
    pub worst: Option<&'a Cell>,
}

pub(crate) struct ShortGrid<'a> {
    pub locks: &'a [GridLock],
    /// Each column has one cell for each lock.
    pub columns: Vec<(FaultFamily, Vec<ShortCell<'a>>)>,
}

impl<'a> ShortGrid<'a> {
    pub fn of(table: &'a GridTable) -> ShortGrid<'a> {
        // The faults of a scenario without runs are unknown, so it leaves each family open.
        let has_runs = |index: &usize| {
            table.locks.iter().flat_map(|lock| &lock.cells[*index]).any(|it| it.doubt != Some(Doubt::NotRun))
        };
        let (known, unknown): (Vec<usize>, Vec<usize>) = (0..table.columns.len()).partition(has_runs);
        let column = |family: FaultFamily| {
            let mut indexes = known.clone();
            indexes.retain(|it| FaultFamily::of_column(&table.columns[*it]) == family);
            if family == FaultFamily::Other || (family != FaultFamily::None && !indexes.is_empty()) {
                indexes.extend(&unknown);
            }
            let indexes = Some(indexes).filter(|all| !all.is_empty())?;
            let cells = Vec::from_iter(table.locks.iter().map(|lock| short_cell(lock, family, &indexes)));
            (family != FaultFamily::None || cells.iter().any(|it| it.tone != Tone::Good))
                .then_some((family, cells))
        };
        ShortGrid {
            locks: &table.locks,
            columns: FaultFamily::ALL.iter().filter_map(|(it, ..)| column(*it)).collect(),
        }
    }

    /// Says what sets the margins of each column, and what widens them. Locks are named if their causes differ.
    pub fn causes(&self) -> Vec<(&'static str, String)> {
        let mut lines = Vec::new();
        for (family, cells) in &self.columns {
            let all = self
                .locks
                .iter()
                .zip(cells)
                .filter_map(|(lock, it)| Some((&*lock.name, cause(*family, it.worst?)?)));
            let all = Vec::from_iter(all);
            let causes = distinct(all.iter().map(|(_, cause)| cause));
            for cause in &causes {
                let names = Vec::from_iter(all.iter().filter(|it| it.1 == **cause).map(|it| it.0));
                let whose =
                    if causes.len() > 1 { format!("for {}, ", without_twins(&names)) } else { String::new() };
                lines.push((family.word(), format!("{whose}{cause}")));
            }
        }
        lines
    }
}

/// `None` if the cell has no margin, or breaks without its fault too.
fn cause(family: FaultFamily, cell: &Cell) -> Option<String> {
    let (margin, _) =
        cell.margin.as_ref().filter(|(it, _)| it.fault.is_some() || family == FaultFamily::None)?;
    Some(margin_cause(margin, cell.job?))
}

fn short_cell<'a>(lock: &'a GridLock, family: FaultFamily, columns: &[usize]) -> ShortCell<'a> {
    let slots = || columns.iter().map(|index| lock.cells[*index].as_ref());
    let is_harmed = |cell: &&Cell| unsafe_harms(lock).iter().any(|harm| cell.failure(*harm).is_some());
    let doubts = slots().filter(|slot| !slot.as_ref().is_some_and(is_harmed));
    let doubts = doubts.map(|slot| slot.map_or(Some(&Doubt::NotRun), |cell| cell.doubt.as_ref()));
    let doubt = doubts.flatten().find(|doubt| **doubt != Doubt::NoTarget);
    if let Some(worst) = slots().flatten().filter(is_harmed).min_by_key(|cell| margin::rank(cell)) {
        // Among several kinds of faults, the size of one would read as if it did the harm alone.
        let text = if family == FaultFamily::Other {
            "unsafe".to_owned()
        } else {
            margin::plain(worst, doubt.is_none())
        };
        return ShortCell { text, tone: Tone::Bad, worst: Some(worst) };
    }
    let (text, tone) = match doubt {
        Some(Doubt::NotRun) => (CellVerdict::NotRun.word(), Tone::Neutral),
        Some(Doubt::NotSearched) => (CellVerdict::NoneFound.word(), Tone::Neutral),
        Some(_) => (CellVerdict::Unclear.word(), Tone::Neutral),
        None if slots().flatten().all(|cell| cell.doubt.is_some()) => {
            (CellVerdict::NoTarget.word(), Tone::Neutral)
        }
        None if !slots().flatten().any(|cell| cell.rules_out(unsafe_harms(lock)[1])) => {
            ("not judged", Tone::Neutral)
        }
        None if slots().flatten().any(|cell| cell.failures.iter().any(is_stall)) => {
            ("safe, may stall", Tone::Warning)
        }
        None => ("safe", Tone::Good),
    };
    ShortCell { text: text.to_owned(), tone, worst: None }
}
