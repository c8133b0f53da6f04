//! Writes the files of `--metrics` and `--alerts`.

use super::TestSetup;
use fencepost_model::Span;
use fencepost_sweep::Refused;
use fencepost_try::contention;
use fencepost_try::history::roles::Roles;
use fencepost_try::record::RunRecord;
use fencepost_try::schedule::Numbered;
use fencepost_try::search::TryOptions;
use fencepost_try::search::numbered::run_alone;

/// The time for which copies that do not end are measured, unless `--limit` says otherwise.
const MEASURED: Span = Span::from_secs(60);

/// Measures these runs of the search, and one more in which all copies work at once without a fault.
pub(super) fn write(test: &TestSetup, search: &TryOptions, runs: &[RunRecord]) -> Result<(), Refused> {
    let monitoring = &test.args.monitoring;
    if !monitoring.is_wanted() {
        return Ok(());
    }
    let longest = runs
        .iter()
        .filter(|run| run.schedule.fault().is_none())
        .map(|run| Span(run.end().0))
        .fold(MEASURED, Span::max);
    let limit =
        test.args.options.limit.unwrap_or(longest.saturating_mul(if runs.is_empty() { 1 } else { 2 }));
    let calm = run_alone(&search.subject, &Roles::default(), Numbered::default(), limit);
    let calm = calm.map_err(|error| test.explain_io_error(&error))?;
    let (roles, command) =
        (Roles::learn([&calm].into_iter(), &search.hints), test.secrets.hide(&test.command_line()));
    monitoring.write(&contention::monitored(&command, &calm, runs, &roles, search.hints.lease))
}
