//! Benchmarks the search of `explore two-owners --strategy systematic`: two owners on one Redis, with two
//! faults injected into each run.

use fencepost_catalogue::catalogue;
use fencepost_explore::search::{SearchTarget, Strategy, SystematicOptions, SystematicStrategy};
use fencepost_explore::{Catalogue, StopFlag};
use fencepost_scenario::{Scenario, parse};
use fencepost_sim::Runtime;

const TEXT: &str = include_str!("../../../scenarios/claims/two-owners.toml");

pub struct Plans {
    catalogue: Catalogue,
    scenario: Scenario,
}

impl Plans {
    pub fn new() -> Plans {
        let catalogue = catalogue();
        let scenario = parse("two-owners", "two-owners.toml", TEXT, &catalogue.vocabulary());
        let scenario = scenario.unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false)));
        Plans { catalogue, scenario }
    }

    /// Runs a sample of the two-fault plans: one in `every` first faults, combined with all second faults.
    /// Returns the number of plans.
    pub fn run(&self, every: usize) -> u64 {
        let field = SearchTarget::new(&self.catalogue, &self.scenario, "redis", Runtime::best())
            .expect("it is there");
        // Do not merge equivalent plans: that would first need a recorded run for every single fault.
        let options = SystematicOptions { merge: false, ..SystematicOptions::default() };
        let search = SystematicStrategy::new(&field, options).expect("the calm run");
        let (_, firsts) = search.size();
        let units = search.units().expect("it is finite");
        let pairs = (units - firsts as u64..units).step_by(every);
        pairs.filter_map(|unit| search.work(&field, unit, &StopFlag::new())).map(|found| found.runs).sum()
    }
}
