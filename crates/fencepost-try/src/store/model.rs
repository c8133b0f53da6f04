//! Uses fencepost's model of Redis, for machines without a `redis-server`.

use super::{Received, StoreLink, TestServer};
use crate::host::Host;
use fencepost_model::{Instant, Wall};
use fencepost_resp::{ClientId, RespServer, ServerOutput};
use std::collections::{BTreeMap, BTreeSet};
use std::io;

pub struct RedisModel {
    server: RespServer,
    connections: BTreeMap<StoreLink, ClientId>,
    /// Connections that the server has closed, but that `receive` has not reported yet.
    closing: BTreeSet<StoreLink>,
    opened: StoreLink,
    output: ServerOutput,
    /// The reading of the wall clock at the start of the run, plus all clock steps since then.
    wall_offset: i64,
}

impl RedisModel {
    pub fn start(host: &dyn Host) -> RedisModel {
        RedisModel {
            server: RespServer::new(Wall(host.wall_at_start())),
            connections: BTreeMap::new(),
            closing: BTreeSet::new(),
            opened: 0,
            output: ServerOutput::new(),
            wall_offset: host.wall_at_start(),
        }
    }

    fn now(&self, host: &dyn Host) -> Wall {
        Wall(self.wall_offset + host.now().0 as i64)
    }
}

impl TestServer for RedisModel {
    fn connect(&mut self, _: &mut dyn Host) -> io::Result<StoreLink> {
        self.opened += 1;
        self.connections.insert(self.opened, self.server.connect());
        Ok(self.opened)
    }

    fn close(&mut self, link: StoreLink) {
        if let Some(connection) = self.connections.remove(&link) {
            self.server.disconnect(connection);
        }
    }

    fn send(&mut self, host: &mut dyn Host, link: StoreLink, bytes: &[u8]) -> io::Result<()> {
        let now = self.now(host);
        if let Some(connection) = self.connections.get(&link) {
            self.output.extend(self.server.receive(*connection, bytes, now));
            if !self.server.is_open(*connection) {
                self.closing.insert(link);
            }
        }
        Ok(())
    }

    fn receive(&mut self, _: &mut dyn Host) -> io::Result<Received> {
        let link = |of: ClientId| self.connections.iter().find(|(_, it)| **it == of).map(|(link, _)| *link);
        let output = std::mem::take(&mut self.output);
        let mut received: Vec<_> =
            output.into_iter().filter_map(|(of, bytes)| Some((link(of)?, Some(bytes)))).collect();
        for closed in std::mem::take(&mut self.closing) {
            self.connections.remove(&closed);
            received.push((closed, None));
        }
        Ok(received)
    }

    fn next_deadline(&self, _: &dyn Host) -> Option<Instant> {
        let Wall(at) = self.server.next_deadline()?;
        Some(Instant(u64::try_from(at - self.wall_offset).unwrap_or(0)))
    }

    fn expire(&mut self, host: &mut dyn Host) -> io::Result<()> {
        let now = self.now(host);
        self.output.extend(self.server.advance(now));
        Ok(())
    }

    fn restart(&mut self, host: &mut dyn Host, keeps_data: bool) -> io::Result<()> {
        self.connections.clear();
        self.server.restart(keeps_data, self.now(host));
        Ok(())
    }

    fn step_clock(&mut self, _: &mut dyn Host, nanos: i64) {
        self.wall_offset += nanos;
    }

    fn missing(&self) -> Vec<String> {
        self.server.missing_features().keys().cloned().collect()
    }
}
