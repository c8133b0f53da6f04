//! Finds the servers that keep the lock, and injects their faults.

use super::Testbed;
use crate::store::ServerKind;
use fencepost_wire::{protocol, shape};
use std::collections::BTreeSet;
use std::io;

impl Testbed {
    /// Says which keys are locks, by their shapes. Faults of a server then hit those that have such a key.
    pub fn expect_locks(&mut self, keys: BTreeSet<String>) {
        self.lock_keys = keys;
    }

    /// The indices of the servers that keep the lock, as far as this run shows. A fault of one server hits the first.
    pub(super) fn lock_servers(&self) -> Vec<usize> {
        let steps = self.record.events.iter().filter_map(|event| event.step());
        let locking =
            steps.filter(|step| step.keys.iter().any(|key| self.lock_keys.contains(&shape(&key.name))));
        let with_key: BTreeSet<usize> = locking.filter_map(|step| step.server).collect();
        if !with_key.is_empty() {
            return with_key.into_iter().collect();
        }
        let of_kind = |is_wanted: &dyn Fn(ServerKind) -> bool| -> Vec<usize> {
            (0..self.servers.len()).filter(|server| is_wanted(self.servers[*server].kind)).collect()
        };
        let setup = &self.subject.setup;
        let may_lock =
            |kind: &ServerKind| kind.is_opaque() || *kind != ServerKind::Redis && setup.lines.has_inside();
        let other =
            setup.servers.iter().map(|(kind, _)| *kind).find(may_lock).filter(|_| self.lock_keys.is_empty());
        of_kind(&|kind| kind == other.unwrap_or(ServerKind::Redis))
    }

    /// Whether a silent network cuts a copy off from this server.
    pub(super) fn is_silenced(&self, server: Option<usize>) -> bool {
        server.is_some_and(|server| self.silenced.is_empty() || self.silenced.contains(&server))
    }

    pub(super) fn restart_lock_server(&mut self, keeps_data: bool) -> io::Result<()> {
        let Some(&index) = self.lock_servers().first() else { return Ok(()) };
        self.disconnect(|connection| connection.server() == Some(index));
        let server = &mut self.servers[index];
        server.process.restart(&mut *self.host, keeps_data)?;
        server.reconnect();
        if server.kind != ServerKind::Redis && !keeps_data {
            // The saved tables are gone, so changes count from the empty server on.
            self.is_spent = true;
            server.contents = protocol::named(server.kind.name()).and_then(|it| it.contents).map(|new| new());
            self.ask(index, |contents, transport| contents.save(transport))?;
        }
        self.changed_objects(index).map(drop)
    }

    /// Sets the distance of the wall clock of the lock's server from the true time.
    pub(super) fn set_server_clock(&mut self, error: i64) {
        if let Some((server, former)) = self.server_clock_error.take() {
            self.servers[server].process.step_clock(&mut *self.host, -former);
        }
        if let Some(&server) = self.lock_servers().first().filter(|_| error != 0) {
            self.servers[server].process.step_clock(&mut *self.host, error);
            self.server_clock_error = Some((server, error));
        }
    }
}
