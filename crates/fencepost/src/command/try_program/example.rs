//! The output of `fencepost try` for its example program: the failure, its cause and the fix.

use super::lock_search::TryCommand;
use super::test_setup::TestSetup;
use fencepost_explore::{Refused, StopFlag};
use fencepost_report::program::{TryReport, margin_note};
use fencepost_try::lock_search::search::FaultRun;
use std::time::Duration;

pub(super) const INTRODUCTION: &str = "\
Two copies of a small program each add 1 to `stock`, under a lock in Redis.
That works, until one of them is paused for longer than its lease:
";

/// The time limit for the example, including its fixed version. It is short, because the user is waiting.
const TIME_LIMIT: Duration = Duration::from_secs(8);

/// The number of pauses tried on the program with a fencing token, and how many did damage.
pub(super) struct CureResult {
    tried: usize,
    harmed: usize,
}

/// Tests the example program again, with a fencing token. Returns `None` if it is stopped before a result.
pub(super) fn try_cure(command: &TryCommand<'_>) -> Result<Option<CureResult>, Refused> {
    let test = TestSetup::cure(command.stop)?;
    let search = &test.search;
    let explain_io_error = |error| test.explain_io_error(&error);
    command.line.show("trying the same with a fencing token");
    let calm = search.baseline();
    if command.stop.is_raised() {
        return Ok(None);
    }
    let calm = calm.map_err(explain_io_error)?;
    let (mut result, search_stop) = (CureResult { tried: 0, harmed: 0 }, StopFlag::new());
    let mut count = |attempt: FaultRun| {
        result.tried += 1;
        result.harmed += usize::from(attempt.judged.is_harmed());
        if command.stop.is_raised() || command.watch.elapsed() > TIME_LIMIT {
            search_stop.raise();
        }
    };
    let plan: Vec<_> = search.plan(&calm).into_iter().map(|planned| vec![planned]).collect();
    search.try_all(&calm, &plan, &search_stop, &mut count).map_err(explain_io_error)?;
    command.line.end();
    Ok(Some(result).filter(|result| result.tried > 0))
}

pub(super) fn summary(program: &TryReport, cure: Option<CureResult>) -> String {
    let tolerance = program.tolerance.as_deref().unwrap_or_default();
    let why = format!("The lease ended during the pause, and w1 did not notice. {tolerance}");
    let token = "A fencing token: Redis refuses a write whose token is older than the newest one";
    let tried = cure.map(|CureResult { tried, harmed }| {
        let harmed = if harmed == 0 { "none".to_owned() } else { harmed.to_string() };
        format!(" With it, {harmed} of {tried} pauses did damage.")
    });
    let cure = format!("{token}.{}", tried.unwrap_or_default());
    let next = margin_note("Next", "Test your own program, in any language:");
    let (why, cure) = (margin_note("Why", &why), margin_note("Cure", &cure));
    format!("\n{why}{cure}\n{next}        fencepost try -- python worker.py\n")
}
