//! Compares a user's lock with a built-in one, in an ordinary Rust test.

use crate::typed_command::cargo_run_beside_test;
use anstream::adapter::strip_str;
use fencepost_explore::{ComparedLocks, LockComparison};
use fencepost_report::lock_comparison;
use fencepost_sim::SimSystem;
use fencepost_sweep::{Catalogue, Refused, Seeds, StopFlag, SweepOptions};
use std::ops::Range;

/// Compares your own lock with the built-in lock for the same servers. Both run the same plans, in every
/// scenario that fits your lock.
///
/// ```
/// use fencepost::redis;
///
/// // Put your own lock in the place of `RedisLock`.
/// fencepost::compare("mine", redis::system(redis::RedisLock::new)).seeds(0..2).assert_no_worse();
/// ```
///
/// # Panics
///
/// Panics if a built-in lock has this name.
pub fn compare(name: &str, system: impl SimSystem + 'static) -> ComparisonTrial {
    let catalogue = fencepost_catalogue::catalogue().with(name, system);
    ComparisonTrial { catalogue, reference: None, seeds: Seeds::first(RUNS) }
}

/// The default number of runs of each lock in each scenario variant: enough to find common failures quickly.
const RUNS: u64 = 20;

/// Your own lock, ready to be compared. Start with [`compare`].
#[must_use = "nothing is run before `assert_no_worse` or `run` is called"]
pub struct ComparisonTrial {
    catalogue: Catalogue,
    reference: Option<String>,
    seeds: Seeds,
}

/// The results of a comparison.
pub struct ComparisonResult {
    pub comparison: LockComparison,
    /// A readable description of how the two locks' results differ, without terminal colours.
    pub message: String,
}

impl ComparisonTrial {
    /// Sets the lock to compare with.
    pub fn with(mut self, reference: &str) -> ComparisonTrial {
        self.reference = Some(reference.to_owned());
        self
    }

    /// Sets the range of seeds. More seeds find rarer failures. The default is the first 20.
    pub fn seeds(mut self, seeds: Range<u64>) -> ComparisonTrial {
        self.seeds = Seeds { from: seeds.start, to: seeds.end };
        self
    }

    /// Runs both locks, and panics with a list of the differences if yours is worse anywhere.
    ///
    /// # Panics
    ///
    /// Also panics if the locks cannot be compared.
    #[track_caller]
    pub fn assert_no_worse(self) {
        match self.run() {
            Ok(result) if result.comparison.exit() == crate::Exit::AsExpected => {}
            Ok(result) => panic!("{}", result.message),
            Err(refused) => panic!("{refused}"),
        }
    }

    /// Runs both locks and returns the differences.
    ///
    /// Fails if the locks cannot be compared.
    pub fn run(self) -> Result<ComparisonResult, Refused> {
        if self.seeds.count() == 0 {
            return Err(Refused::bad("no seed is compared", "say which: `.seeds(0..500)`"));
        }
        let index = crate::command::index(&self.catalogue)?;
        let locks = ComparedLocks::resolve(&self.catalogue, &index, None, self.reference.as_deref())?;
        let options = SweepOptions { seeds: Some(self.seeds), ..SweepOptions::default() };
        let mut comparison = locks.run(&self.catalogue, options, &StopFlag::new(), &mut |_, _| {});
        comparison.find_needed_faults(&self.catalogue, &index, options.runtime);
        let text = lock_comparison::to_text(&locks, &comparison, false);
        // Rewrite the suggested replay commands to use `cargo run`, because only the binary of the user's
        // project contains their lock.
        let replay = format!("{} replay", cargo_run_beside_test());
        let message = strip_str(&text).to_string().replace("fencepost replay", &replay);
        Ok(ComparisonResult { comparison, message })
    }
}
