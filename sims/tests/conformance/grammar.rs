//! Generates commands from templates. A word with a `$` is replaced by one of several values, and
//! `~` stands for a space.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};

/// The values for each template placeholder. Keys mostly have the type that the command expects.
const WORDS: &[(&str, &[&str])] = &[
    ("$s", &["s", "s", "s", "r", "n", "l"]),
    ("$n", &["n", "n", "n", "m", "s"]),
    ("$l", &["l", "l", "l", "k", "s"]),
    ("$h", &["h", "h", "h", "g", "s"]),
    ("$t", &["t", "t", "t", "u", "s"]),
    ("$z", &["z", "z", "z", "y", "s", "t"]),
    ("$any", &["s", "n", "l", "h", "t", "z", "r", "none"]),
    ("$v", &["a", "b", "10", "-3", "3.5", "hello", "x y", ""]),
    ("$m", &["a", "b", "c", "1", "2", "10"]),
    ("$d", &["1", "2", "3", "10", "-5"]),
    ("$i", &["0", "1", "2", "-1", "-2", "5", "100", "a", "9223372036854775807"]),
    ("$f", &["0", "1", "2", "1.5", "-2", "inf", "-inf", "x", "1e3", "0.1"]),
    ("$b", &["0", "(1", "1", "2", "-inf", "+inf", "x"]),
    ("$x", &["-", "+", "[a", "(a", "[b", "a"]),
    ("$ttl", &["100000", "100000", "3", "1", "0", "-1", "a"]),
    ("$how", &["EX", "PX", "PX", "PXAT", "EXAT"]),
    ("$set", &["NX", "XX", "GET", "KEEPTTL", "FOO"]),
    ("$compare", &["IFEQ", "IFEQ", "ifeq", "IFNE", "IFDEQ", "IFDNE", "FOO"]),
    // The digests are those of `1` and of the empty string.
    ("$w", &["1", "1", "a", "", "65cd25028f98f158", "65CD25028F98F158", "2d06800538d394c2"]),
    ("$digest", &["65cd25028f98f158", "2d06800538d394c2"]),
    ("$if", &["NX", "XX", "GT", "LT", "FOO"]),
    ("$add", &["NX", "XX", "GT", "LT", "CH", "INCR"]),
    ("$end", &["LEFT", "RIGHT", "LEFT", "RIGHT", "MIDDLE"]),
    ("$c", &["c", "d", "lock:c"]),
    ("$p", &["c*", "*", "[cd]"]),
    ("$ms", &["1", "2", "4"]),
];

/// Templates of all kinds of commands.
pub const ALL: &str = include_str!("commands.txt");
/// Templates of commands by which clients affect each other.
pub const SHARED: &str = include_str!("shared.txt");
/// Templates of the commands of Redis 8.4 that compare a value.
pub const REDIS_8: &str = include_str!("redis_8.txt");
/// The same for Valkey 9.
pub const VALKEY_9: &str = include_str!("valkey_9.txt");

/// Generates a command from one of the templates.
pub fn command(templates: &'static str) -> impl Strategy<Value = Vec<String>> {
    let templates: Vec<&str> = templates.lines().collect();
    let parts = (select(templates), vec(any::<Index>(), 12), 0..40_u8);
    parts.prop_map(|(template, choices, cut)| fill(template, &choices, cut))
}

fn fill(template: &str, choices: &[Index], cut: u8) -> Vec<String> {
    let word = |(word, choice): (&str, &Index)| {
        let known = WORDS.iter().find(|(name, _)| *name == word);
        known.map_or(word, |(_, words)| words[choice.index(words.len())]).replace('~', " ")
    };
    let mut words: Vec<String> = template.split(' ').zip(choices.iter().cycle()).map(word).collect();
    // Drop the last word of one command in forty, to test error handling.
    if cut == 0 && words.len() > 1 && !["SLEEP", "UNSUBSCRIBE", "PUNSUBSCRIBE"].contains(&words[0].as_str()) {
        words.pop();
    }
    words
}
