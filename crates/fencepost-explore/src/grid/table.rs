//! Arranges the rows of a stored run as tables of locks and scenarios.

use super::family::is_on_request;
use super::{Cell, Doubt, Harm, RunHarms};
use fencepost_model::{Gate, SettingValue};
use fencepost_sweep::NotRepeated;
use fencepost_sweep::store::{Head, RowHead, ScenarioHead, StoredRow};

/// The results of a stored run by lock and scenario.
#[non_exhaustive]
#[derive(Clone, Debug, Default)]
pub struct Grid {
    /// One table for each group of scenarios that have most of their locks in common.
    pub tables: Vec<GridTable>,
}

#[non_exhaustive]
#[derive(Clone, Debug, Default)]
pub struct GridTable {
    pub columns: Vec<Column>,
    pub locks: Vec<GridLock>,
}

#[non_exhaustive]
#[derive(Clone, Debug)]
pub struct Column {
    pub scenario: ScenarioHead,
    /// The kinds of faults in its runs, by their names in scenario files.
    pub faults: Vec<String>,
}

/// A row of the grid: the variants that have the same name, lock, gate and defects.
#[non_exhaustive]
#[derive(Clone, Debug)]
pub struct GridLock {
    /// The name of the variants. Their lock, gate or defects are added if another row has the same name.
    pub name: String,
    /// The variant in the first scenario that has it.
    pub head: RowHead,
    /// The settings that are not the same in all scenarios.
    pub varying: Vec<String>,
    /// One entry for each column; `None` if that scenario does not have the lock.
    pub cells: Vec<Option<Cell>>,
}

/// The extent of one harm in all scenarios of a lock.
#[non_exhaustive]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockTotal {
    /// The number of random runs with this harm. It is 0 if only the search found it.
    Broke(u64),
    /// The random runs and the search agree in every scenario that it does not occur.
    Held,
    /// No run showed it, but a scenario was not searched, not run or unclear.
    NoneFound,
    NotOffered,
}

impl Grid {
    /// Builds the grid from the rows of a stored run. `harms` has one entry for each of them.
    pub fn of(head: &Head, rows: &[StoredRow], harms: Vec<RunHarms>) -> Grid {
        let not_repeated = head.finished.as_ref().map_or(&[][..], |finished| &finished.not_repeated);
        let mut cells = rows.iter().zip(harms).enumerate().map(|(index, (row, harms))| {
            let is_of_row = |it: &NotRepeated| {
                it.case.scenario == row.head.scenario && it.case.variant == row.head.variant
            };
            let mut cell = Cell::of(index, row, harms, !not_repeated.iter().any(is_of_row));
            if head.asked.grid && cell.doubt == Some(Doubt::NotSearched) {
                cell.doubt = Some(Doubt::Unclear("the run ended before its search".to_owned()));
            }
            cell
        });
        let mut tables: Vec<GridTable> = Vec::new();
        for scenario in rows.chunk_by(|one, next| one.head.scenario == next.head.scenario) {
            let index = tables.iter().position(|table| table.fits(scenario)).unwrap_or_else(|| {
                tables.push(GridTable::default());
                tables.len() - 1
            });
            tables[index].add(scenario, &mut cells);
        }
        tables.iter_mut().for_each(GridTable::make_names_unique);
        Grid { tables }
    }

    /// The table with the most cells, whose locks a report compares; `None` if nothing was selected.
    pub fn main_table(&self) -> Option<&GridTable> {
        self.tables.iter().rev().max_by_key(|table| table.cells().count())
    }

    pub fn cells(&self) -> impl Iterator<Item = (&GridLock, &Column, &Cell)> {
        self.tables.iter().flat_map(GridTable::cells)
    }
}

impl GridTable {
    /// Every cell, row by row.
    pub fn cells(&self) -> impl Iterator<Item = (&GridLock, &Column, &Cell)> {
        self.locks.iter().flat_map(|lock| {
            self.columns
                .iter()
                .zip(&lock.cells)
                .filter_map(move |(column, cell)| Some((lock, column, cell.as_ref()?)))
        })
    }

    /// Whether the table and the scenario share at least half of the locks of the one that has fewer.
    fn fits(&self, scenario: &[StoredRow]) -> bool {
        let shared = scenario.iter().filter(|row| self.locks.iter().any(|lock| lock.is(&row.head))).count();
        let is_same_kind = self.columns[0].scenario.is_pattern() == scenario[0].of.is_pattern();
        is_same_kind && shared * 2 > scenario.len().min(self.locks.len())
    }

    fn add(&mut self, scenario: &[StoredRow], cells: &mut impl Iterator<Item = Cell>) {
        let mut faults: Vec<String> =
            scenario.iter().flat_map(|row| &row.faults).map(|it| it.word.clone()).collect();
        faults.sort_unstable();
        faults.dedup();
        self.columns.push(Column { scenario: scenario[0].of.clone(), faults });
        for (row, cell) in scenario.iter().zip(cells) {
            let index = self.locks.iter().position(|lock| lock.is(&row.head)).unwrap_or_else(|| {
                let (name, head) = (row.head.variant.clone(), row.head.clone());
                self.locks.push(GridLock { name, head, varying: Vec::new(), cells: Vec::new() });
                self.locks.len() - 1
            });
            let lock = &mut self.locks[index];
            // Skip the scenarios that a job file asks for: they change a setting only to isolate their fault.
            if !is_on_request(&row.head.scenario) {
                lock.note_differences(&row.head);
            }
            lock.cells.resize(self.columns.len() - 1, None);
            lock.cells.push(Some(cell));
        }
        self.locks.iter_mut().for_each(|lock| lock.cells.resize(self.columns.len(), None));
    }

    fn make_names_unique(&mut self) {
        let heads: Vec<RowHead> = self.locks.iter().map(|lock| lock.head.clone()).collect();
        for GridLock { name, head, .. } in &mut self.locks {
            let namesakes = || heads.iter().filter(|other| other.variant == head.variant);
            let mut marks = Vec::new();
            marks.extend(namesakes().any(|other| other.lock != head.lock).then(|| head.lock.clone()));
            marks.extend(
                namesakes().any(|other| other.gate != head.gate).then(|| format!("gate {}", head.gate)),
            );
            if namesakes().any(|other| other.defects != head.defects) {
                marks.extend(head.defects.iter().cloned());
            }
            if !marks.is_empty() {
                *name = format!("{name} ({})", marks.join(", "));
            }
        }
    }
}

impl GridLock {
    pub fn gate(&self) -> Gate {
        Gate::of(&self.head.gate).unwrap_or_default()
    }

    fn is(&self, other: &RowHead) -> bool {
        let key = |head: &'_ RowHead| {
            (head.variant.clone(), head.lock.clone(), head.gate.clone(), head.defects.clone())
        };
        self.head.variant == other.variant && key(&self.head) == key(other)
    }

    fn note_differences(&mut self, other: &RowHead) {
        let head = &self.head;
        let settings = head.settings.iter().filter(|(name, value)| other.settings.get(name) != Some(value));
        let keys = [("commit", head.commit != other.commit), ("provider", head.provider != other.provider)];
        let keys = keys.into_iter().filter_map(|(name, differs)| differs.then_some(name));
        for name in settings.map(|(name, _)| name).chain(keys) {
            if !self.varying.iter().any(|known| known == name) {
                self.varying.push(name.to_owned());
            }
        }
    }

    /// Its lease; `None` if it has no setting `ttl`.
    pub fn lease(&self) -> Option<&SettingValue> {
        self.head.settings.get("ttl")
    }

    /// The number of its random runs in all scenarios.
    pub fn runs(&self) -> u64 {
        self.cells.iter().flatten().map(|cell| cell.runs).sum()
    }

    /// The number of runs of the search in all scenarios.
    pub fn searched(&self) -> u64 {
        self.cells.iter().flatten().filter_map(|cell| cell.searched).sum()
    }

    pub fn failures(&self, harm: Harm) -> impl Iterator<Item = &super::Failure> {
        self.cells.iter().flatten().filter_map(move |cell| cell.failure(harm))
    }

    pub fn total(&self, harm: Harm) -> LockTotal {
        // A fault that has no target in this lock cannot harm it.
        let is_spared = |cell: &Cell| cell.rules_out(harm) || cell.doubt == Some(Doubt::NoTarget);
        let mut cells = self.cells.iter().flatten();
        match self.failures(harm).map(|failure| failure.runs).reduce(|sum, runs| sum + runs) {
            Some(runs) => LockTotal::Broke(runs),
            None if cells.clone().any(|cell| cell.not_offered.contains(&harm)) => LockTotal::NotOffered,
            None if cells.any(|cell| cell.rules_out(harm))
                && self.cells.iter().all(|cell| cell.as_ref().is_some_and(is_spared)) =>
            {
                LockTotal::Held
            }
            None => LockTotal::NoneFound,
        }
    }
}
