//! Reads the table of each kind of fault, such as `pause = { … }`.

use crate::draft::FaultAction;
use crate::keys::{self, KeyType, TableSpec};
use crate::read;
use crate::section::Section;
use crate::target::{TargetSpec, Targets};
use crate::words::DIRECTIONS;
use crate::{Diagnostics, MESSAGE_KINDS, target_rules};
use fencepost_model::{Direction, Distribution, Fault, PacketFault, Split};
use toml::de::DeValue;

fn table(kind: &str) -> &'static TableSpec {
    match keys::FAULT.key(kind).map(|key| key.takes) {
        Some(KeyType::Table(table)) => table,
        _ => unreachable!("`{kind}` is no kind of fault"),
    }
}

pub(crate) fn what(
    fault: &Section<'_>,
    kind: &'static str,
    targets: &Targets,
    datagrams: bool,
    mistakes: &mut Diagnostics,
) -> Option<FaultAction> {
    let before = mistakes.len();
    let of_datagrams = matches!(kind, "loss" | "duplicate" | "reorder");
    if of_datagrams && !targets.server_datagrams {
        target_rules::check_transport(kind, fault.key_span(kind), datagrams, mistakes);
    }
    let section = fault.section(kind, table(kind), mistakes)?;
    let mut reader = Reader { section, kind, targets, datagrams, mistakes };
    let what = match kind {
        "message" => reader.message(),
        // Read every key, so that all errors are found. An invalid value has already been reported, so any
        // placeholder will do.
        _ => {
            let who = reader.who();
            // Datagrams between servers only make this fault valid if it targets a server. For other targets,
            // check the workload's transport.
            if of_datagrams && targets.server_datagrams && !matches!(who, Some(TargetSpec::Part(_)) | None) {
                target_rules::check_transport(kind, fault.key_span(kind), datagrams, reader.mistakes);
            }
            let what = reader.aimed(who.clone().unwrap_or(TargetSpec::AnyClient));
            who.and(what)
        }
    };
    what.filter(|_| mistakes.len() == before)
}

struct Reader<'a, 'm> {
    section: Section<'a>,
    kind: &'static str,
    targets: &'m Targets,
    datagrams: bool,
    mistakes: &'m mut Diagnostics,
}

impl Reader<'_, '_> {
    fn aimed(&mut self, who: TargetSpec) -> Option<FaultAction> {
        Some(match self.kind {
            "kill" => Fault::Kill { who, restart_after: self.may("restart-after") },
            "restart" => Fault::Restart { who },
            "power-cut" => Fault::PowerCut { who, restart_after: self.may("restart-after") },
            "pause" => Fault::Pause { who, hold: self.law("hold")? },
            "suspend" => Fault::Suspend { who, hold: self.law("hold")? },
            "hang" => {
                let background = self.section.flag("background", self.mistakes).unwrap_or(false);
                Fault::Hang { who, hold: self.law("hold")?, background }
            }
            "partition" => {
                let split = self.from(&who).map_or(Split::Isolate, Split::Between);
                let direction = self.direction();
                Fault::Partition { who, split, direction, hold: self.law("hold")? }
            }
            "delay" | "reorder" => self.late(who)?,
            "loss" | "duplicate" => self.share(who)?,
            "skew" => Fault::Skew { who, by: self.section.need_signed("by", self.mistakes)? },
            "jump" => Fault::Jump { who, by: self.section.need_signed("by", self.mistakes)? },
            "drift" => {
                let (ppm, hold) = (self.ppm(), self.may("hold"));
                Fault::Drift { who, ppm: ppm?, hold }
            }
            "stall" => Fault::Stall { who, slower: self.may("slower"), hold: self.law("hold")? },
            "evict" => Fault::Evict { who },
            "cancel" => Fault::Cancel { who },
            kind => unreachable!("the kind `{kind}` is listed and not read"),
        })
    }

    fn late(&mut self, who: TargetSpec) -> Option<FaultAction> {
        let (by, direction, hold) = (self.law("by"), self.direction(), self.law("hold"));
        let (by, hold) = (by?, hold?);
        Some(match self.kind {
            "reorder" => Fault::Reorder { who, by, direction, hold },
            _ => Fault::Delay { who, by, direction, hold },
        })
    }

    fn share(&mut self, who: TargetSpec) -> Option<FaultAction> {
        let (rate, direction, hold) = (self.rate(), self.direction(), self.law("hold"));
        let (rate, hold) = (rate?, hold?);
        Some(match self.kind {
            "loss" => Fault::Loss { who, rate, direction, hold },
            _ => Fault::Duplicate { who, rate, direction, hold },
        })
    }

    fn law(&mut self, key: &str) -> Option<Distribution> {
        self.section.need_law(key, self.mistakes)
    }

    fn may(&mut self, key: &str) -> Option<Distribution> {
        self.section.law(key, self.mistakes)
    }

    fn ppm(&mut self) -> Option<i32> {
        self.section.require("ppm", self.mistakes)?;
        i32::try_from(self.section.ppm("ppm", self.mistakes)?).ok()
    }

    fn rate(&mut self) -> Option<u32> {
        self.section.require("rate", self.mistakes)?;
        self.section.rate("rate", self.mistakes)
    }

    fn who(&mut self) -> Option<TargetSpec> {
        let value = self.section.require("who", self.mistakes)?;
        let word = read::word("who", value, self.mistakes)?;
        target_rules::aim(self.kind, &word, self.targets, self.mistakes)
    }

    fn from(&mut self, who: &TargetSpec) -> Option<TargetSpec> {
        let word = self.section.word("from", self.mistakes)?;
        let from = self.targets.who(&word, self.mistakes)?;
        if from == *who && !matches!(who, TargetSpec::AnyClient | TargetSpec::Part(_)) {
            let help = "name another target, or leave `from` out to cut it off from everybody";
            let message = format!("`{}` cannot be cut off from itself", who.word());
            self.mistakes.add("self-partition", word.span, message, "the same as `who`", help);
        }
        Some(from)
    }

    fn direction(&mut self) -> Direction {
        let Some(word) = self.section.word("direction", self.mistakes) else { return Direction::Both };
        if let Some((_, direction)) = DIRECTIONS.iter().find(|(name, _)| *name == word.text) {
            return *direction;
        }
        let valid = DIRECTIONS.map(|(name, _)| name);
        self.mistakes.add_unknown("unknown-direction", word.span, word.text, &valid, "directions are");
        Direction::Both
    }

    fn message(&mut self) -> Option<FaultAction> {
        let kind = self.message_kind();
        let nth = self.section.count("nth", self.mistakes).unwrap_or(1) as u32;
        let client = self.section.word("client", self.mistakes);
        let client = client.and_then(|word| self.targets.client(&word, self.mistakes));
        let upset = self.upset();
        if let (Some(kind), Some(PacketFault::Duplicate)) = (&kind, &upset) {
            let span = self.section.key_span("duplicate");
            target_rules::check_doubled(kind, span, self.datagrams, self.mistakes);
        }
        Some(Fault::Message { kind: kind?, nth, client, upset: upset? })
    }

    fn message_kind(&mut self) -> Option<String> {
        let value = self.section.require("kind", self.mistakes)?;
        let word = read::word("kind", value, self.mistakes)?;
        if MESSAGE_KINDS.contains(&word.text) {
            return Some(word.text.to_owned());
        }
        let whole = "the kinds of messages are";
        self.mistakes.add_unknown("unknown-message-kind", word.span, word.text, MESSAGE_KINDS, whole);
        None
    }

    fn upset(&mut self) -> Option<PacketFault<Distribution>> {
        const WAYS: [&str; 3] = ["delay", "lose", "duplicate"];
        let is_meant = |value: &DeValue<'_>| !matches!(value, DeValue::Boolean(false));
        let given = WAYS.map(|way| self.section.get(way).filter(|value| is_meant(value.get_ref())));
        match given {
            [Some(_), None, None] => self.may("delay").map(PacketFault::Delay),
            [None, Some(_), None] => self.section.flag("lose", self.mistakes).map(|_| PacketFault::Lose),
            [None, None, Some(_)] => {
                self.section.flag("duplicate", self.mistakes).map(|_| PacketFault::Duplicate)
            }
            _ => {
                let message = "a message fault needs exactly one of `delay`, `lose` and `duplicate`";
                let help = "write `delay = \"3s\"`, `lose = true` or `duplicate = true`";
                let label = "late, lost or doubled?";
                self.mistakes.add("one-upset", self.section.span.clone(), message, label, help);
                None
            }
        }
    }
}
