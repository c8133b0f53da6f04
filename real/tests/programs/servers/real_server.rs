//! A real server whose time stands still until a test lets it pass.

use fencepost_machine::host::Host;
use fencepost_machine::tracer::Tracer;
use fencepost_model::{Instant, Span, Wall};
use fencepost_try::store::{ServerKind, ServerProcess, StoreLink, TestServer};
use std::collections::{BTreeMap, BTreeSet};

/// A real server process that runs in virtual time, and is killed on drop. Each method returns once all
/// server threads are idle, so further output needs more time or another command.
pub struct RealServer {
    tracer: Tracer,
    process: ServerProcess,
    unread: BTreeMap<StoreLink, Vec<u8>>,
    open: BTreeSet<StoreLink>,
}

impl RealServer {
    /// Starts the server. Panics with the name of its package if it is not installed.
    pub fn start(kind: ServerKind) -> RealServer {
        let mut tracer = Tracer::new().expect("this machine allows tracing");
        let process =
            ServerProcess::start(&mut tracer, kind.into()).unwrap_or_else(|error| panic!("{error}"));
        RealServer { tracer, process, unread: BTreeMap::new(), open: BTreeSet::new() }
    }

    pub fn now(&self) -> Instant {
        self.tracer.now()
    }

    pub fn wall(&self) -> Wall {
        Wall(self.tracer.wall_at_start() + self.now().0 as i64)
    }

    pub fn connect(&mut self) -> StoreLink {
        let link = self.process.connect(&mut self.tracer).expect("the server listens");
        self.open.insert(link);
        self.collect();
        link
    }

    pub fn close(&mut self, link: StoreLink) {
        self.process.close(link);
        self.open.remove(&link);
        self.unread.remove(&link);
        self.settle();
        self.collect();
    }

    /// Whether neither end has closed the connection.
    pub fn is_open(&self, link: StoreLink) -> bool {
        self.open.contains(&link)
    }

    /// Sends bytes without letting time pass. The answer is in [`RealServer::unread`], if there is one yet.
    pub fn send(&mut self, link: StoreLink, bytes: &[u8]) {
        self.process.send(&mut self.tracer, link, bytes).expect("the server is traced");
        self.collect();
    }

    /// The bytes that have arrived on a connection. The caller removes those that it has used.
    pub fn unread(&mut self, link: StoreLink) -> &mut Vec<u8> {
        self.unread.entry(link).or_default()
    }

    /// Waits until `take` finds a complete reply in the unread bytes. Virtual time passes only if the server needs
    /// it to answer. `None` if the connection closes, or if nothing comes within ten seconds.
    pub fn reply<T>(
        &mut self,
        link: StoreLink,
        mut take: impl FnMut(&mut Vec<u8>) -> Option<T>,
    ) -> Option<T> {
        let limit = self.now() + Span::from_secs(10);
        loop {
            let reply = take(self.unread(link));
            if reply.is_some() || !self.is_open(link) || !self.step(limit) {
                return reply;
            }
            self.collect();
        }
    }

    /// Advances virtual time timer by timer, so that the server's timers fire in order.
    pub fn pass(&mut self, span: Span) {
        let until = self.now() + span;
        while self.step(until) {}
        self.tracer.advance(until);
        self.collect();
    }

    /// Kills and restarts the server. This takes some virtual time and closes all connections.
    pub fn restart(&mut self, keeps_data: bool) {
        self.process.relaunch(&mut self.tracer, keeps_data).expect("the server starts again");
        self.open.clear();
        self.unread.clear();
    }

    /// Advances to the server's next timer. Returns `false` if none is due by `limit`.
    fn step(&mut self, limit: Instant) -> bool {
        let Some(next) = self.process.next_deadline(&self.tracer).filter(|next| *next <= limit) else {
            return false;
        };
        self.tracer.advance(next);
        self.process.expire(&mut self.tracer).expect("the server is traced");
        self.settle();
        true
    }

    fn settle(&mut self) {
        let waits = Host::settle(&mut self.tracer, &mut || {}).expect("the server is traced");
        assert!(waits, "the server never becomes idle");
    }

    fn collect(&mut self) {
        for (link, bytes) in self.process.receive(&mut self.tracer).expect("the server is traced") {
            match bytes {
                Some(bytes) => self.unread(link).extend(bytes),
                None => drop(self.open.remove(&link)),
            }
        }
    }
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn time_passes_only_when_the_test_says_so() {
    let mut redis = RealServer::start(ServerKind::Redis);
    let link = redis.connect();
    redis.send(link, b"SET key 1 PX 3000\r\n");
    redis.pass(Span::from_millis(2_999));
    redis.send(link, b"PTTL key\r\n");
    assert_eq!(redis.unread(link), b"+OK\r\n:1\r\n");
}
