//! Acquire, extend, release and status of the Paxos lock.

use super::observed_versions::{LeaseJudgement, ObservedVersions};
use super::proposal::{Promised, ProposalHistory};
use super::round::{Failure, LatestPrepares, NodeReports};
use super::{PaxosDefect, PaxosSettings};
use crate::shared::polling::{UndoOnDrop, pause_before_retry};
use crate::stores::Purpose;
use crate::stores::register::{RegisterRequest, Registers, Version};
use fencepost_lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Status};
use fencepost_model::{Mono, Refusal, Span, StoreValue, Token};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// A lock stored in a register that is replicated with Paxos.
///
/// Source of the two phases: CASPaxos (D. Rystsov, 2018, arXiv 1802.07000). Each change of
/// the register is a proposal of its own, and clients are the proposers. The version's number
/// is the fencing token.
#[derive(Clone)]
pub struct PaxosLock<E, P> {
    pub(super) env: E,
    pub(super) nodes: Rc<[P]>,
    pub(super) settings: Rc<PaxosSettings>,
    /// The largest ballot number that this process has heard of.
    pub(super) largest_number: Rc<Cell<u64>>,
    pub(super) observed: Rc<RefCell<ObservedVersions>>,
    /// `None` without the defect `stale-promise-counted`.
    pub(super) latest_prepares: Option<Rc<LatestPrepares>>,
    /// The back-off of each lock whose last acquire gave up. The next one continues it: otherwise impatient callers
    /// would never pause, and outbid each other and the holder for ever.
    interrupted: Rc<RefCell<BTreeMap<Arc<str>, BackOff>>>,
    /// The withdrawals that have been outbid and are still retried. New acquires wait for these: otherwise
    /// withdrawals pile up, and outbid every proposal.
    pub(super) contested: Rc<RefCell<Vec<Rc<ProposalHistory>>>>,
    /// Whether an outbid extension backs off like a contender, as it does in plans up to format 3.
    pub(super) holder_backs_off: bool,
}

#[derive(Clone, Copy)]
struct BackOff {
    until: Mono,
    /// The number of proposals in a row that were outbid.
    failures: u32,
}

/// The data that a client needs to extend and release a tenure.
pub struct PaxosProof {
    proposals: Rc<ProposalHistory>,
    content: StoreValue,
}

/// The status of a lock whose register has this content.
pub(super) fn status_of(content: Option<StoreValue>, proof: Option<&PaxosProof>) -> Status {
    match content {
        None => Status::Free,
        Some(content) => Status::Held { by_me: proof.is_some_and(|proof| proof.content == content) },
    }
}

impl<E: Env, P: Registers> PaxosLock<E, P> {
    pub fn new(env: E, nodes: Vec<P>, settings: PaxosSettings) -> PaxosLock<E, P> {
        PaxosLock {
            env,
            nodes: nodes.into(),
            latest_prepares: settings.has(PaxosDefect::StalePromiseCounted).then(Rc::default),
            settings: Rc::new(settings),
            largest_number: Rc::default(),
            observed: Rc::default(),
            interrupted: Rc::default(),
            contested: Rc::default(),
            holder_backs_off: false,
        }
    }

    /// Tries once to acquire the lock: runs the prepare phase, and proposes a new version if the lock is free
    /// or expired.
    async fn try_acquire(
        &self,
        proposals: &Rc<ProposalHistory>,
        clean_up: &mut Option<UndoOnDrop>,
    ) -> Result<Grant<PaxosProof>, Failure> {
        let promised = self.prepare(Purpose::Acquire, &proposals.key, |_| true).await?;
        let newest = promised.seen.version();
        if newest.content.is_some() && !proposals.is_mine(newest.content) {
            // Another client holds the lock. After our prepare, a majority rejects older ballots, so it is
            // safe to start timing that client's lease.
            let now = self.env.mono();
            let verdict =
                self.observed.borrow_mut().seen_on_majority(&proposals.key, newest, now, &self.settings);
            if verdict != LeaseJudgement::Over {
                return Err(Failure::Held {
                    certain: promised.seen.count_version(newest) >= self.settings.majority(),
                });
            }
        }
        self.take(proposals, clean_up, &promised, newest).await
    }

    /// Tries to take the lock by proposing the register's next version with our value.
    pub(super) async fn take(
        &self,
        proposals: &Rc<ProposalHistory>,
        clean_up: &mut Option<UndoOnDrop>,
        promised: &Promised,
        newest: Version,
    ) -> Result<Grant<PaxosProof>, Failure> {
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
        let proof = PaxosProof { proposals: proposals.clone(), content };
        Ok(Grant::new(proof, Lease::until(Some(until)), Some(Token(version.number))))
    }

    /// Reads the register, and returns its newest version if the lock may be free. Unlike a prepare, a read
    /// disturbs nobody's proposal and costs no disk sync.
    pub(super) async fn read_if_free(&self, proposals: &ProposalHistory) -> Result<Version, Failure> {
        let majority = self.settings.majority();
        let agree = |seen: &NodeReports| seen.count_version(seen.version()) >= majority;
        let read = RegisterRequest::Read { key: proposals.key.clone() };
        let seen = self.round(Purpose::Acquire, read, None, agree).await?;
        let newest = seen.version();
        if newest.content.is_none() || proposals.is_mine(newest.content) {
            return Ok(newest);
        }
        let (now, mut observed) = (self.env.mono(), self.observed.borrow_mut());
        let certain = agree(&seen);
        let verdict = if certain {
            observed.seen_on_majority(&proposals.key, newest, now, &self.settings)
        } else {
            observed.seen_on_minority(&proposals.key, newest, now, &self.settings)
        };
        if verdict == LeaseJudgement::Wait { Err(Failure::Held { certain }) } else { Ok(newest) }
    }

    /// Draws a random pause, so that contenders do not retry in lockstep. The more proposals have failed in a
    /// row, the longer it may be.
    pub(super) fn pause(&self, failures: u32) -> Span {
        self.env.random_span(self.settings.retry_min, self.settings.longest_pause(failures))
    }

    /// The pause after an outbid extension. It is shorter than any contender's, because the lease is running out.
    fn pause_of_holder(&self, failures: u32) -> Span {
        if self.holder_backs_off {
            return self.pause(failures);
        }
        self.env.random_span(Span::ZERO, self.settings.retry_min)
    }

    fn back_off(&self, failures: u32) -> BackOff {
        BackOff { until: self.env.mono() + self.pause(failures), failures }
    }

    /// Polls the register after a failed attempt, until the lock may be free. Returns the latest reason for a
    /// refusal if the caller's deadline would pass first.
    async fn wait(
        &self,
        proposals: &ProposalHistory,
        until: Mono,
        mut back_off: BackOff,
        mut last: Failure,
    ) -> Result<(), Refusal> {
        loop {
            if back_off.until >= until {
                self.interrupted.borrow_mut().insert(proposals.key.clone(), back_off);
                return Err(last.refusal());
            }
            self.env.sleep_until_retry(back_off.until).await;
            let Err(failure) = self.read_if_free(proposals).await else { return Ok(()) };
            back_off =
                self.back_off(if matches!(failure, Failure::Held { .. }) { 0 } else { back_off.failures });
            last = failure;
        }
    }

    /// Extends the lease by writing a new version of the register with the same holder. Contenders see the
    /// new version and restart their wait.
    async fn renew(&self, proof: &PaxosProof) -> Result<Extended, Failure> {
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
}

impl<E: Env, P: Registers> Lock for PaxosLock<E, P> {
    type Proof = PaxosProof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<PaxosProof> {
        let proposals = ProposalHistory::of(ask.name.clone());
        let (mut clean_up, mut failures) = (None, 0);
        while self.contested.borrow().iter().any(|it| it.key == ask.name) {
            if !pause_before_retry(
                &self.env,
                (self.settings.retry_min, self.settings.retry_max),
                ask.wait_until,
            )
            .await
            {
                return Acquired::Refused(Refusal::TimedOut);
            }
        }
        let interrupted = self.interrupted.borrow().get(&ask.name).copied();
        if let Some(back_off) = interrupted.filter(|it| self.env.mono() < it.until + self.settings.retry_max)
        {
            failures = back_off.failures;
            if let Err(refusal) = self.wait(&proposals, ask.wait_until, back_off, Failure::Outbid).await {
                return Acquired::Refused(refusal);
            }
        }
        loop {
            let tried = if self.settings.has(PaxosDefect::AdoptsNothing) {
                self.try_without_adopting(&proposals, &mut clean_up).await
            } else {
                self.try_acquire(&proposals, &mut clean_up).await
            };
            let failure = match tried {
                Ok(grant) => {
                    clean_up.into_iter().for_each(UndoOnDrop::settled);
                    return Acquired::Granted(grant);
                }
                Err(failure) => failure,
            };
            failures = if failure == Failure::Outbid { failures + 1 } else { 0 };
            if let Err(refusal) =
                self.wait(&proposals, ask.wait_until, self.back_off(failures), failure).await
            {
                // If this acquire has sent a proposal, its outcome is unknown: the proposal may have been
                // accepted, or may still arrive.
                return if clean_up.is_some() { Acquired::Unknown } else { Acquired::Refused(refusal) };
            }
        }
    }

    async fn extend(&self, proof: &PaxosProof) -> Extended {
        let until = self.env.mono() + self.settings.command_timeout;
        for failures in 1.. {
            match self.renew(proof).await {
                Ok(extended) => return extended,
                Err(Failure::Outbid) if self.env.mono() < until => {
                    self.env.sleep(self.pause_of_holder(failures)).await
                }
                Err(_) => break,
            }
        }
        Extended::Unknown
    }

    async fn release(&self, proof: &PaxosProof) -> Released {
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

    async fn status(&self, name: Arc<str>, proof: Option<&PaxosProof>) -> Status {
        if self.settings.has(PaxosDefect::OwnershipReadOneNode) {
            return self.status_of_one_node(name, proof).await;
        }
        let agree = |seen: &NodeReports| seen.agreeing() >= self.settings.majority();
        match self.round(Purpose::Status, RegisterRequest::Read { key: name }, None, agree).await {
            Ok(seen) if agree(&seen) => status_of(seen.version().content, proof),
            _ => Status::Unknown,
        }
    }
}
