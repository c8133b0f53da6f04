//! The names that methods and variants had in release db900f8. `fencepost::compat` has the old names of types and functions.

#![allow(non_upper_case_globals, non_snake_case, reason = "they stand in for renamed enum variants")]

use crate::quorum::PaxosSettings;
use crate::raft::RaftSettings;
use crate::redis::RedisSettings;
use crate::redlock::{NodePersistence, RedlockSettings};
use crate::stores::Purpose;
use crate::stores::kv::{Answer, Keyspace, KvServer, Persistence};
use crate::stores::kv::{Eviction, Script};
use crate::stores::log::{CommandOutcome, LogAnswer, LogClient, Members, PendingCommand, StateMachine};
use crate::stores::register::BallotCheck;
use fencepost_lock::{Env, Reply};
use fencepost_model::{Mono, ProcessId, Span};

impl PaxosSettings {
    #[deprecated = "use `lease_expiry_wait`"]
    pub fn patience_with_a_lease(&self) -> Span {
        self.lease_expiry_wait()
    }
}

impl RaftSettings {
    #[deprecated = "use `promised_ttl`"]
    pub fn lives(&self) -> Option<Span> {
        self.promised_ttl()
    }
}

impl RedisSettings {
    #[deprecated = "use `key_ttl`"]
    pub fn lives(&self) -> Option<Span> {
        self.key_ttl()
    }
}

impl NodePersistence {
    #[deprecated = "use `of_server`"]
    pub const fn persistence(self) -> Persistence {
        self.of_server()
    }
}

impl RedlockSettings {
    #[deprecated = "use `sequential_requests`"]
    pub const fn longest_queue(&self) -> u64 {
        self.sequential_requests()
    }

    #[deprecated = "use `has_random_retries`"]
    pub fn scatters(&self) -> bool {
        self.has_random_retries()
    }
}

impl Answer {
    #[deprecated = "use `TimeToLive`"]
    pub fn Lives(value: Option<Span>) -> Self {
        Self::TimeToLive(value)
    }
}

impl Keyspace {
    #[deprecated = "use `has_expiring_keys`"]
    pub fn has_mortal_keys(&self) -> bool {
        self.has_expiring_keys()
    }
}

impl KvServer {
    #[deprecated = "use `with_delayed_restarts`"]
    pub fn silent_after_restart(self, silence: Span) -> KvServer {
        self.with_delayed_restarts(silence)
    }

    #[deprecated = "use `with_replication`"]
    pub fn replicated(self, follows: Option<ProcessId>, backlog: usize, counts_in_epochs: bool) -> KvServer {
        self.with_replication(follows, backlog, counts_in_epochs)
    }
}

impl<A, V> LogAnswer<A, V> {
    #[deprecated = "use `Cancelled`"]
    pub const Void: Self = Self::Cancelled;
}

impl<A> CommandOutcome<A> {
    #[deprecated = "use `NotApplied`"]
    pub const Never: Self = Self::NotApplied;
}

impl<E: Env, P: Members<M>, M: StateMachine> LogClient<E, P, M> {
    #[deprecated = "use `begin_command`"]
    pub async fn number(&self, purpose: Purpose, until: Mono) -> Reply<PendingCommand> {
        self.begin_command(purpose, until).await
    }
}

impl BallotCheck {
    #[deprecated = "use `Enforced`"]
    pub const Kept: Self = Self::Enforced;
}

impl Persistence {
    #[deprecated = "name the variant"]
    pub fn of(word: &str) -> Persistence {
        match word {
            "none" => Persistence::None,
            "aof-everysec" => Persistence::AofEverySecond,
            "aof-always" => Persistence::AofAlways,
            other => panic!("unknown persistence `{other}`"),
        }
    }
}

impl Eviction {
    #[deprecated = "name the variant"]
    pub fn of(word: &str) -> Eviction {
        match word {
            "noeviction" => Eviction::Never,
            "volatile-random" => Eviction::VolatileRandom,
            other => panic!("unknown eviction policy `{other}`"),
        }
    }
}

impl Script {
    /// Returns the same script under its current name.
    #[allow(deprecated, reason = "it translates the old variants")]
    pub(crate) fn with_current_name(&self) -> Script {
        match self.clone() {
            Script::TakeOrTell { key, value, lives, counter } => {
                Script::SetOrReturnTtl { key, value, lives, counter }
            }
            Script::TakeOnceMore { key, value, lives } => Script::IncrementHolds { key, value, lives },
            Script::GiveBack { key, value, holds, lives, channel } => {
                Script::DecrementHolds { key, value, holds, lives, channel }
            }
            current => current,
        }
    }
}
