//! `fencepost try`: tests a user's own program, in any language, under other orders and under faults.

mod args;
mod consent;
mod example;
mod limits;
mod metrics;
mod options;
mod outcome;
pub(super) mod part;
mod preset_limit;
mod printing;
mod request;
mod secrets;
mod servers;
mod session;
mod test_setup;

pub(crate) use args::TryArgs;
pub(super) use options::Options;
pub(super) use outcome::prepare;
pub(super) use test_setup::TestSetup;

use super::new::TestFile;
use crate::output::{print_data, print_stderr};
use crate::output_file::{check_writable, save_and_say};
use crate::output_kind::OutputKind;
use crate::supervisor::Supervision;
use args::TryFormat;
use consent::Halt;
use fencepost_machine::files::FileSource;
use fencepost_machine::probe::check_tracing;
use fencepost_report::program::activity::time_spent;
use fencepost_report::program::{self as report, TryReport};
use fencepost_sweep::{Catalogue, Exit, Refused, StopFlag};
use fencepost_try::search::Fallback;
use limits::Limit;
use options::Exposure;
use std::io::IsTerminal;
use std::path::Path;
use std::time::Duration;

pub(crate) fn try_program(
    catalogue: &Catalogue,
    args: &TryArgs,
    supervision: &Supervision,
) -> Result<Exit, Refused> {
    TestFile::of(args)?;
    part::prepare(args)?;
    check_writable(OutputKind::Page, args.html.as_deref())?;
    check_writable(OutputKind::Junit, args.junit.as_deref())?;
    check_writable(OutputKind::TryLog, args.log.as_deref())?;
    args.monitoring.check()?;
    // This has to come before the first thread, which is the one that waits for Ctrl-C.
    fencepost_machine::seal::gain_rights();
    let stop = supervision.stop_on_ctrl_c();
    let result = TestSetup::of(args, &stop).and_then(|mut test| {
        check_machine(&test)?;
        consent::seal(&mut test)?;
        let result = match run_within_limits(catalogue, &mut test, &stop) {
            Err(Halt::Files(names)) if consent::allows_files(&names) => {
                test.setup.seal.files = FileSource::default();
                test.args.options.allow.push(Exposure::Files);
                run_within_limits(catalogue, &mut test, &stop)
            }
            result => result,
        };
        result.map_err(|halt| match halt.into() {
            Refused::Bad { message, help } => {
                Refused::bad(test.secrets.hide(&message), test.secrets.hide(&help))
            }
            other => other,
        })
    });
    result.map_err(wrap_message)
}

fn check_machine(test: &TestSetup) -> Result<(), Refused> {
    let help = "`fencepost try --real-time` works without tracing, but is slower and tries less";
    if test.args.options.real_time { Ok(()) } else { check_tracing().map_err(|why| Refused::bad(why, help)) }
}

/// Runs the test, and ends it at its limits.
fn run_within_limits(catalogue: &Catalogue, test: &mut TestSetup, stop: &StopFlag) -> Result<Exit, Halt> {
    let runs = StopFlag::new();
    test.setup.stop = runs.clone();
    let watch = limits::watch(stop, &runs, test.time_limit(), test.jobs, test.setup.activities.clone());
    let result = run(catalogue, test, stop);
    runs.raise();
    let (limit, times) = watch.join().expect("the watch only reads a clock and a file");
    let result = match (result, limit) {
        (Err(_), Some(Limit::Time)) => Ok(outcome::explain(test, &outcome::out_of_time(test), stop)?),
        (Err(_) | Ok(Exit::Unclear), Some(Limit::Megabytes(limit))) => Err(Refused::bad(
            format!("the record of the runs needs more than {limit} MB of memory"),
            "give the program less to do, or smaller values",
        )
        .into()),
        (result, _) => result,
    };
    if test.time_limit().is_some_and(|limit| times.values().sum::<Duration>() > limit)
        || test.args.verbose && test.session.is_some()
    {
        print_stderr(&report::margin_note("Time", &time_spent(&times)));
    }
    result
}

/// Searches the program, and again in another way if its first runs ask for that.
fn run(catalogue: &Catalogue, test: &TestSetup, stop: &StopFlag) -> Result<Exit, Halt> {
    let args = &test.args;
    args.options.preset.as_deref().map(preset_limit::check_name).transpose()?;
    if let Some(source) = &test.session {
        return session::search(test, source, stop);
    }
    let obstacle = match outcome::search(catalogue, test, stop)? {
        Ok(exit) => return Ok(exit),
        Err(obstacle) => obstacle,
    };
    if obstacle.fallback == Some(Fallback::OneCopy)
        && let Some(alone) = test.with_one_copy()
    {
        return run(catalogue, &alone, stop);
    }
    if obstacle.fallback == Some(Fallback::Turns) {
        let mut turns = test.clone();
        turns.setup.ends_loops = true;
        if let Ok(exit) = outcome::search(catalogue, &turns, stop)? {
            return Ok(exit);
        }
    }
    Ok(outcome::explain(test, &obstacle, stop)?)
}

/// Word-wraps an error message, which may contain long paths and program output.
fn wrap_message(refused: Refused) -> Refused {
    match refused {
        Refused::Bad { message, help } if !message.contains('\n') => {
            Refused::bad(report::hint(&message, "error: ".len()), report::hint(&help, "  help: ".len()))
        }
        other => other,
    }
}

/// Writes the requested files and returns the exit code.
fn write(test: &TestSetup, program: &TryReport, stop: &StopFlag) -> Result<Exit, Refused> {
    let (args, program) =
        (&secrets::hide_in_args(&test.secrets, &test.args), &test.secrets.hide_in_report(program));
    match args.format {
        TryFormat::Pretty => {}
        TryFormat::Json => {
            let text = serde_json::to_string_pretty(&fencepost_report::json::Numbered::new(program))
                .expect("plain data can be written as JSON");
            print_data(&format!("{text}\n"));
        }
        TryFormat::Github => {
            let file = args.file.as_deref().and_then(Path::to_str);
            print_data(&report::annotations(program, file));
        }
    }
    if let Some(path) = &args.html {
        save_and_say("Wrote  ", OutputKind::Page, path, &report::page(program))?;
    }
    if let Some(path) = &args.junit {
        save_and_say("Wrote  ", OutputKind::Junit, path, &report::junit(program))?;
    }
    let is_typed = args.file.is_none() && !args.program.is_empty() && std::io::stderr().is_terminal();
    if let Some(file) = TestFile::of(args)? {
        print_stderr(&file.write(args, program)?);
    } else if is_typed && program.is_harmed() && args.replay.is_none() && args.planned().is_none() {
        let hint = "`--save-test test_race.py` writes this as a test; so do `race.test.js` and `race.toml`.";
        print_stderr(&report::margin_note("Keep", hint));
    }
    let exit = match program {
        _ if stop.is_raised() => Exit::Stopped,
        program if program.is_harmed() => Exit::Unexpected,
        program if !program.unclear.is_empty() => Exit::Unclear,
        _ => Exit::AsExpected,
    };
    part::store(args, test.partition, program, exit).map(|()| exit)
}
