//! The replies of the server, and their form in both versions of the protocol.

use super::number::format_double;
use std::borrow::Cow;
use std::io::Write as _;

/// A Redis string, which may contain any bytes.
pub type Bytes = Vec<u8>;

pub type CommandResult = Result<RespReply, Failure>;

/// An error reply, with its code: `ERR syntax error`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure(pub Cow<'static, str>);

/// The version of the protocol that a connection speaks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Protocol {
    /// The version with which every connection begins.
    #[default]
    Resp2 = 2,
    /// The version after `HELLO 3`.
    Resp3 = 3,
}

/// One reply. Version 2 of the protocol has no maps, sets and doubles, and writes them as arrays and strings.
#[derive(Clone, Debug, PartialEq)]
pub enum RespReply {
    /// A simple string, such as `+OK`.
    Status(Cow<'static, str>),
    Error(Failure),
    Integer(i64),
    Double(f64),
    Bulk(Bytes),
    /// Text with a format, such as the reply of `INFO`.
    Verbatim(String),
    /// The null string.
    Null,
    /// The null array, which blocking commands return after their time-out.
    NullArray,
    Boolean(bool),
    Array(Vec<RespReply>),
    Map(Vec<(RespReply, RespReply)>),
    /// Pairs in their order: in version 2 of the protocol one flat array, in version 3 an array of pairs.
    Pairs(Vec<(RespReply, RespReply)>),
    Set(Vec<RespReply>),
    /// An unsolicited message, such as one for a subscriber.
    Push(Vec<RespReply>),
    /// Several replies to one command, as for `SUBSCRIBE a b`. Empty if the command is not
    /// answered.
    Several(Vec<RespReply>),
}

impl Failure {
    pub const WRONG_TYPE: Failure =
        Failure(Cow::Borrowed("WRONGTYPE Operation against a key holding the wrong kind of value"));
    pub const SYNTAX: Failure = Failure(Cow::Borrowed("ERR syntax error"));
    pub const NOT_AN_INTEGER: Failure = Failure(Cow::Borrowed("ERR value is not an integer or out of range"));
    pub const NOT_A_FLOAT: Failure = Failure(Cow::Borrowed("ERR value is not a valid float"));
    pub const NO_SUCH_KEY: Failure = Failure(Cow::Borrowed("ERR no such key"));
    pub const OUT_OF_RANGE: Failure = Failure(Cow::Borrowed("ERR index out of range"));

    /// An error with this text, which begins with its code.
    pub fn new(text: impl Into<Cow<'static, str>>) -> Failure {
        Failure(text.into())
    }

    /// The error for too few or too many arguments.
    pub fn arity(command: &str) -> Failure {
        Failure::new(format!("ERR wrong number of arguments for '{command}' command"))
    }
}

impl RespReply {
    pub const OK: RespReply = RespReply::Status(Cow::Borrowed("OK"));

    pub fn bulk(bytes: impl Into<Bytes>) -> RespReply {
        RespReply::Bulk(bytes.into())
    }

    pub fn strings(strings: impl IntoIterator<Item = Bytes>) -> RespReply {
        RespReply::Array(strings.into_iter().map(RespReply::Bulk).collect())
    }

    /// Builds a reply that lists elements, each paired with its value if `with_values` is set.
    pub fn elements(pairs: impl Iterator<Item = (RespReply, RespReply)>, with_values: bool) -> RespReply {
        match with_values {
            true => RespReply::Pairs(pairs.collect()),
            false => RespReply::Array(pairs.map(|(element, _)| element).collect()),
        }
    }

    pub fn count(count: usize) -> RespReply {
        RespReply::Integer(count as i64)
    }

    /// Appends the reply to `out` in wire format.
    pub fn encode(&self, protocol: Protocol, out: &mut Vec<u8>) {
        let is_resp3 = protocol == Protocol::Resp3;
        match self {
            RespReply::Status(text) => line(out, '+', text),
            RespReply::Error(Failure(text)) => line(out, '-', text.replace(['\r', '\n'], " ")),
            RespReply::Integer(number) => line(out, ':', number),
            RespReply::Double(number) if is_resp3 => line(out, ',', format_double(*number)),
            RespReply::Double(number) => bulk(out, format_double(*number).as_bytes()),
            RespReply::Bulk(bytes) => bulk(out, bytes),
            RespReply::Verbatim(text) if is_resp3 => {
                line(out, '=', text.len() + 4);
                out.extend_from_slice(b"txt:");
                out.extend_from_slice(text.as_bytes());
                out.extend_from_slice(b"\r\n");
            }
            RespReply::Verbatim(text) => bulk(out, text.as_bytes()),
            RespReply::Null | RespReply::NullArray if is_resp3 => line(out, '_', ""),
            RespReply::Null => line(out, '$', -1),
            RespReply::NullArray => line(out, '*', -1),
            RespReply::Boolean(yes) if is_resp3 => line(out, '#', if *yes { 't' } else { 'f' }),
            RespReply::Boolean(yes) => line(out, ':', u8::from(*yes)),
            RespReply::Array(items) => list(out, '*', items, protocol),
            RespReply::Set(items) => list(out, if is_resp3 { '~' } else { '*' }, items, protocol),
            RespReply::Push(items) => list(out, if is_resp3 { '>' } else { '*' }, items, protocol),
            RespReply::Map(pairs) => {
                let (kind, length) = if is_resp3 { ('%', pairs.len()) } else { ('*', 2 * pairs.len()) };
                line(out, kind, length);
                for (key, value) in pairs {
                    key.encode(protocol, out);
                    value.encode(protocol, out);
                }
            }
            RespReply::Pairs(pairs) => {
                line(out, '*', if is_resp3 { pairs.len() } else { 2 * pairs.len() });
                for (first, second) in pairs {
                    if is_resp3 {
                        line(out, '*', 2);
                    }
                    first.encode(protocol, out);
                    second.encode(protocol, out);
                }
            }
            RespReply::Several(replies) => replies.iter().for_each(|reply| reply.encode(protocol, out)),
        }
    }
}

fn line(out: &mut Vec<u8>, kind: char, rest: impl std::fmt::Display) {
    write!(out, "{kind}{rest}\r\n").expect("writing to a vector cannot fail");
}

fn bulk(out: &mut Vec<u8>, bytes: &[u8]) {
    line(out, '$', bytes.len());
    out.extend_from_slice(bytes);
    out.extend_from_slice(b"\r\n");
}

fn list(out: &mut Vec<u8>, kind: char, items: &[RespReply], protocol: Protocol) {
    line(out, kind, items.len());
    items.iter().for_each(|item| item.encode(protocol, out));
}
