//! Chooses the pairs of requests to race, and the states to race them from.

use super::record::{Kind, Recording, path};
use crate::search::repeats::Deed;
use fencepost_findings::facts::Item;
use fencepost_findings::races::{Partner, RaceOutcome, Raced, Untested};
use fencepost_wire::http::Exchange;
use fencepost_wire::shape;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The most states from which a request that the session had refused is tried.
const MAX_STATES: usize = 3;

#[derive(Clone, Debug)]
pub(super) struct Race {
    pub row: Raced,
    /// The ways to run it. The first in which both requests do their work counts.
    pub starts: Vec<Start>,
    /// The rank in the search. Races with a higher one run first, because damage is more likely.
    likelihood: u8,
    /// Whether the earlier request changes what was there, so that the later one need not depend on it.
    pub alters: bool,
    /// Whether both requests have one form, so that the same code serves them.
    pub has_one_form: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Start {
    /// The index of the kind before whose request the race starts.
    pub home: usize,
    pub requests: [Exchange; 2],
    pub deeds: [Deed; 2],
}

/// All races, the likeliest first, and the number of pairs that share no data.
pub(super) fn races(recording: &Recording) -> (Vec<Race>, usize) {
    let (kinds, mut races, mut unrelated) = (&recording.kinds, Vec::new(), 0);
    let is_routine = |kind: &Kind| kind.is_safe && kind.can_race() && recording.own_writes(kind).is_empty();
    let is_repeat = |index: usize| {
        let is_like =
            |it: &Kind| (&it.statements, &it.in_vain) == (&kinds[index].statements, &kinds[index].in_vain);
        is_routine(&kinds[index]) && kinds[..index].iter().any(|it| is_routine(it) && is_like(it))
    };
    for (index, kind) in kinds.iter().enumerate().filter(|(index, _)| !is_repeat(*index)) {
        races.push(recording.with_itself(index));
        races.extend(kind.variant.filter(|_| kind.can_race()).map(|it| recording.with_variant(index, it)));
        for other in (0..index).filter(|other| kind.can_race() && kinds[*other].can_race()) {
            let [first, second] =
                if kinds[other].request < kind.request { [other, index] } else { [index, other] };
            match recording.with_other(first, second).filter(|_| !is_repeat(other)) {
                Some(race) => races.push(race),
                None => unrelated += 1,
            }
        }
    }
    races.sort_by_key(|race| (Reverse(race.likelihood), race.starts.first().map(|start| start.home)));
    (races, unrelated)
}

impl Kind {
    fn can_race(&self) -> bool {
        self.obstacle.is_none() && (self.may_write() || self.status >= 400)
    }

    /// The items that its statements have changed, or may change in another state.
    fn targets(&self) -> BTreeSet<Item> {
        self.in_vain.values().flatten().chain(&self.written).cloned().collect()
    }

    /// Whether it reads something that the other writes.
    fn reads_from(&self, other: &Kind) -> bool {
        !self.read.is_disjoint(&other.written)
    }

    fn deed(&self, is_at_home: bool) -> Deed {
        Deed {
            status: self.status,
            written: self.written.clone(),
            is_idle: self.written.is_empty() && self.may_write(),
            is_at_home,
        }
    }
}

impl Recording {
    fn race(&self, kind: &Kind, partner: Partner, likelihood: u8, starts: Vec<Start>) -> Race {
        let doubt = kind.doubt.clone().filter(|_| partner == Partner::Itself);
        let row = Raced { request: kind.name.clone(), partner, outcome: RaceOutcome::Waiting, doubt };
        Race {
            row,
            starts,
            likelihood,
            alters: !kind.altered.is_disjoint(&self.own_writes(kind)),
            has_one_form: true,
        }
    }

    /// The items that a kind writes, apart from routine: statements that a GET and another kind both send, such as one that
    /// notes the time of the last visit.
    fn own_writes(&self, kind: &Kind) -> BTreeSet<Item> {
        let is_routine = |name: &String| {
            let senders = Vec::from_iter(self.kinds.iter().filter(|it| it.statements.contains_key(name)));
            senders.len() > 1 && senders.iter().any(|it| it.is_safe)
        };
        let (routine, own): (Vec<_>, Vec<_>) = kind.statements.iter().partition(|(name, _)| is_routine(name));
        let is_in = |statements: &[(&String, &BTreeSet<Item>)], item: &Item| {
            statements.iter().any(|it| it.1.contains(item))
        };
        kind.written.iter().filter(|item| is_in(&own, item) || !is_in(&routine, item)).cloned().collect()
    }

    /// Whether a kind writes something that it reads.
    fn rewrites(&self, kind: &Kind) -> bool {
        !kind.read.is_disjoint(&self.own_writes(kind))
    }

    /// The race of a kind's request with another, which is aimed at the same thing if `is_aimed`.
    fn start(&self, home: usize, (guest, request): (&Kind, usize), is_aimed: bool) -> Start {
        let (own, mut other) = (self.request(self.kinds[home].request), self.request(request));
        if is_aimed {
            other.request.target = aimed(&other.request.target, path(&own.request));
        }
        let deeds = [self.kinds[home].deed(true), guest.deed(own == other)];
        Start { home, requests: [own, other], deeds }
    }

    fn request(&self, index: usize) -> Exchange {
        let Exchange { request, host, .. } = &self.exchanges[index];
        Exchange { request: request.clone(), host: host.clone(), ..Exchange::default() }
    }

    fn with_itself(&self, index: usize) -> Race {
        let kind = &self.kinds[index];
        let mut race = self.race(kind, Partner::Itself, if self.rewrites(kind) { 5 } else { 2 }, Vec::new());
        match &kind.obstacle {
            Some(obstacle) => race.row.outcome = RaceOutcome::Untested(obstacle.clone()),
            None if kind.written.is_empty() && kind.status < 400 => {
                race.row.outcome = RaceOutcome::NoWrites(kind.status)
            }
            None if !kind.written.is_empty() => {
                race.starts.push(self.start(index, (kind, kind.request), false))
            }
            None => {
                // A request that was refused may work before those that have written what it reads.
                let is_earlier = |(_, it): &(usize, &Kind)| {
                    it.can_race() && it.request < kind.request && kind.reads_from(it)
                };
                for (home, _) in self.kinds.iter().enumerate().rev().filter(is_earlier).take(MAX_STATES) {
                    let Start { requests: [_, request], deeds: [_, deed], .. } =
                        self.start(home, (kind, kind.request), true);
                    race.starts.push(Start {
                        home,
                        requests: [request.clone(), request],
                        deeds: [deed.clone(), deed],
                    });
                }
                race.row.outcome = if race.starts.is_empty() {
                    RaceOutcome::Untested(Untested::Refused(kind.status))
                } else {
                    race.row.outcome
                };
            }
        }
        race
    }

    fn with_variant(&self, index: usize, variant: usize) -> Race {
        let kind = &self.kinds[index];
        let mut starts =
            Vec::from([true, false].map(|is_aimed| self.start(index, (kind, variant), is_aimed)));
        starts.retain(|start| start.requests[0] != start.requests[1]);
        starts.dedup();
        self.race(kind, Partner::Variant, if self.rewrites(kind) { 3 } else { 1 }, starts)
    }

    /// The race of an earlier request with a later one; `None` if they share no data.
    fn with_other(&self, first: usize, second: usize) -> Option<Race> {
        let (earlier, later) = (&self.kinds[first], &self.kinds[second]);
        let [early, late] = [earlier, later].map(|kind| self.own_writes(kind));
        // Any write may undo the other's own, even one that is routine or has changed nothing in the session.
        let shared = &(&earlier.targets() & &late) | &(&early & &later.targets());
        // The order of two additions to a log does not matter, as long as neither request reads it.
        let shared = &shared - &(&earlier.appended & &later.appended);
        let links = [!earlier.read.is_disjoint(&late), !later.read.is_disjoint(&early), !shared.is_empty()];
        let only_reads = |kind: &Kind, own: &BTreeSet<Item>| {
            own.is_empty() && (kind.is_safe || kind.written.is_empty() && kind.may_write())
        };
        if shared.is_empty() && (only_reads(earlier, &early) || only_reads(later, &late)) {
            return None;
        }
        let has_one_form = earlier.form == later.form;
        let likelihood =
            [has_one_form.then_some(0), Some(0), Some(3), Some(4)][links.iter().filter(|it| **it).count()]?;
        let mut starts = Vec::new();
        for (home, guest, is_aimed) in
            [(second, earlier, true), (first, later, true), (second, earlier, false)]
        {
            let start = self.start(home, (guest, guest.request), is_aimed);
            starts.extend((self.kinds[home].may_write() && !starts.contains(&start)).then_some(start));
        }
        Some(Race {
            has_one_form,
            ..self.race(earlier, Partner::Other(later.name.clone()), likelihood, starts)
        })
    }
}

/// A target with the ids of this path, as far as both name the same kind of thing: `/orders/8/ship` aimed at
/// `/orders/7/cancel` is `/orders/7/ship`.
fn aimed(target: &str, path: &str) -> String {
    let (own, query) = target.split_at(target.find('?').unwrap_or(target.len()));
    let (mut steps, others) = (Vec::from_iter(own.split('/')), path.split('/'));
    steps
        .iter_mut()
        .zip(others)
        .take_while(|(own, other)| shape(own) == shape(other))
        .for_each(|(own, other)| *own = other);
    steps.join("/") + query
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_the_ids_of_a_common_beginning_are_replaced() {
        assert_eq!(super::aimed("/orders/8/items/2?n=8", "/orders/7/notes/3"), "/orders/7/items/2?n=8");
        assert_eq!(super::aimed("/users/8", "/orders/7"), "/users/8");
    }
}
