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

impl Narrower<'_, '_> {
    pub(super) fn at_all_starts(
        &mut self,
        mut edge: Edge,
        kind: FaultKind,
        suspects: &[Candidate],
    ) -> Result<Edge, String> {
        edge = self.confirmed(edge, kind, suspects)?;
        edge = self.with_other_luck(edge, kind)?;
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
    /// rival. The lead's own kind of tenure gets more of them, for as long as that luck may hide a part of the margin.
    fn with_other_luck(&mut self, mut edge: Edge, kind: FaultKind) -> Result<Edge, String> {
        let is_slowed = |recipe: &Recipe| matches!(recipe.speed, Speed::ByLink(_) | Speed::OnceHeld(_));
        let recipes = self.tenures.all.iter().filter_map(|tenure| tenure.world.recipe);
        for recipe in recipes.filter(is_slowed) {
            edge = self.in_further_tenures(edge, kind, recipe, 0)?;
        }
        for round in 1..ROUNDS_OF_LUCK {
            let recipe = edge.lead.world.recipe.filter(|it| is_slowed(it) && self.rests_on_luck(&edge, kind));
            let Some(recipe) = recipe else { break };
            edge = self.in_further_tenures(edge, kind, recipe, round)?;
        }
        Ok(edge)
    }

    fn in_further_tenures(
        &mut self,
        edge: Edge,
        kind: FaultKind,
        recipe: Recipe,
        round: u64,
    ) -> Result<Edge, String> {
        if edge.lead.aim.is_none() || edge.lead.faults.len() > 1 {
            return Ok(edge);
        }
        let mut all = Vec::new();
        for number in round * LUCKS..(round + 1) * LUCKS {
            let Some(tenure) = tenure_with_luck(self.runner, recipe, number)? else { continue };
            all.extend(at_same_step(self.runner, &tenure, &edge.lead, number as usize, self.question.sizes));
        }
        self.confirmed(edge, kind, &all)
    }

    /// Whether the holder outlasts its lock noticeably at the safe size.
    fn rests_on_luck(&self, edge: &Edge, kind: FaultKind) -> bool {
        let at_safe = self.runner.resized(&edge.lead, kind, edge.safe);
        let overrun = self.runner.known(&at_safe).map_or(Span::ZERO, |it| it.belief_overrun);
        // A drift of both clocks moves the end of the work by up to twice its share of the lease.
        let as_time = |drift: u64| self.runner.target.lease().millionths(2 * drift).0;
        let margin = if kind == FaultKind::Drift { as_time(edge.safe) } else { edge.safe };
        overrun.0 > margin / NOTICEABLE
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
