//! Sends and delivers messages over streams.

use super::{Notification, ScheduledStep, WorldState};
use crate::connection_id::ConnectionId;
use crate::exchange::{Exchange, MessageCause, WaitStatus};
use crate::machine::machine_of;
use crate::network::{
    Abandoned, Arrival, Body, Connection, ConnectionState, Content, GivenUp, Received, ServerInput,
};
use crate::packet::{Message, Packet, PacketKind};
use fencepost_model::{
    DrawPurpose, Instant, PacketFault, PointKind, ProcessId, Span, TcpSchedule, TraceEvent,
};
use std::any::Any;
use std::rc::Rc;

impl WorldState {
    /// Starts the handshake of a new connection.
    pub fn connect(&mut self, client: ProcessId, server: ProcessId, is_dedicated: bool) -> ConnectionId {
        let id = self.network.add_connection(client, server, is_dedicated);
        self.control(id.slot(), true, PacketKind::Open);
        id
    }

    /// Sends a request on this connection, as soon as the connection is open.
    #[inline(always)]
    pub fn request(&mut self, id: ConnectionId, exchange: &Rc<Exchange>, label: &'static str, body: Body) {
        let bytes = body.bytes;
        let content = Content { label, body: Some(body.content), bytes, exchange: Some(exchange.clone()) };
        let message = self.network.message(id.slot(), true, content);
        let connection = &mut self.network.connections[id.slot()];
        assert!(connection.current.is_none(), "one request at a time on a dedicated connection");
        connection.current = Some(exchange.clone());
        if connection.state == ConnectionState::Open {
            self.send(message);
        } else {
            connection.waiting = Some(message);
        }
    }

    /// Sends an answer, unless its connection is gone.
    pub fn reply(&mut self, id: ConnectionId, exchange: &Rc<Exchange>, body: Box<dyn Any>, bytes: u32) {
        let incarnation = self.machines[exchange.server].incarnation;
        if self
            .network
            .connection(id)
            .is_some_and(|it| it.state == ConnectionState::Open && it.server_incarnation == incarnation)
        {
            let (label, exchange) = (exchange.answer_label, Some(exchange.clone()));
            let message =
                self.network.message(id.slot(), false, Content { label, body: Some(body), bytes, exchange });
            self.send(message);
        }
    }

    /// Sends a kernel-level control message, such as the one that closes a connection.
    #[inline(never)]
    pub fn control(&mut self, connection: usize, to_server: bool, kind: PacketKind) {
        let message = self.network.control(connection, to_server, kind);
        self.send(message);
    }

    /// Sends the message by which a process closes its end of a connection.
    pub fn close_socket(&mut self, connection: usize, to_server: bool) {
        self.control(connection, to_server, PacketKind::Close);
        self.network.note_close(connection, to_server);
    }

    #[inline(always)]
    pub fn send(&mut self, mut message: Message) {
        message.sent = self.now;
        let arrival = self.now + self.draw_latency(&message);
        if self.observer.log.is_detailed()
            || self.faults.wait_for_events()
            || self.faults.wait_for_messages()
            || self.network.disturbances.affect_streams()
        {
            self.send_watched(message, arrival);
        } else {
            self.depart(message, arrival);
        }
    }

    /// The slow path of `send`, for a message that is recorded, or that may trigger or suffer a fault.
    #[cold]
    fn send_watched(&mut self, message: Message, mut arrival: Instant) {
        let Packet { connection, source, target, to_server, kind, label, .. } = *message;
        self.trace(|| TraceEvent::Sent { source, target, label });
        self.list_sending(source, target, label, false);
        if self.faults.wait_for_events() && to_server && kind == PacketKind::Data {
            self.request_left(target, label, message.cause());
        }
        arrival += self.network.disturbances.delay(source, target);
        match self.choose_message(source, target, label) {
            Some(PacketFault::Delay(by)) => arrival += by,
            // A stream cannot lose a single message, so both ends see a reset.
            Some(PacketFault::Lose) => {
                self.network.retire(&message);
                self.trace(|| TraceEvent::HeldUp { source, target, label, by: "lost" });
                self.control(connection, true, PacketKind::Close);
                return self.control(connection, false, PacketKind::Close);
            }
            Some(PacketFault::Duplicate) | None => {}
        }
        if let Some(arrival) = self.depart(message, arrival) {
            self.list_arrival(arrival);
        }
    }

    /// Schedules a message's delivery and returns its time; `None` if a partition holds the message back.
    #[inline(always)]
    fn depart(&mut self, mut message: Message, earliest: Instant) -> Option<Instant> {
        let arrival = self.network.depart(&mut message, earliest);
        match arrival {
            Some(arrival) => self.queue.push(arrival, ScheduledStep::Deliver(message)),
            None => self.hold(message),
        }
        arrival
    }

    /// Draws the latency of a message.
    #[inline(always)]
    fn draw_latency(&mut self, message: &Packet) -> Span {
        if let Some(of_link) = self.latencies.between(message.source, message.target, self.now) {
            return of_link;
        }
        if let Some(constant) = self.plan.network.latency.constant_value() {
            return constant;
        }
        let rank = match message.cause() {
            MessageCause { tag: Some(tag), n, .. } if message.kind == PacketKind::Data => {
                let origin = self.draws.origins.operation(tag, u8::from(!message.to_server));
                self.draws.draw(DrawPurpose::Latency, origin, n)
            }
            _ => self.draw_outside_operation(message),
        };
        self.plan.network.latency.quantile(rank)
    }

    #[inline(never)]
    fn draw_outside_operation(&mut self, message: &Packet) -> u64 {
        let (n, kind) = self.network.next_draw(message);
        let incarnation = self.machines[message.source].incarnation;
        let origin = self.draws.origins.between(message.source, incarnation, message.target, kind);
        self.draws.draw(DrawPurpose::Latency, origin, n)
    }

    /// Holds back a message that a partition blocks, at most until its sender times out.
    #[cold]
    fn hold(&mut self, message: Message) {
        let Packet { connection, source, target, label, sent, .. } = *message;
        self.trace(|| TraceEvent::HeldUp { source, target, label, by: "cut" });
        let id = self.network.connections[connection].id;
        if message.is_handshake() && self.plan.rules.linux_tcp {
            let fails = (sent + TcpSchedule::CONNECT_TIMEOUT).max(self.now);
            self.queue.push(fails, ScheduledStep::GiveUpConnect(id));
        }
        self.network.hold(message, self.now);
        let gives_up = (sent + self.plan.network.give_up).max(self.now);
        self.queue.push(gives_up, ScheduledStep::GiveUp(id));
    }

    /// Retransmits the messages that no partition holds back any more, each at its sender's next
    /// attempt.
    pub fn retransmit(&mut self) {
        for mut message in self.network.take_released() {
            if self.sender_lost_power(&message) {
                // The sender has lost power since it sent the message, so the content cannot be
                // retransmitted.
                (message.kind, message.body) = (PacketKind::Lost, None);
            }
            let latency = self.draw_latency(&message);
            let arrival = self.network.retransmit(&message, self.now, latency);
            self.queue.push(arrival, ScheduledStep::Deliver(message));
        }
        self.network.stop_idle_timers(self.now);
    }

    /// Whether the sender's machine has lost power since it first sent the message.
    #[inline(always)]
    fn sender_lost_power(&self, message: &Packet) -> bool {
        self.machines[machine_of(message.source)].lost_power.is_some_and(|at| message.sent <= at)
    }

    /// Breaks a stream that has retransmitted a message for too long. The sender is told, unless the message
    /// was a server's answer.
    #[cold]
    pub fn give_up(&mut self, id: ConnectionId) {
        if self.network.connection(id).is_none() {
            return;
        }
        let given_up = self.network.give_up(id.slot(), self.now, self.plan.network.give_up, &self.machines);
        self.tell_sender(id, given_up);
    }

    /// Fails a `connect` that has had no answer for too long.
    #[cold]
    pub fn give_up_connect(&mut self, id: ConnectionId) {
        if self.network.connection(id).is_none() {
            return;
        }
        let given_up = self.network.give_up_connect(id.slot(), &self.machines);
        self.tell_sender(id, given_up);
    }

    fn tell_sender(&mut self, id: ConnectionId, given_up: Option<GivenUp>) {
        match given_up {
            Some(GivenUp::OnLink(notice)) => self.notifications.push_back(Notification::Local(notice)),
            Some(GivenUp::ByClient) => self.connection_broke(id.slot(), "timed out"),
            Some(GivenUp::ByServer) | None => {}
        }
        self.network.forget_if_finished(id.slot());
    }

    /// Handles the arrival of a message at its machine. Returns the message if its process has to handle it
    /// now.
    #[inline(always)]
    pub fn arrive(&mut self, mut message: Message) -> Option<Message> {
        if self.watches_points(PointKind::Deliver) {
            let owner = message.cause().tag.map(|tag| tag.owner);
            self.point(PointKind::Deliver, message.target, owner, Some(message.label));
        }
        if message.needs_retransmission {
            for waiting in self.network.give_up_if_closed(&message, self.now) {
                self.queue.push(self.now, ScheduledStep::Deliver(waiting));
            }
        }
        match self.network.arrive(&message) {
            Arrival::InOrder(next) => {
                if let Some(next) = next {
                    self.queue.push(self.now, ScheduledStep::Deliver(next));
                }
                // Power can also fail between the end of a partition and the next retransmission.
                if self.sender_lost_power(&message) && self.plan.rules.harsh_io {
                    self.network.arrive_after_power_cut(&mut message);
                }
                let process = &mut self.machines[message.target];
                if !process.is_stopped() {
                    return Some(message);
                }
                process.waiting.messages.push(message);
            }
            Arrival::OutOfOrder => self.network.buffer_out_of_order(message),
            Arrival::HeldBack => self.hold(message),
            Arrival::GivenUp => {
                self.network.retire(&message);
                self.network.forget_if_finished(message.connection);
            }
        }
        None
    }

    #[inline(always)]
    fn log_delivery(&mut self, message: &Packet, connection: ConnectionId) {
        self.observer
            .log
            .fold(self.now.0 ^ u64::from(connection.number) << 32 ^ u64::from(message.to_server));
        if message.kind != PacketKind::Data {
            if matches!(message.kind, PacketKind::GaveUp | PacketKind::Lost) {
                return;
            }
            self.network.delivered_without_data += 1;
        }
        self.network.delivered += 1;
        self.trace(|| {
            let Packet { source, target, label, sent, .. } = *message;
            TraceEvent::Delivered { source, target, label, sent }
        });
    }

    /// Handles a request or an answer at the kernel level. Returns whether its process gets to see it.
    #[inline(always)]
    pub fn receive_exchange(&mut self, message: &Packet, exchange: &Rc<Exchange>) -> bool {
        self.log_delivery(message, exchange.connection.expect("a stream has a connection"));
        if !message.to_server {
            return self.network.receive_answer(message, exchange);
        }
        let connection = self.network.retire(message);
        if !connection.is_known_to(&self.machines[message.target]) {
            self.control(message.connection, false, PacketKind::Close);
            return false;
        }
        if connection.is_finished() {
            self.network.forget_if_finished(message.connection);
        }
        exchange.sent.set(message.sent);
        true
    }

    /// Handles a control message or a message between servers at the kernel level. Returns the input for a server to
    /// handle, if any.
    pub fn receive_other(&mut self, message: Packet) -> Option<ServerInput> {
        let Packet { connection: slot, source, target, to_server, kind, .. } = message;
        self.log_delivery(&message, self.network.connections[slot].id);
        let mut input = None;
        match self.network.receive(message, &self.machines[target]) {
            Received::Nothing => {}
            Received::Reply(kind) => self.control(slot, !to_server, kind),
            Received::Accept(accepted) => {
                self.control(slot, !to_server, PacketKind::Accept);
                input = Some(accepted);
            }
            Received::Send(request) => self.send(request),
            Received::Reset => self.connection_broke(slot, "reset"),
            Received::ForServer(received) => {
                if matches!(received, ServerInput::LinkBroke(_)) {
                    let how = if kind == PacketKind::GaveUp { "timed out" } else { "reset" };
                    self.trace(|| TraceEvent::Broken { at: target, peer: source, how });
                }
                input = Some(received);
            }
        }
        self.network.forget_if_finished(slot);
        input
    }

    /// Tells a client that its connection is broken.
    #[cold]
    fn connection_broke(&mut self, slot: usize, how: &'static str) {
        let Some(broken) = self.network.close_broken(slot) else { return };
        self.trace(|| TraceEvent::Broken { at: broken.client, peer: broken.server, how });
        if let Some((exchange, was_sent)) = broken.request {
            self.fail(&exchange, was_sent);
        }
    }

    /// Ends a request whose deadline has passed, and closes its connection.
    #[cold]
    pub fn time_out(&mut self, exchange: &Rc<Exchange>) {
        let was_sent = self.abandon_request(exchange);
        self.fail(exchange, was_sent);
    }

    fn fail(&mut self, exchange: &Exchange, was_sent: bool) {
        self.clients
            .end_wait(&exchange.wait, if was_sent { WaitStatus::Unanswered } else { WaitStatus::NeverSent });
    }

    /// Closes the connection of a request that has timed out or was cancelled. Returns `false` if the request
    /// is known not to have been sent.
    pub fn abandon_request(&mut self, exchange: &Rc<Exchange>) -> bool {
        match exchange.connection.and_then(|id| self.network.connection(id)) {
            Some(connection) if connection.carries(exchange) => self.abandon(connection.id.slot()),
            _ => true,
        }
    }

    /// Closes the client's end of a connection. Returns `false` if its request was never sent, because the
    /// handshake had not completed.
    pub fn abandon(&mut self, slot: usize) -> bool {
        let Abandoned { was_sent, was_open } = self.network.abandon(slot);
        if was_open {
            self.close_socket(slot, true);
        }
        self.network.forget_if_finished(slot);
        was_sent
    }

    /// Drops a message whose process died before reading it. If it was a connection request, the client is
    /// refused, unless the machine has no power.
    pub fn drop_unread(&mut self, message: &Packet) {
        self.network.retire(message);
        if message.kind == PacketKind::Open && self.machines[machine_of(message.target)].powered {
            self.control(message.connection, false, PacketKind::Close);
        }
        self.network.forget_if_finished(message.connection);
    }

    /// Closes the connections of a process that died. Its peers are told after everything that it
    /// had sent.
    pub fn close_connections_of(&mut self, process: ProcessId) {
        for slot in self.network.connections_in_order() {
            let Connection { client, server, state, .. } = self.network.connections[slot];
            if state == ConnectionState::Closed {
                continue;
            }
            if client == process {
                self.abandon(slot);
            } else if server == process && state == ConnectionState::Open {
                self.close_socket(slot, false);
            }
        }
    }
}
