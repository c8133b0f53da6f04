//! A blocking client for MariaDB's text queries, logged in as `root` without a password.

use crate::Transport;
use crate::rows::Rows;
use std::io;

/// The capabilities: protocol 4.1, secure connection, several statements, and several results.
const CAPABILITIES: u32 = 0x200 | 0x8000 | 0x1_0000 | 0x2_0000;
const UTF8MB4: u8 = 45;
/// A packet of this size is continued in the next one.
const MAX_PACKET: usize = 0xff_ffff;
/// The status flag that announces another result.
const MORE_RESULTS: u8 = 8;

/// With a timeout of 0, a statement that would wait for a lock fails at once.
const SETTINGS: &str =
    "SET NAMES utf8mb4, autocommit = 1, lock_wait_timeout = 0, innodb_lock_wait_timeout = 0,
    sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', time_zone = '+00:00', foreign_key_checks = 0,
    check_constraint_checks = 0, sql_safe_updates = 0, max_statement_time = 0,
    sql_select_limit = 18446744073709551615;
    SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE";

/// An error that the server has answered with.
#[derive(Debug)]
pub struct Refusal {
    code: u16,
    message: String,
}

impl Refusal {
    /// Whether the statement would have had to wait for a lock.
    pub fn is_lock(&self) -> bool {
        matches!(self.code, 1205 | 1213)
    }
}

impl From<Refusal> for io::Error {
    fn from(refusal: Refusal) -> io::Error {
        io::Error::other(format!("MariaDB: {}", refusal.message))
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Client(usize);

impl Client {
    pub fn connect(server: &mut dyn Transport) -> io::Result<Client> {
        let client = Client(server.connect()?);
        Packets::send(server, client, &[])?.next()??;
        let login =
            [&CAPABILITIES.to_le_bytes()[..], &[0, 0, 0, 64, UTF8MB4], &[0; 23], b"root\0\0"].concat();
        if Packets::send(server, client, &encode(&login, 1))?.next()??.first() != Some(&0) {
            return Err(io::Error::other("MariaDB: the server asks for a password"));
        }
        client.query(server, SETTINGS)?;
        Ok(client)
    }

    /// Runs statements, and returns the rows of all of them.
    pub fn query(self, server: &mut dyn Transport, sql: &str) -> io::Result<Rows> {
        Ok(self.try_query(server, sql)??)
    }

    /// Runs statements until one fails. The outer error is a failure of the connection.
    pub fn try_query(self, server: &mut dyn Transport, sql: &str) -> io::Result<Result<Rows, Refusal>> {
        let mut packets = Packets::send(server, self, &encode(&[&[3], sql.as_bytes()].concat(), 0))?;
        // A result is an OK packet, or else column definitions and rows, each followed by an EOF packet.
        let (mut rows, mut expects) = (Vec::new(), Expects::Result);
        loop {
            let packet = match packets.next()? {
                Ok(packet) => packet,
                Err(refusal) => return Ok(Err(refusal)),
            };
            let is_eof = packet.first() == Some(&0xfe) && packet.len() < 9;
            let mut status = None;
            match (expects, &packet[..]) {
                (Expects::Result, [0, rest @ ..]) => {
                    let after_counts = integer(rest).and_then(|(_, rest)| integer(rest));
                    status = Some(after_counts.and_then(|(_, rest)| rest.first()));
                }
                (Expects::Result, _) => expects = Expects::Column,
                (Expects::Column, _) if is_eof => expects = Expects::Row,
                (Expects::Column, _) => {}
                (Expects::Row, _) if is_eof => status = Some(packet.get(3)),
                (Expects::Row, row) => {
                    rows.push(columns(row).ok_or_else(|| io::Error::other("MariaDB: a row is malformed"))?);
                }
            }
            match status {
                Some(Some(flags)) if flags & MORE_RESULTS != 0 => expects = Expects::Result,
                Some(_) => return Ok(Ok(rows)),
                None => {}
            }
        }
    }
}

#[derive(Clone, Copy)]
enum Expects {
    Result,
    Column,
    Row,
}

/// The packets of one answer.
struct Packets<'a> {
    server: &'a mut dyn Transport,
    client: Client,
    buffer: Vec<u8>,
    position: usize,
}

impl<'a> Packets<'a> {
    fn send(server: &'a mut dyn Transport, client: Client, request: &[u8]) -> io::Result<Packets<'a>> {
        Ok(Packets { buffer: server.exchange(client.0, request)?, server, client, position: 0 })
    }

    fn take(&mut self, size: usize) -> io::Result<&[u8]> {
        while self.buffer.len() < self.position + size {
            self.buffer.drain(..std::mem::take(&mut self.position));
            self.buffer.extend(self.server.exchange(self.client.0, &[])?);
        }
        self.position += size;
        Ok(&self.buffer[self.position - size..self.position])
    }

    fn next(&mut self) -> io::Result<Result<Vec<u8>, Refusal>> {
        let (mut packet, mut size) = (Vec::new(), MAX_PACKET);
        while size == MAX_PACKET {
            size = little_endian(&self.take(4)?[..3]);
            packet.extend_from_slice(self.take(size)?);
        }
        let [0xff, low, high, ref text @ ..] = packet[..] else { return Ok(Ok(packet)) };
        let message =
            String::from_utf8_lossy(text.strip_prefix(b"#").and_then(|it| it.get(5..)).unwrap_or(text));
        Ok(Err(Refusal { code: u16::from_le_bytes([low, high]), message: message.into_owned() }))
    }
}

fn encode(payload: &[u8], first_number: u8) -> Vec<u8> {
    let (mut bytes, end) = (Vec::new(), payload.len().is_multiple_of(MAX_PACKET).then_some(&[][..]));
    for (chunk, number) in payload.chunks(MAX_PACKET).chain(end).zip(first_number..) {
        bytes.extend([&chunk.len().to_le_bytes()[..3], &[number], chunk].concat());
    }
    bytes
}

fn little_endian(bytes: &[u8]) -> usize {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte))
}

/// Splits off a length-encoded integer, which is `None` for NULL.
fn integer(bytes: &[u8]) -> Option<(Option<usize>, &[u8])> {
    let (size, rest) = match bytes.split_first()? {
        (0xfb, rest) => return Some((None, rest)),
        (0xfc, rest) => (2, rest),
        (0xfd, rest) => (3, rest),
        (0xfe, rest) => (8, rest),
        _ => (1, bytes),
    };
    rest.split_at_checked(size).map(|(number, rest)| (Some(little_endian(number)), rest))
}

fn columns(mut row: &[u8]) -> Option<Vec<Option<String>>> {
    let mut columns = Vec::new();
    while !row.is_empty() {
        let (length, rest) = integer(row)?;
        let (value, rest) = rest.split_at_checked(length.unwrap_or(0))?;
        columns.push(length.map(|_| String::from_utf8_lossy(value).into_owned()));
        row = rest;
    }
    Some(columns)
}

pub fn identifier(name: &str) -> String {
    format!("`{}`", name.replace('`', "``"))
}

pub fn literal(text: &str) -> String {
    format!("'{}'", text.replace('\\', "\\\\").replace('\'', "''"))
}
