//! The links of a plan that have a latency of their own.

use fencepost_model::{Instant, Link, Plan, ProcessId, Span};
use std::collections::BTreeMap;

pub(crate) struct LinkLatencies(BTreeMap<(usize, usize), Vec<Period>>);

struct Period {
    begins: Instant,
    latency: Span,
}

impl LinkLatencies {
    /// Leaves out the links of machines that only another variant of the scenario has.
    pub fn of(plan: &Plan) -> LinkLatencies {
        let index = |name: &str| plan.machines.iter().position(|machine| machine.name == name);
        let mut periods: BTreeMap<_, Vec<Period>> = BTreeMap::new();
        for Link { from, to, latency, since } in &plan.network.links {
            let Some(ends) = index(from).zip(index(to)) else { continue };
            let begins = Instant::START + since.unwrap_or_default();
            periods.entry(ends).or_default().push(Period { begins, latency: *latency });
        }
        LinkLatencies(periods)
    }

    /// `None` if the link has the latency of the whole network at this time.
    #[inline(always)]
    pub fn between(&self, source: ProcessId, target: ProcessId, now: Instant) -> Option<Span> {
        if self.0.is_empty() { None } else { self.look_up(source, target, now) }
    }

    /// Most plans have no such link, so this stays out of the path of every message.
    #[cold]
    #[inline(never)]
    fn look_up(&self, source: ProcessId, target: ProcessId, now: Instant) -> Option<Span> {
        let begun = self.0.get(&(source.index(), target.index()))?.iter().filter(|it| it.begins <= now);
        begun.max_by_key(|it| it.begins).map(|it| it.latency)
    }
}
