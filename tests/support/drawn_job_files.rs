//! Generates job files that combine all presets, locks, deployments and
//! environments.

use std::fmt::Write;

/// Deterministic choices for one generated job file.
struct Chooser {
    /// Encodes this file's combination of options as one mixed-radix number. Each call of `in_turn` removes
    /// one digit and uses it to choose an option.
    combination: usize,
    state: u64,
}

/// The number of lock categories: one for each Redis preset, one for all consensus-based presets, and one for
/// the built-in locks.
const LOCK_CATEGORIES: usize = REDIS_PRESETS.len() + 2;

/// The number of combinations of lock, replicas, persistence, gate and provider.
const COMBINATIONS: usize =
    LOCK_CATEGORIES * REPLICAS.len() * PERSISTENCE.len() * GATES.len() * PROVIDERS.len();

impl Chooser {
    fn of(file: u64) -> Chooser {
        // Step through the option combinations with a prime stride, so that even the first few files differ
        // widely.
        Chooser { combination: (file as usize * 1_039) % COMBINATIONS, state: file }
    }

    /// Chooses one of `count` alternatives for the next option. The choices are enumerated, not random, so
    /// all combinations occur equally often across the generated files.
    fn in_turn(&mut self, count: usize) -> usize {
        let choice = self.combination % count;
        self.combination /= count;
        choice
    }

    fn below(&mut self, bound: usize) -> usize {
        // Advance the SplitMix64 random number generator by one step.
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.state;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((mixed ^ (mixed >> 31)) % bound as u64) as usize
    }

    fn one<'a>(&mut self, all: &[&'a str]) -> &'a str {
        all[self.below(all.len())]
    }
}

const REPLICAS: [&str; 4] = ["", "replicas = 0", "replicas = 1", "replicas = 2, promotion = 'managed'"];
const PERSISTENCE: [&str; 4] =
    ["", "persistence = 'none'", "persistence = 'aof-everysec'", "persistence = 'aof-always'"];
const GATES: [&str; 5] =
    ["", "gate = 'once-per-key'", "gate = 'if-version'", "gate = 'token-seq'", "gate = 'token'"];
const PROVIDERS: [&str; 3] = ["", "provider = 'none'", "provider = 'once-per-key'"];

const MEMBERS: [&str; 4] = ["", "members = 1", "members = 3", "members = 5"];

/// A preset, and the choices for each of its relevant options. An empty string keeps the default.
type PresetChoices = (&'static str, &'static [&'static [&'static str]]);

const REDIS_PRESETS: &[PresetChoices] = &[
    (
        "preset = 'redisson-rlock'",
        &[
            &["", "lockWatchdogTimeout = '10s'", "lockWatchdogTimeout = '60s'", "leaseTime = '8s'"],
            &["", "version = '3.17.7'", "version = '3.45.1'"],
            &["", "retryAttempts = 0", "timeout = '500ms'"],
            &["", "checkLockSyncedSlaves = false"],
        ],
    ),
    (
        "preset = 'python-redis-lock'",
        &[
            &[
                "",
                "expire = '9s'",
                "expire = '30s'",
                "expire = '9s', auto_renewal = true",
                "expire = '60s', auto_renewal = true",
            ],
            &["", "version = '5'", "version = '6'"],
            &["", "retries = 0", "retries = 2", "socket_timeout = '1s'"],
        ],
    ),
    (
        "preset = 'redis-py'",
        &[
            &["", "timeout = '5s'", "timeout = '30s'", "timeout = '1h'"],
            &["", "version = '5'", "version = '7'"],
            &["", "sleep = '1s'"],
        ],
    ),
    (
        "preset = 'redsync'",
        &[
            &["", "WithExpiry = '30s'", "WithExpiry = '2s'"],
            &["", "servers = 3", "servers = 5"],
            &["", "WithRetryDelay = '500ms'"],
        ],
    ),
    (
        "preset = 'node-redlock'",
        &[
            &[
                "",
                "duration = '30s'",
                "using = true",
                "version = '4'",
                "duration = '20s', using = true, automaticExtensionThreshold = '4s'",
            ],
            &["", "", "servers = 3"],
            &["", "commandTimeout = '300ms'"],
            &["", "retryCount = 0", "retryDelay = '500ms'"],
        ],
    ),
];

const CONSENSUS_PRESETS: &[PresetChoices] = &[
    (
        "preset = 'etcd-mutex'",
        &[
            &["", "WithTTL = '5s'", "WithTTL = '15s'"],
            &["", "watches-done = true"],
            &["", "DialKeepAliveTime = '2s', DialKeepAliveTimeout = '1s'"],
            &["", "election-timeout = '3s'"],
            &MEMBERS,
        ],
    ),
    (
        "preset = 'curator-mutex'",
        &[
            &["", "sessionTimeoutMs = '6s'", "sessionTimeoutMs = '15s'"],
            &["", "stops-at = 'LOST'", "stops-at = 'SUSPENDED'"],
            &["", "syncLimit = 2", "connectionTimeoutMs = '3s'"],
            &MEMBERS,
        ],
    ),
    (
        "preset = 'consul-lock'",
        &[
            &["", "SessionTTL = '10s'", "SessionTTL = '30s'"],
            &["", "LockDelay = '1s'", "LockDelay = '45s'"],
            &["", "watches-channel = true"],
            &[
                "",
                "MonitorRetries = 3",
                "agent-fails-too = false",
                "NodeChecks = false",
                "Behavior = 'delete'",
            ],
            &MEMBERS,
        ],
    ),
    (
        "preset = 'client-go'",
        &[
            &[
                "",
                "LeaseDuration = '11s'",
                "LeaseDuration = '30s', RenewDeadline = '15s'",
                "LeaseDuration = '137s', RenewDeadline = '107s', RetryPeriod = '26s'",
            ],
            &["", "ReleaseOnCancel = true"],
        ],
    ),
];

/// Complete `lock` entries for the built-in locks, and for presets whose options are not varied.
const OTHER_LOCKS: &[&str] = &[
    "lock = { preset = 'shedlock', lockAtMostFor = '30s', replication = 'none' }",
    "lock = { preset = 'spring-jdbc', replication = 'sync' }",
    "lock = { preset = 'pg-advisory-lock', pooler = 'none', replication = 'none' }",
    "lock = 'redis'\nsettings = { ttl = '10s' }",
    "lock = 'redis'\nsettings = { ttl = '10s', renew = '3s', persistence = 'aof-always' }",
    "lock = 'redis'\nsettings = { ttl = '5s', reserve = '500ms', fencing = true, persistence = 'none' }",
    "lock = 'redis-failover'\nsettings = { ttl = '10s', wait = 1 }",
    "lock = 'redlock'\nsettings = { ttl = '10s', persistence = 'aof-always' }",
    "lock = 'redlock'\nsettings = { ttl = '5s', nodes = 5 }",
    "lock = 'paxos'\nsettings = { ttl = '5s' }",
    "lock = 'raft'\nsettings = { ttl = '5s' }",
    "lock = 'redlock'\nsettings = { ttl = '5s', renew = '1s', persistence = 'aof-always' }",
    "lock = 'coordinator'",
    "lock = 'coordinator'\nsettings = { renew = '3s', loss-notice = false }",
    "lock = { preset = 'dynamodb-lock-client' }",
    "lock = { preset = 'dynamodb-lock-client', safeTimeWithoutHeartbeat = '15s' }",
    "lock = { preset = 'filelock', mount = 'local' }",
    "lock = { preset = 'filelock', mount = 'nfs' }",
    "lock = 'optimistic'",
    "lock = { preset = 'etcd-election' }",
    "lock = { preset = 'curator-leader-latch' }",
    "lock = { preset = 'go-lockfile', mount = 'local' }",
    "lock = { preset = 'yoyo-migrations', replication = 'none' }",
    "lock = { preset = 'quartz', replication = 'none' }",
    "lock = { preset = 'pymysqllock', replication = 'none' }",
];

/// Generates the job file with this number. Some options exclude each other, so the parser may
/// refuse it.
pub fn generate_file(number: u64) -> String {
    let mut chooser = Chooser::of(number);
    let nth = chooser.in_turn(LOCK_CATEGORIES);
    let deployment =
        [REPLICAS[chooser.in_turn(REPLICAS.len())], PERSISTENCE[chooser.in_turn(PERSISTENCE.len())]];
    let gate = GATES[chooser.in_turn(GATES.len())];
    let provider = PROVIDERS[chooser.in_turn(PROVIDERS.len())];
    let consensus_preset = &CONSENSUS_PRESETS[number as usize / LOCK_CATEGORIES % CONSENSUS_PRESETS.len()];
    let mut text = match REDIS_PRESETS.iter().chain([consensus_preset]).nth(nth) {
        Some((preset, options)) => {
            let drawn = options.iter().map(|values| chooser.one(values)).collect::<Vec<_>>();
            let is_redis = nth < REDIS_PRESETS.len();
            let deployment = deployment.into_iter().filter(|_| is_redis);
            let all = drawn.into_iter().chain(deployment).filter(|option| !option.is_empty());
            let lock = all.fold((*preset).to_owned(), |lock, option| format!("{lock}, {option}"));
            let tokens =
                if is_redis && gate.contains("token") { "settings = { fencing = true }\n" } else { "" };
            format!("lock = {{ {lock} }}\n{tokens}")
        }
        None => format!("{}\n", chooser.one(OTHER_LOCKS)),
    };
    let _ = writeln!(text, "{gate}\n{provider}");
    let lines: &[&[&str]] = &[
        &["", "", "obeys-deadline = true"],
        &["", "", "", "", "commit = 'before-release'", "commit = 'after-release'"],
        &["[environment]"],
        &["", "pause = { max = '200ms' }", "pause = { max = '4s' }", "pause = { max = '25s' }"],
        &[
            "",
            "unreachable = { max = '300ms' }",
            "unreachable = { max = '6s' }",
            "unreachable = { max = '45s' }",
        ],
        &["", "", "round-trip = { p50 = '1ms', max = '40ms' }"],
        &["", "clock = { step = '200ms', drift = '200ppm' }", "clock = { step = '12s' }"],
        &["", "failover = { detect = '5s', promote = '2s', lag = '100ms' }", "failover = { detect = '1s' }"],
        &[
            "",
            "holds = { max = '100ms' }",
            "holds = { max = '3s' }",
            "holds = { max = '20s' }",
            "holds = { max = '10m' }",
        ],
    ];
    for line in lines {
        let _ = writeln!(text, "{}", chooser.one(line));
    }
    text
}
