//! A real Redis primary with two replicas and three sentinels, and what an operator does to them.

use super::process::{Server, free_ports, wait_until};
use super::redis_client::{call, primary_port};

pub struct RedisCluster {
    pub sentinels: [Server; 3],
    /// The first server begins as the primary.
    pub servers: [Server; 3],
}

impl RedisCluster {
    pub fn start() -> RedisCluster {
        let [servers, sentinels] = free_ports().map(|ports| ports.map(Server::new));
        let mut cluster = RedisCluster { sentinels, servers };
        (0..3).for_each(|server| cluster.launch(server));
        cluster.wait_for_replicas();
        let config = format!(
            "sentinel monitor main 127.0.0.1 {} 2\nsentinel failover-timeout main 10000\n",
            cluster.servers[0].port
        );
        for sentinel in &mut cluster.sentinels {
            sentinel.files.write("disk/sentinel.conf", &config);
            sentinel.start(
                "redis-server",
                &format!("sentinel.conf --sentinel --bind 127.0.0.1 --port {}", sentinel.port),
            );
        }
        let knows_all =
            |sentinel: &Server| call(sentinel.port, "INFO sentinel").contains("slaves=2,sentinels=3");
        wait_until("the sentinels know all processes", || cluster.sentinels.iter().all(knows_all));
        cluster
    }

    /// Starts a server in its original role.
    pub fn launch(&mut self, server: usize) {
        let mut args =
            format!("--bind 127.0.0.1 --port {} --repl-diskless-sync-delay 0", self.servers[server].port);
        if server > 0 {
            args += &format!(" --replicaof 127.0.0.1 {}", self.servers[0].port);
        }
        self.servers[server].start("redis-server", &args);
    }

    pub fn running(&mut self) -> usize {
        self.servers.iter_mut().map(Server::is_running).filter(|runs| *runs).count()
    }

    /// Sends a command to the server that began as the primary.
    pub fn command(&self, command: &str) -> String {
        call(self.servers[0].port, command)
    }

    /// Waits until both replicas follow the first server, and have its lock and counter.
    pub fn wait_for_replicas(&self) {
        let is_in_sync = |replica: &Server| {
            call(replica.port, "INFO replication").contains("master_link_status:up")
                && call(replica.port, "MGET lock fence") == self.command("MGET lock fence")
        };
        wait_until("the replicas are in sync", || self.servers[1..].iter().all(is_in_sync));
    }

    pub fn wait_for_promotion(&self) {
        let is_primary = |server: &Server| call(server.port, "ROLE").contains("master");
        wait_until("a replica is promoted", || self.servers[1..].iter().any(is_primary));
    }

    /// Waits until the first sentinel, which the clients ask, names another primary.
    pub fn wait_for_new_address(&self) {
        wait_until("the address changes", || primary_port(self.sentinels[0].port) != self.servers[0].port);
    }

    pub fn demote(&self) {
        self.command(&format!("REPLICAOF 127.0.0.1 {}", primary_port(self.sentinels[0].port)));
    }

    pub fn wait_for_demotion(&self) {
        wait_until("the old primary is a replica", || self.command("ROLE").contains("slave"));
    }

    /// Changes `down-after-milliseconds`, whose default is 30 seconds.
    pub fn set_down_after(&self, millis: u64) {
        for sentinel in &self.sentinels {
            call(sentinel.port, &format!("SENTINEL SET main down-after-milliseconds {millis}"));
        }
    }

    /// Returns an RDB file of the primary.
    pub fn back_up(&self) -> Vec<u8> {
        self.command("SAVE");
        std::fs::read(self.servers[0].disk().join("dump.rdb")).unwrap()
    }

    pub fn restore(&mut self, backup: &[u8]) {
        for server in &mut self.servers {
            server.wipe();
            server.files.write("disk/dump.rdb", backup);
        }
        (0..3).for_each(|server| self.launch(server));
        self.wait_for_replicas();
    }

    /// Stores a value that takes the primary beyond `maxmemory`.
    pub fn fill(&self) {
        self.command("CONFIG SET maxmemory-policy noeviction");
        self.command("CONFIG SET maxmemory 8mb");
        self.command("SETRANGE junk 16000000 x");
    }
}
