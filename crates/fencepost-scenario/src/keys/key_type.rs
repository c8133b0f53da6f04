//! The kinds of values that keys take.

use super::{LONGEST, TableSpec};
use crate::Vocabulary;
use crate::words::{MESSAGE_KINDS, SOMETIMES_EVENTS, TRANSPORTS};
use fencepost_model::{Commit, Direction, Gate, PartitionShape, PointKind, Span, TriggerEvent};
use std::fmt;

/// The kind of value that a key takes, with its bounds.
#[derive(Clone, Copy, Debug)]
pub enum KeyType {
    Text,
    Flag,
    /// Only `true`; leave the key out for `false`.
    OnlyTrue,
    Count {
        min: u64,
        max: u64,
    },
    /// A number from zero up, with or without a point.
    Number,
    /// Parts per million, as a whole number or text such as `200ppm`.
    Ppm {
        min: i64,
        max: i64,
    },
    /// A fraction, written in percent or parts per million.
    Rate,
    Time {
        min: Span,
        max: Span,
    },
    /// A fixed time, or a distribution from which it is drawn.
    Distribution {
        /// The shortest time that the key accepts. The longest is always nine years.
        min: Span,
    },
    /// A time that may be negative, or a distribution from which it is drawn.
    SignedDistribution,
    /// The minimum, maximum, mean or a quantile in a distribution's table. It has the same bounds as the key
    /// that takes the distribution.
    DistributionPoint,
    Word(WordKind),
    Words(WordKind),
    /// A list of properties for all variants, or lists with the names of variants as keys.
    WordsByVariant,
    /// The name of a lock, or a table with a preset and its options.
    Lock,
    Settings,
    /// The amount of a hazard that a lock has to tolerate, or `hold` for any amount.
    Least(HazardUnit),
    /// The path of a file, or a list of paths.
    Files,
    Table(&'static TableSpec),
    /// Tables with user-chosen names.
    TableByName(&'static TableSpec),
    /// A list of tables.
    Tables(&'static TableSpec),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HazardUnit {
    Time,
    Ppm,
    /// The hazard has no size: it either happens or does not, like a failover.
    Whole,
}

/// The kind of thing that a string value in a scenario file refers to, such as a lock or a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WordKind {
    /// A name that the user chooses, such as that of the lock in a workload.
    Name,
    Lock,
    /// A list of variants that several scenarios share.
    LockList,
    Workload,
    JobWorkload,
    Mistake,
    Property,
    /// A check at the resource.
    Gate,
    /// A check at an external provider.
    ProviderGate,
    /// The time at which an owner commits its writes.
    Commit,
    Defect,
    Target,
    /// The client or owner whose acquire a `cancel` fault aborts.
    CancelTarget,
    /// The process or owner that an `at-point` fault targets.
    Process,
    Owner,
    Client,
    Event,
    Point,
    MessageKind,
    /// The direction of a network fault, relative to its target.
    Direction,
    Transport,
    /// An event that `expect.sometimes` requires to occur in at least one run.
    SometimesEvent,
    /// The value of `within`, which limits the size of random faults.
    DrawLimit,
    /// The value of `search.measures`.
    SecondFault,
    Run,
    /// The shape of a partition.
    Shape,
    Variant,
    /// A server by its name.
    Server,
}

impl WordKind {
    /// The singular phrase for this kind in the documentation, such as `a lock`.
    pub const fn singular(self) -> &'static str {
        match self {
            WordKind::Name => "a name",
            WordKind::Lock => "a lock",
            WordKind::Variant => "a variant",
            WordKind::Server => "a server, such as `node-1`",
            WordKind::LockList => "the path of a file, or a list of locks",
            WordKind::Workload | WordKind::JobWorkload => "a workload",
            WordKind::Mistake => {
                "`read-before-lock`, `commit-after-release`, `writer-without-lock` or `never-releases`"
            }
            WordKind::Property => "a property",
            WordKind::Gate => "a gate",
            WordKind::ProviderGate => "a gate, but for `if-version` and `same-transaction`",
            WordKind::Commit => "`at-once`, `before-release` or `after-release`",
            WordKind::Defect => "a defect",
            WordKind::Target => "a target, or a list",
            WordKind::Shape => "`two-sides` or `bridge`",
            WordKind::CancelTarget => "a client or an owner, such as `c1` or `c1.1`",
            WordKind::Process => "a process or an owner, such as `c1` or `c1.1`",
            WordKind::Owner => "an owner, such as `c1.1`",
            WordKind::Client => "a client, such as `c1`",
            WordKind::Event => "a trigger event",
            WordKind::Point => "a kind of decision point",
            WordKind::MessageKind => "a message kind",
            WordKind::Direction => "`both`, `to` or `from`",
            WordKind::Transport => "`stream` or `datagram`",
            WordKind::SometimesEvent => "a situation",
            WordKind::DrawLimit => "`claims`",
            WordKind::SecondFault => "a kind of fault",
            WordKind::Run => "a run, such as `pause-past-lease@17`",
        }
    }

    const fn plural(self) -> &'static str {
        match self {
            WordKind::Lock => "names of locks",
            WordKind::Variant => "names of variants",
            WordKind::Server => "names of servers",
            WordKind::Defect => "names of defects",
            WordKind::Property => "properties",
            WordKind::SometimesEvent => "situations",
            _ => "names",
        }
    }

    /// All valid words; `None` if there is no fixed list.
    pub fn words(self, vocabulary: &Vocabulary) -> Option<Vec<&'static str>> {
        let firsts = |table: &'static [(&'static str, &'static str)]| table.iter().map(|(word, _)| *word);
        Some(match self {
            WordKind::Lock => vocabulary.systems.iter().map(|system| system.name).collect(),
            WordKind::LockList => vocabulary.lock_lists.iter().map(|list| list.name).collect(),
            WordKind::Workload => vocabulary.workloads.iter().map(|workload| workload.name).collect(),
            WordKind::JobWorkload => vocabulary.job_workloads(),
            WordKind::Mistake => crate::Mistake::ALL.iter().map(|(_, word, _)| *word).collect(),
            WordKind::Property => vocabulary.properties.clone(),
            WordKind::Gate => Gate::ALL.iter().map(|(_, word, _)| *word).collect(),
            WordKind::ProviderGate => {
                let fits = Gate::ALL.iter().filter(|(gate, ..)| gate.fits_provider());
                fits.map(|(_, word, _)| *word).collect()
            }
            WordKind::Commit => Commit::ALL.iter().map(|(_, word, _)| *word).collect(),
            WordKind::Event => TriggerEvent::ALL.iter().map(|(_, word, _)| *word).collect(),
            WordKind::Point => PointKind::ALL.iter().map(|(_, word, _)| *word).collect(),
            WordKind::MessageKind => MESSAGE_KINDS.to_vec(),
            WordKind::Direction => Direction::ALL.iter().map(|(_, word, _)| *word).collect(),
            WordKind::Shape => PartitionShape::ALL.iter().map(|(_, word, _)| *word).collect(),
            WordKind::Transport => firsts(TRANSPORTS).collect(),
            WordKind::SometimesEvent => firsts(SOMETIMES_EVENTS).collect(),
            WordKind::DrawLimit => vec!["claims"],
            WordKind::SecondFault => crate::search_settings::SECOND_FAULTS.to_vec(),
            WordKind::Defect => {
                let defects = vocabulary.systems.iter().flat_map(|system| system.defects);
                defects.map(|defect| defect.name).collect()
            }
            WordKind::Name
            | WordKind::Target
            | WordKind::CancelTarget
            | WordKind::Process
            | WordKind::Owner
            | WordKind::Client
            | WordKind::Variant
            | WordKind::Server
            | WordKind::Run => return None,
        })
    }
}

impl fmt::Display for KeyType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            KeyType::Text => f.write_str("text"),
            KeyType::Flag => f.write_str("`true` or `false`"),
            KeyType::OnlyTrue => f.write_str("`true`"),
            KeyType::Count { min, max } => write!(f, "{min} to {max}"),
            KeyType::Number => f.write_str("a number"),
            KeyType::Ppm { min, max } => write!(f, "{min}ppm to {max}ppm"),
            KeyType::Rate => f.write_str("0% to 100%"),
            KeyType::Time { min, max } => write!(f, "{min} to {max}"),
            KeyType::Distribution { .. } => f.write_str("a time or a distribution"),
            KeyType::SignedDistribution => f.write_str("a signed time or a distribution"),
            KeyType::DistributionPoint => f.write_str("a time"),
            KeyType::Word(noun) => f.write_str(noun.singular()),
            KeyType::Words(noun) => f.write_str(noun.plural()),
            KeyType::WordsByVariant => f.write_str("properties, or a table of them by variant"),
            KeyType::Lock => f.write_str("a lock, or a table with a preset"),
            KeyType::Files => f.write_str("a path, or a list of paths"),
            KeyType::Least(HazardUnit::Time) => f.write_str("a time or `hold`"),
            KeyType::Least(HazardUnit::Ppm) => f.write_str("parts per million or `hold`"),
            KeyType::Least(HazardUnit::Whole) => f.write_str("`hold`"),
            KeyType::Settings | KeyType::Table(_) => f.write_str("a table"),
            KeyType::TableByName(_) | KeyType::Tables(_) => f.write_str("tables"),
        }
    }
}

impl KeyType {
    /// The bounds of a time, in nanoseconds. Panics if the key does not take a time.
    pub fn times(&self) -> std::ops::RangeInclusive<i64> {
        let nanos = |span: Span| i64::try_from(span.0).unwrap_or(i64::MAX);
        match self {
            KeyType::Time { min, max } => nanos(*min)..=nanos(*max),
            KeyType::Distribution { min } => nanos(*min)..=nanos(LONGEST),
            KeyType::Least(HazardUnit::Time) => 0..=nanos(LONGEST),
            // A clock may be set by up to ten years in either direction.
            KeyType::SignedDistribution => -nanos(Span::LONGEST)..=nanos(Span::LONGEST),
            other => unreachable!("a key that takes {other} is read as a time"),
        }
    }

    /// The bounds of a whole number. Panics if the key does not take one.
    pub(crate) fn counts(&self) -> std::ops::RangeInclusive<u64> {
        match self {
            KeyType::Count { min, max } => *min..=*max,
            other => unreachable!("a key that takes {other} is read as a number"),
        }
    }

    /// The bounds in parts per million. Panics if the key does not take parts per million.
    pub fn ppms(&self) -> std::ops::RangeInclusive<i64> {
        match self {
            KeyType::Ppm { min, max } => *min..=*max,
            KeyType::Least(HazardUnit::Ppm) => 0..=super::MAX_PPM,
            other => unreachable!("a key that takes {other} is read as parts per million"),
        }
    }
}

impl super::KeySpec {
    /// A line of TOML that sets this key to an example value. A text is the one that its description quotes, if any.
    pub fn example(&self, vocabulary: &Vocabulary) -> String {
        let value = match (&self.takes, self.about.split('`').nth(1)) {
            (KeyType::Text, Some(quoted)) => format!("\"{quoted}\""),
            _ => self.takes.example(self.default, vocabulary),
        };
        format!("{} = {value}", self.name)
    }
}

impl KeyType {
    pub fn written(&self) -> String {
        self.example("", &Vocabulary::default())
    }

    fn example(&self, default: &str, vocabulary: &Vocabulary) -> String {
        let is_value = default.starts_with(|c: char| c.is_ascii_digit()) && !default.contains(' ');
        match self {
            KeyType::Text => "\"What happens, in a few words\"".to_owned(),
            KeyType::Flag => (default != "true").to_string(),
            KeyType::OnlyTrue => "true".to_owned(),
            KeyType::Count { .. } if is_value => default.to_owned(),
            KeyType::Count { min, .. } => (*min).max(3).to_string(),
            KeyType::Number => "0.5".to_owned(),
            KeyType::Ppm { .. } => "\"200ppm\"".to_owned(),
            KeyType::Rate => "\"5%\"".to_owned(),
            KeyType::Time { .. } if is_value && default != "0s" => format!("\"{default}\""),
            KeyType::Time { min, .. } if *min > Span::from_millis(500) => format!("\"{min}\""),
            KeyType::Time { .. } => "\"500ms\"".to_owned(),
            KeyType::Distribution { .. } if default.starts_with('{') => default.to_owned(),
            KeyType::Distribution { .. } => "{ min = \"1s\", max = \"4s\" }".to_owned(),
            KeyType::SignedDistribution => "\"-2s\"".to_owned(),
            KeyType::DistributionPoint => "\"2s\"".to_owned(),
            KeyType::Word(WordKind::Target) if ["stores", "servers", "leader"].contains(&default) => {
                format!("\"{default}\"")
            }
            KeyType::Word(noun) => format!("\"{}\"", noun.example(vocabulary)),
            KeyType::Words(WordKind::Name) => "[\"orders\", \"stock\"]".to_owned(),
            KeyType::Words(noun) => format!("[\"{}\"]", noun.example(vocabulary)),
            KeyType::WordsByVariant => {
                format!("{{ NAME = [\"{}\"] }}", WordKind::Property.example(vocabulary))
            }
            KeyType::Lock => format!("\"{}\"", WordKind::Lock.example(vocabulary)),
            KeyType::Files => "\"gc.log\"".to_owned(),
            KeyType::Least(HazardUnit::Time) => "\"5s\"".to_owned(),
            KeyType::Least(HazardUnit::Ppm) => "\"200ppm\"".to_owned(),
            KeyType::Least(HazardUnit::Whole) => "\"hold\"".to_owned(),
            KeyType::Settings => "{ ttl = \"2s\" }".to_owned(),
            KeyType::Table(table) | KeyType::TableByName(table) | KeyType::Tables(table) => {
                table.example(vocabulary)
            }
        }
    }
}

impl WordKind {
    fn example(self, vocabulary: &Vocabulary) -> &'static str {
        let known = self.words(vocabulary).unwrap_or_default();
        match self {
            WordKind::Name => "orders",
            WordKind::Target => "holder",
            WordKind::Server => "node-1",
            WordKind::Client | WordKind::Process => "c1",
            WordKind::Owner | WordKind::CancelTarget => "c1.1",
            WordKind::Run => "pause-past-lease@17",
            // Skip no-op values such as `none`, so that the example has an effect.
            WordKind::Lock
            | WordKind::Gate
            | WordKind::ProviderGate
            | WordKind::Commit
            | WordKind::Mistake
            | WordKind::Transport => known
                .iter()
                .copied()
                .find(|word| !matches!(*word, "none" | "stream" | "at-once"))
                .unwrap_or("NAME"),
            _ => known.first().copied().unwrap_or("NAME"),
        }
    }
}

impl TableSpec {
    /// An example of this table in inline TOML, with its required keys, or its first key if none is required.
    fn example(&self, vocabulary: &Vocabulary) -> String {
        let required: Vec<_> = self.keys.iter().filter(|key| key.is_required()).collect();
        let shown = if required.is_empty() { self.keys.iter().take(1).collect() } else { required };
        let shown: Vec<String> = shown.iter().map(|key| key.example(vocabulary)).collect();
        format!("{{ {} }}", shown.join(", "))
    }
}
