//! Defines the tables of faults: when they fire, what happens, and which target they hit.

use super::KeyType::{Distribution, Flag, OnlyTrue, Ppm, Rate, SignedDistribution, Table, Word};
use super::{ABSENT, KeySpec, MAX_PPM, NTH, RANDOM_TIME, REQUIRED, TableSpec, WordKind, key};
use fencepost_model::Span;

const WHO: KeySpec = key("who", Word(WordKind::Target), REQUIRED, "the target");
const FROM: KeySpec = key(
    "from",
    Word(WordKind::Target),
    "everybody",
    "the machines that it cannot reach; a role means all of them",
);
const SHAPE: KeySpec =
    key("shape", Word(WordKind::Shape), ABSENT, "in place of `from`: servers and clients form two sides");
const HOLD: KeySpec = key("hold", RANDOM_TIME, REQUIRED, "the duration");
const RATE: KeySpec = key("rate", Rate, REQUIRED, "the share of messages");
const RESTART_AFTER: KeySpec =
    key("restart-after", RANDOM_TIME, "never; servers: after the last fault", "when it starts again");
const DIRECTION: KeySpec =
    key("direction", Word(WordKind::Direction), "both", "messages to the target, from the target, or both");

/// Defines the TOML key for one kind of fault, from its name, summary, description and parameter keys.
macro_rules! kind {
    ($name:literal, $summary:literal, $about:literal, $keys:expr) => {{
        const TABLE: TableSpec =
            TableSpec { name: concat!($name, " = { … }"), about: $about, keys: &$keys };
        key($name, Table(&TABLE), ABSENT, $summary)
    }};
}

pub const FAULT: TableSpec = TableSpec {
    name: "[[fault]]",
    about: "One fault. It needs a time (`at`, `every`, `on` or `at-point`; not for `skew` and `message`) \
            and one kind of fault.",
    keys: &[
        key("at", RANDOM_TIME, ABSENT, "once, at this time"),
        key("every", Distribution { min: Span(1) }, ABSENT, "again and again, after this interval"),
        key("on", Table(&ON), ABSENT, "once, when something happens"),
        key("at-point", Table(&AT_POINT), ABSENT, "once, at a moment between two steps"),
        kind!(
            "kill",
            "a process dies",
            "The process dies; peers see its connections close; the machine and its clocks go on.",
            [WHO, RESTART_AFTER]
        ),
        kind!(
            "restart",
            "a process dies and starts again at once",
            "The process dies and starts again at once.",
            [WHO]
        ),
        kind!(
            "power-cut",
            "a machine loses power",
            "The machine loses power: what was not synced is lost or torn, peers hear nothing, and its \
             monotonic clock starts again.",
            [WHO, RESTART_AFTER]
        ),
        kind!(
            "pause",
            "a process is paused; clocks go on",
            "The process does not run; clocks go on and messages wait.",
            [WHO, HOLD]
        ),
        kind!(
            "suspend",
            "a machine sleeps; its monotonic clock stands still",
            "The machine sleeps: nothing runs, its monotonic clock stands still, its wall clock goes on.",
            [WHO, HOLD]
        ),
        kind!(
            "hang",
            "one task of a holder stops; its process goes on",
            "The work of a holder stops, while renewals and other owners in its process go on. The fault waits \
             until the target holds a lock.",
            [
                WHO,
                HOLD,
                key("background", Flag, "false", "the lock's own tasks hang instead, and the work goes on"),
            ]
        ),
        kind!(
            "partition",
            "machines cannot reach each other",
            "The target cannot be reached. Messages are retransmitted afterwards.",
            [WHO, FROM, SHAPE, DIRECTION, HOLD]
        ),
        kind!(
            "flap",
            "a partition comes and goes",
            "The same links are cut and restored in turns.",
            [
                WHO,
                FROM,
                SHAPE,
                DIRECTION,
                key("turn", Distribution { min: Span::from_millis(1) }, REQUIRED, "how long each turn lasts"),
                HOLD
            ]
        ),
        kind!(
            "delay",
            "messages take longer",
            "Messages of the target take longer.",
            [WHO, key("by", RANDOM_TIME, REQUIRED, "the delay"), DIRECTION, HOLD]
        ),
        kind!(
            "loss",
            "datagrams get lost",
            "Datagrams of the target get lost. For a workload with `transport = \"datagram\"`, and for \
             servers that speak by datagrams.",
            [WHO, RATE, DIRECTION, HOLD]
        ),
        kind!(
            "duplicate",
            "datagrams arrive twice",
            "Datagrams of the target arrive twice. For a workload with `transport = \"datagram\"`, and for \
             servers that speak by datagrams.",
            [WHO, RATE, DIRECTION, HOLD]
        ),
        kind!(
            "reorder",
            "datagrams overtake each other",
            "Datagrams of the target are delayed by different times, so they overtake each other. For a \
             workload with `transport = \"datagram\"`, and for servers that speak by datagrams.",
            [WHO, key("by", RANDOM_TIME, REQUIRED, "the longest delay"), DIRECTION, HOLD]
        ),
        kind!(
            "skew",
            "a wall clock is wrong from the beginning",
            "The wall clock is wrong from the beginning. This fault has no time.",
            [WHO, key("by", SignedDistribution, REQUIRED, "how far ahead; negative: behind")]
        ),
        kind!(
            "jump",
            "a wall clock is changed",
            "The wall clock is changed once.",
            [WHO, key("by", SignedDistribution, REQUIRED, "how far ahead; negative: back")]
        ),
        kind!(
            "drift",
            "a clock runs faster or slower",
            "The clocks of the machine run faster or slower.",
            [
                WHO,
                key(
                    "ppm",
                    Ppm { min: -MAX_PPM, max: MAX_PPM },
                    REQUIRED,
                    "how much faster, in parts per million"
                ),
                key("hold", RANDOM_TIME, "until all faults end", "the duration"),
            ]
        ),
        kind!(
            "stall",
            "a disk is slow or stuck",
            "The disk of a server is slow, or stuck.",
            [
                WHO,
                key(
                    "slower",
                    RANDOM_TIME,
                    "stuck",
                    "how much longer a sync takes; `stuck`: no sync ends before the fault does",
                ),
                HOLD,
            ]
        ),
        kind!(
            "disk-error",
            "writes and syncs of files fail",
            "Writes and syncs of a server's files fail. For services on tokio and real systems.",
            [WHO, HOLD]
        ),
        kind!(
            "corrupt",
            "a block of a file is damaged",
            "The server loses power, and a block of one of its files is damaged.",
            [WHO, RESTART_AFTER]
        ),
        kind!(
            "wipe",
            "a disk is replaced by an empty one",
            "The server loses power, and starts again with an empty disk.",
            [WHO, RESTART_AFTER]
        ),
        kind!(
            "evict",
            "a store is short of memory",
            "A store is short of memory and evicts something, if its settings let it.",
            [WHO]
        ),
        kind!(
            "cancel",
            "a caller gives up its acquire",
            "The caller gives up its acquire. If there is none, the fault waits for the next one.",
            [key("who", Word(WordKind::CancelTarget), REQUIRED, "the caller; `client` chooses a random one")]
        ),
        kind!(
            "message",
            "one chosen message is late, lost or duplicated",
            "One chosen message, with exactly one of `delay`, `lose` and `duplicate`. This fault has no time.",
            [
                key("kind", Word(WordKind::MessageKind), REQUIRED, "which kind"),
                key("nth", NTH, "1", "which message of that kind"),
                key("client", Word(WordKind::Client), "any", "the client that sends or receives it"),
                key("delay", RANDOM_TIME, ABSENT, "the additional delay"),
                key("lose", OnlyTrue, ABSENT, "a datagram is lost; a stream breaks at this message"),
                key("duplicate", OnlyTrue, ABSENT, "it arrives twice; only for datagrams"),
            ]
        ),
    ],
};

/// The keys of `[[fault]]` that determine when it fires.
pub const TIMING_KEYS: &[&str] = &["at", "every", "on", "at-point"];
/// The keys of `[[fault]]` that determine what happens. They are also the words in `fired:<fault>`.
pub fn fault_kinds() -> Vec<&'static str> {
    FAULT.keys.iter().map(|key| key.name).filter(|name| !TIMING_KEYS.contains(name)).collect()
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
