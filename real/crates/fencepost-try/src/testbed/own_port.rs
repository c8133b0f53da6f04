//! Keeps the stub from answering for a server that the program itself is about to start.

use super::{Message, Role, Testbed};
use fencepost_model::Span;
use std::io;

/// A program that has sent nothing for this long, and still does not listen, is not starting a server.
const SILENCE: Span = Span::from_millis(400);
const CHECK_EVERY: Span = Span::from_millis(20);
const LOCAL_HOSTS: [&str; 4] = ["127.0.0.1", "::1", "0.0.0.0", "localhost"];

impl Testbed {
    /// Keeps the first bytes of an HTTP call, if it may be meant for the program's own server. Returns whether it does.
    pub(super) fn waits_for_own_server(&mut self, id: usize, bytes: &[u8]) -> bool {
        let Some(connection) = self.connections.get_mut(&id) else { return false };
        let waits = (connection.role == Role::Command || matches!(connection.role, Role::Copy(_)))
            && !self.is_saved
            && LOCAL_HOSTS.contains(&connection.host.as_str())
            && !self.stubbed_ports.contains(&connection.port);
        if waits {
            connection.early = bytes.to_vec();
            self.check_later(id);
        }
        waits
    }

    fn check_later(&mut self, id: usize) {
        let key = (self.host.now() + CHECK_EVERY, self.number());
        self.messages.insert(key, (id, Message::Check));
    }

    /// Hands a call that waits to the program's own server or to the stub, or lets it wait longer.
    pub(super) fn check_own_server(&mut self, id: usize) -> io::Result<()> {
        let Some((role, port)) = self.connections.get(&id).map(|it| (it.role, it.port)) else {
            return Ok(());
        };
        let Some(program) = self.programs.get(&role) else { return Ok(()) };
        let is_silent = self.host.now().since(program.sent_at) > SILENCE;
        if self.service_at(role, port).is_none() {
            if !is_silent {
                self.check_later(id);
                return Ok(());
            }
            if self.own_ports.contains(&port) {
                self.hang_up(id);
                return Ok(());
            }
            self.stubbed_ports.insert(port);
        }
        let early = self.connections.get_mut(&id).map(|it| std::mem::take(&mut it.early));
        self.receive_plain(id, &early.unwrap_or_default())
    }

    /// Notes the ports on which the command of `--before` listens.
    pub(super) fn note_own_ports(&mut self) {
        let ports: Vec<u16> = self.listeners(Role::Command).into_iter().map(|(port, _)| port).collect();
        self.own_ports.extend(ports);
    }
}
