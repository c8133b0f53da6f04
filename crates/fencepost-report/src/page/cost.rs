//! The costs of a lock: messages and time per grant, and the time to recover from a crash.

use super::contest::{Contest, Contestant};
use super::loaded_run::RunMeasurements;
use fencepost_check::measure::{Death, Victim, fairness_ppm};

/// The cost of a grant in the fault-free scenario.
#[derive(Clone, Copy, Debug)]
pub struct GrantCost {
    pub grants: u64,
    /// Messages per grant, including those to and from the resource.
    pub messages: f64,
    pub syncs: f64,
    /// The median duration of an acquire, in microseconds.
    pub median_us: u64,
    /// The 99th percentile of the duration of an acquire, in microseconds.
    pub p99_us: u64,
    /// Jain's fairness index in millionths, as the median over the runs.
    pub fairness_ppm: Option<u64>,
}

impl GrantCost {
    /// Computes a lock's cost per grant. `None` if there is no fault-free scenario, or nothing was granted in
    /// it.
    pub fn of(contest: &Contest<'_>, contestant: &Contestant<'_>) -> Option<GrantCost> {
        let runs: Vec<&RunMeasurements> = contest.runs(contestant, contest.calm?).collect();
        let mut took: Vec<u32> = runs.iter().flat_map(|run| &run.waits).map(|wait| wait.took_us).collect();
        took.sort_unstable();
        let grants = took.len() as u64;
        let sum = |of: fn(&RunMeasurements) -> u64| runs.iter().map(|run| of(run)).sum::<u64>();
        let each = |number: u64| number as f64 / grants as f64;
        let mut fairness: Vec<u64> =
            runs.iter().filter_map(|run| fairness_ppm(run.by_owner.iter().copied())).collect();
        fairness.sort_unstable();
        Some(GrantCost {
            grants,
            messages: each(sum(|run| run.measures.messages)),
            syncs: each(sum(|run| run.measures.syncs)),
            median_us: u64::from(quantile(&took, 50)?),
            p99_us: u64::from(quantile(&took, 99)?),
            fairness_ppm: quantile(&fairness, 50),
        })
    }
}

/// Times from a crash until somebody holds the lock again.
#[derive(Clone, Debug, Default)]
pub struct RecoveryTimes {
    /// The recovery times in microseconds, sorted.
    pub took_us: Vec<u64>,
    /// The number of crashes after which nobody got the lock before the run's final fault-free period.
    pub never: u64,
}

/// A crash counts towards recovery times only if the run continues for at least this many microseconds after
/// it.
pub const MIN_REMAINING_US: u64 = 6_000_000;

/// Whether this fault kills a process or a machine.
fn is_death(word: &str) -> bool {
    matches!(word, "kill" | "power-cut" | "restart")
}

impl RecoveryTimes {
    /// Collects recovery times from runs that have only crashes. Skips crashes shortly before the final
    /// fault-free period, because their recovery may have been cut off.
    pub fn of(contest: &Contest<'_>, contestant: &Contestant<'_>, of: Victim, deaths: &[Death]) -> Self {
        let mut recoveries = RecoveryTimes::default();
        let runs = contest
            .runs_with_faults(contestant)
            .filter(|run| run.measures.windows.iter().all(|window| is_death(&window.word)));
        for run in runs {
            let crashes =
                run.measures.recoveries.iter().filter(|it| it.of == of && deaths.contains(&it.death));
            for crash in crashes.filter(|crash| crash.at_us + MIN_REMAINING_US <= run.measures.until_us) {
                recoveries.took_us.extend(crash.took_us);
                recoveries.never += u64::from(crash.took_us.is_none());
            }
        }
        recoveries.took_us.sort_unstable();
        recoveries
    }

    pub fn count(&self) -> u64 {
        self.took_us.len() as u64 + self.never
    }

    /// A percentile of the recovery times. Crashes without a recovery count as the slowest. `None` if the
    /// percentile falls on such a crash, or if there were no crashes.
    pub fn quantile(&self, percent: usize) -> Option<u64> {
        let rank = rank(self.count() as usize, percent)?;
        self.took_us.get(rank).copied()
    }
}

/// A percentile of sorted values, by the nearest-rank method.
pub fn quantile<T: Copy>(sorted: &[T], percent: usize) -> Option<T> {
    sorted.get(rank(sorted.len(), percent)?).copied()
}

fn rank(count: usize, percent: usize) -> Option<usize> {
    (count > 0).then(|| (count * percent).div_ceil(100).clamp(1, count) - 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quantile_is_a_value_that_was_there() {
        let sorted = [10, 20, 30, 40];
        assert_eq!(quantile(&sorted, 50), Some(20));
        assert_eq!(quantile(&sorted, 51), Some(30));
        assert_eq!((quantile(&sorted, 0), quantile(&sorted, 100)), (Some(10), Some(40)));
        assert_eq!(quantile::<u8>(&[], 50), None);
    }

    /// Crashes without a recovery count as the slowest. Otherwise a lock that rarely recovers would look
    /// fast.
    #[test]
    fn crashes_without_a_recovery_count_as_the_slowest() {
        let recoveries = RecoveryTimes { took_us: vec![5, 7], never: 3 };
        assert_eq!((recoveries.count(), recoveries.quantile(40)), (5, Some(7)));
        assert_eq!(recoveries.quantile(50), None);
    }
}
