//! Draws the faults of a world: a few kinds, each with its targets, sizes and moments.

use super::dice::{percent, range};
use super::frame::{Frame, WorldKind};
use super::targets::{all_servers, any_server, role};
use super::{TimedFault, triggers};
use fencepost_model::FaultKind::{
    self, Cancel, Corrupt, Delay, DiskError, Drift, Duplicate, Evict, Flap, Hang, Jump, Kill, Loss, Message,
    Partition, Pause, PowerCut, Reorder, Restart, Skew, Stall, Suspend, Wipe,
};
use fencepost_model::{
    Direction, Distribution, Fault, FaultScope, PacketFault, PartitionShape, Quantity, Span, Split,
};
use fencepost_scenario::drawn::{FaultAction, Share, SignedDistribution, TargetSpec, Timing};

/// The largest drift that a scenario accepts, in parts per million.
const MAX_DRIFT: u64 = 500_000;
pub(super) const DIRECTIONS: [Direction; 5] =
    [Direction::Both, Direction::Both, Direction::Both, Direction::To, Direction::From];

pub(super) fn draw(frame: &Frame<'_>) -> Vec<TimedFault> {
    let incidents = match frame.kind {
        WorldKind::Comeback => return vec![super::comeback::fault(frame)],
        _ if frame.is_tame && frame.subject.tolerates.as_ref().is_some_and(Vec::is_empty) => 0,
        WorldKind::Series => return series(frame),
        WorldKind::Tiny => 0,
        WorldKind::Crowd => frame.dice.between(0, 1),
        WorldKind::Lasting | WorldKind::Slow => frame.dice.between(1, 2),
        WorldKind::Storm => frame.dice.between(2, 4),
        _ => frame.dice.pick(&[0, 1, 1, 1, 2, 2, 2, 2, 3, 3, 4, 6]),
    };
    (0..incidents).flat_map(|_| Incident::draw(frame).faults()).collect()
}

/// Fills the world with incidents of one or two faults. A pause follows each, because damage often shows at the healing.
fn series(frame: &Frame<'_>) -> Vec<TimedFault> {
    let (Frame { dice, lease, length, .. }, mut all) = (frame, Vec::new());
    let mut at = dice.percent_of(*lease, 5, 50);
    while at < *length {
        let incident = Incident::draw(frame);
        let size = incident.size.min(length.saturating_sub(at)).min(percent(*lease, 200));
        let incident = Incident { size, ..incident };
        for kind in (0..dice.pick(&[1, 1, 1, 1, 1, 2])).map(|_| incident.kind()) {
            let moment = if kind == Skew { Timing::Implied } else { Timing::At(range(at, at)) };
            all.push((moment, incident.fault(kind, false)));
        }
        at = at + size + dice.percent_of(*lease, 20, 50);
    }
    all
}

/// One fault that recurs, or several that strike together.
struct Incident<'a> {
    frame: &'a Frame<'a>,
    /// The client whose steps set the incident off.
    client: String,
    /// The longest duration of its faults.
    size: Span,
}

impl<'a> Incident<'a> {
    fn draw(frame: &'a Frame<'a>) -> Incident<'a> {
        Incident { frame, client: format!("c{}", frame.dice.between(1, frame.clients)), size: frame.size() }
    }

    fn faults(&self) -> Vec<TimedFault> {
        let Frame { dice, kind: world, length, pace, .. } = self.frame;
        let kind = self.kind();
        let moment = match (kind, world) {
            (Skew, _) => Timing::Implied,
            (Message, _) => {
                return (0..dice.between(1, 10))
                    .map(|_| (Timing::Implied, self.fault(kind, false)))
                    .collect();
            }
            _ if kind == Drift
                || *world == WorldKind::Lasting
                || *world == WorldKind::Slow && dice.one_in(3) =>
            {
                Timing::At(range(Span::ZERO, percent(*length, 30)))
            }
            _ if dice.one_in(2) || *world == WorldKind::Storm && dice.one_in(2) => {
                let gap = dice
                    .percent_of(self.size.max(percent(*pace, 50)), 80, 600)
                    .clamp(percent(*length, 2), percent(*length, 60));
                Timing::Every(range(percent(gap, 30), gap))
            }
            _ => {
                let others = (0..dice.pick(&[0, 0, 1, 1, 2]))
                    .map(|_| self.kind())
                    .filter(|it| !matches!(it, Skew | Message));
                let faults = Vec::from_iter([kind].into_iter().chain(others).map(|it| self.fault(it, true)));
                let (trigger, stride) =
                    (triggers::draw(self.frame, &self.client), dice.spread(1, self.frame.turns().min(8)));
                return triggers::repeated(dice, &trigger, stride, 0..dice.between(1, 4), &faults);
            }
        };
        vec![(moment, self.fault(kind, false))]
    }

    fn kind(&self) -> FaultKind {
        let Frame { dice, subject, kind: world, has_datagrams, is_tame, .. } = self.frame;
        let weight = |kind| match kind {
            _ if *is_tame && !subject.is_tolerated(kind) => 0,
            // Operations are tested in the maintenance worlds, if the lock claims to survive them.
            fencepost_model::any_operation_kind!() => 0,
            // Services meet these in the worlds that aim at their protocol.
            DiskError | Corrupt | Wipe => {
                usize::from(subject.tolerates.as_ref().is_some_and(|all| all.contains(&kind)))
            }
            Cancel if subject.client.offers(fencepost_model::Offer::Cancel) => 1,
            Evict | Cancel | Message if subject.is_real() => 0,
            Evict | Stall if subject.servers.is_empty() => 0,
            Loss | Duplicate | Reorder if !has_datagrams && !subject.features.datagrams => 0,
            // The usual assumptions would remove these again.
            Skew | Jump | Drift if *is_tame && subject.is_real() && subject.tolerates.is_none() => 0,
            Partition => 6,
            PowerCut if *world == WorldKind::Storm => 8,
            Stall | Pause if matches!(world, WorldKind::Slow | WorldKind::Series) => 4,
            Kill | PowerCut | Pause | Delay | Stall | Loss => 2,
            Flap => 1,
            _ if matches!(world, WorldKind::Lasting | WorldKind::Slow) => 0,
            Restart | Duplicate | Reorder => 1,
            _ if *world == WorldKind::Storm => 0,
            Message => 4,
            Drift | Jump => 2,
            Suspend | Skew | Evict | Cancel | Hang => 1,
        };
        dice.pick(&Vec::from_iter(
            FaultKind::ALL.iter().flat_map(|(kind, ..)| std::iter::repeat_n(*kind, weight(*kind))),
        ))
    }

    /// Draws a target. A fault that `is_triggered` by a client prefers that client.
    fn target(&self, kind: FaultKind, is_triggered: bool) -> TargetSpec {
        let Frame { dice, subject, kind: world, .. } = self.frame;
        let client = TargetSpec::Machine(self.client.clone());
        let hits_servers = match kind.facts().hits {
            // No service survives the loss of most of its disks.
            _ if matches!(kind, Corrupt | Wipe) => return role("server-1"),
            FaultScope::Caller => return if is_triggered { client } else { TargetSpec::AnyClient },
            FaultScope::Client => false,
            FaultScope::Server => true,
            FaultScope::DatagramUser => subject.features.datagrams && !self.frame.has_datagrams,
            FaultScope::Anybody if dice.one_in(25) => return resource(),
            _ => {
                let prefers_servers = matches!(world, WorldKind::Storm | WorldKind::Series);
                !subject.servers.is_empty() && (dice.one_in(2) || prefers_servers && !dice.one_in(4))
            }
        };
        let (leader, share) = (|| role("leader"), TargetSpec::Share);
        match dice.between(1, 8) {
            1..=6 if !hits_servers && is_triggered => client,
            1..=4 if !hits_servers && kind != Skew => TargetSpec::Holder,
            8 if !hits_servers && *world != WorldKind::Lasting => TargetSpec::Clients,
            _ if !hits_servers => TargetSpec::AnyClient,
            _ if subject.servers.len() == 1 => role("server"),
            1..=6 if *world == WorldKind::Series && subject.has_leader() && kind != Skew => leader(),
            1..=4 if subject.has_leader() && kind != Skew => {
                dice.pick(&[leader(), leader(), leader(), share(Share::LeaderSide), role("follower")])
            }
            _ if *world == WorldKind::Lasting => share(Share::Minority),
            1 | 4 | 5 => role(dice.pick(&subject.servers).role),
            _ => dice.pick(&[share(Share::Minority), share(Share::Majority), all_servers(), all_servers()]),
        }
    }

    fn fault(&self, kind: FaultKind, is_triggered: bool) -> FaultAction {
        let (frame, dice) = (self.frame, &self.frame.dice);
        let hold = match frame.kind {
            WorldKind::Lasting => Distribution::constant(frame.length),
            // Real servers are too costly to leave idle for the rest of an incident.
            WorldKind::Series => Distribution::constant(self.size),
            _ => dice.up_to(self.size),
        };
        let direction = dice.pick(&DIRECTIONS);
        let (who, sign) = (self.target(kind, is_triggered), dice.pick(&[1, -1]));
        let restart = || {
            let stays_down =
                frame.kind == WorldKind::Lasting || frame.kind != WorldKind::Series && dice.one_in(10);
            (!stays_down).then(|| dice.up_to(percent(self.size, dice.pick(&[1, 10, 100]))))
        };
        let rate = || dice.pick(&[100_000, 500_000, 1_000_000]);
        let offset = SignedDistribution::constant(sign * self.size.0 as i64);
        match kind {
            fencepost_model::any_operation_kind!() => unreachable!("no incident has an operation"),
            Message => self.message(),
            Restart => Fault::Restart { who },
            Evict => Fault::Evict { who },
            Cancel => Fault::Cancel { who },
            Kill => Fault::Kill { who, restart_after: restart() },
            PowerCut => Fault::PowerCut { who, restart_after: restart() },
            Corrupt => Fault::Corrupt { who, restart_after: restart() },
            Wipe => Fault::Wipe { who, restart_after: restart() },
            DiskError => Fault::DiskError { who, hold },
            Stall => Fault::Stall { who, slower: dice.one_in(3).then(|| dice.up_to(frame.size())), hold },
            Pause => Fault::Pause { who, hold },
            Suspend => Fault::Suspend { who, hold },
            Hang => Fault::Hang {
                who,
                hold,
                background: !frame.subject.variant.kind.has_programs() && dice.one_in(2),
            },
            Partition if is_triggered && !frame.subject.servers.is_empty() && dice.one_in(4) => {
                // On both sides of a partition, this leaves each machine alone.
                let who = TargetSpec::List(vec![TargetSpec::Clients, all_servers()]);
                Fault::Partition { split: Split::Between(who.clone()), who, direction: Direction::Both, hold }
            }
            Partition => Fault::Partition { split: self.other_side(&who), who, direction, hold },
            Flap => {
                let turn =
                    Distribution::constant(dice.percent_of(self.size, 3, 40).max(Span::from_millis(1)));
                Fault::Flap { split: self.other_side(&who), who, direction, turn, hold }
            }
            Delay => Fault::Delay { who, by: dice.up_to(frame.size()), direction, hold },
            Reorder => Fault::Reorder { who, by: dice.up_to(frame.size()), direction, hold },
            Loss => Fault::Loss { who, rate: rate(), direction, hold },
            Duplicate => Fault::Duplicate { who, rate: rate(), direction, hold },
            Skew => Fault::Skew { who, by: offset },
            Jump => Fault::Jump { who, by: offset },
            Drift => Fault::Drift { who, ppm: sign as i32 * self.drift() as i32, hold: None, opposed: false },
        }
    }

    fn other_side(&self, who: &TargetSpec) -> Split<TargetSpec> {
        let (dice, servers) = (&self.frame.dice, self.frame.subject.servers.len());
        match dice.between(1, 8) {
            _ if *who == resource() => Split::Isolate,
            1..=3 if servers > 1 || servers == 1 && *who != role("server") => Split::Between(all_servers()),
            4 if servers > 1 => Split::Between(any_server()),
            5 if servers > 1 => dice.pick(&[
                Split::Shaped(PartitionShape::TwoSides),
                Split::Shaped(PartitionShape::Bridge),
                Split::Between(TargetSpec::Share(Share::Majority)),
            ]),
            _ => Split::Isolate,
        }
    }

    fn message(&self) -> FaultAction {
        let dice = &self.frame.dice;
        let effect =
            if dice.one_in(2) { PacketFault::Lose } else { PacketFault::Delay(dice.up_to(self.size)) };
        let kind = [triggers::request(self.frame), dice.pick(&["", "-reply"])].concat();
        Fault::Message { kind, nth: dice.spread(1, 20) as u32, client: None, effect }
    }

    /// Draws a drift in parts per million, often near the one that the lock allows for.
    fn drift(&self) -> u64 {
        let dice = &self.frame.dice;
        let allowed = self
            .frame
            .subject
            .limits()
            .find_map(|it| if let Quantity::Ppm(ppm @ 1..) = it { Some(ppm) } else { None });
        match allowed.filter(|_| !dice.one_in(3)) {
            Some(allowed) => (allowed * dice.pick(&[50, 90, 99, 110, 200]) / 100).min(MAX_DRIFT),
            None => dice.spread(100, MAX_DRIFT),
        }
    }
}

fn resource() -> TargetSpec {
    TargetSpec::Machine(fencepost_sim::RESOURCE.to_owned())
}
