//! The planted bugs: first the steps that they change, then the code that replaces those steps.

use super::lock::{QuorumProof, status_of};
use super::proposal::ProposalHistory;
use super::round::{Failure, LatestPrepares};
use super::{QuorumDefect, QuorumLock, QuorumSettings};
use crate::shared::polling::UndoOnDrop;
use crate::stores::Purpose;
use crate::stores::register::{RegisterAnswer, RegisterRequest, Registers};
use fencepost_lock::{Env, Grant, Reply, Status};
use std::rc::Rc;
use std::sync::Arc;

impl<E: Env, P: Registers> QuorumLock<E, P> {
    /// Makes one attempt with `try_acquire`.
    pub(super) async fn attempt(
        &self,
        proposals: &Rc<ProposalHistory>,
        clean_up: &mut Option<UndoOnDrop>,
    ) -> Result<Grant<QuorumProof>, Failure> {
        if self.settings.has(QuorumDefect::AdoptsNothing) {
            return Box::pin(self.try_without_adopting(proposals, clean_up)).await;
        }
        self.try_acquire(proposals, clean_up).await
    }

    /// Asks a majority who holds the lock.
    pub(super) async fn read_status(&self, name: Arc<str>, proof: Option<&QuorumProof>) -> Status {
        if self.settings.has(QuorumDefect::OwnershipReadOneNode) {
            return self.status_of_one_node(name, proof).await;
        }
        self.status_of_majority(name, proof).await
    }
}

/// The state of the defect `stale-promise-counted`; `None` without it.
pub(super) fn latest_prepares(settings: &QuorumSettings) -> Option<Rc<LatestPrepares>> {
    settings.has(QuorumDefect::StalePromiseCounted).then(Rc::default)
}

/// Implements the defect `adopts-nothing`.
impl<E: Env, P: Registers> QuorumLock<E, P> {
    /// A deliberately buggy acquire. It decides that the lock is free from an earlier read, which may be
    /// stale, and ignores the accepted values that the prepare phase returns.
    async fn try_without_adopting(
        &self,
        proposals: &Rc<ProposalHistory>,
        clean_up: &mut Option<UndoOnDrop>,
    ) -> Result<Grant<QuorumProof>, Failure> {
        let newest = self.read_if_free(proposals).await?;
        let promised = self.prepare(Purpose::Acquire, &proposals.key, |_| true).await?;
        self.take(proposals, clean_up, &promised, newest).await
    }
}

/// Implements the defect `ownership-read-one-node`.
impl<E: Env, P: Registers> QuorumLock<E, P> {
    /// Asks only the first node. If that node knows of no holder or does not answer, the lock
    /// counts as free.
    async fn status_of_one_node(&self, name: Arc<str>, proof: Option<&QuorumProof>) -> Status {
        let until = self.env.mono() + self.settings.command_timeout;
        let reply = self.nodes[0].run(Purpose::Status, RegisterRequest::Read { key: name }, until).await;
        let content = match reply {
            Reply::Done(RegisterAnswer::State(Some(accepted))) => accepted.version.content,
            _ => None,
        };
        status_of(content, proof)
    }
}
