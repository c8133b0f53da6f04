//! `SCAN` and related commands, which return a collection in parts.
//!
//! A cursor is a position in the order of the names' hashes. So an element that exists during the
//! whole scan is always returned, even if the collection changes, and the server has to remember
//! nothing.

use crate::database::RedisDatabase;
use crate::glob;
use crate::number::integer;
use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::value::ValueType;

/// Redis returns a collection of up to this many elements in a single reply.
const MAX_SINGLE_REPLY: usize = 128;

/// The name of an element of a collection, and its value if it has one.
type Element = (Bytes, Option<Bytes>);

pub struct ScanOptions {
    pattern: Option<Bytes>,
    type_name: Option<Bytes>,
    pub count: usize,
}

impl ScanOptions {
    pub fn parse(options: &[Bytes], takes_type: bool) -> Result<ScanOptions, Failure> {
        let mut scan = ScanOptions { pattern: None, type_name: None, count: 10 };
        let mut options = options.iter();
        while let Some(option) = options.next() {
            let value = options.next().ok_or(Failure::SYNTAX)?;
            match option.to_ascii_uppercase().as_slice() {
                b"MATCH" => scan.pattern = Some(value.clone()),
                b"COUNT" => {
                    let count = usize::try_from(integer(value)?).ok().filter(|count| *count > 0);
                    scan.count = count.ok_or(Failure::SYNTAX)?;
                }
                b"TYPE" if takes_type => scan.type_name = Some(value.to_ascii_lowercase()),
                _ => return Err(Failure::SYNTAX),
            }
        }
        Ok(scan)
    }

    pub fn matches_name(&self, name: &[u8]) -> bool {
        self.pattern.as_ref().is_none_or(|pattern| glob::matches(pattern, name))
    }

    pub fn matches_type(&self, name: &str) -> bool {
        self.type_name.as_ref().is_none_or(|wanted| wanted == name.as_bytes())
    }
}

pub fn cursor(text: &[u8]) -> Result<u64, Failure> {
    let number = std::str::from_utf8(text).ok().and_then(|text| text.parse().ok());
    number.ok_or(Failure::new("ERR invalid cursor"))
}

/// Returns the next `count` items, starting at `cursor`, and the next cursor, which is 0 at the end.
pub fn step<T>(cursor: u64, count: usize, items: impl Iterator<Item = (Bytes, T)>) -> (u64, Vec<(Bytes, T)>) {
    let mut rest: Vec<(u64, (Bytes, T))> =
        items.map(|item| (hash_of(&item.0), item)).filter(|(position, _)| *position >= cursor).collect();
    rest.sort_by(|left, right| (left.0, &left.1.0).cmp(&(right.0, &right.1.0)));
    // Return names with the same hash in the same reply, because a cursor cannot tell them apart.
    let last = rest.get(count - 1).map_or(u64::MAX, |(position, _)| *position);
    let next = rest.iter().map(|(position, _)| *position).find(|position| *position > last);
    let taken = rest.into_iter().take_while(|(position, _)| *position <= last);
    (next.unwrap_or(0), taken.map(|(_, item)| item).collect())
}

/// `HSCAN`, `SSCAN` and `ZSCAN`. `items` lists the elements of the collection. As in Redis, a small
/// collection is returned all at once.
pub fn collection<T: ValueType>(
    database: &mut RedisDatabase,
    arguments: &[Bytes],
    items: fn(&T) -> Vec<Element>,
) -> CommandResult {
    let cursor = cursor(&arguments[1])?;
    let Some(items) = database.read(&arguments[0])?.map(items) else { return Ok(reply(0, Vec::new())) };
    let options = ScanOptions::parse(&arguments[2..], false)?;
    let is_whole = items.len() <= MAX_SINGLE_REPLY && cursor == 0;
    let (next, found) = if is_whole { (0, items) } else { step(cursor, options.count, items.into_iter()) };
    let found = found.into_iter().filter(|(name, _)| options.matches_name(name));
    let strings = found.flat_map(|(name, value)| [name].into_iter().chain(value));
    Ok(reply(next, strings.map(RespReply::Bulk).collect()))
}

pub fn reply(next: u64, items: Vec<RespReply>) -> RespReply {
    RespReply::Array(vec![RespReply::bulk(next.to_string()), RespReply::Array(items)])
}

/// Hashes an element's name to its position in a scan, which serves as the cursor. The hash is FNV-1a, cut to
/// 48 bits so that every client can represent it. It is never 0, which marks the end of a scan.
fn hash_of(name: &[u8]) -> u64 {
    let hash = name.iter().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3)
    });
    ((hash >> 16) ^ (hash & 0xffff)) | 1
}
