//! The links of a plan that have a latency of their own.

use fencepost_model::{Link, Plan, ProcessId, Span};
use std::collections::BTreeMap;

pub(crate) struct LinkLatencies(BTreeMap<(usize, usize), Span>);

impl LinkLatencies {
    /// Leaves out the links of machines that only another variant of the scenario has.
    pub fn of(plan: &Plan) -> LinkLatencies {
        let index = |name: &str| plan.machines.iter().position(|machine| machine.name == name);
        let entry = |link: &Link| Some(((index(&link.from)?, index(&link.to)?), link.latency));
        LinkLatencies(plan.network.links.iter().filter_map(entry).collect())
    }

    /// `None` if the link has the latency of the whole network.
    #[inline(always)]
    pub fn between(&self, source: ProcessId, target: ProcessId) -> Option<Span> {
        if self.0.is_empty() {
            return None;
        }
        self.0.get(&(source.index(), target.index())).copied()
    }
}
