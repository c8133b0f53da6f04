//! Replacements for parts of the algorithm, used when certain defects are switched on.

use super::EtcdLock;
use super::commands;
use super::lock::{EtcdProof, EtcdSession};
use crate::shared::polling::TimedAcquire;
use crate::stores::Purpose;
use crate::stores::etcd::EtcdKeyspace;
use crate::stores::log::Members;
use fencepost_lock::{Env, Released, Reply};
use std::rc::Rc;

/// Implements the defect `identity-per-session`.
impl<E: Env, P: Members<EtcdKeyspace>> EtcdLock<E, P> {
    /// Returns one session for all owners in the process, which is a deliberate bug. The key's name depends
    /// on the session, so a second owner mistakes the first owner's key for its own and thinks it has the
    /// lock.
    pub(super) async fn shared_session(&self, ask: &TimedAcquire) -> Reply<Rc<EtcdSession<E, P>>> {
        let known = self.idle.borrow().last().filter(|session| !session.is_over()).cloned();
        if let Some(session) = known {
            return Reply::Done(session);
        }
        let opened = self.open_session(ask).await;
        if let Reply::Done(session) = &opened {
            if self.settings.keeps_alive() {
                session.keep_alive();
            }
            self.idle.borrow_mut().push(session.clone());
        }
        opened
    }
}

/// Implements the defect `unlock-by-name`.
impl<E: Env, P: Members<EtcdKeyspace>> EtcdLock<E, P> {
    /// A deliberately buggy release that deletes the key without checking its create revision. An unanswered
    /// delete is retried in the background. By then the session may hold the lock again under the same key
    /// name, and the retry deletes the new key.
    pub(super) async fn unlock_by_name(&self, proof: &EtcdProof<E, P>) -> Released {
        let (delete, timeout) = (commands::delete_by_name(&proof.key), self.settings.call_timeout);
        let reply = self.log.send(Purpose::Release, delete.clone(), self.env.mono() + timeout).await;
        self.return_to_pool(&proof.session);
        match reply {
            Reply::Done(_) => return Released::Released,
            Reply::Refused => return Released::Unreachable,
            Reply::Unknown => {}
        }
        let lock = self.clone();
        self.env.spawn(async move {
            loop {
                lock.env.sleep(lock.settings.command_timeout).await;
                let until = lock.env.mono() + timeout;
                if let Reply::Done(_) = lock.log.send(Purpose::Release, delete.clone(), until).await {
                    return;
                }
            }
        });
        Released::Unknown
    }
}
