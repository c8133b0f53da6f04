//! The search that judges a program by its outcome.

use super::advised::{self, SeenLock};
use super::args::{TryArgs, TryFormat};
use super::options::FaultKindArg;
use super::test_setup::shell;
use super::{TestSetup, request};
use crate::output::{print, print_stderr};
use crate::output_file::save_and_say;
use crate::progress::ProgressLine;
use crate::stopwatch::Stopwatch;
use fencepost_explore::{Catalogue, Exit, Refused, StopFlag};
use fencepost_model::Span;
use fencepost_report::program::facts::{Role, Setting};
use fencepost_report::program::{self as report, TryFinding, TryReport};
use fencepost_try::fault::FaultType;
use fencepost_try::history::roles::Hints;
use fencepost_try::result::Policy;
use fencepost_try::search::learn::Unjudgeable;
use fencepost_try::search::{OutcomeSearch, Results, SearchHooks};
use fencepost_try::testbed::{Certificates, Subject, Work};
use fencepost_try::words::{shorten, time};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// The first option that only this search understands; `None` if none is set.
pub(super) fn outcome_option(args: &TryArgs) -> Option<&'static str> {
    let keys = [
        "request", "send", "header", "data", "stub", "mock", "store", "cold", "accept", "forbid", "floor",
        "grace", "role",
    ];
    args.options
        .first_set(&keys)
        .or(args.replay.as_ref().map(|_| "replay"))
        .or(args.options.faults.contains(&FaultKindArg::None).then_some("faults none"))
        .or(args.log.as_ref().map(|_| "log"))
}

/// The reason why only the search that follows a lock will do, such as "with `--real-time`"; `None` if there
/// is none.
pub(super) fn lock_search_option(args: &TryArgs) -> Option<String> {
    let options = &args.options;
    let is_service = !options.request.is_empty() || !options.send.is_empty();
    let other_servers =
        options.first_set(&["replica", "sentinel", "etcd", "zookeeper", "consul"]).filter(|_| !is_service);
    let option = options.first_set(&["real-time", "inside", "outside", "permits", "pairs"]).or(other_servers);
    let reasons = [
        (args.program.is_empty(), "without a program after `--`"),
        (options.postgres.iter().any(|it| it.contains('=')), "with a database of your own"),
        (args.monitoring.is_wanted(), "with `--metrics` or `--alerts`"),
        (args.planned().is_some_and(|faults| !faults.is_empty()), "with `--pause`, `--cut` or `--fault`"),
    ];
    let reason = reasons.into_iter().find(|(applies, _)| *applies).map(|(_, reason)| reason.to_owned());
    reason.or(option.map(|option| format!("with `--{option}`")))
}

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
) -> Result<Result<Exit, Unjudgeable>, Refused> {
    let (search, watch) = (prepare(test)?, Stopwatch::start());
    let setting = setting(test, &search.subject.work);
    let mut printer =
        Printer { test, setting, watch: &watch, line: ProgressLine::new(), learned_at: None, shown: None };
    printer.line.show("running the work without overlap");
    let (budget, partition) = (test.budget, test.partition);
    let result = search.run(&mut SearchHooks {
        is_over: &|| watch.elapsed() > budget,
        is_own: &|name| partition.is_none_or(|partition| partition.contains(name)),
        on_progress: &mut |findings| printer.progress(findings),
    });
    printer.line.end();
    let findings = match result {
        Ok(Ok(findings)) => findings,
        _ if stop.is_raised() => return Ok(Ok(Exit::Stopped)),
        Ok(Err(obstacle)) => return Ok(Err(obstacle)),
        Err(error) => return Err(test.explain_io_error(&error)),
    };
    let summary = findings.summary();
    let mut program = summary.report(&printer.setting);
    if let Some(((safe, harmful), references)) = summary.margin.zip(findings.references()) {
        let preset = test.args.options.preset.as_deref();
        let limit = SeenLock::in_references(references)
            .and_then(|it| advised::limit(catalogue, it, preset, FaultType::Pause));
        program.advised = limit.map(|limit| limit.compared(FaultType::Pause, safe, harmful));
    }
    if test.args.format != TryFormat::Json {
        if printer.shown.is_none() {
            let first = program.findings.first().filter(|found| found.is_harm || summary.replayed.is_some());
            printer.shown = first.cloned().or_else(|| summary.harmless_replay());
            printer.shown.iter().for_each(|found| test.print_finding(found));
        }
        print(&test.summary(&program, printer.shown.as_ref()));
        print_stderr(&format!("{watch}\n"));
    }
    if let Some(each) = printer.setting.time_per_run.filter(|_| test.args.verbose) {
        let seconds = Duration::from_nanos(each.0).as_secs_f64() * program.runs as f64;
        print_stderr(&format!("{} runs in {seconds:.3} s after the start\n", program.runs));
    }
    if let Some(path) = &test.args.log {
        save_and_say("Wrote  ", path, &test.secrets.hide_in_json(&findings.log(test.args.verbose)))?;
    }
    super::write(test, &program, stop).map(Ok)
}

/// Reports a program whose outcome cannot be judged.
pub(super) fn explain(test: &TestSetup, obstacle: Unjudgeable, stop: &StopFlag) -> Result<Exit, Refused> {
    let Unjudgeable { message, help, has_begun, .. } = obstacle;
    if stop.is_raised() {
        return Ok(Exit::Stopped);
    }
    if !has_begun {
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
    let limit = time(Span(test.budget.as_nanos() as u64));
    Unjudgeable {
        message: format!("the time limit of {limit} ended before the program had run without faults"),
        help: "give it less to do, or more time with `--for TIME`".to_owned(),
        has_begun: true,
        fallback: None,
    }
}

pub(super) fn prepare(test: &TestSetup) -> Result<OutcomeSearch, Refused> {
    let (args, setup) = (&test.args, test.search.setup.clone());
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
        work: request::work(options, setup.copies.len())?,
        stubs: stubs.collect::<Result<_, _>>()?,
        mock: options.mock.as_deref().map(shell),
        certificates: Certificates::new().map_err(|error| test.explain_io_error(&error))?,
        offers_tls: false.into(),
        logins: Default::default(),
        is_cold: options.cold || !options.store.is_empty(),
        setup,
    };
    Ok(OutcomeSearch {
        subject: Arc::new(subject),
        hints: Hints {
            keys: options.lock.clone(),
            lease: options.lease,
            roles: roles(&options.role)?,
            ..Hints::default()
        },
        policy: Policy {
            accepted: options.accept.clone(),
            forbidden: options.forbid.clone(),
            floor: options.floor,
        },
        kinds: test.search.kinds.clone(),
        jobs: test.search.jobs,
        replay: args.replay.clone().or(args.no_fault.then(|| "together".to_owned())),
        grace: options.grace,
        keeps_runs: args.log.is_some() && args.verbose,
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
        work: describe_work(test, work),
        use_case: test.use_case,
        time_per_run: None,
    }
}

/// Says what the copies are given to do, and which part of the search this is.
fn describe_work(test: &TestSetup, work: &[Work]) -> String {
    let describe = |work: &Work| match work {
        Work::Run => None,
        Work::Request { request, .. } => Some(shorten(&format!("{} {}", request.method, request.target), 60)),
        Work::Send(_) => Some("a request from your command".to_owned()),
    };
    let mut requests: Vec<String> = work.iter().filter_map(describe).collect();
    requests.dedup();
    let requests =
        if requests.is_empty() { String::new() } else { format!(" that get {}", requests.join(" and ")) };
    requests + &test.partition.map(|part| format!(", part {part} of the runs")).unwrap_or_default()
}

impl Printer<'_> {
    fn progress(&mut self, findings: &dyn Results) {
        let (elapsed, (tried, planned)) = (self.watch.elapsed(), findings.progress());
        let is_first = self.learned_at.is_none();
        let spent = elapsed.saturating_sub(*self.learned_at.get_or_insert(elapsed));
        self.setting.time_per_run = (spent.as_nanos() as u64).checked_div(tried as u64).map(Span);
        let is_due = self.shown.is_none() && findings.has_leading_finding();
        if self.test.args.format != TryFormat::Json && (is_first || is_due) {
            let program = findings.summary().report(&self.setting);
            self.line.end();
            if is_first {
                self.test.print_setup(&program);
            }
            self.shown = program.findings.into_iter().next().filter(|_| is_due);
            self.shown.iter().for_each(|found| self.test.print_finding(found));
        }
        let left = self.test.budget.saturating_sub(elapsed).as_secs();
        self.line.show(&format!("{tried} of {planned} runs done, {left} s left"));
    }
}
