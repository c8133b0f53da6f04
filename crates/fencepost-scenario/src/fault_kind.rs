//! Reads the table of each kind of fault, such as `pause = { … }`.

use crate::distribution::SignedDistribution;
use crate::draft::FaultAction;
use crate::keys::KeySpec;
use crate::operations;
use crate::section::{Section, Word};
use crate::target::Targets;
use crate::target_spec::TargetSpec;
use crate::{Diagnostics, MESSAGE_KINDS, target_rules};
use fencepost_model::{
    Direction, Distribution, Fault, FaultKind, FaultParameter, FaultScope, PacketFault, PartitionShape, Split,
};
use toml::de::DeValue;

pub(crate) fn what(
    fault: &Section<'_>,
    word: &'static str,
    targets: &Targets,
    datagrams: bool,
    errors: &mut Diagnostics,
) -> Option<FaultAction> {
    let before = errors.len();
    let kind = FaultKind::of(word).unwrap_or_else(|| unreachable!("`{word}` is not a kind of fault"));
    let mut reader = Reader { section: fault.section(word, errors)?, kind, who: None, targets, errors };
    let table = reader.section.kind;
    let mut what = kind.blank();
    for (key, parameter) in what.parameters_mut() {
        if !table.key(key).is_some_and(KeySpec::is_required)
            || reader.section.require(key, reader.errors).is_some()
        {
            reader.read(key, parameter);
        }
    }
    let Reader { section, who, .. } = reader;
    // Servers may use datagrams among themselves even if the workload does not.
    let hits_datagram_server =
        targets.server_datagrams && who.is_none_or(|who| who.members().iter().all(TargetSpec::has_server));
    if kind.facts().hits == FaultScope::DatagramUser && !hits_datagram_server {
        target_rules::check_transport(word, fault.key_span(word), datagrams, errors);
    }
    if let Fault::Message { kind, effect: PacketFault::Duplicate, .. } = &what
        && !kind.is_empty()
    {
        target_rules::check_duplicate(kind, section.key_span("duplicate"), datagrams, errors);
    }
    (errors.len() == before).then_some(what)
}

struct Reader<'a, 'm> {
    section: Section<'a>,
    kind: FaultKind,
    /// The fault's target, once it has been read and found valid.
    who: Option<TargetSpec>,
    targets: &'m Targets,
    errors: &'m mut Diagnostics,
}

impl Reader<'_, '_> {
    /// Reads one parameter of a fault from `key`. Leaves the parameter unset if the key is absent or invalid.
    fn read(
        &mut self,
        key: &str,
        parameter: FaultParameter<'_, TargetSpec, Distribution, SignedDistribution>,
    ) -> Option<()> {
        let (section, errors) = (&self.section, &mut *self.errors);
        match parameter {
            FaultParameter::Who(who) if section.get(key).is_none() => {
                let default = Word { text: section.kind.key(key)?.default, span: section.span.clone() };
                *who = self.targets.who(&default, errors)?;
            }
            FaultParameter::Name(name) => *name = operations::name(&section.word(key, errors)?, errors),
            FaultParameter::Machines(names) => {
                *names = operations::servers(section, key, self.targets, errors)?
            }
            FaultParameter::Overrides(settings) => {
                *settings = operations::client_settings(section.get(key)?, self.targets, errors)?
            }
            FaultParameter::Who(who) => {
                let (kind, targets) = (self.kind, self.targets);
                self.who = self
                    .one_or_list(key, |word, errors| target_rules::read_target(kind, word, targets, errors));
                *who = self.who.clone()?;
            }
            FaultParameter::Time(time) => *time = section.distribution(key, errors)?,
            FaultParameter::OptionalTime(time) => *time = section.distribution(key, errors),
            FaultParameter::Offset(by) => *by = section.signed(key, errors)?,
            FaultParameter::Ppm(ppm) => *ppm = section.ppm(key, errors)? as i32,
            FaultParameter::Rate(rate) => *rate = section.rate(key, errors)?,
            FaultParameter::Flag(flag) => *flag = section.flag(key, errors)?,
            FaultParameter::Nth(nth) => *nth = section.count(key, errors).unwrap_or(1) as u32,
            FaultParameter::Direction(direction) => {
                let word = section.word(key, errors)?;
                *direction = word.one_of(Direction::ALL, "unknown-direction", "directions are", errors)?;
            }
            FaultParameter::MessageKind(kind) => *kind = message_kind(&section.word(key, errors)?, errors)?,
            FaultParameter::ClientName(name) => {
                *name = self.targets.client(&section.word(key, errors)?, errors)
            }
            FaultParameter::Split(split) => *split = self.split(key)?,
            FaultParameter::PacketFault(effect) => *effect = self.effect()?,
        }
        Some(())
    }

    fn one_or_list(
        &mut self,
        key: &str,
        read: impl Fn(&Word<'_>, &mut Diagnostics) -> Option<TargetSpec>,
    ) -> Option<TargetSpec> {
        let value = self.section.get(key)?;
        let list = value.get_ref().as_array().filter(|_| self.kind.facts().hits != FaultScope::Caller);
        let Some(list) = list else { return read(&self.section.word(key, self.errors)?, self.errors) };
        if list.is_empty() {
            let help = "name at least one target, such as `[\"leader\", \"c1\"]`";
            self.errors.add(
                "empty-target",
                value.span(),
                format!("`{key}` names nobody"),
                "an empty list",
                help,
            );
        }
        let words = self.section.words(key, self.errors)?;
        Some(TargetSpec::List(words.iter().filter_map(|word| read(word, self.errors)).collect()))
    }

    fn split(&mut self, key: &str) -> Option<Split<TargetSpec>> {
        let Some(word) = self.section.word("shape", self.errors) else {
            return self.peer(key).map(Split::Between);
        };
        if self.section.get(key).is_some() {
            let (message, help) = ("a partition has `from` or `shape`, not both", "take one of them away");
            self.errors.add(
                "shape-and-from",
                self.section.key_span(key),
                message,
                "`shape` chooses this side",
                help,
            );
        }
        word.one_of(PartitionShape::ALL, "unknown-shape", "shapes are", self.errors).map(Split::Shaped)
    }

    fn peer(&mut self, key: &str) -> Option<TargetSpec> {
        let targets = self.targets;
        let from = self.one_or_list(key, |word, errors| targets.who(word, errors))?;
        let is_one = matches!(from, TargetSpec::Holder | TargetSpec::Provider | TargetSpec::Machine(_));
        if is_one && self.who.as_ref() == Some(&from) {
            let help = "name another target, or leave `from` out to cut it off from everybody";
            let message = format!("`{}` cannot be cut off from itself", from.word());
            self.errors.add(
                "self-partition",
                self.section.get(key)?.span(),
                message,
                "the same as `who`",
                help,
            );
        }
        Some(from)
    }

    fn effect(&mut self) -> Option<PacketFault<Distribution>> {
        const EFFECTS: [&str; 3] = ["delay", "lose", "duplicate"];
        let is_set = |value: &DeValue<'_>| !matches!(value, DeValue::Boolean(false));
        let given = EFFECTS.map(|effect| self.section.get(effect).filter(|value| is_set(value.get_ref())));
        match given {
            [Some(_), None, None] => self.section.distribution("delay", self.errors).map(PacketFault::Delay),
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

pub(crate) fn message_kind(word: &Word<'_>, errors: &mut Diagnostics) -> Option<String> {
    word.among(MESSAGE_KINDS, "unknown-message-kind", "the kinds of messages are", errors).map(str::to_owned)
}
