//! Benchmarks the search of `explore two-owners --strategy systematic`: two owners on one Redis, with two
//! faults injected into each run.

use fencepost_catalogue::catalogue;
use fencepost_explore::search::{SearchTarget, Strategy, SystematicOptions, SystematicStrategy};
use fencepost_scenario::Scenario;
use fencepost_sim::Runtime;
use fencepost_sweep::{Catalogue, StopFlag};

const TEXT: &str = include_str!("../../../scenarios/claims/two-owners.toml");

pub struct Plans {
    catalogue: Catalogue,
    scenario: Scenario,
}

impl Plans {
    pub fn new() -> Plans {
        let catalogue = catalogue();
        let scenario = super::parse("two-owners", TEXT, &catalogue);
        Plans { catalogue, scenario }
    }

    /// Runs a sample of the plans that inject two faults, and returns how many were run. The sample takes
    /// every `every`-th choice of the first fault, and pairs it with all choices of the second.
    pub fn run(&self, every: usize) -> u64 {
        let target = SearchTarget::new(&self.catalogue, &self.scenario, "redis", Runtime::best())
            .expect("the scenario has this variant");
        // Turn off the skipping of equivalent plans. Detecting them would first need a recorded run for each
        // single fault.
        let options = SystematicOptions { merge: false, ..SystematicOptions::default() };
        let search = SystematicStrategy::new(&target, options).expect("the run without faults completes");
        let (_, firsts) = search.size();
        let units = search.units().expect("a systematic search is finite");
        let pairs = (units - firsts as u64..units).step_by(every);
        pairs.filter_map(|unit| search.work(&target, unit, &StopFlag::new())).map(|found| found.runs).sum()
    }
}
