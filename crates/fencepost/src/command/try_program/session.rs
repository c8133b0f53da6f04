//! The search of a session, which prints each finding as it comes and a table at the end.

use super::args::TryFormat;
use super::consent::Halt;
use super::options::Options;
use super::test_setup::shell;
use super::{TestSetup, outcome};
use crate::output::{print, print_stderr};
use crate::output_file::save_and_say;
use crate::output_kind::OutputKind;
use crate::stopwatch::Stopwatch;
use fencepost_inputs::request;
use fencepost_report::program::facts::Setting;
use fencepost_report::program::races::{RaceOutcome, SessionFacts};
use fencepost_sweep::{Exit, Refused, StopFlag};
use fencepost_try::session::{SessionHooks, SessionOptions, Source};
use std::collections::BTreeSet;

/// Reads the value of `--session`; `None` without that option. Fails if other options contradict it.
pub(super) fn source(args: &super::TryArgs) -> Result<Option<Source>, Refused> {
    let options = &args.options;
    let Some(text) = &options.session else {
        let needs = |option| {
            Refused::bad(format!("`--{option}` needs `--session`"), "add it, or leave this option out")
        };
        return options.first_set(&["race", "skip"]).map(needs).map_or(Ok(None), Err);
    };
    let others = ["request", "send", "header", "data", "inside", "outside", "permits"];
    if let Some(option) = options.first_set(&others) {
        return Err(Refused::bad(
            format!("`--session` and `--{option}` do not go together"),
            "leave one of them out",
        ));
    }
    let has_database = options.postgres.iter().any(|it| it.contains('=')).then_some("postgres PORT=URL");
    if let Some(option) = options.first_set(&["store", "etcd", "zookeeper", "consul"]).or(has_database) {
        let message =
            format!("`--session` has to copy the data before each request, which `--{option}` rules out");
        return Err(Refused::bad(message, "name the request with `--request` or `--send` instead"));
    }
    if args.monitoring.is_wanted() {
        return Err(Refused::bad("a session gives no metrics", "name the request with `--request` instead"));
    }
    if options.race.len() != 1 && (args.replay.is_some() || args.planned().is_some() || args.log.is_some()) {
        let message = "a single run and `--log` belong to one race of the session";
        return Err(Refused::bad(message, "name it, as in `--race 'POST /orders'`"));
    }
    let listed = request::session_file(text)?;
    Ok(Some(listed.map_or_else(|| Source::Command(shell(text)), |all| Source::Listed(all.into()))))
}

pub(super) fn search(test: &TestSetup, source: &Source, stop: &StopFlag) -> Result<Exit, Halt> {
    let (search, watch, options) = (outcome::prepare(test)?, Stopwatch::start(), &test.args.options);
    let session =
        SessionOptions { source: source.clone(), only: options.race.clone(), skipped: options.skip.clone() };
    let flags = Options { race: Vec::new(), skip: Vec::new(), ..options.clone() }.flags();
    let setting = Setting { options: flags, ..outcome::setting(test, &[]) };
    let (line, is_printed) = (test.progress_line(), test.args.format != TryFormat::Json);
    let (mut has_begun, mut shown) = (false, BTreeSet::new());
    let on_progress = &mut |facts: &SessionFacts| {
        if is_printed && !std::mem::replace(&mut has_begun, true) {
            line.suspend(|| test.print_setup(&facts.report(&setting)));
        }
        let is_news = |outcome: &RaceOutcome| matches!(outcome, RaceOutcome::Searched { searched, .. } if searched.replayed.is_some() || searched.found.iter().any(|it| it.fails));
        for (index, race) in
            facts.races.iter().enumerate().filter(|(_, it)| is_printed && is_news(&it.outcome))
        {
            let findings = race.report(&setting).into_iter().flat_map(|report| report.findings);
            for finding in findings.enumerate().filter(|(rank, it)| *rank == 0 || it.is_harm).map(|it| it.1) {
                if shown.insert((index, finding.names.first().cloned())) {
                    line.suspend(|| test.print_finding(&finding));
                }
            }
        }
        let done = facts.races.iter().filter(|race| !matches!(race.outcome, RaceOutcome::Waiting)).count();
        line.show(&format!("· {done} of {} races have a result", facts.races.len()));
    };
    let hooks = &mut SessionHooks {
        is_over: &|| watch.elapsed() > test.budget,
        is_own: &|name| test.partition.is_none_or(|partition| partition.contains(name)),
        on_progress,
    };
    let result = session.run(&search, hooks);
    line.end();
    let (facts, findings) = match result {
        Ok(result) => result,
        Err(_) if stop.is_raised() => return Ok(Exit::Stopped),
        Err(error) => return Err(test.halt(&error)),
    };
    let program = facts.report(&setting);
    if is_printed {
        print(&test.summary(&program, None));
        print_stderr(&format!("{watch}\n"));
    }
    if let Some((path, findings)) = test.args.log.as_ref().zip(findings) {
        let log = test.secrets.hide_in_json(&findings.log(test.args.verbose));
        save_and_say("Wrote  ", OutputKind::TryLog, path, &log)?;
    }
    Ok(super::write(test, &program, stop)?)
}
