//! The report of `fencepost try` for the terminal. The first finding is printed at once.

use super::races::{RaceRow, RaceVerdict};
use super::{StoryStep, TryFinding, TryReport};
use crate::paint::{BAD, COMMAND, GOOD, HEAD, MUTED, UNCLEAR, paint};
use crate::width::{TEXT, hanging};

/// The maximum number of steps to print for a run. Longer runs are trimmed so that the first wrong step stays
/// visible.
const LONGEST_STORY: usize = 24;

/// Describes the program under test and its run without faults.
pub fn setup_text(program: &TryReport) -> String {
    let setting = hanging(&program.setting, 0);
    format!("{}\n{}\n", setting, hanging(&program.calm, 0))
}

pub fn finding_text(found: &TryFinding) -> String {
    let mut text = format!("\n{}  {}\n", mark(found), hanging(&found.what, 8));
    text.extend(found.race.iter().map(|race| margin_note("Race", race)));
    text.extend(found.needs.iter().map(|needs| margin_note("Needs", needs)));
    text.push('\n');
    let who = found.story.iter().map(|moment| moment.who.len()).max().unwrap_or(0);
    let wrong = found.story.iter().position(|moment| moment.wrong.is_some());
    let end = wrong.map_or(usize::MAX, |wrong| LONGEST_STORY.max(wrong + 1)).min(found.story.len());
    let shown = &found.story[end.saturating_sub(LONGEST_STORY)..end];
    text.extend(shown.iter().map(|moment| line(moment, who)));
    if shown.len() < found.story.len() {
        text += &format!("    `--html FILE` shows all {} steps.\n", found.story.len());
    }
    if let Some((why, remedy)) = found.why.as_ref().zip(found.remedy.as_ref()) {
        text += &format!("\n{}{}", margin_note("Why", why), margin_note("Cure", remedy));
    }
    if found.race.is_some() && found.is_harm {
        text += &(names(found) + &repeat(found));
    }
    text
}

fn repeat(found: &TryFinding) -> String {
    let is_long = "Repeat  ".len() + found.repeat.chars().count() > TEXT;
    // Put a long command on its own line, so that it is easy to copy.
    let space = if is_long { "\n" } else { "  " };
    format!("{}{space}{}\n", paint(HEAD, "Repeat"), paint(COMMAND, &found.repeat))
}

/// Formats the races of a session, each with its verdict.
fn table(races: &[RaceRow]) -> String {
    let width =
        races.iter().map(|row| row.request.chars().count()).filter(|it| *it < TEXT / 2).max().unwrap_or(0);
    let row = |row: &RaceRow| {
        let colour = match row.verdict {
            RaceVerdict::Broken => BAD,
            RaceVerdict::Unclear | RaceVerdict::NotReached => UNCLEAR,
            RaceVerdict::Ok => GOOD,
            RaceVerdict::Known | RaceVerdict::Apart | RaceVerdict::NoWrites => MUTED,
        };
        let verdict = paint(colour, format!("{:<12}", row.verdict.words()));
        let detail = row.detail.iter().map(|it| format!("{:15}{}\n", "", hanging(it, 15)));
        format!("{verdict} {:width$}  with {}\n", row.request, row.with) + &detail.collect::<String>()
    };
    format!("\n{}", races.iter().map(row).collect::<String>())
}

fn mark(found: &TryFinding) -> String {
    match (found.is_harm, found.is_accepted) {
        (true, _) => paint(BAD, "BROKEN"),
        (false, true) => paint(MUTED, "known "),
        (false, false) => paint(UNCLEAR, "note  "),
    }
}

/// Formats a finding without its story.
fn brief(found: &TryFinding) -> String {
    let Some(needs) = &found.needs else {
        let mark = if found.is_harm { mark(found) } else { paint(MUTED, "seen  ") };
        let after = found.after.first().map(|after| format!(" ({after})")).unwrap_or_default();
        return format!("{mark}  {}\n", hanging(&format!("{}{after}", found.what), 8));
    };
    let remedy = found.remedy.iter().filter(|_| found.is_harm).map(|remedy| margin_note("Cure", remedy));
    let what = format!("\n{}  {}\n", mark(found), hanging(&super::title(found), 8));
    [what, margin_note("Needs", needs)].into_iter().chain(remedy).chain([names(found)]).collect()
}

/// Formats the names with which a try file accepts or forbids a finding.
fn names(found: &TryFinding) -> String {
    let names: Vec<String> = found.names.iter().map(|name| format!("{name:?}")).collect();
    if names.is_empty() { String::new() } else { margin_note("Name", &names.join(", ")) }
}

fn line(moment: &StoryStep, who: usize) -> String {
    let head = format!("{:>9}s  {:who$}  ", moment.at, moment.who);
    let wrong = moment.wrong.as_ref().map(|wrong| format!("   <- {wrong}")).unwrap_or_default();
    let text = hanging(&format!("{}{wrong}", moment.text), head.len());
    if moment.wrong.is_some() { format!("{head}{}\n", paint(BAD, text)) } else { format!("{head}{text}\n") }
}

/// Formats the closing summary of `fencepost try`. `shown` is the finding that was already printed.
///
/// If data was damaged, harmless findings and the list of faults are only included if `is_verbose`.
pub fn summary(program: &TryReport, shown: Option<&TryFinding>, is_verbose: bool) -> String {
    let mut text = String::new();
    let has_all = is_verbose || !program.is_harmed();
    let is_shown =
        |found: &TryFinding| shown.is_some_and(|shown| shown.what == found.what && shown.why == found.why);
    let is_session = !program.races.is_empty();
    text.extend(program.findings.iter().find(|found| is_shown(found) && !is_session).map(names));
    let figures: Vec<String> =
        program.tolerance.iter().chain(&program.advised).map(|it| hanging(it, 0)).collect();
    if !figures.is_empty() {
        text += &format!("\n{}\n", figures.join("\n"));
    }
    let others = program.findings.iter().filter(|found| found.is_harm || found.is_notable || has_all);
    let others: Vec<&TryFinding> =
        others.filter(|found| !is_shown(found) && (!is_session || is_verbose && !found.is_harm)).collect();
    text.extend(others.iter().map(|found| brief(found)));
    text.extend(is_session.then(|| table(&program.races) + if is_verbose { "" } else { "\n" }));
    if !program.masked.is_empty() && is_verbose {
        text += &format!("\n{}", margin_note("Masked", &program.masked.join(", ")));
    }
    if others.iter().any(|found| found.needs.is_some()) || text.is_empty() && !program.is_harmed() {
        text.push('\n');
    }
    for unclear in &program.unclear {
        text += &format!("{}  {}\n", paint(UNCLEAR, "UNCLEAR"), hint(unclear, 9));
    }
    if !program.is_harmed() && program.unclear.is_empty() && !program.tried.is_empty() {
        let other = if program.findings.iter().any(|found| found.is_accepted) { "other " } else { "" };
        let only = format!(
            "None of these faults did {other}damage. That says nothing about faults that were not tried."
        );
        text += &format!("{}  {}\n", paint(GOOD, "ok    "), hanging(&only, 8));
    }
    if !program.tried.is_empty()
        && (has_all || is_session || shown.is_some_and(|shown| shown.needs.is_some()))
    {
        let gap = if text.ends_with("\n\n") { "" } else { "\n" };
        text += &format!("{gap}{}", margin_note("Tried", &program.tried.join(", ")));
    }
    text.extend(super::touched(program).map(|(label, note)| margin_note(label, &note)));
    if let Some(untried) = &program.untried {
        text += &margin_note("Missing", untried);
    }
    if let Some(worst) =
        shown.or_else(|| program.findings.first()).filter(|worst| worst.is_harm && !is_session)
    {
        text += &repeat(worst);
        if let Some(cure) = worst.cure.filter(|_| worst.remedy.is_none()) {
            let command = paint(COMMAND, format!("fencepost explain {cure}"));
            text += &format!("{}    {command}\n", paint(HEAD, "Cure"));
        }
    }
    text
}

/// Formats a summary line: a label such as `Cure` in the left margin, followed by wrapped text.
pub fn margin_note(word: &str, note: &str) -> String {
    format!("{}{}\n", paint(HEAD, format!("{word:<8}")), hanging(note, 8))
}

/// Wraps text to the terminal width without breaking commands in backticks. A command that is too long gets
/// its own line, without the backticks, so that it can be copied.
pub fn hint(text: &str, indent: usize) -> String {
    const UNBROKEN: &str = "\u{a0}";
    let mut paragraphs = vec![String::new()];
    for (index, part) in text.split('`').enumerate() {
        let last = paragraphs.last_mut().expect("the list starts with an empty paragraph");
        if index % 2 == 0 {
            *last += part;
        } else if indent + part.chars().count() + 2 <= TEXT {
            *last += &format!("`{}`", part.replace(' ', UNBROKEN));
        } else {
            paragraphs.extend([part.to_owned(), String::new()]);
        }
    }
    let is_text = |text: &&String| text.contains(char::is_alphanumeric);
    let lines = paragraphs.iter().enumerate().filter(|(_, text)| is_text(text)).map(|(index, text)| {
        let space = if index == 0 { 0 } else { indent };
        let wrapped = || " ".repeat(space) + &hanging(text.trim(), indent).replace(UNBROKEN, " ");
        if index % 2 == 0 { wrapped() } else { text.clone() }
    });
    lines.collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn broken() -> TryFinding {
        let moment = |at: &str, who: &str, text: &str, wrong| StoryStep {
            at: at.to_owned(),
            who: who.to_owned(),
            text: text.to_owned(),
            wrong,
        };
        TryFinding {
            is_harm: true,
            is_notable: false,
            what: "stock is 1 instead of 2: an update was lost".to_owned(),
            after: vec!["a pause of 31 s, at 2 places".to_owned()],
            repeat: "fencepost try --pause w1:5:31s -- ./worker".to_owned(),
            story: vec![
                moment("0.501", "w1", "is paused for 31 s, just before w1 sends: SET stock 1", None),
                moment(
                    "31.501",
                    "redis",
                    "is told",
                    Some("overwrites what another copy wrote meanwhile".to_owned()),
                ),
            ],
            picture: String::new(),
            cure: Some("fencing"),
            ..TryFinding::default()
        }
    }

    #[test]
    fn a_finding_is_told_once_and_fits_the_terminal() {
        let found_first = broken();
        let program =
            TryReport { findings: vec![found_first.clone()], is_complete: true, ..TryReport::default() };
        let text = finding_text(&found_first) + &summary(&program, Some(&found_first), false);
        let text = anstream::adapter::strip_str(&text).to_string();
        assert_eq!(text.matches("an update was lost").count(), 1, "{text}");
        assert!(text.contains("Cure    fencepost explain fencing"), "{text}");
        assert!(text.lines().all(|line| line.chars().count() <= TEXT), "{text}");
    }

    #[test]
    fn a_long_command_can_be_copied() {
        let command = format!("fencepost try -- /opt/{}/worker --now", "long/".repeat(20));
        let text = hint(&format!("it is a script; type `{command}`."), 8);
        assert_eq!(text, format!("it is a script; type\n{command}"));
        let text = hint(&format!("{} `fencepost new try` writes one", "word ".repeat(13)), 0);
        assert!(text.lines().any(|line| line.contains("`fencepost new try`")), "{text}");
        let program = TryReport {
            findings: vec![TryFinding { repeat: command.clone(), ..broken() }],
            ..TryReport::default()
        };
        assert!(summary(&program, None, false).contains(&format!("\n{}\n", paint(COMMAND, &command))));
    }

    #[test]
    fn a_clean_result_does_not_claim_safety() {
        let text =
            summary(&TryReport { tried: vec!["1 pause".to_owned()], ..TryReport::default() }, None, false);
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(text.contains("says nothing about faults that were not tried"), "{text}");
        let unclear = TryReport { unclear: vec!["w1 speaks TLS".to_owned()], ..TryReport::default() };
        assert!(!summary(&unclear, None, false).contains("None of these faults"));
    }
}
