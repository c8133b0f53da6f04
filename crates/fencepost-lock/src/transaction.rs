//! A transaction at the resource, as the owner's code uses it.

use crate::{
    LockLost, ObservedEnv, Owner, Reply, ResourceOperation, ResourceReply, ResourceRequest, TransactionId,
};
use fencepost_model::{LockId, OpTag, OwnerId, Span, TenureId, Token};
use std::cell::Cell;

/// Everything that an owner does at the resource during one tenure, over a connection of its own.
/// The transaction begins with the first operation. Dropping it before the commit closes the
/// connection, which rolls it back.
pub struct Transaction<E: ObservedEnv> {
    env: E,
    owner: OwnerId,
    /// The acquire that got the lock for this transaction.
    tag: OpTag,
    tenure: TenureId,
    lock: LockId,
    token: Cell<Option<Token>>,
    /// The time after which the outcome of an operation counts as unknown.
    timeout: Span,
    id: TransactionId,
    session: E::Session,
    sequence: Cell<u32>,
    state: Cell<State>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    New,
    Open,
    /// The transaction was committed or rolled back, or an unanswered request closed its connection.
    Over,
}

impl<E: ObservedEnv> Transaction<E> {
    pub(crate) fn new(
        owner: &Owner<E>,
        (lock, tenure, tag): (LockId, TenureId, OpTag),
        token: Option<Token>,
    ) -> Transaction<E> {
        Transaction {
            env: owner.env.clone(),
            owner: owner.id,
            tag,
            tenure,
            lock,
            token: Cell::new(token),
            timeout: owner.plan.resource_timeout,
            id: TransactionId { owner: owner.id, life: tag.incarnation, number: tag.attempt },
            session: owner.env.session(),
            sequence: Cell::new(0),
            state: Cell::new(State::New),
        }
    }

    /// Makes all writes visible to others. Sends nothing if the transaction has no operations.
    pub async fn commit(&self) -> Result<(), LockLost> {
        if self.state.get() == State::New {
            return Ok(());
        }
        match self.operate(ResourceOperation::Commit).await? {
            ResourceReply::Committed => Ok(()),
            _ => Err(LockLost::Notified),
        }
    }

    /// Undoes all writes, unless the transaction is already over. If no answer arrives, closing the
    /// connection undoes them.
    pub async fn roll_back(&self) {
        if self.state.get() == State::Open {
            self.operate(ResourceOperation::RollBack).await.ok();
        }
    }

    pub(crate) fn set_token(&self, token: Token) {
        self.token.set(Some(token));
    }

    /// Returns the number of the tenure's next operation, whether or not it is part of the
    /// transaction.
    pub(crate) fn next_sequence(&self) -> u32 {
        self.sequence.set(self.sequence.get() + 1);
        self.sequence.get()
    }

    /// Sends an operation within the transaction. An unknown outcome closes the connection, which ends the
    /// transaction.
    pub(crate) async fn operate(&self, operation: ResourceOperation) -> Result<ResourceReply, LockLost> {
        if self.state.get() == State::Over {
            return Err(LockLost::Unknown);
        }
        let is_last = matches!(operation, ResourceOperation::Commit | ResourceOperation::RollBack);
        self.state.set(if is_last { State::Over } else { State::Open });
        let (lock, token, sequence) = (self.lock, self.token.get(), self.next_sequence());
        let request = ResourceRequest { lock, operation, token, sequence, transaction: Some(self.id) };
        let deadline = self.env.mono() + self.timeout;
        let tag = self.env.tag_operation(self.owner, self.tag.attempt);
        let asked = self.env.resource(Some(&self.session), request, deadline);
        match self.env.run_tagged(tag, Some(self.tenure), asked).await {
            Reply::Done(reply) => Ok(reply),
            Reply::Refused | Reply::Unknown => {
                self.state.set(State::Over);
                Err(LockLost::Unknown)
            }
        }
    }
}
