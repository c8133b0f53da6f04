//! The quorum lock: a register on a majority of nodes, which clients change with the two phases of Paxos.
//!
//! The register has a version: a number, and the holder's random value or nothing. Every change is a proposal. In
//! its first phase, *prepare*, a majority promises to refuse smaller ballots, and reports what it has accepted. The
//! version under the largest ballot is the newest. In its second phase, *accept*, a majority stores the next one.
//!
//! - **Acquire.** Prepare. If the newest version is empty, our own or expired, propose the next number with our
//!   value. Otherwise poll with reads until the lock may be free. An outbid proposal backs off for longer each time.
//! - **Deadline.** The owner may rely on the lock for `ttl`, less an allowance for clock drift and a reserve. That
//!   time counts from before the accept phase. A grant that arrives after its deadline is a failed attempt.
//! - **Expiry.** Nodes use no clock. A contender takes over once it has seen the same version for `ttl`, plus twice
//!   that allowance, on its own monotonic clock.
//! - **Token.** The fencing token is the number of the version that granted the lock.
//! - **Extend.** Propose the next number with the same value, which restarts every contender's wait.
//! - **Release.** Propose an empty version, if the newest is still ours. A failed acquire is withdrawn in the same way.
//!
//! Source: CASPaxos (D. Rystsov, 2018, arXiv 1802.07000). The two phases are in `proposal.rs`, the polling in
//! `waiting.rs`, and planted bugs in `defective.rs`.

use super::observed_versions::{LeaseJudgement, ObservedVersions};
use super::proposal::{Promised, ProposalHistory};
use super::round::{Failure, LatestPrepares, NodeReports};
use super::waiting::BackOff;
use super::{QuorumSettings, defective};
use crate::shared::polling::UndoOnDrop;
use crate::stores::Purpose;
use crate::stores::register::{RegisterRequest, Registers, Version};
use fencepost_lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Status};
use fencepost_model::{StoreValue, Token};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

impl<E: Env, P: Registers> Lock for QuorumLock<E, P> {
    type Proof = QuorumProof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<QuorumProof> {
        let proposals = ProposalHistory::of(ask.name.clone());
        let mut failures = match self.wait_for_earlier_acquires(&proposals, ask.wait_until).await {
            Ok(failures) => failures,
            Err(refusal) => return Acquired::Refused(refusal),
        };
        // From the first proposal on, this holds a guard that withdraws them all when it is dropped.
        let mut clean_up = None;
        loop {
            // This leads to `try_acquire`, below.
            let failure = match self.attempt(&proposals, &mut clean_up).await {
                Ok(grant) => {
                    clean_up.into_iter().for_each(UndoOnDrop::settled);
                    return Acquired::Granted(grant);
                }
                Err(failure) => failure,
            };
            failures = if failure == Failure::Outbid { failures + 1 } else { 0 };
            let back_off = self.back_off(failures);
            if let Err(refusal) = self.wait_until_free(&proposals, ask.wait_until, back_off, failure).await {
                // A proposal that was sent may have been accepted, or may still arrive.
                return if clean_up.is_some() { Acquired::Unknown } else { Acquired::Refused(refusal) };
            }
        }
    }

    async fn extend(&self, proof: &QuorumProof) -> Extended {
        let until = self.env.mono() + self.settings.command_timeout;
        for failures in 1.. {
            match self.try_extend(proof).await {
                Ok(extended) => return extended,
                Err(Failure::Outbid) if self.env.mono() < until => {
                    self.env.sleep(self.pause_of_holder(failures)).await
                }
                Err(_) => break,
            }
        }
        Extended::Unknown
    }

    async fn release(&self, proof: &QuorumProof) -> Released {
        let clean_up = self.withdraw_on_drop(&proof.proposals);
        let until = self.env.mono() + self.settings.command_timeout;
        for failures in 1.. {
            match self.withdraw(&proof.proposals).await {
                Ok(released) => {
                    clean_up.settled();
                    return released;
                }
                Err(Failure::Outbid) if self.env.mono() < until => self.env.sleep(self.pause(failures)).await,
                Err(_) => break,
            }
        }
        Released::Unknown
    }

    fn status(&self, name: Arc<str>, proof: Option<&QuorumProof>) -> impl Future<Output = Status> {
        self.read_status(name, proof)
    }
}

impl<E: Env, P: Registers> QuorumLock<E, P> {
    /// Makes one attempt: runs the prepare phase, and proposes a new version if the lock is free or expired.
    pub(super) async fn try_acquire(
        &self,
        proposals: &Rc<ProposalHistory>,
        clean_up: &mut Option<UndoOnDrop>,
    ) -> Result<Grant<QuorumProof>, Failure> {
        let key = &proposals.key;
        let promised = self.prepare(Purpose::Acquire, key, |_| true).await?;
        let newest = promised.seen.version();
        if newest.content.is_some() && !proposals.is_mine(newest.content) {
            // Another client holds the lock. After our prepare, a majority rejects older ballots, so it is
            // safe to start timing that client's lease.
            let now = self.env.mono();
            let lease = self.observed.borrow_mut().seen_on_majority(key, newest, now, &self.settings);
            if lease != LeaseJudgement::Over {
                let certain = promised.seen.count_version(newest) >= self.settings.majority();
                return Err(Failure::Held { certain });
            }
        }
        self.take(proposals, clean_up, &promised, newest).await
    }

    /// The accept phase of an attempt: proposes the register's next version with our value.
    pub(super) async fn take(
        &self,
        proposals: &Rc<ProposalHistory>,
        clean_up: &mut Option<UndoOnDrop>,
        promised: &Promised,
        newest: Version,
    ) -> Result<Grant<QuorumProof>, Failure> {
        let content = match newest.content {
            Some(content) if proposals.is_mine(newest.content) => content,
            _ => self.fresh_content(proposals),
        };
        let version = proposals.next_version(newest, Some(content));
        clean_up.get_or_insert_with(|| self.withdraw_on_drop(proposals));
        let until = self.env.mono() + self.settings.validity();
        self.propose(Purpose::Acquire, &proposals.key, promised.ballot, version, None).await?;
        if self.env.mono() >= until {
            return Err(Failure::Late);
        }
        let proof = QuorumProof { proposals: proposals.clone(), content };
        Ok(Grant::new(proof, Lease::until(Some(until)), Some(Token(version.number))))
    }

    /// Extends the lease by writing a new version of the register with the same holder. Contenders see the
    /// new version and restart their wait.
    async fn try_extend(&self, proof: &QuorumProof) -> Result<Extended, Failure> {
        let key = &proof.proposals.key;
        let Promised { ballot, seen } = self.prepare(Purpose::Extend, key, |_| true).await?;
        let newest = seen.version();
        if newest.content != Some(proof.content) {
            // The register no longer names us as the holder, so the lock is lost. Write its newest version to
            // a majority, so that a later read cannot bring our old value back.
            self.propose(Purpose::Extend, key, ballot, newest, None).await?;
            return Ok(Extended::NotHeld);
        }
        let version = proof.proposals.next_version(newest, Some(proof.content));
        let until = self.env.mono() + self.settings.validity();
        self.propose(Purpose::Extend, key, ballot, version, None).await?;
        Ok(if self.env.mono() < until { Extended::Until(Some(until)) } else { Extended::Unknown })
    }

    /// Reads the register. The status is unknown unless a majority agrees on its content.
    pub(super) async fn status_of_majority(&self, name: Arc<str>, proof: Option<&QuorumProof>) -> Status {
        let agree = |seen: &NodeReports| seen.agreeing() >= self.settings.majority();
        match self.round(Purpose::Status, RegisterRequest::Read { key: name }, None, agree).await {
            Ok(seen) if agree(&seen) => status_of(seen.version().content, proof),
            _ => Status::Unknown,
        }
    }
}

/// The quorum lock: a lease in a register that clients replicate with Paxos. The number of the register's version
/// is the fencing token.
#[derive(Clone)]
pub struct QuorumLock<E, P> {
    pub(super) env: E,
    pub(super) nodes: Rc<[P]>,
    pub(super) settings: Rc<QuorumSettings>,
    /// The largest ballot number that this process has heard of.
    pub(super) largest_number: Rc<Cell<u64>>,
    pub(super) observed: Rc<RefCell<ObservedVersions>>,
    /// `None` without the defect `stale-promise-counted`.
    pub(super) latest_prepares: Option<Rc<LatestPrepares>>,
    /// The back-off of each lock whose last acquire gave up. The next one continues it: otherwise impatient callers
    /// would never pause, and outbid each other and the holder for ever.
    pub(super) interrupted: Rc<RefCell<BTreeMap<Arc<str>, BackOff>>>,
    /// The withdrawals that have been outbid and are still retried. New acquires wait for these: otherwise
    /// withdrawals pile up, and outbid every proposal.
    pub(super) contested: Rc<RefCell<Vec<Rc<ProposalHistory>>>>,
    /// Whether an outbid extension backs off like a contender, as it does in plans up to format 3.
    pub(super) holder_backs_off: bool,
}

impl<E: Env, P: Registers> QuorumLock<E, P> {
    pub fn new(env: E, nodes: Vec<P>, settings: QuorumSettings) -> QuorumLock<E, P> {
        QuorumLock {
            env,
            nodes: nodes.into(),
            latest_prepares: defective::latest_prepares(&settings),
            settings: Rc::new(settings),
            largest_number: Rc::default(),
            observed: Rc::default(),
            interrupted: Rc::default(),
            contested: Rc::default(),
            holder_backs_off: false,
        }
    }
}

/// The data that a client needs to extend and release a tenure.
pub struct QuorumProof {
    proposals: Rc<ProposalHistory>,
    content: StoreValue,
}

/// The status of a lock whose register has this content.
pub(super) fn status_of(content: Option<StoreValue>, proof: Option<&QuorumProof>) -> Status {
    match content {
        None => Status::Free,
        Some(content) => Status::Held { by_me: proof.is_some_and(|proof| proof.content == content) },
    }
}
