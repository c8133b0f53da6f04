//! Sets up the fault-free run of one lock, and measures its tolerance for each hazard.

use super::hazard::{axes, blamed, harmful_properties, largest_amount, user_amount};
use super::hazard_result::HazardResult;
use super::headroom::{Agreement, Headroom, MeasuredTolerance, agreement, capped_at_formula, headroom};
use super::long_work::LongWork;
use super::simplified::{LONGEST_REPLICATED, on_one_member, with_rare_heartbeats, without_replicas};
use super::takeover::{TakeOver, take_over};
use crate::missing::{MissingFigure, has_replicas, is_set_to, lease_of, missing, span_of};
use crate::scenarios::baseline::BaselineFigures;
use fencepost_explore::margin::Axis;
use fencepost_explore::search::SearchTarget;
use fencepost_explore::tolerance::{Limit, PlaceSample, Precision, Question, Search, Sizes, amount};
use fencepost_model::{
    ClaimContext, Commit, Distribution, Gate, Hazard, Plan, Quantity, SettingValue, Span, Tolerance,
    ToleranceContext, ToleratedAmount, property_name,
};
use fencepost_scenario::{Advice, LeastTolerance, Scenario, Variant, Vocabulary, parse};
use fencepost_sim::Runtime;
use fencepost_sweep::{Catalogue, Refused, StopFlag, threads};
use std::num::NonZero;

#[derive(Clone, Copy, Debug)]
pub struct HeadroomOptions {
    pub runtime: Runtime,
    /// The number of threads; `None` for one per CPU.
    pub jobs: Option<NonZero<usize>>,
    pub places: PlaceSample,
}

/// A lock with its fault-free run, ready for hazards to be injected.
pub(crate) struct Study<'a> {
    pub catalogue: &'a Catalogue,
    pub vocabulary: Vocabulary,
    pub advice: Advice,
    pub options: HeadroomOptions,
    pub stop: &'a StopFlag,
    pub calm: BaselineFigures,
    pub scenario: Scenario,
    /// The fault-free scenario with the lock's replicated log reduced to one server; `None` if it has no such
    /// log. This saves most messages, and makes no difference to clients unless servers fail.
    alone: Option<Scenario>,
    /// The failover tolerance according to the lock's formula. Set only if replicas are too costly to
    /// simulate.
    failover: Option<Tolerance>,
}

/// The sizes of a hazard that the search is asked about.
struct SizeRange {
    /// The largest size.
    tried: u64,
    resolution: u64,
    /// The sizes in the advice file, and one on each side of the lock's calculated tolerance.
    marks: Vec<u64>,
}

const NO_TIME: ToleratedAmount = ToleratedAmount::UpTo(Quantity::Span(Span::ZERO));

/// The number of attempts that a competing client makes per lease. The rate is high, because in production a
/// new client may arrive at any moment.
const ATTEMPTS_PER_LEASE: u64 = 100;

/// The maximum number of times that a client asks for a dead holder's lock within one lease. With a
/// lease of a day, more polls would show nothing new.
const POLLS_PER_LEASE: u64 = 500;

impl<'a> Study<'a> {
    /// Prepares the fault-free run for the lock of an advice file. Fails if the lock does not accept the
    /// settings.
    pub fn begin(
        catalogue: &'a Catalogue,
        advice: &Advice,
        options: HeadroomOptions,
        stop: &'a StopFlag,
    ) -> Result<Study<'a>, Refused> {
        let (calm, mut advice) = (BaselineFigures::of(advice), with_rare_heartbeats(advice.clone()));
        let is_long = lease_of(&advice.variant).is_some_and(|lease| lease > LONGEST_REPLICATED);
        let is_redis = advice.variant.settings.get("persistence").is_some();
        let alone =
            catalogue.system("redis").filter(|_| is_long && is_redis && has_replicas(&advice.variant));
        if let Some(alone) = alone {
            let failover =
                Study::of(catalogue, &advice, calm.clone(), options, stop)?.formula(Hazard::Failover);
            advice.variant = without_replicas(&advice.variant, alone.descriptor());
            return Ok(Study { failover, ..Study::of(catalogue, &advice, calm, options, stop)? });
        }
        Study::of(catalogue, &advice, calm, options, stop)
    }

    fn of(
        catalogue: &'a Catalogue,
        advice: &Advice,
        calm: BaselineFigures,
        options: HeadroomOptions,
        stop: &'a StopFlag,
    ) -> Result<Study<'a>, Refused> {
        let advice = advice.clone();
        let vocabulary = catalogue.vocabulary();
        let written =
            |advice: &Advice| parse("advice", "advice.toml", &calm.text(advice, &vocabulary), &vocabulary);
        let scenario = written(&advice)?;
        let alone = on_one_member(&advice).map(|advice| written(&advice)).transpose()?;
        Ok(Study { catalogue, vocabulary, advice, options, stop, calm, scenario, alone, failover: None })
    }

    pub fn variant(&self) -> &Variant {
        &self.advice.variant
    }

    /// Prepares the fault-free run for a search. Unless `members_fail` is set, a replicated log is reduced to
    /// one member.
    fn target(&self, members_fail: bool) -> Result<SearchTarget<'_>, String> {
        let scenario = self.alone.as_ref().filter(|_| !members_fail).unwrap_or(&self.scenario);
        SearchTarget::new(self.catalogue, scenario, &self.variant().name, self.options.runtime)
            .map(SearchTarget::with_early_tail)
            .map_err(|refused| refused.to_string())
    }

    /// The tolerance for a hazard according to the lock's formula, using the real duration of the work.
    pub fn formula(&self, hazard: Hazard) -> Option<Tolerance> {
        self.formula_of(self.variant(), hazard)
    }

    /// Like [`Study::formula_of`], as if nothing but the lock protected the work.
    pub fn unchecked_formula(&self, variant: &Variant, hazard: Hazard) -> Option<Tolerance> {
        let (gate, commit) = (Gate::None, Commit::AtOnce);
        self.formula_of(&Variant { gate, commit, provider: None, ..variant.clone() }, hazard)
    }

    /// Like [`Study::formula`], for another configuration of the lock in the same environment.
    pub fn formula_of(&self, variant: &Variant, hazard: Hazard) -> Option<Tolerance> {
        let Plan { mut workload, network, .. } = self.scenario.plan(&self.variant().name, 0);
        // The holder connects to a provider and calls it, which takes two round trips that no formula counts.
        let provider_call = variant.provider.map_or(Span::ZERO, |_| self.calm.round_trip.saturating_mul(2));
        let hold = self.calm.hold.map_or(Span::LONGEST, |hold| hold + provider_call);
        workload.hold = Distribution::constant(hold);
        (workload.commit, workload.provider) = (variant.commit, variant.provider);
        let context = ClaimContext { settings: &variant.settings, gate: variant.gate, workload: &workload };
        let (round_trip, retransmit) = (self.calm.round_trip, network.retransmit);
        let all = variant.descriptor.tolerances_for(&ToleranceContext { context, round_trip, retransmit });
        let frees_itself =
            all.iter().any(|it| it.hazard == Hazard::Death && it.limit != ToleratedAmount::Nothing);
        let mut tolerance = all.into_iter().find(|tolerance| tolerance.hazard == hazard)?;
        // A failover can lose a grant or a release. The version check covers the first, and expiry the second.
        let needs_no_lock = variant.gate.checks_versions() && variant.provider.is_none();
        if hazard == Hazard::Failover && needs_no_lock && frees_itself && variant.promises_safe_data() {
            tolerance.limit = ToleratedAmount::Everything;
        }
        Some(tolerance)
    }

    /// Measures the tolerance for one hazard, and holds it against the formula.
    pub fn row(&self, hazard: Hazard, long_work: Option<&LongWork>) -> Result<HazardResult, String> {
        let user_amount = user_amount(hazard, &self.advice.environment, self.variant());
        let axis = axes(hazard, self.variant()).first().copied();
        let mut row = HazardResult {
            formula: self.formula(hazard),
            user_amount,
            ..HazardResult::untried(hazard, axis)
        };
        let limit = row.formula.as_ref().map(|it| it.limit);
        if let Some(missing) = self.missing(hazard, limit) {
            row.headroom = Headroom::NotKnown(missing);
            return Ok(row);
        }
        let is_broken = long_work.is_some_and(LongWork::does_harm);
        // Detect a lock that gives no mutual exclusion at all: it tolerates no pause, and has no tolerance
        // formula for this hazard. With such a lock, there is no wait to measure after the holder dies.
        let excludes_nobody = || {
            limit.is_none()
                && self.formula(Hazard::Pause).is_some_and(|it| it.limit == ToleratedAmount::Nothing)
        };
        if (hazard != Hazard::Death && is_broken) || (hazard == Hazard::Death && excludes_nobody()) {
            row.headroom = Headroom::BrokenAnyway;
            return Ok(row);
        }
        if hazard == Hazard::Failover && self.failover.is_some() {
            row.formula = self.failover.clone();
            (row.measured, row.headroom) = (MeasuredTolerance::Nothing, Headroom::None);
            return Ok(row);
        }
        let harm = if is_broken { &[][..] } else { harmful_properties(self.variant().gate) };
        let mut is_partial = false;
        match hazard {
            Hazard::Death => self.kill(&mut row, harm)?,
            _ => is_partial = self.measure(&mut row, harm)?,
        }
        row.agreement = agreement(hazard, limit, row.measured, self.slack(&row));
        let has_no_slack = || self.formula(Hazard::Pause).is_some_and(|it| it.limit <= NO_TIME);
        if row.measured == MeasuredTolerance::Nothing
            && row.agreement == Agreement::TooStrong
            && has_no_slack()
        {
            // The harm needs no fault, as the formula for a pause says. The others assume that the work fits.
            row.agreement = Agreement::Agree;
        }
        if is_partial && row.agreement == Agreement::TooWeak {
            // Do not report the tolerance formula as too cautious: the search may have skipped the harmful
            // injection points.
            row.agreement = Agreement::Agree;
        }
        row.measured = capped_at_formula(limit, row.measured);
        if let (Hazard::Death, Agreement::Agree | Agreement::TooWeak, Some(ToleratedAmount::UpTo(wait))) =
            (hazard, row.agreement, limit)
        {
            // Report the calculated worst-case wait for a dead holder's lock, rather than the shorter
            // measured one.
            row.measured = MeasuredTolerance::Within(amount(wait));
        }
        row.headroom = headroom(row.measured, limit, row.agreement, user_amount);
        if hazard == Hazard::Death && row.failing_run.is_some() {
            row.headroom = Headroom::None;
        }
        Ok(row)
    }

    /// Searches for the tolerance. Returns whether injection points were skipped.
    fn measure(&self, row: &mut HazardResult, harm: &'static [&'static str]) -> Result<bool, String> {
        let (mut is_partial, harm) = (false, blamed(row.hazard, self.variant(), harm));
        let is_harm = |property: &str| harm.contains(&property);
        for axis in axes(row.hazard, self.variant()) {
            let SizeRange { tried, resolution, marks } = self.range(row, *axis);
            let mut search = self.search(*axis)?;
            let question = |resolution| Question {
                harm: &is_harm,
                sizes: Sizes::up_to(tried),
                precision: Precision::Within(resolution),
                marks: &marks,
                seeks_upper_limit: false,
                is_attacked: true,
            };
            let mut limit = search.answer(question(resolution))?.limit;
            // Harm within the calculated tolerance needs a finer resolution.
            if let Some(breaks) =
                limit.as_ref().and_then(|it| it.breaks).filter(|it| Some(*it) <= limit_of(row))
            {
                limit = search.answer(question(resolution.min(breaks / 1_000).max(1)))?.limit;
            }
            // A small fault can do harm that a larger one does not, so look where the calculation expects it.
            let expected = limit_of(row).map(|it| it.saturating_add(self.slack(row)));
            if let Some(expected) =
                expected.filter(|it| limit.as_ref().and_then(|limit| limit.safe) > Some(*it))
            {
                let smaller = Question { sizes: Sizes::up_to(expected), ..question(resolution) };
                limit = search.answer(smaller)?.limit.or(limit);
            }
            let measured = match &limit {
                _ if search.placements() == 0 => MeasuredTolerance::NotTried,
                None => MeasuredTolerance::Everything { tried },
                Some(limit) if limit.kind.is_none() => MeasuredTolerance::Nothing,
                Some(limit) => MeasuredTolerance::UpTo {
                    safe: limit.safe.unwrap_or(0),
                    breaks: limit.breaks.unwrap_or(0).max(1),
                },
            };
            is_partial |= search.is_partial();
            row.placements += search.placements();
            if row.measured == MeasuredTolerance::NotTried || measured.safe() < row.measured.safe() {
                row.measured = measured;
                // Two holders come before the damage that they do.
                let first =
                    |it: Limit| harm.iter().find_map(|name| Some((*name, it.broken.get(name)?.clone())));
                row.failing_run = limit.filter(|_| search.placements() > 0).and_then(first);
            }
        }
        Ok(is_partial)
    }

    fn range(&self, row: &HazardResult, axis: Axis) -> SizeRange {
        let limit = limit_of(row);
        let floor = self.advice.floor.iter().find(|floor| floor.hazard == row.hazard);
        let floor = floor.and_then(|floor| match floor.least {
            LeastTolerance::UpTo(least) => Some(amount(least)),
            LeastTolerance::Hold => None,
        });
        let to =
            largest_amount(axis, &[limit, row.user_amount, floor], row.formula.is_some(), self.variant());
        let to = to.max(row.user_amount.max(floor).unwrap_or(0));
        let beyond_slack = self.slack(row).saturating_add(1);
        let marks = [limit, limit.map(|it| it.saturating_add(beyond_slack)), row.user_amount, floor];
        SizeRange {
            tried: to,
            resolution: if axis == Axis::LossCount { 1 } else { beyond_slack.max(to / 200) },
            marks: marks.into_iter().flatten().collect(),
        }
    }

    /// Prepares a search that injects one kind of fault while competing clients retry their acquires very
    /// often.
    fn search(&self, axis: Axis) -> Result<Search<'_>, String> {
        let HeadroomOptions { jobs, places, .. } = self.options;
        Ok(Search::along(&self.contended_target(axis)?, axis, threads(jobs), self.stop).sampling(places))
    }

    /// Whether this amount of a hazard is harmless. A hazard may be simulated by several kinds of faults, and
    /// each gives one answer: `None` if it cannot be injected anywhere.
    pub fn tolerates(&self, hazard: Hazard, amount: u64) -> Result<Vec<Option<bool>>, String> {
        let harm = blamed(hazard, self.variant(), harmful_properties(self.variant().gate));
        let along = |axis: &Axis| {
            let mut search = self.search(*axis)?;
            let failures = search.failures(Sizes::up_to(amount))?;
            let does_harm =
                failures.iter().flat_map(|run| run.keys()).any(|property| harm.contains(property));
            Ok((search.placements() > 0).then_some(!does_harm))
        };
        axes(hazard, self.variant()).iter().map(along).collect()
    }

    /// The amount of a hazard to try on this lock: the figure in the advice file, or else `otherwise`. A
    /// duration of zero is replaced by the length of the lease.
    pub fn amount(&self, hazard: Hazard, otherwise: u64) -> u64 {
        let amount = user_amount(hazard, &self.advice.environment, self.variant()).unwrap_or(otherwise);
        match hazard {
            Hazard::Drift | Hazard::LostReply => amount.max(1),
            _ if amount == 0 => lease_of(self.variant()).unwrap_or(Span::from_secs(10)).0,
            _ => amount,
        }
    }

    fn missing(&self, hazard: Hazard, limit: Option<ToleratedAmount>) -> Option<MissingFigure> {
        // Do not ask how the store is deployed if every server restart does harm anyway.
        let is_fragile = self.variant().settings.get("replication").is_some()
            && limit.is_some_and(|limit| limit <= NO_TIME);
        let is_known = hazard == Hazard::Failover && (is_fragile || self.failover.is_some());
        // Do not ask for the hold time if the resource's check makes the lock safe even when a lease expires
        // mid-work.
        let is_gated = self.variant().gate != Gate::None && limit == Some(ToleratedAmount::Everything);
        let is_settled = is_gated || limit == Some(ToleratedAmount::Nothing);
        missing(&self.advice, hazard, is_settled).filter(|_| !is_known)
    }

    /// Kills the first holder at each injection point in turn, and checks the properties in `harm`.
    fn killed(&self, harm: &'static [&'static str]) -> Result<TakeOver, String> {
        let target = self.target(false)?;
        let (mut settings, mut added_delay) = (target.variant.settings.clone(), Span::ZERO);
        let longest_interval =
            lease_of(self.variant()).map_or(Span::ZERO, |lease| Span(lease.0 / POLLS_PER_LEASE));
        // To save messages, make waiting clients poll less often, but only if they must wait for the dead
        // holder's lease to expire. A session-based lock may become free much sooner.
        let waits_for_lease = !(self.variant().descriptor.features)(&settings).keep_alive;
        if let Some(retry) =
            span_of(self.variant(), "retry-max").filter(|retry| waits_for_lease && *retry < longest_interval)
        {
            added_delay = longest_interval.saturating_sub(retry);
            settings.set("retry-min", SettingValue::Span(longest_interval));
            settings.set("retry-max", SettingValue::Span(longest_interval));
        }
        let mut target = target.with_settings(settings);
        if matches!(self.variant().settings.get("wait"), Some(SettingValue::Number(copies)) if *copies > 0) {
            // The lock waits for replicas to acknowledge it, so an owner's first acquire may fail. Give
            // owners a second attempt.
            target = target.with_workload(|workload| workload.per_owner = Some(2));
        }
        let HeadroomOptions { jobs, places, .. } = self.options;
        let mut found = take_over(&target, harm, places, threads(jobs), self.stop)?;
        // Polling was slowed down to save messages. Subtract that delay from the measured wait, but never go
        // below the lease.
        let lease = lease_of(self.variant()).unwrap_or_default();
        found.longest =
            found.longest.map(|longest| longest.saturating_sub(added_delay).max(lease.min(longest)));
        Ok(found)
    }

    fn kill(&self, row: &mut HazardResult, harm: &'static [&'static str]) -> Result<(), String> {
        let TakeOver { placements, longest, failing_run, harm } = self.killed(harm)?;
        row.placements = placements;
        row.failing_run =
            harm.into_iter().next().or(failing_run.map(|failing_run| (property_name::PROGRESS, failing_run)));
        row.measured =
            longest.map_or(MeasuredTolerance::Never, |longest| MeasuredTolerance::Within(longest.0));
        Ok(())
    }

    /// The interval at which competing clients ask for the lock during the search.
    fn retry_interval(&self) -> Span {
        let lease = lease_of(self.variant()).unwrap_or(Span::from_secs(10));
        Span((lease.0 / ATTEMPTS_PER_LEASE).max(1_000_000))
    }

    /// Prepares the fault-free run for a search along `axis`, with competing clients that retry their
    /// acquires very often.
    pub fn contended_target(&self, axis: Axis) -> Result<SearchTarget<'_>, String> {
        let is_client_fault =
            matches!(axis, Axis::PauseHold | Axis::CutHold | Axis::LossCount | Axis::JumpBy);
        self.contended(axis, !is_client_fault)
    }

    /// Like [`Study::contended_target`]. Unless `members_fail` is set, a replicated log is reduced to one member.
    pub fn contended(&self, axis: Axis, members_fail: bool) -> Result<SearchTarget<'_>, String> {
        let target = self.target(members_fail)?;
        let mut settings = target.variant.settings.clone();
        let mut set = |name: &str, value: SettingValue| {
            if settings.get(name).is_some() {
                settings.set(name, value);
            }
        };
        set("retry-min", SettingValue::Span(self.retry_interval()));
        set("retry-max", SettingValue::Span(self.retry_interval()));
        // These faults do harm only once the lease expires. So waiting clients can use notifications, which
        // need fewer messages than polling.
        // With a reused value, their script would take the key of an earlier attempt for a grant.
        let needs_expiry =
            matches!(axis, Axis::PauseHold | Axis::CutHold | Axis::RefusedHold | Axis::LossCount)
                && !is_set_to(self.variant(), "reuse-value", true);
        set("wait-by", SettingValue::Word(if needs_expiry { "notify" } else { "poll" }.to_owned()));
        if axis == Axis::RefusedHold {
            // Refused connections are simulated by restarting the servers. Make them sync to disk, so that
            // they lose no data.
            set("persistence", "aof-always".into());
        }
        Ok(target.with_settings(settings))
    }

    /// The amount by which the measured tolerance may exceed the formula's and still agree with it. This
    /// allows for polling intervals, message latency and the resolution of the search.
    fn slack(&self, row: &HazardResult) -> u64 {
        let uncounted = row.formula.as_ref().map_or(Span::ZERO, |it| it.uncounted);
        let time =
            self.retry_interval().saturating_mul(2) + self.calm.round_trip.saturating_mul(8) + uncounted;
        match row.axis {
            Some(Axis::DriftPpm) => {
                let lease = span_of(self.variant(), "ttl").unwrap_or(Span::from_secs(10));
                50 + (u128::from(time.0) * 1_000_000 / u128::from(lease.0.max(1))) as u64
            }
            // The measured tolerance may exceed the calculated one by three lost messages. The formula
            // assumes a time-out for each loss, but clients may notice a broken connection sooner.
            Some(Axis::LossCount) => 3,
            _ => time.0,
        }
    }
}

/// The tolerance according to the formula, if it is a finite amount.
fn limit_of(row: &HazardResult) -> Option<u64> {
    match row.formula.as_ref()?.limit {
        ToleratedAmount::UpTo(limit) => Some(amount(limit)),
        ToleratedAmount::Nothing | ToleratedAmount::Everything => None,
    }
}
