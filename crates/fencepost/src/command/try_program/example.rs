//! The output of `fencepost try` for its example program: the failure, its cause and the fix.

use super::outcome;
use super::test_setup::TestSetup;
use crate::progress::ProgressLine;
use crate::stopwatch::Stopwatch;
use fencepost_report::program::{TryReport, margin_note};
use fencepost_sweep::{Refused, StopFlag};
use fencepost_try::search::SearchHooks;
use std::time::Duration;

pub(super) const INTRODUCTION: &str = "\
Two copies of a small program each add 1 to `stock`, under a lock in Redis.
That works, until one of them is paused for longer than its lease:
";

/// The time limit for the fixed version of the example. It is short, because the user is waiting.
const TIME_LIMIT: Duration = Duration::from_secs(8);

/// The number of pauses tried on the program with a fencing token, and whether one did damage.
pub(super) struct CureResult {
    tried: usize,
    is_harmed: bool,
}

/// Tests the example program again, with a fencing token. Returns `None` if it is stopped before a result.
pub(super) fn try_cure(stop: &StopFlag) -> Result<Option<CureResult>, Refused> {
    let (test, line, watch) = (TestSetup::cure(stop)?, ProgressLine::new(), Stopwatch::start());
    line.show("trying the same with a fencing token");
    let mut hooks = SearchHooks {
        is_over: &|| watch.elapsed() > TIME_LIMIT,
        is_own: &|name| name.contains(":pause"),
        on_progress: &mut |_| {},
    };
    let result = outcome::prepare(&test)?.run(&mut hooks);
    line.end();
    let summary = match result {
        Ok(Ok(findings)) => findings.summary(),
        Err(error) if !stop.is_raised() => return Err(test.explain_io_error(&error)),
        _ => return Ok(None),
    };
    let result =
        CureResult { tried: summary.tried.len(), is_harmed: summary.found.iter().any(|found| found.fails) };
    Ok(Some(result).filter(|result| result.tried > 0 && summary.doubts.is_empty()))
}

pub(super) fn summary(program: &TryReport, cure: Option<CureResult>) -> String {
    let tolerance = program.tolerance.as_deref().unwrap_or_default();
    let why = format!("The lease ended during the pause, and w1 did not notice. {tolerance}");
    let token = "A fencing token: Redis refuses a write whose token is older than the newest one";
    let tried = cure.map(|CureResult { tried, is_harmed }| {
        let harmed = if is_harmed { "some" } else { "none" };
        format!(" With it, {harmed} of {tried} pauses did damage.")
    });
    let cure = format!("{token}.{}", tried.unwrap_or_default());
    let next = margin_note("Next", "Test your own program, in any language:");
    let (why, cure) = (margin_note("Why", &why), margin_note("Cure", &cure));
    format!("\n{why}{cure}\n{next}        fencepost try -- python worker.py\n")
}
