//! Replacements for parts of the algorithm, used when certain defects are switched on.

use super::PaxosLock;
use super::lock::{PaxosProof, status_of};
use super::proposal::ProposalHistory;
use super::round::Failure;
use crate::shared::polling::UndoOnDrop;
use crate::stores::Purpose;
use crate::stores::register::{RegisterAnswer, RegisterRequest, Registers};
use fencepost_lock::{Env, Grant, Reply, Status};
use std::rc::Rc;
use std::sync::Arc;

/// Implements the defect `adopts-nothing`.
impl<E: Env, P: Registers> PaxosLock<E, P> {
    /// A deliberately buggy acquire. It decides that the lock is free from an earlier read, which may be
    /// stale, and ignores the accepted values that the prepare phase returns.
    pub(super) async fn try_without_adopting(
        &self,
        proposals: &Rc<ProposalHistory>,
        clean_up: &mut Option<UndoOnDrop>,
    ) -> Result<Grant<PaxosProof>, Failure> {
        let newest = self.read_if_free(proposals).await?;
        let promised = self.prepare(Purpose::Acquire, &proposals.key, |_| true).await?;
        self.take(proposals, clean_up, &promised, newest).await
    }
}

/// Implements the defect `ownership-read-one-node`.
impl<E: Env, P: Registers> PaxosLock<E, P> {
    /// Asks only the first node. If that node knows of no holder or does not answer, the lock
    /// counts as free.
    pub(super) async fn status_of_one_node(&self, name: Arc<str>, proof: Option<&PaxosProof>) -> Status {
        let until = self.env.mono() + self.settings.command_timeout;
        let reply = self.nodes[0].run(Purpose::Status, RegisterRequest::Read { key: name }, until).await;
        let content = match reply {
            Reply::Done(RegisterAnswer::State(Some(accepted))) => accepted.version.content,
            _ => None,
        };
        status_of(content, proof)
    }
}
