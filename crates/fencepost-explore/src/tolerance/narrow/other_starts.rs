//! Runs the enumeration again at the safe size of an edge, also with starts between its steps.

use super::{Edge, Narrower};
use crate::tolerance::candidate::Candidate;
use crate::tolerance::claim::NOTICEABLE;
use crate::tolerance::recipe::Recipe;
use crate::tolerance::stage::Speed;
use crate::tolerance::strike::at_same_step;
use crate::tolerance::tenures::tenure_with_luck;
use fencepost_model::{FaultKind, Span};
use std::sync::Arc;

/// The start of a fault is moved by its size, divided by each of these.
const SHIFTS: [i64; 4] = [2, 3, 6, 16];
/// The number of further tenures of each slowed holder.
const LUCKS: u64 = 12;
/// The most times that the lead gets so many tenures.
const ROUNDS_OF_LUCK: u64 = 12;
/// The most suspects that get such tenures too.
const LUCKY_SUSPECTS: usize = 8;

impl Narrower<'_, '_> {
    pub(super) fn at_all_starts(
        &mut self,
        mut edge: Edge,
        kind: FaultKind,
        suspects: &[Candidate],
    ) -> Result<Edge, String> {
        edge = self.confirmed(edge, kind, suspects)?;
        edge = self.with_other_luck(edge, kind, suspects)?;
        let can_move = kind != FaultKind::Drift && !self.runner.target.variant.kind.is_real();
        if !can_move || self.runner.count(&edge.lead, kind) > 1 {
            return Ok(edge);
        }
        // The shortest harmful fault may begin well before a message, so that it ends just after a retransmission.
        let shifts = SHIFTS.map(|divisor| -(edge.safe as i64) / divisor);
        let in_tenure = suspects.iter().filter(|it| Arc::ptr_eq(&it.world, &edge.lead.world));
        let at_messages = in_tenure.filter(|it| it.aim.as_ref().is_some_and(|aim| aim.step.has_message()));
        let moved = Vec::from_iter(at_messages.flat_map(|it| shifts.map(|by| it.shifted(by))).flatten());
        edge = self.confirmed(edge, kind, &moved)?;
        self.around_lead(edge, kind)
    }

    /// Tries the lead's fault in further tenures of each slowed holder. Only the luck of ballots and polls then holds up a
    /// rival. Suspects that have escaped only by such luck are tried in their own kind of tenure. So is the lead, for as
    /// long as that luck may hide a part of the margin.
    fn with_other_luck(
        &mut self,
        mut edge: Edge,
        kind: FaultKind,
        suspects: &[Candidate],
    ) -> Result<Edge, String> {
        let recipes = self.tenures.all.iter().filter_map(|tenure| tenure.world.recipe);
        for recipe in recipes.filter(is_slowed) {
            let all = self.in_further_tenures(&edge.lead, recipe, 0)?;
            edge = self.confirmed(edge, kind, &all)?;
        }
        let lucky = suspects.iter().filter_map(|it| Some((it, self.lucky_recipe(it, edge.safe, kind)?)));
        for (suspect, recipe) in Vec::from_iter(lucky.take(LUCKY_SUSPECTS)) {
            let all = self.in_further_tenures(suspect, recipe, 0)?;
            edge = self.confirmed(edge, kind, &all)?;
        }
        for round in 1..ROUNDS_OF_LUCK {
            let Some(recipe) = self.lucky_recipe(&edge.lead, edge.safe, kind) else { break };
            let all = self.in_further_tenures(&edge.lead, recipe, round)?;
            edge = self.confirmed(edge, kind, &all)?;
        }
        Ok(edge)
    }

    /// The candidate's fault at the same step of other tenures. Empty unless it has one fault, which is aimed.
    fn in_further_tenures(
        &mut self,
        candidate: &Candidate,
        recipe: Recipe,
        round: u64,
    ) -> Result<Vec<Candidate>, String> {
        let mut all = Vec::new();
        if candidate.aim.is_none() || candidate.faults.len() > 1 {
            return Ok(all);
        }
        for number in round * LUCKS..(round + 1) * LUCKS {
            let Some(tenure) = tenure_with_luck(self.runner, recipe, number)? else { continue };
            all.extend(at_same_step(self.runner, &tenure, candidate, number as usize, self.question.sizes));
        }
        Ok(all)
    }

    /// The candidate's recipe, if its holder is slowed and outlasts its lock noticeably at the safe size.
    fn lucky_recipe(&self, candidate: &Candidate, safe: u64, kind: FaultKind) -> Option<Recipe> {
        let recipe = candidate.world.recipe.filter(is_slowed)?;
        let at_safe = self.runner.resized(candidate, kind, safe);
        let overrun = self.runner.known(&at_safe).map_or(Span::ZERO, |it| it.belief_overrun);
        // A drift of both clocks moves the end of the work by up to twice its share of the lease.
        let as_time = |drift: u64| self.runner.target.lease().millionths(2 * drift).0;
        let margin = if kind == FaultKind::Drift { as_time(safe) } else { safe };
        (overrun.0 > margin / NOTICEABLE).then_some(recipe)
    }

    /// Begins the lead's last fault earlier and later, for as long as that moves the edge. Its best start can lie between
    /// two steps, if its end has to meet one.
    fn around_lead(&mut self, mut edge: Edge, kind: FaultKind) -> Result<Edge, String> {
        loop {
            let safe = edge.safe;
            let shifts = SHIFTS.into_iter().map(|divisor| safe as i64 / divisor).flat_map(|by| [-by, by]);
            let moved = Vec::from_iter(shifts.filter_map(|by| edge.lead.shifted(by)));
            edge = self.confirmed(edge, kind, &moved)?;
            if edge.safe == safe {
                return Ok(edge);
            }
        }
    }
}

fn is_slowed(recipe: &Recipe) -> bool {
    matches!(recipe.speed, Speed::ByLink(_) | Speed::OnceHeld(_) | Speed::SlowRenewal(_))
}
