//! How the messages of a stream arrive: in order, and late if a partition held them back.

use super::{Kind, Network, way};
use fencepost_model::{Instant, Span};

/// The result of a message's arrival at its machine.
pub(crate) enum Arrival {
    /// The message is delivered. Holds the next message of the stream, if that one arrived early.
    InTurn(Option<u32>),
    /// It waits for messages that were sent before it.
    BeforeItsTurn,
    /// The sender had already timed out and closed the connection.
    GivenUp,
    /// There is a partition, so it did not get there.
    HeldBack,
}

/// A message that was retransmitted for too long.
pub(crate) enum GivenUp {
    /// The message was a request, so its client learns that the connection is broken.
    ByClient,
    ByServer,
    /// A message between servers, in this slot. It is still held back.
    OnLink(u32),
}

impl Network {
    /// Puts a message into its stream, to arrive at this time or after the message before it.
    /// Returns when it arrives; `None` if a partition is in the way.
    #[inline]
    pub fn depart(&mut self, slot: u32, arrival: Instant) -> Option<Instant> {
        let message = &mut self.messages[slot];
        let way = way(message.to_server);
        let connection = &mut self.connections[message.connection];
        message.position = connection.sent[way];
        connection.sent[way] += 1;
        let (source, target) = connection.ends(message.to_server);
        if self.disturbances.separate(source, target) {
            return None;
        }
        connection.last[way] = connection.last[way].max(arrival);
        Some(connection.last[way])
    }

    /// Holds a message back until the partition ends.
    pub fn hold(&mut self, slot: u32) {
        self.held.push(slot);
    }

    /// Determines what happens to a message that reaches its machine.
    #[inline]
    pub fn arrive(&mut self, slot: u32) -> Arrival {
        let message = &self.messages[slot];
        let (id, way) = (message.connection, way(message.to_server));
        let connection = &mut self.connections[id];
        let (source, target) = connection.ends(message.to_server);
        if self.disturbances.separate(source, target) {
            return Arrival::HeldBack;
        }
        if message.position > connection.arrived[way] {
            self.early.push(slot);
            return Arrival::BeforeItsTurn;
        }
        if message.position < connection.arrived[way] {
            return Arrival::GivenUp;
        }
        connection.arrived[way] += 1;
        Arrival::InTurn(if self.early.is_empty() { None } else { self.take_next(id, way) })
    }

    /// Removes and returns the next message of a stream, if it arrived early.
    fn take_next(&mut self, id: u32, direction: usize) -> Option<u32> {
        let next = self.connections[id].arrived[direction];
        let is_next = |slot: &u32| {
            let message = &self.messages[*slot];
            (message.connection, way(message.to_server), message.position) == (id, direction, next)
        };
        let index = self.early.iter().position(is_next)?;
        Some(self.early.remove(index))
    }

    /// Takes out the messages that no partition holds back any more, in the order of their streams.
    pub fn take_released(&mut self) -> Vec<u32> {
        let mut held = std::mem::take(&mut self.held);
        // Restore the sending order. A message in flight when the partition began may have been held back
        // after one that was sent later.
        held.sort_by_key(|slot| {
            let message = &self.messages[*slot];
            let connection = &self.connections[message.connection];
            (connection.number, message.to_server, message.position)
        });
        let (still_held, released) = held.into_iter().partition(|slot| {
            let (source, target) = self.ends(*slot);
            self.disturbances.separate(source, target)
        });
        self.held = still_held;
        released
    }

    /// Discards the content of a message whose sender lost power. It keeps its position in the stream, so
    /// that later messages can still arrive.
    pub fn forget_content(&mut self, slot: u32) {
        let message = &mut self.messages[slot];
        (message.kind, message.body) = (Kind::Lost, None);
    }

    /// Retransmits a held-back message, and returns when it arrives. `first` is the sender's initial
    /// retransmission time-out, and `travel` is the latency.
    pub fn retransmit(&mut self, slot: u32, now: Instant, first: Span, travel: Span) -> Instant {
        let message = &self.messages[slot];
        let last = &mut self.connections[message.connection].last[way(message.to_server)];
        *last = (next_try(message.sent, first, now) + travel).max(*last);
        *last
    }

    /// Gives up the first message of a connection that has been held back for at least `patience`,
    /// if there is one.
    pub fn give_up(&mut self, id: u32, now: Instant, patience: Span) -> Option<GivenUp> {
        let is_held = |slot: &u32| {
            let message = &self.messages[*slot];
            message.connection == id && message.sent + patience <= now
        };
        let index = self.held.iter().position(is_held)?;
        if self.connections[id].link.is_some() {
            return Some(GivenUp::OnLink(self.held[index]));
        }
        let to_server = self.messages[self.held[index]].to_server;
        // Drop all held-back messages in this direction. The machine only sends resets on this connection
        // from now on, and those do not wait for the dropped messages.
        let is_dropped = |slot: &u32| {
            let message = &self.messages[*slot];
            (message.connection, message.to_server) == (id, to_server)
        };
        let (dropped, held): (Vec<u32>, Vec<u32>) =
            std::mem::take(&mut self.held).into_iter().partition(is_dropped);
        self.held = held;
        for slot in dropped {
            self.take(slot);
        }
        let connection = &mut self.connections[id];
        connection.arrived[way(to_server)] = connection.sent[way(to_server)];
        Some(if to_server { GivenUp::ByClient } else { GivenUp::ByServer })
    }
}

/// When a sender that first sent at `sent` retransmits next, at or after `now`. Its time-out
/// doubles with every attempt (RFC 6298).
fn next_try(sent: Instant, first: Span, now: Instant) -> Instant {
    let (mut at, mut timeout) = (sent + first, first);
    while at < now && timeout > Span::ZERO {
        timeout = timeout.saturating_mul(2);
        at += timeout;
    }
    at.max(now)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sender_tries_again_at_doubling_intervals() {
        let first = Span(200);
        assert_eq!(next_try(Instant(0), first, Instant(100)), Instant(200));
        assert_eq!(next_try(Instant(0), first, Instant(201)), Instant(600));
        assert_eq!(next_try(Instant(0), first, Instant(601)), Instant(1_400));
    }
}
