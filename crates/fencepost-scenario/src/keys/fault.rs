//! Defines the tables of faults: when they fire, what happens, and which target they hit.

use super::KeyType::{Distribution, Flag, OnlyTrue, Ppm, Rate, SignedDistribution, Table, Word};
use super::{ABSENT, KeySpec, MOST_PPM, NTH, RANDOM_TIME, REQUIRED, TableSpec, WordKind, key};
use fencepost_model::Span;

const WHO: KeySpec = key("who", Word(WordKind::Target), REQUIRED, "the target");
const HOLD: KeySpec = key("hold", RANDOM_TIME, REQUIRED, "the duration");
const RATE: KeySpec = key("rate", Rate, REQUIRED, "the share of messages");
const RESTART_AFTER: KeySpec =
    key("restart-after", RANDOM_TIME, "never; servers: after the last fault", "when it starts again");
const DIRECTION: KeySpec =
    key("direction", Word(WordKind::Direction), "both", "messages to the target, from the target, or both");

pub const FAULT: TableSpec = TableSpec {
    name: "[[fault]]",
    about: "One fault. It needs a time (`at`, `every`, `on` or `at-point`; not for `skew` and `message`) \
            and one kind of fault.",
    keys: &[
        key("at", RANDOM_TIME, ABSENT, "once, at this time"),
        key("every", Distribution { min: Span(1) }, ABSENT, "again and again, after this interval"),
        key("on", Table(&ON), ABSENT, "once, when something happens"),
        key("at-point", Table(&AT_POINT), ABSENT, "once, at a moment between two steps"),
        key("kill", Table(&KILL), ABSENT, "a process dies"),
        key("restart", Table(&RESTART), ABSENT, "a process dies and starts again at once"),
        key("power-cut", Table(&POWER_CUT), ABSENT, "a machine loses power"),
        key("pause", Table(&PAUSE), ABSENT, "a process is paused; clocks go on"),
        key("suspend", Table(&SUSPEND), ABSENT, "a machine sleeps; its monotonic clock stands still"),
        key("hang", Table(&HANG), ABSENT, "one task of a holder stops; its process goes on"),
        key("partition", Table(&PARTITION), ABSENT, "machines cannot reach each other"),
        key("delay", Table(&DELAY), ABSENT, "messages take longer"),
        key("loss", Table(&LOSS), ABSENT, "datagrams get lost"),
        key("duplicate", Table(&DUPLICATE), ABSENT, "datagrams arrive twice"),
        key("reorder", Table(&REORDER), ABSENT, "datagrams overtake each other"),
        key("skew", Table(&SKEW), ABSENT, "a wall clock is wrong from the beginning"),
        key("jump", Table(&JUMP), ABSENT, "a wall clock is changed"),
        key("drift", Table(&DRIFT), ABSENT, "a clock runs faster or slower"),
        key("stall", Table(&STALL), ABSENT, "a disk is slow or stuck"),
        key("evict", Table(&EVICT), ABSENT, "a store is short of memory"),
        key("cancel", Table(&CANCEL), ABSENT, "a caller gives up its acquire"),
        key("message", Table(&MESSAGE), ABSENT, "one chosen message is late, lost or duplicated"),
    ],
};

/// The keys of `[[fault]]` that determine when it fires.
pub const PLACINGS: &[&str] = &["at", "every", "on", "at-point"];
/// The keys of `[[fault]]` that determine what happens. They are also the words in `fired:<fault>`.
pub fn fault_kinds() -> Vec<&'static str> {
    FAULT.keys.iter().map(|key| key.name).filter(|name| !PLACINGS.contains(name)).collect()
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

pub const KILL: TableSpec = TableSpec {
    name: "kill = { … }",
    about: "The process dies; peers see its connections close; the machine and its clocks go on.",
    keys: &[WHO, RESTART_AFTER],
};

pub const RESTART: TableSpec =
    TableSpec {
        name: "restart = { … }", about: "The process dies and starts again at once.", keys: &[WHO]
    };

pub const POWER_CUT: TableSpec = TableSpec {
    name: "power-cut = { … }",
    about: "The machine loses power: what was not synced is lost or torn, peers hear nothing, and its \
            monotonic clock starts again.",
    keys: &[WHO, RESTART_AFTER],
};

pub const PAUSE: TableSpec = TableSpec {
    name: "pause = { … }",
    about: "The process does not run; clocks go on and messages wait.",
    keys: &[WHO, HOLD],
};

pub const SUSPEND: TableSpec = TableSpec {
    name: "suspend = { … }",
    about: "The machine sleeps: nothing runs, its monotonic clock stands still, its wall clock goes on.",
    keys: &[WHO, HOLD],
};

pub const HANG: TableSpec = TableSpec {
    name: "hang = { … }",
    about: "The work of a holder stops, while renewals and other owners in its process go on. The fault waits \
            until the target holds a lock.",
    keys: &[
        WHO,
        HOLD,
        key("background", Flag, "false", "the lock's own tasks hang instead, and the work goes on"),
    ],
};

pub const PARTITION: TableSpec = TableSpec {
    name: "partition = { … }",
    about: "The target cannot be reached. Messages are retransmitted afterwards.",
    keys: &[
        WHO,
        key("from", Word(WordKind::Target), "everybody", "the machines that it cannot reach"),
        DIRECTION,
        HOLD,
    ],
};

pub const DELAY: TableSpec = TableSpec {
    name: "delay = { … }",
    about: "Messages of the target take longer.",
    keys: &[WHO, key("by", RANDOM_TIME, REQUIRED, "the delay"), DIRECTION, HOLD],
};

pub const LOSS: TableSpec = TableSpec {
    name: "loss = { … }",
    about: "Datagrams of the target get lost. For a workload with `transport = \"datagram\"`, and for \
            servers that speak by datagrams.",
    keys: &[WHO, RATE, DIRECTION, HOLD],
};

pub const DUPLICATE: TableSpec = TableSpec {
    name: "duplicate = { … }",
    about: "Datagrams of the target arrive twice. For a workload with `transport = \"datagram\"`, and for \
            servers that speak by datagrams.",
    keys: &[WHO, RATE, DIRECTION, HOLD],
};

pub const REORDER: TableSpec = TableSpec {
    name: "reorder = { … }",
    about: "Datagrams of the target are delayed by different times, so they overtake each other. For a \
            workload with `transport = \"datagram\"`, and for servers that speak by datagrams.",
    keys: &[WHO, key("by", RANDOM_TIME, REQUIRED, "the longest delay"), DIRECTION, HOLD],
};

pub const SKEW: TableSpec = TableSpec {
    name: "skew = { … }",
    about: "The wall clock is wrong from the beginning. This fault has no time.",
    keys: &[WHO, key("by", SignedDistribution, REQUIRED, "how far ahead; negative: behind")],
};

pub const JUMP: TableSpec = TableSpec {
    name: "jump = { … }",
    about: "The wall clock is changed once.",
    keys: &[WHO, key("by", SignedDistribution, REQUIRED, "how far ahead; negative: back")],
};

pub const DRIFT: TableSpec = TableSpec {
    name: "drift = { … }",
    about: "The clocks of the machine run faster or slower.",
    keys: &[
        WHO,
        key("ppm", Ppm { min: -MOST_PPM, max: MOST_PPM }, REQUIRED, "how much faster, in parts per million"),
        key("hold", RANDOM_TIME, "until all faults end", "the duration"),
    ],
};

pub const STALL: TableSpec = TableSpec {
    name: "stall = { … }",
    about: "The disk of a server is slow, or stuck.",
    keys: &[
        WHO,
        key(
            "slower",
            RANDOM_TIME,
            "stuck",
            "how much longer a sync takes; `stuck`: no sync ends before the fault does",
        ),
        HOLD,
    ],
};

pub const EVICT: TableSpec = TableSpec {
    name: "evict = { … }",
    about: "A store is short of memory and evicts something, if its settings let it.",
    keys: &[WHO],
};

pub const CANCEL: TableSpec = TableSpec {
    name: "cancel = { … }",
    about: "The caller gives up its acquire. If there is none, the fault waits for the next one.",
    keys: &[key("who", Word(WordKind::CancelTarget), REQUIRED, "the caller; `client` chooses a random one")],
};

pub const MESSAGE: TableSpec = TableSpec {
    name: "message = { … }",
    about: "One chosen message, with exactly one of `delay`, `lose` and `duplicate`. This fault has no time.",
    keys: &[
        key("kind", Word(WordKind::MessageKind), REQUIRED, "which kind"),
        key("nth", NTH, "1", "which message of that kind"),
        key("client", Word(WordKind::Client), "any", "the client that sends or receives it"),
        key("delay", RANDOM_TIME, ABSENT, "the additional delay"),
        key("lose", OnlyTrue, ABSENT, "a datagram is lost; a stream breaks at this message"),
        key("duplicate", OnlyTrue, ABSENT, "it arrives twice; only for datagrams"),
    ],
};
