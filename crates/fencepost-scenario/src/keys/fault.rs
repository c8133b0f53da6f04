//! Defines the tables of faults: when they fire, what happens, and which target they hit.

use super::KeyType::{
    Distribution, Flag, OnlyTrue, Ppm, Rate, Settings, SignedDistribution, Table, Word, Words,
};
use super::{ABSENT, KeySpec, MAX_PPM, NTH, RANDOM_TIME, REQUIRED, TableSpec, WordKind, key};
use fencepost_model::{FaultKind, FaultScope, ParameterSpec, ParameterType, Span};

pub const FAULT: TableSpec = TableSpec {
    name: "[[fault]]",
    about: "One fault. It needs a time (`at`, `every`, `on` or `at-point`; not for `skew` and `message`) \
            and one kind of fault.",
    keys: &keys_of_fault(),
};

const COMMON: [KeySpec; 5] = [
    key("at", RANDOM_TIME, ABSENT, "once, at this time"),
    key("every", Distribution { min: Span(1) }, ABSENT, "again and again, after this interval"),
    key("on", Table(&ON), ABSENT, "once, when something happens"),
    key("at-point", Table(&AT_POINT), ABSENT, "once, at a moment between two steps"),
    key("only", Words(WordKind::Variant), "all", "the variants that get this fault"),
];
const SHAPE: KeySpec =
    key("shape", Word(WordKind::Shape), ABSENT, "in place of `from`: servers and clients form two sides");
const LOSE: KeySpec = key("lose", OnlyTrue, ABSENT, "a datagram is lost; a stream breaks at this message");
const DUPLICATE: KeySpec = key("duplicate", OnlyTrue, ABSENT, "it arrives twice; only for datagrams");

const KINDS: usize = FaultKind::ALL.len();

/// An array with a value for each kind of fault. Constants cannot use iterators.
macro_rules! for_each_kind {
    ($value_of:ident) => {{
        let mut all = [$value_of(FaultKind::ALL[0].0); KINDS];
        let mut index = 1;
        while index < KINDS {
            all[index] = $value_of(FaultKind::ALL[index].0);
            index += 1;
        }
        all
    }};
}

const PARAMETERS: &[KeyList] = &for_each_kind!(parameters_of);
const TABLES: &[TableSpec] = &for_each_kind!(table_of);

/// The keys of one kind of fault are the first `count` of `keys`.
#[derive(Clone, Copy)]
struct KeyList {
    keys: [KeySpec; 8],
    count: usize,
}

impl KeyList {
    const fn with(mut self, key: KeySpec) -> KeyList {
        self.keys[self.count] = key;
        self.count += 1;
        self
    }
}

const fn keys_of_fault() -> [KeySpec; COMMON.len() + KINDS] {
    let mut all = [SHAPE; COMMON.len() + KINDS];
    let (common, kinds) = all.split_at_mut(COMMON.len());
    common.copy_from_slice(&COMMON);
    kinds.copy_from_slice(&for_each_kind!(key_of_kind));
    all
}

const fn key_of_kind(kind: FaultKind) -> KeySpec {
    key(kind.word(), Table(&TABLES[kind as usize]), ABSENT, kind.facts().summary)
}

const fn table_of(kind: FaultKind) -> TableSpec {
    let KeyList { keys, count } = &PARAMETERS[kind as usize];
    TableSpec { name: kind.table_name(), about: kind.meaning(), keys: keys.split_at(*count).0 }
}

const fn parameters_of(kind: FaultKind) -> KeyList {
    let mut list = KeyList { keys: [SHAPE; 8], count: 0 };
    let mut rest = kind.parameters();
    while let [(takes, spec), later @ ..] = rest {
        list = list.with(key_of_parameter(kind, *takes, spec));
        list = match takes {
            ParameterType::Split => list.with(SHAPE),
            ParameterType::PacketFault => list.with(LOSE).with(DUPLICATE),
            _ => list,
        };
        rest = later;
    }
    list
}

const fn key_of_parameter(kind: FaultKind, takes: ParameterType, spec: &ParameterSpec) -> KeySpec {
    use ParameterType as P;
    let takes = match takes {
        P::Who if matches!(kind.facts().hits, FaultScope::Caller) => Word(WordKind::CancelTarget),
        P::Who | P::Split => Word(WordKind::Target),
        P::Time | P::OptionalTime | P::PacketFault => Distribution { min: spec.least },
        P::Offset => SignedDistribution,
        P::Ppm => Ppm { min: -MAX_PPM, max: MAX_PPM },
        P::Rate => Rate,
        P::Flag => Flag,
        P::Direction => Word(WordKind::Direction),
        P::MessageKind => Word(WordKind::MessageKind),
        P::Nth => NTH,
        P::ClientName => Word(WordKind::Client),
        P::Name => Word(WordKind::Name),
        P::Machines => Words(WordKind::Server),
        P::Overrides => Settings,
    };
    let default = if let Some(default) = spec.default { default } else { REQUIRED };
    key(spec.key, takes, default, spec.about)
}

/// The keys of `[[fault]]` that determine when it fires.
pub const TIMING_KEYS: &[&str] = &["at", "every", "on", "at-point"];
/// The keys of `[[fault]]` that determine what happens. They are also the words in `fired:<fault>`.
pub fn fault_kinds() -> Vec<&'static str> {
    FaultKind::ALL.iter().map(|(_, word, _)| *word).collect()
}

pub const ON: TableSpec = TableSpec {
    name: "on = { … }",
    about: "The event that triggers a fault.",
    keys: &[
        key("event", Word(WordKind::Event), REQUIRED, "the event"),
        key("owner", Word(WordKind::Owner), "any", "the owner that it concerns"),
        key("nth", NTH, "1", "which occurrence of it"),
        key("after", RANDOM_TIME, "0s", "the time after the event"),
    ],
};

pub const AT_POINT: TableSpec = TableSpec {
    name: "at-point = { … }",
    about: "A moment between two steps of a program.",
    keys: &[
        key("kind", Word(WordKind::Point), REQUIRED, "the kind of moment"),
        key("message", Word(WordKind::MessageKind), "any", "the message, for `send` and `deliver`"),
        key("who", Word(WordKind::Process), "any", "the process or owner"),
        key("nth", NTH, "1", "which of them"),
    ],
};
