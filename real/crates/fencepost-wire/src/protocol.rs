//! The list of protocols, and the way to tell which one a connection speaks.

use crate::http::{HttpSession, Stub};
use crate::mysql::{MysqlContents, MysqlSession};
use crate::opaque::OpaqueSession;
use crate::postgres::{PostgresContents, PostgresSession};
use crate::redis::{RedisContents, RedisSession};
use crate::smtp::SmtpSession;
use crate::store::StoreSession;
use crate::{Contents, Session, http, postgres, redis};

/// The protocols that a connection may turn out to speak.
const ALL: &[&Protocol] = &[&REDIS, &POSTGRES, &MYSQL, &HTTP, &SMTP, &SMTPS];

#[derive(Debug)]
pub struct Protocol {
    pub name: &'static str,
    pub usual_ports: &'static [u16],
    /// Whether the session has to begin before the program has sent anything.
    pub speaks_first: bool,
    /// Whether these are the first bytes of a client.
    recognises: fn(&[u8]) -> bool,
    pub session: fn(&Peer<'_>) -> Box<dyn Session>,
    /// `None` if there is no server with data behind this protocol.
    pub contents: Option<fn() -> Box<dyn Contents>>,
}

/// The other end of a connection, as the program is to see it.
#[derive(Clone, Copy, Debug)]
pub struct Peer<'a> {
    /// The name that the program dialled.
    pub host: &'a str,
    /// Whether a database offers TLS.
    pub offers_tls: bool,
    /// The answers to HTTP calls.
    pub stubs: &'a [Stub],
    /// Whether the connection goes on to a server of the user: a mock, or a database.
    pub is_relayed: bool,
}

pub const REDIS: Protocol = Protocol {
    name: "Redis",
    usual_ports: &[6379],
    speaks_first: false,
    recognises: redis::is_command,
    session: |_| Box::new(RedisSession::new()),
    contents: Some(|| Box::new(RedisContents::default())),
};

pub const POSTGRES: Protocol = Protocol {
    name: "PostgreSQL",
    usual_ports: &[5432],
    speaks_first: false,
    recognises: postgres::is_startup,
    session: |peer| Box::new(PostgresSession::new(peer.offers_tls).asking_for_functions(peer.is_relayed)),
    contents: Some(|| Box::new(PostgresContents::default())),
};

pub const MYSQL: Protocol = Protocol {
    name: "MariaDB",
    usual_ports: &[3306],
    speaks_first: true,
    recognises: |_| false,
    session: |peer| Box::new(MysqlSession::new(peer.offers_tls)),
    contents: Some(|| Box::new(MysqlContents::default())),
};

pub const HTTP: Protocol = Protocol {
    name: "HTTP",
    usual_ports: &[80, 443],
    speaks_first: false,
    recognises: http::is_request,
    session: |peer| match peer.is_relayed {
        true => Box::new(HttpSession::relay(peer.host)),
        false => Box::new(HttpSession::new(peer.host, peer.stubs.to_vec())),
    },
    contents: None,
};

pub const SMTP: Protocol = Protocol {
    name: "SMTP",
    usual_ports: &[25, 587, 1025, 2525],
    speaks_first: true,
    recognises: |_| false,
    session: |peer| Box::new(SmtpSession::new(peer.host)),
    contents: None,
};

/// SMTP inside TLS. The server speaks once the handshake is over.
const SMTPS: Protocol = Protocol { usual_ports: &[465], speaks_first: false, ..SMTP };

/// Any other protocol. Its bytes are passed on, and what they do is unknown.
pub const OPAQUE: Protocol = Protocol {
    name: "an unknown protocol",
    usual_ports: &[],
    speaks_first: true,
    recognises: |_| false,
    session: |peer| Box::new(OpaqueSession::new(peer.host)),
    contents: None,
};

/// Any protocol of a store that the user starts.
pub const STORE: Protocol =
    Protocol { name: "a store", session: |_| Box::new(StoreSession::default()), ..OPAQUE };

pub fn named(name: &str) -> Option<&'static Protocol> {
    ALL.iter().copied().find(|protocol| protocol.name == name)
}

/// The protocol that is usually spoken on this port; `None` if there is none.
pub fn usual_at(port: u16) -> Option<&'static Protocol> {
    ALL.iter().copied().find(|protocol| protocol.usual_ports.contains(&port))
}

/// The protocol whose clients begin with these bytes; `None` if there is none.
pub fn recognise(first_bytes: &[u8]) -> Option<&'static Protocol> {
    ALL.iter().copied().find(|protocol| (protocol.recognises)(first_bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_bytes_show_the_protocol() {
        let name = |bytes: &[u8]| recognise(bytes).map(|protocol| protocol.name);
        assert_eq!(name(b"*1\r\n$4\r\nPING\r\n"), Some("Redis"));
        assert_eq!(name(b"\0\0\0\x08\x04\xd2\x16\x2f"), Some("PostgreSQL"));
        assert_eq!(name(b"\0\0\0\x10\0\x03\0\0user\0a\0\0"), Some("PostgreSQL"));
        assert_eq!(name(b"\0\0\0\x10\x04\xd2\x16\x2e\0\0\0\x07keys"), Some("PostgreSQL"));
        assert_eq!(name(b"POST /charges HTTP/1.1\r\n"), Some("HTTP"));
        assert_eq!((name(b"AMQP\0\0\x09\x01"), name(b"")), (None, None));
    }
}
