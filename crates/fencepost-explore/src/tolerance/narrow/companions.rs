//! Puts faults of other kinds beside the varied one, as harmful as their ranges allow. A margin has to hold beside them.

use super::other_starts::SHIFTS;
use super::{Edge, Narrower};
use crate::tolerance::candidate::Candidate;
use crate::tolerance::faults::{duration, origin, resize};
use crate::tolerance::starts::Start;
use crate::tolerance::strike::{by_involvement, strike};
use fencepost_model::{FaultKind, Span};

impl Narrower<'_, '_> {
    /// Adds each other kind of fault to the lead, at each step of its tenure.
    pub(super) fn with_companion(&mut self, edge: Edge, kind: FaultKind) -> Result<Edge, String> {
        let (runner, lead) = (&*self.runner, &edge.lead);
        let Some(tenure) = self.tenures.of(runner, lead) else { return Ok(edge) };
        let mut all = Vec::new();
        for (group, faults) in runner.faults.groups.iter().enumerate() {
            let (near, _) = by_involvement(faults, tenure);
            let sample = &near[0].largest;
            let suits = |start: &&Start| start.suits(&sample.what, &tenure.world.plan, runner.faults.axis);
            if runner.varies(sample, kind) || lead.faults.iter().any(|it| origin(it) == origin(sample)) {
                continue;
            }
            for (start, fault) in tenure.starts.iter().filter(suits).zip(near.iter().cycle()) {
                let mut struck = strike(runner, tenure, (group, fault), start, self.question.sizes);
                let companion = struck.faults.pop().expect("a fault was placed");
                // The last fault is the aimed one.
                all.push(lead.with_faults([&[companion], &lead.faults[..]].concat()));
            }
        }
        self.confirmed(edge, kind, &all)
    }

    /// Changes one of the lead's other faults at a time, for as long as that moves the edge.
    pub(super) fn with_worse_companions(&mut self, mut edge: Edge, kind: FaultKind) -> Result<Edge, String> {
        loop {
            let (safe, lead) = (edge.safe, &edge.lead);
            let others =
                (0..lead.faults.len()).filter(|index| !self.runner.varies(&lead.faults[*index], kind));
            let all = Vec::from_iter(others.flat_map(|index| self.at_largest_size(lead, index)));
            edge = self.confirmed(edge, kind, &all)?;
            if edge.safe == safe {
                return Ok(edge);
            }
        }
    }

    /// The lead with one fault at its largest size. That fault keeps its start, keeps its end, or begins nearby.
    fn at_largest_size(&self, lead: &Candidate, index: usize) -> Vec<Candidate> {
        let faults = &self.runner.faults;
        let Some((_, most)) = faults.range_of(&lead.faults[index], self.question.sizes) else {
            return Vec::new();
        };
        let mut largest = lead.clone();
        resize(&mut largest.faults[index].what, most);
        let mut all = vec![largest.clone(), largest.clone().ending_like(lead, faults)];
        if let Some(start) = largest.start_of(index, faults) {
            let shifts =
                SHIFTS.map(|divisor| Span(duration(&largest.faults[index].what).0 / divisor.unsigned_abs()));
            let starts = shifts.into_iter().flat_map(|by| [start.saturating_sub(by), start + by]);
            all.extend(starts.map(|start| largest.starting(index, start)));
        }
        all
    }
}
