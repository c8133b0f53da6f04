//! Searches for the headroom of advice files.

use super::CATALOGUE;
use fencepost::StopFlag;
use fencepost_job::guard::{FloorFailure, floor_failures};
use fencepost_job::headroom_search::{
    Agreement, HazardResult, Headroom, HeadroomOptions, HeadroomResult, MeasuredTolerance, PlaceSample,
    SuggestedChange, environment_key, search,
};
use fencepost_model::Hazard;
use fencepost_scenario::{Advice, parse_advice};
use fencepost_sim::Runtime;

/// The environment of an ordinary deployment.
pub const ORDINARY: &str = r#"
[environment]
pause       = { p50 = "8ms", p99 = "210ms", max = "4.1s", over = "30d" }
unreachable = { p50 = "1s", max = "12s", over = "30d" }
round-trip  = { p50 = "1ms", p99 = "8ms", max = "40ms" }
clock       = { step = "200ms", drift = "200ppm" }
failover    = { detect = "5s", promote = "2s", lag = "100ms", per-year = 4 }
holds       = { max = "4s" }
"#;

/// Options that inject each fault at every possible point.
pub const THOROUGH: HeadroomOptions =
    HeadroomOptions { runtime: Runtime::best(), jobs: None, places: PlaceSample::All };

/// Options that inject each fault at every `nth` point.
pub fn sampling(nth: usize) -> HeadroomOptions {
    HeadroomOptions { places: PlaceSample::Some { nth, from: 0 }, ..THOROUGH }
}

pub fn all_hazards() -> Vec<Hazard> {
    Hazard::ALL.iter().map(|(hazard, ..)| *hazard).collect()
}

pub fn parsed(source: &str) -> Advice {
    let file = parse_advice("lock.toml", source, &CATALOGUE.vocabulary(), &|_| Err("no logs".into()));
    file.unwrap_or_else(|diagnostics| panic!("{diagnostics}"))
}

/// An advice file with the result of the search for its headroom.
pub struct Searched {
    pub file: Advice,
    pub result: HeadroomResult,
}

impl Searched {
    /// Searches every hazard at every point, and checks that the formulas match the simulated tolerances.
    pub fn of(source: &str) -> Searched {
        Searched::about(&all_hazards(), source)
    }

    /// Like `of`, for these hazards alone.
    pub fn about(hazards: &[Hazard], source: &str) -> Searched {
        let searched = Searched::with(parsed(source), hazards, THOROUGH, &StopFlag::new());
        for row in &searched.result.rows {
            assert!(!matches!(row.agreement, Agreement::TooStrong | Agreement::TooWeak), "{}", in_words(row));
        }
        searched
    }

    /// Like `of`, for a lock in the [`ORDINARY`] environment.
    pub fn ordinary(lock: &str) -> Searched {
        Searched::of(&format!("{lock}\n{ORDINARY}"))
    }

    pub fn ordinary_about(hazards: &[Hazard], lock: &str) -> Searched {
        Searched::about(hazards, &format!("{lock}\n{ORDINARY}"))
    }

    /// Searches every hazard at every `nth` point.
    pub fn sampled(nth: usize, source: &str) -> Searched {
        Searched::with(parsed(source), &all_hazards(), sampling(nth), &StopFlag::new())
    }

    pub fn with(file: Advice, hazards: &[Hazard], options: HeadroomOptions, stop: &StopFlag) -> Searched {
        let result = search(&CATALOGUE, &file, hazards, options, stop).unwrap();
        let searched = Searched { file, result };
        // Cargo shows this output only if the test fails.
        println!("{}\n{}\n", searched.file.text, searched.describe());
        searched
    }

    /// One line for each hazard.
    pub fn describe(&self) -> String {
        let rows = self.result.rows.iter().chain(&self.result.keeps_lock);
        rows.map(in_words).collect::<Vec<_>>().join("\n")
    }

    pub fn row(&self, hazard: Hazard) -> &HazardResult {
        self.result.row(hazard).expect("the hazard was searched")
    }

    /// The largest size of this hazard that is safe, in milliseconds.
    pub fn safe_millis(&self, hazard: Hazard) -> u64 {
        match self.row(hazard).measured {
            MeasuredTolerance::UpTo { safe, .. } => safe / 1_000_000,
            MeasuredTolerance::Nothing => 0,
            measured => panic!("{hazard} came to {measured:?}"),
        }
    }

    /// The property that this hazard breaks first; `None` if no run failed.
    pub fn broken(&self, hazard: Hazard) -> Option<&'static str> {
        self.row(hazard).failing_run.as_ref().map(|(property, _)| *property)
    }

    /// Whether there is headroom for every hazard; `None` if the file does not say enough to tell.
    pub fn is_safe(&self) -> Option<bool> {
        let HeadroomResult { rows, long_work, not_as_given, .. } = &self.result;
        let is_short = |row: &HazardResult| {
            matches!(row.headroom, Headroom::None | Headroom::Short(_) | Headroom::NotPromised)
        };
        if rows.iter().any(is_short) || long_work.as_ref().is_some_and(|work| !work.is_harmless) {
            return Some(false);
        }
        let is_unknown = |row: &HazardResult| match row.headroom {
            Headroom::NotKnown(_) => true,
            Headroom::NotAsked => environment_key(row.hazard).is_some(),
            _ => false,
        };
        (!rows.iter().any(is_unknown) && not_as_given.is_empty()).then_some(true)
    }

    pub fn changes(&self) -> Vec<SuggestedChange> {
        self.result.proposals().into_iter().flat_map(|proposal| proposal.changes).collect()
    }

    /// The reasons why `compare` fails the floors directly under `[floor]`.
    pub fn failures(&self) -> Vec<FloorFailure> {
        floor_failures(&self.file, &self.result)
    }
}

fn in_words(row: &HazardResult) -> String {
    let HazardResult { hazard, measured, headroom, agreement, formula, remedy, user_amount, .. } = row;
    format!("{hazard} of {user_amount:?}: {measured:?}, {headroom:?}, {agreement:?}, {formula:?}, {remedy:?}")
}
