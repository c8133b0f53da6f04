//! The settings of the mutex on ZooKeeper.

use super::ZooKeeperDefect;
use crate::data_sheet::declare::{DRIFT, HOUR, LEASE, SERVERS, TIMEOUT, number, span};
use crate::data_sheet::unused::Unused;
use crate::shared::session::{SessionRules, SilenceLimit};
use crate::stores::log::{LogDefects, LogSettings, ReadMode};
use fencepost_model::{Settings, Span, UnusedValue};

words! {
    /// The state of Curator's connection at which the program stops its work.
    pub enum StopAt {
        /// when the client has heard nothing for two thirds of `ttl`
        Suspended = "suspended",
        /// when a server says that the session is over, or another `ttl` after `suspended`
        Lost = "lost",
        /// the program does not listen to the state of the connection
        Never = "never",
    }
}

settings! {
    /// The settings of Curator's mutex on ZooKeeper that a scenario file can change.
    pub struct ZooKeeperSettings with ZooKeeperDefect {
        /// number of servers; a majority of them has to be up and connected
        members: u64 = 3, SERVERS;
        /// the session time-out: how long the servers keep a session without a sign of life
        ttl: Span = Span::from_secs(10), LEASE;
        /// the state of Curator's connection at which the program stops its work
        stop_at: StopAt = StopAt::Suspended;
        /// whether an owner can take the lock again while it holds it
        reentrant: bool = false;
        /// the difference between clock rates that the claims allow for, in parts per million
        drift_allowance: u64 = 1_000, DRIFT;
        /// time between two heartbeats of the leader; half of `tickTime`
        heartbeat: Span = Span::from_millis(100), span(Span::from_millis(2), HOUR);
        /// how long a follower waits for a sign of the leader; `syncLimit` times `tickTime`
        election_timeout: Span = Span::from_secs(1), span(Span::from_millis(4), HOUR);
        /// number of changes after which a server takes a snapshot and drops the log before it
        snapshot_every: u64 = 100_000, number(4, 1_000_000);
        /// how long one server may be silent before the client connects to another one
        command_timeout: Span = Span::from_secs(1), TIMEOUT;
        /// how long a call other than an acquire may take before its outcome is unknown
        call_timeout: Span = Span::from_secs(3), TIMEOUT;
        /// the pause after a failed attempt, and after a server that knows no leader
        retry: Span = Span::from_millis(25), TIMEOUT;
    }
}

impl ZooKeeperSettings {
    /// Time without an answer after which the client gives a connection up: `SUSPENDED`.
    pub fn read_timeout(&self) -> Span {
        Span(self.ttl.0 / 3 * 2)
    }

    /// The longest time that a holder keeps working after its last ping reached the leader. A partitioned
    /// follower and its leader may each keep answering pings for an election time-out. One slow reply and the
    /// client's read time-out add to that.
    pub fn longest_silence(&self) -> Span {
        self.election_timeout.saturating_mul(2) + self.command_timeout + self.read_timeout()
    }

    pub(super) fn session_rules(&self) -> SessionRules {
        let silence = SilenceLimit {
            warning: (self.stop_at == StopAt::Suspended).then(|| self.read_timeout()),
            end: self.read_timeout() + self.ttl,
            renewal_checks: Span(1),
            end_checks: Span(1),
        };
        SessionRules {
            validity: self.ttl,
            tells_deadline: false,
            tells_loss: self.stop_at != StopAt::Never,
            renewal: ping_interval(self.ttl),
            silence: Some(silence),
            call_timeout: self.call_timeout,
            retry: self.retry,
        }
    }

    pub fn log(&self) -> LogSettings {
        LogSettings {
            heartbeat: self.heartbeat,
            election_timeout: self.election_timeout,
            reads: ReadMode::Index,
            takeover_grace: Span::ZERO,
            watch_timeout: Span(self.command_timeout.0 / 2),
            drift_allowance: self.drift_allowance,
            snapshot_every: self.snapshot_every,
            defects: LogDefects::default(),
        }
    }
}

/// Time from an answer to the next ping: a third of the session time-out. Measured with Curator 5.9: the
/// holder of a session of 40 s pings after 13.33 s. A client with other traffic may ping earlier.
pub(crate) fn ping_interval(ttl: Span) -> Span {
    Span(ttl.0 / 3)
}

/// The settings that the lock ignores or replaces.
pub(super) fn unused(settings: &Settings) -> Vec<UnusedValue> {
    let is_late = ZooKeeperSettings::of(settings).stop_at != StopAt::Suspended;
    Unused::of(settings)
        .idle(is_late, &["drift-allowance"], "the program stops too late, whatever its clock does")
        .list()
}
