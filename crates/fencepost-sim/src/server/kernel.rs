//! Kernel-level information about processes, for simulated file systems and health checks of machines. Other
//! servers must not use it.

use super::ServerContext;
use crate::exchange::ReplyTo;
use crate::machine::machine_of;
use crate::{ConnectionId, SimEnv};
use fencepost_model::{ProcessId, Span};

/// A process number. A restarted process has a new one, and none is used twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pid {
    /// The simulated process, across restarts. It also identifies the machine, which runs one process at a
    /// time.
    pub host: ProcessId,
    incarnation: u16,
}

impl SimEnv {
    /// The number of the calling process.
    pub fn pid(&self) -> Pid {
        Pid { host: self.process, incarnation: self.incarnation }
    }
}

impl ServerContext<'_> {
    /// Whether the process exists. A paused process does.
    pub fn is_running(&self, pid: Pid) -> bool {
        let process = &self.state.machines[pid.host];
        process.alive && process.incarnation == pid.incarnation
    }

    #[doc(hidden)]
    pub fn is_any_client_stopped(&self) -> bool {
        self.state.clients.owners.iter().any(|owner| self.state.machines[owner.process].stopped > 0)
    }

    /// Whether the process that sent the request `name` is paused, on a machine that answers this server `within` a time.
    #[doc(hidden)]
    pub fn is_sender_only_paused(&self, name: (u64, u64), within: Span) -> bool {
        let Some(tag) = self.state.observer.request_named(name).and_then(|request| request.tag) else {
            return false;
        };
        let host = self.state.clients.owners[tag.owner.index()].process;
        let process = &self.state.machines[host];
        let is_paused = process.alive && process.stopped > 0;
        is_paused && self.delay_from_kernel(host).is_some_and(|delay| delay < within)
    }

    /// Ends the retransmissions on a connection whose keepalives have had no answer.
    #[doc(hidden)]
    pub fn time_out_connection(&mut self, connection: ConnectionId) {
        if self.state.plan.rules.linux_tcp && self.state.network.connection(connection).is_some() {
            self.state.network.drop_held_answers(connection.slot());
        }
    }

    /// The delay that faults add to a message from the kernel of a client's machine. `None` if that machine
    /// is off, suspended or cut off. A pause of the process does not stop its kernel.
    pub fn delay_from_kernel(&self, host: ProcessId) -> Option<Span> {
        let network = &self.state.network.disturbances;
        let is_cut = network.blocks(host, self.process) || network.blocks(self.process, host);
        let sleeps = self.state.faults.suspensions(&self.state.plan, machine_of(host)) > 0;
        (!is_cut && !sleeps).then(|| network.delay(host, self.process))
    }

    /// Reports that a client's kernel, rather than its process, has renewed a lock. `of` is the request that
    /// took the lock.
    pub fn report_kernel_renewal(&mut self, of: &ReplyTo) {
        self.report_answer(of, self.state.now);
    }
}
