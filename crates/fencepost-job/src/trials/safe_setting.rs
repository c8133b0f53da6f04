//! Finds a setting with which a kind of fault no longer gives a lock two holders.

use super::widening::{Widener, is_free_of};
use crate::changes::steps::Steps;
use crate::changes::{SuggestedChange, options, switches};
use crate::margins::limits::GuardedHarm;
use crate::margins::what_if::Tolerated;
use fencepost_explore::grid::{FaultFamily, Harm};
use fencepost_model::SettingKind;
use serde::{Deserialize, Serialize};

/// The most settings that get a whole search, for one kind of fault.
const MOST_SEARCHES: usize = 3;

/// A value of one option with which the search found no two holders under these faults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SafeSetting {
    pub faults: FaultFamily,
    pub option: String,
    pub value: String,
    /// The meaning of the value; empty unless it is a word.
    pub meaning: String,
}

impl Widener<'_> {
    /// Tries each other value of the flags and words, until one is safe. A longer time only moves a margin.
    pub fn safe_setting(&self, faults: FaultFamily) -> Option<SafeSetting> {
        let (table, lock) = (&self.job.table, self.job.in_grid(self.row));
        let mut cells = table.family(lock, faults);
        if faults == FaultFamily::Partition {
            cells.extend(table.family(lock, FaultFamily::LateWrite));
        }
        let failing =
            cells.iter().filter_map(|(_, cell)| self.job.worst.get(&cell.row)?.two_holders.as_ref());
        let failing = Vec::from_iter(failing);
        let is_spared = is_free_of(Harm::Exclusion);
        let vocabulary = self.job.what_if.catalogue.vocabulary();
        let steps = Steps::of(self.row, &vocabulary);
        let changes = switches(&self.row.lock).into_iter();
        let changed = changes.filter_map(|change| Some((steps.with(&change)?, change)));
        let promising =
            changed.filter(|(row, _)| failing.iter().all(|plan| self.helps(row, plan, is_spared)));
        let safe = promising.take(MOST_SEARCHES).find(|(row, _)| {
            let is_all = |tolerated: &Tolerated| *tolerated == Tolerated::All;
            self.job.tolerated_in(cells.clone(), row, GuardedHarm::TwoHolders, is_all).is_some()
                && self.job.what_if.works(row)
        });
        safe.map(|(_, change)| self.setting(faults, change))
    }

    fn setting(&self, faults: FaultFamily, change: SuggestedChange) -> SafeSetting {
        let (option, value) = (change.option, change.then.to_string());
        let spec = options(&self.row.lock).into_iter().find(|(spec, _)| spec.name == option);
        let words = match spec.map(|(spec, _)| spec.kind) {
            Some(SettingKind::Word(words)) => words,
            _ => &[],
        };
        let meaning = words.iter().find(|(word, _)| *word == value).map_or("", |(_, meaning)| meaning);
        SafeSetting { faults, option, value, meaning: meaning.trim().to_owned() }
    }
}
