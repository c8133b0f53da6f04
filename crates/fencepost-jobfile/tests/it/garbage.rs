//! Reading a job file never panics, and the errors are short, whatever the text is.

use super::{WHOLE, read};
use crate::edited::edited;
use proptest::prelude::*;

fn check_parse(text: &str) {
    if let Err(mistakes) = read(text) {
        assert!(!mistakes.is_empty());
        let message = mistakes.render(false);
        assert!(message.len() < 40_000, "{} bytes of answer", message.len());
    }
}

/// TOML fragments to splice into a valid file. Each is valid in some places and wrong in others.
const FRAGMENTS: &[&str] = &[
    "\"2s\"",
    "\"-2s\"",
    "\"30d\"",
    "\"9999999h\"",
    "0",
    "-1",
    "99999999999999999999",
    "1.5",
    "true",
    "[]",
    "{}",
    "{ max = \"2s\" }",
    "{ p50 = \"3s\", max = \"2s\" }",
    "{ from = \"gc.log\" }",
    "{ from = [\"gc.log.0\", \"gc.log\", 3] }",
    "{ from = \"none.log\", over = \"1s\" }",
    "{ p99.9 = \"3s\" }",
    "\"hold\"",
    "{ preset = \"library\", expireAfter = \"5s\" }",
    "{ preset = \"libary\", expireAfter = 5 }",
    "\"hodl\"",
    "\"500ppm\"",
    "\"é\u{301}\"",
    "\"\"",
    "2020-01-01",
    "[floor]",
    "[environment]",
    "[environment.pause]",
    "#",
    "=",
    "\"",
    "\r\n",
    "\u{feff}",
];

proptest! {
    #![proptest_config(ProptestConfig { cases: 500, failure_persistence: None, ..ProptestConfig::default() })]

    /// The parser does not panic if lines of a valid file are removed, duplicated, inserted or given another
    /// value.
    #[test]
    fn mutated_files(edits in prop::collection::vec((any::<prop::sample::Index>(), 0..4u8, 0..FRAGMENTS.len()), 1..6)) {
        check_parse(&edited(WHOLE, FRAGMENTS, edits));
    }

    /// The parser does not panic if a valid file is truncated, or has any piece removed or replaced.
    #[test]
    fn torn_files(from in 0..WHOLE.len(), length in 0..200usize, fragment in prop::sample::select(FRAGMENTS)) {
        let to = (from + length).min(WHOLE.len());
        check_parse(&format!("{}{}", &WHOLE[..from], &WHOLE[to..]));
        check_parse(&format!("{}{fragment}{}", &WHOLE[..from], &WHOLE[to..]));
        check_parse(&WHOLE[..from]);
    }

    /// The parser does not panic on arbitrary text.
    #[test]
    fn any_text(text in any::<String>(), pieces in prop::collection::vec(prop::sample::select(FRAGMENTS), 0..12)) {
        check_parse(&text);
        check_parse(&pieces.join(" = "));
        check_parse(&pieces.join("\n"));
    }
}
