//! Builds the etcd transactions that the mutex sends, and interprets etcd's replies.

use crate::shared::session::{SessionId, SessionStore};
use crate::stores::etcd::{
    EtcdAnswer, EtcdCommand, EtcdKeyspace, EtcdQuery, EtcdTransaction, EtcdView, KeyCondition, KeyOperation,
    KeySelection, LeaseId, Revision,
};
use std::sync::Arc;

pub(super) use crate::shared::contender_queue::prefix_of;

/// In etcd, a session is implemented as a lease.
impl SessionStore for EtcdKeyspace {
    fn opened(answer: &EtcdAnswer) -> Option<SessionId> {
        match answer {
            EtcdAnswer::Granted { lease } => Some(*lease),
            _ => None,
        }
    }

    fn keep_alive(lease: SessionId) -> EtcdQuery {
        EtcdQuery::KeepAlive { lease }
    }

    fn is_alive(view: &EtcdView) -> bool {
        *view == EtcdView::Alive
    }

    fn close(lease: SessionId) -> EtcdCommand {
        EtcdCommand::Revoke { lease }
    }
}

pub(super) fn key_of(prefix: &str, lease: LeaseId) -> Arc<str> {
    Arc::from(format!("{prefix}{lease:x}"))
}

/// A contender's position in the lock's queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Place {
    /// Create revision of the key, which is also the fencing token.
    pub created: Revision,
    pub is_first: bool,
}

/// Creates the contender's key unless it exists, and fetches the oldest key, which holds the lock.
pub(super) fn queue_up(prefix: &Arc<str>, key: &Arc<str>, lease: LeaseId) -> EtcdCommand {
    let first = KeyOperation::Get(KeySelection::First { prefix: prefix.clone() });
    let mine = KeyOperation::Get(KeySelection::Key(key.clone()));
    EtcdCommand::Transact(EtcdTransaction {
        when: KeyCondition::Created { key: key.clone(), at: 0 },
        then: vec![KeyOperation::Put { key: key.clone(), lease }, mine.clone(), first.clone()],
        otherwise: vec![mine, first],
    })
}

/// Reads the queue position from the reply to [`queue_up`]; `None` if the session has ended.
pub(super) fn place(answer: EtcdAnswer) -> Option<Place> {
    let EtcdAnswer::Transacted { found, .. } = answer else { return None };
    let [Some(mine), Some(first)] = &found[..] else { return None };
    Some(Place { created: mine.created, is_first: mine.created == first.created })
}

/// Deletes the key if its create revision is still `created`.
pub(super) fn delete(key: &Arc<str>, created: Revision) -> EtcdCommand {
    EtcdCommand::Transact(EtcdTransaction {
        when: KeyCondition::Created { key: key.clone(), at: created },
        then: vec![KeyOperation::Delete { key: key.clone() }],
        otherwise: vec![],
    })
}

/// Deletes the key, whoever created it.
pub(super) fn delete_by_name(key: &Arc<str>) -> EtcdCommand {
    let then = vec![KeyOperation::Delete { key: key.clone() }];
    EtcdCommand::Transact(EtcdTransaction { when: KeyCondition::Always, then, otherwise: vec![] })
}

/// Whether etcd's reply to a conditional [`delete`] says that the key was deleted.
pub(super) fn was_deleted(answer: &EtcdAnswer) -> bool {
    matches!(answer, EtcdAnswer::Transacted { held: true, .. })
}
