//! A real Redis primary with a real replica, which a sentinel or a hosting service promotes.

use super::ServerProcess;
use super::recipe::ServerRecipe;
use super::server::{Received, StoreLink, TestServer, ask_one};
use fencepost_machine::host::{Host, ProgramId};
use fencepost_model::{Instant, Span};
use std::io;

/// The way in which a replica becomes the primary.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Replication {
    /// The replica is promoted immediately and takes over the primary's address, as with a managed service.
    Managed,
    /// A sentinel on `port`, which monitors the primary as `name`, promotes the replica.
    Sentinel { port: u16, name: String },
}

/// The ports by which the primary and the replica are known to each other and to the sentinel.
const ANNOUNCED: [u16; 2] = [16379, 16380];
const PRIMARY: usize = 0;
const REPLICA: usize = 1;
/// The number of nodes. A connection's id modulo this is the index of its node.
const NODES: usize = 3;
/// The time after which the sentinel takes a silent server for dead. It may need a second and one tick of
/// 100 ms to connect to a new primary, so a shorter time makes it report a healthy server as down.
const DOWN_AFTER_MILLIS: u32 = 1200;

impl Replication {
    /// The ports at which programs reach the primary, the replica and the sentinel directly.
    pub fn ports(&self) -> Vec<u16> {
        match self {
            Replication::Managed => Vec::new(),
            Replication::Sentinel { port, .. } => vec![ANNOUNCED[PRIMARY], ANNOUNCED[REPLICA], *port],
        }
    }
}

pub(super) struct ReplicatedRedis {
    replication: Replication,
    nodes: Vec<ServerProcess>,
    /// The index of the node that currently serves the main Redis port.
    current: usize,
}

impl ReplicatedRedis {
    pub fn start(host: &mut dyn Host, replication: &Replication) -> io::Result<ReplicatedRedis> {
        let mut redis =
            ReplicatedRedis { replication: replication.clone(), nodes: Vec::new(), current: PRIMARY };
        let [primary, replica] = ANNOUNCED;
        redis.add(host, "--repl-diskless-sync-delay 0", None)?;
        let options = format!("--replicaof 127.0.0.1 {primary} --replica-announce-port {replica}");
        redis.add(host, &options, None)?;
        // Wait for the replica's first acknowledgement, which comes within a second. The primary streams no
        // changes before it.
        let synced = host.now() + Span::from_secs(3);
        while let Some(next) = redis.next_deadline(host).filter(|next| *next < synced) {
            host.advance(next);
            redis.expire(host)?;
            host.settle(&mut || {})?;
        }
        if !redis.command(host, PRIMARY, &[b"INFO", b"replication"])?.contains("state=online") {
            return Err(io::Error::other("the replica of Redis did not catch up with its primary"));
        }
        if let Replication::Sentinel { name, .. } = replication {
            let monitor = format!("sentinel monitor {name} 127.0.0.1 {primary} 1\n");
            let time_out = format!("sentinel down-after-milliseconds {name} {DOWN_AFTER_MILLIS}\n");
            redis.add(host, "--sentinel", Some(monitor + &time_out))?;
        }
        Ok(redis)
    }

    fn add(&mut self, host: &mut dyn Host, options: &str, sentinel: Option<String>) -> io::Result<()> {
        let peers = ANNOUNCED.into_iter().zip(self.nodes.iter().map(|node| node.port)).collect();
        let recipe = ServerRecipe { options: options.to_owned(), sentinel, peers, ..ServerRecipe::default() };
        self.nodes.push(ServerProcess::start(host, recipe)?);
        Ok(())
    }

    fn command(&mut self, host: &mut dyn Host, node: usize, words: &[&[u8]]) -> io::Result<String> {
        let node = &mut self.nodes[node];
        let link = node.connect(host)?;
        let answer = ask_one(node, host, link, words)?;
        node.close(link);
        Ok(String::from_utf8_lossy(&answer).into_owned())
    }

    fn connect_to(&mut self, host: &mut dyn Host, node: usize) -> io::Result<StoreLink> {
        Ok(self.nodes[node].connect(host)? * NODES + node)
    }
}

impl TestServer for ReplicatedRedis {
    fn connect(&mut self, host: &mut dyn Host) -> io::Result<StoreLink> {
        self.connect_to(host, self.current)
    }

    fn connect_at(&mut self, host: &mut dyn Host, port: u16) -> io::Result<Option<StoreLink>> {
        let node = self.replication.ports().iter().position(|of| *of == port).unwrap_or(self.current);
        let is_alive = host.exit_of(self.nodes[node].program()).is_none();
        is_alive.then(|| self.connect_to(host, node)).transpose()
    }

    fn close(&mut self, link: StoreLink) {
        self.nodes[link % NODES].close(link / NODES);
    }

    fn send(&mut self, host: &mut dyn Host, link: StoreLink, bytes: &[u8]) -> io::Result<()> {
        self.nodes[link % NODES].send(host, link / NODES, bytes)
    }

    fn receive(&mut self, host: &mut dyn Host) -> io::Result<Received> {
        let mut received = Vec::new();
        for (index, node) in self.nodes.iter_mut().enumerate() {
            received
                .extend(node.receive(host)?.into_iter().map(|(link, bytes)| (link * NODES + index, bytes)));
        }
        Ok(received)
    }

    fn next_deadline(&self, host: &dyn Host) -> Option<Instant> {
        self.nodes.iter().filter_map(|node| node.next_deadline(host)).min()
    }

    fn expire(&mut self, host: &mut dyn Host) -> io::Result<()> {
        let next = self.next_deadline(host);
        let due = self.nodes.iter_mut().find(|node| node.next_deadline(host) == next);
        due.map_or(Ok(()), |node| node.expire(host))
    }

    fn restart(&mut self, host: &mut dyn Host, keeps_data: bool) -> io::Result<()> {
        self.nodes[self.current].restart(host, keeps_data)
    }

    fn programs(&self) -> Vec<ProgramId> {
        self.nodes.iter().map(ServerProcess::program).collect()
    }

    fn step_clock(&mut self, host: &mut dyn Host, nanos: i64) {
        self.nodes[self.current].step_clock(host, nanos);
    }

    fn cut_replication(&mut self, host: &mut dyn Host) -> io::Result<()> {
        host.refuse(self.nodes[REPLICA].program(), true)?;
        self.command(host, REPLICA, &[b"CLIENT", b"KILL", b"TYPE", b"master"]).map(drop)
    }

    fn fail_over(&mut self, host: &mut dyn Host) -> io::Result<()> {
        host.kill(self.nodes[PRIMARY].program());
        host.settle(&mut || {})?;
        self.current = REPLICA;
        // Clear the promoted node's options, so that a restart does not make it a replica again.
        self.nodes[REPLICA].recipe.options.clear();
        if self.replication == Replication::Managed {
            self.command(host, REPLICA, &[b"REPLICAOF", b"NO", b"ONE"])?;
        }
        Ok(())
    }
}
