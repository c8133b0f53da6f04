//! Keeps the runs with the longest outages.

use super::candidate::Aim;
use fencepost_model::{Plan, Span};
use std::sync::Arc;

/// The number of runs that are kept.
const LEADS: usize = 12;

/// The longest outage of a run.
#[derive(Clone)]
pub struct OutageRun {
    pub length: Span,
    pub plan: Arc<Plan>,
}

/// The longest first, and one for each step at which a fault began.
#[derive(Default)]
pub(super) struct OutageLeads(Vec<(Option<Aim>, OutageRun)>);

impl OutageLeads {
    pub fn add(&mut self, aim: &Option<Aim>, run: OutageRun) {
        let place = self.0.partition_point(|(_, known)| known.length >= run.length);
        if place < LEADS && self.0[..place].iter().all(|(known, _)| known != aim) {
            self.0.retain(|(known, _)| known != aim);
            self.0.insert(place, (aim.clone(), run));
            self.0.truncate(LEADS);
        }
    }

    pub fn runs(&self) -> impl Iterator<Item = &OutageRun> {
        self.0.iter().map(|(_, run)| run)
    }
}
