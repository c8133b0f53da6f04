//! Tests of scenario files: reading, messages and drawn plans.

mod edited;
mod external_locks;
mod listed_mistakes;
mod manual;
mod mistakes;
mod never_panics;
mod plans;
mod presets;
mod reading;
mod shipped;
mod vocabulary;
mod within;
mod written;

use fencepost_scenario::{Scenario, Vocabulary, parse};
use vocabulary::vocabulary;

/// Reads a scenario that must be valid.
fn scenario(text: &str) -> Scenario {
    parse("test", "test.toml", text, &vocabulary()).unwrap_or_else(|mistakes| panic!("{mistakes}"))
}

/// Returns the messages for a scenario that must be invalid.
fn error_text(text: &str) -> String {
    error_text_with(text, &vocabulary())
}

fn error_text_with(text: &str, vocabulary: &Vocabulary) -> String {
    match parse("test", "test.toml", text, vocabulary) {
        Ok(_) => panic!("this was accepted:\n{text}"),
        Err(mistakes) => mistakes.render(false),
    }
}
