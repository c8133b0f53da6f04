//! A blocking client for PostgreSQL's simple queries, logged in as the superuser.

use crate::Transport;
use crate::rows::Rows;
use std::io;

/// These settings override any that a program has stored for the database or the role.
const SETTINGS: &str = "user=postgres,client_encoding=UTF8,standard_conforming_strings=on,\
    session_replication_role=replica,default_transaction_isolation=read committed,\
    default_transaction_read_only=off,statement_timeout=0,idle_session_timeout=0,TimeZone=UTC,DateStyle=ISO,\
    extra_float_digits=3,jit=off,max_parallel_workers_per_gather=0,synchronize_seqscans=off,\
    client_min_messages=error";

#[derive(Clone, Copy, Debug)]
pub struct Client(usize);

impl Client {
    pub fn connect(server: &mut dyn Transport, database: &str) -> io::Result<Client> {
        let client = Client(server.connect()?);
        let body = format!("\0\x03\0\0database\0{database}\0{}\0\0", SETTINGS.replace([',', '='], "\0"));
        client.exchange(server, &message(b"", &body))??;
        Ok(client)
    }

    /// Runs statements in one transaction, and returns the rows of all of them.
    pub fn query(self, server: &mut dyn Transport, sql: &str) -> io::Result<Rows> {
        self.try_query(server, sql, &[])?
    }

    /// Runs statements in one transaction, with the data for each `COPY FROM STDIN` among them. The outer
    /// error is a failure of the connection. The inner error is a refusal by the server.
    pub fn try_query(
        self,
        server: &mut dyn Transport,
        sql: &str,
        copies: &[String],
    ) -> io::Result<io::Result<Rows>> {
        let mut bytes = message(b"Q", &format!("{sql}\0"));
        for data in copies {
            bytes.extend(message(b"d", data));
            bytes.extend(message(b"c", ""));
        }
        self.exchange(server, &bytes)
    }

    fn exchange(self, server: &mut dyn Transport, request: &[u8]) -> io::Result<io::Result<Rows>> {
        let mut buffer = server.exchange(self.0, request)?;
        let (mut rows, mut error) = (Vec::new(), None);
        loop {
            let mut rest = &buffer[..];
            while let Some((tag, body, tail)) = split_message(rest) {
                rest = tail;
                match tag {
                    b'D' => rows.push(columns(body).ok_or_else(|| failure("a row is malformed"))?),
                    b'E' => {
                        let mut fields = body.split(|byte| *byte == 0);
                        let text = fields.clone().find_map(|field| field.strip_prefix(b"M"));
                        let refusal = failure(&String::from_utf8_lossy(text.unwrap_or_default()));
                        if fields.any(|field| field == b"VFATAL") {
                            return Err(refusal);
                        }
                        error = Some(refusal);
                    }
                    b'R' if body != [0; 4] => return Err(failure("the server asks for a password")),
                    b'Z' => return Ok(error.map_or(Ok(rows), Err)),
                    _ => {}
                }
            }
            buffer.drain(..buffer.len() - rest.len());
            buffer.extend(server.exchange(self.0, &[])?);
        }
    }
}

fn failure(text: &str) -> io::Error {
    io::Error::other(format!("PostgreSQL: {text}"))
}

fn message(tag: &[u8], body: &str) -> Vec<u8> {
    [tag, &(body.len() as u32 + 4).to_be_bytes(), body.as_bytes()].concat()
}

/// The tag and the body of the first message, and the remaining bytes; `None` if it is incomplete.
fn split_message(bytes: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let (&[tag, ref length @ ..], rest) = bytes.split_first_chunk::<5>()?;
    let (body, rest) = rest.split_at_checked((u32::from_be_bytes(*length) as usize).saturating_sub(4))?;
    Some((tag, body, rest))
}

fn columns(body: &[u8]) -> Option<Vec<Option<String>>> {
    let (mut rest, mut columns) = (body.get(2..)?, Vec::new());
    while let Some((length, tail)) = rest.split_first_chunk() {
        let length = usize::try_from(i32::from_be_bytes(*length)).ok();
        let (value, tail) = tail.split_at_checked(length.unwrap_or(0))?;
        columns.push(length.map(|_| String::from_utf8_lossy(value).into_owned()));
        rest = tail;
    }
    Some(columns)
}

pub fn identifier(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

pub fn literal(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}
