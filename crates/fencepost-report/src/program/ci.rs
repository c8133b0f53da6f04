//! Reports of `fencepost try` for continuous integration: JUnit and GitHub annotations.

use super::races::RaceVerdict;
use super::{StoryStep, TryFinding, TryReport};
use crate::ci::annotation_at;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

/// Returns one failed test case for each kind of damage, and one error for each obstacle to a clear
/// verdict. Without either there is a single passed test.
pub fn junit(program: &TryReport) -> String {
    let mut suite = TestSuite::new(program.command.as_str());
    let mut add = |name: &str, status| {
        let mut case = TestCase::new(name, status);
        case.set_classname("fencepost.try");
        suite.add_test_case(case);
    };
    for found in program.findings.iter().filter(|found| found.is_harm) {
        let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
        status.set_message(found.what.as_str()).set_description(story_text(&found.story) + &repeat(found));
        add(&super::title(found), status);
    }
    for unclear in &program.unclear {
        let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
        status.set_message(unclear.as_str());
        add("everything is under control", status);
    }
    for row in program.races.iter().filter(|row| row.verdict == RaceVerdict::Ok) {
        add(&row.name, TestCaseStatus::success());
    }
    if !program.is_harmed() && program.unclear.is_empty() {
        add("no fault does damage", TestCaseStatus::success());
    }
    let mut report = Report::new("fencepost try");
    report.add_test_suite(suite);
    crate::ci::xml(&report)
}

/// Returns one annotation for each kind of damage and each obstacle to a clear verdict. They point
/// at the first line of `file`, if there is one.
pub fn annotations(program: &TryReport, file: Option<&str>) -> String {
    let harm = program.findings.iter().filter(|found| found.is_harm);
    let harm = harm.map(|found| {
        annotation_at("error", file, 1, &super::title(found), &story_text(&found.story), &repeat(found))
    });
    let unclear = program
        .unclear
        .iter()
        .map(|it| annotation_at("warning", file, 1, "fencepost try is unclear", it, ""));
    harm.chain(unclear).collect()
}

fn repeat(found: &TryFinding) -> String {
    format!("Repeat: {}", found.repeat)
}

fn story_text(story: &[StoryStep]) -> String {
    let mut text = String::new();
    for moment in story {
        let wrong = moment.wrong.as_ref().map(|wrong| format!(" <- {wrong}")).unwrap_or_default();
        text += &format!("{}s {}: {}{wrong}\n", moment.at, moment.who, moment.text);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damage_fails_and_what_is_unclear_is_an_error() {
        let harm =
            TryFinding { is_harm: true, what: "an update was lost".to_owned(), ..TryFinding::default() };
        let note = TryFinding { what: "two believed".to_owned(), ..TryFinding::default() };
        let broken = TryReport { findings: vec![harm, note], ..TryReport::default() };
        assert!(junit(&broken).contains(r#"failures="1""#) && !junit(&broken).contains("two believed"));
        assert!(annotations(&broken, Some("try.toml")).starts_with("::error file=try.toml,line=1,"));
        let unclear = TryReport { unclear: vec!["it speaks TLS".to_owned()], ..TryReport::default() };
        assert!(junit(&unclear).contains(r#"errors="1""#));
        let clean = junit(&TryReport::default());
        assert!(clean.contains("no fault does damage") && clean.contains(r#"failures="0""#), "{clean}");
    }
}
