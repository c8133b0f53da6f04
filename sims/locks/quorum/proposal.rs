//! The two phases of a proposal: ask for promises under a ballot, then write once under it.

use super::round::{Failure, NodeReports, StopRetries};
use super::{QuorumDefect, QuorumLock};
use crate::shared::polling::UndoOnDrop;
use crate::stores::Purpose;
use crate::stores::register::{Ballot, RegisterRequest, Registers, Version};
use fencepost_lock::{Env, Released};
use fencepost_model::StoreValue;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

/// The register values that one acquire has proposed. Its extensions and its release share this history.
pub(super) struct ProposalHistory {
    pub key: Arc<str>,
    /// The random values that this acquire has proposed. It draws a new one whenever the register's newest
    /// value is not its own.
    contents: RefCell<Vec<StoreValue>>,
    /// The highest version number proposed so far.
    number: Cell<u64>,
}

impl ProposalHistory {
    pub fn of(key: Arc<str>) -> Rc<ProposalHistory> {
        Rc::new(ProposalHistory { key, contents: RefCell::new(Vec::new()), number: Cell::new(0) })
    }

    /// Whether this acquire has proposed the value.
    pub fn is_mine(&self, content: Option<StoreValue>) -> bool {
        content.is_some_and(|content| self.contents.borrow().contains(&content))
    }

    /// Returns a new version with `content`, numbered above `version` and all our earlier proposals. If a
    /// number were reused, contenders would mistake the new version for an old one whose lease has expired.
    pub fn next_version(&self, version: Version, content: Option<StoreValue>) -> Version {
        self.number.set(version.number.max(self.number.get()) + 1);
        Version { number: self.number.get(), content }
    }
}

/// The result of Paxos' prepare phase: the ballot that a majority promised to respect, and the versions that
/// those nodes had already accepted.
pub(super) struct Promised {
    pub ballot: Ballot,
    pub seen: NodeReports,
}

impl<E: Env, P: Registers> QuorumLock<E, P> {
    /// Remembers the number of a ballot, so that our next ballot is larger.
    pub(super) fn observe_ballot(&self, ballot: Ballot) {
        self.largest_number.set(self.largest_number.get().max(ballot.number));
    }

    /// Draws a unique register value, and records it in `proposals`.
    pub(super) fn fresh_content(&self, proposals: &ProposalHistory) -> StoreValue {
        let content = StoreValue::Opaque(self.env.random());
        proposals.contents.borrow_mut().push(content);
        content
    }

    /// The first phase: a majority promises to accept nothing under a smaller ballot, and reports
    /// what it has accepted.
    pub(super) async fn prepare(
        &self,
        purpose: Purpose,
        key: &Arc<str>,
        enough: impl Fn(&NodeReports) -> bool,
    ) -> Result<Promised, Failure> {
        let tie_breaker =
            if self.settings.has(QuorumDefect::BallotNotUnique) { 0 } else { self.env.random() };
        let ballot = Ballot { number: self.largest_number.get() + 1, tie_breaker };
        self.observe_ballot(ballot);
        let request = RegisterRequest::Prepare { key: key.clone(), ballot };
        let seen = self.round(purpose, request, None, enough).await?;
        Ok(Promised { ballot, seen })
    }

    /// The second phase: a majority accepts the version.
    pub(super) async fn propose(
        &self,
        purpose: Purpose,
        key: &Arc<str>,
        ballot: Ballot,
        version: Version,
        retries: Option<&StopRetries>,
    ) -> Result<(), Failure> {
        let request = RegisterRequest::Accept { key: key.clone(), ballot, version };
        self.round(purpose, request, retries, |_| true).await.map(drop)
    }

    /// Returns a guard that, when dropped, withdraws an acquire's proposals in the background, with retries.
    /// The withdrawal uses a higher ballot, so nodes reject any proposal that is still in flight.
    pub(super) fn withdraw_on_drop(&self, proposals: &Rc<ProposalHistory>) -> UndoOnDrop {
        let (lock, proposals) = (self.clone(), proposals.clone());
        UndoOnDrop::spawning(&self.env, async move {
            for failures in 1.. {
                let withdrawn = lock.withdraw(&proposals).await;
                lock.contested.borrow_mut().retain(|it| !Rc::ptr_eq(it, &proposals));
                match withdrawn {
                    Ok(_) => return,
                    Err(Failure::Outbid) => lock.contested.borrow_mut().push(proposals.clone()),
                    Err(_) => {}
                }
                lock.env.sleep_until_retry(lock.env.mono() + lock.pause(failures)).await;
            }
        })
    }

    /// Withdraws an acquire's proposals by writing an empty version. If the newest version belongs to another
    /// client, rewrites that version instead, so that no node keeps ours. After a success, the write is
    /// retried in the background on the nodes that have not answered.
    pub(super) async fn withdraw(&self, proposals: &ProposalHistory) -> Result<Released, Failure> {
        let agree = |seen: &NodeReports| seen.agreeing() >= self.settings.majority();
        let none_mine = |seen: &NodeReports| seen.count(|content| proposals.is_mine(content)) == 0;
        let clear = |seen: &NodeReports| none_mine(seen) || agree(seen);
        let Promised { ballot, seen } = self.prepare(Purpose::Release, &proposals.key, clear).await?;
        let newest = seen.version();
        let is_mine = proposals.is_mine(newest.content);
        let version = match newest.content {
            Some(_) if !is_mine => newest,
            _ => proposals.next_version(newest, None),
        };
        let stop = StopRetries::default();
        let proposed = self.propose(Purpose::Release, &proposals.key, ballot, version, Some(&stop)).await;
        proposed.inspect_err(|_| stop.set(true))?;
        Ok(if is_mine && agree(&seen) { Released::Released } else { Released::NotHeld })
    }
}
