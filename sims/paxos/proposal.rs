//! The two phases of a proposal: ask for promises under a ballot, then write once under it.

use super::PaxosLock;
use super::round::{Failure, RetryMode, Seen};
use crate::stores::Purpose;
use crate::stores::register::{Ballot, RegisterRequest, Registers, Version};
use fencepost_lock::Env;
use fencepost_model::StoreValue;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

/// The contents that one acquire has proposed. Its extensions and its release use the same claim.
pub(super) struct ProposalHistory {
    pub key: Arc<str>,
    /// The contents of its proposals. A new one is drawn whenever somebody else's version came
    /// between.
    contents: RefCell<Vec<StoreValue>>,
    /// The largest version number that it has proposed.
    number: Cell<u64>,
}

impl ProposalHistory {
    pub fn of(key: Arc<str>) -> Rc<ProposalHistory> {
        Rc::new(ProposalHistory { key, contents: RefCell::new(Vec::new()), number: Cell::new(0) })
    }

    /// Whether the claim has proposed this content.
    pub fn is_mine(&self, content: Option<StoreValue>) -> bool {
        content.is_some_and(|content| self.contents.borrow().contains(&content))
    }

    /// Returns the version that follows `version`. No two versions of a claim have the same number:
    /// a contender that has seen one of them for a whole lease may not have seen the other.
    pub fn next_version(&self, version: Version, content: Option<StoreValue>) -> Version {
        self.number.set(version.number.max(self.number.get()) + 1);
        Version { number: self.number.get(), content }
    }
}

/// A ballot that a majority has promised to respect, and what these nodes have accepted.
pub(super) struct Promised {
    pub ballot: Ballot,
    pub seen: Seen,
}

/// The result of giving up a claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum GiveUpResult {
    /// A majority had the claim's version. The register is empty now.
    Released,
    /// No majority had the claim's version.
    NotHeld,
}

impl<E: Env, P: Registers> PaxosLock<E, P> {
    /// Remembers the number of a ballot, so that our next ballot is larger.
    pub(super) fn heard_of(&self, ballot: Ballot) {
        self.largest_number.set(self.largest_number.get().max(ballot.number));
    }

    /// Draws a content that nobody else has, and adds it to the claim.
    pub(super) fn fresh_content(&self, claim: &ProposalHistory) -> StoreValue {
        let content = StoreValue::Opaque(self.env.random());
        claim.contents.borrow_mut().push(content);
        content
    }

    /// The first phase: a majority promises to accept nothing under a smaller ballot, and reports
    /// what it has accepted.
    pub(super) async fn prepare(
        &self,
        purpose: Purpose,
        key: &Arc<str>,
        enough: impl Fn(&Seen) -> bool,
    ) -> Result<Promised, Failure> {
        let ballot = Ballot { number: self.largest_number.get() + 1, tie_breaker: self.env.random() };
        self.heard_of(ballot);
        let seen =
            self.read_state(purpose, RegisterRequest::Prepare { key: key.clone(), ballot }, enough).await?;
        Ok(Promised { ballot, seen })
    }

    /// The second phase: a majority accepts the version.
    pub(super) async fn propose(
        &self,
        purpose: Purpose,
        key: &Arc<str>,
        ballot: Ballot,
        version: Version,
        persistence: RetryMode,
    ) -> Result<(), Failure> {
        let request = RegisterRequest::Accept { key: key.clone(), ballot, version };
        self.send_accept(purpose, request, persistence).await
    }

    /// Gives up a claim. If the newest version is its own or empty, an empty one follows. If it is
    /// somebody else's, that version is proposed again, so that a majority has it and no node keeps
    /// ours. The requests go on in the background until each node has answered or `outdated` is
    /// set.
    pub(super) async fn give_up(
        &self,
        claim: &ProposalHistory,
        outdated: &Rc<Cell<bool>>,
    ) -> Result<GiveUpResult, Failure> {
        let majority = self.settings.majority();
        let agree = |seen: &Seen| seen.count(|content| content == seen.version().content) >= majority;
        let none_mine = |seen: &Seen| seen.count(|content| claim.is_mine(content)) == 0;
        let clear = |seen: &Seen| none_mine(seen) || agree(seen);
        let Promised { ballot, seen } = self.prepare(Purpose::Release, &claim.key, clear).await?;
        let newest = seen.version();
        let is_mine = claim.is_mine(newest.content);
        let version = match newest.content {
            Some(_) if !is_mine => newest,
            _ => claim.next_version(newest, None),
        };
        let persistence = RetryMode::UntilAnswered(outdated.clone());
        self.propose(Purpose::Release, &claim.key, ballot, version, persistence).await?;
        let was_held = is_mine && agree(&seen);
        Ok(if was_held { GiveUpResult::Released } else { GiveUpResult::NotHeld })
    }
}
