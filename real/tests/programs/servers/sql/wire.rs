//! A minimal client for the PostgreSQL and MySQL wire protocols, which can send a query and read one row.

use crate::real_server::RealServer;
use fencepost_catalogue::stores::sql::Dialect;
use fencepost_try::store::StoreLink;

#[derive(Debug, Default)]
pub struct WireReply {
    /// The columns of the last row.
    pub row: Vec<String>,
    pub changed_a_row: bool,
    /// The error code and message, if the statement failed.
    pub error: Option<(String, String)>,
}

pub fn log_in(server: &mut RealServer, dialect: Dialect) -> StoreLink {
    log_in_counting(server, dialect, true)
}

/// With `matched`, MySQL counts the rows that a statement has matched, and otherwise those that it has changed.
pub fn log_in_counting(server: &mut RealServer, dialect: Dialect, matched: bool) -> StoreLink {
    let link = server.connect();
    let hello = match dialect {
        Dialect::Postgres => with_length(b"\0\x03\0\0user\0postgres\0\0"),
        Dialect::Mysql => {
            server
                .reply(link, |bytes| (!std::mem::take(bytes).is_empty()).then_some(()))
                .expect("a greeting");
            // The other capability flags ask for an initial database, and protocol 4.1.
            let flags = [if matched { 0x0b } else { 0x09 }, 0x82];
            packet(1, &[&flags[..], b"\0\0\0\0\0\x01\x08", &[0; 23], b"root\0\0test\0"].concat())
        }
    };
    server.send(link, &hello);
    assert_eq!(server.reply(link, |bytes| take_reply(dialect, bytes)).expect("an answer").error, None);
    link
}

pub fn query(dialect: Dialect, text: &str) -> Vec<u8> {
    match dialect {
        Dialect::Postgres => [b"Q".to_vec(), with_length(format!("{text}\0").as_bytes())].concat(),
        Dialect::Mysql => packet(0, format!("\x03{text}").as_bytes()),
    }
}

fn with_length(body: &[u8]) -> Vec<u8> {
    [&(body.len() as u32 + 4).to_be_bytes(), body].concat()
}

fn packet(number: u32, body: &[u8]) -> Vec<u8> {
    [&(body.len() as u32 | number << 24).to_le_bytes(), body].concat()
}

/// Removes a reply from the bytes; `None` if it is not complete.
pub fn take_reply(dialect: Dialect, bytes: &mut Vec<u8>) -> Option<WireReply> {
    let reply = if dialect == Dialect::Postgres { of_postgres(bytes) } else { of_mysql(bytes) }?;
    bytes.clear();
    Some(reply)
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

fn of_postgres(mut bytes: &[u8]) -> Option<WireReply> {
    let length =
        |bytes: &mut &[u8]| Some(u32::from_be_bytes(bytes.split_off(..4)?.try_into().ok()?) as usize);
    let mut reply = WireReply::default();
    loop {
        let (kind, size) = (*bytes.split_off_first()?, length(&mut bytes)?);
        let mut body = bytes.split_off(..size - 4)?;
        match kind {
            b'Z' => return Some(reply),
            b'C' => reply.changed_a_row = body.ends_with(b" 1\0"),
            b'E' => {
                let code = body.split(|byte| *byte == 0).find_map(|field| field.strip_prefix(b"C"))?;
                reply.error = Some((text(code), text(body)));
            }
            b'D' => {
                body = &body[2..];
                while let Some(size) = length(&mut body) {
                    reply.row.push(text(body.split_off(..size)?));
                }
            }
            _ => {}
        }
    }
}

fn of_mysql(mut bytes: &[u8]) -> Option<WireReply> {
    const NULL: u8 = 0xfb;
    let (mut reply, mut is_past_columns) = (WireReply::default(), false);
    loop {
        let head = bytes.split_off(..4)?;
        let mut body = bytes.split_off(..usize::from(u16::from_le_bytes([head[0], head[1]])))?;
        match body {
            [0xff, low, high, rest @ ..] => {
                reply.error = Some((u16::from_le_bytes([*low, *high]).to_string(), text(rest)));
                return Some(reply);
            }
            [0, changed, ..] if !is_past_columns => {
                return Some(WireReply { changed_a_row: *changed > 0, ..reply });
            }
            [0xfe, ..] if is_past_columns => return Some(reply),
            [0xfe, ..] => is_past_columns = true,
            _ if is_past_columns => {
                while let Some(&size) = body.split_off_first() {
                    reply.row.push(if size == NULL {
                        "0".to_owned()
                    } else {
                        text(body.split_off(..size.into())?)
                    });
                }
            }
            _ => {}
        }
    }
}
