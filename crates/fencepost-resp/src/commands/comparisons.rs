//! Commands that act only if a key has, or does not have, a given value. Redis 8.4 and Valkey 9 have them.

use super::keys;
use crate::database::RedisDatabase;
use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::value::Text;
use xxhash_rust::xxh3::xxh3_64;

const DIGEST_LENGTH: usize = 16;
const BAD_DIGEST: &str = "ERR must be exactly 16 hexadecimal characters";
const BAD_CONDITION: &str = "ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE";
const NOT_A_STRING: &str = "ERR Key should be of string type if conditions are specified";

/// A condition of `SET` or `DELEX` on the present value of a key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Comparison {
    Equal,
    NotEqual,
    DigestEqual,
    DigestNotEqual,
}

impl Comparison {
    /// `name` is in capitals.
    pub fn of_option(name: &[u8]) -> Option<Comparison> {
        match name {
            b"IFEQ" => Some(Comparison::Equal),
            b"IFNE" => Some(Comparison::NotEqual),
            b"IFDEQ" => Some(Comparison::DigestEqual),
            b"IFDNE" => Some(Comparison::DigestNotEqual),
            _ => None,
        }
    }

    /// A missing key equals nothing. Fails if the key holds no string, or if a digest has the wrong length.
    pub fn holds(self, database: &mut RedisDatabase, key: &[u8], operand: &[u8]) -> Result<bool, Failure> {
        let is_equal = match (self, database.read::<Text>(key)?) {
            (_, None) => false,
            (Comparison::Equal | Comparison::NotEqual, Some(text)) => text.0 == operand,
            _ if operand.len() != DIGEST_LENGTH => return Err(Failure::new(BAD_DIGEST)),
            (_, Some(text)) => digest_of(text).as_bytes().eq_ignore_ascii_case(operand),
        };
        Ok(is_equal == matches!(self, Comparison::Equal | Comparison::DigestEqual))
    }
}

fn digest_of(text: &Text) -> String {
    format!("{:0DIGEST_LENGTH$x}", xxh3_64(&text.0))
}

pub fn digest(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let text = database.read::<Text>(&arguments[0])?;
    Ok(text.map_or(RespReply::Null, |text| RespReply::bulk(digest_of(text))))
}

/// `DELEX`.
pub fn delete_if(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let (key, name, operand) = match arguments {
        [_] => return keys::delete(database, arguments),
        [key, name, operand] => (key, name.to_ascii_uppercase(), operand),
        _ => return Err(Failure::arity("delex")),
    };
    if database.read::<Text>(key).map_err(|_| Failure::new(NOT_A_STRING))?.is_none() {
        return Ok(RespReply::Integer(0));
    }
    let comparison = Comparison::of_option(&name).ok_or(Failure::new(BAD_CONDITION))?;
    delete_after(comparison, database, key, operand)
}

/// Valkey's `DELIFEQ`.
pub fn delete_if_equal(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    delete_after(Comparison::Equal, database, &arguments[0], &arguments[1])
}

fn delete_after(
    comparison: Comparison,
    database: &mut RedisDatabase,
    key: &[u8],
    operand: &[u8],
) -> CommandResult {
    let is_deleted = comparison.holds(database, key, operand)? && database.remove(key).is_some();
    Ok(RespReply::Integer(is_deleted.into()))
}
