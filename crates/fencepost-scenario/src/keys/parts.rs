//! Defines the tables of scenario files, except for those of faults.

use super::KeyType::{
    Count, DistributionPoint, Flag, Lock, Number, Ppm, Rate, Settings, Table, TableByName, Tables, Text,
    Word, Words, WordsByVariant,
};
use super::quantile::{P50, P75, P90, P95, P99, P999, P9999};
use super::{
    ABSENT, ANY_TIME, FAULT, MAX_PPM, POSITIVE_TIME, RANDOM_TIME, REQUIRED, TableSpec, WordKind, key,
};

/// The largest value of `crowds-up-to`.
pub const LARGEST_CROWD: u64 = 10_000;

pub const TOP: TableSpec = TableSpec {
    name: "the top of the file",
    about: "What the scenario is, and how long it lasts.",
    keys: &[
        key(
            "format",
            Count { min: 1, max: crate::SCENARIO_FORMAT as u64 },
            "1",
            "the version of the file format; with 3, every property must hold, also the newer ones",
        ),
        key("title", Text, REQUIRED, "what happens, in a few words"),
        key("about", Text, "empty", "what happens and why it matters, in a few sentences"),
        key("cure", Text, "empty", "what prevents the failure, in a few words"),
        key("seeds", Count { min: 1, max: 1_000_000_000 }, "100", "the number of runs of each variant"),
        key(
            "seeds-max",
            Count { min: 1, max: 1_000_000_000 },
            ABSENT,
            "the most runs of each variant, even if more are requested: for slow scenarios",
        ),
        key("length", POSITIVE_TIME, "60s", "how long owners start work and faults happen"),
        key("progress-bound", POSITIVE_TIME, "60s", "the time limit for progress, if the lock gives none"),
        key("lock", Lock, ABSENT, "the lock of every variant that names none"),
        key("settings", Settings, ABSENT, "settings for the file's `lock`, or else for all its `locks`"),
        key("locks", Words(WordKind::Lock), ABSENT, "one variant for each, named after the lock"),
        key(
            "lock-list",
            Word(WordKind::LockList),
            ABSENT,
            "the file of designs that several scenarios share, or a built-in list of locks",
        ),
        key("variant", TableByName(&VARIANT), ABSENT, "locks with their settings, defects and gate"),
        key("follows", Text, ABSENT, "`FILE/VARIANT`: run that variant of another file, as it is there now"),
        key(
            "within",
            Word(WordKind::DrawLimit),
            ABSENT,
            "keep random faults as small as every variant claims to tolerate, so that nothing may break",
        ),
        key(
            "drawn-as",
            Word(WordKind::Run),
            ABSENT,
            "use the random values of that run: for a file with a single run of a scenario",
        ),
        key("clients", Table(&CLIENTS), "defaults", "who contends"),
        key("network", Table(&NETWORK), "defaults", "the links"),
        key("disk", Table(&DISK), "defaults", "the disks of servers"),
        key("clock", Table(&CLOCK), "defaults", "how wrong the clocks are"),
        key("workload", Table(&WORKLOAD), "defaults", "what owners do"),
        key("budget", Table(&BUDGET), "defaults", "the limits of a run"),
        key("search", Table(&SEARCH), "defaults", "the search for margins"),
        key("fault", Tables(&FAULT), ABSENT, "what goes wrong"),
        key("expect", Table(&EXPECT), "every property holds", "the expected results"),
        key(
            "floor",
            Table(&FIGURE_FLOOR),
            ABSENT,
            "the outages, waits and throughput that every variant must keep",
        ),
    ],
};

pub const CLIENTS: TableSpec = TableSpec {
    name: "[clients]",
    about: "Client processes `c1`, `c2`, … , each on its own machine, with owners `c1.1`, `c1.2`, …",
    keys: &[
        key("count", Count { min: 1, max: 100_000 }, "5", "the number of client processes"),
        key(
            "names",
            Words(WordKind::Client),
            ABSENT,
            "instead of `count`: only these, such as `c1` and `c5`",
        ),
        key(
            "owners-per-client",
            Count { min: 1, max: 1_000 },
            "1",
            "the number of owners in each; at most 1000000 in total",
        ),
        key(
            "crowds-up-to",
            Count { min: 1, max: LARGEST_CROWD },
            ABSENT,
            "also measure each variant without faults, with 1, 5, 10, 30 and so on up to this many clients",
        ),
    ],
};

pub const NETWORK: TableSpec = TableSpec {
    name: "[network]",
    about: "The connections between machines. They are streams, like TCP; see `transport` of `[workload]`.",
    keys: &[
        key(
            "latency",
            RANDOM_TIME,
            "{ min = \"1ms\", mean = \"2ms\", max = \"20ms\" }",
            "the time that a message takes, one way",
        ),
        key(
            "retransmit",
            POSITIVE_TIME,
            "200ms",
            "the time until the first retransmission; further ones come after 2, 4, 8 times as long, and so on",
        ),
        key("give-up", POSITIVE_TIME, "15m", "how long a connection retransmits before it breaks"),
        key("links", Tables(&LINK), ABSENT, "the links that have another latency"),
    ],
};

pub const LINK: TableSpec = TableSpec {
    name: "[[network.links]]",
    about: "The way from one machine to another. The way back is another link.",
    keys: &[
        key("from", Word(WordKind::Name), REQUIRED, "the sender, such as `c1`, `node-2` or `resource`"),
        key("to", Word(WordKind::Name), REQUIRED, "the receiver"),
        key("latency", ANY_TIME, REQUIRED, "the time that each message takes"),
        key("since", ANY_TIME, ABSENT, "the time from which it has this latency, if not from the start"),
    ],
};

pub const DISK: TableSpec = TableSpec {
    name: "[disk]",
    about: "The disks of servers, where their settings make them sync.",
    keys: &[
        key(
            "sync",
            RANDOM_TIME,
            "{ min = \"200us\", mean = \"1ms\", max = \"20ms\" }",
            "how long a sync takes",
        ),
        key("machines", Tables(&MACHINE_DISK), ABSENT, "the machines whose disks have another speed"),
    ],
};

pub const MACHINE_DISK: TableSpec = TableSpec {
    name: "[[disk.machines]]",
    about: "The disk of one machine.",
    keys: &[
        key("name", Word(WordKind::Name), REQUIRED, "the machine, such as `node-3`"),
        key("sync", ANY_TIME, REQUIRED, "the time that each sync takes"),
        key("since", ANY_TIME, ABSENT, "the time from which it has this speed, if not from the start"),
    ],
};

pub const CLOCK: TableSpec = TableSpec {
    name: "[clock]",
    about: "How wrong the clocks are. Every machine gets random values of its own.",
    keys: &[
        key("drift", Ppm { min: 0, max: MAX_PPM }, "0ppm", "how much faster or slower a clock may run"),
        key("skew", ANY_TIME, "0s", "how far a wall clock may be ahead or behind"),
    ],
};

pub const WORKLOAD: TableSpec = TableSpec {
    name: "[workload]",
    about: "What owners do with the lock.",
    keys: &[
        key(
            "use",
            Word(WordKind::Workload),
            "the first of the catalogue",
            "what owners do while they hold the lock",
        ),
        key("lock", Word(WordKind::Name), "orders", "the name of the lock"),
        key("locks", Words(WordKind::Name), ABSENT, "several locks instead of one"),
        key("takes", Words(WordKind::Name), ABSENT, "several locks that an owner takes together"),
        key("ordered", Flag, "false", "whether owners take them in the order of the list"),
        key("readers", Rate, "0%", "how often an owner only reads, under the shared mode"),
        key("hold", RANDOM_TIME, "{ min = \"10ms\", max = \"100ms\" }", "how long a holder works"),
        key(
            "think",
            RANDOM_TIME,
            "{ min = \"0s\", max = \"200ms\" }",
            "how long an owner waits after each release",
        ),
        key(
            "per-owner",
            Count { min: 1, max: 1_000_000 },
            "as many as fit",
            "how often an owner tries to get the lock",
        ),
        key(
            "patience",
            ANY_TIME,
            "5s",
            "how long an acquire may wait; `0s` is a try-lock, which makes one attempt",
        ),
        key("resource-timeout", POSITIVE_TIME, "1s", "how long an owner waits for the resource"),
        key(
            "early-timer",
            Flag,
            "false",
            "whether `resource-timeout` starts before an operation is sent, so that a pause can use it up",
        ),
        key("obeys-deadline", Flag, "true", "whether an owner checks its deadline before it writes"),
        key("extend-every", POSITIVE_TIME, "never", "how often to extend the lease, if the lock can"),
        key("ask-status", Rate, "0%", "how often an owner asks for the status of the lock"),
        key("last-arrives", POSITIVE_TIME, "at once", "when the last client begins"),
        key("first-work-ends", POSITIVE_TIME, ABSENT, "no work ends sooner, so that other clients wait long"),
        key(
            "skip-idle",
            Flag,
            "false",
            "whether polls and heartbeats become rare while nothing else happens",
        ),
        key("transport", Word(WordKind::Transport), "stream", "how messages reach the resource"),
    ],
};

pub const SEARCH: TableSpec = TableSpec {
    name: "[search]",
    about: "The search behind `run --grid`, `margin` and `compare`. The scenario's random runs do not depend on it.",
    keys: &[
        key(
            "effort",
            Count { min: 1, max: crate::MOST_EFFORT },
            "1",
            "the runs that try to refute each answer, as a multiple of the default",
        ),
        key("seed", Count { min: 0, max: 1_000_000 }, "0", "chooses the random values of the search"),
        key(
            "measures",
            Word(WordKind::SecondFault),
            ABSENT,
            "measure only this kind of fault, while the file's partition keeps the holder from renewing",
        ),
    ],
};

pub const BUDGET: TableSpec = TableSpec {
    name: "[budget]",
    about: "The limits of a run. They are counted and not timed, so they are the same on every machine.",
    keys: &[
        key("steps", Count { min: 1, max: 1_000_000_000_000 }, "20000000", "steps of the simulator"),
        key(
            "bytes",
            Count { min: 1, max: 1_000_000_000_000 },
            "268435456",
            "bytes of messages that are on their way",
        ),
    ],
};

pub const VARIANT: TableSpec = TableSpec {
    name: "[variant.NAME]",
    about: "A lock to test. All variants of a scenario meet the same clients and kinds of faults.",
    keys: &[
        key(
            "lock",
            Lock,
            "the file's, or the lock called NAME",
            "the lock, or the preset of a library with its options",
        ),
        key("settings", Settings, "the lock's defaults", "its settings"),
        key("defects", Words(WordKind::Defect), "none", "bugs to switch on"),
        key("gate", Word(WordKind::Gate), "none", "what the resource checks"),
        key(
            "provider",
            Word(WordKind::ProviderGate),
            ABSENT,
            "what an outside provider checks; owners call it before they write",
        ),
        key("commit", Word(WordKind::Commit), "at-once", "when an owner commits its writes"),
        key("workload", Table(&WORKLOAD), ABSENT, "keys of `[workload]` that differ here"),
        key("length", POSITIVE_TIME, "the file's", "the length of its runs"),
        key(
            "fault",
            Tables(&FAULT),
            "the file's",
            "the file's faults in their order, with other times and sizes",
        ),
        key("floor", Table(&FIGURE_FLOOR), "the file's", "keys of `[floor]` that differ here"),
    ],
};

/// The keys of a variant that describe its lock, and not its runs.
pub(crate) const DESIGN: TableSpec = TableSpec {
    name: "a design",
    about: "A lock with its settings and checks.",
    keys: VARIANT.keys.split_at(6).0,
};

pub const FIGURE_FLOOR: TableSpec = TableSpec {
    name: "[floor]",
    about: "What makes the lock useful. A run that falls short of it fails the scenario.",
    keys: &[
        key(
            "outage",
            ANY_TIME,
            ABSENT,
            "the longest time in which a healthy client asks, and nobody gets the lock",
        ),
        key(
            "wait",
            ANY_TIME,
            ABSENT,
            "the longest time that a client spends in acquires until it gets the lock",
        ),
        key(
            "jobs-per-second",
            Number,
            ABSENT,
            "the fewest jobs that all clients together finish in a second, on average; 0 allows that none finishes",
        ),
    ],
};

pub const EXPECT: TableSpec = TableSpec {
    name: "[expect]",
    about: "The expected results. Every other violation is unexpected.",
    keys: &[
        key(
            "always",
            Words(WordKind::Property),
            "none",
            "properties to check beyond the usual ones, which have to hold whether they are listed or not",
        ),
        key(
            "sometimes",
            Words(WordKind::SometimesEvent),
            "none",
            "must happen at least once for each variant",
        ),
        key(
            "promised",
            Words(WordKind::Property),
            "none",
            "count as the lock's promises here, even if it states none or has a planted bug",
        ),
        key("broken", WordsByVariant, "none", "must break in at least one run"),
        key("may-break", WordsByVariant, "none", "may break"),
        key(
            "known-bugs",
            Flag,
            "false",
            "whether a preset with a known bug of its library may break a promise",
        ),
        key("accept-margin", ANY_TIME, ABSENT, "with `--grid --against`, a margin may shrink down to this"),
    ],
};

/// A distribution of times.
pub const DISTRIBUTION: TableSpec = TableSpec {
    name: "a distribution",
    about: "A time may be fixed (`\"2s\"`) or random. With `{ min, max }`, all values between the two are \
            equally likely. With `mean`, most values are near it. Quantiles, as in `{ p50, p99, max }`, \
            are met exactly, and between two of them all values are equally likely.",
    keys: &[
        key("min", DistributionPoint, "0s with quantiles, otherwise required", "the smallest value"),
        key("max", DistributionPoint, REQUIRED, "the largest value"),
        key("mean", DistributionPoint, ABSENT, "the mean; not with quantiles"),
        P50,
        P75,
        P90,
        P95,
        P99,
        P999,
        P9999,
    ],
};
