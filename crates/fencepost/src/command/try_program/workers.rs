//! The search for programs that never end.

use super::args::TryFormat;
use super::{TestSetup, outcome};
use crate::output::{print, print_stderr};
use crate::output_file::save_and_say;
use crate::progress::ProgressLine;
use crate::stopwatch::Stopwatch;
use fencepost_explore::{Exit, Refused, StopFlag};
use fencepost_model::Span;
use fencepost_try::search::OutcomeSearch;
use fencepost_try::search::SearchHooks;
use fencepost_try::search::learn::Unjudgeable;
use fencepost_try::workers::search::{Lengths, WorkerSearch};

/// Searches, prints the result and writes the files. Returns the reason if the work cannot be judged, which is `None`
/// if the program is no worker. `watch` has run since the start of the test.
pub(super) fn search(
    test: &TestSetup,
    stop: &StopFlag,
    watch: &Stopwatch,
) -> Result<Result<Exit, Option<Unjudgeable>>, Refused> {
    let OutcomeSearch { subject, policy, kinds, jobs, replay, .. } = outcome::prepare(test)?;
    let lengths = Lengths { grace: test.args.options.grace, floor: policy.floor };
    let (mut setting, is_text) = (outcome::setting(test, &subject.work), test.args.format != TryFormat::Json);
    let (line, mut learned_at) = (ProgressLine::new(), None);
    line.show("watching the workers without a fault");
    let (budget, partition) = (test.budget, test.partition);
    let result = WorkerSearch { subject, policy, kinds, lengths, jobs, replay }.run(&mut SearchHooks {
        is_over: &|| watch.elapsed() > budget,
        is_own: &|name| partition.is_none_or(|partition| partition.contains(name)),
        on_progress: &mut |results| {
            let elapsed = watch.elapsed();
            if learned_at.is_none() && is_text {
                line.end();
                test.print_setup(&results.report(&setting));
            }
            let spent = elapsed.saturating_sub(*learned_at.get_or_insert(elapsed));
            setting.time_per_run = (spent.as_nanos() as u64).checked_div(results.done as u64).map(Span);
            let left = budget.saturating_sub(elapsed).as_secs();
            line.show(&format!("{} of {} runs done, {left} s left", results.done, results.planned));
        },
    });
    line.end();
    let results = match result {
        Ok(Ok(results)) => results,
        _ if stop.is_raised() => return Ok(Ok(Exit::Stopped)),
        Ok(Err(reason)) => return Ok(Err(reason)),
        Err(error) => return Err(test.explain_io_error(&error)),
    };
    let program = results.report(&setting);
    if is_text {
        let shown =
            program.findings.first().filter(|found| found.is_harm).cloned().or_else(|| results.replayed());
        shown.iter().for_each(|found| test.print_finding(found));
        print(&test.summary(&program, shown.as_ref()));
        print_stderr(&format!("{watch}\n"));
    }
    if let Some(path) = &test.args.log {
        save_and_say("Wrote  ", path, &test.secrets.hide_in_json(&results.to_json()))?;
    }
    super::write(test, &program, stop).map(Ok)
}
