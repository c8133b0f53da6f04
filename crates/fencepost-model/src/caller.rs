//! A real library as its callers see it: what it offers, what it does by design, and the ways in which it can fail them.

use crate::Span;

use serde::Serialize;

named! {
    /// A failure that shows in the answers of a real client and in their times. Each comment is printed.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
    #[serde(rename_all = "kebab-case")]
    #[non_exhaustive]
    pub enum CallerFlaw {
        /// a waiter does not get a released lock promptly
        SlowHandOver = "slow-hand-over",
        /// the running clients get no lock long after a fault
        NoRecovery = "no-recovery",
        /// an abandoned lock stays taken beyond its lease
        LateExpiry = "late-expiry",
        /// a call fails without a fault
        Error = "error",
        /// a call says that its holder has no lock
        FalseRefusal = "false-refusal",
        /// an extension succeeds after the lock has gone to another owner
        FalseExtension = "false-extension",
        /// an acquire gives up early
        ShortWait = "short-wait",
        /// an acquire waits longer than asked
        LongWait = "long-wait",
        /// a call that has nothing to wait for is slow
        SlowCall = "slow-call",
        /// a holder loses its lock without a fault
        FalseLoss = "false-loss",
        /// an owner is told that it holds a lock which it has released or never got
        FalseStatus = "false-status",
        /// an owner is told that it holds a lock which has gone to another owner
        StaleStatus = "stale-status",
    }
}

named! {
    /// A use of a library beside acquire and release. Each comment is printed.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum Offer {
        /// several owners in one process
        Owners = "owners",
        /// explicit extensions
        Extend = "extend",
        /// nested acquires that are counted
        Reentry = "reentry",
        /// a second acquire by the holder
        SecondAcquire = "second-acquire",
        /// acquires that do not wait
        NonBlocking = "non-blocking",
        /// acquires without a time-out
        Blocking = "blocking",
        /// cancelled acquires
        Cancel = "cancel",
        /// status calls
        Status = "status",
    }
}

named! {
    /// A kind of [`ProgramFailure`](crate::ProgramFailure). Its word follows `client-` or `server-` in the name.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub enum ProgramFlaw {
        /// exits or crashes
        Ends = "ends",
        /// runs without letting time pass
        Spins = "spins",
        /// gives no answer
        Hangs = "hangs",
        /// answers only with errors
        KeepsFailing = "keeps-failing",
        /// prints a line that breaks the protocol
        AnswersNonsense = "answers-nonsense",
        /// sends too many messages
        Floods = "floods",
        /// prints too many lines
        FloodsOutput = "floods-output",
        /// has too many open connections
        LeaksConnections = "leaks-connections",
        /// sends requests for a lock that it no longer uses
        KeepsSending = "keeps-sending",
        /// goes on with a cancelled acquire
        IgnoresCancel = "ignores-cancel",
        /// reports the loss of a lock that it has released
        InventsLoss = "invents-loss",
    }
}

/// The shortest wait for which a client that offers [`Offer::Blocking`] gets no time-out.
const BLOCKING_LEASES: u64 = 10;

/// A time that may grow with the lease.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LeaseTime {
    pub leases: u64,
    pub plus: Span,
}

impl LeaseTime {
    pub fn with(self, lease: Span) -> Span {
        lease.saturating_mul(self.leases) + self.plus
    }
}

/// The facts that a system file states about its client.
#[derive(Clone, Debug, Default)]
pub struct ClientProfile {
    pub offers: Vec<Offer>,
    /// The longest pause between two attempts of a waiter.
    pub poll: LeaseTime,
    /// The time for which an abandoned lock stays blocked after its lease.
    pub lock_delay: LeaseTime,
    /// Whether waits and loss notices have to be exact. Files before format 3 do not promise that.
    pub is_strict: bool,
}

impl ClientProfile {
    pub fn offers(&self, offer: Offer) -> bool {
        self.offers.contains(&offer)
    }

    pub fn can_enter(&self) -> bool {
        self.offers(Offer::Reentry) || self.offers(Offer::SecondAcquire)
    }

    /// The time-out that the client gets for a wait; `None` if it has to block.
    pub fn time_out(&self, wait: Span, lease: Span) -> Option<Span> {
        let least = Span::from_millis(1);
        match wait {
            _ if self.offers(Offer::NonBlocking) && wait <= least => Some(Span::ZERO),
            _ if self.offers(Offer::Blocking) && wait >= lease.saturating_mul(BLOCKING_LEASES) => None,
            // Many libraries take 0 to mean "for ever".
            _ => Some(wait.max(least)),
        }
    }

    /// The longest wait for a free lock, without the time of the messages. Several servers can split their votes.
    pub fn hand_over(&self, lease: Span, servers: usize) -> Span {
        self.poll.with(lease).saturating_mul(if servers > 1 { 3 } else { 1 }) + Span::from_millis(100)
    }
}
