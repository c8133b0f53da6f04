//! Uses fencepost's model of Redis, for machines without a `redis-server`.

use super::server::{Received, StoreLink, TestServer};
use crate::program_socket::check_message_size;
use fencepost_machine::host::Host;
use fencepost_model::{Instant, Wall};
use fencepost_resp::{ClientId, RespServer, ServerOutput};
use std::io;

/// The model as a [`TestServer`]. A [`StoreLink`] is the number of a [`ClientId`].
pub struct RedisModel {
    server: RespServer,
    /// Output and closed connections that `receive` has not reported yet.
    output: Received,
    /// The reading of the wall clock at the start of the run, plus all clock steps since then.
    wall_offset: i64,
}

impl RedisModel {
    pub fn start(host: &dyn Host) -> RedisModel {
        RedisModel {
            server: RespServer::new(Wall(host.wall_at_start())),
            output: Received::new(),
            wall_offset: host.wall_at_start(),
        }
    }

    fn now(&self, host: &dyn Host) -> Wall {
        Wall(self.wall_offset + host.now().0 as i64)
    }

    fn queue(&mut self, output: ServerOutput) {
        self.output.extend(output.into_iter().map(|(client, bytes)| (client.0 as StoreLink, Some(bytes))));
    }
}

impl TestServer for RedisModel {
    fn connect(&mut self, _: &mut dyn Host) -> io::Result<StoreLink> {
        Ok(self.server.connect().0 as StoreLink)
    }

    fn close(&mut self, link: StoreLink) {
        self.server.disconnect(ClientId(link as u64));
    }

    fn send(&mut self, host: &mut dyn Host, link: StoreLink, bytes: &[u8]) -> io::Result<()> {
        let client = ClientId(link as u64);
        self.server.stop = host.stop_flag();
        let output = self.server.receive(client, bytes, self.now(host));
        check_message_size(output.iter().map(|(_, bytes)| bytes.len()).sum())?;
        self.queue(output);
        if !self.server.is_open(client) {
            self.output.push((link, None));
        }
        Ok(())
    }

    fn receive(&mut self, _: &mut dyn Host) -> io::Result<Received> {
        Ok(std::mem::take(&mut self.output))
    }

    fn next_deadline(&self, _: &dyn Host) -> Option<Instant> {
        let Wall(at) = self.server.next_deadline()?;
        Some(Instant(u64::try_from(at - self.wall_offset).unwrap_or(0)))
    }

    fn expire(&mut self, host: &mut dyn Host) -> io::Result<()> {
        let output = self.server.advance(self.now(host));
        self.queue(output);
        Ok(())
    }

    fn restart(&mut self, host: &mut dyn Host, keeps_data: bool) -> io::Result<()> {
        self.server.restart(keeps_data, self.now(host));
        Ok(())
    }

    fn step_clock(&mut self, _: &mut dyn Host, nanos: i64) {
        self.wall_offset += nanos;
    }

    fn follow_all_clocks(&mut self, nanos: i64) {
        self.wall_offset += nanos;
    }

    fn missing_features(&self) -> Vec<String> {
        self.server.missing_features().keys().cloned().collect()
    }
}
