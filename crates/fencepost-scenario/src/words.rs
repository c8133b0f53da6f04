//! The fixed words of scenario files, and functions that quote, list and correct words in messages.

/// The kinds of messages that a fault can select.
pub const MESSAGE_KINDS: &[&str] = &[
    "acquire",
    "acquire-reply",
    "extend",
    "extend-reply",
    "release",
    "release-reply",
    "status",
    "status-reply",
    "subscribe",
    "subscribe-reply",
    "listen",
    "listen-reply",
    "read",
    "read-reply",
    "write",
    "write-reply",
    "commit",
    "commit-reply",
    "rollback",
    "rollback-reply",
    "charge",
    "charge-reply",
    "replicate",
    "replicate-ack",
    "open",
    "accept",
    "close",
    "data",
];

/// The words of `expect.sometimes`, each with its meaning. `fired:<fault>` is allowed as well.
pub const SOMETIMES_EVENTS: &[(&str, &str)] = &[
    ("contention", "an owner asked for a lock that another one had"),
    ("hand-over", "a lock went from one owner to another"),
    ("lease-expiry", "a promise ran out"),
    ("extension", "a tenure was prolonged"),
    ("unknown-acquire", "an acquire ended without a definite answer"),
    ("unknown-release", "a release ended without a definite answer"),
    ("loss-notice", "an owner was told that it had lost the lock"),
    ("write-refused", "the resource's gate refused a write"),
    ("failover", "a replica took over, or another leader was elected"),
];

/// The ways in which messages travel to the resource, each with its meaning.
pub const TRANSPORTS: &[(&str, &str)] = &[
    ("stream", "in order and exactly once, until the connection breaks"),
    ("datagram", "each by itself: it can get lost, arrive twice, and be overtaken"),
];

pub const NAME_HELP: &str = "names have 1 to 64 letters, digits, `-`, `_` and `.`";

/// The maximum number of characters of user input that an error message quotes.
const SHOWN: usize = 60;
/// The maximum number of words that an error message lists.
const MAX_LISTED: usize = 24;
/// The longest word that gets a spelling suggestion, because computing the edit distance takes quadratic
/// time.
const MAX_COMPARED: usize = 48;

/// Puts user input in backticks, truncated and with control characters escaped.
pub fn quote(word: &str) -> String {
    format!("`{}`", truncate(word, SHOWN))
}

/// Truncates user input to `longest` characters and escapes its control characters.
pub fn truncate(text: &str, longest: usize) -> String {
    let mut shown: String = text.chars().take(longest).flat_map(visible).collect();
    if text.chars().nth(longest).is_some() {
        shown.push('…');
    }
    shown
}

fn visible(letter: char) -> Vec<char> {
    if letter.is_control() { letter.escape_default().collect() } else { vec![letter] }
}

/// Joins words for a sentence: `a`, `b` and `c`.
pub fn list(words: &[&str]) -> String {
    let shown: Vec<String> = words.iter().take(MAX_LISTED).map(|word| quote(word)).collect();
    let more = words.len().saturating_sub(MAX_LISTED);
    match shown.split_last() {
        None => "none".to_owned(),
        Some((last, [])) => last.clone(),
        Some(_) if more > 0 => format!("{} and {more} more", shown.join(", ")),
        Some((last, rest)) => format!("{} and {last}", rest.join(", ")),
    }
}

/// The candidate that the user probably meant: one with a similar spelling, or one that starts with or
/// contains `word`.
pub fn nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let letters = word.chars().take(MAX_COMPARED + 1).count();
    if letters > MAX_COMPARED {
        return None;
    }
    let candidates: Vec<&str> = candidates.into_iter().collect();
    let near = |candidate: &&'a str| (strsim::osa_distance(word, candidate), *candidate);
    let (steps, candidate) = candidates.iter().map(near).min()?;
    // Do not suggest a candidate that requires changing every letter of the word.
    if steps <= (letters / 3).max(1) && steps < letters {
        return Some(candidate);
    }
    let beginning = candidates.iter().find(|candidate| candidate.starts_with(word));
    let part = beginning.or_else(|| candidates.iter().find(|candidate| candidate.contains(word)));
    part.copied().filter(|_| letters >= 3)
}

/// The 1-based line that contains the byte at `offset`.
pub fn line_at(text: &str, offset: usize) -> usize {
    1 + text.as_bytes()[..offset.min(text.len())].iter().filter(|byte| **byte == b'\n').count()
}

/// Whether a word can be used as a name in case ids and file names.
pub fn is_name(word: &str) -> bool {
    let fits = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
    (1..=64).contains(&word.len()) && word.chars().all(fits)
}

/// Parses a positive integer without sign or leading zeros, so that every name has one spelling.
pub(crate) fn number(digits: &str) -> Option<u64> {
    let plain = digits.bytes().all(|byte| byte.is_ascii_digit()) && !digits.starts_with('0');
    digits.parse().ok().filter(|_| plain)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typo_gets_the_nearest_candidate() {
        assert_eq!(nearest("redsi", ["none", "redis"]), Some("redis"));
        assert_eq!(nearest("exclusive-believe", ["exclusive-belief", "fencing"]), Some("exclusive-belief"));
        assert_eq!(nearest("zookeeper", ["none", "redis"]), None);
        assert_eq!(nearest("aof", ["none", "aof-always"]), Some("aof-always"));
        assert_eq!(nearest("pause", ["a-pause-past-lease"]), Some("a-pause-past-lease"));
        assert_eq!(nearest("x", ["a"]), None, "no suggestion may replace every letter");
    }

    #[test]
    fn what_the_user_wrote_is_never_echoed_at_length() {
        assert!(quote(&"é".repeat(1_000_000)).len() < 200);
        assert_eq!(quote("a\u{1b}[31m"), "`a\\u{1b}[31m`");
    }

    #[test]
    fn a_list_reads_as_a_sentence() {
        assert_eq!(list(&["a"]), "`a`");
        assert_eq!(list(&["a", "b", "c"]), "`a`, `b` and `c`");
        assert!(list(&["a"; 100]).ends_with("and 76 more"));
    }
}
