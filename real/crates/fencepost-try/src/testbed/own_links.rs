//! Fencepost's own connections to a server, through which it reads and restores the data.

use crate::store::{Received, StoreLink, TestServer};
use fencepost_machine::host::{Host, Woken};
use fencepost_model::Span;
use fencepost_wire::Transport;
use std::collections::BTreeSet;
use std::io;

/// The virtual time after which a server that does not answer fencepost counts as broken.
const PATIENCE: Span = Span::from_secs(60);
/// The number of the connection to the frozen copy.
const COPY: usize = usize::MAX;

#[derive(Default)]
pub(super) struct OwnLinks {
    links: BTreeSet<StoreLink>,
    /// The bytes that the server has sent on these connections without being asked.
    kept: Received,
    copy: Option<(Box<dyn TestServer>, StoreLink)>,
}

impl OwnLinks {
    /// Keeps bytes for the next exchange, if they belong to one of these connections.
    pub fn keep(&mut self, link: StoreLink, bytes: Option<Vec<u8>>) {
        if self.links.contains(&link) {
            self.kept.push((link, bytes));
        }
    }
}

pub(super) struct OwnConnections<'a> {
    pub process: &'a mut dyn TestServer,
    pub host: &'a mut dyn Host,
    /// Takes the bytes for programs that arrive meanwhile.
    pub unread: &'a mut Received,
    pub own: &'a mut OwnLinks,
}

impl Transport for OwnConnections<'_> {
    fn connect(&mut self) -> io::Result<usize> {
        let link = self.process.connect(self.host)?;
        self.own.links.insert(link);
        Ok(link)
    }

    fn exchange(&mut self, connection: usize, bytes: &[u8]) -> io::Result<Vec<u8>> {
        if let Some((copy, link)) = self.own.copy.as_mut().filter(|_| connection == COPY) {
            return exchange(&mut **copy, self.host, &mut Received::new(), *link, bytes);
        }
        self.unread.splice(..0, self.own.kept.extract_if(.., |(link, _)| *link == connection));
        exchange(self.process, self.host, self.unread, connection, bytes)
    }

    fn connect_to_copy(&mut self) -> io::Result<Option<usize>> {
        let Some(mut copy) = self.process.frozen_copy(self.host, self.unread)? else { return Ok(None) };
        let link = copy.connect(self.host)?;
        self.own.copy = Some((copy, link));
        Ok(Some(COPY))
    }
}

fn exchange(
    process: &mut dyn TestServer,
    host: &mut dyn Host,
    unread: &mut Received,
    connection: StoreLink,
    bytes: &[u8],
) -> io::Result<Vec<u8>> {
    process.send(host, connection, bytes)?;
    let end = host.now() + PATIENCE;
    loop {
        unread.extend(process.receive(host)?);
        if let Some(own) = unread.iter().position(|(link, _)| *link == connection) {
            return unread.remove(own).1.ok_or_else(|| io::Error::other("a server closed its connection"));
        }
        let next = process.next_deadline(host).filter(|next| *next < end);
        host.advance(next.ok_or_else(|| io::Error::other("a server does not answer"))?);
        process.expire(host)?;
        host.restrict_to(Woken::Servers);
        host.settle(&mut || {})?;
    }
}
