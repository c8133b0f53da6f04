//! Advice files for tests.

use super::CATALOGUE;
use fencepost::StopFlag;
use fencepost_job::advise::{AdviceResult, AdviseOptions, HazardResult, MeasuredTolerance, PlaceSample};
use fencepost_job::advise::{advise, advise_about};
use fencepost_job::guard::{HeadroomLoss, headroom_losses};
use fencepost_model::Hazard;
use fencepost_report as report;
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

/// Options for `advise` that inject each fault at every possible point.
pub const THOROUGH: AdviseOptions =
    AdviseOptions { runtime: Runtime::best(), jobs: None, places: PlaceSample::All };

pub fn parsed(source: &str) -> Advice {
    let file = parse_advice("lock.toml", source, &CATALOGUE.vocabulary(), &|_| Err("no logs".into()));
    file.unwrap_or_else(|diagnostics| panic!("{diagnostics}"))
}

/// An advice file with the result and the report of `advise`.
pub struct Advised {
    pub file: Advice,
    pub result: AdviceResult,
    pub text: String,
}

impl Advised {
    /// Runs `advise` on the advice file with this text, and checks that its computed tolerances match the
    /// simulated ones.
    pub fn of(file: &str) -> Advised {
        Advised::with(file, THOROUGH, &StopFlag::new()).with_formulas_checked()
    }

    /// Like `of`, for these hazards alone.
    pub fn about(hazards: &[Hazard], source: &str) -> Advised {
        let search =
            |file: &Advice| advise_about(&CATALOGUE, file, hazards, THOROUGH, &StopFlag::new()).unwrap();
        Advised::by(source, search).with_formulas_checked()
    }

    fn with_formulas_checked(self) -> Advised {
        assert_eq!(self.result.disagreements().count(), 0, "{}", report::advice::derivation(&self.result));
        self
    }

    /// Like `of`, for a lock in the [`ORDINARY`] environment.
    pub fn ordinary(lock: &str) -> Advised {
        Advised::of(&format!("{lock}\n{ORDINARY}"))
    }

    pub fn ordinary_about(hazards: &[Hazard], lock: &str) -> Advised {
        Advised::about(hazards, &format!("{lock}\n{ORDINARY}"))
    }

    pub fn with(source: &str, options: AdviseOptions, stop: &StopFlag) -> Advised {
        Advised::by(source, |file| advise(&CATALOGUE, file, options, stop, &mut |_| {}).unwrap())
    }

    fn by(source: &str, search: impl FnOnce(&Advice) -> AdviceResult) -> Advised {
        let file = parsed(source);
        let result = search(&file);
        let text = report::advice::describe(&file, &result);
        // Cargo shows this output only if the test fails.
        println!("{source}\n{text}");
        Advised { file, result, text }
    }

    pub fn row(&self, hazard: Hazard) -> &HazardResult {
        self.result.row(hazard).expect("every hazard has a row")
    }

    /// The largest size of this hazard that is safe, in milliseconds.
    pub fn safe_millis(&self, hazard: Hazard) -> u64 {
        match self.row(hazard).measured {
            MeasuredTolerance::UpTo { safe, .. } => safe / 1_000_000,
            MeasuredTolerance::Nothing => 0,
            measured => panic!("{hazard} came to {measured:?}"),
        }
    }

    pub fn headline(&self) -> String {
        report::advice::headline(&self.file, &self.result)
    }

    /// The reasons why the CI check `advise --gate` would fail for this file. `old` is the baseline that
    /// `--against` would name.
    pub fn losses(&self, old: Option<&Advised>) -> Vec<HeadroomLoss> {
        headroom_losses(&self.file, &self.result, old.map(|old| (&old.file, &old.result)))
    }
}
