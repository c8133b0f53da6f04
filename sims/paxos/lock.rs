//! Acquire, extend, release and status of the Paxos lock.

use super::observed_versions::{LeaseJudgement, ObservedVersions};
use super::proposal::{GiveUpResult, Promised, ProposalHistory};
use super::round::{Failure, NOTHING, RetryMode, Seen};
use super::{PaxosDefect, PaxosSettings};
use crate::polling::UndoOnDrop;
use crate::stores::Purpose;
use crate::stores::register::{RegisterRequest, Registers, Version};
use fencepost_lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Status};
use fencepost_model::{Mono, Refusal, Span, StoreValue, Token};
use std::cell::{Cell, RefCell};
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
}

/// The data that a client needs to extend and release a tenure.
pub struct PaxosProof {
    proposals: Rc<ProposalHistory>,
    content: StoreValue,
}

/// The result of one attempt.
pub(super) enum AttemptResult<P> {
    Granted(Grant<P>),
    /// Somebody else holds the lock. `certain` means that a majority of nodes confirmed this.
    Held {
        certain: bool,
    },
    /// A majority accepted the proposal, but only after the lease was over.
    Late,
    Failed(Failure),
}

/// The result of reading the register without a proposal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReadResult {
    /// The lock may be free, so an attempt is worthwhile.
    Try,
    /// Somebody else holds the lock. `certain` means that a majority of nodes confirmed this.
    Held {
        certain: bool,
    },
    Silent,
}

/// The refusal to report after seeing another holder: `Held` only if a majority of nodes confirmed that
/// holder.
const fn held(certain: bool) -> Refusal {
    if certain { Refusal::Held } else { Refusal::TimedOut }
}

impl PaxosProof {
    /// Whether this register value was written by this tenure.
    pub(super) fn is_of(&self, content: Option<StoreValue>) -> bool {
        content == Some(self.content)
    }
}

impl<E: Env, P: Registers> PaxosLock<E, P> {
    pub fn new(env: E, nodes: Vec<P>, settings: PaxosSettings) -> PaxosLock<E, P> {
        PaxosLock {
            env,
            nodes: nodes.into(),
            settings: Rc::new(settings),
            largest_number: Rc::default(),
            observed: Rc::default(),
        }
    }

    /// Tries once to acquire the lock: runs the prepare phase, and proposes a new version if the lock is free
    /// or expired.
    async fn try_acquire(
        &self,
        proposals: &Rc<ProposalHistory>,
        clean_up: &mut Option<UndoOnDrop>,
    ) -> AttemptResult<PaxosProof> {
        let promised = match self.prepare(Purpose::Acquire, &proposals.key, |_| true).await {
            Ok(promised) => promised,
            Err(failure) => return AttemptResult::Failed(failure),
        };
        let newest = promised.seen.version();
        if newest.content.is_some() && !proposals.is_mine(newest.content) {
            // A majority now rejects older ballots, so it is safe to start timing this version's lease.
            let now = self.env.mono();
            let verdict = self.observed.borrow_mut().settled(&proposals.key, newest, now, &self.settings);
            if verdict != LeaseJudgement::Over {
                return AttemptResult::Held {
                    certain: promised.seen.showing(newest) >= self.settings.majority(),
                };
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
    ) -> AttemptResult<PaxosProof> {
        let content = match newest.content {
            Some(content) if proposals.is_mine(newest.content) => content,
            _ => self.fresh_content(proposals),
        };
        let version = proposals.next_version(newest, Some(content));
        clean_up.get_or_insert_with(|| self.give_up_on_drop(proposals));
        let until = self.env.mono() + self.settings.validity();
        let (ballot, once) = (promised.ballot, RetryMode::Once);
        if let Err(failure) = self.propose(Purpose::Acquire, &proposals.key, ballot, version, once).await {
            return AttemptResult::Failed(failure);
        }
        if self.env.mono() >= until {
            return AttemptResult::Late;
        }
        let proof = PaxosProof { proposals: proposals.clone(), content };
        let token = Some(Token(version.number));
        AttemptResult::Granted(Grant::new(proof, Lease::until(Some(until)), token))
    }

    /// Reads what nodes have accepted, without asking for promises. That disturbs nobody's proposal
    /// and costs no sync.
    pub(super) async fn look(&self, proposals: &ProposalHistory) -> (ReadResult, Version) {
        let majority = self.settings.majority();
        let agree = |seen: &Seen| seen.showing(seen.version()) >= majority;
        let read = RegisterRequest::Read { key: proposals.key.clone() };
        let seen = self.read_state(Purpose::Acquire, read, agree).await;
        let Ok(seen) = seen else { return (ReadResult::Silent, NOTHING) };
        let newest = seen.version();
        if newest.content.is_none() || proposals.is_mine(newest.content) {
            return (ReadResult::Try, newest);
        }
        let (now, mut observed) = (self.env.mono(), self.observed.borrow_mut());
        let certain = agree(&seen);
        let verdict = if certain {
            observed.settled(&proposals.key, newest, now, &self.settings)
        } else {
            observed.seen_on_minority(&proposals.key, newest, now, &self.settings)
        };
        (if verdict == LeaseJudgement::Wait { ReadResult::Held { certain } } else { ReadResult::Try }, newest)
    }

    /// Draws a random pause, so that contenders do not retry in lockstep. The more proposals have failed in a
    /// row, the longer it may be.
    pub(super) fn pause(&self, failures: u32) -> Span {
        self.env.random_span(self.settings.retry_min, self.settings.longest_pause(failures))
    }

    /// Polls the register until the lock may be free, and keeps the reason for a refusal up to date. Returns
    /// an error if the caller's deadline would pass first.
    async fn wait(
        &self,
        proposals: &ProposalHistory,
        until: Mono,
        mut failures: u32,
        refusal: &mut Refusal,
    ) -> Result<(), ()> {
        loop {
            let next = self.env.mono() + self.pause(failures);
            if next >= until {
                return Err(());
            }
            self.env.sleep_until(next).await;
            match self.look(proposals).await.0 {
                ReadResult::Try => return Ok(()),
                ReadResult::Held { certain } => (*refusal, failures) = (held(certain), 0),
                ReadResult::Silent => *refusal = Refusal::NoMajority,
            }
        }
    }

    /// Extends the lease by proposing another version with the same content.
    async fn renew(&self, proof: &PaxosProof) -> Result<Extended, Failure> {
        let key = &proof.proposals.key;
        let Promised { ballot, seen } = self.prepare(Purpose::Extend, key, |_| true).await?;
        let newest = seen.version();
        if !proof.is_of(newest.content) {
            // The lock is lost. Propose the newer version again, so that our old one cannot reappear.
            self.propose(Purpose::Extend, key, ballot, newest, RetryMode::Once).await?;
            return Ok(Extended::NotHeld);
        }
        let version = proof.proposals.next_version(newest, Some(proof.content));
        let until = self.env.mono() + self.settings.validity();
        self.propose(Purpose::Extend, key, ballot, version, RetryMode::Once).await?;
        Ok(if self.env.mono() < until { Extended::Until(Some(until)) } else { Extended::Unknown })
    }
}

impl<E: Env, P: Registers> Lock for PaxosLock<E, P> {
    type Proof = PaxosProof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<PaxosProof> {
        let proposals = ProposalHistory::of(ask.name.clone());
        let (mut clean_up, mut failures) = (None, 0);
        loop {
            let tried = if self.settings.has(PaxosDefect::AdoptsNothing) {
                self.try_without_adopting(&proposals, &mut clean_up).await
            } else {
                self.try_acquire(&proposals, &mut clean_up).await
            };
            failures = if matches!(tried, AttemptResult::Failed(Failure::Outbid)) { failures + 1 } else { 0 };
            let mut refusal = match tried {
                AttemptResult::Granted(grant) => {
                    clean_up.into_iter().for_each(UndoOnDrop::settled);
                    return Acquired::Granted(grant);
                }
                AttemptResult::Held { certain } => held(certain),
                AttemptResult::Late | AttemptResult::Failed(Failure::Outbid) => Refusal::TimedOut,
                AttemptResult::Failed(Failure::Silent) => Refusal::NoMajority,
            };
            if self.wait(&proposals, ask.wait_until, failures, &mut refusal).await.is_err() {
                // A proposal of ours may have been accepted, or may still arrive.
                return if clean_up.is_some() { Acquired::Unknown } else { Acquired::Refused(refusal) };
            }
        }
    }

    async fn extend(&self, proof: &PaxosProof) -> Extended {
        let give_up = self.env.mono() + self.settings.command_timeout;
        for failures in 1.. {
            match self.renew(proof).await {
                Ok(extended) => return extended,
                Err(Failure::Silent) => return Extended::Unknown,
                Err(Failure::Outbid) if self.env.mono() >= give_up => return Extended::Unknown,
                Err(Failure::Outbid) => self.env.sleep(self.pause(failures)).await,
            }
        }
        Extended::Unknown
    }

    async fn release(&self, proof: &PaxosProof) -> Released {
        let clean_up = self.give_up_on_drop(&proof.proposals);
        let give_up = self.env.mono() + self.settings.command_timeout;
        for failures in 1.. {
            let outdated = Rc::new(Cell::new(false));
            match self.give_up(&proof.proposals, &outdated).await {
                Ok(given_up) => {
                    clean_up.settled();
                    let released = given_up == GiveUpResult::Released;
                    return if released { Released::Released } else { Released::NotHeld };
                }
                Err(Failure::Outbid) if self.env.mono() < give_up => {
                    outdated.set(true);
                    self.env.sleep(self.pause(failures)).await;
                }
                Err(_) => {
                    outdated.set(true);
                    break;
                }
            }
        }
        Released::Unknown
    }

    async fn status(&self, name: Arc<str>, proof: Option<&PaxosProof>) -> Status {
        if self.settings.has(PaxosDefect::OwnershipReadOneNode) {
            return self.status_of_one_node(name, proof).await;
        }
        let majority = self.settings.majority();
        let same = |seen: &Seen| seen.count(|content| content == seen.version().content) >= majority;
        let Ok(seen) = self.read_state(Purpose::Status, RegisterRequest::Read { key: name }, same).await
        else {
            return Status::Unknown;
        };
        match seen.version().content {
            _ if !same(&seen) => Status::Unknown,
            None => Status::Free,
            content => Status::Held { by_me: proof.is_some_and(|proof| proof.is_of(content)) },
        }
    }
}
