//! Answers whether the locks of a run are safe.

use super::LoadedRun;
use super::format::{counted, of, thousands};
use super::recommendation::DAMAGE;
use fencepost_explore::store::StoredRow;
use fencepost_model::property_name;

/// Whether the locks of a run are safe, with the reason.
pub struct Safety {
    /// `Yes`, `No`, or `Not known` if runs are missing or crashed, or every lock has a planted defect.
    pub word: &'static str,
    pub why: String,
}

impl Safety {
    /// Judges a run. Any harm counts, even if the scenario expects it.
    pub fn of(loaded: &LoadedRun) -> Safety {
        // Ignore variants with planted defects, whose failures say nothing about the real lock.
        let rows = || loaded.rows.iter().filter(|row| row.head.defects.is_empty());
        let worst = rows().filter_map(|row| harm(row).map(|(property, runs)| (runs, property, row)));
        if let Some((runs, property, row)) =
            worst.max_by_key(|(runs, property, _)| (DAMAGE.contains(property), *runs))
        {
            let (what, runs) = (row.head.describe(property), of(runs, row.runs));
            let harmed = rows().filter(|row| harm(row).is_some()).count();
            let rest = if harmed > 1 {
                format!("; {} of {} combinations of scenario and lock are not safe", harmed, rows().count())
            } else {
                String::new()
            };
            let why = format!("{what} in {runs} runs of {}/{}{rest}", row.head.scenario, row.head.variant);
            return Safety { word: "No", why };
        }
        let runs = rows().map(|row| row.runs).sum::<u64>();
        let is_whole = loaded.incomplete().is_none();
        let (word, why) = if rows().next().is_none() {
            ("Not known", "every lock in this run has a bug on purpose".to_owned())
        } else if !is_whole || runs == 0 || rows().any(|row| row.crashes > 0 || row.lost.is_some()) {
            ("Not known", format!("{} did no harm, but others are missing", counted(runs, "run")))
        } else {
            ("Yes", format!("none of {} runs with these faults did harm", thousands(runs)))
        };
        Safety { word, why }
    }
}

/// The most serious harm in one scenario variant, and the number of runs that showed it.
fn harm(row: &StoredRow) -> Option<(&str, u64)> {
    let does_harm = |name: &str| match row.head.gate.as_str() {
        // Without a check at the resource, two simultaneous holders count as harm even if no data was
        // damaged.
        "none" => {
            DAMAGE.contains(&name)
                || [property_name::EXCLUSIVE_BELIEF, property_name::EXCLUSIVE_GRANT].contains(&name)
        }
        // With an idempotency key or a version check, only a lost update is harm: it does not matter which
        // owner writes.
        "once-per-key" | "if-version" => name == property_name::NO_LOST_UPDATE,
        _ => DAMAGE.contains(&name),
    };
    let broken = row.properties.iter().filter(|one| one.broken > 0 && does_harm(&one.property));
    let worst = broken.max_by_key(|one| (DAMAGE.contains(&one.property.as_str()), one.broken));
    worst.map(|one| (one.property.as_str(), one.broken))
}
