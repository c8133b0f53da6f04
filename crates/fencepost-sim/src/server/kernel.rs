//! Kernel-level information about processes, for simulated file systems. Servers that model user-space
//! programs must not use it.

use super::ServerContext;
use crate::SimEnv;
use crate::exchange::ReplyTo;
use crate::machine::machine_of;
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
