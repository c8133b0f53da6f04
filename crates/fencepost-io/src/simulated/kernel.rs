//! Carries out the calls of a process's tasks in the simulated world.

use super::client::Client;
use super::disk::Snapshot;
use super::machine::{Answer, Call, Machine};
use super::tcp::Sockets;

use fencepost_sim::ServerContext;
use std::collections::BTreeMap;
use std::panic::resume_unwind;
use std::rc::Rc;
use std::sync::Arc;

/// A process that writes more than this at one instant counts as spinning.
const MAX_BYTES_AT_ONCE: usize = 256 << 20;

pub(super) struct Kernel {
    pub machine: Arc<Machine>,
    pub sockets: Sockets,
    /// `None` in a server, and before a client's start.
    pub client: Option<Rc<Client>>,
    /// The bytes that the process has written since it last slept.
    pub written: usize,
    syncs: BTreeMap<u32, (Snapshot, Answer<()>)>,
    last_ticket: u32,
}

impl Kernel {
    pub fn new(machine: Arc<Machine>, sockets: Sockets) -> Kernel {
        Kernel { machine, sockets, client: None, written: 0, syncs: BTreeMap::new(), last_ticket: 0 }
    }

    pub fn serve(&mut self, world: &mut ServerContext<'_>, call: Call) {
        match call {
            Call::Listen(at, accept, answer) => drop(answer.send(self.sockets.listen(at, accept))),
            Call::Connect(to, answer) => self.sockets.connect(world, to, answer),
            Call::CancelConnects => self.sockets.cancel_connects(world),
            Call::Write(route, bytes) => {
                self.written += bytes.len();
                if self.written > MAX_BYTES_AT_ONCE {
                    world.stop_spinning();
                }
                let call = self.client.as_ref().and_then(|client| client.label_request(world));
                self.sockets.write(world, route, bytes, call);
            }
            Call::Close(route) => self.sockets.close(world, route),
            Call::Sync(snapshot, answer) => {
                self.last_ticket += 1;
                self.syncs.insert(self.last_ticket, (snapshot, answer));
                world.sync(self.last_ticket);
            }
            Call::Attempt(id, acquire) => world.name_call((id, 0), acquire),
            Call::Report(report) => report(world),
            Call::Exit(how) => resume_unwind(Box::new(how)),
            Call::NotSimulated(reason) => world.report_not_simulated(reason),
        }
    }

    pub fn synced(&mut self, ticket: u32) {
        if let Some((snapshot, answer)) = self.syncs.remove(&ticket) {
            self.machine.disk().end_sync(snapshot);
            let _ = answer.send(Ok(()));
        }
    }
}
