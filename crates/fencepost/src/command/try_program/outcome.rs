//! The search that judges a program by its outcome.

use super::args::TryFormat;
use super::consent::Halt;
use super::preset_limit::{self, SeenLock};
use super::test_setup::shell;
use super::{TestSetup, example, metrics, request};
use crate::output::{print, print_stderr};
use crate::output_file::save_and_say;
use crate::output_kind::OutputKind;
use crate::progress::ProgressLine;
use crate::stopwatch::Stopwatch;
use fencepost_model::Span;
use fencepost_report::program::facts::{Role, Setting};
use fencepost_report::program::obstacles::Obstacle;
use fencepost_report::program::{self as report, TryFinding, TryReport};
use fencepost_sweep::{Catalogue, Exit, Refused, StopFlag};
use fencepost_try::history::roles::Hints;
use fencepost_try::search::policy::Policy;
use fencepost_try::search::result::Findings;
use fencepost_try::search::{SearchHooks, TryOptions, Unjudgeable};
use fencepost_try::testbed::{Certificates, Subject, Work};
use fencepost_try::words::shorten;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// Prints the results while the search runs.
struct Printer<'a> {
    test: &'a TestSetup,
    setting: Setting,
    watch: &'a Stopwatch,
    line: ProgressLine,
    /// The time at which the program had been learned; `None` until then.
    learned_at: Option<Duration>,
    /// The first finding, which was printed in full while the search was still running.
    shown: Option<TryFinding>,
}

/// Searches, prints the result and writes the files. Returns the reason if the outcome cannot be judged.
pub(super) fn search(
    catalogue: &Catalogue,
    test: &TestSetup,
    stop: &StopFlag,
) -> Result<Result<Exit, Unjudgeable>, Halt> {
    let (search, watch) = (prepare(test)?, Stopwatch::start());
    let setting = setting(test, &search.subject.work);
    let mut printer =
        Printer { test, setting, watch: &watch, line: test.progress_line(), learned_at: None, shown: None };
    let (budget, partition) = (test.budget, test.partition);
    // The built-in example ends at its first finding.
    let (is_example, has_finding) = (test.is_short_example(), StopFlag::new());
    let result = search.run(&mut SearchHooks {
        is_over: &|| watch.elapsed() > budget || has_finding.is_raised(),
        is_own: &|name| partition.is_none_or(|partition| partition.contains(name)),
        on_progress: &mut |findings| {
            printer.progress(findings);
            if is_example && findings.has_leading_finding() {
                has_finding.raise();
            }
        },
    });
    printer.line.end();
    let findings = match result {
        Ok(Ok(findings)) => findings,
        _ if stop.is_raised() => return Ok(Ok(Exit::Stopped)),
        Ok(Err(obstacle)) => return Ok(Err(obstacle)),
        Err(error) => return Err(test.halt(&error)),
    };
    let summary = findings.summary();
    let mut program = summary.report(&printer.setting);
    program.unclear.retain(|_| !has_finding.is_raised());
    if let Some((safe, harmful)) = summary.margin {
        let preset = test.args.options.preset.as_deref();
        let limit = SeenLock::in_references(&findings.references)
            .and_then(|it| preset_limit::limit(catalogue, it, preset));
        program.advised = limit.map(|limit| limit.compared(safe, harmful));
    }
    if test.args.format != TryFormat::Json {
        if printer.shown.is_none() {
            let first = program.findings.first().filter(|found| found.is_harm || summary.replayed.is_some());
            printer.shown = first.cloned().or_else(|| summary.harmless_replay());
            printer.shown.iter().for_each(|found| test.print_finding(found));
        }
        if has_finding.is_raised() {
            print(&example::summary(&program, example::try_cure(stop)?));
        } else {
            print(&test.summary(&program, printer.shown.as_ref()));
            print_stderr(&format!("{watch}\n"));
        }
    }
    if let Some(each) = printer.setting.time_per_run.filter(|_| test.args.verbose) {
        let seconds = Duration::from_nanos(each.0).as_secs_f64() * program.runs as f64;
        print_stderr(&format!("{} runs in {seconds:.3} s after the start\n", program.runs));
    }
    if let Some(path) = &test.args.log {
        let log = test.secrets.hide_in_json(&findings.log(test.args.verbose));
        save_and_say("Wrote  ", OutputKind::TryLog, path, &log)?;
    }
    if !stop.is_raised() {
        metrics::write(test, &search, findings.runs())?;
    }
    Ok(Ok(super::write(test, &program, stop)?))
}

/// Reports a program whose outcome cannot be judged.
pub(super) fn explain(test: &TestSetup, reason: &Unjudgeable, stop: &StopFlag) -> Result<Exit, Refused> {
    let (message, help) = reason.obstacle.explain(reason.trouble.as_ref());
    if stop.is_raised() {
        return Ok(Exit::Stopped);
    }
    if !reason.has_begun {
        return Err(Refused::Bad { message, help });
    }
    let program = TryReport {
        command: test.command_line(),
        unclear: vec![format!("{message}; {help}")],
        ..TryReport::default()
    };
    if test.args.format != TryFormat::Json {
        print(test.summary(&program, None).trim_start());
    }
    if test.args.log.is_some() {
        print_stderr(&report::margin_note("Note", "No log is written, because no run was judged."));
    }
    super::write(test, &program, stop)
}

/// Explains that the time ended before the first runs did.
pub(super) fn out_of_time(test: &TestSetup) -> Unjudgeable {
    Obstacle::OutOfTime(Span(test.budget.as_nanos() as u64)).into()
}

pub(crate) fn prepare(test: &TestSetup) -> Result<TryOptions, Refused> {
    let (args, setup) = (&test.args, test.setup.clone());
    let options = &args.options;
    let stubs = options
        .stub
        .iter()
        .map(|text| text.parse().map_err(|why| Refused::bad(format!("`{text}` is not a valid stub"), why)));
    if options.mock.is_some() && !options.stub.is_empty() {
        return Err(Refused::bad(
            "`--mock` answers all calls, so `--stub` would have no effect",
            "leave one of them out",
        ));
    }
    let subject = Subject {
        work: match test.session {
            Some(_) => vec![Work::Session; setup.copies.len()],
            None => request::work(options, setup.copies.len())?,
        },
        prelude: None,
        keeps_set_up: Arc::default(),
        key_names: Default::default(),
        stubs: stubs.collect::<Result<_, _>>()?,
        mock: options.mock.as_deref().map(shell),
        certificates: Certificates::new().map_err(|error| test.explain_io_error(&error))?,
        offers_tls: Arc::default(),
        logins: Default::default(),
        is_cold: options.cold || !options.store.is_empty(),
        setup,
    };
    Ok(TryOptions {
        subject: Arc::new(subject),
        hints: Hints { roles: roles(&options.role)?, ..test.hints() },
        policy: Policy {
            accepted: options.accept.clone(),
            forbidden: options.forbid.clone(),
            floor: options.floor,
        },
        kinds: test.kinds.clone(),
        jobs: test.jobs,
        depth: test.depth(),
        replay: test.replay(),
        grace: options.grace,
        deeds: Vec::new(),
        is_brief: false,
        confirmed: Default::default(),
        keeps_runs: args.log.is_some() && args.verbose || args.monitoring.is_wanted(),
    })
}

/// Reads the values of `--role`.
fn roles(texts: &[String]) -> Result<BTreeMap<String, Role>, Refused> {
    let role = |text: &String| {
        let help = "a role looks like `request_log=noise`, or `orders.note=noise` for a column";
        let (name, word) =
            text.rsplit_once('=').ok_or_else(|| Refused::bad(format!("`{text}` names no role"), help))?;
        let unknown = || Refused::not_among(["role", "roles"], word.trim(), Role::ALL.iter().map(|it| it.1));
        Ok((name.trim().to_owned(), Role::of(word.trim()).ok_or_else(unknown)?))
    };
    texts.iter().map(role).collect()
}

pub(super) fn setting(test: &TestSetup, work: &[Work]) -> Setting {
    Setting {
        command: test.command_line(),
        options: test.options(),
        work: describe_work(work),
        partition: test.partition,
        use_case: test.use_case,
        time_per_run: None,
    }
}

/// Says what the copies are given to do.
fn describe_work(work: &[Work]) -> String {
    let describe = |work: &Work| match work {
        Work::Run | Work::Session => None,
        Work::Request { request, .. } => Some(shorten(&format!("{} {}", request.method, request.target), 60)),
        Work::Send(_) => Some("a request from your command".to_owned()),
    };
    let mut requests: Vec<String> = work.iter().filter_map(describe).collect();
    requests.dedup();
    if requests.is_empty() { String::new() } else { format!(" that get {}", requests.join(" and ")) }
}

impl Printer<'_> {
    fn progress(&mut self, findings: &Findings) {
        let (elapsed, tried, planned) = (self.watch.elapsed(), findings.tried.len(), findings.planned);
        let is_first = self.learned_at.is_none();
        let spent = elapsed.saturating_sub(*self.learned_at.get_or_insert(elapsed));
        self.setting.time_per_run = (spent.as_nanos() as u64).checked_div(tried as u64).map(Span);
        let is_due = self.shown.is_none() && findings.has_leading_finding();
        if self.test.args.format != TryFormat::Json && (is_first || is_due) {
            let program = findings.summary().report(&self.setting);
            if is_first && self.test.is_short_example() {
                self.line.suspend(|| print(example::INTRODUCTION));
            } else if is_first {
                self.line.suspend(|| self.test.print_setup(&program));
            }
            self.shown = program.findings.into_iter().next().filter(|_| is_due);
            if let Some(found) = self.shown.as_mut().filter(|_| self.test.is_short_example()) {
                // The example explains itself.
                (found.why, found.remedy) = (None, None);
            }
            self.shown.iter().for_each(|found| self.line.suspend(|| self.test.print_finding(found)));
        }
        let left = self.test.budget.saturating_sub(elapsed).as_secs();
        self.line.show(&format!("· {tried} of {planned} runs done, {left} s left"));
    }
}
