//! Compares the breaks that the guard finds with the list of known ones. A known break has to keep failing
//! for the listed reason, so whoever repairs one has to delete its line.

/// Something that worked in a release and fails today.
pub struct Break {
    /// The command, file or field, as `known-breaks.txt` names it.
    pub what: String,
    pub message: String,
}

impl Break {
    pub fn new(what: impl Into<String>, message: impl Into<String>) -> Break {
        Break { what: what.into(), message: message.into() }
    }
}

pub struct KnownBreak {
    what: String,
    /// Text that the message of the break has to contain.
    reason: String,
}

const PARTS: [&str; 5] = ["checks", "command-line", "terms", "scenarios", "lock-project"];

/// Reads lines of the form `part | what | reason`, and returns those of one part.
pub fn parse(list: &str, part: &str) -> Vec<KnownBreak> {
    let lines = list.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let entry = |line: &str| match line.split(" | ").collect::<Vec<_>>()[..] {
        [listed, what, reason] if PARTS.contains(&listed) && !reason.is_empty() => {
            (listed == part).then(|| KnownBreak { what: what.into(), reason: reason.into() })
        }
        _ => panic!("expected `part | what | reason` with a part from {PARTS:?}: {line}"),
    };
    lines.filter_map(entry).collect()
}

/// Returns a message for each break that is not listed, and for each listed one that no longer fails.
pub fn compare(known: &[KnownBreak], found: &[Break]) -> Vec<String> {
    let unlisted = found.iter().filter_map(|Break { what, message }| {
        match known.iter().find(|known| known.what == *what) {
            None => Some(format!("`{what}` no longer works: {message}")),
            Some(KnownBreak { reason, .. }) if message.contains(reason) => None,
            Some(KnownBreak { reason, .. }) => {
                Some(format!("`{what}` is known to fail with \"{reason}\", but fails with: {message}"))
            }
        }
    });
    let repaired = known.iter().filter(|known| found.iter().all(|found| found.what != known.what));
    let repaired = repaired.map(|it| format!("`{}` works again: delete it from known-breaks.txt", it.what));
    unlisted.chain(repaired).collect()
}

#[test]
fn new_changed_and_repaired_breaks_are_reported() {
    let list =
        "# A comment\nterms | a | unknown\nterms | b | unknown\nterms | c | unknown\nchecks | d | gone\n";
    let found = [Break::new("a", "unknown word"), Break::new("b", "a panic"), Break::new("d", "gone")];
    let expected = [
        "`b` is known to fail with \"unknown\", but fails with: a panic",
        "`d` no longer works: gone",
        "`c` works again: delete it from known-breaks.txt",
    ];
    assert_eq!(compare(&parse(list, "terms"), &found), expected);
}
