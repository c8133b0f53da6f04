//! The steps of the two clients in each case, and what they observe.
//!
//! 1. The holder takes and releases the lock twice. A backup is taken in between, if the case needs one.
//! 2. The holder takes the lock a third time, and the operator acts. Some cases have the opposite order.
//! 3. A rival connects, and asks for the lock.
//! 4. The holder renews the lock, and releases it.
//! 5. The rival asks again, unless it has the lock.

use super::process::{RealInstant, wait_until};
use std::time::Duration;

/// A lease that outlasts any test, so that a slow machine does not change the result.
pub const LONG_LEASE: Duration = Duration::from_secs(600);
/// The lease in the cases that wait for its end.
pub const SHORT_LEASE: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Observation {
    /// Whether both clients had the lock at once, each within its lease.
    pub two_holders: bool,
    /// Whether each token was larger than all earlier ones.
    pub tokens_grow: bool,
    pub holder_renews: bool,
    pub holder_releases: bool,
    /// Whether the rival got the lock at any time.
    pub rival_acquires: bool,
    /// The number of the store's three servers that run at the end.
    pub running_servers: usize,
}

pub const HARMLESS: Observation = Observation {
    two_holders: false,
    tokens_grow: true,
    holder_renews: true,
    holder_releases: true,
    rival_acquires: true,
    running_servers: 3,
};
pub const LEASE_ENDS: Observation = Observation { holder_renews: false, holder_releases: false, ..HARMLESS };
pub const LOCK_IS_FORGOTTEN: Observation =
    Observation { two_holders: true, tokens_grow: false, ..LEASE_ENDS };
pub const NO_NEW_GRANTS: Observation = Observation { rival_acquires: false, ..HARMLESS };

/// A client of a real lock. Each call retries until the store gives a definite answer.
pub trait LockClient {
    /// Returns the token; `None` if the lock is held or the store is full.
    fn acquire(&mut self, lease: Duration) -> Option<u64>;
    fn renew(&mut self, lease: Duration) -> bool;
    /// Returns whether the store still had this client's key, and deleted it.
    fn release(&mut self) -> bool;
}

/// Takes two real clients through the steps.
pub struct Story<Client> {
    holder: Client,
    rival: Client,
    tokens: Vec<u64>,
    lease_end: RealInstant,
    rival_acquired_at: Option<RealInstant>,
}

impl<Client: LockClient> Story<Client> {
    /// Runs step 1.
    pub fn begin(holder: Client, rival: Client, back_up: impl FnOnce()) -> Self {
        let mut story = Story {
            holder,
            rival,
            tokens: Vec::new(),
            lease_end: RealInstant::now(),
            rival_acquired_at: None,
        };
        story.hold(LONG_LEASE);
        assert!(story.holder.release());
        back_up();
        story.hold(LONG_LEASE);
        assert!(story.holder.release());
        story
    }

    pub fn hold(&mut self, lease: Duration) {
        self.lease_end = RealInstant::now() + lease;
        self.tokens.push(self.holder.acquire(lease).expect("the lock is free"));
    }

    pub fn wait_one_lease(&self) {
        wait_until("the lease ends", || RealInstant::now() > self.lease_end);
    }

    pub fn let_rival_ask(&mut self) {
        if self.rival_acquired_at.is_none() {
            let token = self.rival.acquire(LONG_LEASE);
            self.rival_acquired_at = token.map(|_| RealInstant::now());
            self.tokens.extend(token);
        }
    }

    /// Runs steps 3 to 5.
    pub fn finish(mut self, running_servers: usize) -> Observation {
        self.let_rival_ask();
        let two_holders = self.rival_acquired_at.is_some_and(|at| at < self.lease_end);
        let holder_renews = self.holder.renew(LONG_LEASE);
        let holder_releases = self.holder.release();
        self.let_rival_ask();
        Observation {
            two_holders,
            tokens_grow: self.tokens.is_sorted_by(|earlier, later| earlier < later),
            holder_renews,
            holder_releases,
            rival_acquires: self.rival_acquired_at.is_some(),
            running_servers,
        }
    }
}
