//! Gives up claims in the background after the call that made them has ended.

use super::PaxosLock;
use super::proposal::ProposalHistory;
use crate::stores::register::Registers;
use fencepost_lock::Env;
use std::cell::Cell;
use std::rc::Rc;

/// A claim that nodes may keep although nobody will use it. Dropping this gives the claim up in a
/// task of its own, unless it is [settled](CleanUp::settled). That covers unknown outcomes, and
/// callers that drop the call at any await.
pub(super) struct CleanUp<E: Env, P: Registers> {
    lock: PaxosLock<E, P>,
    claim: Rc<ProposalHistory>,
    settled: bool,
}

impl<E: Env, P: Registers> CleanUp<E, P> {
    pub fn of(lock: &PaxosLock<E, P>, claim: &Rc<ProposalHistory>) -> Self {
        CleanUp { lock: lock.clone(), claim: claim.clone(), settled: false }
    }

    /// Drops this without giving the claim up, because the outcome is known.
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

/// Repeats the attempt until it succeeds. Its larger ballot makes nodes reject a proposal of ours
/// that is still under way.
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
