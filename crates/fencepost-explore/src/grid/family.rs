//! Groups the scenarios of a grid by their faults, as the short table does.

use super::{Cell, Column, Doubt, GridLock, GridTable, Harm};
use crate::tolerance::LOST_REPLY_SCENARIO;
use fencepost_model::{FaultImpact, FaultKind};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

fencepost_model::named! {
    /// A column of the short grid.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum FaultFamily {
        /// nothing goes wrong
        None = "no fault",
        /// a holder or a server dies
        Crash = "crash",
        /// clients and the lock's servers are cut off from each other, and the holder still reaches the data
        Partition = "partition",
        /// the holder is cut off from the data too, and TCP delivers its write afterwards
        LateWrite = "late write",
        /// a clock is wrong
        Skew = "clock skew",
        /// a clock runs fast or slow
        Drift = "clock drift",
        /// a holder or a server stops for a while
        Pause = "pause",
        /// a server is short of memory, and evicts a key
        Eviction = "eviction",
        /// any other fault, or several kinds together
        Other = "other faults",
        /// the servers refuse connections, and keep their data
        Refused = "refused",
        /// a message is lost, and its connection breaks
        LostReply = "lost reply",
        /// the servers cannot be reached by a holder that has to keep its lock
        KeptLock = "kept lock",
        /// a holder is cut off from the servers, and pauses
        PauseInPartition = "pause in a partition",
        /// a holder is cut off from the servers, and a clock jumps
        JumpInPartition = "jump in a partition",
        /// a holder is cut off from the servers, and the clocks drift
        DriftInPartition = "drift in a partition",
        /// a holder pauses after the timer of its write has started, and before the write is sent
        PausedWrite = "pause before a write",
    }
}

impl FaultFamily {
    /// The family of one of a job's scenarios, if its faults do not tell it. In other suites a drift counts as clock skew,
    /// which their JSON relies on.
    fn of_job_scenario(id: &str) -> Option<FaultFamily> {
        match id {
            "job-drift" => Some(FaultFamily::Drift),
            "job-evict" => Some(FaultFamily::Eviction),
            "job-pause-write" => Some(FaultFamily::PausedWrite),
            "job-refused" => Some(FaultFamily::Refused),
            LOST_REPLY_SCENARIO => Some(FaultFamily::LostReply),
            "job-keeps-lock-cut" | "job-keeps-lock-refused" => Some(FaultFamily::KeptLock),
            "job-cut-pause" => Some(FaultFamily::PauseInPartition),
            "job-cut-jump" => Some(FaultFamily::JumpInPartition),
            "job-cut-drift" => Some(FaultFamily::DriftInPartition),
            _ => None,
        }
    }

    /// The family that has the second fault of a pair without the partition; `None` if this is no pair.
    pub const fn alone(self) -> Option<FaultFamily> {
        match self {
            FaultFamily::PauseInPartition => Some(FaultFamily::Pause),
            FaultFamily::JumpInPartition => Some(FaultFamily::Skew),
            FaultFamily::DriftInPartition => Some(FaultFamily::Drift),
            _ => None,
        }
    }

    /// Whether it measures a fault beside a partition.
    pub const fn is_pair(self) -> bool {
        self.alone().is_some()
    }

    /// Whether its runs leave out most of the work, and its margins are told below the table.
    pub const fn is_aside(self) -> bool {
        self.is_pair() || matches!(self, FaultFamily::PausedWrite)
    }

    /// Whether a job has these scenarios only if its file asks about them.
    pub const fn is_on_request(self) -> bool {
        matches!(self, FaultFamily::Refused | FaultFamily::LostReply | FaultFamily::KeptLock)
    }

    /// Whether `[floor.data]` and `[floor.two-holders]` have a key for it.
    pub fn has_key(self) -> bool {
        !matches!(self, FaultFamily::Drift | FaultFamily::DriftInPartition | FaultFamily::PausedWrite)
            && !self.is_on_request()
    }

    /// Its name in tables and sentences. [`word`](Self::word) is that in JSON.
    pub const fn label(self) -> &'static str {
        match self {
            FaultFamily::LateWrite => "delayed write",
            other => other.word(),
        }
    }

    /// Its name in a job file.
    pub fn key(self) -> String {
        self.word().replace(' ', "-")
    }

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

    pub fn of_column(table: &GridTable, index: usize) -> FaultFamily {
        if let Some(family) = FaultFamily::of_job_scenario(&table.columns[index].scenario.id) {
            return family;
        }
        let mut cells = table.locks.iter().filter_map(|lock| lock.cells[index].as_ref());
        let cuts_off_data = cells.any(|cell| cell.job.is_some_and(|job| job.write_timeout.is_some()));
        let families =
            BTreeSet::from_iter(table.columns[index].faults.iter().map(|word| FaultFamily::of_fault(word)));
        match Vec::from_iter(families)[..] {
            [] => FaultFamily::None,
            [FaultFamily::Partition] if cuts_off_data => FaultFamily::LateWrite,
            [only] => only,
            _ => FaultFamily::Other,
        }
    }
}

/// Of the cells in which this harm was done, the one whose margin protects least. An unknown margin comes first.
pub fn weakest<'a>(cells: &[&'a Cell], harm: Harm) -> Option<&'a Cell> {
    let harmed = cells.iter().copied().filter(|cell| cell.failure(harm).is_some());
    harmed.min_by_key(|cell| cell.margin_of(harm).map(|(margin, _)| margin.rank()))
}

pub(super) fn is_on_request(scenario: &str) -> bool {
    FaultFamily::of_job_scenario(scenario).is_some_and(FaultFamily::is_on_request)
}

impl Column {
    /// See [`FaultFamily::is_aside`].
    pub fn is_aside(&self) -> bool {
        FaultFamily::of_job_scenario(&self.scenario.id).is_some_and(FaultFamily::is_aside)
    }
}

impl GridTable {
    /// Whether the scenarios are those that `compare` writes for a job.
    pub fn is_of_job(&self) -> bool {
        self.columns.iter().any(|column| column.scenario.id.starts_with("job-"))
    }

    /// Whether a scenario counts for the longest outage of a lock. In a suite, every fault does. A job's scenarios keep
    /// servers down for as long as it takes to do harm, so those would only show that time.
    pub fn counts_for_outage(&self, column: &Column) -> bool {
        match self.is_of_job() {
            true => {
                !column.scenario.hits_servers && !is_on_request(&column.scenario.id) && !column.is_aside()
            }
            false => !column.faults.is_empty(),
        }
    }

    /// The cells of a lock in one family, without those whose faults have no target.
    pub fn family<'a>(&'a self, lock: &'a GridLock, family: FaultFamily) -> Vec<(&'a Column, &'a Cell)> {
        let indexes = (0..self.columns.len()).filter(|index| FaultFamily::of_column(self, *index) == family);
        let cells = indexes.filter_map(|index| Some((&self.columns[index], lock.cells[index].as_ref()?)));
        cells.filter(|(_, cell)| cell.doubt != Some(Doubt::NoTarget)).collect()
    }

    /// The cell with the longest outage of a lock; `None` if none was measured. Of outages that read the same, it is the
    /// first.
    pub fn longest_outage<'a>(&'a self, lock: &'a GridLock) -> Option<(&'a Column, &'a Cell)> {
        let columns =
            self.columns.iter().zip(&lock.cells).filter(|(column, _)| self.counts_for_outage(column));
        let mut cells = columns.filter_map(|(column, cell)| Some((column, cell.as_ref()?)));
        let longest = cells.clone().filter_map(|(_, cell)| cell.outage).max()?.to_string();
        cells.find(|(_, cell)| cell.outage.is_some_and(|it| it.to_string() == longest))
    }
}
