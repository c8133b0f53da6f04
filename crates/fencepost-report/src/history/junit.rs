//! The verdicts on a history as JUnit: one suite, with a test case for each property.

use super::{Checked, events, story};
use fencepost_history::HistoryVerdict;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

pub fn document(checked: &Checked) -> String {
    let mut suite = TestSuite::new(checked.files.join(", "));
    let notes = checked.reading_notes();
    if !notes.is_empty() {
        suite.set_system_out(notes.join("\n"));
    }
    for row in &checked.report.rows {
        let why = story::why(checked, row);
        let (mut status, message) = match row.opinion {
            HistoryVerdict::Holds => (TestCaseStatus::success(), why),
            HistoryVerdict::Violated(_) => (TestCaseStatus::non_success(NonSuccessKind::Failure), why),
            HistoryVerdict::Unclear(_) => {
                (TestCaseStatus::non_success(NonSuccessKind::Error), format!("unclear: {why}"))
            }
            HistoryVerdict::NotOffered => (TestCaseStatus::skipped(), "not offered".to_owned()),
        };
        // Set the message for every status: `quick_junit` ignores it if the test passed.
        status.set_message(message);
        if let Some(example) = row.opinion.example() {
            status.set_description(events::list(checked, example));
        }
        let mut case = TestCase::new(row.property, status);
        case.set_classname(checked.rules.model.to_string());
        suite.add_test_case(case);
    }
    crate::ci::xml(Report::new("fencepost check").add_test_suite(suite))
}
