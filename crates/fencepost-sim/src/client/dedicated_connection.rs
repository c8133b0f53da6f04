//! Connections outside the client's pool, for which the server keeps state such as a subscription.

use super::SimEnv;
use crate::connection_id::ConnectionId;
use fencepost_model::ProcessId;
use std::cell::Cell;
use std::rc::Rc;

/// A connection to a server that is not part of the pool. Anything that the server remembers about
/// it, such as a subscription, ends with the connection. It closes when a request on it is given up
/// or times out, when it breaks, and when this value is dropped. The next request then opens a new
/// one.
pub struct DedicatedConnection {
    pub(crate) env: SimEnv,
    pub(crate) server: ProcessId,
    /// The id of the underlying connection; `None` until the first request opens one.
    pub(crate) id: Rc<Cell<Option<ConnectionId>>>,
}

impl SimEnv {
    /// Returns a dedicated connection to a server. The first request opens it.
    pub fn dedicated_connection(&self, server: ProcessId) -> DedicatedConnection {
        DedicatedConnection { env: self.clone(), server, id: Rc::default() }
    }
}

impl Drop for DedicatedConnection {
    fn drop(&mut self) {
        let Some(id) = self.id.get() else { return };
        let mut state = self.env.shared.state.borrow_mut();
        if self.env.is_alive(&state) && state.network.is_usable(id) {
            state.abandon(id.slot());
        }
    }
}
