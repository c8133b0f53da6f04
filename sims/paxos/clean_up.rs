//! Withdraws an acquire's proposals in the background after the call has ended.

use super::PaxosLock;
use super::proposal::ProposalHistory;
use crate::stores::register::Registers;
use fencepost_lock::Env;
use std::cell::Cell;
use std::rc::Rc;

/// Withdraws an acquire's proposals in the background when dropped, unless [settled](CleanUp::settled) was
/// called. This covers unknown outcomes and cancelled calls.
pub(super) struct CleanUp<E: Env, P: Registers> {
    lock: PaxosLock<E, P>,
    claim: Rc<ProposalHistory>,
    settled: bool,
}

impl<E: Env, P: Registers> CleanUp<E, P> {
    pub fn of(lock: &PaxosLock<E, P>, claim: &Rc<ProposalHistory>) -> Self {
        CleanUp { lock: lock.clone(), claim: claim.clone(), settled: false }
    }

    /// Cancels the clean-up, because the outcome is known.
    pub fn settled(mut self) {
        self.settled = true;
    }
}

impl<E: Env, P: Registers> Drop for CleanUp<E, P> {
    fn drop(&mut self) {
        if !self.settled {
            let (lock, claim) = (self.lock.clone(), self.claim.clone());
            self.lock.env.spawn(async move { give_up_at_last(lock, claim).await });
        }
    }
}

/// Retries withdrawing the proposals until it succeeds. The higher ballot makes nodes reject any of them that
/// are still in flight.
async fn give_up_at_last<E: Env, P: Registers>(lock: PaxosLock<E, P>, claim: Rc<ProposalHistory>) {
    for failures in 1.. {
        let outdated = Rc::new(Cell::new(false));
        if lock.give_up(&claim, &outdated).await.is_ok() {
            return;
        }
        outdated.set(true);
        lock.env.sleep(lock.pause(failures)).await;
    }
}
