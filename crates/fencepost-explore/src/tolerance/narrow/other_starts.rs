//! Runs the enumeration again at the safe size of an edge, also with starts between its steps.

use super::{Edge, Narrower};
use crate::tolerance::candidate::Candidate;
use crate::tolerance::stage::Speed;
use crate::tolerance::survey::at_same_step;
use crate::tolerance::tenures::tenure_with_luck;
use fencepost_model::FaultKind;
use std::sync::Arc;

/// The start of a fault is moved by its size, divided by each of these.
const SHIFTS: [i64; 4] = [2, 3, 6, 16];
/// The number of further tenures of each slowed holder.
const LUCKS: u64 = 12;

impl Narrower<'_, '_> {
    pub(super) fn at_all_starts(
        &mut self,
        mut edge: Edge,
        kind: FaultKind,
        suspects: &[Candidate],
    ) -> Result<Edge, String> {
        edge = self.confirmed(edge, kind, suspects)?;
        let with_other_luck = self.in_slowed_tenures(&edge.lead)?;
        edge = self.confirmed(edge, kind, &with_other_luck)?;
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

    /// The lead's fault in further tenures of each slowed holder. Only the luck of ballots and polls then holds up a rival.
    fn in_slowed_tenures(&mut self, lead: &Candidate) -> Result<Vec<Candidate>, String> {
        let mut all = Vec::new();
        if lead.aim.is_none() || lead.faults.len() > 1 {
            return Ok(all);
        }
        let recipes = self.tenures.all.iter().filter_map(|tenure| tenure.world.recipe);
        for recipe in recipes.filter(|it| matches!(it.speed, Speed::ByLink(_))) {
            for number in 0..LUCKS {
                let Some(tenure) = tenure_with_luck(self.runner, recipe, number)? else { continue };
                all.extend(at_same_step(self.runner, &tenure, lead, number as usize, self.question.sizes));
            }
        }
        Ok(all)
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
