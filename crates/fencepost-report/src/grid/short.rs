//! The short grid: for each lock and each family of faults, whether the data is safe, and else from which size it is not.
//!
//! Each of its cells is the worst of some cells of the full grid. Its count and its size are about damaged data alone.

use super::margin;
use super::safety::is_stall;
use super::settings::without_twins;
use super::words::Tone;
use crate::assumption_cure::fault_and_cure;
use crate::formatting::{distinct, either};
use fencepost_explore::grid::{
    Cell, CellVerdict, Doubt, FaultFamily, GridLock, GridTable, Harm, Outage, weakest,
};
use fencepost_job::{FamilyMargin, unsafe_harms};
use fencepost_sweep::store::StoredMargin;

pub(crate) const QUESTION: &str = "Which faults can damage the data?";
pub(crate) const OUTAGE: &str = "outage";
pub(crate) const AT_RISK: &str = "at risk";
/// The text of a cell whose search is still running.
pub(crate) const PENDING: &str = "…";

fencepost_model::named! {
    /// The answer to the question of the short grid.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Damage {
        /// a run has damaged the data
        Done = "done",
        /// neither the random runs nor the search have damaged the data
        RuledOut = "ruled-out",
        /// the runs do not show either
        Unknown = "unknown",
    }
}

/// A margin, and the run that fails just beyond it.
pub(crate) type Margin = (StoredMargin, String);

pub(crate) struct ShortCell<'a> {
    pub text: String,
    pub tone: Tone,
    pub damage: Damage,
    /// The cell of the full grid in which the data has its smallest margin; `None` if it was not damaged.
    pub worst: Option<&'a Cell>,
    /// The run that shows the harm of a red cell, as `fencepost replay` accepts it.
    pub case: Option<String>,
    /// `None` if the data was not damaged, or a smaller margin is not ruled out.
    pub margin: Option<&'a Margin>,
    pub others: Vec<OtherHarm<'a>>,
    /// The number of runs that have not refuted this cell; `None` if it calls nothing safe.
    pub survived: Option<u64>,
}

/// A harm that is not damage to the data.
pub(crate) struct OtherHarm<'a> {
    pub harm: Harm,
    /// `None` if it is not known.
    pub margin: Option<&'a Margin>,
    /// The longest outage in which a lock got stuck, and no fault beyond its assumptions explains that.
    pub stall: Option<Outage>,
}

pub(crate) struct ShortGrid<'a> {
    pub locks: &'a [GridLock],
    /// The heading of each row.
    pub labels: Vec<String>,
    /// The longest outage of each lock; `None` if it was not measured.
    pub outages: Vec<Option<Outage>>,
    /// Each column has one cell for each lock.
    pub columns: Vec<(FaultFamily, Vec<ShortCell<'a>>)>,
    /// Whether the search is still filling the cells and the outages.
    pub is_running: bool,
}

/// Whether the search has finished all cells of a lock in these families.
pub(crate) fn is_searched(table: &GridTable, lock: &GridLock, families: &[FaultFamily]) -> bool {
    families.iter().flat_map(|family| table.family(lock, *family)).all(|(_, cell)| cell.searched.is_some())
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
            indexes.retain(|it| FaultFamily::of_column(table, *it) == family);
            if family == FaultFamily::Other || (family != FaultFamily::None && !indexes.is_empty()) {
                indexes.extend(&unknown);
            }
            let indexes = Some(indexes).filter(|all| !all.is_empty())?;
            let cells = Vec::from_iter(table.locks.iter().map(|lock| short_cell(lock, family, &indexes)));
            Some((family, cells))
        };
        let mut columns = Vec::from_iter(FaultFamily::ALL.iter().filter_map(|(it, ..)| column(*it)));
        columns.retain(|(family, cells)| is_news(*family, cells));
        let labels = table.locks.iter().map(|lock| lock.name.clone()).collect();
        let outages = table.locks.iter().map(|lock| table.longest_outage(lock)?.1.outage).collect();
        ShortGrid { locks: &table.locks, labels, outages, columns, is_running: false }
    }

    /// Replaces the cells by these margins of another harm, of which each lock has a list.
    pub fn show(&mut self, margins: &[&[FamilyMargin]]) {
        let column = |family: FaultFamily| {
            let cell = |all: &&[FamilyMargin]| {
                let found = all.iter().find(|it| it.faults == family);
                let (text, tone) = margin::cell(found.map(|it| &it.tolerated));
                ShortCell {
                    text,
                    tone,
                    damage: Damage::Unknown,
                    worst: None,
                    case: found.map(|it| it.case.clone()).filter(|case| !case.is_empty()),
                    margin: None,
                    others: Vec::new(),
                    survived: None,
                }
            };
            let is_measured = margins.iter().copied().flatten().any(|it| it.faults == family);
            is_measured.then(|| (family, Vec::from_iter(margins.iter().map(cell))))
        };
        self.columns = FaultFamily::ALL.iter().filter_map(|(family, ..)| column(*family)).collect();
        self.columns.retain(|(family, cells)| is_news(*family, cells));
    }

    /// Empties each cell that may still change. A column that is shown only for a harm waits until it has one.
    pub fn hide_unfinished(&mut self, table: &GridTable) {
        self.is_running = true;
        for (family, cells) in &mut self.columns {
            let unfinished =
                cells.iter_mut().zip(&table.locks).filter(|(_, lock)| !is_searched(table, lock, &[*family]));
            for (cell, _) in unfinished {
                PENDING.clone_into(&mut cell.text);
                cell.tone = Tone::Neutral;
            }
        }
        self.columns.retain(|(family, cells)| is_news(*family, cells));
        for (outage, lock) in self.outages.iter_mut().zip(&table.locks) {
            let mut at_clients =
                table.columns.iter().zip(&lock.cells).filter(|(it, _)| table.counts_for_outage(it));
            outage.take_if(|_| {
                at_clients.any(|(_, cell)| cell.as_ref().is_some_and(|it| it.searched.is_none()))
            });
        }
    }

    pub fn outage_text(&self, row: usize) -> String {
        let unknown = if self.is_running { PENDING } else { "-" };
        self.outages[row].map_or(unknown.to_owned(), |outage| outage.to_string())
    }

    /// Says what the failing runs of each column show. Locks are named if their causes differ.
    pub fn causes(&self) -> Vec<(&'static str, String)> {
        let mut lines = Vec::new();
        for (family, cells) in &self.columns {
            let all = self
                .locks
                .iter()
                .zip(cells)
                .filter_map(|(lock, it)| Some((&*lock.name, cause(*family, it)?)));
            let all = Vec::from_iter(all);
            let causes = distinct(all.iter().map(|(_, cause)| cause));
            for cause in &causes {
                let names = Vec::from_iter(all.iter().filter(|it| it.1 == **cause).map(|it| it.0));
                let whose =
                    if causes.len() > 1 { format!("for {}, ", without_twins(&names)) } else { String::new() };
                lines.push((family.label(), format!("{whose}{cause}")));
            }
        }
        lines
    }
}

/// Some columns are left out if they are safe for every lock.
fn is_news(family: FaultFamily, cells: &[ShortCell<'_>]) -> bool {
    let is_not_safe = |cell: &ShortCell<'_>| cell.tone != Tone::Good && cell.text != PENDING;
    match family {
        // Its faults are those of `Partition` and `Refused`, and its own harm is told beside its floor.
        FaultFamily::KeptLock => false,
        _ if family.is_aside() => false,
        FaultFamily::None | FaultFamily::Drift | FaultFamily::Refused | FaultFamily::LostReply => {
            cells.iter().any(is_not_safe)
        }
        _ => true,
    }
}

/// `None` if the cell has no margin, or breaks without its fault too.
fn cause(family: FaultFamily, cell: &ShortCell<'_>) -> Option<String> {
    let (margin, _) = cell.margin.filter(|(it, _)| it.fault.is_some() || family == FaultFamily::None)?;
    let fault = margin.exceeded.first().map(|it| fault_and_cure(*it).0.to_owned());
    let keys = either(margin.widened_by.iter().map(|key| format!("`{key}`")));
    let cure = (!keys.is_empty()).then(|| format!("the failing run passes with a longer {keys}"));
    fault.into_iter().chain(cure).reduce(|fault, cure| format!("{fault}; {cure}"))
}

fn short_cell<'a>(lock: &'a GridLock, family: FaultFamily, columns: &[usize]) -> ShortCell<'a> {
    let slots = || columns.iter().map(|index| lock.cells[*index].as_ref());
    let cells = Vec::from_iter(slots().flatten());
    let undamaged = slots().filter(|slot| slot.is_none_or(|cell| cell.failure(Harm::Data).is_none()));
    let doubts = undamaged.filter_map(|slot| slot.map_or(Some(&Doubt::NotRun), |cell| cell.doubt.as_ref()));
    let doubt = doubts.into_iter().find(|doubt| **doubt != Doubt::NoTarget);
    let other = |harm: Harm| {
        let stalled = cells.iter().filter(|cell| cell.failure(harm).is_some_and(is_stall));
        Some(OtherHarm {
            harm,
            margin: weakest(&cells, harm)?.margin_of(harm),
            stall: stalled.filter_map(|it| it.outage).max(),
        })
    };
    let others = Vec::from_iter(Harm::all().filter(|harm| *harm != Harm::Data).filter_map(other));
    if let Some(worst) = weakest(&cells, Harm::Data) {
        let margin = worst.margin_of(Harm::Data).filter(|(it, _)| doubt.is_none() || it.safe.is_none());
        // Among several kinds of faults, the size of one would read as if it did the harm alone.
        let text = margin.filter(|_| family != FaultFamily::Other).and_then(|(it, _)| margin::plain(it));
        let text = text.unwrap_or_else(|| "unsafe".to_owned());
        let survived = margin.and_then(|(it, _)| it.safe_runs());
        return ShortCell {
            text,
            tone: Tone::Bad,
            damage: Damage::Done,
            worst: Some(worst),
            case: worst.failure(Harm::Data).map(|it| it.case.clone()),
            margin,
            others,
            survived,
        };
    }
    let [_, risk] = unsafe_harms(lock);
    let (text, tone) = match doubt {
        Some(Doubt::NotRun) => (CellVerdict::NotRun.word(), Tone::Neutral),
        Some(Doubt::NotSearched) => (CellVerdict::NoneFound.word(), Tone::Neutral),
        Some(_) => (CellVerdict::Unclear.word(), Tone::Neutral),
        None if cells.iter().all(|cell| cell.doubt.is_some()) => {
            (CellVerdict::NoTarget.word(), Tone::Neutral)
        }
        // Nothing stands between this harm and the data, so the cell must not read as safe.
        None if others.iter().any(|other| other.harm == risk) => (AT_RISK, Tone::Warning),
        None if !cells.iter().any(|cell| cell.rules_out(risk)) => ("not judged", Tone::Neutral),
        None => ("safe", Tone::Good),
    };
    let damage = if tone == Tone::Neutral { Damage::Unknown } else { Damage::RuledOut };
    let survived = (damage == Damage::RuledOut).then(|| cells.iter().map(|cell| cell.all_runs()).sum());
    ShortCell { text: text.to_owned(), tone, damage, worst: None, case: None, margin: None, others, survived }
}
