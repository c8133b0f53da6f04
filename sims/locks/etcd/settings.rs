//! The settings of the mutex on etcd.

use super::EtcdDefect;
use crate::data_sheet::declare::{DRIFT, HOUR, LEASE, PART_OF_LEASE, SERVERS, TIMEOUT, number, span};
use crate::data_sheet::unused::Unused;
use crate::shared::session::{SessionRules, SilenceLimit};
use crate::stores::log::{LogDefects, LogSettings, ReadMode};
use fencepost_model::{Settings, Span, UnusedValue};

words! {
    /// When a client renews its lease, and when it takes it for lost.
    pub enum SessionTiming {
        /// keep-alives are sent on time, and the lease counts from the request
        Exact = "exact",
        /// as in etcd's Go client: keep-alives are checked every 500 ms and lost leases every second, the
        /// lease counts from the answer, and an acquire waits for its answer for all of `command-timeout`
        GoClient = "go-client",
    }
}

settings! {
    /// The settings of etcd's mutex that a scenario file can change.
    pub struct EtcdSettings with EtcdDefect {
        /// number of servers; a majority of them has to be up and connected
        members: u64 = 3, SERVERS;
        /// length of the lease: how long a session lasts without a keep-alive
        ttl: Span = Span::from_secs(10), LEASE;
        /// interval between keep-alives; the default stands for a third of `ttl`, as in etcd's clients, up to an hour;
        /// `0s` for none, so that the lease runs from the beginning of the acquire
        renew: Span = USUAL_RENEWAL, PART_OF_LEASE;
        /// whether the owner is told when its lease ends; the package `concurrency` does not tell it
        deadline: bool = true;
        /// whether the owner is told when its session has ended; in Go, whether the program watches `Done()`
        loss_notice: bool = true;
        /// whether it is `Election.Campaign`, which does not check after waiting that its own key still exists
        campaign: bool = false;
        /// when keep-alives are sent, and a lost lease is noticed
        timing: SessionTiming = SessionTiming::Exact;
        /// safety margin: how long before the end of the lease the owner has to stop
        reserve: Span = Span::ZERO, PART_OF_LEASE;
        /// clock drift between owner and leader that the deadline allows for, in parts per million
        drift_allowance: u64 = 1_000, DRIFT;
        /// interval between two heartbeats of the leader
        heartbeat: Span = Span::from_millis(100), span(Span::from_millis(2), HOUR);
        /// time without a heartbeat after which a follower starts an election; random, between this and twice
        /// this
        election_timeout: Span = Span::from_secs(1), span(Span::from_millis(4), HOUR);
        /// number of log entries between two snapshots
        snapshot_every: u64 = 10_000, number(4, 1_000_000);
        /// time-out of one server, after which the next one is asked
        command_timeout: Span = Span::from_secs(1), TIMEOUT;
        /// time-out of a call other than acquire; after it, nobody knows whether it was executed
        call_timeout: Span = Span::from_secs(3), TIMEOUT;
        /// pause after a failed attempt
        retry: Span = Span::from_millis(25), TIMEOUT;
    }
}

/// The default of `renew`. Stored plans contain it, so it keeps its meaning: a third of the lease, up to this time.
pub(crate) const USUAL_RENEWAL: Span = HOUR;
/// Interval at which etcd's Go client checks whether a keep-alive is due.
const KEEP_ALIVE_CHECK_INTERVAL: Span = Span::from_millis(500);
/// Interval at which etcd's Go client checks whether a lease has expired.
const EXPIRY_CHECK_INTERVAL: Span = Span::from_secs(1);

impl EtcdSettings {
    /// The time the owner may rely on the lock after sending a keep-alive: the lease minus the drift
    /// allowance and the safety margin.
    pub fn validity(&self) -> Span {
        self.ttl.saturating_sub(self.ttl.millionths(self.drift_allowance)).saturating_sub(self.reserve)
    }

    /// The interval between keep-alives: `renew`, or a third of the lease if it has its default.
    pub fn renewal(&self) -> Span {
        if self.renew == USUAL_RENEWAL { Span(self.ttl.0 / 3).min(USUAL_RENEWAL) } else { self.renew }
    }

    pub(super) fn keeps_alive(&self) -> bool {
        self.renew > Span::ZERO
    }

    /// The longest interval between two keep-alives if the servers answer immediately.
    pub fn longest_renewal(&self) -> Span {
        match self.timing {
            SessionTiming::Exact => self.renewal(),
            SessionTiming::GoClient => self.renewal() + KEEP_ALIVE_CHECK_INTERVAL,
        }
    }

    pub(super) fn session_rules(&self) -> SessionRules {
        let go_client = || SilenceLimit {
            warning: None,
            end: self.ttl,
            renewal_checks: KEEP_ALIVE_CHECK_INTERVAL,
            end_checks: EXPIRY_CHECK_INTERVAL,
        };
        SessionRules {
            validity: self.validity(),
            tells_deadline: self.deadline,
            tells_loss: self.loss_notice,
            renewal: self.renewal(),
            silence: (self.timing == SessionTiming::GoClient).then(go_client),
            call_timeout: self.call_timeout,
            retry: self.retry,
        }
    }

    pub fn log(&self) -> LogSettings {
        LogSettings {
            heartbeat: self.heartbeat,
            election_timeout: self.election_timeout,
            reads: ReadMode::Index,
            takeover_grace: self.election_timeout,
            watch_timeout: Span(self.command_timeout.0 / 2),
            drift_allowance: self.drift_allowance,
            snapshot_every: self.snapshot_every,
            defects: LogDefects {
                deposed_keeps_timers: self.has(EtcdDefect::DeposedLeaderRevokes),
                renews_while_stuck: self.has(EtcdDefect::StuckLeaderRenews),
                ..LogDefects::default()
            },
        }
    }
}

/// The settings that the lock ignores or replaces.
pub(super) fn unused(settings: &Settings) -> Vec<UnusedValue> {
    let etcd = EtcdSettings::of(settings);
    let why = format!(
        "{USUAL_RENEWAL} is the default, and stands for a third of `ttl` here; write a slightly shorter time"
    );
    Unused::of(settings)
        .replaced(etcd.renewal() != etcd.renew, "renew", &why)
        .idle_without_renewal(settings, &["loss-notice"])
        .list()
}
