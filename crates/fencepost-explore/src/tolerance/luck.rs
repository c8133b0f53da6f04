//! Repeats a near miss in further tenures. Its holder has outlasted the lock, and only the rival's timers, or the times of
//! single messages, kept a rival out.

use super::candidate::{BATCH, Candidate, Runner};
use super::ends::exchange;
use super::faults::size_of;
use super::survey::at_same_step;
use super::tenures::further_tenure;
use super::{Sizes, Wanted};
use fencepost_model::Span;
use std::cmp::Reverse;

/// The number of rounds, each with a batch of tenures for each lead.
const ROUNDS: u64 = 24;

/// The rounds of repetitions for one harm.
pub(super) struct Luck {
    round: u64,
    /// The runner's count of steps at which the rounds end.
    last_step: u64,
}

impl Luck {
    /// No further round begins after this many steps of the simulator.
    pub fn new(runner: &Runner<'_>, steps: u64) -> Luck {
        Luck { round: 0, last_step: runner.steps + steps }
    }

    /// The leads in tenures in which they have not been tried; `None` after the last round.
    pub fn next_round(
        &mut self,
        runner: &mut Runner<'_>,
        leads: &[Candidate],
    ) -> Result<Option<Vec<Candidate>>, String> {
        let is_real = runner.target.variant.kind.is_real();
        if leads.is_empty() || self.round == ROUNDS || runner.steps > self.last_step || is_real {
            return Ok(None);
        }
        let first = self.round * BATCH as u64;
        self.round += 1;
        let mut all = Vec::new();
        for lead in leads {
            let Some(recipe) = lead.world.recipe else { continue };
            let size = lead.faults.last().and_then(|fault| size_of(&fault.what));
            let sizes = size.map_or(Sizes::Written, Sizes::exactly);
            for number in first..first + BATCH as u64 {
                let Some(tenure) = further_tenure(runner, recipe, number)? else { return Ok(None) };
                all.extend(at_same_step(runner, &tenure, lead, number as usize, sizes));
            }
        }
        Ok(Some(all))
    }
}

/// The two candidates that come nearest to this harm without doing it. Their overrun is longer than `least`.
///
/// A rival has to poll in time, and then needs time for its calls. So the first has the longest overrun, and the second
/// has the overrun into which most calls fit.
pub(super) fn near_misses<'c>(
    runner: &Runner<'_>,
    candidates: impl IntoIterator<Item = &'c Candidate>,
    harm: Wanted<'_>,
    least: Span,
) -> Vec<Candidate> {
    let overrun = |it: &Candidate| runner.known(it).map_or(Span::ZERO, |outcome| outcome.overrun(harm));
    let can_repeat = |it: &&Candidate| it.world.recipe.is_some() && overrun(it) > least;
    let all = Vec::from_iter(candidates.into_iter().filter(can_repeat));
    let Some(&longest) = all.iter().min_by_key(|it| Reverse(overrun(it))) else { return Vec::new() };
    let hundredths_of_calls = |it: &Candidate| overrun(it).0 / (exchange(&it.world.plan).0 / 100);
    let others = all.into_iter().filter(|it| it.aim != longest.aim);
    let roomiest = others.min_by_key(|it| Reverse(hundredths_of_calls(it)));
    [longest].into_iter().chain(roomiest).cloned().collect()
}
