//! A minimal client for ZooKeeper's binary protocol, as defined in `zookeeper.jute`.

use crate::real_server::RealServer;
use fencepost_model::Span;
use fencepost_try::store::StoreLink;

pub const CREATE: i32 = 15;
pub const DELETE: i32 = 2;
pub const EXISTS: i32 = 3;
pub const CHILDREN: i32 = 8;
pub const PING: i32 = 11;
pub const CLOSE: i32 = -11;
const NO_NODE: i32 = -101;
const NOTIFICATION: i32 = -1;

pub fn int(value: i32) -> Vec<u8> {
    value.to_be_bytes().to_vec()
}

pub fn sized(bytes: impl AsRef<[u8]>) -> Vec<u8> {
    [&int(bytes.as_ref().len() as i32), bytes.as_ref()].concat()
}

/// The arguments of [`CREATE`] for an empty node that everybody may use.
pub fn node(path: &str, is_ephemeral_sequential: bool) -> Vec<u8> {
    let flags = if is_ephemeral_sequential { 3 } else { 0 };
    [sized(path), sized(""), int(1), int(31), sized("world"), sized("anyone"), int(flags)].concat()
}

/// The bytes of a ZooKeeper reply that have not been parsed yet.
pub struct Fields(Vec<u8>);

impl Fields {
    fn take(bytes: &mut Vec<u8>) -> Option<Fields> {
        let end = 4 + i32::from_be_bytes(*bytes.first_chunk()?) as usize;
        (bytes.len() >= end).then(|| Fields(bytes.drain(..end).skip(4).collect()))
    }

    pub fn int(&mut self) -> i32 {
        self.0.drain(..4).fold(0, |value, byte| value << 8 | i32::from(byte))
    }

    pub fn long(&mut self) -> u64 {
        self.0.drain(..8).fold(0, |value, byte| value << 8 | u64::from(byte))
    }

    pub fn text(&mut self) -> String {
        let length = self.int() as usize;
        self.0.drain(..length).map(char::from).collect()
    }
}

/// A session that connects again when its connection has closed. It sends no pings by itself.
pub struct RealSession {
    pub link: StoreLink,
    timeout: Span,
    /// The session's id and password, as the server sent them.
    identity: Vec<u8>,
    /// The paths whose watches have fired.
    notified: Vec<String>,
}

pub enum ZooKeeperError {
    Expired,
    NoNode,
}

impl RealSession {
    pub fn open(real: &mut RealServer, timeout: Span) -> RealSession {
        let identity = [vec![0; 8], sized([0; 16])].concat();
        let mut session = RealSession { link: 0, timeout, identity, notified: Vec::new() };
        assert!(session.connect(real).is_ok(), "a new session is accepted");
        session
    }

    fn connect(&mut self, real: &mut RealServer) -> Result<(), ZooKeeperError> {
        let millis = self.timeout.as_millis() as i32;
        self.link = real.connect();
        real.send(self.link, &sized([vec![0; 12], int(millis), self.identity.clone()].concat()));
        let mut reply = real.reply(self.link, Fields::take).expect("ZooKeeper answers");
        let (_version, granted) = (reply.int(), reply.int());
        if granted == 0 {
            real.close(self.link);
            return Err(ZooKeeperError::Expired);
        }
        assert_eq!(granted, millis, "the time-out is within the server's limits");
        self.identity = reply.0;
        Ok(())
    }

    pub fn call(
        &mut self,
        real: &mut RealServer,
        kind: i32,
        arguments: &[u8],
    ) -> Result<Fields, ZooKeeperError> {
        if !real.is_open(self.link) {
            self.connect(real)?;
        }
        real.send(self.link, &sized([&int(1), &int(kind), arguments].concat()));
        let link = self.link;
        let mut reply = real.reply(link, |bytes| self.take_reply(bytes)).expect("ZooKeeper answers");
        match reply.int() {
            0 => Ok(reply),
            NO_NODE => Err(ZooKeeperError::NoNode),
            error => panic!("request {kind} failed with {error}"),
        }
    }

    /// Returns the next reply, positioned at its error code. Records any watch notifications that precede it.
    fn take_reply(&mut self, bytes: &mut Vec<u8>) -> Option<Fields> {
        loop {
            let mut reply = Fields::take(bytes)?;
            let (xid, _zxid) = (reply.int(), reply.long());
            if xid != NOTIFICATION {
                return Some(reply);
            }
            let (_error, _kind, _state) = (reply.int(), reply.int(), reply.int());
            self.notified.push(reply.text());
        }
    }

    pub fn was_notified(&mut self, real: &mut RealServer, path: &str) -> bool {
        self.take_reply(real.unread(self.link));
        self.notified.iter().any(|notified| notified == path)
    }
}
