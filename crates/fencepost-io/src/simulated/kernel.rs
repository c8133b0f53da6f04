//! Carries out the calls of a process's tasks in the simulated world.

use super::client::Client;
use super::disk::SyncRequest;
use super::machine::{Answer, Call, Machine, Work};
use super::socket::Route;
use super::tcp::Sockets;
use fencepost_disk::{describe_failure, sync_fails};
use fencepost_model::Span;
use fencepost_sim::ServerContext;
use std::collections::BTreeMap;
use std::io;
use std::panic::resume_unwind;
use std::rc::Rc;
use std::sync::Arc;

/// A process that writes more than this at one instant counts as spinning.
const MAX_BYTES_AT_ONCE: usize = 256 << 20;

/// The kernel's timers have larger numbers than this, and the host's do not.
pub(super) const LAST_HOST_TIMER: u32 = 1;

/// Something that the kernel does when a timer fires.
enum Delayed {
    Work(Work),
    /// Passes on the rest of a segment that was split.
    Rest(Route),
}

/// Draws the time of a call on files. It is mostly 10 to 90 µs, but up to 3 ms if its thread has to wait.
fn time_of_call(world: &mut ServerContext<'_>) -> Span {
    let drawn = world.random();
    Span(10_000 + (drawn >> 16) % if drawn >> 60 == 0 { 3_000_000 } else { 80_000 })
}

pub(super) struct Kernel {
    pub machine: Arc<Machine>,
    pub sockets: Sockets,
    /// `None` in a server, and before a client's start.
    pub client: Option<Rc<Client>>,
    /// The bytes that the process has written since it last slept.
    pub written: usize,
    syncs: BTreeMap<u32, (SyncRequest, Answer<()>)>,
    delayed: BTreeMap<u32, Delayed>,
    last_ticket: u32,
}

impl Kernel {
    pub fn new(machine: Arc<Machine>, sockets: Sockets) -> Kernel {
        let (syncs, delayed) = Default::default();
        Kernel { machine, sockets, client: None, written: 0, syncs, delayed, last_ticket: LAST_HOST_TIMER }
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
                self.schedule_rest(world);
            }
            Call::Close(route) => self.sockets.close(world, route),
            Call::Blocking(work) => {
                let time = time_of_call(world);
                self.delay(world, time, Delayed::Work(work));
            }
            Call::Sync(request, answer) => {
                self.last_ticket += 1;
                self.syncs.insert(self.last_ticket, (request, answer));
                world.sync(self.last_ticket);
            }
            Call::Attempt(id, acquire) => world.name_call((id, 0), acquire),
            Call::Report(report) => report(world),
            Call::Exit(how) => resume_unwind(Box::new(how)),
            Call::NotSimulated(reason) => world.report_not_simulated(reason),
        }
    }

    fn delay(&mut self, world: &mut ServerContext<'_>, by: Span, delayed: Delayed) {
        self.last_ticket += 1;
        self.delayed.insert(self.last_ticket, delayed);
        let at = world.mono() + by;
        world.timer(at, self.last_ticket);
    }

    /// Sets the timer for a segment that has just been split.
    pub fn schedule_rest(&mut self, world: &mut ServerContext<'_>) {
        if let Some((route, gap)) = self.sockets.just_split.take() {
            self.delay(world, gap, Delayed::Rest(route));
        }
    }

    pub fn timer(&mut self, world: &mut ServerContext<'_>, timer: u32) {
        match self.delayed.remove(&timer) {
            Some(Delayed::Work(work)) => work(&self.machine, world),
            Some(Delayed::Rest(route)) => self.sockets.release(route),
            None => self.client.iter().for_each(Client::do_jobs),
        }
    }

    pub fn synced(&mut self, world: &mut ServerContext<'_>, ticket: u32) {
        let Some((request, answer)) = self.syncs.remove(&ticket) else { return };
        let _ = answer.send(if world.disk_fails() && sync_fails(world.random()) {
            let name = self.machine.disk().fail_sync(&request);
            world.report_disk_error(|| describe_failure(&name, None));
            Err(io::Error::from_raw_os_error(libc::EIO))
        } else {
            self.machine.disk().end_sync(&request);
            Ok(())
        });
    }
}
