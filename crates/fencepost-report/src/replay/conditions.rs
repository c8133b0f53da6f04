//! Describes the conditions of a run that are no faults, but on which its times depend.

use crate::formatting::{distinct, in_words, list};
use fencepost_model::{Link, MachineDisk, Plan, Span};

/// Leaves out the links of clients that the story is not about.
pub(super) fn sentences(plan: &Plan, is_bystander: impl Fn(&str) -> bool) -> Vec<String> {
    let is_told = |link: &&Link| !is_bystander(&link.from) && !is_bystander(&link.to);
    let links = Vec::from_iter(plan.network.links.iter().filter(is_told).cloned());
    let period = |link: &Link| (link.since, link.latency);
    let of_period = |(since, latency): (Option<Span>, Span)| {
        let same = Vec::from_iter(links.iter().filter(|link| period(link) == (since, latency)));
        format!("{} took {} {}.", subject("Messages", since), in_words(latency), ways(&same))
    };
    let mut all = Vec::from_iter(distinct(links.iter().map(period)).into_iter().map(of_period));
    let disks = &plan.disk.machines;
    let period = |disk: &MachineDisk| (disk.since, disk.sync);
    all.extend(distinct(disks.iter().map(period)).into_iter().map(|(since, sync)| {
        let names = disks.iter().filter(|disk| period(disk) == (since, sync)).map(|disk| &disk.name);
        format!("{} took {} on {}.", subject("Syncs", since), in_words(sync), list(names))
    }));
    all.extend(plan.workload.first_work_ends.map(|end| {
        format!("The first holder worked until {}, which stands for a queue of clients.", in_words(end))
    }));
    all
}

/// Such as `Syncs`, or `After 2 s, syncs`.
fn subject(noun: &str, since: Option<Span>) -> String {
    since.map_or(noun.to_owned(), |time| format!("After {}, {}", in_words(time), noun.to_lowercase()))
}

/// Such as `from c1 to node-2 and resource; from resource to c1`.
fn ways(links: &[&Link]) -> String {
    let receivers = |sender: &str| list(links.iter().filter(|it| it.from == sender).map(|it| &it.to));
    let senders = distinct(links.iter().map(|link| link.from.as_str()));
    let way = |to: String| {
        let from = list(senders.iter().filter(|sender| receivers(sender) == to));
        format!("from {from} to {to}")
    };
    let all = distinct(senders.iter().map(|sender| receivers(sender)));
    Vec::from_iter(all.into_iter().map(way)).join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn senders_with_the_same_receivers_are_named_together() {
        let link = |(from, to): (&str, &str)| Link {
            from: from.into(),
            to: to.into(),
            latency: Span::ZERO,
            since: None,
        };
        let links = [("node-1", "c1"), ("c1", "node-2"), ("c1", "resource"), ("resource", "c1")].map(link);
        let expected = "from node-1 and resource to c1; from c1 to node-2 and resource";
        assert_eq!(ways(&Vec::from_iter(&links)), expected);
    }
}
