//! Stops a program just before it sends something, which is where a pause does most harm.

use super::registers::Registers;
use super::thread::State;
use super::{Tracer, memory};
use libc::pid_t;

impl Tracer {
    pub(super) fn handle_send(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        let thread = &self.threads[&id];
        let port = self.programs[thread.program].port_of(thread.process, call.int(0));
        self.send_or_hold(id, call, port)
    }

    /// Lets a send go ahead, unless it goes to a redirected `port` and the program has to stop here.
    pub(super) fn send_or_hold(
        &mut self,
        id: pid_t,
        call: &Registers,
        port: Option<u16>,
    ) -> nix::Result<bool> {
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        let program = &mut self.programs[thread.program];
        if let Some(port) = port {
            program.places.reached += 1;
            if program.places.should_hold() {
                thread.state = State::Held(port, outgoing(id, call));
                return Ok(false);
            }
        }
        self.pass_call(id, call)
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
fn outgoing(thread: pid_t, call: &Registers) -> Vec<u8> {
    let message = memory::Message::of(thread, call).map(memory::Message::first_buffer);
    message.and_then(|it| it.bytes(thread, MAX_INSPECTED_BYTES)).unwrap_or_default()
}
