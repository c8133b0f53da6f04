//! Reads and judges a history, as often as it takes to be sure of the verdict.

use super::input::{self, Input};
use super::{CheckArgs, clocks, refused};
use crate::exit_code;
use fencepost_history::read::{
    EventOrder, OtherGuess, ReadError, ReadOptions, Reader, WrittenTime, printable,
};
use fencepost_history::{HistoryRules, HistoryVerdict, LeaseTerm, Model, Report, Uncertainty, judge_all};
use fencepost_model::{Span, property_name};
use fencepost_report::history::{Checked, display_name};
use fencepost_sweep::{Exit, Refused};
use std::collections::BTreeSet;

/// Judges the history. Refuses it if the verdict rests on a line that was not read, or on a guess.
pub(super) fn judge(args: &CheckArgs, inputs: &mut [Input]) -> Result<Checked, Refused> {
    input::check_distinct(&args.files)?;
    let mut options = args.reading.options();
    options.file_names = short_names(&args.files);
    options.sort = inputs.len() > 1 && options.order != Some(EventOrder::Lines);
    let mut checked = judge_once(args, inputs, &mut options, None)?;
    let exit = exit_code::of_history(&checked.report);
    let is_doubtful = match exit {
        Exit::AsExpected | Exit::NothingSelected => true,
        // A line that was not read is the likelier cause than any that the verdict names.
        Exit::Unclear => checked.rules.trusts_logged_ends,
        _ => false,
    };
    if let Some(doubt) = checked.doubt.as_ref().filter(|_| is_doubtful) {
        return Err(refused(args, doubt));
    }
    let is_reentrant = matches!(checked.rules.model, Model::Reentrant(_) | Model::ReentrantFenced(_));
    let guesses = checked.other_guesses.iter().filter(|guess| is_reentrant || !guess.other.is_owner());
    for guess in guesses.filter(|_| matches!(exit, Exit::AsExpected | Exit::Unexpected)) {
        let mut options = options.clone();
        options.fields.push(guess.other.clone());
        // A guess under which the history cannot be read is wrong.
        let Ok(other) = judge_once(args, inputs, &mut options, None) else { continue };
        let differs = match exit {
            Exit::AsExpected => has_overlap(&other.report),
            // A field that no two owners share, such as the id of a request, would excuse any overlap.
            _ => {
                exit_code::of_history(&other.report) == Exit::AsExpected
                    && other.changes_hands
                    && other.doubt.is_none()
            }
        };
        if differs {
            return Err(refused(args, &question(guess, exit == Exit::AsExpected)));
        }
    }
    if exit == Exit::AsExpected && checked.is_inferred && !checked.report.has_shared_lock {
        let holding = checked.report.rows.iter_mut().filter(|row| row.opinion == HistoryVerdict::Holds);
        holding.for_each(|row| row.opinion = HistoryVerdict::Unclear(Uncertainty::Uncontended));
    }
    checked.written = written_times(inputs, &options, &checked.report);
    if exit == Exit::Unexpected && checked.has_unknown_clocks() {
        let lenient = judge_once(args, inputs, &mut options, Some(clocks::ORDINARY_ERROR))?;
        clocks::excuse(&mut checked, &lenient.report, inputs, &options);
        checked.written = written_times(inputs, &options, &checked.report);
    }
    Ok(checked)
}

/// The names of the files without their folders, unless two would then be equal.
fn short_names(files: &[String]) -> Vec<String> {
    let short = |file: &String| display_name(file.rsplit('/').next().unwrap_or(file));
    match files.iter().map(short).collect::<BTreeSet<_>>().len() == files.len() {
        true => files.iter().map(short).collect(),
        false => files.iter().map(|file| display_name(file)).collect(),
    }
}

fn has_overlap(report: &Report) -> bool {
    let mut rows = report.rows.iter().filter(|row| row.property != property_name::OWNERSHIP);
    rows.any(|row| matches!(row.opinion, HistoryVerdict::Violated(_) | HistoryVerdict::Unclear(_)))
}

fn question(guess: &OtherGuess, holds: bool) -> ReadError {
    let [taken, other] = [&guess.taken, &guess.other].map(|it| quoted(printable(&it.to_string())));
    let [good, bad] = if holds { [&taken, &other] } else { [&other, &taken] };
    ReadError {
        line: guess.line,
        message: format!(
            "the verdict depends on a guess: the history holds with `{good}`, but not with `{bad}`"
        ),
        help: format!("say which is right: --field {other} or --field {taken}"),
    }
}

fn quoted(option: String) -> String {
    let is_plain = option.chars().all(|it| it.is_alphanumeric() || "=+._-@".contains(it));
    shlex::try_quote(&option).ok().filter(|_| !is_plain).map(String::from).unwrap_or(option)
}

/// Empty if the input cannot be read again. The verdict then stands, and times are shown as numbers.
fn written_times(inputs: &mut [Input], options: &ReadOptions, report: &Report) -> Vec<WrittenTime> {
    let events = report.rows.iter().filter_map(|row| row.opinion.example()).flat_map(|it| &it.events);
    let lines: Vec<u64> = events.filter(|it| it.stamp.at.is_some()).map(|it| it.stamp.line).collect();
    let mut options = options.clone();
    (options.sort, options.order) = (false, Some(EventOrder::Lines));
    let mut read = || {
        let sources = inputs.iter_mut().map(Input::text).collect::<Result<_, _>>().ok()?;
        Reader::open_all(sources, &options).ok()?.written_times(&lines).ok()
    };
    if lines.is_empty() { Vec::new() } else { read().unwrap_or_default() }
}

/// Judges the history in one pass if that is enough. Reads it again if it has to be sorted or searched.
/// `assumed_error` is a clock error that the user has not stated.
fn judge_once(
    args: &CheckArgs,
    inputs: &mut [Input],
    options: &mut ReadOptions,
    assumed_error: Option<Span>,
) -> Result<Checked, Refused> {
    let mut search = false;
    loop {
        let sources = inputs.iter_mut().map(Input::text).collect::<Result<_, _>>()?;
        let mut reader = Reader::open_all(sources, options).map_err(|error| refused(args, &error))?;
        let judged = judge_events(args, &mut reader, search, assumed_error);
        if reader.needs_sorting() && !options.sort {
            options.sort = true;
            continue;
        }
        let (rules, report) = judged?;
        if report.needs_search() && !search {
            search = true;
            continue;
        }
        return Ok(Checked::new(&args.files, options, reader, rules, report, args.model.is_none()));
    }
}

/// Judges the events of a reader. With `search`, it also searches for a valid order of operations, which
/// keeps the whole history in memory.
fn judge_events(
    args: &CheckArgs,
    reader: &mut Reader<'_>,
    search: bool,
    assumed_error: Option<Span>,
) -> Result<(HistoryRules, Report), Refused> {
    let unreadable = |refusal: ReadError| refused(args, &refusal);
    let model = match args.model {
        Some(model) => model,
        None => reader.guess_model().map_err(unreadable)?.ok_or_else(|| unknown_model(&args.files[0]))?,
    };
    let rules = HistoryRules {
        lease: args.lease.unwrap_or(LeaseTerm::Unknown),
        clock_error: args.clock_error,
        order_shows_beliefs: args.clock_error.is_some() || reader.is_one_clock().map_err(unreadable)?,
        log_delay: Some(args.log_delay),
        trusts_logged_ends: reader.is_plain_log().map_err(unreadable)?,
        max_search_steps: args.budget,
        search,
        ..HistoryRules::of(model)
    };
    // The smallest clock error leaves the order of equal times open.
    let least_error = reader.has_tied_handover().then_some(Span(1));
    let clock_error = rules.clock_error.or(assumed_error).max(least_error);
    let report = judge_all(reader, HistoryRules { clock_error, ..rules }).map_err(unreadable)?;
    // Durations this short are meant for times that count steps.
    let is_real = |span: Span| span.as_nanos() >= 1_000_000;
    let uses_unit =
        args.clock_error.is_some_and(is_real) || matches!(rules.lease, LeaseTerm::Of(it) if is_real(it));
    match reader.unit_doubt() {
        Some(doubt) if uses_unit => Err(refused(args, doubt)),
        _ => Ok((rules, report)),
    }
}

fn unknown_model(file: &str) -> Refused {
    Refused::bad(
        format!("`{}` does not say which kind of lock it is about", printable(file)),
        "add --model with mutex (anybody may release it), owned-mutex, fenced, reentrant, reentrant-fenced, \
               semaphore:K or rw",
    )
}
