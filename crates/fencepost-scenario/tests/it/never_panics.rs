//! Reading a scenario never panics, and the errors are short, whatever the text is.

use crate::edited::edited;
use crate::vocabulary::vocabulary;
use fencepost_scenario::parse;
use proptest::prelude::*;

/// The maximum size of the error output in bytes, which is enough for twenty messages.
const MAX_OUTPUT_BYTES: usize = 40_000;

fn check_parse(text: &str) -> String {
    match parse("test", "test.toml", text, &vocabulary()) {
        Ok(scenario) => {
            let plans = scenario.variants.iter().map(|variant| scenario.plan(&variant.name, 3));
            plans.map(|plan| plan.case.to_string()).collect()
        }
        Err(mistakes) => {
            assert!(!mistakes.is_empty());
            let message = mistakes.render(false);
            assert!(message.len() < MAX_OUTPUT_BYTES, "{} bytes of answer", message.len());
            message
        }
    }
}

#[test]
fn deep_nesting_is_refused_without_using_the_stack_up() {
    for text in [
        format!("title = {}", "[".repeat(200_000)),
        format!("title = {}{}", "[".repeat(200_000), "]".repeat(200_000)),
        format!("title = {}", "{a=".repeat(200_000)),
        format!("{}a = 1", "a.".repeat(300_000)),
        format!("[{}a]", "a.".repeat(300_000)),
    ] {
        let message = check_parse(&text);
        assert!(message.contains("error[too-deep]: brackets or keys are nested too deeply"), "{message}");
        assert!(message.len() < 4_000, "{message}");
    }
}

#[test]
fn a_huge_file_is_refused_before_it_is_read() {
    let text = check_parse(&"# nothing\n".repeat(200_000));
    assert!(text.starts_with("error[too-large]: 2000000 bytes are too much for a scenario\n"), "{text}");
    assert!(text.ends_with("help: a scenario has at most 1048576 bytes\n"), "{text}");
    let text = check_parse(&"x".repeat(100 << 20));
    assert!(text.starts_with("error[too-large]: 104857600 bytes are too much for a scenario\n"), "{text}");
}

#[test]
fn a_file_with_nothing_in_it_says_how_to_begin() {
    for text in ["", "\n \t\r\n", "\u{feff}"] {
        let message = check_parse(text);
        assert!(message.starts_with("error[empty-file]: the file is empty\n"), "{message}");
        assert!(message.contains("fencepost new NAME"), "{message}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn long_lines_and_garbage_are_told_in_a_few_lines() {
    let far = format!("title = \"t\"\nlocks = [{}\"redsi\"]\n", " ".repeat(900_000));
    assert!(check_parse(&far).contains("test.toml:2:900010"), "{}", check_parse(&far));
    for text in [
        "\u{0}\u{1}=\n".repeat(200_000),
        "é".repeat(500_000),
        format!("title = \"{}\"\nlocks = [\"{}\"]", "x".repeat(400_000), "y".repeat(400_000)),
        format!("{} = 1", "k".repeat(900_000)),
        "[[fault]]\n".repeat(100_000),
        "x = [\n".repeat(100_000),
        String::from_utf8_lossy(&[0x7f, 0x45, 0x4c, 0x46, 0xff, 0xfe, 0x00, 0x0d, 0x0a, 0x3d]).repeat(10_000),
    ] {
        check_parse(&text);
    }
}

pub const WHOLE: &str = include_str!("every_key.toml");

#[test]
fn the_whole_file_is_right() {
    assert_eq!(check_parse(WHOLE), "test/none@3test/plain@3test/cluster@3");
}

/// TOML fragments to splice into a valid file. Each is valid in some places and wrong in others.
const FRAGMENTS: &[&str] = &[
    "\"2s\"",
    "\"-2s\"",
    "\"+9999999h\"",
    "0",
    "-1",
    "99999999999999999999",
    "1.5",
    "nan",
    "true",
    "[]",
    "{}",
    "[[]]",
    "{ min = \"2s\", max = \"1s\" }",
    "{ min = \"-1s\", mean = \"0s\", max = \"1s\" }",
    "\"holder\"",
    "\"c1.1\"",
    "\"é\u{301}\"",
    "2020-01-01",
    "\"\"",
    "\"\\u0000\"",
    "[\"none\", \"none\"]",
    "{ who = \"client\" }",
    "\"500ppm\"",
    "[fault]",
    "[[fault]]",
    "[variant]",
    "#",
    "=",
    "\"",
    "\n",
    "\r\n",
    "\u{feff}",
    "every = \"1ns\"",
    "within = \"claims\"",
    "\"50%\"",
    "\"-0.00001%\"",
    "\"99999999999999999999ppm\"",
    "{ kind = \"sync\", who = \"c1.1\" }",
    "transport = \"stream\"",
];

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, ..ProptestConfig::default() })]

    /// The parser does not panic if lines of a valid file are removed, duplicated, inserted or given another
    /// value.
    #[test]
    fn mutated_files(edits in prop::collection::vec((any::<prop::sample::Index>(), 0..4u8, 0..FRAGMENTS.len()), 1..6)) {
        check_parse(&edited(WHOLE, FRAGMENTS, edits));
    }

    /// The parser does not panic if a valid file is truncated or has any piece removed.
    #[test]
    fn torn_files(from in 0..WHOLE.len(), length in 0..400usize) {
        let to = (from + length).min(WHOLE.len());
        check_parse(&format!("{}{}", &WHOLE[..from], &WHOLE[to..]));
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
