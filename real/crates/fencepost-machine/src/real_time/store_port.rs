//! Listens on the port on which the programs expect their store.

use super::processes;
use crate::host::{MAX_SHORT_SLEEPS, short_sleep};
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, TcpStream};

/// The port on both loopback addresses, IPv4 and IPv6.
#[derive(Debug)]
pub(super) struct StorePort {
    pub port: u16,
    listeners: Vec<TcpListener>,
}

impl StorePort {
    /// Starts listening on the port. If it is in use, the error names the program that uses it.
    pub fn open(port: u16) -> io::Result<StorePort> {
        let mut store_port = StorePort { port, listeners: Vec::new() };
        store_port.reopen()?;
        Ok(store_port)
    }

    pub fn close(&mut self) {
        self.listeners.clear();
    }

    pub fn reopen(&mut self) -> io::Result<()> {
        if !self.listeners.is_empty() {
            return Ok(());
        }
        let taken = |error: io::Error| match error.kind() {
            io::ErrorKind::AddrInUse => {
                let who = processes::listener(self.port).unwrap_or_else(|| "another program".to_owned());
                io::Error::new(io::ErrorKind::AddrInUse, format!("{who} listens on port {}", self.port))
            }
            _ => error,
        };
        let mut listeners = vec![self.bind().map_err(taken)?];
        match TcpListener::bind((Ipv6Addr::LOCALHOST, self.port)) {
            Ok(listener) => listeners.push(listener),
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => return Err(taken(error)),
            // Assume that this machine has no IPv6, and listen on IPv4 only.
            Err(_) => {}
        }
        for listener in &listeners {
            listener.set_nonblocking(true)?;
        }
        self.listeners = listeners;
        Ok(())
    }

    /// Binds the port, retrying briefly: a newly forked process may still hold the previous listener.
    fn bind(&self) -> io::Result<TcpListener> {
        let bind = || TcpListener::bind((Ipv4Addr::LOCALHOST, self.port));
        for _ in 0..MAX_SHORT_SLEEPS {
            match bind() {
                Err(error)
                    if error.kind() == io::ErrorKind::AddrInUse
                        && processes::listener(self.port).is_none() =>
                {
                    short_sleep();
                }
                bound => return bound,
            }
        }
        bind()
    }

    /// Returns new connections with the address of their other end.
    pub fn accept(&self) -> Vec<(TcpStream, SocketAddr)> {
        let pending = |listener| std::iter::from_fn(move || TcpListener::accept(listener).ok());
        self.listeners.iter().flat_map(pending).collect()
    }
}
