//! The names by which people know their locks.

use fencepost_scenario::Cure;

/// Each shipped lock or preset with its other names.
const USUAL_NAMES: &[(&str, &[&str])] = &[
    ("redis", &["valkey", "setnx"]),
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

/// Our name for what somebody has typed, such as `redisson-rlock-versioned` for `Redisson-versioned`.
pub fn own_name(typed: &str) -> String {
    let typed = typed.to_lowercase().replace([' ', '_'], "-");
    let (lock, cure) = Cure::split(&typed);
    let known = USUAL_NAMES.iter().find(|(_, others)| others.contains(&lock));
    format!("{}{}", known.map_or(lock, |(own, _)| own), cure.map_or("", Cure::suffix))
}
