//! Recognises the lock library of a program by a script that only this library sends.

/// A lock library with a preset in the simulator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LockLibrary {
    pub preset: &'static str,
    /// The option that sets the lease.
    pub lease: &'static str,
    /// The library's option that turns on automatic lease renewal; empty if renewal is on by default. `None`
    /// if the library never renews by itself.
    pub renewal: Option<&'static str>,
    script: &'static str,
}

pub const KNOWN: [LockLibrary; 5] = [
    LockLibrary {
        preset: "redis-py",
        lease: "timeout",
        renewal: None,
        script: "if not token or token ~= ARGV[1] then",
    },
    LockLibrary {
        preset: "python-redis-lock",
        lease: "expire",
        renewal: Some("auto_renewal = true"),
        script: r#"redis.call("lpush", KEYS[2], 1)"#,
    },
    LockLibrary {
        preset: "redisson-rlock",
        lease: "lockWatchdogTimeout",
        renewal: Some(""),
        script: "redis.call('hincrby', KEYS[1], ARGV[2], 1)",
    },
    LockLibrary { preset: "redsync", lease: "WithExpiry", renewal: None, script: "elseif val == false then" },
    LockLibrary {
        preset: "node-redlock",
        lease: "duration",
        // node-redlock 5 renews automatically in `using`, but on the wire that looks the same as manual calls
        // of `extend`.
        renewal: None,
        script: "-- Return the number of entries added.",
    },
];

/// The library whose script is in this command; `None` if none is known.
pub fn sender_of(words: &[Vec<u8>]) -> Option<LockLibrary> {
    let contains = |script: &str| {
        words.iter().any(|word| word.windows(script.len()).any(|part| part == script.as_bytes()))
    };
    KNOWN.into_iter().find(|library| contains(library.script))
}
