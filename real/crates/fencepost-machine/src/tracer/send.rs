//! Stops a program just before it sends something, which is where a pause does most harm.

use super::registers::Registers;
use super::thread::State;
use super::{Tracer, memory};
use libc::pid_t;

impl Tracer {
    /// Lets a send to this port of the caller go ahead, unless the program has to stop here.
    pub(super) fn send_or_hold(&mut self, id: pid_t, call: &Registers, port: u16) -> nix::Result<bool> {
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        let program = &mut self.programs[thread.program];
        program.places.reached += 1;
        program.file_uses.note_send(&program.processes, &mut program.footprint);
        if program.places.should_hold() {
            thread.state = State::Held(port, outgoing(id, call));
            return Ok(false);
        }
        self.pass_call(id, call)
    }
}

/// The maximum number of bytes to inspect in an outgoing message.
const MAX_INSPECTED_BYTES: u64 = 4096;

/// The first bytes that a call is about to send; empty if they cannot be read.
fn outgoing(thread: pid_t, call: &Registers) -> Vec<u8> {
    let message = memory::Message::of(thread, call).map(memory::Message::first_buffer);
    message.and_then(|it| it.bytes(thread, MAX_INSPECTED_BYTES)).unwrap_or_default()
}
