//! Measures margins: the largest fault that a lock tolerates, and the smallest that breaks it.
//!
//! A single fault of a fixed size is injected at each point of the fault-free run in turn. A grid of sizes is
//! tried first, because a lock that is safe at one size may break at a smaller one. Wherever the verdict
//! changes, the threshold is bisected. The result is shown next to the lock's own claim. Running many seeds
//! gives a failure rate rather than a margin.

mod axis;
mod rate;
mod threshold;

pub use axis::Axis;
pub use rate::{Rate, rates};
pub use threshold::{FailingRun, PropertyThreshold, ThresholdPattern};

use crate::StopFlag;
use crate::search::{SearchFindings, SearchTarget};
use crate::threads::{in_parts, threads};
use fencepost_model::{Plan, PlannedFault, Quantity, Span};
use fencepost_sim::{RunBuffers, RunResult};
use std::collections::BTreeMap;
use std::num::NonZero;
use std::sync::Arc;
pub(crate) use threshold::between;
use threshold::edges;

#[derive(Clone, Debug)]
pub struct MarginOptions {
    pub from: u64,
    pub to: u64,
    /// The number of steps between `from` and `to`.
    pub steps: u64,
    /// Values to try in addition to the evenly spaced ones between `from` and `to`.
    pub also: Vec<u64>,
    /// Bisection stops once the safe and the failing value are this close.
    pub resolution: u64,
    /// The fault, with its size, against which a setting is tested.
    pub against: Option<(Axis, u64)>,
    /// Restricts injection points to those that involve this client; `None` uses all.
    pub around: Option<String>,
    pub seed: u64,
    /// The number of threads; `None` for one per CPU.
    pub jobs: Option<NonZero<usize>>,
}

impl MarginOptions {
    /// The default range: up to four leases, or 5 % of drift, in twenty steps. The lease always exceeds the
    /// `reserve` setting, because otherwise nobody could hold the lock.
    pub fn of(axis: Axis, field: &SearchTarget<'_>) -> MarginOptions {
        let lease = field.lease().0;
        let reserve = field.span("reserve").map_or(0, |reserve| reserve.0);
        let (from, to, resolution) = match axis {
            Axis::DriftPpm => (0, 50_000, 50),
            Axis::LossCount => (0, 10, 1),
            Axis::Ttl => (reserve + (lease / 20).max(1_000_000), 4 * lease, 1_000_000),
            Axis::Renew => ((lease / 20).max(1_000_000), 2 * lease, 1_000_000),
            _ => (0, 4 * lease, 1_000_000),
        };
        let against = axis.setting().map(|_| (Axis::PauseHold, lease / 2));
        MarginOptions {
            from,
            to,
            steps: 20,
            also: Vec::new(),
            resolution,
            against,
            around: None,
            seed: 0,
            jobs: None,
        }
    }
}

#[derive(Clone, Debug)]
pub struct Margin {
    pub axis: Axis,
    pub options: MarginOptions,
    /// The number of points at which the fault was injected; the maximum over all values.
    pub placements: usize,
    pub runs: u64,
    /// The values tried before bisecting, each with the properties that broke.
    pub grid: Vec<(u64, Vec<&'static str>)>,
    /// For each property, the values at which safe turns into broken.
    pub edges: Vec<PropertyThreshold>,
    pub stopped: bool,
}

/// The properties that broke at one value, each with the first run that broke it.
pub(crate) type Broken = BTreeMap<&'static str, FailingRun>;

/// Measures the margin of a lock along an axis. Fails if fencepost itself panics.
pub fn margin(
    field: &SearchTarget<'_>,
    axis: Axis,
    properties: &[&'static str],
    options: &MarginOptions,
    stop: &StopFlag,
) -> Result<Margin, String> {
    margin_with_progress(field, axis, properties, options, stop, &mut |_| {})
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MarginProgress {
    pub value: u64,
    /// The number of values measured so far: first those of the grid, then those of the bisection.
    pub measured: usize,
    pub of_grid: usize,
    pub runs: u64,
}

/// Like [`margin`], and reports the progress to `hear` after each value.
pub fn margin_with_progress(
    field: &SearchTarget<'_>,
    axis: Axis,
    properties: &[&'static str],
    options: &MarginOptions,
    stop: &StopFlag,
    hear: &mut dyn FnMut(&MarginProgress),
) -> Result<Margin, String> {
    let (values, known) = (grid(options), BTreeMap::new());
    let of_grid = values.len();
    let calm = None;
    let mut scale = Scale { field, axis, options, known, calm, of_grid, runs: 0, placements: 0, stop, hear };
    for value in &values {
        scale.broken_at(*value)?;
    }
    let edges = edges(&mut scale, &values, properties)?;
    let of_grid = |value: &u64| {
        let broken = scale.known.get(value).into_iter().flatten();
        (*value, broken.map(|(property, _)| *property).filter(|name| properties.contains(name)).collect())
    };
    Ok(Margin {
        axis,
        options: options.clone(),
        placements: scale.placements,
        runs: scale.runs,
        grid: values.iter().map(of_grid).collect(),
        edges,
        stopped: stop.is_raised(),
    })
}

fn grid(options: &MarginOptions) -> Vec<u64> {
    let (steps, width) = (options.steps.max(1), options.to.saturating_sub(options.from));
    let step = |nth: u64| options.from + (u128::from(width) * u128::from(nth) / u128::from(steps)) as u64;
    let mut values: Vec<u64> = (0..=steps).map(step).chain(options.also.iter().copied()).collect();
    values.sort_unstable();
    values.dedup();
    values
}

/// Measures a lock at different values of one fault size or setting, and caches the results.
pub(crate) struct Scale<'a> {
    field: &'a SearchTarget<'a>,
    axis: Axis,
    options: &'a MarginOptions,
    known: BTreeMap<u64, Broken>,
    /// The cached fault-free run. It cannot be reused when a lock setting is being varied.
    calm: Option<(Arc<Plan>, RunResult)>,
    of_grid: usize,
    runs: u64,
    placements: usize,
    stop: &'a StopFlag,
    hear: &'a mut dyn FnMut(&MarginProgress),
}

impl Scale<'_> {
    /// The properties that break at this value, at any injection point.
    fn broken_at(&mut self, value: u64) -> Result<&Broken, String> {
        if !self.known.contains_key(&value) {
            let broken = self.measure(value)?;
            self.known.insert(value, broken);
            let (measured, of_grid, runs) = (self.known.len(), self.of_grid, self.runs);
            (self.hear)(&MarginProgress { value, measured, of_grid, runs });
        }
        Ok(&self.known[&value])
    }

    fn measure(&mut self, value: u64) -> Result<Broken, String> {
        let field = self.axis.tuned(self.field, value);
        let (axis, size) = match self.options.against {
            Some(against) if self.axis.setting().is_some() => against,
            _ => (self.axis, value),
        };
        if self.axis.setting().is_some() || self.calm.is_none() {
            let calm = Arc::new(field.fault_free_plan(self.options.seed));
            let seen = field.run(&calm, true)?;
            self.calm = Some((calm, seen));
        }
        let (calm, seen) = self.calm.as_ref().expect("it was recorded just now");
        let placements = axis.placements(calm, seen, self.options.around.as_deref(), size);
        self.placements = self.placements.max(placements.len());
        self.runs += placements.len() as u64;
        let threads = self.field.threads(threads(self.options.jobs));
        let parts = in_parts(&placements, threads, |part| try_all(&field, calm, part, &[], self.stop))?;
        // For each property, keep the first failing run in list order, whichever thread ran it.
        let mut broken = Broken::new();
        for part in parts {
            part.broken.into_iter().for_each(|(property, failing_run)| {
                broken.entry(property).or_insert(failing_run);
            });
        }
        Ok(broken)
    }

    /// The largest value of the axis that the claims allow for a property.
    fn formula(&self, property: &str) -> ClaimedTolerance {
        let Some(claim) = self.field.claims().iter().find(|claim| claim.property == property) else {
            return ClaimedTolerance::NotClaimed;
        };
        let Some(assumption) = self.axis.assumption() else { return ClaimedTolerance::Silent };
        // A claim applies if any of its alternative sets of assumptions holds, so use the largest limit.
        let limits = claim.alternatives.iter().map(|alternative| {
            let bound = alternative.iter().find(|bound| bound.assumption == assumption);
            bound.map(|bound| match bound.limit {
                Quantity::Span(Span(value)) | Quantity::Ppm(value) => value,
                Quantity::Times(times) => times,
            })
        });
        let limits: Vec<Option<u64>> = limits.collect();
        if limits.iter().any(Option::is_none) {
            return ClaimedTolerance::Any;
        }
        limits.into_iter().flatten().max().map_or(ClaimedTolerance::NotClaimed, ClaimedTolerance::UpTo)
    }
}

/// Lists every way to inject a fault of this size into a recorded run; `around` limits it to one client.
pub(crate) fn placements_of(
    axis: Axis,
    calm: &Plan,
    seen: &RunResult,
    around: Option<&str>,
    size: u64,
) -> Vec<Vec<PlannedFault>> {
    axis.placements(calm, seen, around, size)
}

/// One fault for each message that a server receives in this run, which kills that server permanently.
pub(crate) fn deaths_of(seen: &RunResult) -> Vec<PlannedFault> {
    axis::deaths(seen)
}

/// The results of runs with one set of faults each.
pub(crate) struct TriedPlacements {
    pub runs: usize,
    pub broken: Broken,
}

/// Runs the fault-free plan with each of these sets of faults in turn, up to the first run that
/// breaks one of the properties in `enough`.
pub(crate) fn try_all(
    field: &SearchTarget<'_>,
    calm: &Plan,
    placements: &[Vec<PlannedFault>],
    enough: &[&'static str],
    stop: &StopFlag,
) -> Result<TriedPlacements, String> {
    let (mut plan, mut broken, mut runs) = (calm.clone(), Broken::new(), 0);
    let (topology, mut buffers) = (field.topology(&Arc::new(calm.clone())), RunBuffers::default());
    for faults in placements {
        if stop.is_raised() || enough.iter().any(|property| broken.contains_key(property)) {
            break;
        }
        runs += 1;
        plan.faults = faults.clone();
        let shared = Arc::new(plan);
        let mut findings = SearchFindings::default();
        findings.count(&shared, field.run_on(&topology, &mut buffers, &shared), field);
        if let Some(crash) = findings.first_crash {
            return Err(crash.message);
        }
        for found in findings.breaks {
            broken.entry(found.property).or_insert_with(|| FailingRun::of(found));
        }
        plan = Arc::unwrap_or_clone(shared);
    }
    Ok(TriedPlacements { runs, broken })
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
