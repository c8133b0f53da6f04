//! Describes every result that is not as the scenario expects.

use crate::figures;
use crate::formatting::counted;
use crate::paint::{BAD, UNCLEAR, paint};
use crate::sentence;
use crate::width::{TEXT, wrapped};
use fencepost_model::property_name;
use fencepost_sweep::{
    ConditionResult, NotRepeated, PropertyResult, PropertyTally, Row, RowStatus, StandingKind, StandingTally,
};

/// Returns a paragraph for each unexpected result and each run that was not deterministic. Empty if there are
/// none.
pub(super) fn unexpected(rows: &[Row], not_repeated: &[NotRepeated]) -> String {
    let mut text: String = rows.iter().map(of_row).collect();
    for case in not_repeated {
        let again = case.again.map_or("none".to_owned(), |digest| format!("{digest:016x}"));
        let mark = paint(BAD, "NOT REPEATED");
        text += &format!("\n{mark} {}: digest {:016x}, then {again}\n", case.case, case.first);
        text += "  The run depends on something outside its plan: a clock, a random number\n";
        text += "  generator or an unordered map.\n";
    }
    text
}

fn of_row(row: &Row) -> String {
    let mut text = String::new();
    if let Some(crash) = &row.tally.first_crash {
        let mark = paint(BAD, "CRASHED");
        text += &format!("\n{mark} {}: a bug in fencepost\n  {}\n", row.case(crash.seed), crash.message);
    }
    for (property, opinion) in row.properties() {
        text += &of_property(row, property, opinion);
    }
    let unseen = row.sights.iter().filter(|(_, opinion)| *opinion == ConditionResult::NeverSeen);
    let unseen: Vec<&str> = unseen.map(|(sight, _)| sight.as_str()).collect();
    if !unseen.is_empty() {
        let (mark, words) = (paint(UNCLEAR, "UNCLEAR"), unseen.join(", "));
        text += &format!("\n{mark} {}/{}: this never happened: {words}\n", row.scenario, row.variant);
    }
    for shortfall in row.shortfalls.iter().filter(|it| it.status > RowStatus::Deferred) {
        let (mark, help) = match shortfall.floor {
            Some(_) => (paint(BAD, "UNEXPECTED"), figures::to_accept(&row.called)),
            None => (paint(UNCLEAR, "UNCLEAR"), figures::TO_ALLOW_NO_JOB.to_owned()),
        };
        text += &format!("\n{mark} {}: {}\n", row.case(shortfall.seed), shortfall.sentence);
        text += &wrapped("  ", "  ", &help, TEXT);
    }
    for unused in row.unused.iter().filter(|unused| unused.matters) {
        let mark = paint(UNCLEAR, "UNCLEAR");
        text += &format!("\n{mark} {}/{}: {}:{}\n", row.scenario, row.variant, row.path, unused.line);
        text += &wrapped("  ", "  ", &unused.to_string(), TEXT);
    }
    text
}

fn of_property(row: &Row, property: &PropertyTally, opinion: PropertyResult) -> String {
    let (name, plain) = (property.property, property_name::plain_description(property.property));
    match opinion {
        PropertyResult::Broke | PropertyResult::BrokeInsideClaims => {
            let Some(worst) = worst(&property.standings) else { return String::new() };
            let (case, violation) = (row.case(worst.example.seed), &worst.example.violation);
            let text = sentence::violation(name, violation, &worst.example.roster);
            let mark = paint(BAD, "UNEXPECTED");
            format!("\n{mark} {case}: {name} ({plain})\n")
                + &wrapped("  ", "  ", &text, TEXT)
                + &wrapped("  ", "  ", &format!("Why: {}", sentence::standing(&violation.standing)), TEXT)
        }
        PropertyResult::NeverBroke => {
            let (mark, runs) = (paint(BAD, "NEVER BROKE"), counted(row.tally.runs, "run"));
            format!("\n{mark} {}/{}: {name} ({plain})\n", row.scenario, row.variant)
                + &format!("  The scenario expects this violation, but {runs} did not show it.\n")
                + &wrapped("  ", "  ", &crate::ci::to_accept_mend(&row.called), TEXT)
        }
        PropertyResult::CheckerPanicked => {
            let Some((seed, message)) = &property.first_panic else { return String::new() };
            let (mark, case) = (paint(BAD, "CRASHED"), row.case(*seed));
            format!("\n{mark} {case}: a bug in fencepost's check of {name}\n  {message}\n")
        }
        PropertyResult::Unclear => {
            let Some((seed, why)) = &property.first_unclear else { return String::new() };
            // Properties that are unclear for one reason share a paragraph.
            let alike = row
                .properties()
                .filter(|(it, result)| *result == opinion && it.first_unclear == property.first_unclear);
            let names: Vec<&str> = alike.map(|(it, _)| it.property).collect();
            if names[0] != name {
                return String::new();
            }
            let (mark, case) = (paint(UNCLEAR, "UNCLEAR"), row.case(*seed));
            format!("\n{mark} {case}: {}\n", names.join(", "))
                + &wrapped("  ", "  ", &sentence::why(why), TEXT)
        }
        _ => String::new(),
    }
}

/// The violations to show first: those that the lock promises to prevent, if there are any.
fn worst(standings: &[StandingTally]) -> Option<&StandingTally> {
    standings.iter().min_by_key(|one| (one.standing != StandingKind::Inside, one.example.seed))
}
