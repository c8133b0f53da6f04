//! Records the tenures of a holder whose links are slow, while those of its rivals are fast.

use super::layout::Layout;
use super::recipe::{Recipe, Rivals, Work};
use super::recording::record;
use super::runner::Runner;
use super::stage::Speed;
use super::tenure::Tenure;

/// The most runs in which a rival races the holder for its votes.
const RACES: u64 = 16;

/// A tenure for each corner of the layouts. A holder that renews also meets a network that turns slow, and that tenure
/// counts if it leaves less of the lease. One that has lost a vote has the oldest lease, so slow disks hold up its renewal.
pub(super) fn record_all(runner: &mut Runner<'_>) -> Result<Vec<Tenure>, String> {
    let mut all: Vec<Tenure> = Vec::new();
    let has_votes = runner.target.variant.server_count() > 1;
    let renews = runner.target.variant.renewal().is_some();
    for layout in Layout::CORNERS.into_iter().filter(|it| has_votes || !it.splits_votes) {
        let speed = Speed::ByLink(layout);
        let may_lose_vote = has_votes && layout == Layout::LATE_REQUESTS;
        let lost_vote = if may_lose_vote { seed_of_lost_vote(runner, speed)? } else { None };
        let latecomer = Rivals::Latecomer(if layout.splits_votes { 2 } else { 1 });
        let (seed, rivals) = lost_vote.map_or((0, latecomer), |seed| (seed, Rivals::AtGrant));
        let tenure = slowed(runner, seed, Recipe { speed, work: Work::Longest, rivals })?;
        let is_new = |new: &Tenure| all.iter().all(|it| it.world.plan.network != new.world.plan.network);
        all.extend(tenure.filter(is_new));
        if renews && lost_vote.is_some() {
            let recipe = Recipe { speed: Speed::SlowRenewal(layout), work: Work::Longest, rivals };
            all.extend(slowed(runner, seed, recipe)?);
        }
    }
    if renews {
        for layout in Layout::ONCE_HELD {
            let recipe =
                Recipe { speed: Speed::OnceHeld(layout), work: Work::Longest, rivals: Rivals::Latecomer(1) };
            let tenure = slowed(runner, 0, recipe)?;
            all.extend(tenure.filter(|new| all.iter().all(|it| new.left < it.left)));
        }
    }
    Ok(all)
}

/// The seed of a run in which a rival that asks at the grant holds up the holder by a message or more. Ballots may be
/// drawn, so it takes luck. `None` if no run has it.
fn seed_of_lost_vote(runner: &mut Runner<'_>, speed: Speed) -> Result<Option<u64>, String> {
    let recipe = |rivals| Recipe { speed, work: Work::Shortest, rivals };
    let Some(alone) = slowed(runner, 0, recipe(Rivals::Latecomer(1)))? else { return Ok(None) };
    let held_up = alone.used + alone.world.plan.network.longest_latency();
    for seed in 0..RACES {
        if slowed(runner, seed, recipe(Rivals::AtGrant))?.is_some_and(|tenure| tenure.used >= held_up) {
            return Ok(Some(seed));
        }
    }
    Ok(None)
}

/// `None` if no link can be slower than another, if the slowed client does not get the lock first, or if the search is over.
fn slowed(runner: &mut Runner<'_>, seed: u64, recipe: Recipe) -> Result<Option<Tenure>, String> {
    if runner.is_over() {
        return Ok(None);
    }
    let tenure = record(runner, seed, recipe)?;
    let plan = &tenure.world.plan;
    let is_slowed = runner.stage.is_slowed(plan) && tenure.client == plan.clients[0].name;
    Ok((is_slowed && tenure.first_grant.is_some()).then_some(tenure))
}
