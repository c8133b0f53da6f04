//! The stored run that `--against` names. Whatever it lacks could get worse unnoticed, so it has to be whole.

use fencepost_report::stored::missing_runs;
use fencepost_sweep::Refused;
use fencepost_sweep::store::{Head, StoredRow, StoredSweep, find};

/// The first format of stored runs that has a margin for each harm.
const MARGINS_BY_HARM: u32 = 6;
const WITH_THIS_RELEASE: &str = "run the baseline again with this release";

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
        let has_ended = stored.head.is_complete();
        let flaw = missing_runs(&rows).or((!has_ended).then(|| "it was stopped before its end".to_owned()));
        match flaw {
            Some(flaw) => Err(Refused::bad(
                format!("`{name}` is not a whole run: {flaw}"),
                "run the baseline again, and let it end",
            )),
            None => Ok(Baseline { name, rows, stored }),
        }
    }

    /// Fails unless the baseline has all that a run with this head compares: its seeds, its margins and its figures.
    pub fn require_comparable(&self, head: &Head) -> Result<(), Refused> {
        let refusal = |lack: &str, help: &str| Err(Refused::bad(format!("`{}` {lack}", self.name), help));
        let own = &self.stored.head;
        if let Some(part) = own.partition.filter(|part| head.partition != Some(*part)) {
            return refusal(
                &format!("is only part {part} of a run"),
                "join its parts with `fencepost merge`",
            );
        }
        if head.asked.grid && !own.asked.grid && self.rows.iter().all(|row| row.search.is_none()) {
            return refusal("has no margins to compare with", "run the baseline again with `--grid`");
        }
        if head.asked.grid && own.format < MARGINS_BY_HARM {
            return refusal(
                "has the margins of an older search, which cannot be compared",
                WITH_THIS_RELEASE,
            );
        }
        let lacks_search = |row: &&StoredRow| row.search.is_none() && row.lost.is_none();
        let is_searched = head.asked.grid && own.asked.grid && own.partition.is_none();
        if let Some(row) = self.rows.iter().find(lacks_search).filter(|_| is_searched) {
            let lack = format!("lacks the search of {}/{}", row.head.scenario, row.head.variant);
            return refusal(&lack, "run the baseline again, and let it end");
        }
        let has_floors = head.rows.iter().any(|row| !row.expect.floors.is_empty());
        if has_floors && self.rows.iter().all(|row| row.figures.work.is_none()) {
            return refusal("has no waits and jobs to compare with", WITH_THIS_RELEASE);
        }
        Ok(())
    }
}
