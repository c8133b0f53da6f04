//! Estimates yearly losses from the user's own figures: how often a hazard exceeds the tolerance while the
//! lock is held. Failure rates of simulated runs are not used.

use crate::margins::hazard_result::HazardResult;
use crate::margins::headroom::MeasuredTolerance;
use fencepost_explore::margin::Axis;
use fencepost_model::{Distribution, Hazard, Span};
use fencepost_scenario::{Advice, TimeSample};

/// The expected losses from a hazard that can exceed the lock's tolerance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExpectedLoss {
    pub hazard: Hazard,
    /// The tolerance. Larger amounts do harm.
    pub beyond: Span,
    /// The frequency with which the hazard exceeds the tolerance.
    pub tail: HazardFrequency,
    /// The fraction of time in which the hazard can do harm because a lock is held, in parts per million. The
    /// estimate assumes that the hazard is as likely then as at any other time.
    pub held: Option<u64>,
    /// Whether a lock is at risk only until its grant is replicated, rather than until it is released.
    pub unreplicated: bool,
    /// An upper bound on losses per year, in thousandths; `None` if the user's figures are insufficient.
    pub per_year: Option<u64>,
}

/// The frequency of a hazard that exceeds the lock's tolerance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HazardFrequency {
    /// No amount beyond the tolerance was observed during the period `over`. With 95 % confidence, it occurs
    /// fewer than three times in such a period.
    NotSeen { over: Span },
    /// No amount beyond the tolerance was observed, but the length of the observation is unknown.
    NotSeenAnyTime,
    /// At most `ppm` parts per million of the user's `count` observations exceed the lock's tolerance.
    Share {
        ppm: u64,
        count: Option<u64>,
        /// The length of the observation, if known.
        over: Option<Span>,
    },
    /// The hazard exceeds the tolerance this many times per year.
    Yearly(u64),
}

impl HazardFrequency {
    /// Returns the observation period if it is too short for a yearly estimate. A log of less than a week may
    /// miss backups, releases and weekends.
    pub fn too_short(self) -> Option<Span> {
        match self {
            HazardFrequency::NotSeen { over } | HazardFrequency::Share { over: Some(over), .. } => {
                Some(over).filter(|over| u128::from(over.0) < 7 * DAY)
            }
            _ => None,
        }
    }
}

const DAY: u128 = 24 * 3600 * 1_000_000_000;
const YEAR: u128 = 365 * DAY;
const MILLION: u128 = 1_000_000;

/// Estimates the losses from each hazard in `rows`.
pub(super) fn losses(advice: &Advice, rows: &[HazardResult]) -> Vec<ExpectedLoss> {
    rows.iter().filter_map(|row| of_row(advice, row)).collect()
}

fn of_row(advice: &Advice, row: &HazardResult) -> Option<ExpectedLoss> {
    let beyond = match row.measured {
        MeasuredTolerance::UpTo { safe, .. } => Span(safe),
        MeasuredTolerance::Nothing => Span::ZERO,
        _ => return None,
    };
    let environment = &advice.environment;
    let tail = match row.hazard {
        Hazard::Pause => tail(environment.pause.as_ref()?, beyond),
        Hazard::Unreachable => tail(environment.unreachable.as_ref()?, beyond),
        Hazard::Failover => HazardFrequency::Yearly(environment.failover.as_ref()?.per_year?),
        _ => return None,
    };
    // A failover to a replica loses only locks that are not replicated yet. Every other hazard puts a lock at
    // risk for as long as it is held.
    let unreplicated = row.axis == Some(Axis::ReplicationLag);
    let held = environment.holds.as_ref().and_then(|holds| {
        let per_day = holds.per_day?;
        let at_risk = if unreplicated { row.user_amount? } else { mean(&holds.sample.distribution).0 };
        Some(share(u128::from(per_day) * u128::from(at_risk)))
    });
    let per_year = held.and_then(|held| yearly(tail, held));
    Some(ExpectedLoss { hazard: row.hazard, beyond, tail, held, unreplicated, per_year })
}

/// The frequency with which the measured times exceed `beyond`.
fn tail(sample: &TimeSample, beyond: Span) -> HazardFrequency {
    if sample.max <= beyond {
        return sample.over.map_or(HazardFrequency::NotSeenAnyTime, |over| HazardFrequency::NotSeen { over });
    }
    // Find the highest quantile that is still safe. Only samples above it can do harm.
    let safe = sample.points.iter().rev().find(|(name, value)| *value <= beyond && *name != "max");
    let below = safe.and_then(|(name, _)| ppm_of(name)).unwrap_or(0);
    HazardFrequency::Share { ppm: MILLION as u64 - below, count: sample.count, over: sample.over }
}

/// Converts the name of a quantile to parts per million: `p999` becomes 999,000.
fn ppm_of(name: &str) -> Option<u64> {
    let digits = name.strip_prefix('p')?;
    let fraction: u64 = digits.parse().ok()?;
    Some(fraction * 10_u64.pow(6_u32.checked_sub(digits.len() as u32)?))
}

/// Converts nanoseconds per day to parts per million, capped at 100 %.
fn share(nanos: u128) -> u64 {
    (nanos * MILLION / DAY).min(MILLION) as u64
}

/// The mean of a distribution, from about a thousand of its quantiles.
fn mean(distribution: &Distribution) -> Span {
    const PARTS: u64 = 1_024;
    let middle = |part: u64| (u64::MAX / PARTS) * part + u64::MAX / PARTS / 2;
    let sum: u128 = (0..PARTS).map(|part| u128::from(distribution.quantile(middle(part)).0)).sum();
    Span((sum / u128::from(PARTS)) as u64)
}

/// The losses in a year, in thousandths, if somebody holds the lock for this share of the time.
/// `None` if the observation does not allow an estimate.
fn yearly(tail: HazardFrequency, held: u64) -> Option<u64> {
    if tail.too_short().is_some() {
        return None;
    }
    let times = |millionths: u128, over: Span| {
        // `millionths` is the number of harmful events during the period `over`, times a million. Scale it to
        // a year, and multiply by the fraction of time that the lock is held.
        Some((millionths * YEAR / u128::from(over.0.max(1)) * u128::from(held) / MILLION / 1_000) as u64)
    };
    match tail {
        HazardFrequency::NotSeen { over } => times(3 * MILLION, over),
        HazardFrequency::NotSeenAnyTime => None,
        HazardFrequency::Share { ppm, count, over } => times(u128::from(count?) * u128::from(ppm), over?),
        HazardFrequency::Yearly(times) => {
            Some((u128::from(times) * 1_000 * u128::from(held) / MILLION) as u64)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_have_numbers() {
        assert_eq!(ppm_of("p50"), Some(500_000));
        assert_eq!(ppm_of("p999"), Some(999_000));
        assert_eq!(ppm_of("p9999"), Some(999_900));
        assert_eq!(ppm_of("max"), None);
    }

    /// Yearly losses follow from quantiles: if p99 is safe, up to ten of a thousand pauses per month exceed
    /// the tolerance.
    #[test]
    fn quantiles_tell_how_often_a_year() {
        let month = Span(30 * DAY as u64);
        let seconds = Span::from_secs;
        let sample = TimeSample {
            distribution: Distribution::constant(seconds(1)),
            points: vec![
                ("p50", seconds(1)),
                ("p99", seconds(2)),
                ("p999", seconds(9)),
                ("max", seconds(20)),
            ],
            max: seconds(20),
            over: Some(month),
            count: Some(1_000),
            from: None,
        };
        let tail = tail(&sample, seconds(5));
        assert_eq!(tail, HazardFrequency::Share { ppm: 10_000, count: Some(1_000), over: Some(month) });
        // Ten harmful pauses in 30 days are 121.666 per year. The lock is held half of the time, which gives
        // 60.833 losses.
        assert_eq!(yearly(tail, 500_000), Some(60_833));
        assert_eq!(yearly(HazardFrequency::Yearly(4), 500_000), Some(2_000));
        let unlimited = HazardFrequency::Share { ppm: 10_000, count: None, over: Some(month) };
        assert_eq!(yearly(unlimited, 500_000), None, "the number of samples is unknown");
        let tolerated = super::tail(&sample, seconds(20));
        assert_eq!(tolerated, HazardFrequency::NotSeen { over: month }, "the longest pause did no harm");
    }

    #[test]
    fn a_log_of_a_month_promises_no_more_than_three_a_month() {
        let month = Span(30 * DAY as u64);
        // An event not seen in 30 days occurs at most 3 times in 30 days, with 95 % confidence. For a lock
        // that is always held, that makes 36.5 losses per year.
        assert_eq!(yearly(HazardFrequency::NotSeen { over: month }, 1_000_000), Some(36_500));
        // If the lock is held a tenth of the time, losses drop to a tenth.
        assert_eq!(yearly(HazardFrequency::NotSeen { over: month }, 100_000), Some(3_650));
        assert_eq!(yearly(HazardFrequency::NotSeenAnyTime, 1_000_000), None);
    }

    #[test]
    fn a_log_of_less_than_a_week_says_nothing_about_a_year() {
        let week = Span(7 * DAY as u64);
        let short = Span::from_secs(44);
        for over in [short, Span(week.0 - 1)] {
            assert_eq!(yearly(HazardFrequency::NotSeen { over }, 1_000_000), None);
            let seen = HazardFrequency::Share { ppm: 10_000, count: Some(1_000), over: Some(over) };
            assert_eq!((yearly(seen, 1_000_000), seen.too_short()), (None, Some(over)));
        }
        assert!(yearly(HazardFrequency::NotSeen { over: week }, 1_000_000).is_some());
    }
}
