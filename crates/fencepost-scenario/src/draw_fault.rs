//! Draws the faults of a plan. Each random value is keyed by a name, so it is independent of the others.

use crate::draft::{FaultDraft, Placing};
use crate::draw::cause;
use crate::target::{SERVER, TargetSpec};
use crate::times::SignedDistribution;
use crate::{Scenario, Variant};
use fencepost_model::{
    Distribution, DrawKey, Fault, MachineSpec, PacketFault, Placement, PlannedFault, Point, Span, Split,
    Target, Trigger,
};

pub(crate) struct FaultDraws<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) variant: &'a Variant,
    pub(crate) servers: &'a [MachineSpec],
    pub(crate) key: DrawKey,
}

impl FaultDraws<'_> {
    pub(crate) fn all(&self) -> Vec<PlannedFault> {
        self.scenario.draft.faults.iter().flat_map(|draft| self.occurrences(draft)).collect()
    }

    /// Turns a fault of the file into faults of the plan: one, or several if it repeats.
    fn occurrences(&self, draft: &FaultDraft) -> Vec<PlannedFault> {
        let one = |place| vec![self.occurrence(draft, draft.place.to_string(), place, 0)];
        let values = Values { key: self.key, identity: &draft.identity, n: 0 };
        match &draft.placing {
            Placing::At(distribution) => one(Placement::At(values.span("at", distribution))),
            Placing::On { event, owner, nth, after } => one(Placement::On(Trigger {
                event: *event,
                owner: owner.clone(),
                nth: *nth,
                after: values.span("after", after),
            })),
            Placing::AtPoint { kind, message, who, nth } => one(Placement::AtPoint(Point {
                kind: *kind,
                message: message.clone(),
                who: who.as_ref().map(|who| name_of(self.aim("point", who, &values))),
                nth: *nth,
            })),
            Placing::Implied if matches!(draft.what, Fault::Skew { .. }) => one(Placement::At(Span::ZERO)),
            Placing::Implied => one(Placement::WithMessage),
            Placing::Every(gap) => self.repeated(draft, gap),
        }
    }

    fn repeated(&self, draft: &FaultDraft, gap: &Distribution) -> Vec<PlannedFault> {
        let mut planned = Vec::new();
        let mut at = Span::ZERO;
        for n in 0.. {
            let values = Values { key: self.key, identity: &draft.identity, n };
            at += values.span("gap", gap);
            if at > self.scenario.draft.length {
                break;
            }
            let name = format!("{}.{}", draft.place, n + 1);
            planned.push(self.occurrence(draft, name, Placement::At(at), n));
        }
        planned
    }

    fn occurrence(&self, draft: &FaultDraft, name: String, place: Placement, n: u32) -> PlannedFault {
        PlannedFault { name, place, what: self.what(draft, n) }
    }

    fn what(&self, draft: &FaultDraft, n: u32) -> Fault {
        let values = Values { key: self.key, identity: &draft.identity, n };
        let aim = |who: &TargetSpec| self.aim("who", who, &values);
        let span = |value: &str, time: &Distribution| values.span(value, time);
        let may = |value: &str, time: &Option<Distribution>| time.as_ref().map(|time| span(value, time));
        let hold = |time: &Distribution| span("hold", time);
        match &draft.what {
            Fault::Kill { who, restart_after } => {
                Fault::Kill { who: aim(who), restart_after: may("restart-after", restart_after) }
            }
            Fault::Restart { who } => Fault::Restart { who: aim(who) },
            Fault::PowerCut { who, restart_after } => {
                Fault::PowerCut { who: aim(who), restart_after: may("restart-after", restart_after) }
            }
            Fault::Pause { who, hold: time } => Fault::Pause { who: aim(who), hold: hold(time) },
            Fault::Suspend { who, hold: time } => Fault::Suspend { who: aim(who), hold: hold(time) },
            Fault::Skew { who, by } => Fault::Skew { who: aim(who), by: values.signed("by", by) },
            Fault::Jump { who, by } => Fault::Jump { who: aim(who), by: values.signed("by", by) },
            Fault::Drift { who, ppm, hold } => {
                Fault::Drift { who: aim(who), ppm: *ppm, hold: may("hold", hold) }
            }
            Fault::Stall { who, slower, hold: time } => {
                Fault::Stall { who: aim(who), slower: may("slower", slower), hold: hold(time) }
            }
            Fault::Evict { who } => Fault::Evict { who: aim(who) },
            Fault::Hang { who, hold: time, background } => {
                Fault::Hang { who: aim(who), hold: hold(time), background: *background }
            }
            Fault::Cancel { who } => Fault::Cancel { who: aim(who) },
            Fault::Partition { who, split, direction, hold: time } => {
                let who = aim(who);
                let split = match split {
                    Split::Isolate => Split::Isolate,
                    Split::Between(from) => Split::Between(self.other(from, &who, &values)),
                };
                Fault::Partition { who, split, direction: *direction, hold: hold(time) }
            }
            Fault::Delay { who, by, direction, hold: time } => {
                Fault::Delay { who: aim(who), by: span("by", by), direction: *direction, hold: hold(time) }
            }
            Fault::Reorder { who, by, direction, hold: time } => {
                Fault::Reorder { who: aim(who), by: span("by", by), direction: *direction, hold: hold(time) }
            }
            Fault::Loss { who, rate, direction, hold: time } => {
                Fault::Loss { who: aim(who), rate: *rate, direction: *direction, hold: hold(time) }
            }
            Fault::Duplicate { who, rate, direction, hold: time } => {
                Fault::Duplicate { who: aim(who), rate: *rate, direction: *direction, hold: hold(time) }
            }
            Fault::Message { kind, nth, client, effect } => {
                let effect = match effect {
                    PacketFault::Delay(time) => PacketFault::Delay(span("delay", time)),
                    PacketFault::Lose => PacketFault::Lose,
                    PacketFault::Duplicate => PacketFault::Duplicate,
                };
                Fault::Message { kind: kind.clone(), nth: *nth, client: client.clone(), effect }
            }
        }
    }

    /// Draws the other side of a partition, which must differ from `who`. Falls back to `who` if several
    /// draws give no other target.
    fn other(&self, from: &TargetSpec, who: &Target, values: &Values<'_>) -> Target {
        let mut drawn = TRIES.iter().map(|name| self.aim(name, from, values));
        let other = drawn.find(|target| target != who);
        other.unwrap_or_else(|| self.aim(TRIES[0], from, values))
    }

    fn aim(&self, value: &str, who: &TargetSpec, values: &Values<'_>) -> Target {
        let (clients, rank) = (&self.scenario.draft.clients, values.rank(value));
        if *who == TargetSpec::Provider && self.variant.provider.is_none() {
            return Target::Lacking(who.word().to_owned());
        }
        match who.resolve(clients, self.servers, rank) {
            // Leave the target `leader` unresolved, because the leader is known only when the fault fires.
            Target::Lacking(role) if role == LEADER && self.has_role(LEADER) => Target::Leader,
            Target::Lacking(word) if word == SERVER => self.server(rank),
            target => target,
        }
    }

    /// Resolves the target `server`: the leader, or else a server with the lock's first listed role, picked
    /// by the random number `rank`.
    fn server(&self, rank: u64) -> Target {
        let roles = self.variant.descriptor.roles;
        match roles.first() {
            _ if self.has_role(LEADER) => Target::Leader,
            Some((role, _)) => {
                TargetSpec::Part((*role).to_owned()).resolve(&self.scenario.draft.clients, self.servers, rank)
            }
            None => Target::Lacking(SERVER.to_owned()),
        }
    }

    fn has_role(&self, role: &str) -> bool {
        self.variant.descriptor.roles.iter().any(|(known, _)| *known == role)
    }
}

/// The name of the process or owner that an `at-point` fault targets. If the variant lacks that role, the
/// name matches no process and the fault never fires.
fn name_of(target: Target) -> String {
    match target {
        Target::Named(name) | Target::Lacking(name) => name,
        Target::Leader => "leader".to_owned(),
        Target::Holder => unreachable!("a decision point lies in somebody with a name"),
    }
}

/// The role of the server that leads the others.
pub(crate) const LEADER: &str = "leader";

/// The names of the random draws for picking the other side of a partition, one per attempt.
const TRIES: [&str; 8] = ["from", "from-2", "from-3", "from-4", "from-5", "from-6", "from-7", "from-8"];

struct Values<'a> {
    key: DrawKey,
    identity: &'a str,
    n: u32,
}

impl Values<'_> {
    fn rank(&self, value: &str) -> u64 {
        self.key.draw(cause(&[self.identity, value], self.n))
    }

    fn span(&self, value: &str, distribution: &Distribution) -> Span {
        distribution.quantile(self.rank(value))
    }

    fn signed(&self, value: &str, distribution: &SignedDistribution) -> i64 {
        distribution.at(self.rank(value))
    }
}
