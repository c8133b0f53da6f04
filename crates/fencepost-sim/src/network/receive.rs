//! Handles a message that has reached a machine, before any process sees it.

use super::{Connection, ConnectionId, Kind, Message, Network, ReplyTo, State};
use crate::client::WaitRef;
use crate::machine::Process;
use crate::server::ServerInput;
use std::any::Any;

/// The next step after a machine has received a message.
pub(crate) enum Received {
    Nothing,
    /// The machine replies with a control message of this kind.
    Reply(Kind),
    /// The machine accepts a link, and its server is told.
    Accept(ServerInput),
    /// The connection is open, so the request that waited for that can be sent.
    Send(u32),
    /// The client's connection is gone.
    Reset,
    Answer(WaitRef, Box<dyn Any>),
    /// A server has to handle it.
    ForServer(ServerInput),
}

impl Network {
    /// Handles a message that was taken out of this slot, with its content. `target` is the process
    /// that it was sent to.
    #[inline(always)]
    pub fn receive(&mut self, slot: u32, body: Option<Box<dyn Any>>, target: &Process) -> Received {
        let message = &self.messages[slot];
        let Message { connection: id, to_server, kind, .. } = *message;
        let connection = &mut self.connections[id];
        if connection.link.is_some() {
            return self.receive_on_link(slot, body, target);
        }
        // A restarted process knows nothing of its earlier connections.
        let is_known = target.alive && connection.server_life == target.incarnation;
        match kind {
            Kind::Data if to_server && is_known => {
                let Message { wait, answer: label, tag, tenure, n, sent, .. } = *message;
                let Some(body) = body else { return Received::Nothing };
                let connection = ConnectionId { number: connection.number, slot: id };
                let from = ReplyTo { connection, wait, label, tag, tenure, n, sent, datagram: None };
                Received::ForServer(ServerInput::Request(from, body))
            }
            // The machine is up, but nobody there uses that connection any more, so it sends a
            // reset.
            Kind::Data if to_server => Received::Reply(Kind::Close),
            Kind::Data => self.receive_answer(id, message.wait, body),
            Kind::Open if target.alive => {
                connection.server_life = target.incarnation;
                Received::Reply(Kind::Accept)
            }
            Kind::Open => Received::Reply(Kind::Close),
            Kind::Accept if connection.state == State::Opening => {
                connection.state = State::Open;
                connection.waiting.take().map_or(Received::Nothing, Received::Send)
            }
            Kind::Close if to_server && is_known => {
                let closed = ConnectionId { number: connection.number, slot: id };
                Received::ForServer(ServerInput::Disconnected(connection.client, closed))
            }
            Kind::Close if !to_server => Received::Reset,
            Kind::Accept | Kind::Close | Kind::GaveUp | Kind::Lost => Received::Nothing,
        }
    }

    fn receive_answer(&mut self, id: u32, wait: WaitRef, body: Option<Box<dyn Any>>) -> Received {
        let Connection { state, current, .. } = &mut self.connections[id];
        if *state != State::Open || *current != Some(wait) {
            return Received::Nothing;
        }
        *current = None;
        self.becomes_idle(id);
        body.map_or(Received::Nothing, |body| Received::Answer(wait, body))
    }
}
