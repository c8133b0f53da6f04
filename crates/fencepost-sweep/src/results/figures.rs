//! The outages, waits and throughput of a variant's runs, held against its floors and against earlier runs.

use crate::{Harm, RowStatus};
use fencepost_model::number_text::counted;
use fencepost_model::{Span, WorkFigures};
use fencepost_scenario::{Figure, FigureFloor, FigureFloors};
use std::collections::BTreeMap;

/// The number of seeds whose values are kept for a comparison.
const COMPARED_SEEDS: usize = 1_000;
/// With fewer runs, the noise of a figure is not known.
const FEWEST_FOR_NOISE: usize = 5;
/// A time that has grown by less has not changed.
const SHORTEST_CHANGE: Span = Span::from_millis(50);

/// One value for each [`Figure`]; `None` if it was not measured.
type Values<T> = [Option<T>; Figure::ALL.len()];

/// The figures of many runs. The order in which they are added does not matter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FigureTally {
    /// `None` unless a run has measured its work, as all do since stored run 10.
    pub work: Option<WorkFigures>,
    /// The worst value of a single run, and the first seed that has it.
    worst: Values<(u64, u64)>,
    /// The values of the first seeds.
    by_seed: BTreeMap<u64, Values<u64>>,
}

/// A way in which the runs of a variant are less useful than its scenario requires.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Shortfall {
    pub figure: Figure,
    pub status: RowStatus,
    /// `None` if no job finished, and the file has no floor for that.
    #[serde(skip)]
    pub floor: Option<FigureFloor>,
    pub sentence: String,
    /// The run with the worst value.
    pub seed: u64,
}

/// The requirements of a scenario on the figures of one variant.
pub(crate) struct Required<'a> {
    pub floors: &'a FigureFloors,
    pub needs_job: bool,
    /// Whether all seeds that the scenario declares were run.
    pub is_complete: bool,
}

/// A figure that differs between two sweeps by more than its noise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FigureShift {
    pub better: u64,
    pub worse: u64,
    /// Whether these are the means of the runs. If not, they are the longest times.
    pub is_mean: bool,
    /// The seed on which the two differ most.
    pub seed: u64,
}

impl FigureTally {
    pub(crate) fn add(&mut self, seed: u64, outage: Option<Span>, work: Option<WorkFigures>) {
        let rate = work.and_then(|work| Figure::rate(work.jobs, work.measured));
        let values = [outage.map(|it| it.0), work.map(|it| it.longest_wait.0), rate];
        self.add_totals(work, values.map(|value| Some((value?, seed))));
        self.keep(seed, values);
    }

    pub(crate) fn merge(&mut self, other: FigureTally) {
        self.add_totals(other.work, other.worst);
        other.by_seed.into_iter().for_each(|(seed, values)| self.keep(seed, values));
    }

    fn add_totals(&mut self, work: Option<WorkFigures>, worst: Values<(u64, u64)>) {
        work.iter().for_each(|work| self.work.get_or_insert_default().add(work));
        for ((figure, known), other) in Figure::all().zip(&mut self.worst).zip(worst) {
            let Some((value, seed)) = other else { continue };
            if known
                .is_none_or(|(worst, first)| figure.is_worse(value, worst) || value == worst && seed < first)
            {
                *known = other;
            }
        }
    }

    fn keep(&mut self, seed: u64, values: Values<u64>) {
        self.by_seed.insert(seed, values);
        if self.by_seed.len() > COMPARED_SEEDS {
            self.by_seed.pop_last();
        }
    }

    /// The longest time of any run, or the rate of all runs together. `None` if it was not measured.
    pub fn value(&self, figure: Figure) -> Option<u64> {
        match figure.is_time() {
            true => self.worst[figure as usize].map(|(value, _)| value),
            false => self.work.and_then(|work| Figure::rate(work.jobs, work.measured)),
        }
    }

    pub fn has_no_job(&self) -> bool {
        self.work.is_some_and(|work| work.jobs + work.late_jobs == 0)
    }

    /// `is_stalled` says that a violation which the scenario allows explains why no job finished.
    pub(crate) fn shortfalls(&self, required: &Required<'_>, runs: u64, is_stalled: bool) -> Vec<Shortfall> {
        // Further runs can raise a rate, but cannot shorten a longest time.
        let if_complete = |status| if required.is_complete { status } else { RowStatus::Deferred };
        let seed = |figure: Figure| self.worst[figure as usize].map_or(0, |(_, seed)| seed);
        let of_floor = |(&figure, &floor): (&Figure, &FigureFloor)| {
            let value = self.value(figure).filter(|value| figure.is_worse(*value, floor.limit))?;
            let status =
                if figure.is_time() { RowStatus::Unexpected } else { if_complete(RowStatus::Unexpected) };
            let rounded = figure.rounded(value);
            let looks_equal = rounded == figure.rounded(floor.limit);
            let shown = if looks_equal { figure.written(value) } else { rounded };
            let sentence = figure.shortfall(shown, floor.limit);
            Some(Shortfall { figure, status, floor: Some(floor), sentence, seed: seed(figure) })
        };
        let no_job = (required.needs_job && self.has_no_job() && !is_stalled).then(|| Shortfall {
            figure: Figure::JobsPerSecond,
            status: if_complete(RowStatus::Unclear),
            floor: None,
            sentence: format!("no job finished in {}", counted(runs, "run")),
            seed: seed(Figure::JobsPerSecond),
        });
        required.floors.iter().filter_map(of_floor).chain(no_job).collect()
    }

    /// `None` unless the figure is worse here than in `other`, on the seeds that both have run.
    pub(crate) fn worse_than(&self, other: &FigureTally, figure: Figure) -> Option<FigureShift> {
        let pair = |(seed, values): (&u64, &Values<u64>)| {
            let better = other.by_seed.get(seed)?[figure as usize]?;
            Some(FigureShift { better, worse: values[figure as usize]?, is_mean: false, seed: *seed })
        };
        let pairs = Vec::from_iter(self.by_seed.iter().filter_map(pair));
        let loss = |it: &FigureShift| match figure.is_time() {
            true => it.worse as f64 - it.better as f64,
            false => it.better as f64 - it.worse as f64,
        };
        let seed = pairs.iter().rev().max_by(|one, next| loss(one).total_cmp(&loss(next)))?.seed;
        let mean = |of: fn(&FigureShift) -> u64| {
            (pairs.iter().map(|it| u128::from(of(it))).sum::<u128>() / pairs.len() as u128) as u64
        };
        let means =
            FigureShift { better: mean(|it| it.better), worse: mean(|it| it.worse), is_mean: true, seed };
        let least = if figure.is_time() { SHORTEST_CHANGE.0 } else { 0 }.max(means.better / 10);
        if loss(&means) > least as f64 && is_beyond_noise(&Vec::from_iter(pairs.iter().map(loss))) {
            return Some(means);
        }
        // A rare long time drowns in the noise, and a few runs have none. So the allowance of a new floor counts too.
        let longest = |of: fn(&FigureShift) -> u64| pairs.iter().map(of).max().unwrap_or(0);
        let extreme = match figure.is_time() {
            true => FigureShift {
                better: longest(|it| it.better),
                worse: longest(|it| it.worse),
                is_mean: false,
                seed,
            },
            false => means,
        };
        figure.is_worse(extreme.worse, figure.floor_for(extreme.better)).then_some(extreme)
    }
}

/// Whether a violation of this property can explain that no job finishes.
pub(crate) fn is_stall(property: &str) -> bool {
    Harm::of_property(property) == Harm::Progress
}

/// Whether the mean of these differences is positive by more than chance. This is a paired t-test, in which about one
/// of 2,000 equal pairs of sweeps differs.
fn is_beyond_noise(differences: &[f64]) -> bool {
    let count = differences.len() as f64;
    let mean = differences.iter().sum::<f64>() / count;
    let variance = differences.iter().map(|it| (it - mean) * (it - mean)).sum::<f64>() / (count - 1.0);
    // This approximates the quantile of Student's distribution.
    let critical = 3.3 + 15.0 / (count - 2.0);
    differences.len() >= FEWEST_FOR_NOISE && mean > critical * (variance / count).sqrt()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_outages(millis: impl IntoIterator<Item = u64>) -> FigureTally {
        let mut tally = FigureTally::default();
        for (seed, millis) in (0..).zip(millis) {
            tally.add(seed, Some(Span::from_millis(millis)), None);
        }
        tally
    }

    #[test]
    fn a_small_shift_shows_although_the_faults_of_the_seeds_differ_much() {
        let before = of_outages((1..=10).map(|seed| seed * 1_000));
        let now = of_outages((1..=10).map(|seed| seed * 1_000 + 700 + seed % 3 * 50));
        assert!(now.worse_than(&before, Figure::Outage).is_some_and(|shift| shift.is_mean));
        assert_eq!(before.worse_than(&now, Figure::Outage), None);
    }

    #[test]
    fn one_very_long_outage_shows_and_a_shuffle_does_not() {
        let before = of_outages([500, 1_500, 900, 1_200, 600, 1_400]);
        let shuffled = of_outages([1_500, 900, 1_400, 1_300, 1_200, 700]);
        assert_eq!(shuffled.worse_than(&before, Figure::Outage), None);
        let shift = of_outages([500, 1_500, 60_000, 1_200, 600, 1_400]).worse_than(&before, Figure::Outage);
        assert_eq!(shift.map(|it| (it.is_mean, it.seed)), Some((false, 2)));
    }
}
