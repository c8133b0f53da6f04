//! Prints the parts of a report. Secrets are hidden, unless the output goes to a terminal.

use super::TestSetup;
use crate::output::print;
use crate::progress::ProgressLine;
use fencepost_inputs::secrets::Secrets;
use fencepost_report::program::{self as report, TryFinding, TryReport};
use std::io::IsTerminal;

impl TestSetup {
    fn unprinted(&self) -> Secrets {
        if std::io::stdout().is_terminal() { Secrets::default() } else { self.secrets.clone() }
    }

    /// A line for the terminal that shows from the start what the test is busy with.
    pub(super) fn progress_line(&self) -> ProgressLine {
        let activities = self.setup.activities.clone();
        ProgressLine::with_status(move || activities.current().words())
    }

    pub(super) fn print_setup(&self, program: &TryReport) {
        print(&report::setup_text(&self.unprinted().hide_in_report(program)));
    }

    pub(super) fn print_finding(&self, finding: &TryFinding) {
        print(&report::finding_text(&self.unprinted().hide_in_finding(finding)));
    }

    /// `shown` is the finding that was printed before.
    pub(super) fn summary(&self, program: &TryReport, shown: Option<&TryFinding>) -> String {
        let secrets = self.unprinted();
        let shown = shown.map(|finding| secrets.hide_in_finding(finding));
        report::summary(&secrets.hide_in_report(program), shown.as_ref(), self.args.verbose)
    }
}
