//! The names by which people know their locks.

/// Each shipped lock or preset with its other names.
const USUAL_NAMES: &[(&str, &[&str])] = &[
    ("redis", &["valkey", "setnx"]),
    ("redis-py", &["valkey-py"]),
    ("redis-failover", &["redis-sentinel", "sentinel"]),
    ("redisson-rlock", &["redisson", "rlock"]),
    ("pg-advisory-lock", &["postgresql", "postgres", "pg", "postgresql-advisory", "advisory-lock"]),
    ("mysql-get-lock", &["mysql", "mariadb", "get-lock"]),
    ("sql-for-update", &["select-for-update"]),
    ("client-go", &["k8s", "leader-election", "leaderelection"]),
    ("curator-mutex", &["curator", "apache-curator", "interprocessmutex"]),
    ("curator-leader-latch", &["leaderlatch"]),
    ("zookeeper", &["zk"]),
    ("spring-jdbc", &["jdbclockregistry"]),
    ("yoyo-migrations", &["yoyo"]),
    ("filelock", &["flock"]),
];

/// Our name for a lock or a preset, such as `redisson-rlock` for `Redisson`.
pub(crate) fn model_name(typed: &str) -> String {
    let typed = in_lower_case(typed);
    let known = USUAL_NAMES.iter().find(|(_, others)| others.contains(&typed.as_str()));
    known.map_or(typed, |(own, _)| (*own).to_owned())
}

/// A name in the spelling of our own: small letters and hyphens.
pub(crate) fn in_lower_case(typed: &str) -> String {
    typed.to_lowercase().replace([' ', '_'], "-")
}

/// Stores and libraries that have no model, each with the nearest one and how it differs.
const WITHOUT_MODEL: &[(&[&str], &str)] = &[
    (
        &["mongodb", "mongo"],
        "the nearest is `sql-lease`, a record with an owner and an expiry. Unlike it, a write without the write concern \
         `majority` can be lost in a failover (`--servers 2`), and a TTL index deletes only once a minute",
    ),
    (
        &["s3", "gcs", "azure-blob", "object-store"],
        "the nearest is `sql-lease --set clock=client`, a conditional write whose expiry the clients judge. An object \
         store is slower (`--latency`). Azure's blob leases expire at the server, as in plain `sql-lease`",
    ),
    (
        &["sqlserver", "sql-server", "mssql", "sp-getapplock"],
        "the nearest is `postgresql`, because `sp_getapplock` also belongs to a session or a transaction. SQL Server \
         notices a dead client much sooner, and the printed code does not fit it",
    ),
    (
        &["pg-advisory-xact-lock", "with-advisory-lock"],
        "take `postgresql`. A lock that ends with the transaction of your writes is its row `+ in transaction`",
    ),
    (
        &["dsync", "minio"],
        "the nearest is `redlock`, a majority of servers that keep their votes in memory. `quorum` is not the same: its \
         servers sync each vote to disk, and agree on one order",
    ),
    (
        &["laravel", "withoutoverlapping", "ononeserver"],
        "the nearest is `redis`. `WithoutOverlapping` never expires unless you call `expireAfter`: add \
         `--set expiry=false`. `onOneServer` keeps a key for each tick, and never releases it",
    ),
];

/// The nearest model for a name from [`own_name`](crate::own_name); `None` unless it is known to have none of its own.
pub fn nearest_model(name: &str) -> Option<&'static str> {
    WITHOUT_MODEL.iter().find(|(names, _)| names.contains(&name)).map(|(_, help)| *help)
}

/// The other names of the locks and presets.
pub(crate) fn of_models() -> impl Iterator<Item = &'static str> {
    USUAL_NAMES.iter().flat_map(|(_, others)| others.iter()).copied()
}

pub fn other_names() -> impl Iterator<Item = &'static str> {
    of_models().chain(WITHOUT_MODEL.iter().flat_map(|(names, _)| names.iter()).copied())
}
