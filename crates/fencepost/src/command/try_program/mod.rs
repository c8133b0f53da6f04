//! `fencepost try`: tests a user's own program, in any language, under other orders and under faults.

mod advised;
mod args;
mod example;
mod lock_search;
mod options;
mod outcome;
mod request;
mod servers;
mod test_setup;

pub(crate) use args::TryArgs;
pub(super) use options::Options;
pub(super) use test_setup::TestSetup;

use crate::output::print_data;
use crate::output_file::{check_writable, save_and_say};
use crate::supervisor::Supervision;
use args::TryFormat;
use fencepost_explore::{Catalogue, Exit, Refused, StopFlag};
use fencepost_report::program::{self as report, TryReport};
use lock_search::TryCommand;
use std::path::Path;

pub(crate) fn try_program(
    catalogue: &Catalogue,
    args: &TryArgs,
    supervision: &Supervision,
) -> Result<Exit, Refused> {
    let stop = supervision.stop_on_ctrl_c();
    TestSetup::of(args, &stop).and_then(|test| run(catalogue, &test, &stop)).map_err(wrap_message)
}

/// Judges the outcome if that is possible, and otherwise follows the lock.
fn run(catalogue: &Catalogue, test: &TestSetup, stop: &StopFlag) -> Result<Exit, Refused> {
    let args = &test.args;
    check_writable(&[args.html.as_deref(), args.junit.as_deref(), args.log.as_deref()])?;
    args.monitoring.check()?;
    args.options.preset.as_deref().map(advised::check_name).transpose()?;
    let outcome_option = outcome::outcome_option(args);
    if let Some(lock_option) = outcome::lock_search_option(args) {
        if let Some(option) = outcome_option {
            let message = format!("`--{option}` does not work {lock_option}");
            return Err(Refused::bad(
                message,
                "leave one of them out; the outcome is judged without any hint about the lock",
            ));
        }
        return TryCommand::run(catalogue, test, stop)?
            .map_err(|(message, help)| Refused::Bad { message, help });
    }
    let obstacle = match outcome::search(catalogue, test, stop)? {
        Ok(exit) => return Ok(exit),
        Err(obstacle) => obstacle,
    };
    if obstacle.suits_lock_search
        && outcome_option.is_none()
        && let Ok(Ok(exit)) = TryCommand::run(catalogue, test, stop)
    {
        return Ok(exit);
    }
    outcome::explain(test, obstacle, stop)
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
fn write(args: &TryArgs, program: &TryReport, stop: &StopFlag) -> Result<Exit, Refused> {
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
    args.html.iter().try_for_each(|path| save_and_say("Wrote  ", path, &report::page(program)))?;
    args.junit.iter().try_for_each(|path| save_and_say("Wrote  ", path, &report::junit(program)))?;
    Ok(match program {
        _ if stop.is_raised() => Exit::Stopped,
        program if program.is_harmed() => Exit::Unexpected,
        program if !program.unclear.is_empty() => Exit::Unclear,
        _ => Exit::AsExpected,
    })
}
