//! Commands on sorted sets, other than those on [ranges](super::sorted_set_ranges).

use super::random::choose;
use super::scan;
use super::sets::SetOperation;
use super::sorted_set_ranges::with_score;
use crate::database::RedisDatabase;
use crate::number::{double, format_double, parse_double};
use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::sorted_set::SortedSet;
use crate::value::{Set, Value};
use crate::waiting::BlockingCommand;

const NOT_A_NUMBER: Failure =
    Failure(std::borrow::Cow::Borrowed("ERR resulting score is not a number (NaN)"));

/// The options of `ZADD`.
#[derive(Default)]
struct AddOptions {
    only_new: bool,
    only_present: bool,
    only_greater: bool,
    only_less: bool,
    counts_changes: bool,
    increments: bool,
}

impl AddOptions {
    /// Reads the options. Returns the arguments after them, too.
    fn parse(mut arguments: &[Bytes]) -> Result<(AddOptions, &[Bytes]), Failure> {
        let mut add = AddOptions::default();
        while let [option, rest @ ..] = arguments {
            match option.to_ascii_uppercase().as_slice() {
                b"NX" => add.only_new = true,
                b"XX" => add.only_present = true,
                b"GT" => add.only_greater = true,
                b"LT" => add.only_less = true,
                b"CH" => add.counts_changes = true,
                b"INCR" => add.increments = true,
                _ => break,
            }
            arguments = rest;
        }
        let pairs = arguments.len() / 2;
        if pairs == 0 || !arguments.len().is_multiple_of(2) {
            return Err(Failure::SYNTAX);
        }
        if add.only_new && add.only_present {
            return Err(Failure::new("ERR XX and NX options at the same time are not compatible"));
        }
        if [add.only_new, add.only_greater, add.only_less].iter().filter(|is_set| **is_set).count() > 1 {
            return Err(Failure::new("ERR GT, LT, and/or NX options at the same time are not compatible"));
        }
        if add.increments && pairs > 1 {
            return Err(Failure::new("ERR INCR option supports a single increment-element pair"));
        }
        Ok((add, arguments))
    }

    /// The score that `ZADD` gives a member; `None` if `NX`, `XX`, `GT` or `LT` prevents the update.
    fn score(&self, before: Option<f64>, score: f64) -> Option<f64> {
        let after = if self.increments { before.unwrap_or(0.0) + score } else { score };
        let is_kept = match before {
            None => self.only_present,
            Some(before) => {
                self.only_new || self.only_greater && after <= before || self.only_less && after >= before
            }
        };
        (!is_kept).then_some(after)
    }
}

pub fn add(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let (add, pairs) = AddOptions::parse(&arguments[1..])?;
    let mut members = Vec::new();
    for pair in pairs.chunks(2) {
        members.push((double(&pair[0])?, &pair[1]));
    }
    database.edit(&arguments[0], |set: &mut SortedSet| {
        let (mut added, mut changed, mut last) = (0, 0, None);
        for (score, member) in members {
            let before = set.score(member);
            last = add.score(before, score);
            match last {
                Some(after) if after.is_nan() => return (Err(NOT_A_NUMBER), false),
                Some(after) if before != Some(after) => {
                    set.insert(member, after);
                    added += usize::from(before.is_none());
                    changed += 1;
                }
                _ => {}
            }
        }
        let reply = if add.increments {
            last.map_or(RespReply::Null, RespReply::Double)
        } else {
            RespReply::count(if add.counts_changes { changed } else { added })
        };
        (Ok(reply), changed > 0)
    })?
}

pub fn increment(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let amount = double(&arguments[1])?;
    database.edit(&arguments[0], |set: &mut SortedSet| {
        let sum = set.score(&arguments[2]).unwrap_or(0.0) + amount;
        if sum.is_nan() {
            return (Err(NOT_A_NUMBER), false);
        }
        set.insert(&arguments[2], sum);
        (Ok(RespReply::Double(sum)), true)
    })?
}

pub fn remove(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    database.edit(&arguments[0], |set: &mut SortedSet| {
        let removed = arguments[1..].iter().filter(|member| set.remove(member).is_some()).count();
        (RespReply::count(removed), removed > 0)
    })
}

pub fn size(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let set = database.read::<SortedSet>(&arguments[0])?;
    Ok(RespReply::count(set.map_or(0, |set| set.members().len())))
}

pub fn score(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let score = database.read::<SortedSet>(&arguments[0])?.and_then(|set| set.score(&arguments[1]));
    Ok(score.map_or(RespReply::Null, RespReply::Double))
}

pub fn scores(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let set = database.read::<SortedSet>(&arguments[0])?;
    let score =
        |member: &Bytes| set.and_then(|set| set.score(member)).map_or(RespReply::Null, RespReply::Double);
    Ok(RespReply::Array(arguments[1..].iter().map(score).collect()))
}

/// `ZRANK` and `ZREVRANK`.
pub fn rank(database: &mut RedisDatabase, arguments: &[Bytes], is_reversed: bool) -> CommandResult {
    let Some(set) = database.read::<SortedSet>(&arguments[0])? else { return Ok(RespReply::Null) };
    let Some(rank) = set.rank(&arguments[1]) else { return Ok(RespReply::Null) };
    Ok(RespReply::count(if is_reversed { set.members().len() - 1 - rank } else { rank }))
}

fn take(
    database: &mut RedisDatabase,
    key: &[u8],
    highest: bool,
    count: usize,
) -> Result<Vec<(RespReply, RespReply)>, Failure> {
    database.edit(key, |set: &mut SortedSet| {
        let members = set.members();
        let count = count.min(members.len());
        let taken: Vec<_> = match highest {
            true => members.iter().rev().take(count).cloned().collect(),
            false => members[..count].to_vec(),
        };
        for (_, member) in &taken {
            set.remove(member);
        }
        (taken.iter().map(with_score).collect(), count > 0)
    })
}

/// `ZPOPMIN` and `ZPOPMAX`.
pub fn pop(database: &mut RedisDatabase, arguments: &[Bytes], highest: bool) -> CommandResult {
    let count = super::pop_count(&arguments[1..], Failure::SYNTAX)?;
    let popped = take(database, &arguments[0], highest, count.unwrap_or(1))?;
    Ok(match count {
        Some(_) => RespReply::Pairs(popped),
        None => RespReply::Array(popped.into_iter().flat_map(|(member, score)| [member, score]).collect()),
    })
}

/// `BZPOPMIN` and `BZPOPMAX`.
pub fn wait_and_pop(arguments: &[Bytes], highest: bool) -> Result<BlockingCommand, Failure> {
    let (last, keys) = arguments.split_last().expect("the arity was checked");
    let command = BlockingCommand::until::<SortedSet>(keys, move |database, key| {
        let (member, score) = take(database, key, highest, 1)?.remove(0);
        Ok(RespReply::Array(vec![RespReply::bulk(key), member, score]))
    });
    command.with_timeout(last)
}

/// `ZMPOP`, and `BZMPOP` without its time-out: pops from the first set that is not empty.
pub fn pop_from_first(arguments: &[Bytes]) -> Result<BlockingCommand, Failure> {
    let (keys, rest) = super::numbered_keys(arguments)?;
    let highest = match rest.first().map(|end| end.to_ascii_uppercase()).as_deref() {
        Some(b"MIN") => false,
        Some(b"MAX") => true,
        _ => return Err(Failure::SYNTAX),
    };
    let count = super::count_option(&rest[1..])?;
    Ok(BlockingCommand::until::<SortedSet>(keys, move |database, key| {
        let popped = take(database, key, highest, count)?;
        let popped = popped.into_iter().map(|(member, score)| RespReply::Array(vec![member, score]));
        Ok(RespReply::Array(vec![RespReply::bulk(key), RespReply::Array(popped.collect())]))
    }))
}

pub fn scan(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    // `ZSCAN` returns scores as strings, even in RESP3.
    scan::collection(database, arguments, |set: &SortedSet| {
        set.members().iter().map(|(score, name)| (name.clone(), Some(format_double(*score).into()))).collect()
    })
}

pub fn random(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    choose(database, arguments, b"WITHSCORES", |set: &SortedSet| {
        set.members().iter().map(with_score).collect()
    })
}

/// The options of `ZUNION` and related commands.
struct CombineOptions {
    weights: Vec<f64>,
    aggregate: fn(f64, f64) -> f64,
    with_scores: bool,
}

fn sum(left: f64, right: f64) -> f64 {
    // Redis treats infinity minus infinity as 0 here.
    let sum = left + right;
    if sum.is_nan() { 0.0 } else { sum }
}

impl CombineOptions {
    fn parse(
        keys: usize,
        mut options: &[Bytes],
        how: SetOperation,
        stores: bool,
    ) -> Result<CombineOptions, Failure> {
        let mut combining = CombineOptions { weights: vec![1.0; keys], aggregate: sum, with_scores: false };
        while let [option, rest @ ..] = options {
            options = match option.to_ascii_uppercase().as_slice() {
                b"WITHSCORES" if !stores => {
                    combining.with_scores = true;
                    rest
                }
                b"WEIGHTS" if how != SetOperation::Difference => {
                    let (weights, rest) = rest.split_at_checked(keys).ok_or(Failure::SYNTAX)?;
                    let weights: Option<Vec<f64>> =
                        weights.iter().map(|weight| parse_double(weight)).collect();
                    combining.weights = weights.ok_or(Failure::new("ERR weight value is not a float"))?;
                    rest
                }
                b"AGGREGATE" if how != SetOperation::Difference => {
                    let [name, rest @ ..] = rest else { return Err(Failure::SYNTAX) };
                    combining.aggregate = match name.to_ascii_uppercase().as_slice() {
                        b"SUM" => sum,
                        b"MIN" => f64::min,
                        b"MAX" => f64::max,
                        _ => return Err(Failure::SYNTAX),
                    };
                    rest
                }
                _ => return Err(Failure::SYNTAX),
            };
        }
        Ok(combining)
    }
}

fn all_scores(database: &mut RedisDatabase, keys: &[Bytes]) -> Result<Vec<Vec<(Bytes, f64)>>, Failure> {
    keys.iter().map(|key| scores_of(database, key)).collect()
}

/// The members of a sorted set with their scores, or those of a plain set, in which every score is
/// 1.
fn scores_of(database: &mut RedisDatabase, key: &[u8]) -> Result<Vec<(Bytes, f64)>, Failure> {
    match database.entry(key).map(|entry| &entry.value) {
        None => Ok(Vec::new()),
        Some(Value::SortedSet(set)) => {
            Ok(set.members().iter().map(|(score, it)| (it.clone(), *score)).collect())
        }
        Some(Value::Set(set)) => Ok(Set::iter(set).map(|member| (member.clone(), 1.0)).collect()),
        Some(_) => Err(Failure::WRONG_TYPE),
    }
}

fn combined(sets: Vec<Vec<(Bytes, f64)>>, combining: &CombineOptions, how: SetOperation) -> SortedSet {
    let weigh = |(set, weight): (Vec<(Bytes, f64)>, &f64)| {
        // Redis treats zero times infinity as 0 here.
        let weighted = |score: f64| if (score * weight).is_nan() { 0.0 } else { score * weight };
        set.into_iter().map(|(member, score)| (member, weighted(score))).collect::<SortedSet>()
    };
    let sets = sets.into_iter().zip(&combining.weights).map(weigh);
    let combine = |mut left: SortedSet, right: SortedSet| {
        if how == SetOperation::Union {
            for (score, member) in right.members() {
                let before = left.score(member);
                left.insert(member, before.map_or(*score, |before| (combining.aggregate)(before, *score)));
            }
            return left;
        }
        let kept = left.members().iter().filter_map(|(score, member)| match (how, right.score(member)) {
            (SetOperation::Difference, None) => Some((member.clone(), *score)),
            (SetOperation::Intersection, Some(other)) => {
                Some((member.clone(), (combining.aggregate)(*score, other)))
            }
            _ => None,
        });
        kept.collect()
    };
    sets.reduce(combine).unwrap_or_default()
}

fn keys_of<'a>(arguments: &'a [Bytes], name: &str) -> Result<(&'a [Bytes], &'a [Bytes]), Failure> {
    let count = crate::number::integer(&arguments[0])?;
    if count < 1 {
        return Err(Failure::new(format!("ERR at least 1 input key is needed for '{name}' command")));
    }
    arguments[1..].split_at_checked(count as usize).ok_or(Failure::SYNTAX)
}

/// `ZUNION`, `ZINTER` and `ZDIFF`.
pub fn combine(
    database: &mut RedisDatabase,
    arguments: &[Bytes],
    how: SetOperation,
    name: &str,
) -> CommandResult {
    let (keys, options) = keys_of(arguments, name)?;
    let sets = all_scores(database, keys)?;
    let combining = CombineOptions::parse(keys.len(), options, how, false)?;
    let set = combined(sets, &combining, how);
    Ok(RespReply::elements(set.members().iter().map(with_score), combining.with_scores))
}

/// `ZUNIONSTORE`, `ZINTERSTORE` and `ZDIFFSTORE`.
pub fn combine_and_store(
    database: &mut RedisDatabase,
    arguments: &[Bytes],
    how: SetOperation,
    name: &str,
) -> CommandResult {
    let (keys, options) = keys_of(&arguments[1..], name)?;
    let sets = all_scores(database, keys)?;
    let combining = CombineOptions::parse(keys.len(), options, how, true)?;
    let set = combined(sets, &combining, how);
    let size = set.members().len();
    database.store(&arguments[0], set);
    Ok(RespReply::count(size))
}

pub fn size_of_intersection(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let (keys, limit) = super::keys_and_limit(arguments, "ERR syntax error")?;
    let combining = CombineOptions::parse(keys.len(), &[], SetOperation::Intersection, false)?;
    let size = combined(all_scores(database, keys)?, &combining, SetOperation::Intersection).members().len();
    Ok(RespReply::count(if limit == 0 { size } else { size.min(limit) }))
}
