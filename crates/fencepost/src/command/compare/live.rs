//! The output of `compare` while it runs: its progress, and on a terminal the cells that are final.

use super::CompareArgs;
use crate::command::outcome::SweepResults;
use crate::output::{
    for_stderr, is_stdout_closed, lines_above_progress, print, print_data, print_stderr, terminal_width,
};
use crate::progress::Progress;
use fencepost_job::{JobEvent, Workbench};
use fencepost_report::page::table_so_far;
use fencepost_report::{SweepReport, Verbosity, json, unused};
use fencepost_sweep::{RunEvent, StopFlag};

pub(super) struct LiveOutput<'a> {
    args: &'a CompareArgs,
    stop: &'a StopFlag,
    progress: Progress,
    details: SweepReport,
    results: SweepResults,
}

impl<'a> LiveOutput<'a> {
    pub fn start(args: &'a CompareArgs, bench: Workbench<'a>) -> LiveOutput<'a> {
        LiveOutput {
            args,
            stop: bench.stop,
            progress: Progress::start(true),
            details: SweepReport::new(Verbosity::Verbose).with_titles(bench.selection),
            results: SweepResults::default(),
        }
    }

    pub fn show(&mut self, event: JobEvent<'_>) {
        match event {
            JobEvent::RandomRuns(event) => self.show_random_runs(event),
            JobEvent::Searches { done, of } => self.progress.count("searches", done, of),
            JobEvent::Cells(so_far) if !self.args.is_json() && self.progress.is_visible() => {
                let (table, answer) = so_far();
                let lines = table_so_far(&table, &answer, terminal_width(), lines_above_progress());
                self.progress.show_above(&for_stderr(&lines));
            }
            JobEvent::Cells(_) => {}
            JobEvent::FurtherRuns { done, of } => self.progress.count("trials", done, of),
        }
    }

    fn show_random_runs(&mut self, event: &RunEvent) {
        match event {
            RunEvent::Progress { done, of } => self.progress.count("runs", *done, *of),
            RunEvent::Row(row) => self.results.rows.push((**row).clone()),
            RunEvent::NotRepeated(case) => self.results.not_repeated.push(case.clone()),
            RunEvent::Finished(summary) => return self.results.summary.clone_from(summary),
            _ => {}
        }
        // In JSON, the rows wait for their verdict.
        let waits = matches!(event, RunEvent::Row(_) | RunEvent::NotRepeated(_));
        if self.args.is_json() && !waits {
            json::line(event).iter().for_each(|line| self.progress.suspend(|| print_data(line)));
        } else if !self.args.is_json() && self.args.verbose {
            self.progress.suspend(|| print(&self.details.handle_event(event)));
        }
        if is_stdout_closed() {
            self.stop.raise();
        }
    }

    pub fn finish(self) -> SweepResults {
        self.progress.finish();
        if self.args.verbose {
            let rows = self.results.rows.iter();
            let values = rows.flat_map(|row| row.unused.iter().map(|it| (&*row.path, &*row.variant, it)));
            print_stderr(&unused::notes(values.filter(|(.., it)| !it.matters)));
        }
        self.results
    }
}
