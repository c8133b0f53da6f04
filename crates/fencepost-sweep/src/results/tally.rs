//! Counts runs. Tallies can be merged in any order with the same result: counts are added, and of
//! two examples the one with the smaller seed is kept.

use crate::run_monitor::fatal_violation;
use crate::{FatalRun, FigureTally};
use fencepost_check::measure::ContentionMetrics;
use fencepost_model::{
    Assumption, Fault, FaultParameter, Instant, Plan, PropertyReport, Roster, Span, Standing, UnclearReason,
    Verdict, Violation, property_name,
};
use fencepost_sim::{FaultOutcome, RunResult};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The counts for all runs of one scenario and variant.
#[derive(Clone, Debug, Default, Serialize)]
pub struct RunCounts {
    /// Runs that were completed.
    pub runs: u64,
    pub properties: Vec<PropertyTally>,
    /// For each condition that a scenario can expect to occur sometimes, such as `contention`: the number of
    /// runs in which it did.
    pub seen: Vec<(String, u64)>,
    /// Counts for each kind of fault. Sorted only after all runs have been counted.
    pub faults: Vec<FaultTally>,
    pub virtual_time: Span,
    /// The longest outage in any run.
    pub longest_outage: Span,
    pub messages: u64,
    pub events: u64,
    #[serde(skip)]
    pub syncs: u64,
    #[serde(skip)]
    pub figures: FigureTally,
    /// Contention metrics, such as waiting times. Empty unless measurements were requested.
    #[serde(skip)]
    pub contention: ContentionMetrics,
    /// The sum of the digests of all runs, which does not depend on their order.
    #[serde(with = "crate::hex")]
    pub digest: u64,
    /// Runs in which fencepost itself panicked.
    pub crashes: u64,
    /// The crash with the smallest seed.
    pub first_crash: Option<Crash>,
    /// The seed of a run that hangs or ends the process. It is not in `runs`, and later seeds were
    /// skipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost: Option<u64>,
    /// The faults that took effect in some run, by their 1-based places in the scenario file.
    #[serde(skip)]
    pub(crate) fired: BTreeSet<usize>,
    /// The runs that were selected to be repeated as a determinism check, with their digests and the threads
    /// that ran them.
    #[serde(skip)]
    pub(crate) samples: Vec<Sample>,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct PropertyTally {
    pub property: &'static str,
    /// Runs that violated the property.
    pub broken: u64,
    /// The smallest seed that violated the property.
    pub first: Option<u64>,
    /// The violations, grouped by whether they are inside the claims.
    pub standings: Vec<StandingTally>,
    /// Runs without a clear verdict.
    pub unclear: u64,
    /// The smallest seed without a clear verdict, and the reason.
    pub first_unclear: Option<(u64, UnclearReason)>,
    /// The smallest seed in which the checker panicked, and the panic message.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_panic: Option<(u64, String)>,
    /// Runs in which the lock did not offer the property.
    pub not_offered: u64,
}

/// A group of violations of one property that relate to the lock's claims in the same way: inside them, not
/// claimed, or outside them with the same assumptions exceeded.
#[derive(Clone, Debug, Serialize)]
pub struct StandingTally {
    pub standing: StandingKind,
    pub runs: u64,
    /// The violation with the smallest seed.
    pub example: ViolationExample,
}

/// Whether the lock's claims cover a violation. Like [`Standing`], but without the measured values.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StandingKind {
    /// Every assumption was kept.
    Inside,
    /// These assumptions were exceeded.
    Outside(Vec<Assumption>),
    /// The lock does not claim the property.
    NotClaimed,
}

/// One violation, with the seed of its run.
#[derive(Clone, Debug, Serialize)]
pub struct ViolationExample {
    pub seed: u64,
    pub violation: Violation,
    /// The names for the numeric ids in the violation.
    #[serde(skip)]
    pub roster: Arc<Roster>,
    #[serde(skip)]
    pub(crate) sample: Sample,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct FaultTally {
    /// The kind of fault, by its name in scenario files.
    pub word: &'static str,
    pub fired: u64,
    /// Faults whose trigger never occurred.
    pub not_fired: u64,
    /// Faults that were aimed at a role which the lock does not have.
    pub not_offered: u64,
}

/// A run in which fencepost itself panicked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Crash {
    pub seed: u64,
    /// The panic message, which names the case.
    pub message: String,
}

/// The digest of a run, for comparison with another run of the same plan.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Sample {
    pub seed: u64,
    pub digest: u64,
    pub worker: usize,
}

impl ViolationExample {
    pub fn new(seed: u64, violation: Violation, roster: Arc<Roster>) -> ViolationExample {
        ViolationExample { seed, violation, roster, sample: Sample::default() }
    }
}

impl StandingKind {
    pub fn of(standing: &Standing) -> StandingKind {
        match standing {
            Standing::Inside => StandingKind::Inside,
            Standing::NotClaimed => StandingKind::NotClaimed,
            Standing::Outside(exceeded) => {
                let mut broken: Vec<Assumption> = exceeded.iter().map(|one| one.assumption).collect();
                broken.sort_unstable();
                broken.dedup();
                StandingKind::Outside(broken)
            }
        }
    }
}

impl RunCounts {
    /// Counts one run. Allocates nothing if the run shows nothing new.
    pub(crate) fn add(&mut self, plan: &Plan, result: &RunResult, worker: usize, is_sample: bool) {
        let sample = Sample { seed: plan.case.seed, digest: result.digest, worker };
        self.runs += 1;
        self.virtual_time += result.ended_at.since(Instant::START);
        self.longest_outage = self.longest_outage.max(result.judgement.longest_outage);
        self.figures.add(sample.seed, Some(result.judgement.longest_outage), Some(result.judgement.work));
        self.messages += result.messages;
        self.events += result.events;
        self.syncs += result.syncs;
        if let Some(measures) = &result.measures {
            self.contention.merge(&measures.contention);
        }
        self.digest = self.digest.wrapping_add(result.digest);
        if is_sample {
            self.samples.push(sample);
        }
        for (index, report) in result.judgement.properties.iter().enumerate() {
            if index == self.properties.len() {
                self.properties.push(PropertyTally { property: report.property, ..PropertyTally::default() });
            }
            self.properties[index].add(report, sample, &result.roster);
        }
        for word in &result.judgement.seen {
            match self.seen.iter_mut().find(|(known, _)| known == word) {
                Some((_, runs)) => *runs += 1,
                None => self.seen.push((word.clone(), 1)),
            }
        }
        self.fired.extend(fired_places(plan, result));
        for (fault, outcome) in plan.faults.iter().zip(&result.fault_outcomes) {
            let tally = self.fault(fault.what.word());
            match outcome {
                FaultOutcome::Fired { .. } => tally.fired += 1,
                FaultOutcome::NotFired => tally.not_fired += 1,
                FaultOutcome::NotOffered => tally.not_offered += 1,
            }
        }
    }

    /// Counts a run in which fencepost itself panicked.
    pub(crate) fn add_crash(&mut self, crash: Crash) {
        self.crashes += 1;
        keep_smallest_seed(&mut self.first_crash, Some(crash), |crash| crash.seed);
    }

    /// Counts a run that hangs or ends the process: it violates `well-behaved`.
    pub(crate) fn add_fatal_run(&mut self, lost: &FatalRun) {
        self.lost = Some(lost.seed);
        let name = property_name::WELL_BEHAVED;
        let index = self.properties.iter().position(|property| property.property == name);
        let index = index.unwrap_or_else(|| {
            self.properties.push(PropertyTally { property: name, ..PropertyTally::default() });
            self.properties.len() - 1
        });
        let violation = fatal_violation(&lost.finding);
        let property = &mut self.properties[index];
        property.broken += 1;
        keep_smallest_seed(&mut property.first, Some(lost.seed), |seed| *seed);
        let sample = Sample { seed: lost.seed, ..Sample::default() };
        property.add_violation(&StandingKind::Inside, &violation, sample, &Arc::new(Roster::default()));
    }

    pub(crate) fn merge(&mut self, other: RunCounts) {
        self.runs += other.runs;
        self.virtual_time += other.virtual_time;
        self.longest_outage = self.longest_outage.max(other.longest_outage);
        self.figures.merge(other.figures);
        self.messages += other.messages;
        self.events += other.events;
        self.syncs += other.syncs;
        self.contention.merge(&other.contention);
        self.digest = self.digest.wrapping_add(other.digest);
        self.crashes += other.crashes;
        keep_smallest_seed(&mut self.first_crash, other.first_crash, |crash| crash.seed);
        self.samples.extend(other.samples);
        self.fired.extend(other.fired);
        for (index, property) in other.properties.into_iter().enumerate() {
            match self.properties.get_mut(index) {
                Some(known) => known.merge(property),
                None => self.properties.push(property),
            }
        }
        for (word, runs) in other.seen {
            match self.seen.iter_mut().find(|(known, _)| *known == word) {
                Some((_, sum)) => *sum += runs,
                None => self.seen.push((word, runs)),
            }
        }
        for fault in other.faults {
            let known = self.fault(fault.word);
            known.fired += fault.fired;
            known.not_fired += fault.not_fired;
            known.not_offered += fault.not_offered;
        }
    }

    /// Sorts the lists in these counts, so that the output does not depend on thread scheduling.
    pub(crate) fn sort(&mut self) {
        self.seen.sort_unstable();
        self.faults.sort_unstable_by_key(|fault| fault.word);
        self.samples.sort_unstable();
        for property in &mut self.properties {
            property.standings.sort_by(|left, right| left.standing.cmp(&right.standing));
        }
    }

    /// The number of runs in which a `sometimes` condition occurred.
    pub fn seen(&self, word: &str) -> u64 {
        self.seen.iter().find(|(known, _)| known == word).map_or(0, |(_, runs)| *runs)
    }

    fn fault(&mut self, word: &'static str) -> &mut FaultTally {
        let index = self.faults.iter().position(|fault| fault.word == word).unwrap_or_else(|| {
            self.faults.push(FaultTally { word, fired: 0, not_fired: 0, not_offered: 0 });
            self.faults.len() - 1
        });
        &mut self.faults[index]
    }
}

impl PropertyTally {
    fn add(&mut self, report: &PropertyReport, sample: Sample, roster: &Arc<Roster>) {
        assert_eq!(self.property, report.property, "every run of a variant is judged by the same properties");
        match &report.verdict {
            Verdict::Holds => {}
            Verdict::NotOffered => self.not_offered += 1,
            Verdict::Unclear(why) => {
                self.unclear += 1;
                if let UnclearReason::CheckerPanicked(message) = why {
                    let panic = Some((sample.seed, message.clone()));
                    keep_smallest_seed(&mut self.first_panic, panic, |(seed, _)| *seed);
                }
                if self.first_unclear.as_ref().is_none_or(|(seed, _)| sample.seed < *seed) {
                    self.first_unclear = Some((sample.seed, why.clone()));
                }
            }
            Verdict::Violated(violations) => {
                self.broken += 1;
                keep_smallest_seed(&mut self.first, Some(sample.seed), |seed| *seed);
                // If several violations in this run exceed the same assumptions, count only the first, even
                // if they exceed them by different amounts.
                let kinds: Vec<_> = violations.iter().map(|one| StandingKind::of(&one.standing)).collect();
                for (index, (violation, kind)) in violations.iter().zip(&kinds).enumerate() {
                    if !kinds[..index].contains(kind) {
                        self.add_violation(kind, violation, sample, roster);
                    }
                }
            }
        }
    }

    fn add_violation(
        &mut self,
        kind: &StandingKind,
        violation: &Violation,
        sample: Sample,
        roster: &Arc<Roster>,
    ) {
        let example = || ViolationExample {
            seed: sample.seed,
            violation: violation.clone(),
            roster: roster.clone(),
            sample,
        };
        match self.standings.iter_mut().find(|known| known.standing == *kind) {
            Some(known) => {
                known.runs += 1;
                if sample.seed < known.example.seed {
                    known.example = example();
                }
            }
            None => {
                self.standings.push(StandingTally { standing: kind.clone(), runs: 1, example: example() })
            }
        }
    }

    fn merge(&mut self, other: PropertyTally) {
        self.broken += other.broken;
        keep_smallest_seed(&mut self.first, other.first, |seed| *seed);
        self.unclear += other.unclear;
        keep_smallest_seed(&mut self.first_unclear, other.first_unclear, |(seed, _)| *seed);
        keep_smallest_seed(&mut self.first_panic, other.first_panic, |(seed, _)| *seed);
        self.not_offered += other.not_offered;
        for standing in other.standings {
            match self.standings.iter_mut().find(|known| known.standing == standing.standing) {
                Some(known) => {
                    known.runs += standing.runs;
                    if standing.example.seed < known.example.seed {
                        known.example = standing.example;
                    }
                }
                None => self.standings.push(standing),
            }
        }
    }
}

/// Keeps the value with the smaller seed.
pub(crate) fn keep_smallest_seed<T>(kept: &mut Option<T>, other: Option<T>, seed: impl Fn(&T) -> u64) {
    if let Some(other) = other
        && kept.as_ref().is_none_or(|kept| seed(&other) < seed(kept))
    {
        *kept = Some(other);
    }
}

/// The faults that took effect in a run, by their 1-based places in the scenario file.
pub(crate) fn fired_places(plan: &Plan, result: &RunResult) -> impl Iterator<Item = usize> {
    let outcomes = plan.faults.iter().zip(&result.fault_outcomes);
    let fired = outcomes.filter(|(_, outcome)| matches!(outcome, FaultOutcome::Fired { .. }));
    fired.filter_map(|(fault, _)| fault.name.split('.').next()?.parse().ok())
}

/// A fault's size in nanoseconds or parts per million, negative for a clock that is behind. `None` if it has none.
pub fn signed_size(fault: &Fault) -> Option<i64> {
    match fault.clone().size_mut()? {
        FaultParameter::Offset(by) => Some(*by),
        FaultParameter::Ppm(ppm) => Some(i64::from(*ppm)),
        other => other.amount().map(|amount| amount as i64),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_model::{Evidence, LockId};

    /// Builds counts in which the run with `seed` violates a property inside the claims, and fencepost itself
    /// panics in the next run.
    fn counts(seed: u64) -> RunCounts {
        let evidence = Evidence::NoHandOver { lock: LockId(0), since: Instant(seed), bound: Span(1) };
        let violation = Violation { at: Instant(seed), event: 0, evidence, standing: Standing::Inside };
        let sample = Sample { seed, digest: seed, worker: 0 };
        let mut property = PropertyTally { property: "progress", broken: 1, ..PropertyTally::default() };
        property.first = Some(seed);
        property.add_violation(&StandingKind::Inside, &violation, sample, &Arc::default());
        (property.unclear, property.not_offered) = (3, 5);
        property.first_unclear = Some((seed, UnclearReason::NobodyAsked));
        property.first_panic = Some((seed, format!("in {seed}")));
        let fault = FaultTally { word: "pause", fired: 2, not_fired: 3, not_offered: 4 };
        RunCounts {
            runs: 2,
            properties: vec![property],
            seen: vec![("lease-expiry".to_owned(), 2)],
            faults: vec![fault],
            virtual_time: Span(10),
            messages: 7,
            events: 11,
            syncs: 13,
            digest: u64::MAX,
            crashes: 1,
            first_crash: Some(Crash { seed: seed + 1, message: String::new() }),
            samples: vec![sample],
            ..RunCounts::default()
        }
    }

    /// Merging in any order adds the counts and keeps the example with the smallest seed.
    #[test]
    fn merged_counts_do_not_depend_on_the_order() {
        for order in [[4, 9, 6], [9, 6, 4], [6, 4, 9]] {
            let mut all = RunCounts::default();
            order.into_iter().for_each(|seed| all.merge(counts(seed)));
            all.sort();
            assert_eq!((all.runs, all.messages, all.events, all.syncs), (6, 21, 33, 39));
            assert_eq!((all.virtual_time, all.crashes, all.digest), (Span(30), 3, u64::MAX.wrapping_mul(3)));
            assert_eq!(all.first_crash.map(|crash| crash.seed), Some(5));
            assert_eq!(all.seen, [("lease-expiry".to_owned(), 6)]);
            let fault = FaultTally { word: "pause", fired: 6, not_fired: 9, not_offered: 12 };
            assert_eq!(all.faults, [fault]);
            assert_eq!(all.samples.iter().map(|sample| sample.seed).collect::<Vec<_>>(), [4, 6, 9]);
            let [property] = all.properties.as_slice() else { panic!("one property was judged") };
            assert_eq!((property.broken, property.unclear, property.not_offered), (3, 9, 15));
            assert_eq!((property.first, property.first_unclear.as_ref().map(|it| it.0)), (Some(4), Some(4)));
            assert_eq!(property.first_panic, Some((4, "in 4".to_owned())));
            let [standing] = property.standings.as_slice() else {
                panic!("all violations are within its assumptions")
            };
            assert_eq!((standing.runs, standing.example.seed), (3, 4));
            assert_eq!(standing.example.violation.at, Instant(4), "the violation is that of the seed");
        }
    }
}
