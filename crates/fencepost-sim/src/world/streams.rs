//! Sends and delivers messages over streams.

use super::{ScheduledStep, WorldState};
use crate::client::{WaitRef, WaitResult};
use crate::machine::{Due, machine_of};
use crate::network::{
    Abandoned, Arrival, Body, Connection, ConnectionId, GivenUp, Kind, Message, MessageLabel, Received,
    ReplyTo, State,
};
use crate::server::ServerInput;
use fencepost_model::{
    DrawPurpose, Mono, OpTag, PacketFault, PointKind, ProcessId, Span, TenureId, TraceEvent,
};
use std::any::Any;

/// The arguments of [`WorldState::request`].
pub(crate) struct Request {
    pub client: ProcessId,
    pub server: ProcessId,
    pub label: MessageLabel,
    pub body: Body,
    pub deadline: Mono,
    pub tag: Option<OpTag>,
    pub tenure: Option<TenureId>,
    pub n: u32,
    /// `None` for a connection of the pool. Otherwise the dedicated connection, if it has been opened.
    pub dedicated: Option<Option<ConnectionId>>,
}

impl WorldState {
    /// Sends a request on an idle or a new connection. Returns a handle for awaiting the answer or a failure.
    #[inline]
    pub fn request(&mut self, request: Request) -> WaitRef {
        let Request { client, server, dedicated, .. } = request;
        let id = match self.idle_connection(client, server, dedicated) {
            Some(id) => id,
            None => {
                let id = self.network.add_connection(client, server, dedicated.is_some());
                self.control(id, true, Kind::Open);
                id
            }
        };
        let wait = self.clients.waits.open(Some(id));
        let slot = self.network.put(Message {
            connection: id,
            to_server: true,
            kind: Kind::Data,
            label: request.label.ask,
            answer: request.label.answer,
            bytes: request.body.bytes,
            body: Some(request.body.content),
            wait,
            tag: request.tag,
            tenure: request.tenure,
            n: request.n,
            sent: self.now,
            position: 0,
        });
        let connection = &mut self.network.connections[id];
        connection.current = Some(wait);
        if connection.state == State::Open {
            self.send(slot);
        } else {
            connection.waiting = Some(slot);
        }
        self.set_timer(client, request.deadline, Due::Wait(wait));
        wait
    }

    #[inline]
    fn idle_connection(
        &mut self,
        client: ProcessId,
        server: ProcessId,
        dedicated: Option<Option<ConnectionId>>,
    ) -> Option<u32> {
        match dedicated {
            None => self.network.take_idle(client, server),
            Some(id) => {
                let slot = id.filter(|id| self.network.is_usable(*id))?.slot;
                let Connection { current, .. } = self.network.connections[slot];
                assert!(current.is_none(), "one request at a time on a dedicated connection");
                Some(slot)
            }
        }
    }

    /// Sends an answer, unless its connection is gone.
    #[inline]
    pub fn reply(&mut self, server: ProcessId, to: &ReplyTo, body: Box<dyn Any>, bytes: u32) {
        let life = self.machines[server].incarnation;
        let connection = self.network.connections.get(to.connection);
        if connection.is_none_or(|it| it.state != State::Open || it.server_life != life) {
            return;
        }
        let slot = self.network.put(Message {
            connection: to.connection.slot,
            to_server: false,
            kind: Kind::Data,
            label: to.label,
            answer: "",
            body: Some(body),
            wait: to.wait,
            tag: to.tag,
            tenure: to.tenure,
            n: to.n,
            sent: self.now,
            bytes,
            position: 0,
        });
        self.send(slot);
    }

    /// Sends a kernel-level control message, such as the one that closes a connection.
    pub fn control(&mut self, connection: u32, to_server: bool, kind: Kind) {
        let slot = self.network.put(Message::control(connection, to_server, kind));
        self.send(slot);
    }

    /// Sends the message stored in this slot.
    #[inline(always)]
    pub fn send(&mut self, slot: u32) {
        let message = &mut self.network.messages[slot];
        message.sent = self.now;
        let Message { connection, to_server, kind, label, tag, n, .. } = *message;
        let (source, target) = self.network.connections[connection].ends(to_server);
        self.trace(|| TraceEvent::Sent { source, target, label });
        self.list_sending(source, target, label, false);
        if self.faults.wait_for_events() && to_server && kind == Kind::Data {
            self.request_left(target, label, tag, n);
        }
        let mut travel = self.travel_time(slot);
        if self.network.disturbances.affect_streams() || self.faults.wait_for_messages() {
            travel += self.network.disturbances.delay(source, target);
            match self.choose_message(source, target, label) {
                Some(PacketFault::Delay(by)) => travel += by,
                Some(PacketFault::Lose) => return self.lose(slot),
                Some(PacketFault::Duplicate) | None => {}
            }
        }
        match self.network.depart(slot, self.now + travel) {
            Some(arrival) => {
                self.list_arrival(arrival);
                self.queue.push(arrival, ScheduledStep::Deliver(slot));
            }
            None => self.hold(slot),
        }
    }

    /// Draws the travel time of a message.
    #[inline]
    fn travel_time(&mut self, slot: u32) -> Span {
        let latency = &self.plan.network.latency;
        if let Some(constant) = latency.constant_value() {
            return constant;
        }
        let message = &self.network.messages[slot];
        let (origin, n) = match message.tag {
            Some(tag) if message.kind == Kind::Data => {
                (self.draws.origins.operation(tag, u8::from(!message.to_server)), message.n)
            }
            // The message belongs to no operation.
            _ => {
                let (source, target) = self.network.ends(slot);
                let (n, kind) = self.network.next_draw(slot);
                let incarnation = self.machines[source].incarnation;
                (self.draws.origins.between(source, incarnation, target, kind), n)
            }
        };
        latency.quantile(self.draws.draw(DrawPurpose::Latency, origin, n))
    }

    /// Drops this message and breaks its connection. Both ends see a reset.
    fn lose(&mut self, slot: u32) {
        self.network.take(slot);
        let (source, target) = self.network.ends(slot);
        let Message { connection, label, .. } = self.network.messages[slot];
        self.trace(|| TraceEvent::HeldUp { source, target, label, by: "lost" });
        self.control(connection, true, Kind::Close);
        self.control(connection, false, Kind::Close);
    }

    /// Holds back a message that a partition blocks, at most until its sender times out.
    fn hold(&mut self, slot: u32) {
        let (source, target) = self.network.ends(slot);
        let Message { connection, label, sent, .. } = self.network.messages[slot];
        self.trace(|| TraceEvent::HeldUp { source, target, label, by: "cut" });
        self.network.hold(slot);
        let gives_up = (sent + self.plan.network.give_up).max(self.now);
        let connection = self.network.connections.id_of(connection);
        self.queue.push(gives_up, ScheduledStep::GiveUp(connection));
    }

    /// Retransmits the messages that no partition holds back any more, each at its sender's next
    /// attempt.
    pub fn retransmit(&mut self) {
        for slot in self.network.take_released() {
            let (source, _) = self.network.ends(slot);
            let lost_power = self.machines[machine_of(source)].lost_power;
            if lost_power.is_some_and(|at| self.network.messages[slot].sent <= at) {
                // The machine's kernel forgot the message when it lost power.
                self.network.forget_content(slot);
            }
            let travel = self.travel_time(slot);
            let arrival = self.network.retransmit(slot, self.now, self.plan.network.retransmit, travel);
            self.queue.push(arrival, ScheduledStep::Deliver(slot));
        }
    }

    /// Breaks a stream that has retransmitted a message for too long. A client that sent the
    /// message is told.
    pub fn give_up(&mut self, id: ConnectionId) {
        if self.network.connections.get(id).is_none() {
            return;
        }
        match self.network.give_up(id.slot, self.now, self.plan.network.give_up) {
            Some(GivenUp::OnLink(message)) => self.link_gave_up(message),
            Some(GivenUp::ByClient) => self.connection_broke(id.slot, "timed out"),
            Some(GivenUp::ByServer) | None => {}
        }
        self.network.connections.forget_if_over(id.slot);
    }

    /// Handles the arrival of a message at its machine. Returns whether the process has to handle
    /// it now.
    #[inline]
    pub fn arrive(&mut self, slot: u32) -> bool {
        if self.watches_points(PointKind::Deliver) {
            let Message { label, tag, .. } = self.network.messages[slot];
            let (_, target) = self.network.ends(slot);
            self.point(PointKind::Deliver, target, tag.map(|tag| tag.owner), Some(label));
        }
        match self.network.arrive(slot) {
            Arrival::InTurn(next) => {
                if let Some(next) = next {
                    self.queue.push(self.now, ScheduledStep::Deliver(next));
                }
            }
            Arrival::BeforeItsTurn => return false,
            Arrival::GivenUp => {
                self.network.take(slot);
                let Message { connection, .. } = self.network.messages[slot];
                self.network.connections.forget_if_over(connection);
                return false;
            }
            Arrival::HeldBack => {
                self.hold(slot);
                return false;
            }
        }
        let (_, target) = self.network.ends(slot);
        let process = &mut self.machines[target];
        let waits = process.alive && process.stopped > 0;
        if waits {
            process.waiting.messages.push(slot);
        }
        !waits
    }

    /// Removes a message from the network and handles it at the kernel level. Returns the input for a server
    /// to handle, if any.
    #[inline(always)]
    pub fn hand_over(&mut self, slot: u32) -> Option<(ProcessId, ServerInput)> {
        let body = self.network.take(slot);
        let Message { connection: id, to_server, kind, label, sent, .. } = self.network.messages[slot];
        let connection = &self.network.connections[id];
        let (source, target) = connection.ends(to_server);
        self.observer.log.fold(self.now.0 ^ u64::from(connection.number) << 32 ^ u64::from(to_server));
        if !matches!(kind, Kind::GaveUp | Kind::Lost) {
            self.network.delivered += 1;
            self.trace(|| TraceEvent::Delivered { source, target, label, sent });
        }
        let mut input = None;
        match self.network.receive(slot, body, &self.machines[target]) {
            Received::Nothing => {}
            Received::Reply(kind) => self.control(id, !to_server, kind),
            Received::Accept(accepted) => {
                self.control(id, !to_server, Kind::Accept);
                input = Some((target, accepted));
            }
            Received::Send(request) => self.send(request),
            Received::Reset => self.connection_broke(id, "reset"),
            Received::Answer(wait, body) => self.clients.end_wait(wait, WaitResult::Answer(body)),
            Received::ForServer(received) => {
                if matches!(received, ServerInput::LinkBroke(_)) {
                    let how = if kind == Kind::GaveUp { "timed out" } else { "reset" };
                    self.trace(|| TraceEvent::Broken { at: target, peer: source, how });
                }
                input = Some((target, received));
            }
        }
        self.network.connections.forget_if_over(id);
        input
    }

    /// Tells a client that its connection is broken.
    fn connection_broke(&mut self, id: u32, how: &'static str) {
        let Some(broken) = self.network.close_broken(id) else { return };
        self.trace(|| TraceEvent::Broken { at: broken.client, peer: broken.server, how });
        if let Some((wait, was_sent)) = broken.request {
            self.clients.end_wait(wait, if was_sent { WaitResult::Broken } else { WaitResult::NeverSent });
        }
    }

    /// Closes a connection because the client gives up its request, after a time-out or by dropping
    /// it. Returns whether the request had been sent.
    pub fn abandon(&mut self, id: u32) -> bool {
        let Abandoned { was_sent, was_open } = self.network.abandon(id);
        if was_open {
            self.control(id, true, Kind::Close);
        }
        self.network.connections.forget_if_over(id);
        was_sent
    }

    /// Drops a message whose process died before reading it. If it was a connection request, the client is
    /// refused, unless the machine has no power.
    pub fn drop_unseen(&mut self, slot: u32) {
        self.network.take(slot);
        let (_, target) = self.network.ends(slot);
        let Message { connection, kind, .. } = self.network.messages[slot];
        if kind == Kind::Open && self.machines[machine_of(target)].powered {
            self.control(connection, false, Kind::Close);
        }
        self.network.connections.forget_if_over(connection);
    }

    /// Closes the connections of a process that died. Its peers are told after everything that it
    /// had sent.
    pub fn close_connections_of(&mut self, process: ProcessId) {
        for ConnectionId { slot, .. } in self.network.connections.in_order() {
            let Connection { client, server, state, .. } = self.network.connections[slot];
            if state == State::Closed {
                continue;
            }
            if client == process {
                self.abandon(slot);
            } else if server == process && state == State::Open {
                self.control(slot, false, Kind::Close);
            }
        }
    }
}
