//! Defines the tables of job files.

use fencepost_model::Span;
use fencepost_scenario::keys::KeyType::{
    Count, DistributionPoint, Files, Flag, Least, Lock, Ppm, Settings, Table, TableByName, Text, Time, Word,
    Words,
};
use fencepost_scenario::keys::quantile::{P50, P75, P90, P95, P99, P999, P9999};
use fencepost_scenario::keys::{
    ABSENT, ANY_TIME, FIGURE_FLOOR, HazardUnit, KeySpec, KeyType, LONGEST, MAX_PPM, REQUIRED, TableSpec,
    WordKind, key,
};

pub const TOP: TableSpec = TableSpec {
    name: "the top of the job file",
    about: "Your lock, and the headroom that it should have.",
    keys: &[
        key("format", Count { min: 1, max: crate::JOB_FORMAT as u64 }, "1", "the version of the file format"),
        key("title", Text, ABSENT, "the purpose of the lock, in a few words"),
        key("lock", Lock, "required without `variant`", LOCK_OR_PRESET),
        SETTINGS_OF_LOCK,
        GATE_OF_LOCK,
        PROVIDER_OF_LOCK,
        COMMIT_OF_LOCK,
        key(
            "workload",
            Word(WordKind::JobWorkload),
            "row",
            "what the job does: `row`, `repeatable`, `create`, `steps`, `call`, `tick`, `leader`, or any other workload",
        ),
        key(
            "mistake",
            Word(WordKind::Mistake),
            ABSENT,
            "a mistake in the use of the lock that your code makes",
        ),
        key(
            "obeys-deadline",
            Flag,
            "false",
            "whether your code checks before each write that its lock has not expired, and stops if it has",
        ),
        key(
            "headroom",
            ANY_TIME,
            ABSENT,
            "headroom that you want beyond the largest value that you have seen",
        ),
        key("environment", Table(&ENVIRONMENT), ABSENT, "figures from your production environment"),
        FLOOR_OF_LOCK,
        SCENARIOS_OF_LOCK,
        key("job", Table(&JOB), ABSENT, "the numbers that `compare` also takes as options"),
        key("variant", TableByName(&JOB_VARIANT), ABSENT, "several locks for `compare`, in place of `lock`"),
    ],
};

const LOCK_OR_PRESET: &str = "the lock, or the preset of a library with its options";
const SETTINGS_OF_LOCK: KeySpec = key("settings", Settings, "the lock's defaults", "settings of the lock");
const GATE_OF_LOCK: KeySpec = key(
    "gate",
    Word(WordKind::Gate),
    "none",
    "the check that the protected resource makes before it accepts a write",
);
const PROVIDER_OF_LOCK: KeySpec = key(
    "provider",
    Word(WordKind::ProviderGate),
    ABSENT,
    "the check of an outside provider, such as a payment service, that owners call before they write",
);
const COMMIT_OF_LOCK: KeySpec =
    key("commit", Word(WordKind::Commit), "at-once", "when an owner commits its writes");
const FLOOR_OF_LOCK: KeySpec =
    key("floor", Table(&FLOOR), ABSENT, "tolerances that a change of settings must not reduce");
const SCENARIOS_OF_LOCK: KeySpec = key(
    "scenario",
    TableByName(&IN_SCENARIO),
    ABSENT,
    "for `run`: the lock's floors and accepted violations in each scenario that lists this file",
);

pub const JOB_VARIANT: TableSpec = TableSpec {
    name: "a variant of a job",
    about: "One of several locks for the same job, under `[variant.NAME]`.",
    keys: &[
        key("lock", Lock, REQUIRED, LOCK_OR_PRESET),
        SETTINGS_OF_LOCK,
        GATE_OF_LOCK,
        PROVIDER_OF_LOCK,
        COMMIT_OF_LOCK,
        FLOOR_OF_LOCK,
        SCENARIOS_OF_LOCK,
    ],
};

pub const IN_SCENARIO: TableSpec = TableSpec {
    name: "a design in a scenario",
    about: "The results that `run` expects of this lock in one scenario, under `scenario.NAME`.",
    keys: &[
        key(
            "floor",
            Table(&FLOOR_IN_SCENARIO),
            "the scenario's",
            "keys of the scenario's `[floor]` that differ here",
        ),
        key("may-break", Words(WordKind::Property), "none", "further properties that may break"),
        key(
            "accept-margin",
            ANY_TIME,
            "the scenario's",
            "with `--grid --against`, a margin may shrink down to this",
        ),
    ],
};

pub const FLOOR_IN_SCENARIO: TableSpec = TableSpec { name: "its floors", ..FIGURE_FLOOR };

/// The range of a job's times, in a file and on the command line.
pub const JOB_TIMES: std::ops::RangeInclusive<Span> = Span::from_micros(10)..=Span::from_secs(24 * 3_600);
const JOB_TIME: KeyType = Time { min: *JOB_TIMES.start(), max: *JOB_TIMES.end() };

pub const JOB: TableSpec = TableSpec {
    name: "[job]",
    about: "The numbers of your job. They apply to every lock of the file.",
    keys: &[
        key("lease", JOB_TIME, "the lock's own", "length of the lease"),
        key("work", JOB_TIME, "the longest of `holds`, or 15 % of the lease", "longest work under the lock"),
        key(
            "renew",
            Time { min: Span::ZERO, max: *JOB_TIMES.end() },
            "the lock's own",
            "time between two renewals in the background; `0s` for none",
        ),
        key(
            "servers",
            Count { min: 1, max: 1_000 },
            "the lock's own",
            "number of servers, including replicas",
        ),
        key(
            "latency",
            JOB_TIME,
            "half of `round-trip`, or 20ms",
            "longest time that a message travels one way",
        ),
        key("write-timeout", JOB_TIME, "1s", "time after which a holder gives up a write to the data"),
    ],
};

pub const ENVIRONMENT: TableSpec = TableSpec {
    name: "[environment]",
    about: "What you know about your production environment. Everything is optional; the answer says what is missing.",
    keys: &[
        key(
            "pause",
            Table(&PAUSES),
            ABSENT,
            "how long a client is paused at a time, for example by garbage collection",
        ),
        key("unreachable", Table(&SAMPLE), ABSENT, "how long a client cannot reach the store"),
        key("round-trip", Table(&SAMPLE), ABSENT, "time for a request to the store and its answer"),
        key("clock", Table(&CLOCK_FIGURES), ABSENT, "errors of the clocks"),
        key("failover", Table(&FAILOVER), ABSENT, "how the store fails over to a replica"),
        key("holds", Table(&HOLDS), ABSENT, "how often the lock is taken, and for how long it is held"),
    ],
};

const MIN: KeySpec = key("min", DistributionPoint, "0s", "the smallest value seen");
const MAX: KeySpec = key("max", DistributionPoint, REQUIRED, "the largest value seen");
const OBSERVATION_PERIOD: KeyType = Time { min: Span::from_secs(1), max: LONGEST };
const OVER: KeySpec =
    key("over", OBSERVATION_PERIOD, ABSENT, "a note: the period in which they were measured");
const COUNT: KeySpec =
    key("count", Count { min: 1, max: 1_000_000_000_000 }, ABSENT, "a note: the number of values");

pub const SAMPLE: TableSpec = TableSpec {
    name: "a sample",
    about: "Measured times, as quantiles and the largest value.",
    keys: &[MIN, P50, P75, P90, P95, P99, P999, P9999, MAX, OVER, COUNT],
};

pub const PAUSES: TableSpec = TableSpec {
    name: "pause = { … }",
    about: "How long a client is paused: as quantiles, or from a garbage collection log or a list.",
    keys: &[
        key(
            "from",
            Files,
            ABSENT,
            "a log or a list of pauses, or its parts, relative to the job file; replaces the quantiles and `count`",
        ),
        key("unit", Text, "from the heading", "the unit of bare numbers in a list of pauses, such as `ms`"),
        key(
            "column",
            Text,
            "from the headings",
            "the heading of the column with the pauses, such as `duration`",
        ),
        MIN,
        P50,
        P75,
        P90,
        P95,
        P99,
        P999,
        P9999,
        key("max", DistributionPoint, "required without `from`", "the largest value seen"),
        OVER,
        COUNT,
    ],
};

pub const HOLDS: TableSpec = TableSpec {
    name: "holds = { … }",
    about: "How often the lock is taken in a day, and how long it is held.",
    keys: &[
        key(
            "per-day",
            Count { min: 1, max: 1_000_000_000 },
            ABSENT,
            "a note: how often the lock is taken in a day",
        ),
        MIN,
        P50,
        P75,
        P90,
        P95,
        P99,
        P999,
        P9999,
        MAX,
        OVER,
        COUNT,
    ],
};

pub const CLOCK_FIGURES: TableSpec = TableSpec {
    name: "clock = { … }",
    about: "The largest errors of the clocks, in either direction.",
    keys: &[
        key("step", ANY_TIME, ABSENT, "largest correction of a wall clock"),
        key("drift", Ppm { min: 0, max: MAX_PPM }, ABSENT, "largest deviation of a clock's speed"),
    ],
};

pub const FAILOVER: TableSpec = TableSpec {
    name: "failover = { … }",
    about: "How the store fails over to a replica.",
    keys: &[
        key("detect", ANY_TIME, ABSENT, "time until a dead primary is noticed"),
        key("promote", ANY_TIME, ABSENT, "time from then until a replica has taken over"),
        key("lag", ANY_TIME, ABSENT, "how far replicas lag behind the primary"),
        key(
            "per-year",
            Count { min: 0, max: 1_000_000 },
            ABSENT,
            "a note: the number of failovers in a year",
        ),
    ],
};

const TIME: KeyType = Least(HazardUnit::Time);
const WHOLE: KeyType = Least(HazardUnit::Whole);

pub const FLOOR: TableSpec = TableSpec {
    name: "[floor]",
    about: "What the lock has to tolerate at least. `hold` means that no amount may do harm.",
    keys: &[
        key("pause", TIME, ABSENT, "the longest pause of a holder or a server that must do no harm"),
        key(
            "unreachable",
            TIME,
            ABSENT,
            "the longest time without contact to the store that must do no harm",
        ),
        key(
            "keeps-lock",
            TIME,
            ABSENT,
            "the longest time without contact to the store in which a healthy holder must not lose its lock",
        ),
        key("failover", WHOLE, ABSENT, "a failover of the store must do no harm at any time"),
        key("clock-step", TIME, ABSENT, "the largest correction of a wall clock that must do no harm"),
        key(
            "drift",
            Least(HazardUnit::Ppm),
            ABSENT,
            "the largest difference in clock speed that must do no harm",
        ),
        key("lost-reply", WHOLE, ABSENT, "the loss of any reply must do no harm"),
        key(
            "death",
            TIME,
            ABSENT,
            "the longest time until a dead holder's lock is free again; `hold` means that it has to become free at all",
        ),
        key("data", Table(&MARGINS), ABSENT, "for `compare`: the faults that must not damage the data"),
        key(
            "two-holders",
            Table(&MARGINS),
            ABSENT,
            "for `compare`: the faults that must not let two clients hold the lock",
        ),
        key(
            "outage",
            ANY_TIME,
            ABSENT,
            "for `compare`: the longest outage: a healthy client asks, and nobody gets the lock",
        ),
    ],
};

pub const MARGINS: TableSpec = TableSpec {
    name: "margins",
    about: "The largest fault in each column of `compare` that must do no harm. `safe` means any size, and `0s` accepts the harm.",
    keys: &[
        key("crash", TIME, ABSENT, "the time for which a holder or a server is down"),
        key(
            "partition",
            TIME,
            ABSENT,
            "the time for which clients and the lock's servers are cut off from each other",
        ),
        key("late-write", TIME, ABSENT, "the time for which a holder is cut off from the data too"),
        key("clock-skew", TIME, ABSENT, "the error of a clock"),
        key("pause", TIME, ABSENT, "the time for which a holder or a server stops"),
        key("eviction", TIME, ABSENT, "an evicted key, which has no size"),
        key("other-faults", TIME, ABSENT, "a failover while replication lags"),
        key(
            "pause-in-a-partition",
            TIME,
            ABSENT,
            "the time for which a holder stops while it is cut off from the servers",
        ),
        key(
            "jump-in-a-partition",
            TIME,
            ABSENT,
            "the jump of a clock while a holder is cut off from the servers",
        ),
    ],
};

/// All tables of job files, in the order in which the documentation explains them.
pub const TABLES: &[TableSpec] = &[
    TOP,
    ENVIRONMENT,
    PAUSES,
    SAMPLE,
    CLOCK_FIGURES,
    FAILOVER,
    HOLDS,
    FLOOR,
    MARGINS,
    JOB,
    JOB_VARIANT,
    IN_SCENARIO,
    FLOOR_IN_SCENARIO,
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_floor_has_every_hazard() {
        let mut words: Vec<&str> = fencepost_model::Hazard::ALL.iter().map(|(_, word, _)| *word).collect();
        words.extend(["data", "two-holders", "outage"]);
        assert_eq!(FLOOR.names(), words);
    }

    #[test]
    fn every_table_that_a_key_takes_is_listed() {
        assert_eq!(fencepost_scenario::keys::unlisted_table(TABLES), None);
    }
}
