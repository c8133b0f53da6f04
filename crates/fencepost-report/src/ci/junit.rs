//! JUnit reports: one suite per scenario, one test case per variant and property. Only names,
//! messages, failures, errors and skips are used, which every reader of the format understands.
//! There are no times, so the same results always give the same document.

use super::finding::CiFinding;
use super::verdict::RunVerdict;
use crate::formatting::counted;
use crate::stored::missing_runs;
use fencepost_scenario::Figure;
use fencepost_sweep::store::{StoredProperty, StoredRow, quoted};
use fencepost_sweep::{ConditionResult, PropertyResult, RowStatus};
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

impl RunVerdict<'_> {
    pub fn junit(&self) -> String {
        let mut report = Report::new("fencepost run");
        for rows in self.rows.chunk_by(|one, next| one.head.scenario == next.head.scenario) {
            let mut suite = TestSuite::new(rows[0].head.scenario.as_str());
            suite.add_test_cases(rows.iter().flat_map(|row| cases(row, self)));
            report.add_test_suite(suite);
        }
        let mut whole = TestSuite::new("the whole run");
        let has_row = |it: &CiFinding| {
            self.rows.iter().any(|row| row.head.scenario == it.scenario && row.head.variant == it.variant)
        };
        for finding in self.findings.iter().filter(|it| !has_row(it)) {
            let mut case = TestCase::new(finding.what.as_str(), failed(finding));
            case.set_classname("run");
            whole.add_test_case(case);
        }
        report.add_test_suites(Some(whole).filter(|it| it.tests > 0));
        xml(&report)
    }
}

/// Writes a report without the total number of skipped tests. The schema of Jenkins' xUnit plugin
/// (`junit-10.xsd`) allows that attribute only on a suite and rejects files that have it elsewhere.
pub fn xml(report: &Report) -> String {
    let mut text = report.to_string().expect("a string can always be written");
    let root = text.find("<testsuites ").and_then(|start| Some(start..start + text[start..].find('>')?));
    let root = root.unwrap_or_default();
    if let Some(at) = text[root.clone()].find(" skipped=\"") {
        let start = root.start + at;
        let value = start + " skipped=\"".len();
        let end = text[value..].find('"').map_or(value, |end| value + end + 1);
        text.replace_range(start..end, "");
    }
    text
}

fn cases(row: &StoredRow, verdict: &RunVerdict<'_>) -> Vec<TestCase> {
    let finding = |what: &str| verdict.findings_of(row).find(|finding| finding.what == what);
    let general = ["run", "search"].into_iter().filter_map(finding);
    let mut cases = Vec::from_iter(general.map(|finding| case(row, &finding.what, failed(finding))));
    if let Some(missing) = missing_runs(std::slice::from_ref(row)) {
        let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
        status.set_type("incomplete").set_message(missing);
        cases.push(case(row, "all runs", status));
    }
    for property in &row.properties {
        let status = match (finding(&property.property), property.opinion) {
            (Some(finding), _) => failed(finding),
            (None, PropertyResult::NotOffered) => skipped("the lock does not offer what it is about"),
            (None, PropertyResult::Deferred) => skipped("a break is expected, and other seeds decide"),
            (None, _) if row.runs == 0 => skipped("not run"),
            (None, _) if row.head.expect.ask && is_broken(row, property) => {
                skipped("it broke, but `--ask` expects nothing")
            }
            (None, _) if row.head.expect.unasked.contains(&property.property) && is_broken(row, property) => {
                skipped("it broke, but the scenario does not require it")
            }
            (None, PropertyResult::Held) if is_broken(row, property) => {
                skipped("only the grid's search broke it")
            }
            (None, PropertyResult::Held) if row.lacks_faults() => skipped("no fault took effect"),
            (None, PropertyResult::Held) if row.search.as_ref().is_some_and(|it| it.unclear.is_some()) => {
                skipped("the search is unclear")
            }
            _ => TestCaseStatus::success(),
        };
        let mut case = case(row, &property.property, status);
        if let Some(text) = expected(row, property) {
            case.set_system_out(text);
        }
        cases.push(case);
    }
    for (sight, opinion) in &row.sights {
        let status = match (finding(sight), opinion) {
            (Some(finding), _) => failed(finding),
            (None, ConditionResult::NotOffered) => skipped("the lock has nothing that this fault could hit"),
            (None, ConditionResult::Deferred) => skipped("not seen yet, and other seeds decide"),
            _ => TestCaseStatus::success(),
        };
        cases.push(case(row, &format!("sometimes {sight}"), status));
    }
    for figure in Figure::all() {
        let is_deferred =
            row.shortfalls.iter().any(|it| it.figure == figure && it.status == RowStatus::Deferred);
        let status = match finding(figure.word()) {
            Some(finding) => failed(finding),
            None if is_deferred => skipped("it falls short so far, and other seeds decide"),
            None if row.head.expect.floors.contains_key(&figure) => TestCaseStatus::success(),
            None => continue,
        };
        cases.push(case(row, figure.word(), status));
    }
    for finding in row.head.unused.iter().filter_map(|unused| finding(&unused.key)) {
        cases.push(case(row, &format!("value of {}", finding.what), failed(finding)));
    }
    cases
}

fn is_broken(row: &StoredRow, property: &StoredProperty) -> bool {
    let mut found = row.search.iter().flat_map(|search| &search.found);
    property.broken > 0 || found.any(|found| found.property == property.property)
}

fn case(row: &StoredRow, name: &str, status: TestCaseStatus) -> TestCase {
    let mut case = TestCase::new(format!("{}: {name}", row.head.variant), status);
    case.set_classname(format!("{}.{}", row.head.scenario, row.head.variant));
    case
}

/// Converts a finding to a JUnit status: a failure if the result is unexpected, and an error if it is unclear
/// or fencepost itself crashed.
fn failed(finding: &CiFinding) -> TestCaseStatus {
    let (kind, word) = match finding.status {
        RowStatus::Unexpected => (NonSuccessKind::Failure, "unexpected"),
        RowStatus::Unclear => (NonSuccessKind::Error, "unclear"),
        _ => (NonSuccessKind::Error, "crashed"),
    };
    let mut status = TestCaseStatus::non_success(kind);
    status.set_type(word).set_message(finding.title.clone());
    let CiFinding { text, next, path, line, .. } = finding;
    let place =
        if path.is_empty() { String::new() } else { format!("\nNext  {next}\nSee   {path}:{line}\n") };
    status.set_description(format!("{text}\n{place}"));
    status
}

fn skipped(why: &str) -> TestCaseStatus {
    let mut status = TestCaseStatus::skipped();
    status.set_message(why);
    status
}

/// Describes an expected violation, to be shown with the passed test.
fn expected(row: &StoredRow, property: &StoredProperty) -> Option<String> {
    if !matches!(property.opinion, PropertyResult::Expected | PropertyResult::Planted) {
        return None;
    }
    let worst = property.gravest()?;
    let violation = &worst.example.violation;
    Some(format!(
        "breaks {}in {} of {}\n{}\n{}\nfencepost replay {}\n",
        if row.head.expect.ask { "" } else { "as expected " },
        property.broken,
        counted(row.runs, "run"),
        violation.sentence,
        violation.excuse,
        quoted(&row.typed(worst.example.seed))
    ))
}
