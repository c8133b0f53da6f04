//! Connects the model of one Redis to simulated TCP.

use super::super::tcp::{DATA, Network, Passage, Segment};
use super::traffic::Traffic;
use fencepost_catalogue::stores::kv::{KvServer, RespOutput};
use fencepost_model::{FaultKind, ProcessId};
use fencepost_sim::{ConnectionId, DeathCause, LinkId, Operation, ReplyTo, Server, ServerContext, StartKind};
use std::any::Any;
use std::collections::BTreeMap;
use std::mem::take;
use std::rc::Rc;

pub(super) const PORT: u16 = 6379;

pub(super) struct RedisServer {
    model: KvServer,
    network: Rc<Network>,
    traffic: Rc<Traffic>,
    ends: BTreeMap<ConnectionId, End>,
}

/// The server's end of a connection.
struct End {
    /// The way of its next reply.
    route: Passage,
    sent: u64,
}

impl RedisServer {
    pub fn new(model: KvServer, network: Rc<Network>, traffic: Rc<Traffic>) -> RedisServer {
        RedisServer { model, network, traffic, ends: BTreeMap::new() }
    }

    fn send_output(&mut self, world: &mut ServerContext<'_>) {
        for (connection, output) in self.model.take_output() {
            match (output, self.ends.get_mut(&connection).filter(|_| world.is_alive())) {
                (_, None) => {}
                (RespOutput::Bytes(bytes), Some(end)) => {
                    end.sent += 1;
                    self.network.send(world, end.route, bytes, DATA);
                }
                (RespOutput::Close, Some(_)) => self.close(world, connection),
            }
        }
    }

    fn close(&mut self, world: &mut ServerContext<'_>, connection: ConnectionId) {
        if let Some(End { route, sent }) = self.ends.remove(&connection) {
            self.network.note_close(route.link, world.me(), sent);
            world.close(route.link);
        }
    }
}

impl Server for RedisServer {
    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        self.model.start(world, boot);
    }

    fn syncs_at_start(&self) -> bool {
        self.model.syncs_at_start()
    }

    fn message(&mut self, _: &mut ServerContext<'_>, _: ReplyTo, _: Box<dyn Any>) {
        unreachable!("programs talk over links")
    }

    fn linked(&mut self, world: &mut ServerContext<'_>, link: LinkId, peer: ProcessId) {
        let has_right_port = self.network.addresses(link).is_some_and(|[_, to]| to.port() == PORT);
        if has_right_port && self.model.accept(link.connection()) {
            self.ends.insert(
                link.connection(),
                End { route: Passage { link, target: peer, label: DATA }, sent: 0 },
            );
        } else {
            self.network.end_opening(link);
            world.close(link);
        }
    }

    fn stream(&mut self, world: &mut ServerContext<'_>, link: LinkId, body: Box<dyn Any>) {
        let segment: Segment = *body.downcast().expect("links carry segments");
        self.network.note_arrival(world, &segment);
        let Some(end) = self.ends.get_mut(&link.connection()) else { return };
        let Some(number) = segment.number else {
            // Redis closes a connection whose client has shut down its writing direction.
            self.unlinked(world, link);
            return world.close(link);
        };
        end.route.label = segment.answer;
        let request =
            |world: &ServerContext<'_>, words: &[Vec<u8>]| self.traffic.request(world, number, words);
        self.model.receive(world, link.connection(), &segment.bytes, request);
        self.send_output(world);
    }

    fn unlinked(&mut self, world: &mut ServerContext<'_>, link: LinkId) {
        if let Some(End { sent, .. }) = self.ends.remove(&link.connection()) {
            self.network.note_close(link, world.me(), sent);
            self.model.hang_up(world, link.connection());
        }
    }

    fn timer(&mut self, world: &mut ServerContext<'_>, timer: u32) {
        self.model.timer(world, timer);
        self.send_output(world);
    }

    fn synced(&mut self, world: &mut ServerContext<'_>, ticket: u32) {
        self.model.synced(world, ticket);
        self.send_output(world);
    }

    fn evict(&mut self, world: &mut ServerContext<'_>) {
        self.model.evict(world);
    }

    fn offers(&self, kind: FaultKind) -> bool {
        self.model.offers(kind)
    }

    fn back_up(&self) -> Option<Rc<dyn Any>> {
        self.model.back_up()
    }

    fn operate(&mut self, world: &mut ServerContext<'_>, operation: &Operation<'_>) -> bool {
        self.model.operate(world, operation)
    }

    fn died(&mut self, world: &mut ServerContext<'_>, death: DeathCause) {
        for End { route, sent } in take(&mut self.ends).into_values().filter(|_| death == DeathCause::Killed)
        {
            self.network.note_close(route.link, world.me(), sent);
        }
        self.model.died(world, death);
    }
}
