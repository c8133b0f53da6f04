//! The stored run that `--against` names. Whatever it lacks could get worse unnoticed, so it has to be whole.

use crate::output::print_stderr;
use fencepost_report::stored::missing_runs;
use fencepost_sweep::Refused;
use fencepost_sweep::store::{StoredRow, StoredSweep, find};

pub(super) struct Baseline {
    /// The folder, as it is shown.
    pub name: String,
    pub rows: Vec<StoredRow>,
    pub stored: StoredSweep,
}

impl Baseline {
    /// Fails if the run was stopped or killed, or if some of its runs are missing.
    pub fn open(run: &str) -> Result<Baseline, Refused> {
        let stored = find(Some(run))?;
        let rows = stored.count_runs()?.rows;
        let name = stored.dir.display().to_string();
        let has_ended = stored.head.finished.as_ref().is_some_and(|end| !end.stopped);
        let flaw = missing_runs(&rows).or((!has_ended).then(|| "it was stopped before its end".to_owned()));
        match flaw {
            Some(flaw) => Err(Refused::bad(
                format!("`{name}` is not a whole run: {flaw}"),
                "run the baseline again, and let it end",
            )),
            None => Ok(Baseline { name, rows, stored }),
        }
    }

    /// Fails unless the baseline has searched for margins, as a run with `--grid` does.
    pub fn require_search(&self) -> Result<(), Refused> {
        let mut searches = self.rows.iter().flat_map(|row| &row.search);
        if searches.any(|it| it.margin.is_some() && it.margins.is_empty()) {
            let name = &self.name;
            print_stderr(&format!(
                "note: `{name}` comes from an older search, so its margins are not compared\n"
            ));
        }
        if self.stored.head.asked.grid || self.rows.iter().any(|row| row.search.is_some()) {
            return Ok(());
        }
        let message = format!("`{}` has no margins to compare with", self.name);
        Err(Refused::bad(message, "run the baseline again with `--grid`"))
    }
}
