//! The settings of the lock on one Redis.

use super::FailedRenewal;
use super::RedisDefect;
use crate::data_sheet::declare::{DRIFT, LEASE, PART_OF_LEASE, PAUSE, TIMEOUT, number};
use crate::data_sheet::unused::Unused;
use crate::stores::kv::{Eviction, Persistence};
use fencepost_model::{Settings, Span};

words! {
    /// How an acquire waits for a lock that is held.
    pub enum WaitBy {
        /// it asks again after a pause
        Polling = "poll",
        /// it waits for the message that a release publishes, at most until the key expires
        Notice = "notify",
    }
}

settings! {
    /// The settings of the lock on one Redis that a scenario file can change.
    pub struct RedisSettings with RedisDefect {
        /// length of the lease: how long the key lives after an acquire or an extension
        ttl: Span = Span::from_secs(10), LEASE;
        /// whether the key expires; if not, a dead holder keeps the lock for ever
        expiry: bool = true;
        /// whether the owner is told when its lease ends; most libraries do not tell it
        deadline: bool = true;
        /// safety margin: how long before the end of the lease the owner has to stop
        reserve: Span = Span::ZERO, PART_OF_LEASE;
        /// clock drift between owner and store that the deadline allows for, in parts per million
        drift_allowance: u64 = 1_000, DRIFT;
        /// whether each grant comes with a fencing token, a number that grows
        fencing: bool = false;
        /// what survives a restart of the server
        persistence: Persistence = Persistence::None;
        /// what the server evicts when its memory is full
        eviction: Eviction = Eviction::Never;
        /// interval at which the lease is renewed in the background; `0s` for no renewal
        renew: Option<Span> = None, PART_OF_LEASE;
        /// time after which renewal stops, so that a hung worker loses the lock; `0s` for no limit
        max_hold: Option<Span> = None, PART_OF_LEASE;
        /// whether the owner is told when its lease was lost or could not be renewed
        loss_notice: bool = true;
        /// what happens if a renewal and all its retries get no answer
        failed_renewal: FailedRenewal = FailedRenewal::Next;
        /// time-out of a command; after it, nobody knows whether the command was executed
        command_timeout: Span = Span::from_millis(500), TIMEOUT;
        /// number of retries of a command without an answer
        command_retries: u64 = 0, number(0, 100);
        /// pause before a command without an answer is retried
        command_retry_interval: Span = Span::ZERO, PAUSE;
        /// pause before the first retry; it doubles each time, up to `command-retry-interval`; `0s` if all
        /// pauses are equal
        command_retry_first: Span = Span::ZERO, PAUSE;
        /// whether a command is retried if the server refused the connection; some clients retry only after a
        /// broken connection
        refused_again: bool = true;
        /// whether an acquire without an answer is retried, and recognises the key of its first attempt; many
        /// libraries mistake it for somebody else's
        acquire_again: bool = true;
        /// whether a release without an answer is retried; one that could not be sent always is
        release_again: bool = true;
        /// whether an acquire without an answer is undone in the background; if not, its key stays until it
        /// expires
        clean_up: bool = true;
        /// how often a release is tried, also the one that undoes a failed acquire; after that, the key stays until it
        /// expires; 0 for no limit
        release_tries: u64 = 0, number(0, 101);
        /// whether an owner can take the lock again while it holds it
        reentrant: bool = false;
        /// how an acquire waits while somebody else holds the lock
        wait_by: WaitBy = WaitBy::Polling;
        /// shortest pause between two attempts to get the lock
        retry_min: Span = Span::from_millis(20), TIMEOUT;
        /// longest pause between two attempts to get the lock
        retry_max: Span = Span::from_millis(60), TIMEOUT;
        /// whether all attempts of an acquire write one value, and each failed one is released, as in redsync;
        /// unsafe, because a late release deletes the key of a later attempt
        reuse_value: bool = false;
        /// whether a grant is passed on to the owner even if its answer arrives after the end of the lease, as
        /// in most libraries
        late_grant: bool = false;
        /// whether a release checks whose key it is; if not, it is a plain `DEL`, and a late one frees the lock
        /// of the next holder
        owner_check: bool = true;
        /// number of further connections that a client with renewal keeps open; TCP repeats a retry on one of
        /// them at longer intervals than the handshake of a new one
        spare_connections: u64 = 0, number(0, 100);
        /// whether the first renewal of a process has to load its script first; if that request is late, it
        /// renews nothing
        loads_script: bool = false;
        /// how much later than `renew` the timer of a renewal fires
        timer_lag: Span = Span::ZERO, PAUSE;
    }
    adjust RedisSettings::normalised
}

impl RedisSettings {
    /// Puts the pauses in order, and moves the timer's lag into the interval of renewals.
    fn normalised(self) -> RedisSettings {
        let retry_max = self.retry_max.max(self.retry_min);
        let renew = self.renew.map(|interval| interval + self.timer_lag);
        RedisSettings { retry_max, renew, timer_lag: Span::ZERO, ..self }
    }

    /// The number of requests that have to be answered before the first renewal: the one that gets `NOSCRIPT`, and
    /// `SCRIPT LOAD`.
    pub(crate) const fn script_requests(&self) -> u64 {
        if self.loads_script { 2 } else { 0 }
    }

    /// Time from sending an acquire or an extension to the deadline: `ttl` less the drift allowance
    /// and the reserve.
    pub fn validity(&self) -> Span {
        self.ttl.saturating_sub(self.ttl.millionths(self.drift_allowance)).saturating_sub(self.reserve)
    }

    /// The number of times an unanswered acquire is retried. Zero for a re-entrant lock, where each retry
    /// could increment the hold count.
    pub const fn acquire_retries(&self) -> u64 {
        if self.reentrant || !self.acquire_again { 0 } else { self.command_retries }
    }

    /// Longest time from first sending an acquire to its answer, retries included.
    pub fn longest_acquire(&self) -> Span {
        self.longest(self.acquire_retries())
    }

    /// Longest time that a command takes, retries included.
    pub fn longest_command(&self) -> Span {
        self.longest(self.command_retries)
    }

    fn longest(&self, retries: u64) -> Span {
        let again = (1..=retries).map(|retry| self.pause_before(retry) + self.command_timeout);
        again.fold(self.command_timeout, |sum, retry| sum + retry)
    }

    /// The pause before retry number `retry`, starting at 1.
    pub fn pause_before(&self, retry: u64) -> Span {
        let longest = self.command_retry_interval;
        if self.command_retry_first == Span::ZERO {
            return longest;
        }
        let doubled = 1_u64.checked_shl(retry.saturating_sub(1).min(63) as u32).unwrap_or(u64::MAX);
        self.command_retry_first.saturating_mul(doubled).min(longest)
    }

    /// Whether an owner may be given a lease that has already ended.
    pub(crate) const fn passes_on_late_grants(&self) -> bool {
        self.late_grant && self.expiry
    }

    /// Whether a release can only delete its own key. That of a re-entrant lock has to read its hold count anyway.
    pub(crate) const fn checks_owner(&self) -> bool {
        self.owner_check || self.reentrant
    }

    /// Lifetime of the key; `None` if it has no expiry.
    pub fn key_ttl(&self) -> Option<Span> {
        self.expiry.then_some(self.ttl)
    }
}

/// The settings that the lock ignores or replaces.
pub(crate) fn unused(settings: &Settings) -> Unused {
    let redis = RedisSettings::of(settings);
    let is_retried = redis.command_retries > 0;
    let is_below_cap = redis.pause_before(redis.command_retries) < redis.command_retry_interval;
    let of_retries =
        ["command-retry-interval", "command-retry-first", "refused-again", "acquire-again", "release-again"];
    let of_expiry = ["deadline", "reserve", "drift-allowance", "renew", "max-hold", "late-grant"];
    let too_long = format!(
        "no pause is longer than `command-retry-interval`, which is {}; raise that",
        redis.command_retry_interval
    );
    Unused::of(settings)
        .idle(!redis.expiry, &of_expiry, "the key has no expiry")
        .idle(!redis.expiry && !redis.eviction.can_evict(false), &["eviction"], "the key has no expiry")
        .idle_without_renewal(
            settings,
            &["loss-notice", "failed-renewal", "spare-connections", "loads-script", "timer-lag"],
        )
        .idle(
            redis.failed_renewal == FailedRenewal::Stop,
            &["loss-notice"],
            "renewal stops without telling the owner",
        )
        .idle(!is_retried, &of_retries, "no command is retried")
        .idle(is_below_cap, &["command-retry-interval"], "the pauses of so few retries stay shorter")
        .idle(redis.reentrant, &["acquire-again"], "the acquire of a re-entrant lock is never retried")
        .idle(redis.reentrant, &["owner-check"], "the release of a re-entrant lock always checks its owner")
        .replaced(redis.command_retry_first > redis.command_retry_interval, "command-retry-first", &too_long)
}
