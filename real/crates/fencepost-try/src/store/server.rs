//! The interface of a private server, and fencepost's own questions to it.

use fencepost_machine::host::{Host, ProgramId, Woken};
use fencepost_model::Instant;
use fencepost_wire::redis::frame;
use std::io;

/// Identifies a connection to the store.
pub type StoreLink = usize;

/// Data that a server has sent, by connection; `None` if it has closed the connection.
pub type Received = Vec<(StoreLink, Option<Vec<u8>>)>;

/// A private server that runs on its host's clock, virtual or real.
pub trait TestServer {
    fn connect(&mut self, host: &mut dyn Host) -> io::Result<StoreLink>;

    /// Connects on behalf of a program that named this port. `None` if that server is down.
    fn connect_at(&mut self, host: &mut dyn Host, _port: u16) -> io::Result<Option<StoreLink>> {
        self.connect(host).map(Some)
    }

    fn close(&mut self, link: StoreLink);

    fn send(&mut self, host: &mut dyn Host, link: StoreLink, bytes: &[u8]) -> io::Result<()>;

    /// Returns what the store has sent since the last call; `None` for a closed connection.
    fn receive(&mut self, host: &mut dyn Host) -> io::Result<Received>;

    /// When the server's next timer is due; `None` if it only waits for clients.
    fn next_deadline(&self, host: &dyn Host) -> Option<Instant>;

    /// Fires the server's next timer. Call this once it is due.
    fn expire(&mut self, host: &mut dyn Host) -> io::Result<()>;

    /// Restarts the store with or without its data. This closes all connections.
    fn restart(&mut self, host: &mut dyn Host, keeps_data: bool) -> io::Result<()>;

    /// Moves the store's wall clock by this many nanoseconds; back if negative.
    fn step_clock(&mut self, host: &mut dyn Host, nanos: i64);

    /// Follows [`Host::step_all_clocks`], which moves only the clocks of processes.
    fn follow_all_clocks(&mut self, _nanos: i64) {}

    /// Shuts the server down, and returns a copy of its files.
    fn stop(&mut self, _: &mut dyn Host) -> io::Result<tempfile::TempDir> {
        Err(io::Error::other("this server has no files"))
    }

    /// The folder with the server's files; `None` if it has none.
    fn folder(&self) -> Option<&std::path::Path> {
        None
    }

    /// Starts a second Redis with the same data, in which nothing expires; `None` if this is no single real one. Data for
    /// other connections are added to `others`.
    fn frozen_copy(
        &mut self,
        _: &mut dyn Host,
        _others: &mut Received,
    ) -> io::Result<Option<Box<dyn TestServer>>> {
        Ok(None)
    }

    /// Stops the primary from sending changes to its replica.
    fn cut_replication(&mut self, _: &mut dyn Host) -> io::Result<()> {
        Err(no_replica())
    }

    /// Kills the primary for good, so that its replica takes over.
    fn fail_over(&mut self, _: &mut dyn Host) -> io::Result<()> {
        Err(no_replica())
    }

    /// The programs that make up the server. The model has none.
    fn programs(&self) -> Vec<ProgramId> {
        Vec::new()
    }

    /// Commands that this store does not know, although a real Redis may.
    fn missing_features(&self) -> Vec<String> {
        Vec::new()
    }
}

fn no_replica() -> io::Error {
    io::Error::other("a failover needs `--replica` or `--sentinel`")
}

/// Sends commands and waits for this many replies. Data for other connections are added to `others`.
pub(super) fn ask(
    store: &mut dyn TestServer,
    host: &mut dyn Host,
    link: StoreLink,
    commands: &[u8],
    replies: usize,
    others: &mut Received,
) -> io::Result<Vec<Vec<u8>>> {
    store.send(host, link, commands)?;
    let (mut buffer, mut answers, begun) = (Vec::new(), Vec::new(), host.now());
    while answers.len() < replies {
        let received = store.receive(host)?;
        if received.is_empty() && !host.keep_waiting(begun)? {
            return Err(io::Error::other("the store does not answer"));
        }
        for (from, bytes) in received {
            match bytes {
                Some(bytes) if from == link => buffer.extend(bytes),
                bytes => others.push((from, bytes)),
            }
        }
        answers.extend(frame::take(&mut buffer));
        if answers.len() < replies {
            // The server may have more to send than its socket took.
            host.restrict_to(Woken::Servers);
            host.settle(&mut || {})?;
        }
    }
    Ok(answers)
}

/// Sends one command on a connection that no program uses. Data for other connections are discarded.
pub(super) fn ask_one(
    store: &mut dyn TestServer,
    host: &mut dyn Host,
    link: StoreLink,
    words: &[&[u8]],
) -> io::Result<Vec<u8>> {
    Ok(ask(store, host, link, &frame::command(words), 1, &mut Vec::new())?.swap_remove(0))
}
