//! The locks that the audit draws, as tables of a scenario file.

use super::setting::{Network, Renewal, Setting, time};

pub const ROWS: [&str; 9] = [
    "redis",
    "redis-fenced",
    "redis-failover",
    "redis-failover-fenced",
    "redlock",
    "quorum",
    "quorum-fenced",
    "raft",
    "raft-fenced",
];

/// Each preset with the options that set its lease and its servers.
pub const PRESETS: [(&str, &str); 20] = [
    ("redis-py", "timeout = LEASE"),
    ("python-redis-lock", "expire = LEASE, auto_renewal = RENEWS"),
    ("redisson-rlock", "lockWatchdogTimeout = LEASE"),
    ("redsync", "WithExpiry = LEASE, servers = SERVERS"),
    ("node-redlock", "duration = LEASE, servers = SERVERS, using = RENEWS"),
    ("etcd-mutex", "WithTTL = LEASE"),
    ("etcd-election", "WithTTL = LEASE"),
    ("curator-mutex", "sessionTimeoutMs = LEASE, tickTime = TENTH"),
    ("curator-leader-latch", "sessionTimeoutMs = LEASE, tickTime = TENTH"),
    ("consul-lock", "SessionTTL = LEASE"),
    ("dynamodb-lock-client", "leaseDuration = LEASE, heartbeatPeriod = TENTH"),
    ("client-go", "LeaseDuration = LEASE, RenewDeadline = HALF, RetryPeriod = TENTH"),
    ("shedlock", "lockAtMostFor = LEASE"),
    ("spring-jdbc", "timeToLive = LEASE"),
    ("filelock", "mount = 'nfs'"),
    ("go-lockfile", "mount = 'local'"),
    ("yoyo-migrations", "replication = 'none'"),
    ("quartz", "replication = 'none'"),
    ("pg-advisory-lock", "replication = 'none'"),
    ("pymysqllock", "replication = 'none'"),
];

impl Setting {
    pub fn is_preset(&self) -> bool {
        !ROWS.contains(&self.lock)
    }

    /// The lock's name without `-fenced`.
    pub fn family(&self) -> &'static str {
        self.lock.trim_end_matches("-fenced")
    }

    pub fn gate(&self) -> &'static str {
        match self.checks_versions {
            _ if self.lock != self.family() => "token",
            true => "if-version",
            false => "none",
        }
    }

    /// The longest time in which a waiting client of a row does not ask.
    pub fn retry(&self) -> f64 {
        if self.retries_slowly { self.lease / 50.0 } else { 0.12 }
    }

    /// The keys `lock`, `settings` and `gate`, as scenario and job files have them.
    pub fn lock_keys(&self) -> String {
        let lock = match PRESETS.iter().find(|(name, _)| *name == self.lock) {
            Some((name, options)) => format!("{{ preset = '{name}', {} }}", self.filled(options)),
            None => format!("'{}'\nsettings = {{ {} }}", self.family(), self.settings().join(", ")),
        };
        format!("lock = {lock}\ngate = '{}'\n", self.gate())
    }

    fn filled(&self, options: &str) -> String {
        options
            .replace("LEASE", &time(self.lease))
            .replace("HALF", &time(self.lease / 2.0))
            .replace("TENTH", &time(self.lease / 10.0))
            .replace("SERVERS", &self.servers.to_string())
            .replace("RENEWS", &(self.renewal == Renewal::Background).to_string())
    }

    fn settings(&self) -> Vec<String> {
        let (family, mut all) = (self.family(), vec![format!("ttl = {}", time(self.lease))]);
        let mut set = |is_wanted: bool, setting: String| all.extend(is_wanted.then_some(setting));
        set(self.renewal == Renewal::Background, format!("renew = {}", time(self.interval())));
        set(self.gate() == "token" && family.starts_with("redis"), "fencing = true".into());
        set(["redlock", "quorum"].contains(&family), format!("nodes = {}", self.servers));
        set(family == "raft", format!("members = {}", self.servers));
        set(
            family == "redis-failover",
            format!("down-after = {}", time((self.lease / 4.0).clamp(0.5, 30.0))),
        );
        set(family == "redlock" && self.network == Network::Regions, "node-timeout = '500ms'".into());
        let pauses = format!("retry-min = {}, retry-max = {}", time(self.retry() / 3.0), time(self.retry()));
        set(self.retries_slowly && family != "raft", pauses);
        all
    }
}
