//! The defects of the semaphore and the read-write lock. Each one replaces a script.

use super::ReadWriteSettings;
use super::lock::READ;
use crate::stores::kv::{Command, KeyLimit, Script};
use fencepost_lock::Env;
use fencepost_model::{DefectSpec, Span, StoreValue};
use fencepost_sim::SimEnv;

defects! {
    /// The defects of the semaphore, followed by those of the read-write lock. `BY_RECIPE` relies on this
    /// order.
    pub enum RecipeDefect {
        /// a permit has no lease, so a dead holder never gives it back
        PermitLeakOnCrash = "permit-leak-on-crash",
        /// every release adds a permit, even if it is the retry of one that has done so
        PermitOverRelease = "permit-over-release",
        /// a client takes permits away whose lease is over by its own wall clock
        PermitByClientClock = "permit-by-client-clock",
        /// a new reader sets the lease of all readers to its own, even if that is shorter
        ReaderTtlClobber = "rw-reader-ttl-clobber",
        /// a reader renews the leases of all readers, dead ones included
        ZombieRenewal = "rw-zombie-renewal",
    }
}

impl RecipeDefect {
    /// All defects, split into two lists: the semaphore's, then the read-write lock's.
    pub const BY_RECIPE: (&[DefectSpec], &[DefectSpec]) =
        RecipeDefect::SPECS.split_at(RecipeDefect::ReaderTtlClobber as usize);
}

const NAMES: &str = "\
    local key, siblings = KEYS[1], KEYS[1]:match('.*/') \
    local value, lease, limit, now = ARGV[1], ARGV[2], tonumber(ARGV[3]), tonumber(ARGV[4]) \
    local is_mine = redis.call('get', key) == value";
const TAKE: &str = "\
    for place = 5, #ARGV do limit = limit - #redis.call('keys', ARGV[place] .. '*') end \
    if not is_mine and (limit < 1 or not redis.call('set', key, value, 'nx', 'px', lease)) then return nil end";
const ADD_SURPLUS: &str = "limit = limit + (redis.call('get', 'surplus:' .. siblings) or 0)";
const GIVE_BACK: &str = "\
    if not is_mine then redis.call('incr', 'surplus:' .. siblings) return 0 end \
    redis.call('del', key)";
const REMOVE_LATE: &str = "\
    for _, other in ipairs(redis.call('zrangebyscore', 'ends', 0, now)) do \
        redis.call('del', other) redis.call('zrem', 'ends', other) \
    end";
const EXPIRE: &str = "redis.call('pexpire', key, lease)";
const NOTE_END: &str = "redis.call('zadd', 'ends', now + lease, key)";
const IF_MINE: &str = "if not is_mine then return 0 end";
const EXPIRE_ALL: &str =
    "for _, other in ipairs(redis.call('keys', siblings .. '*')) do redis.call('pexpire', other, lease) end";

/// The faulty replacement for `command`; `None` if no enabled defect affects it.
pub(super) fn replacement(command: &Command, settings: &ReadWriteSettings, env: &SimEnv) -> Option<Command> {
    use RecipeDefect::{
        PermitByClientClock, PermitLeakOnCrash, PermitOverRelease, ReaderTtlClobber, ZombieRenewal,
    };
    let Command::Eval(script) = command else { return None };
    let has = |defect| settings.has(defect);
    match script.clone() {
        Script::SetIfRoom { key, value, room, .. } if has(PermitLeakOnCrash) => {
            Some(Command::Eval(Script::SetIfRoom { key, value, lives: None, room }))
        }
        Script::SetIfRoom { key, value, lives, room } => {
            let is_new_reader = key.split('/').nth(1) == Some(READ) && room.pass.is_none();
            let parts: &[&str] = if has(PermitOverRelease) {
                &[ADD_SURPLUS, TAKE]
            } else if has(PermitByClientClock) {
                &[REMOVE_LATE, TAKE, NOTE_END]
            } else if has(ReaderTtlClobber) && is_new_reader {
                &[TAKE, EXPIRE_ALL]
            } else {
                return None;
            };
            lua(parts, (&key, value, lives?), Some(&room), env)
        }
        Script::ExpireIfEqual { key, value, lives } if has(ZombieRenewal) => {
            lua(&[IF_MINE, EXPIRE_ALL], (&key, value, lives), None, env)
        }
        Script::ExpireIfEqual { key, value, lives } if has(PermitByClientClock) => {
            lua(&[IF_MINE, EXPIRE, NOTE_END], (&key, value, lives), None, env)
        }
        Script::DeleteIfEqual { key, value } if has(PermitOverRelease) => {
            lua(&[GIVE_BACK], (&key, value, Span::ZERO), None, env)
        }
        // Extend and release in Lua too. The built-in scripts would misread an all-digit owner value written
        // by Lua as an integer.
        Script::ExpireIfEqual { key, value, lives } => {
            lua(&[IF_MINE, EXPIRE], (&key, value, lives), None, env)
        }
        Script::DeleteIfEqual { key, value } => {
            lua(&[IF_MINE, GIVE_BACK], (&key, value, Span::ZERO), None, env)
        }
        _ => None,
    }
}

/// Concatenates Lua fragments into one script command, with the arguments that [`NAMES`] expects.
fn lua(
    parts: &[&str],
    (key, value, lease): (&str, StoreValue, Span),
    room: Option<&KeyLimit>,
    env: &SimEnv,
) -> Option<Command> {
    let StoreValue::Opaque(value) = value else { return None };
    let (limit, prefixes) = room.map_or((0, &[][..]), |room| (room.limit, &room.prefixes));
    let fixed = [
        format!("{value:016x}"),
        lease.as_millis().to_string(),
        limit.to_string(),
        env.wall().as_millis().to_string(),
    ];
    let arguments: Vec<&str> = fixed.iter().chain(prefixes).map(String::as_str).collect();
    Some(Command::script(&format!("{NAMES} {} return 1", parts.join(" ")), &[key], &arguments))
}
