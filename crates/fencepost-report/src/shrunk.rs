//! Formats the result of shrinking a run: a comparison with the original, and a scenario file.

use crate::formatting::{counted, either, list, thousands};
use crate::search::claim_status;
use crate::sentence;
use crate::width::{TEXT, wrapped};
use fencepost_explore::Shrunk;
use fencepost_model::property_name;
use std::fmt::Write;

/// Maximum width of comments in a scenario file.
const COMMENT_WIDTH: usize = 100;

/// Compares the sizes of the run before and after shrinking, for the terminal.
pub fn to_text(shrunk: &Shrunk) -> String {
    let (before, after) = (shrunk.before, shrunk.after);
    let plain = property_name::plain_description(shrunk.signature.property);
    let still = format!("Still breaks {} ({plain}),", shrunk.signature.property);
    let mut text = wrapped("", "  ", &format!("{still} {}", claim_status(&shrunk.signature.standing)), TEXT);
    text.extend(further_facts(shrunk).map(|fact| wrapped("", "  ", &fact, TEXT)));
    text += "\n";
    let mut row = |what: &str, before: String, after: String| {
        let _ = writeln!(text, "{what:<12} {before:>8} {after:>8}");
    };
    row("", "before".to_owned(), "after".to_owned());
    let counts = [
        ("clients", before.clients as u64, after.clients as u64),
        ("servers", before.servers as u64, after.servers as u64),
        ("operations", before.operations as u64, after.operations as u64),
        ("faults", before.faults as u64, after.faults as u64),
        ("events", before.events, after.events),
    ];
    // A very long or interrupted run has no history in which to count operations.
    let known = counts.iter().filter(|(what, before, after)| *what != "operations" || *before.min(after) > 0);
    known.for_each(|(what, before, after)| row(what, thousands(*before), thousands(*after)));
    row("length", before.length.to_string(), after.length.to_string());
    let (successes, tried) = (thousands(shrunk.successes), counted(shrunk.attempts, "attempt"));
    let _ = write!(text, "\n{successes} of {tried} kept the violation; ");
    text + if shrunk.is_smallest {
        "nothing more can be left out\n"
    } else {
        "stopped before it was as small as possible\n"
    }
}

/// Explains how to use a file that [`scenario_file`] has written.
pub const HOW_TO_FIX: &str = "This is a regression test: it fails until the cause is fixed. It has its own copy \
                              of the variant, so change a setting or a gate in this file too.";

/// Returns the shrunk run as a regression test: a scenario file that fails until the cause is fixed.
pub fn scenario_file(shrunk: &Shrunk) -> String {
    format!("{}#\n{}\n{}", description(shrunk), comment(HOW_TO_FIX), shrunk.text)
}

/// Explains how to use the file that [`regression_file`] writes.
pub fn how_to_fix(shrunk: &Shrunk) -> &'static str {
    match shrunk.text_following_origin {
        Some(_) => {
            "This is a regression test: it fails until the cause is fixed in the variant that it follows."
        }
        None => HOW_TO_FIX,
    }
}

/// Like [`scenario_file`], but the file follows the variant that it came from, where it can.
pub fn regression_file(shrunk: &Shrunk) -> String {
    let text = shrunk.text_following_origin.as_ref().unwrap_or(&shrunk.text);
    format!("{}#\n{}\n{text}", description(shrunk), comment(how_to_fix(shrunk)))
}

/// Returns the shrunk run as an example: a scenario file that passes as long as its violations occur.
pub fn example_file(shrunk: &Shrunk) -> String {
    format!("{}\n{}", description(shrunk), shrunk.text_expecting_violations)
}

/// The comment at the top of a scenario file, which describes the violation.
fn description(shrunk: &Shrunk) -> String {
    let signature = &shrunk.signature;
    let plain = property_name::plain_description(signature.property);
    let violation = sentence::violation(signature.property, &shrunk.violation, &shrunk.roster);
    let at = shrunk.violation.at.in_seconds();
    let lead = format!("Shrunk from {}. It breaks {} ({plain}),", shrunk.case, signature.property);
    let lead = format!("{lead} {}.", claim_status(&signature.standing));
    let story = format!("At {at}, {violation}. Why: {}.", sentence::standing(&shrunk.violation.standing));
    [lead, story].into_iter().chain(further_facts(shrunk)).map(|text| comment(&text)).collect()
}

/// Sentences on what else was kept broken, and on the changes that prevent the violation.
fn further_facts(shrunk: &Shrunk) -> impl Iterator<Item = String> {
    let named = |property: &&str| format!("{property} ({})", property_name::plain_description(property));
    let also = (!shrunk.also_broken.is_empty())
        .then(|| format!("It also breaks {}.", list(shrunk.also_broken.iter().map(named))));
    let holds =
        (!shrunk.holds.is_empty()).then(|| format!("This does not happen {}.", either(&shrunk.holds)));
    holds.into_iter().chain(also)
}

/// Wraps text into comment lines of a TOML file.
fn comment(text: &str) -> String {
    wrapped("# ", "# ", text, COMMENT_WIDTH)
}
