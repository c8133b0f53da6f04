//! Applies maintenance operations to a register server.

use super::{Acceptor, FILE, RegisterServer, SyncPolicy, log};
use crate::stores::register::Version;
use fencepost_model::Fault;
use fencepost_sim::{Operation, ServerContext};

impl RegisterServer {
    pub(super) fn undergo(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        let empty = Acceptor::new(self.ballots);
        self.acceptor = match operation.what {
            _ if !operation.is_target => return false,
            Fault::Wipe { .. } | Fault::Flush { .. } => empty,
            Fault::DeleteLock { .. } => changed(&self.acceptor, |version| version.content = None),
            Fault::Restore { .. } => {
                let backup = operation.restored(world.me()).unwrap_or(&empty);
                changed(backup, |version| version.number += operation.token_raise())
            }
            _ => return false,
        };
        self.visible = self.acceptor.clone();
        self.batch.clear();
        if self.durability != SyncPolicy::None || matches!(operation.what, Fault::Restore { .. }) {
            world.disk().install(FILE, log::rewritten(&self.acceptor));
        }
        true
    }
}

/// A copy of the registers with a change to each accepted version.
fn changed(registers: &Acceptor, change: impl Fn(&mut Version)) -> Acceptor {
    let mut copy = registers.clone();
    for (key, register) in registers.iter() {
        let mut register = *register;
        register.accepted.iter_mut().for_each(|accepted| change(&mut accepted.version));
        copy.set(key, register);
    }
    copy
}
