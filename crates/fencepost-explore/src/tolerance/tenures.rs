//! Chooses the runs to record, and those of their tenures at which every start is tried.

use super::candidate::Candidate;
use super::ends::digest;
use super::layout::Layout;
use super::recipe::{RUNS, Recipe, Rivals, Work};
use super::recording::record;
use super::runner::Runner;
use super::stage::Speed;
use super::tenure::{Shape, Tenure};
use super::{old_session, slowed_holders};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// The seed of the first tenure beyond those of `RUNS`. Crowds have the seeds in between.
const FIRST_FURTHER_SEED: u64 = 10_000;
/// The number of runs that are recorded if only a sample of the candidates is run.
const SAMPLED_RUNS: usize = 3;

pub(super) struct Tenures {
    /// One from each recorded run.
    pub all: Vec<Tenure>,
    /// The indices of those at which every start is tried. Of each shape, that is the one with the fewest votes and the
    /// least of its lease left.
    pub chosen: Vec<usize>,
}

impl Tenures {
    pub fn record(runner: &mut Runner<'_>) -> Result<Tenures, String> {
        let is_sampled = runner.is_sampled;
        let recipes = &RUNS[..if is_sampled { SAMPLED_RUNS } else { RUNS.len() }];
        let mut all = Vec::new();
        for (seed, &(speed, work, rivals)) in (0..).zip(recipes) {
            if runner.is_over() {
                break;
            }
            let tenure = record(runner, seed, Recipe { speed, work, rivals })?;
            let is_corner = matches!(speed, Speed::Fastest | Speed::Slowest);
            let timers = if is_corner { tenure.timers(&runner.stage.written) } else { Vec::new() };
            all.push(tenure);
            for time in timers {
                all.push(record(runner, seed, Recipe { speed, work: Work::BeforeTimer(time), rivals })?);
            }
        }
        // On the slowest network a lock may grant nothing, and then there is nothing to strike.
        if let Some(latest) = all.iter().filter_map(|tenure| tenure.first_grant).max() {
            all.retain(|tenure| tenure.first_grant.is_some());
            runner.stage.start = runner.stage.start.min(latest.saturating_mul(2));
        }
        if !is_sampled {
            all.extend(old_session::before_renewal(runner)?);
            all.extend(slowed_holders::record_all(runner)?);
            all.push(release_in_crowd(runner)?);
        }
        let mut chosen: BTreeMap<Shape, usize> = BTreeMap::new();
        for (index, tenure) in all.iter().enumerate() {
            let best = chosen.entry(tenure.shape).or_insert(index);
            if tenure.weakness() < all[*best].weakness() {
                *best = index;
            }
        }
        // Work of a drawn length is neither the longest nor the shortest, so it has to be weaker to be worth its runs.
        let least_left = |work| all.iter().filter(|it| it.shape.work == work).map(|it| it.left).min();
        chosen.retain(|shape, index| {
            shape.work != Work::Drawn || Some(all[*index].left) < least_left(Work::Longest)
        });
        let mut chosen = Vec::from_iter(chosen.into_values());
        chosen.sort_unstable();
        Ok(Tenures { all, chosen })
    }

    /// The tenure among these that a candidate strikes.
    pub fn recorded(&self, candidate: &Candidate) -> Option<&Tenure> {
        self.all.iter().find(|tenure| Arc::ptr_eq(&tenure.world, &candidate.world))
    }

    /// The tenure that a candidate strikes, among these and the further ones. `None` if its world was not recorded.
    pub fn of<'t>(&'t self, runner: &'t Runner<'_>, candidate: &Candidate) -> Option<&'t Tenure> {
        let further = || runner.further_by_world.get(&Arc::as_ptr(&candidate.world)).map(Rc::as_ref);
        self.recorded(candidate).or_else(further)
    }
}

/// A release among clients that keep asking. A duel is over before a message that was held up arrives.
fn release_in_crowd(runner: &mut Runner<'_>) -> Result<Tenure, String> {
    let recipe = Recipe { speed: Speed::Fastest, work: Work::Longest, rivals: Rivals::Crowd };
    let mut tenure = record(runner, 0, recipe)?;
    tenure.starts.retain(|start| start.step.is_in_release());
    tenure.shape.is_only_release = true;
    Ok(tenure)
}

/// A tenure like one of this recipe, with other luck for each number. `None` if the search is over.
pub(super) fn further_tenure(
    runner: &mut Runner<'_>,
    Recipe { speed, work, rivals }: Recipe,
    number: u64,
) -> Result<Option<Rc<Tenure>>, String> {
    // A slow network gives the longest overrun, but a rival needs a fast one to use it.
    let by_link = Speed::ByLink(Layout::of_bits(digest(number)));
    let speeds = [speed, Speed::Uneven, Speed::Drawn, Speed::Fastest, speed, Speed::Uneven, Speed::Drawn];
    let speeds = [&speeds[..], &[by_link, Speed::Uneven, Speed::Drawn, by_link]].concat();
    let speed = speeds[number as usize % speeds.len()];
    let casts = [rivals, Rivals::Racing(1), Rivals::Racing(2), Rivals::Crowd, Rivals::Latecomer(1), rivals];
    let mut rivals = casts[number as usize % casts.len()];
    // With links of their own speeds, racing clients can split the votes for a whole run.
    if speed == by_link {
        rivals = [Rivals::Latecomer(1), Rivals::Latecomer(2), Rivals::AtGrant][number as usize % 3];
    }
    let work = [work, work, work, Work::Drawn, Work::Drawn][number as usize % 5];
    tenure_with_luck(runner, Recipe { speed, work, rivals }, number)
}

/// A tenure of exactly this recipe, with other luck for each number. `None` if the search is over.
pub(super) fn tenure_with_luck(
    runner: &mut Runner<'_>,
    recipe: Recipe,
    number: u64,
) -> Result<Option<Rc<Tenure>>, String> {
    let key = (recipe, number);
    if !runner.further_tenures.contains_key(&key) && !runner.is_over() {
        // Only the enumeration promises to try every step. Further tenures are a sample anyway.
        let had_unlisted_steps = runner.has_unlisted_steps;
        let mut tenure = record(runner, FIRST_FURTHER_SEED + number, recipe)?;
        runner.has_unlisted_steps = had_unlisted_steps;
        // Only the survey reads the usual events.
        tenure.usual.clear();
        tenure.starts.iter_mut().for_each(|start| runner.start_parts.share(start));
        tenure.starts.shrink_to_fit();
        let tenure = Rc::new(tenure);
        runner.further_by_world.insert(Arc::as_ptr(&tenure.world), tenure.clone());
        runner.further_tenures.insert(key, tenure);
    }
    Ok(runner.further_tenures.get(&key).cloned())
}
