//! Finds the keys that a command names, and tells whether it reads or writes.

use super::frame;
use crate::Verb;

/// Commands that touch no data.
const WITHOUT_DATA: &str = "ACL ASKING AUTH BGREWRITEAOF BGSAVE CLIENT CLUSTER COMMAND CONFIG DEBUG DISCARD \
    ECHO EXEC FAILOVER HELLO INFO LASTSAVE LATENCY LOLWUT MEMORY MODULE MONITOR MULTI PING \
    PUBSUB PUNSUBSCRIBE QUIT READONLY READWRITE REPLICAOF RESET ROLE SAVE SCRIPT SELECT SENTINEL \
    SHUTDOWN SLAVEOF SLOWLOG SUNSUBSCRIBE TIME UNSUBSCRIBE UNWATCH WAIT WAITAOF";

/// Commands that touch data, but name no keys.
const WITHOUT_KEYS: &str = "DBSIZE FLUSHALL FLUSHDB FUNCTION KEYS PSUBSCRIBE PUBLISH RANDOMKEY SCAN SPUBLISH \
    SSUBSCRIBE SUBSCRIBE SWAPDB";

/// Commands whose arguments are all keys.
const ONLY_KEYS: &str = "DEL EXISTS MGET PFCOUNT PFMERGE RENAME RENAMENX SDIFF SDIFFSTORE SINTER SINTERSTORE \
    SUNION SUNIONSTORE TOUCH UNLINK WATCH";

/// Commands whose first two arguments are keys.
const TWO_KEYS: &str = "BLMOVE BRPOPLPUSH COPY GEOSEARCHSTORE LCS LMOVE RPOPLPUSH SMOVE ZRANGESTORE";

const READ_ONLY: &str = "BITCOUNT BITPOS DBSIZE DUMP EXISTS EXPIRETIME GEODIST GEOHASH GEOPOS GEOSEARCH GET \
    GETBIT GETRANGE HEXISTS HEXPIRETIME HGET HGETALL HKEYS HLEN HMGET HPEXPIRETIME HPTTL HRANDFIELD HSCAN \
    HSTRLEN HTTL HVALS KEYS LCS LINDEX LLEN LPOS LRANGE MGET OBJECT PEXPIRETIME PFCOUNT PTTL RANDOMKEY SCAN \
    SCARD SDIFF SINTER SINTERCARD SISMEMBER SMEMBERS SMISMEMBER SRANDMEMBER SSCAN STRLEN SUBSTR SUNION TOUCH \
    TTL TYPE WATCH XINFO XLEN XPENDING XRANGE XREAD XREVRANGE ZCARD ZCOUNT ZDIFF ZINTER ZINTERCARD ZLEXCOUNT \
    ZMSCORE ZRANDMEMBER ZRANGE ZRANGEBYLEX ZRANGEBYSCORE ZRANK ZREVRANGE ZREVRANGEBYLEX ZREVRANGEBYSCORE \
    ZREVRANK ZSCAN ZSCORE ZUNION";

fn is_in(list: &str, name: &[u8]) -> bool {
    list.split(' ').any(|entry| entry.as_bytes() == name)
}

/// The keys that a command names, in the order of its arguments.
pub fn keys_of(words: &[Vec<u8>]) -> Vec<&[u8]> {
    let from = |start: usize| words.iter().skip(start).map(Vec::as_slice);
    let counted = |at: usize| {
        let count = words.get(at).and_then(|count| std::str::from_utf8(count).ok()?.parse().ok());
        from(at + 1).take(count.unwrap_or(0))
    };
    let after = |start: usize, option: &'static [u8]| {
        from(start).skip_while(move |word| !word.eq_ignore_ascii_case(option)).skip(1)
    };
    match frame::name(words).as_slice() {
        name if is_in(WITHOUT_DATA, name) || is_in(WITHOUT_KEYS, name) => Vec::new(),
        name if is_in(ONLY_KEYS, name) => from(1).collect(),
        name if is_in(TWO_KEYS, name) => from(1).take(2).collect(),
        _ if is_script(words) => counted(2).collect(),
        b"MSET" | b"MSETNX" => from(1).step_by(2).collect(),
        b"BLPOP" | b"BRPOP" | b"BZPOPMIN" | b"BZPOPMAX" => {
            from(1).take(words.len().saturating_sub(2)).collect()
        }
        b"LMPOP" | b"ZMPOP" | b"SINTERCARD" | b"ZINTERCARD" | b"ZDIFF" | b"ZINTER" | b"ZUNION" => {
            counted(1).collect()
        }
        b"BLMPOP" | b"BZMPOP" => counted(2).collect(),
        b"ZDIFFSTORE" | b"ZINTERSTORE" | b"ZUNIONSTORE" => from(1).take(1).chain(counted(2)).collect(),
        b"BITOP" => from(2).collect(),
        b"OBJECT" | b"XGROUP" | b"XINFO" => from(2).take(1).collect(),
        b"SORT" | b"GEORADIUS" | b"GEORADIUSBYMEMBER" => {
            from(1).take(1).chain(after(2, b"STORE").take(1)).chain(after(2, b"STOREDIST").take(1)).collect()
        }
        name @ (b"XREAD" | b"XREADGROUP") => {
            // The group or the consumer may be called `streams` too. Each key has an id after the keys.
            let streams = after(if name == b"XREAD" { 1 } else { 4 }, b"STREAMS");
            streams.clone().take(streams.count() / 2).collect()
        }
        _ => from(1).take(1).collect(),
    }
}

/// The verb of the command with this name in capitals.
pub fn verb(name: &[u8]) -> Verb {
    match name {
        b"INCR" | b"INCRBY" | b"INCRBYFLOAT" | b"DECR" | b"DECRBY" | b"HINCRBY" | b"HINCRBYFLOAT"
        | b"ZINCRBY" | b"LPUSH" | b"LPUSHX" | b"RPUSH" | b"RPUSHX" | b"XADD" | b"APPEND" => Verb::Add,
        b"DEL" | b"UNLINK" | b"DELEX" | b"DELIFEQ" => Verb::Remove,
        b"FLUSHALL" | b"FLUSHDB" => Verb::Flush,
        b"EXPIRE" | b"EXPIREAT" | b"PEXPIRE" | b"PEXPIREAT" => Verb::Expire,
        b"SUBSCRIBE" | b"PSUBSCRIBE" | b"SSUBSCRIBE" => Verb::Listen,
        _ => Verb::Other,
    }
}

/// Whether the command runs a script, which may do anything with its keys.
pub fn is_script(words: &[Vec<u8>]) -> bool {
    let name = frame::name(words);
    name.starts_with(b"EVAL") || name.starts_with(b"FCALL")
}

/// Whether the command reads or writes data. Unknown commands are assumed to do so.
pub fn touches_data(words: &[Vec<u8>]) -> bool {
    !words.is_empty() && !is_in(WITHOUT_DATA, &frame::name(words))
}

/// Whether the command is known to change no data.
pub fn is_read_only(words: &[Vec<u8>]) -> bool {
    let name = frame::name(words);
    let is_listing = name == b"FUNCTION" && is_in("DUMP HELP LIST STATS", &frame::name(&words[1..]));
    name.ends_with(b"_RO") || is_listing || verb(&name) == Verb::Listen || is_in(READ_ONLY, &name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_found_among_the_arguments() {
        for command in [
            "mset a 1 b 2",
            "EVAL x 2 a b c",
            "XREAD COUNT 1 STREAMS a b 0 0",
            "XREADGROUP GROUP streams c STREAMS a b > >",
            "LMOVE a b LEFT RIGHT",
            "BLMPOP 0 2 a b LEFT",
            "ZUNIONSTORE a 1 b WEIGHTS 2",
            "SORT a ALPHA STORE b",
            "BITOP NOT a b",
            "BRPOP a b 5",
        ] {
            assert_eq!(keys_of(&frame::words(command.as_bytes())), [b"a", b"b"], "{command}");
        }
    }
}
