//! The search that follows a lock in Redis or in the program's output, and starts everything anew for each run.

use super::advised::{self, SeenLock};
use super::args::TryFormat;
use super::{TestSetup, example};
use crate::output::{print, print_stderr};
use crate::progress::ProgressLine;
use crate::stopwatch::Stopwatch;
use fencepost_check::measure::ContentionMetrics;
use fencepost_explore::{Catalogue, Exit, Refused, StopFlag};
use fencepost_model::Span;
use fencepost_report::program::{self as report, TryFinding, TryReport};
use fencepost_try::contention;
use fencepost_try::fault::PlacedFault;
use fencepost_try::lock_search::obstacle::{Obstacle, obstacle};
use fencepost_try::lock_search::report::Results;
use fencepost_try::lock_search::search::{FaultFreeRun, FaultRun};
use fencepost_try::lock_search::tolerance::FaultTolerance;
use std::time::Duration;

pub(super) struct TryCommand<'a> {
    catalogue: &'a Catalogue,
    test: &'a TestSetup,
    calm: &'a FaultFreeRun,
    pub stop: &'a StopFlag,
    pub watch: Stopwatch,
    pub line: ProgressLine,
    /// The first finding, which was printed in full while the search was still running.
    shown: Option<TryFinding>,
    /// Contention metrics summed over all runs with faults. Collected only on request.
    contention: ContentionMetrics,
}

impl<'a> TryCommand<'a> {
    /// Tests the program, or returns the reason why it cannot be tested.
    pub fn run(
        catalogue: &'a Catalogue,
        test: &'a TestSetup,
        stop: &'a StopFlag,
    ) -> Result<Result<Exit, Obstacle>, Refused> {
        let (watch, line) = (Stopwatch::start(), ProgressLine::new());
        line.show("running without faults");
        let calm = test.search.baseline();
        line.end();
        if stop.is_raised() {
            return Ok(Ok(Exit::Stopped));
        }
        let calm = calm.map_err(|error| test.explain_io_error(&error))?;

        let program = test.args.program.first().map_or("fencepost", String::as_str);
        if let Some(obstacle) = obstacle(&calm, program) {
            return Ok(Err(obstacle));
        }
        let (calm, contention) = (&calm, ContentionMetrics::default());
        let mut command = TryCommand { catalogue, test, calm, stop, watch, line, shown: None, contention };
        match test.args.planned() {
            Some(faults) if !faults.is_empty() => command.run_once(&faults),
            _ if calm.judged.is_harmed() => command.show_broken_without_fault(),
            Some(_) => command.run_once(&[]),
            None => command.search(),
        }
        .map(Ok)
    }

    fn results(&self) -> Results<'a> {
        let test = self.test;
        let mut results = Results::new(test.command_line(), test.options(), test.store_name(), self.calm);
        results.use_case = test.use_case;
        results.is_checked = test.args.options.after.is_some();
        results
    }

    fn measure(&mut self, run: &FaultRun) {
        if self.test.args.monitoring.is_wanted() && !run.faults.is_empty() {
            self.contention.merge(&contention::measure(&run.outcome, &run.judged.history, &self.calm.locks));
        }
    }

    fn is_for_people(&self) -> bool {
        self.test.args.format != TryFormat::Json
    }

    /// Runs once with these faults, and prints every step of the run.
    fn run_once(&mut self, faults: &[PlacedFault]) -> Result<Exit, Refused> {
        let search = &self.test.search;
        let attempt =
            if faults.is_empty() { Ok(self.calm.clone().into()) } else { search.attempt(self.calm, faults) };
        if self.stop.is_raised() {
            return Ok(Exit::Stopped);
        }
        let attempt = attempt.map_err(|error| self.test.explain_io_error(&error))?;
        if !attempt.was_injected() {
            let place =
                faults.iter().map(|planned| planned.place.to_string()).collect::<Vec<_>>().join(" and ");
            let message = format!("the program did not get to {place} in this run, so nothing was tried");
            let help = "run `fencepost try` without a fault: its stories name places".to_owned();
            return Err(Refused::Bad { message, help });
        }
        let mut results = self.results();
        self.measure(&attempt);
        let story = results.to_report(&attempt);
        results.add(attempt);
        let result = results.program(None, true);
        let shown = result.findings.first().unwrap_or(&story);
        if self.is_for_people() {
            self.test.print_finding(shown);
        }
        let tolerance = self.tolerance(&mut results)?;
        let program = results.program(tolerance, true);
        if self.is_for_people() {
            print(&self.test.summary(&program, Some(shown)));
        }
        self.write(&program)
    }

    /// Reports a program that does damage without any fault. Injecting faults would only hide the cause.
    fn show_broken_without_fault(&self) -> Result<Exit, Refused> {
        let program = self.results().program(None, true);
        if self.is_for_people() {
            let shown = program.findings.first();
            self.test.print_setup(&program);
            shown.iter().for_each(|found| self.test.print_finding(found));
            let why = "No fault was needed for this, so none was tried. If the data were wrong before the run, reset \
                       them with `--before COMMAND`.";
            print(&format!("\n{}", report::margin_note("Why", why)));
            print(&self.test.summary(&program, shown));
        }
        self.write(&program)
    }

    /// Tries one fault after another until the time is up.
    fn search(&mut self) -> Result<Exit, Refused> {
        let search = &self.test.search;
        let mut plan = search.plan(self.calm);
        if let Some(partition) = self.test.partition {
            // Assign faults to machines by their description rather than by their index in the list, because
            // each machine may compute a slightly different list.
            plan.retain(|planned| partition.contains(&format!("{planned:?}")));
        }
        let mut results = self.results();
        let (is_for_people, is_example) = (self.is_for_people(), self.test.is_short_example());
        if is_for_people && is_example {
            print(example::INTRODUCTION);
        } else if is_for_people {
            self.test.print_setup(&results.program(None, true));
        }
        if search.real_time {
            let seconds = self.time_of_a_try().as_secs() + 1;
            print_stderr(&format!("In real time, a try takes up to {seconds} s.\n"));
        }
        let plan: Vec<_> = plan.into_iter().map(|planned| vec![planned]).collect();
        let (mut done, pairs) = self.try_all(&plan, &mut results)?;
        let mut planned = plan.len();
        if done == planned && !results.is_harmed() {
            done += self.try_all(&pairs, &mut results)?.0;
            planned += pairs.len();
        }
        let each = self.watch.elapsed().as_nanos() as u64 / (done as u64 + 1);
        if done == 0 && !plan.is_empty() {
            self.line.end();
            print_stderr("no fault was tried: the search ended before that\n");
            return Ok(if self.stop.is_raised() { Exit::Stopped } else { Exit::Unclear });
        }
        let tolerance = self.tolerance(&mut results)?;
        let mut program = results.program(tolerance, done == planned);
        if !program.is_complete && !is_example {
            let rest = Span(each).saturating_mul((planned - done) as u64);
            program.unclear.push(report::unfinished(done, planned, program.is_harmed(), Some(rest)));
        }
        if is_for_people && is_example && program.is_harmed() {
            let cure = example::try_cure(self)?;
            print(&example::summary(&program, cure));
        } else if is_for_people {
            print(&self.test.summary(&program, self.shown.as_ref()));
            print_stderr(&format!("{}\n", self.watch));
        }
        self.write(&program)
    }

    /// The estimated wall time of one run of the program. Zero in virtual time, where it is negligible.
    fn time_of_a_try(&self) -> Duration {
        let search = &self.test.search;
        Duration::from_nanos(if search.real_time { search.estimated_run_time(self.calm).0 } else { 0 })
    }

    /// Runs the program once for each fault list in `plan`, until the time is up. Returns the number of runs
    /// whose faults took effect and, with `--pairs`, the pairs of faults to try next.
    fn try_all(
        &mut self,
        plan: &[Vec<PlacedFault>],
        results: &mut Results<'_>,
    ) -> Result<(usize, Vec<Vec<PlacedFault>>), Refused> {
        let (test, calm, search_stop) = (self.test, self.calm, StopFlag::new());
        let (mut done, mut harmed, mut pairs) = (0, 0, Vec::new());
        // The built-in example stops at its first finding, unless metrics were requested. Stopping early
        // would make the metrics depend on which parallel runs happened to be under way.
        let ends_at_finding = test.is_short_example() && !test.args.monitoring.is_wanted();
        let tried = test.search.try_all(calm, plan, &search_stop, &mut |attempt: FaultRun| {
            if attempt.was_injected() {
                done += 1;
                self.measure(&attempt);
                harmed += usize::from(attempt.judged.is_harmed());
                if test.args.options.pairs && attempt.faults.len() == 1 {
                    pairs.extend(test.search.second_faults(calm, &attempt).into_iter().enumerate());
                }
                if let Some(found) = results.add(attempt).filter(|_| self.shown.is_none()) {
                    self.line.end();
                    if self.is_for_people() {
                        self.test.print_finding(&found);
                    }
                    self.shown = Some(found);
                }
            }
            let left = test.budget.saturating_sub(self.watch.elapsed());
            let (all, seconds) = (plan.len(), left.as_secs());
            self.line.show(&format!("{done} of {all} faults tried, {harmed} did damage, {seconds} s left"));
            if left <= self.time_of_a_try() || ends_at_finding && self.shown.is_some() {
                search_stop.raise();
            }
        });
        tried.map_err(|error| test.explain_io_error(&error))?;
        // Interleave the fault pairs: try each first fault with its most promising second fault, then each
        // with its next best, and so on.
        pairs.sort_by_key(|(rank, _)| *rank);
        Ok((done, pairs.into_iter().map(|(_, pair)| pair).collect()))
    }

    /// Finds the longest harmless duration of a fault that did damage, and what `fencepost advise` predicts
    /// for it.
    fn tolerance(&self, results: &mut Results<'_>) -> Result<Option<FaultTolerance>, Refused> {
        let search = &self.test.search;
        if search.real_time {
            return Ok(None);
        }
        self.line.show("looking for the longest fault of this kind that does no harm");
        // Allow at least three runs even if the time limit has passed. That is usually enough for a rough
        // estimate of the longest harmless fault.
        let longest = self.test.budget + self.test.budget / 4;
        let should_continue =
            |tried: usize| !search.setup.stop.is_raised() && (tried < 3 || self.watch.elapsed() < longest);
        let found = search.tolerance(self.calm, &results.harmful, &should_continue);
        let found = found.map_err(|error| self.test.explain_io_error(&error))?;
        let preset = self.test.args.options.preset.as_deref();
        results.advised = found
            .and_then(|found| advised::limit(self.catalogue, SeenLock::of(self.calm)?, preset, found.kind));
        self.line.end();
        Ok(found)
    }

    /// Writes the requested files and returns the exit code.
    fn write(&self, program: &TryReport) -> Result<Exit, Refused> {
        let (exit, monitoring) = (super::write(self.test, program, self.stop)?, &self.test.args.monitoring);
        if monitoring.is_wanted() {
            let command = self.test.secrets.hide(&program.command);
            monitoring.write(&contention::monitored(&command, self.calm, &self.contention))?;
        }
        Ok(exit)
    }
}
