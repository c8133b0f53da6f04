//! Commands on ranges of sorted sets: by rank, by score, and by name if all scores are equal.

use super::strings::slice_range;
use crate::database::RedisDatabase;
use crate::number::{integer, parse_double};
use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::sorted_set::SortedSet;

type Member = (f64, Bytes);

/// Whether a range is given by rank, by score or by member name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RangeKind {
    Rank,
    Score,
    Name,
}

enum MemberRange {
    Ranks { first: i64, last: i64 },
    Scores { low: RangeLimit<f64>, high: RangeLimit<f64> },
    Names { low: RangeLimit<NameLimit>, high: RangeLimit<NameLimit> },
}

/// The limit at one end of a range.
#[derive(Clone, Debug)]
struct RangeLimit<T> {
    at: T,
    is_excluded: bool,
}

/// A bound of a lexicographic range: a member name, `-` or `+`.
#[derive(Clone, Debug, PartialEq, PartialOrd)]
enum NameLimit {
    First,
    Is(Bytes),
    Last,
}

fn score_limit(text: &[u8]) -> Result<RangeLimit<f64>, Failure> {
    let (is_excluded, number) = text.strip_prefix(b"(").map_or((false, text), |number| (true, number));
    let at = parse_double(number).ok_or(Failure::new("ERR min or max is not a float"))?;
    Ok(RangeLimit { at, is_excluded })
}

fn name_limit(text: &[u8]) -> Result<RangeLimit<NameLimit>, Failure> {
    let (at, is_excluded) = match text {
        b"-" => (NameLimit::First, false),
        b"+" => (NameLimit::Last, false),
        [b'[', name @ ..] => (NameLimit::Is(name.to_vec()), false),
        [b'(', name @ ..] => (NameLimit::Is(name.to_vec()), true),
        _ => return Err(Failure::new("ERR min or max not valid string range item")),
    };
    Ok(RangeLimit { at, is_excluded })
}

impl<T: PartialOrd> RangeLimit<T> {
    fn is_below(&self, value: &T) -> bool {
        self.at < *value || !self.is_excluded && self.at == *value
    }

    fn is_above(&self, value: &T) -> bool {
        self.at > *value || !self.is_excluded && self.at == *value
    }
}

impl MemberRange {
    fn parse(by: RangeKind, start: &[u8], end: &[u8]) -> Result<MemberRange, Failure> {
        Ok(match by {
            RangeKind::Rank => MemberRange::Ranks { first: integer(start)?, last: integer(end)? },
            RangeKind::Score => MemberRange::Scores { low: score_limit(start)?, high: score_limit(end)? },
            RangeKind::Name => MemberRange::Names { low: name_limit(start)?, high: name_limit(end)? },
        })
    }

    /// The positions of the members in this range. If the order is reversed, ranks count from the
    /// other end.
    fn indexes(&self, set: &SortedSet, is_reversed: bool) -> std::ops::Range<usize> {
        let members = set.members();
        let (start, end) = match self {
            MemberRange::Ranks { first, last } => {
                let indexes = slice_range(*first, *last, members.len());
                if is_reversed {
                    return members.len() - indexes.end..members.len() - indexes.start;
                }
                return indexes;
            }
            MemberRange::Scores { low, high } => (
                members.partition_point(|(score, _)| !low.is_below(score)),
                members.partition_point(|(score, _)| high.is_above(score)),
            ),
            MemberRange::Names { low, high } => (
                members.partition_point(|(_, name)| !low.is_below(&NameLimit::Is(name.clone()))),
                members.partition_point(|(_, name)| high.is_above(&NameLimit::Is(name.clone()))),
            ),
        };
        start..end.max(start)
    }
}

pub fn with_score((score, member): &Member) -> (RespReply, RespReply) {
    (RespReply::bulk(&member[..]), RespReply::Double(*score))
}

/// The range and the options of `ZRANGE`, or of an older command such as `ZREVRANGE`.
struct RangeQuery {
    bounds: MemberRange,
    is_reversed: bool,
    with_scores: bool,
    /// Number of members to skip, and the largest number to return. A negative number means all.
    limit: Option<(i64, i64)>,
}

impl RangeQuery {
    /// Parses `start end [options]`. For older commands such as `ZREVRANGE`, which take fewer options,
    /// `legacy` gives the kind of range and whether it is reversed.
    fn parse(
        arguments: &[Bytes],
        legacy: Option<(RangeKind, bool)>,
        stores: bool,
    ) -> Result<RangeQuery, Failure> {
        let (mut by, mut is_reversed) = legacy.unwrap_or((RangeKind::Rank, false));
        let (mut with_scores, mut limit) = (false, None);
        let mut options = arguments[2..].iter();
        while let Some(option) = options.next() {
            match option.to_ascii_uppercase().as_slice() {
                b"WITHSCORES" if !stores => with_scores = true,
                b"LIMIT" => {
                    let (Some(skipped), Some(count)) = (options.next(), options.next()) else {
                        return Err(Failure::SYNTAX);
                    };
                    limit = Some((integer(skipped)?, integer(count)?));
                }
                b"REV" if legacy.is_none() => is_reversed = true,
                b"BYSCORE" if legacy.is_none() => by = RangeKind::Score,
                b"BYLEX" if legacy.is_none() => by = RangeKind::Name,
                _ => return Err(Failure::SYNTAX),
            }
        }
        if limit.is_some() && by == RangeKind::Rank {
            return Err(Failure::new(
                "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX",
            ));
        }
        if with_scores && by == RangeKind::Name {
            return Err(Failure::new("ERR syntax error, WITHSCORES not supported in combination with BYLEX"));
        }
        let (mut start, mut end) = (&arguments[0], &arguments[1]);
        if is_reversed && by != RangeKind::Rank {
            (start, end) = (end, start);
        }
        Ok(RangeQuery { bounds: MemberRange::parse(by, start, end)?, is_reversed, with_scores, limit })
    }

    fn of(&self, set: &SortedSet) -> Vec<Member> {
        let members = set.members()[self.bounds.indexes(set, self.is_reversed)].iter();
        let (skipped, count) = self.limit.unwrap_or((0, -1));
        let Ok(skipped) = usize::try_from(skipped) else { return Vec::new() };
        let count = usize::try_from(count).unwrap_or(usize::MAX);
        match self.is_reversed {
            true => members.rev().skip(skipped).take(count).cloned().collect(),
            false => members.skip(skipped).take(count).cloned().collect(),
        }
    }
}

/// `ZRANGE` and related commands.
pub fn range(
    database: &mut RedisDatabase,
    arguments: &[Bytes],
    legacy: Option<(RangeKind, bool)>,
) -> CommandResult {
    let range = RangeQuery::parse(&arguments[1..], legacy, false)?;
    let members = database.read::<SortedSet>(&arguments[0])?.map(|set| range.of(set)).unwrap_or_default();
    Ok(RespReply::elements(members.iter().map(with_score), range.with_scores))
}

pub fn range_and_store(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let range = RangeQuery::parse(&arguments[2..], None, true)?;
    let members = database.read::<SortedSet>(&arguments[1])?.map(|set| range.of(set)).unwrap_or_default();
    let size = members.len();
    let set: SortedSet = members.into_iter().map(|(score, member)| (member, score)).collect();
    database.store(&arguments[0], set);
    Ok(RespReply::count(size))
}

/// `ZCOUNT` and `ZLEXCOUNT`.
pub fn count(database: &mut RedisDatabase, arguments: &[Bytes], by: RangeKind) -> CommandResult {
    let bounds = MemberRange::parse(by, &arguments[1], &arguments[2])?;
    let set = database.read::<SortedSet>(&arguments[0])?;
    Ok(RespReply::count(set.map_or(0, |set| bounds.indexes(set, false).len())))
}

/// `ZREMRANGEBYRANK` and related commands.
pub fn remove(database: &mut RedisDatabase, arguments: &[Bytes], by: RangeKind) -> CommandResult {
    let bounds = MemberRange::parse(by, &arguments[1], &arguments[2])?;
    database.edit(&arguments[0], |set: &mut SortedSet| {
        let members = set.members()[bounds.indexes(set, false)].to_vec();
        for (_, member) in &members {
            set.remove(member);
        }
        (RespReply::count(members.len()), !members.is_empty())
    })
}
