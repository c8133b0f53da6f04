//! The costs of a lock: messages and time per grant, and the time to recover from a crash.

use super::contest::{Contest, Contestant};
use super::format::time;
use super::loaded_run::RunMeasurements;
use fencepost_check::measure::{Death, Measures, Recovery, Victim, Window, fairness_ppm};
use fencepost_model::{FaultImpact, FaultKind};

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

/// Times until somebody holds the lock again after a crash.
#[derive(Clone, Debug, Default)]
pub struct RecoveryTimes {
    /// The recovery times in microseconds, sorted.
    pub took_us: Vec<u64>,
    /// The number of crashes after which nobody got the lock before the run's final fault-free period.
    pub never: u64,
    pub from: CountedFrom,
}

/// The instant at which a recovery time begins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum CountedFrom {
    #[default]
    Crash,
    /// The lock was not granted until its server was back. The downtime is left out, because the scenario sets it.
    Return,
}

/// A crash counts towards recovery times only if the run continues for at least this many microseconds after
/// it.
pub const MIN_REMAINING_US: u64 = 6_000_000;

/// Whether this fault kills a process or a machine.
pub fn is_crash(word: &str) -> bool {
    FaultKind::of(word).is_some_and(|kind| kind.facts().impact == FaultImpact::Crash)
}

/// The crashes whose recoveries are timed together. A lock may outlive one server, and not several.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Crashes {
    Holder,
    OneServer,
    SeveralServers,
}

impl Crashes {
    fn of(crash: &Recovery, run: &Measures) -> Crashes {
        if crash.of == Victim::Holder {
            return Crashes::Holder;
        }
        let end = crash.took_us.map_or(run.until_us, |took| crash.at_us + took);
        let meanwhile = run.windows.iter().filter(|it| it.from_us <= end && crash.at_us <= it.until_us);
        let of_servers = meanwhile.filter(|window| {
            run.recoveries.iter().any(|it| it.of == Victim::Server && it.at_us == window.from_us)
        });
        match of_servers.map(Window::target_count).sum() {
            0 | 1 => Crashes::OneServer,
            _ => Crashes::SeveralServers,
        }
    }
}

/// One crash, with times in microseconds.
#[derive(Clone, Copy)]
struct Crash {
    /// The time for which the server was down; `u64::MAX` if it did not return, or if the victim was a holder.
    downtime: u64,
    /// The time until the next grant; `None` if there was none.
    took: Option<u64>,
}

impl Crash {
    fn of(crash: &Recovery, run: &Measures) -> Crash {
        let down = run.windows.iter().find(|it| it.from_us == crash.at_us && it.until_us < run.until_us);
        let downtime = down.filter(|_| crash.of == Victim::Server).map(|it| it.until_us - it.from_us);
        Crash { downtime: downtime.unwrap_or(u64::MAX), took: crash.took_us }
    }

    fn has_waited_for_server(&self) -> bool {
        self.took.map_or(self.downtime < u64::MAX, |took| took >= self.downtime)
    }
}

impl RecoveryTimes {
    /// Collects recovery times from runs that have only crashes. Skips crashes shortly before the final
    /// fault-free period, because their recovery may have been cut off.
    pub fn of(contest: &Contest<'_>, contestant: &Contestant<'_>, wanted: Crashes, deaths: &[Death]) -> Self {
        let runs = contest.runs_with_faults(contestant).map(|run| &run.measures);
        let mut crashes = Vec::new();
        for run in runs.filter(|run| run.windows.iter().all(|window| is_crash(&window.word))) {
            let in_time = run.recoveries.iter().filter(|it| it.at_us + MIN_REMAINING_US <= run.until_us);
            let alike = in_time.filter(|it| Crashes::of(it, run) == wanted && deaths.contains(&it.death));
            let mut alike = Vec::from_iter(alike);
            // Processes that die together have one recovery.
            alike.dedup_by_key(|crash| crash.at_us);
            crashes.extend(alike.into_iter().map(|crash| Crash::of(crash, run)));
        }
        RecoveryTimes::of_crashes(&crashes)
    }

    /// Only the longer downtimes show whether a lock goes on without its server, so these decide where timing begins.
    fn of_crashes(crashes: &[Crash]) -> RecoveryTimes {
        let mut downtimes: Vec<u64> = crashes.iter().map(|crash| crash.downtime).collect();
        downtimes.sort_unstable();
        let long: Vec<&Crash> =
            crashes.iter().filter(|it| Some(it.downtime) >= quantile(&downtimes, 50)).collect();
        let (from, times): (_, Vec<Option<u64>>) =
            if long.iter().filter(|it| it.has_waited_for_server()).count() * 2 > long.len() {
                let waited = crashes.iter().filter(|it| it.has_waited_for_server());
                (CountedFrom::Return, waited.map(|it| Some(it.took? - it.downtime)).collect())
            } else {
                (CountedFrom::Crash, long.iter().map(|it| it.took).collect())
            };
        let mut took_us: Vec<u64> = times.iter().flatten().copied().collect();
        took_us.sort_unstable();
        RecoveryTimes { never: (times.len() - took_us.len()) as u64, took_us, from }
    }

    /// Says what happens after the crash of a server.
    pub fn in_words(&self) -> String {
        match (self.count(), self.quantile(50), self.from) {
            (0, ..) => "recovery was not measured".to_owned(),
            (_, None, _) => "nobody got the lock again before the run ended".to_owned(),
            (_, Some(median), CountedFrom::Crash) => {
                format!("the next grant came {} after the crash", time(median))
            }
            (_, Some(median), CountedFrom::Return) => {
                format!("the next grant came {} after the server was back", time(median))
            }
        }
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

    #[test]
    fn the_downtime_that_a_scenario_sets_is_no_part_of_a_result() {
        let of = |crashes: &[(u64, u64)]| {
            let crashes: Vec<_> =
                crashes.iter().map(|&(downtime, took)| Crash { downtime, took: Some(took) }).collect();
            let times = RecoveryTimes::of_crashes(&crashes);
            (times.from, times.quantile(50))
        };
        assert_eq!(of(&[(5_000, 5_020), (9_000, 9_020)]), (CountedFrom::Return, Some(20)));
        let failover = [(10, 300), (20, 300), (5_000, 300), (6_000, 300), (9_000, 300)];
        assert_eq!(of(&failover), (CountedFrom::Crash, Some(300)));
    }

    /// Crashes without a recovery count as the slowest. Otherwise a lock that rarely recovers would look
    /// fast.
    #[test]
    fn crashes_without_a_recovery_count_as_the_slowest() {
        let recoveries = RecoveryTimes { took_us: vec![5, 7], never: 3, from: CountedFrom::Crash };
        assert_eq!((recoveries.count(), recoveries.quantile(40)), (5, Some(7)));
        assert_eq!(recoveries.quantile(50), None);
    }
}
