//! Draws the faults of a world: a few kinds, each with its targets, sizes and moments.

use super::dice::percent;
use super::frame::{Frame, WorldKind, range};
use fencepost_model::FaultKind::{
    self, Cancel, Delay, Drift, Duplicate, Evict, Flap, Hang, Jump, Kill, Loss, Message, Partition, Pause,
    PowerCut, Reorder, Restart, Skew, Stall, Suspend,
};
use fencepost_model::{FaultScope, Quantity, Span};

/// The largest drift that a scenario accepts, in parts per million.
const MAX_DRIFT: u64 = 500_000;

/// On both sides of a partition, it leaves each machine alone.
const EVERYBODY: &str = r#"["clients", "servers"]"#;

/// Returns the tables `[[fault]]`.
pub(super) fn draw(frame: &Frame<'_>) -> String {
    let incidents = match frame.kind {
        WorldKind::Comeback => return super::comeback::fault(frame),
        _ if frame.is_tame && frame.subject.tolerates.as_ref().is_some_and(Vec::is_empty) => 0,
        WorldKind::Series => return series(frame),
        WorldKind::Tiny => 0,
        WorldKind::Crowd => frame.dice.between(0, 1),
        WorldKind::Lasting | WorldKind::Slow => frame.dice.between(1, 2),
        WorldKind::Storm => frame.dice.between(2, 4),
        WorldKind::Harsh | WorldKind::Tame => frame.dice.pick(&[0, 1, 1, 1, 2, 2, 2, 2, 3, 3, 4, 6]),
    };
    (0..incidents).map(|_| Incident::draw(frame).tables()).collect()
}

/// Fills the world with incidents of one or two faults. A pause follows each, because damage often shows at the healing.
fn series(frame: &Frame<'_>) -> String {
    let (Frame { dice, lease, length, .. }, mut text) = (frame, String::new());
    let mut at = dice.percent_of(*lease, 5, 50);
    while at < *length {
        let incident = Incident::draw(frame);
        let size = incident.size.min(length.saturating_sub(at)).min(percent(*lease, 200));
        let incident = Incident { size, ..incident };
        for kind in (0..dice.pick(&[1, 1, 1, 1, 1, 2])).map(|_| incident.kind()) {
            let moment = if kind == Skew { String::new() } else { format!("at = \"{at}\"") };
            text += &table(&moment, &incident.fault(kind, false));
        }
        at = at + size + dice.percent_of(*lease, 20, 50);
    }
    text
}

fn table(moment: &str, fault: &str) -> String {
    format!("[[fault]]\n{moment}\n{fault}\n")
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

    fn tables(&self) -> String {
        let Frame { dice, kind: world, length, pace, .. } = self.frame;
        let kind = self.kind();
        let moment = match (kind, world) {
            (Skew, _) => String::new(),
            (Message, _) => {
                return (0..dice.between(1, 10)).map(|_| table("", &self.fault(kind, false))).collect();
            }
            _ if kind == Drift
                || *world == WorldKind::Lasting
                || *world == WorldKind::Slow && dice.one_in(3) =>
            {
                format!("at = {}", range(Span::ZERO, percent(*length, 30)))
            }
            _ if dice.one_in(2) || *world == WorldKind::Storm && dice.one_in(2) => {
                let gap = dice
                    .percent_of(self.size.max(percent(*pace, 50)), 80, 600)
                    .clamp(percent(*length, 2), percent(*length, 60));
                format!("every = {}", range(percent(gap, 30), gap))
            }
            _ => {
                let others = (0..dice.pick(&[0, 0, 1, 1, 2]))
                    .map(|_| self.kind())
                    .filter(|it| !matches!(it, Skew | Message));
                let faults: Vec<String> =
                    [kind].into_iter().chain(others).map(|it| self.fault(it, true)).collect();
                let (trigger, stride) = (self.trigger(), dice.spread(1, self.frame.turns().min(8)));
                let moments = (0..dice.between(1, 4))
                    .map(|turn| format!("{trigger}, nth = {} }}", turn * stride + dice.between(1, stride)));
                return moments.flat_map(|moment| faults.iter().map(move |it| table(&moment, it))).collect();
            }
        };
        table(&moment, &self.fault(kind, false))
    }

    fn kind(&self) -> FaultKind {
        let Frame { dice, subject, kind: world, has_datagrams, is_tame, .. } = self.frame;
        let weight = |kind| match kind {
            _ if *is_tame && !subject.is_tolerated(kind) => 0,
            FaultKind::DiskError | FaultKind::Corrupt | FaultKind::Wipe => 0,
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

    /// The beginning of an `on` or `at-point` table, up to its `nth`.
    fn trigger(&self) -> String {
        let (Frame { dice, subject, latency, .. }, client) = (self.frame, &self.client);
        let longest = if dice.one_in(3) { self.frame.size() } else { dice.percent_of(*latency, 50, 800) };
        let after = range(Span::ZERO, if dice.one_in(4) { Span::ZERO } else { longest });
        let on = |events: &[&str]| {
            format!("on = {{ event = {:?}, owner = \"{client}.1\", after = {after}", dice.pick(events))
        };
        let point = |kind: &str| format!("at-point = {{ kind = {kind:?}, who = {client:?}");
        match dice.between(1, 12) {
            _ if subject.is_real() => on(&["acquired", "acquired", "released", "write-sent"]),
            1 => point(dice.pick(&["clock-read", "wake"])),
            2 => format!("{}, message = {:?}", point("send"), self.request()),
            3 => format!("{}, message = \"{}-reply\"", point("deliver"), self.request()),
            4 if !subject.servers.is_empty() => "at-point = { kind = \"sync\"".to_owned(),
            5 if subject.has_leader() => format!("on = {{ event = \"failover\", after = {after}"),
            _ if subject.is_service() => {
                on(&["acquire-sent", "acquired", "acquired", "released", "write-sent"])
            }
            _ => on(&[
                "acquire-sent",
                "acquire-sent",
                "granted",
                "granted",
                "acquired",
                "released",
                "write-sent",
                "expired",
            ]),
        }
    }

    fn request(&self) -> &'static str {
        match self.frame.dice.between(1, 8) {
            1 => self.frame.dice.pick(&["subscribe", "listen", "read", "write"]),
            2 | 3 if self.frame.asks_status => "status",
            4..=6 if self.frame.extends => "extend",
            _ => self.frame.dice.pick(&["acquire", "acquire", "extend", "release"]),
        }
    }

    /// Draws a target. A fault that `is_triggered` by a client prefers that client.
    fn target(&self, kind: FaultKind, is_triggered: bool) -> &str {
        let Frame { dice, subject, kind: world, .. } = self.frame;
        let hits_servers = match kind.facts().hits {
            FaultScope::Caller => return if is_triggered { &self.client } else { "client" },
            FaultScope::Client => false,
            FaultScope::Server => true,
            FaultScope::DatagramUser => subject.features.datagrams && !self.frame.has_datagrams,
            FaultScope::Anybody if dice.one_in(25) => return "resource",
            _ => {
                let prefers_servers = matches!(world, WorldKind::Storm | WorldKind::Series);
                !subject.servers.is_empty() && (dice.one_in(2) || prefers_servers && !dice.one_in(4))
            }
        };
        match dice.between(1, 8) {
            1..=6 if !hits_servers && is_triggered => &self.client,
            1..=4 if !hits_servers && kind != Skew => "holder",
            8 if !hits_servers && *world != WorldKind::Lasting => "clients",
            _ if !hits_servers => "client",
            _ if subject.servers.len() == 1 => "server",
            1..=6 if *world == WorldKind::Series && subject.has_leader() && kind != Skew => "leader",
            1..=4 if subject.has_leader() && kind != Skew => {
                dice.pick(&["leader", "leader", "leader", "leader-side", "follower"])
            }
            _ if *world == WorldKind::Lasting => "minority",
            1 | 4 | 5 => dice.pick(&subject.servers).role,
            _ => dice.pick(&["minority", "majority", "servers", "servers"]),
        }
    }

    /// Draws the line that says what goes wrong, such as `pause = { … }`.
    fn fault(&self, kind: FaultKind, is_triggered: bool) -> String {
        let (frame, dice) = (self.frame, &self.frame.dice);
        let is_lasting = frame.kind == WorldKind::Lasting;
        let time = |key: &str, most: Span| format!(", {key} = {}", frame.up_to(most));
        let hold = match frame.kind {
            WorldKind::Lasting => format!(", hold = \"{}\"", frame.length),
            // Real servers are too costly to leave idle for the rest of an incident.
            WorldKind::Series => format!(", hold = \"{}\"", self.size),
            _ => time("hold", self.size),
        };
        let direction = dice.pick(&["", "", "", ", direction = \"to\"", ", direction = \"from\""]);
        let (who, sign) = (self.target(kind, is_triggered), dice.pick(&["", "-"]));
        let sees_tasks = !frame.subject.is_real() && !frame.subject.variant.descriptor.is_on_tokio();
        let rest = match kind {
            Message => return self.message(),
            FaultKind::DiskError | FaultKind::Corrupt | FaultKind::Wipe | Restart | Evict | Cancel => {
                String::new()
            }
            Kill | PowerCut if is_lasting || frame.kind != WorldKind::Series && dice.one_in(10) => {
                String::new()
            }
            Kill | PowerCut => time("restart-after", percent(self.size, dice.pick(&[1, 10, 100]))),
            Stall if dice.one_in(3) => time("slower", frame.size()) + &hold,
            Pause | Suspend | Stall => hold,
            Hang => format!("{hold}, background = {}", sees_tasks && dice.one_in(2)),
            Partition if is_triggered && !frame.subject.servers.is_empty() && dice.one_in(4) => {
                return format!("partition = {{ who = {EVERYBODY}, from = {EVERYBODY}{hold} }}");
            }
            Partition => [self.other_side(who), direction, &hold].concat(),
            Flap => {
                let turn = dice.percent_of(self.size, 3, 40).max(Span::from_millis(1));
                format!("{}{direction}, turn = \"{turn}\"{hold}", self.other_side(who))
            }
            Delay | Reorder => time("by", frame.size()) + direction + &hold,
            Loss | Duplicate => format!(", rate = \"{}%\"{direction}{hold}", dice.pick(&[10, 50, 100])),
            Skew | Jump => format!(", by = \"{sign}{}\"", self.size),
            Drift => format!(", ppm = {sign}{}", self.drift()),
        };
        format!("{} = {{ who = {who:?}{rest} }}", kind.word())
    }

    fn other_side(&self, who: &str) -> &'static str {
        let (dice, servers) = (&self.frame.dice, self.frame.subject.servers.len());
        match dice.between(1, 8) {
            _ if who == "resource" => "",
            1..=3 if servers > 1 || servers == 1 && who != "server" => ", from = \"servers\"",
            4 if servers > 1 => ", from = \"any-server\"",
            5 if servers > 1 => {
                dice.pick(&[", shape = \"two-sides\"", ", shape = \"bridge\"", ", from = \"majority\""])
            }
            _ => "",
        }
    }

    fn message(&self) -> String {
        let dice = &self.frame.dice;
        let effect = if dice.one_in(2) {
            "lose = true".to_owned()
        } else {
            format!("delay = {}", self.frame.up_to(self.size))
        };
        format!(
            "message = {{ kind = \"{}{}\", nth = {}, {effect} }}",
            self.request(),
            dice.pick(&["", "-reply"]),
            dice.spread(1, 20)
        )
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
