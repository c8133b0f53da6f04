//! Commands on sets.

use super::random::{self, choose};
use super::scan;
use crate::database::RedisDatabase;
use crate::reply::{Bytes, CommandResult, Failure, RespReply};
use crate::value::{Set, members};

/// The operation that combines several sets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SetOperation {
    Union,
    Intersection,
    /// The members of the first set that are in none of the others.
    Difference,
}

pub fn add(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    database.edit(&arguments[0], |set: &mut Set| {
        let added = arguments[1..].iter().filter(|member| set.insert((*member).clone())).count();
        (RespReply::count(added), added > 0)
    })
}

pub fn remove(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    database.edit(&arguments[0], |set: &mut Set| {
        let removed = arguments[1..].iter().filter(|member| set.remove(*member)).count();
        (RespReply::count(removed), removed > 0)
    })
}

pub fn contains(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let set = database.read::<Set>(&arguments[0])?;
    Ok(RespReply::Integer(set.is_some_and(|set| set.contains(&arguments[1])).into()))
}

pub fn contains_each(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let set = database.read::<Set>(&arguments[0])?;
    let contains = |member| RespReply::Integer(set.is_some_and(|set| set.contains(member)).into());
    Ok(RespReply::Array(arguments[1..].iter().map(contains).collect()))
}

pub fn size(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    Ok(RespReply::count(database.read::<Set>(&arguments[0])?.map_or(0, Set::len)))
}

fn listed(set: &Set) -> RespReply {
    RespReply::Set(members(set).into_iter().map(RespReply::Bulk).collect())
}

pub fn pop(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let key = &arguments[0];
    let count = super::pop_count(&arguments[1..], Failure::SYNTAX)?;
    let all = database.read::<Set>(key)?.map(members).unwrap_or_default();
    let chosen = random::distinct_indexes(database, count.unwrap_or(1), all.len());
    let chosen: Vec<Bytes> = chosen.into_iter().map(|at| all[at].clone()).collect();
    remove(database, &[&arguments[..1], &chosen].concat())?;
    let mut chosen = chosen.into_iter().map(RespReply::Bulk);
    Ok(match count {
        None => chosen.next().unwrap_or(RespReply::Null),
        Some(_) => RespReply::Set(chosen.collect()),
    })
}

pub fn random(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    if arguments.len() > 2 {
        return Err(Failure::SYNTAX);
    }
    choose(database, arguments, b"", |set| {
        members(set).into_iter().map(|member| (RespReply::Bulk(member), RespReply::Null)).collect()
    })
}

pub fn move_member(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let (from, to, member) = (&arguments[0], &arguments[1], &arguments[2]);
    let Some(set) = database.read::<Set>(from)? else { return Ok(RespReply::Integer(0)) };
    let is_there = set.contains(member);
    database.read::<Set>(to)?;
    if is_there && from != to {
        remove(database, &[from.clone(), member.clone()])?;
        add(database, &[to.clone(), member.clone()])?;
    }
    Ok(RespReply::Integer(is_there.into()))
}

fn combined(database: &mut RedisDatabase, keys: &[Bytes], how: SetOperation) -> Result<Set, Failure> {
    let mut sets = Vec::new();
    for key in keys {
        sets.push(database.read::<Set>(key)?.cloned().unwrap_or_default());
    }
    let combine = |left: Set, right: Set| match how {
        SetOperation::Union => &left | &right,
        SetOperation::Intersection => &left & &right,
        SetOperation::Difference => &left - &right,
    };
    Ok(sets.into_iter().reduce(combine).unwrap_or_default())
}

pub fn combine(database: &mut RedisDatabase, arguments: &[Bytes], how: SetOperation) -> CommandResult {
    combined(database, arguments, how).map(|set| listed(&set))
}

pub fn combine_and_store(
    database: &mut RedisDatabase,
    arguments: &[Bytes],
    how: SetOperation,
) -> CommandResult {
    let set = combined(database, &arguments[1..], how)?;
    let size = set.len();
    database.store(&arguments[0], set);
    Ok(RespReply::count(size))
}

pub fn size_of_intersection(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    let (keys, limit) =
        super::keys_and_limit(arguments, "ERR Number of keys can't be greater than number of args")?;
    let size = combined(database, keys, SetOperation::Intersection)?.len();
    Ok(RespReply::count(if limit == 0 { size } else { size.min(limit) }))
}

pub fn scan(database: &mut RedisDatabase, arguments: &[Bytes]) -> CommandResult {
    scan::collection(database, arguments, |set| {
        members(set).into_iter().map(|member| (member, None)).collect()
    })
}
