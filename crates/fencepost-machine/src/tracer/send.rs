//! Stops a program just before it sends something, which is where a pause does most harm.

use super::thread::State;
use super::{Tracer, memory, sys};
use libc::{pid_t, user_regs_struct};

impl Tracer {
    pub(super) fn handle_send(&mut self, id: pid_t, call: &user_regs_struct) -> nix::Result<bool> {
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        let program = &mut self.programs[thread.program];
        if let Some(port) = program.port_of(thread.process, call.rdi as i32) {
            program.places.reached += 1;
            if program.places.should_hold() {
                thread.state = State::Held(port, outgoing(id, call));
                return Ok(false);
            }
        }
        sys::resume(id, 0).map(|()| true)
    }

    /// Remembers a port on which the program listens, because it may connect to that port itself.
    pub(super) fn handle_listen(&mut self, id: pid_t, socket: i32) {
        let thread = &self.threads[&id];
        let port = super::redirect::local_port(thread.process, socket);
        self.programs[thread.program].listening.insert(port.unwrap_or(super::redirect::UNIX_SOCKET));
    }
}

/// The maximum number of bytes to inspect in an outgoing message.
const MAX_INSPECTED_BYTES: u64 = 4096;

/// The first bytes that a call is about to send; empty if they cannot be read.
fn outgoing(thread: pid_t, call: &user_regs_struct) -> Vec<u8> {
    // Find the call's `iovec` array, which begins with the address and length of the first buffer.
    let vector = match call.orig_rax as i64 {
        libc::SYS_writev => Some(call.rsi),
        // The pointer to the `iovec` array is the third field of `msghdr`.
        libc::SYS_sendmsg => memory::word(thread, call.rsi + 16).ok(),
        _ => None,
    };
    let first = |at| Some((memory::word(thread, at).ok()?, memory::word(thread, at + 8).ok()?));
    let (address, length) = vector.and_then(first).unwrap_or((call.rsi, call.rdx));
    let mut bytes = vec![0; length.min(MAX_INSPECTED_BYTES) as usize];
    memory::read_into(thread, address, &mut bytes).map_or_else(|_| Vec::new(), |()| bytes)
}
