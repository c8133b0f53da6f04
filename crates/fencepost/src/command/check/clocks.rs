//! Keeps a difference between the clocks of two machines from being blamed on the lock.

use super::input::Input;
use fencepost_history::read::{ReadOptions, Reader, WrittenTime, place};
use fencepost_history::{Action, CounterExample, HistoryVerdict, Phase, Report, Uncertainty, ViolationKind};
use fencepost_model::Span;
use fencepost_report::history::{Checked, ClockDoubt};

/// The difference that clocks can have although NTP sets them.
pub(super) const ORDINARY_ERROR: Span = Span::from_millis(100);

/// Makes the violations unclear that ordinary clocks explain. `lenient` judges the same history with
/// [`ORDINARY_ERROR`].
pub(super) fn excuse(checked: &mut Checked, lenient: &Report, inputs: &mut [Input], options: &ReadOptions) {
    let log_delay = checked.rules.log_delay.unwrap_or_default();
    let mut properties = Vec::new();
    for row in &mut checked.report.rows {
        let HistoryVerdict::Violated(example) = &row.opinion else { continue };
        let is_on_one_machine = is_on_one_machine(example, &checked.written, inputs.len());
        if is_on_one_machine || is_long_race(example, || second_release(example, inputs, options, log_delay))
        {
            continue;
        }
        row.opinion = match lenient.of(row.property) {
            // This may be a later violation than the first, which the clocks may explain.
            Some(certain @ HistoryVerdict::Violated(_)) => certain.clone(),
            _ => {
                properties.push(row.property);
                HistoryVerdict::Unclear(Uncertainty::Possible(example.clone()))
            }
        };
    }
    checked.clock_doubt =
        (!properties.is_empty()).then_some(ClockDoubt { error: ORDINARY_ERROR, properties });
}

/// Whether all events come from one machine, whose clock cannot differ from itself. Lines that name no host do so if
/// they are in one of several files.
fn is_on_one_machine(example: &CounterExample, written: &[WrittenTime], files: usize) -> bool {
    let host = |line: u64| written.iter().find(|it| it.line == line).map_or("", |it| &it.host);
    let lines = example.events.iter().map(|event| event.stamp.line);
    let origins = Vec::from_iter(lines.map(|line| (place(line).0, host(line))));
    origins.iter().all(|origin| *origin == origins[0] && (files > 1 || !origin.1.is_empty()))
}

/// Whether two owners got the lock at about the same time, and both kept it for longer than clocks differ. They then
/// overlap in either order. The lenient judge calls this unclear, because it does not know the order.
fn is_long_race(example: &CounterExample, second_release: impl FnOnce() -> Option<i64>) -> bool {
    let ViolationKind::Overlap { lasted: Some(lasted), .. } = example.story else { return false };
    let [first, second, ..] = example.events[..] else { return false };
    let (Some(first_at), Some(second_at)) = (first.stamp.at, second.stamp.at) else { return false };
    let error = ORDINARY_ERROR.0 as i64;
    let is_race = second_at.saturating_sub(first_at) <= error;
    let is_first_long = lasted > ORDINARY_ERROR;
    is_race && is_first_long && second_release().is_some_and(|at| at.saturating_sub(first_at) > error)
}

/// The earliest time at which the second owner of an overlap may have begun to release; `None` if it never does.
fn second_release(
    example: &CounterExample,
    inputs: &mut [Input],
    options: &ReadOptions,
    log_delay: Span,
) -> Option<i64> {
    let acquired = example.events.get(1)?;
    let sources = inputs.iter_mut().map(Input::text).collect::<Result<_, _>>().ok()?;
    let mut reader = Reader::open_all(sources, options).ok()?;
    let events = std::iter::from_fn(|| reader.next_event().ok()?);
    let mut later = events.filter(|event| event.stamp.n > acquired.stamp.n);
    let release =
        later.find(|it| (it.who, it.key, it.action) == (acquired.who, example.key, Action::Release))?;
    let delay = if release.phase == Phase::Invoke { 0 } else { log_delay.0 };
    Some(release.stamp.at?.saturating_sub_unsigned(delay))
}
