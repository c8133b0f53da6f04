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
    errors: &mut Diagnostics,
) -> Option<FaultAction> {
    let before = errors.len();
    let of_datagrams = matches!(kind, "loss" | "duplicate" | "reorder");
    if of_datagrams && !targets.server_datagrams {
        target_rules::check_transport(kind, fault.key_span(kind), datagrams, errors);
    }
    let section = fault.section(kind, table(kind), errors)?;
    let mut reader = Reader { section, kind, targets, datagrams, errors };
    let what = match kind {
        "message" => reader.message(),
        // Read every key, so that all errors are found. An invalid value has already been reported, so any
        // placeholder will do.
        _ => {
            let who = reader.who();
            // This fault only affects datagrams. The servers use them, but the target is not a server, so
            // check that the workload uses them too.
            if of_datagrams && targets.server_datagrams && !matches!(who, Some(TargetSpec::Part(_)) | None) {
                target_rules::check_transport(kind, fault.key_span(kind), datagrams, reader.errors);
            }
            let what = reader.aimed(who.clone().unwrap_or(TargetSpec::AnyClient));
            who.and(what)
        }
    };
    what.filter(|_| errors.len() == before)
}

struct Reader<'a, 'm> {
    section: Section<'a>,
    kind: &'static str,
    targets: &'m Targets,
    datagrams: bool,
    errors: &'m mut Diagnostics,
}

impl Reader<'_, '_> {
    fn aimed(&mut self, who: TargetSpec) -> Option<FaultAction> {
        Some(match self.kind {
            "kill" => Fault::Kill { who, restart_after: self.may("restart-after") },
            "restart" => Fault::Restart { who },
            "power-cut" => Fault::PowerCut { who, restart_after: self.may("restart-after") },
            "pause" => Fault::Pause { who, hold: self.distribution("hold")? },
            "suspend" => Fault::Suspend { who, hold: self.distribution("hold")? },
            "hang" => {
                let background = self.section.flag("background", self.errors).unwrap_or(false);
                Fault::Hang { who, hold: self.distribution("hold")?, background }
            }
            "partition" => {
                let split = self.from(&who).map_or(Split::Isolate, Split::Between);
                let direction = self.direction();
                Fault::Partition { who, split, direction, hold: self.distribution("hold")? }
            }
            "delay" | "reorder" => self.late(who)?,
            "loss" | "duplicate" => self.share(who)?,
            "skew" => Fault::Skew { who, by: self.section.need_signed("by", self.errors)? },
            "jump" => Fault::Jump { who, by: self.section.need_signed("by", self.errors)? },
            "drift" => {
                let (ppm, hold) = (self.ppm(), self.may("hold"));
                Fault::Drift { who, ppm: ppm?, hold }
            }
            "stall" => Fault::Stall { who, slower: self.may("slower"), hold: self.distribution("hold")? },
            "evict" => Fault::Evict { who },
            "cancel" => Fault::Cancel { who },
            kind => unreachable!("the kind `{kind}` is listed and not read"),
        })
    }

    fn late(&mut self, who: TargetSpec) -> Option<FaultAction> {
        let (by, direction, hold) = (self.distribution("by"), self.direction(), self.distribution("hold"));
        let (by, hold) = (by?, hold?);
        Some(match self.kind {
            "reorder" => Fault::Reorder { who, by, direction, hold },
            _ => Fault::Delay { who, by, direction, hold },
        })
    }

    fn share(&mut self, who: TargetSpec) -> Option<FaultAction> {
        let (rate, direction, hold) = (self.rate(), self.direction(), self.distribution("hold"));
        let (rate, hold) = (rate?, hold?);
        Some(match self.kind {
            "loss" => Fault::Loss { who, rate, direction, hold },
            _ => Fault::Duplicate { who, rate, direction, hold },
        })
    }

    fn distribution(&mut self, key: &str) -> Option<Distribution> {
        self.section.need_distribution(key, self.errors)
    }

    fn may(&mut self, key: &str) -> Option<Distribution> {
        self.section.distribution(key, self.errors)
    }

    fn ppm(&mut self) -> Option<i32> {
        self.section.require("ppm", self.errors)?;
        i32::try_from(self.section.ppm("ppm", self.errors)?).ok()
    }

    fn rate(&mut self) -> Option<u32> {
        self.section.require("rate", self.errors)?;
        self.section.rate("rate", self.errors)
    }

    fn who(&mut self) -> Option<TargetSpec> {
        let value = self.section.require("who", self.errors)?;
        let word = read::word("who", value, self.errors)?;
        target_rules::aim(self.kind, &word, self.targets, self.errors)
    }

    fn from(&mut self, who: &TargetSpec) -> Option<TargetSpec> {
        let word = self.section.word("from", self.errors)?;
        let from = self.targets.who(&word, self.errors)?;
        if from == *who && !matches!(who, TargetSpec::AnyClient | TargetSpec::Part(_)) {
            let help = "name another target, or leave `from` out to cut it off from everybody";
            let message = format!("`{}` cannot be cut off from itself", who.word());
            self.errors.add("self-partition", word.span, message, "the same as `who`", help);
        }
        Some(from)
    }

    fn direction(&mut self) -> Direction {
        let Some(word) = self.section.word("direction", self.errors) else { return Direction::Both };
        if let Some((_, direction)) = DIRECTIONS.iter().find(|(name, _)| *name == word.text) {
            return *direction;
        }
        let valid = DIRECTIONS.map(|(name, _)| name);
        self.errors.add_unknown("unknown-direction", word.span, word.text, &valid, "directions are");
        Direction::Both
    }

    fn message(&mut self) -> Option<FaultAction> {
        let kind = self.message_kind();
        let nth = self.section.count("nth", self.errors).unwrap_or(1) as u32;
        let client = self.section.word("client", self.errors);
        let client = client.and_then(|word| self.targets.client(&word, self.errors));
        let effect = self.effect();
        if let (Some(kind), Some(PacketFault::Duplicate)) = (&kind, &effect) {
            let span = self.section.key_span("duplicate");
            target_rules::check_doubled(kind, span, self.datagrams, self.errors);
        }
        Some(Fault::Message { kind: kind?, nth, client, effect: effect? })
    }

    fn message_kind(&mut self) -> Option<String> {
        let value = self.section.require("kind", self.errors)?;
        let word = read::word("kind", value, self.errors)?;
        if MESSAGE_KINDS.contains(&word.text) {
            return Some(word.text.to_owned());
        }
        let whole = "the kinds of messages are";
        self.errors.add_unknown("unknown-message-kind", word.span, word.text, MESSAGE_KINDS, whole);
        None
    }

    fn effect(&mut self) -> Option<PacketFault<Distribution>> {
        const WAYS: [&str; 3] = ["delay", "lose", "duplicate"];
        let is_meant = |value: &DeValue<'_>| !matches!(value, DeValue::Boolean(false));
        let given = WAYS.map(|way| self.section.get(way).filter(|value| is_meant(value.get_ref())));
        match given {
            [Some(_), None, None] => self.may("delay").map(PacketFault::Delay),
            [None, Some(_), None] => self.section.flag("lose", self.errors).map(|_| PacketFault::Lose),
            [None, None, Some(_)] => {
                self.section.flag("duplicate", self.errors).map(|_| PacketFault::Duplicate)
            }
            _ => {
                let message = "a message fault needs exactly one of `delay`, `lose` and `duplicate`";
                let help = "write `delay = \"3s\"`, `lose = true` or `duplicate = true`";
                let label = "late, lost or doubled?";
                self.errors.add("one-effect", self.section.span.clone(), message, label, help);
                None
            }
        }
    }
}
