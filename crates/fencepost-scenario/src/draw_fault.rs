//! Draws the faults of a plan. Each random value is keyed by a name, so it is independent of the others.

use crate::distribution::SignedDistribution;
use crate::draft::{FaultDraft, Timing};
use crate::random::{cause, choose_index};
use crate::servers::Servers;
use crate::target_spec::TargetSpec;
use crate::{Scenario, Variant};
use fencepost_model::{
    Distribution, DrawKey, DrawParameters, Fault, MachineSpec, Placement, PlannedFault, Point, Span, Split,
    Target, Trigger,
};
use std::collections::BTreeSet;

pub(crate) struct FaultDraws<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) variant: &'a Variant,
    pub(crate) servers: &'a [MachineSpec],
    pub(crate) key: DrawKey,
    /// The rank of every duration and clock offset of a fault; `None` to draw them.
    pub(crate) size_rank: Option<u64>,
}

impl FaultDraws<'_> {
    pub(crate) fn all(&self) -> Vec<PlannedFault> {
        self.scenario
            .draft
            .faults_of(&self.variant.name)
            .iter()
            .filter(|draft| draft.is_for(&self.variant.name))
            .flat_map(|draft| self.occurrences(draft))
            .collect()
    }

    /// Turns a fault of the file into faults of the plan: one, or several if it repeats.
    fn occurrences(&self, draft: &FaultDraft) -> Vec<PlannedFault> {
        let one = |place| vec![self.occurrence(draft, draft.place.to_string(), place, 0)];
        let values = Values { draws: self, draft, n: 0, size_rank: None };
        match &draft.timing {
            Timing::At(distribution) => one(Placement::At(values.time("at", distribution))),
            Timing::On { event, owner, nth, after } => one(Placement::On(Trigger {
                event: *event,
                owner: owner.clone(),
                nth: *nth,
                after: values.time("after", after),
            })),
            Timing::AtPoint { kind, message, who, nth } => one(Placement::AtPoint(Point {
                kind: *kind,
                message: message.clone(),
                who: who
                    .as_ref()
                    .map(|who| values.resolve("point", who, Position::AtStart).word().to_owned()),
                nth: *nth,
            })),
            Timing::Implied if matches!(draft.what, Fault::Skew { .. }) => self.skews(&values),
            Timing::Implied => one(Placement::WithMessage),
            Timing::Every(gap) => self.repeated(draft, gap),
        }
    }

    fn repeated(&self, draft: &FaultDraft, gap: &Distribution) -> Vec<PlannedFault> {
        let mut planned = Vec::new();
        let mut at = Span::ZERO;
        for n in 0.. {
            let values = Values { draws: self, draft, n, size_rank: None };
            at += values.time("gap", gap);
            if at > self.scenario.draft.length_of(&self.variant.name) {
                break;
            }
            let name = format!("{}.{}", draft.place, n + 1);
            planned.push(self.occurrence(draft, name, Placement::At(at), n));
        }
        planned
    }

    fn occurrence(&self, draft: &FaultDraft, name: String, place: Placement, n: u32) -> PlannedFault {
        let values = Values { draws: self, draft, n, size_rank: self.size_rank };
        PlannedFault { name, place, what: draft.what.draw(&values) }
    }

    /// One fault for each machine of the target, so that each clock has an offset of its own.
    fn skews(&self, values: &Values<'_>) -> Vec<PlannedFault> {
        let Fault::Skew { who, by } = &values.draft.what else { return Vec::new() };
        let clients =
            || self.scenario.draft.clients.numbers().map(|number| Target::Named(format!("c{number}")));
        let spread =
            |one: &Target| if *one == Target::Clients { clients().collect() } else { vec![one.clone()] };
        let all: Vec<Target> =
            values.resolve("who", who, Position::AtStart).members().iter().flat_map(spread).collect();
        let (place, is_alone) = (values.draft.place, all.len() == 1);
        let skew = |(n, who): (u32, Target)| PlannedFault {
            name: if is_alone { place.to_string() } else { format!("{place}.{}", n + 1) },
            place: Placement::At(Span::ZERO),
            what: Fault::Skew {
                who,
                by: Values { n, size_rank: self.size_rank, ..*values }.offset("by", by),
            },
        };
        (0..).zip(all).map(skew).collect()
    }

    /// The word of a fault for which this variant has no machine; `None` if the fault has its targets.
    pub(crate) fn lacking(&self, draft: &FaultDraft) -> Option<String> {
        let values = Values { draws: self, draft, n: 0, size_rank: None };
        let what = self.skews(&values).pop().map_or_else(|| draft.what.draw(&values), |skew| skew.what);
        let awaited = match &draft.timing {
            Timing::AtPoint { who: Some(who), .. } => Some(values.resolve("point", who, Position::AtStart)),
            _ => None,
        };
        let mut all = what.target().into_iter().chain(what.peer()).chain(&awaited);
        all.find(|target| matches!(target, Target::Lacking(_))).map(Target::to_string)
    }

    fn servers(&self) -> Servers<'_> {
        let are_roles_exact = self.scenario.draft.are_roles_exact;
        Servers {
            descriptor: &self.variant.descriptor,
            kind: self.variant.kind,
            machines: self.servers,
            are_roles_exact,
        }
    }
}

/// The place of a target in a fault, on which the meaning of some words depends.
#[derive(Clone, Copy, PartialEq)]
enum Position<'a> {
    Who,
    /// The other side of a partition, opposite these targets. A role means all its machines.
    From(&'a [Target]),
    /// The target has to be known by name before the run begins.
    AtStart,
}

/// The names of the random draws for picking the other side of a partition, one per attempt.
const PEER_DRAWS: [&str; 8] = ["from", "from-2", "from-3", "from-4", "from-5", "from-6", "from-7", "from-8"];

/// The random values of the `n`th occurrence of a fault.
struct Values<'a> {
    draws: &'a FaultDraws<'a>,
    draft: &'a FaultDraft,
    n: u32,
    size_rank: Option<u64>,
}

impl Values<'_> {
    fn rank(&self, value: &str) -> u64 {
        self.draws.key.draw(cause(&[&self.draft.identity, value], self.n))
    }

    /// Finds a target among the machines of the variant. It is lacking if any part of it is.
    fn resolve(&self, value: &str, who: &TargetSpec, position: Position<'_>) -> Target {
        let mut all: Vec<Target> = Vec::new();
        for (index, member) in who.members().iter().enumerate() {
            let found = self.machines(member, self.rank(value).rotate_left(index as u32), position);
            let is_known = |it: &Target| matches!(it, Target::Named(_) | Target::Clients);
            if found.is_empty() || position == Position::AtStart && !found.iter().all(is_known) {
                return Target::Lacking(member.word().to_owned());
            }
            all.extend(found);
        }
        if all.len() == 1 {
            return all.remove(0);
        }
        let mut seen = BTreeSet::new();
        all.retain(|target| seen.insert(target.to_string()));
        Target::Group(all)
    }

    fn machines(&self, who: &TargetSpec, rank: u64, position: Position<'_>) -> Vec<Target> {
        let (servers, clients) = (self.draws.servers(), &self.draws.scenario.draft.clients);
        match (who, position) {
            (TargetSpec::Holder, _) => vec![Target::Holder],
            (TargetSpec::Provider, _) if self.draws.variant.provider.is_none() => Vec::new(),
            (TargetSpec::Provider | TargetSpec::Machine(_), _) => vec![Target::Named(who.word().to_owned())],
            (TargetSpec::Clients, _) | (TargetSpec::AnyClient, Position::From(_)) => vec![Target::Clients],
            (TargetSpec::AnyClient, _) => {
                vec![Target::Named(clients.name_at(choose_index(clients.count(), rank)))]
            }
            (TargetSpec::Part(word), Position::Who) => Vec::from_iter(servers.one(word, rank)),
            (TargetSpec::Part(word), Position::From(_)) => servers.other_side(word),
            (TargetSpec::Part(word), Position::AtStart) => Vec::from_iter(servers.one_at_start(word, rank)),
            (TargetSpec::Any(one), _) => match &**one {
                TargetSpec::Part(word) => Vec::from_iter(servers.any(word, rank)),
                client => self.machines(client, rank, Position::Who),
            },
            // A local file has no server, but an operator can still delete it.
            (TargetSpec::All(word), _)
                if word == "store"
                    && self.draft.what.kind().is_operation()
                    && self.draft.what.kind().is_about_data()
                    && servers.data().is_empty() =>
            {
                servers.machines.iter().map(|it| Target::Named(it.name.clone())).collect()
            }
            (TargetSpec::All(word), _) => servers.all(word),
            (TargetSpec::Share(share), Position::From(opposite)) => servers.share(*share, rank, opposite),
            (TargetSpec::Share(share), _) => servers.share(*share, rank, &[]),
            (TargetSpec::List(_), _) => unreachable!("a list holds only words"),
        }
    }
}

impl DrawParameters<TargetSpec, Distribution, SignedDistribution> for Values<'_> {
    fn target(&self, who: &TargetSpec) -> Target {
        self.resolve("who", who, Position::Who)
    }

    /// Draws the other side of a partition. Retries a few times if that gives the fault's own target.
    fn split(&self, split: &Split<TargetSpec>) -> Split {
        let who = self.target(self.draft.what.target().expect("a partition has a target"));
        match split {
            Split::Isolate => Split::Isolate,
            Split::Shaped(shape) => Split::Shaped(*shape),
            Split::Between(peer) => {
                let mut drawn =
                    PEER_DRAWS.iter().map(|name| self.resolve(name, peer, Position::From(who.members())));
                let is_several = matches!(who, Target::Group(_) | Target::Clients);
                let other = drawn.find(|drawn| is_several || *drawn != who);
                Split::Between(other.unwrap_or_else(|| Target::Lacking(peer.word().to_owned())))
            }
        }
    }

    fn time(&self, value: &str, distribution: &Distribution) -> Span {
        distribution.quantile(self.size_rank.unwrap_or_else(|| self.rank(value)))
    }

    fn offset(&self, value: &str, distribution: &SignedDistribution) -> i64 {
        distribution.at(self.size_rank.unwrap_or_else(|| self.rank(value)))
    }
}
