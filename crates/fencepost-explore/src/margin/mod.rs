//! Measures margins: the largest fault that a lock tolerates, and the smallest that breaks it.
//!
//! The [search](crate::tolerance) is asked about a single fault. A grid of sizes is tried too, because a lock that
//! breaks at one size may be safe at a larger one. The result is shown next to the lock's own claim. Running many seeds
//! gives a failure rate rather than a margin.

mod rate;
mod threshold;

pub use crate::axis::Axis;
#[doc(hidden)]
pub use crate::axis::numbered;
pub(crate) use crate::axis::{deaths, drift, server_machines};
pub use crate::tolerance::FailingRun;
pub(crate) use crate::tolerance::broken_in;
pub use rate::{Rate, rates};
pub use threshold::{PropertyThreshold, ThresholdPattern};

use crate::search::SearchTarget;
use crate::tolerance::amount;
use fencepost_sweep::StopFlag;
use threshold::Scale;

#[derive(Clone, Debug)]
pub struct MarginOptions {
    pub from: u64,
    pub to: u64,
    /// The number of steps into which the range `from` to `to` is divided before bisection begins.
    pub steps: u64,
    /// Bisection stops once the safe and the failing value are this close.
    pub resolution: u64,
    /// If a lock setting is varied: the kind and size of the fault that is injected at each of its values.
    pub against: Option<(Axis, u64)>,
}

impl MarginOptions {
    /// The default range, in eight steps: up to four leases, or 5 % of drift. If the lease itself is varied,
    /// it starts above the lock's safety margin (`reserve`), because a shorter lease would be unusable.
    pub fn of(axis: Axis, target: &SearchTarget<'_>) -> MarginOptions {
        let lease = target.lease().0;
        let reserve = target.span("reserve").map_or(0, |reserve| reserve.0);
        let (from, to, resolution) = match axis {
            Axis::DriftPpm => (0, 50_000, 50),
            Axis::LossCount => (0, 10, 1),
            Axis::Ttl => (reserve + (lease / 20).max(1_000_000), 4 * lease, 1_000_000),
            Axis::Renew => ((lease / 20).max(1_000_000), 2 * lease, 1_000_000),
            _ => (0, 4 * lease, 1_000_000),
        };
        let against = axis.setting().map(|_| (Axis::PauseHold, lease / 2));
        MarginOptions { from, to, steps: 8, resolution, against }
    }
}

/// The values of a fault size or lock setting at which each property starts to break.
#[derive(Clone, Debug)]
pub struct Margin {
    pub axis: Axis,
    pub options: MarginOptions,
    /// The number of points at which the fault was injected; the maximum over all values.
    pub placements: usize,
    pub runs: u64,
    /// The fault sizes or setting values that were tried before bisection, each with the properties that
    /// broke.
    pub grid: Vec<(u64, Vec<&'static str>)>,
    /// For each property, the values at which safe turns into broken.
    pub thresholds: Vec<PropertyThreshold>,
    pub stopped: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MarginProgress {
    pub value: u64,
    /// The number of values measured so far: first those of the grid, then those of the bisection.
    pub measured: usize,
    pub of_grid: usize,
    pub runs: u64,
}

/// Measures the margin of a lock along an axis, and reports the progress to `on_progress` after each value.
///
/// Fails if fencepost itself panics.
pub fn margin(
    target: &SearchTarget<'_>,
    axis: Axis,
    properties: &[&'static str],
    options: &MarginOptions,
    stop: &StopFlag,
    on_progress: &mut dyn FnMut(&MarginProgress),
) -> Result<Margin, String> {
    let values = grid(options);
    let mut search = Scale::of(target, axis, options, stop);
    let (mut grid, mut thresholds, of_grid) = (Vec::new(), Vec::new(), values.len());
    for value in values {
        let broken = Vec::from_iter(search.at(value)?.into_keys().filter(|it| properties.contains(it)));
        grid.push((value, broken));
        on_progress(&MarginProgress { value, measured: grid.len(), of_grid, runs: search.runs() });
    }
    for property in properties {
        let (shape, failing_run) = search.threshold(&grid, property)?;
        thresholds.push(PropertyThreshold {
            property,
            shape,
            failing_run,
            formula: formula(target, axis, property),
        });
        let (value, measured) = (options.to, of_grid + thresholds.len());
        on_progress(&MarginProgress { value, measured, of_grid, runs: search.runs() });
    }
    let (placements, runs) = (search.placements(), search.runs());
    Ok(Margin {
        axis,
        options: options.clone(),
        placements,
        runs,
        grid,
        thresholds,
        stopped: stop.is_raised(),
    })
}

fn grid(options: &MarginOptions) -> Vec<u64> {
    let (steps, width) = (options.steps.max(1), options.to.saturating_sub(options.from));
    let step = |nth: u64| options.from + (u128::from(width) * u128::from(nth) / u128::from(steps)) as u64;
    let mut values: Vec<u64> = (0..=steps).map(step).collect();
    values.dedup();
    values
}

/// The largest value of the axis that the claims allow for a property.
fn formula(target: &SearchTarget<'_>, axis: Axis, property: &str) -> ClaimedTolerance {
    let Some(claim) = target.claims().iter().find(|claim| claim.property == property) else {
        return ClaimedTolerance::NotClaimed;
    };
    let Some(assumption) = axis.assumption() else { return ClaimedTolerance::Silent };
    // A claim applies if any of its alternative sets of assumptions holds, so use the largest limit.
    let limits = claim.alternatives.iter().map(|alternative| {
        let bound = alternative.iter().find(|bound| bound.assumption == assumption);
        bound.map(|bound| amount(bound.limit))
    });
    let Some(limits) = limits.collect::<Option<Vec<u64>>>() else { return ClaimedTolerance::Any };
    limits.into_iter().max().map_or(ClaimedTolerance::NotClaimed, ClaimedTolerance::UpTo)
}

/// The fault size up to which the lock claims to keep a property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClaimedTolerance {
    NotClaimed,
    /// The property is claimed for every value of the axis.
    Any,
    /// The property is claimed up to this value.
    UpTo(u64),
    /// A lock setting is being varied rather than a fault, so the claims state no limit.
    Silent,
}
