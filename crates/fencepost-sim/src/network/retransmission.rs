//! How the messages of a stream arrive: in order, and late if a partition held them back.

use super::send_timer::SendTimer;
use super::{Network, direction_index};
use crate::machine::Machines;
use crate::packet::{Message, Packet, PacketKind};
use fencepost_model::{Instant, Span, TcpSchedule};

/// The result of a message's arrival at its machine.
pub(crate) enum Arrival {
    /// The message is delivered. Holds the next message of the stream, if that one arrived early.
    InOrder(Option<Message>),
    /// The message arrived out of order and waits for earlier ones.
    OutOfOrder,
    /// The sender had already timed out and closed the connection.
    GivenUp,
    /// A partition blocked the message.
    HeldBack,
}

/// The side that stopped retransmitting a message after its time limit.
pub(crate) enum GivenUp {
    /// The message was a request, so its client learns that the connection is broken.
    ByClient,
    /// The message was an answer. The server is not told.
    ByServer,
    /// The message was sent on a link between servers. Holds the notification for its sender.
    OnLink(Message),
}

impl Network {
    /// Appends a message to its stream and returns its arrival time: `arrival`, or later if it would overtake
    /// the previous message. `None` if a partition blocks the message.
    #[inline(always)]
    pub fn depart(&mut self, message: &mut Packet, arrival: Instant) -> Option<Instant> {
        let direction = direction_index(message.to_server);
        let connection = &mut self.connections[message.connection];
        message.position = connection.sent[direction];
        connection.sent[direction] += 1;
        let last_arrival = connection.last_arrival[direction].max(arrival);
        if self.disturbances.partitions.is_empty() {
            connection.last_arrival[direction] = last_arrival;
        } else if self.gets_through(message) {
            self.connections[message.connection].last_arrival[direction] = last_arrival;
        } else {
            return None;
        }
        Some(last_arrival)
    }

    /// Whether a new message gets past the partitions. Starts the sender's timer if they block its acknowledgement.
    #[cold]
    fn gets_through(&mut self, message: &Packet) -> bool {
        if self.disturbances.blocks(message.target, message.source) {
            self.start_timer(message, message.sent);
        }
        !self.is_held_back(message)
    }

    /// Whether a partition blocks a message, or the acknowledgement that its sender waits for before it sends more.
    fn is_held_back(&self, message: &Packet) -> bool {
        let timer = self.connections[message.connection].timers[direction_index(message.to_server)];
        let waits = timer.is_some_and(|timer| !timer.lets_pass(message.sent, self.tcp.first));
        self.disturbances.blocks(message.source, message.target)
            || waits && self.disturbances.blocks(message.target, message.source)
    }

    fn start_timer(&mut self, message: &Packet, now: Instant) {
        if self.tcp.is_like_linux {
            let timer = &mut self.connections[message.connection].timers[direction_index(message.to_server)];
            *timer = Some(SendTimer::blocked(*timer, message.sent, now));
        }
    }

    /// Holds a message back until the partition ends.
    pub fn hold(&mut self, mut message: Message, now: Instant) {
        self.start_timer(&message, now);
        message.needs_retransmission = true;
        self.held.push(message);
    }

    /// Records that the last message in this direction has closed its sender's socket.
    pub fn note_close(&mut self, id: usize, to_server: bool) {
        let (connection, direction) = (&mut self.connections[id], direction_index(to_server));
        if connection.sent_until_close[direction] == 0 {
            connection.sent_until_close[direction] = connection.sent[direction];
        }
    }

    /// Gives up all that a closed socket has not delivered, if this retransmission comes too late for such a socket.
    /// The peer is not told. Returns the messages that waited behind the gap, which have to arrive again.
    #[cold]
    pub fn give_up_if_closed(&mut self, message: &Packet, now: Instant) -> Vec<Message> {
        let (connection, direction) =
            (&mut self.connections[message.connection], direction_index(message.to_server));
        let timer = connection.timers[direction];
        let is_late =
            timer.is_some_and(|timer| now.since(timer.started) >= TcpSchedule::CLOSED_SOCKET_TIMEOUT);
        let end = connection.sent_until_close[direction];
        if !is_late || connection.arrived[direction] >= end {
            return Vec::new();
        }
        connection.arrived[direction] = end;
        let stream = (message.connection, message.to_server);
        self.out_of_order.extract_if(.., |it| (it.connection, it.to_server) == stream).collect()
    }

    /// Stores a message that arrived out of order, until the earlier ones have arrived.
    #[cold]
    pub fn buffer_out_of_order(&mut self, message: Message) {
        self.out_of_order.push(message);
    }

    /// Determines what happens to a message that reaches its machine.
    #[inline(always)]
    pub fn arrive(&mut self, message: &Packet) -> Arrival {
        let (id, direction) = (message.connection, direction_index(message.to_server));
        let connection = &mut self.connections[id];
        if self.disturbances.blocks(message.source, message.target) {
            return Arrival::HeldBack;
        }
        if message.position > connection.arrived[direction] {
            return Arrival::OutOfOrder;
        }
        if message.position < connection.arrived[direction] {
            return Arrival::GivenUp;
        }
        connection.arrived[direction] += 1;
        Arrival::InOrder(if self.out_of_order.is_empty() { None } else { self.take_next(id, direction) })
    }

    /// Removes and returns the next message of a stream, if it arrived early.
    #[cold]
    fn take_next(&mut self, id: usize, direction: usize) -> Option<Message> {
        let next = self.connections[id].arrived[direction];
        let is_next = |message: &Message| {
            (message.connection, direction_index(message.to_server), message.position)
                == (id, direction, next)
        };
        let index = self.out_of_order.iter().position(is_next)?;
        Some(self.out_of_order.remove(index))
    }

    /// Takes out the messages that no partition holds back any more, in the order of their streams.
    pub fn take_released(&mut self) -> Vec<Message> {
        let mut held = std::mem::take(&mut self.held);
        // Restore the sending order. A message in flight when the partition began may have been held back
        // after one that was sent later.
        held.sort_by_key(|message| {
            let connection = &self.connections[message.connection];
            (connection.id, message.to_server, message.position)
        });
        let (still_held, released) = held.into_iter().partition(|message| self.is_held_back(message));
        self.held = still_held;
        released
    }

    /// Retransmits a message that a partition held back, and returns when it arrives. The message is under way for
    /// `latency`. The messages of a stream have to be passed in their order.
    pub fn retransmit(&mut self, message: &Packet, now: Instant, latency: Span) -> Instant {
        let is_acknowledged = !self.disturbances.blocks(message.target, message.source);
        let (connection, direction) =
            (&mut self.connections[message.connection], direction_index(message.to_server));
        let attempt = match &mut connection.timers[direction] {
            None => next_try(self.tcp, message, message.sent, now),
            Some(timer) if !timer.is_blocked() => timer.ends,
            Some(timer) => {
                let attempt = next_try(self.tcp, message, timer.started, now);
                timer.ends = if is_acknowledged { attempt } else { Instant::NEVER };
                attempt
            }
        };
        let last = &mut connection.last_arrival[direction];
        *last = (attempt + latency).max(*last);
        *last
    }

    /// Stops the timers that only waited for acknowledgements, if those get through again.
    pub fn stop_idle_timers(&mut self, now: Instant) {
        for (_, connection) in &mut self.connections {
            let (client, server) = (connection.client, connection.server);
            let is_cut =
                || self.disturbances.blocks(client, server) || self.disturbances.blocks(server, client);
            for timer in
                connection.timers.iter_mut().flatten().filter(|timer| timer.is_blocked() && !is_cut())
            {
                timer.ends = now;
            }
        }
    }

    /// Handles the next message of a stream whose sender has lost power since sending it. Drops its content if it
    /// had to be retransmitted, or follows one that had to: a receiver reads nothing beyond a gap.
    #[cold]
    pub fn arrive_after_power_cut(&mut self, message: &mut Packet) {
        let has_gap = &mut self.connections[message.connection].has_gap[direction_index(message.to_server)];
        *has_gap |= message.needs_retransmission;
        if *has_gap {
            (message.kind, message.body) = (PacketKind::Lost, None);
        }
    }

    /// Fails a `connect` whose handshake has had no answer. Returns who gave up; `None` if nobody has to be told.
    pub fn give_up_connect(&mut self, id: usize, machines: &Machines) -> Option<GivenUp> {
        let connection = &mut self.connections[id];
        if connection.arrived[direction_index(false)] > 0 {
            return None;
        }
        // The request to open the connection is not sent again.
        let arrived = &mut connection.arrived[direction_index(true)];
        *arrived = (*arrived).max(1);
        let opener = connection.client;
        match connection.link {
            Some(_) => self.time_out_notice(id, opener, machines).map(GivenUp::OnLink),
            None => Some(GivenUp::ByClient),
        }
    }

    /// Times out a connection on which a partition has blocked a message for at least `limit`. Returns the
    /// side that gave up; `None` if no message was blocked for that long.
    pub fn give_up(&mut self, id: usize, now: Instant, limit: Span, machines: &Machines) -> Option<GivenUp> {
        let is_held = |message: &Message| message.connection == id && message.sent + limit <= now;
        let index = self.held.iter().position(is_held)?;
        if self.connections[id].link.is_some() {
            return self.give_up_link(index, machines).map(GivenUp::OnLink);
        }
        let to_server = self.held[index].to_server;
        self.drop_held(id, to_server);
        Some(if to_server { GivenUp::ByClient } else { GivenUp::ByServer })
    }

    /// Drops the answers that a partition holds back on this connection, because the server's socket has failed.
    pub fn drop_held_answers(&mut self, id: usize) {
        if self.held.iter().any(|message| message.connection == id && !message.to_server) {
            self.drop_held(id, false);
            self.forget_if_finished(id);
        }
    }

    /// Drops all held-back messages in one direction. The machine only sends resets on this connection
    /// from now on, and those do not wait for the dropped messages.
    fn drop_held(&mut self, id: usize, to_server: bool) {
        let is_dropped = |message: &mut Message| (message.connection, message.to_server) == (id, to_server);
        let dropped = Vec::from_iter(self.held.extract_if(.., is_dropped));
        for message in dropped {
            self.retire(&message);
        }
        let connection = &mut self.connections[id];
        connection.arrived[direction_index(to_server)] = connection.sent[direction_index(to_server)];
    }
}

/// Returns the time of a message's next retransmission, at or after `now`, if its timer began at `started`.
fn next_try(tcp: TcpSchedule, message: &Packet, started: Instant, now: Instant) -> Instant {
    if tcp.first == Span::ZERO {
        return now;
    }
    let is_ahead = |after: &Span| started + *after >= now;
    let after = match message.is_handshake() {
        true => tcp.connect_retries().find(is_ahead),
        false => tcp.retransmissions().find(is_ahead),
    };
    started + after.expect("the schedule has no end")
}
