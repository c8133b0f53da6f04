//! Releases tenures in the background after the call that created them has ended.

use super::RaftLock;
use super::commands::RaftCommand;
use super::table::LockTable;
use crate::stores::Purpose;
use crate::stores::log::{Members, PendingCommand};
use fencepost_lock::{Env, Reply};
use std::rc::Rc;
use std::sync::Arc;

/// Releases the lock or leaves its queue in the background when dropped, unless [settled](CleanUp::settled)
/// was called. This covers unknown outcomes and cancelled calls.
pub(super) struct CleanUp<E: Env, P: Members<LockTable>> {
    lock: RaftLock<E, P>,
    name: Arc<str>,
    tenure: Option<Rc<PendingCommand>>,
}

impl<E: Env, P: Members<LockTable>> CleanUp<E, P> {
    pub fn of(lock: &RaftLock<E, P>, name: &Arc<str>, tenure: &Rc<PendingCommand>) -> Self {
        CleanUp { lock: lock.clone(), name: name.clone(), tenure: Some(tenure.clone()) }
    }

    /// Cancels the background release, because the call's outcome is known.
    pub fn settled(mut self) {
        self.tenure = None;
    }
}

impl<E: Env, P: Members<LockTable>> Drop for CleanUp<E, P> {
    fn drop(&mut self) {
        if let Some(tenure) = self.tenure.take() {
            let (lock, name) = (self.lock.clone(), self.name.clone());
            self.lock.env.spawn(async move { remove(lock, name, tenure).await });
        }
    }
}

/// Retries the release until it is answered. It also cancels the acquire, in case a delayed request arrives
/// later.
async fn remove<E: Env, P: Members<LockTable>>(
    lock: RaftLock<E, P>,
    name: Arc<str>,
    tenure: Rc<PendingCommand>,
) {
    loop {
        let until = lock.env.mono() + lock.settings.call_timeout;
        if let Reply::Done(calls) = lock.log.begin_command(Purpose::Release, until).await {
            let command = RaftCommand::Release { lock: name.clone(), tenure: tenure.name(), holds: u32::MAX };
            let void = Some(tenure.name());
            if let Reply::Done(_) = lock.log.call(Purpose::Release, &calls, void, command, until).await {
                return;
            }
        }
    }
}
