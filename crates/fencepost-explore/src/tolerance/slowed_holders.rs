//! Records the tenures of a holder whose links are slow, while those of its rivals are fast.

use super::layout::Layout;
use super::runner::Runner;
use super::stage::Speed;
use super::tenures::{Recipe, Rivals, Tenure, Work, record};

/// The number of runs in which a rival races the holder for its votes.
const RACES: u64 = 6;

/// A tenure for each corner of the layouts. A holder that renews also meets a network that turns slow, and that tenure
/// counts if it leaves less of the lease.
pub(super) fn record_all(runner: &mut Runner<'_>) -> Result<Vec<Tenure>, String> {
    let mut all: Vec<Tenure> = Vec::new();
    let has_votes = runner.target.variant.server_count() > 1;
    for layout in Layout::CORNERS.into_iter().filter(|it| has_votes || !it.splits_votes) {
        let speed = Speed::ByLink(layout);
        let tenure = match layout {
            Layout::LATE_REQUESTS if has_votes => outbid(runner, speed)?,
            _ => slowed(runner, 0, speed, Rivals::Latecomer(if layout.splits_votes { 2 } else { 1 }))?,
        };
        let is_new = |new: &Tenure| all.iter().all(|it| it.world.plan.network != new.world.plan.network);
        all.extend(tenure.filter(is_new));
    }
    if runner.target.variant.renewal().is_some() {
        for layout in Layout::ONCE_HELD {
            let tenure = slowed(runner, 0, Speed::OnceHeld(layout), Rivals::Latecomer(1))?;
            all.extend(tenure.filter(|new| all.iter().all(|it| new.left < it.left)));
        }
    }
    Ok(all)
}

/// Of several tenures whose rival asks at the grant, the one that it holds up longest. Ballots may be drawn.
fn outbid(runner: &mut Runner<'_>, speed: Speed) -> Result<Option<Tenure>, String> {
    let mut all = Vec::new();
    for seed in 0..RACES {
        all.extend(slowed(runner, seed, speed, Rivals::AtGrant)?);
    }
    // It wins a tie, because a rival that comes late costs fewer steps.
    all.extend(slowed(runner, 0, speed, Rivals::Latecomer(1))?);
    Ok(all.into_iter().max_by_key(|tenure| tenure.used))
}

/// `None` if no link can be slower than another, if the slowed client does not get the lock first, or if the search is over.
fn slowed(
    runner: &mut Runner<'_>,
    seed: u64,
    speed: Speed,
    rivals: Rivals,
) -> Result<Option<Tenure>, String> {
    if runner.is_over() {
        return Ok(None);
    }
    let tenure = record(runner, seed, Recipe { speed, work: Work::Longest, rivals })?;
    let plan = &tenure.world.plan;
    let is_slowed = runner.stage.is_slowed(plan) && tenure.client == plan.clients[0].name;
    Ok((is_slowed && tenure.first_grant.is_some()).then_some(tenure))
}
