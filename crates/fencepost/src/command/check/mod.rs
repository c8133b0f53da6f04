//! `fencepost check`: judges a history that was recorded elsewhere.

mod clocks;
mod input;
mod judging;

use crate::exit_code;
use crate::output::{print, print_data, print_stderr, terminal_width};
use crate::output_file::{check_writable, is_stdout, save_and_say};
use crate::output_kind::OutputKind;
use clap::{Args, ValueEnum};
use fencepost_history::read::{
    DateOrder, EventOrder, FieldName, LinePattern, OpName, ReadError, ReadOptions, TimeUnit, UtcOffset, place,
};
use fencepost_history::{LeaseTerm, Model};
use fencepost_model::Span;
use fencepost_report::history::{diagram, display_name, json, junit, text};
use fencepost_sweep::{Exit, Refused};
use input::Input;
use judging::judge;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(crate) struct CheckArgs {
    /// Log with messages such as "lock acquired", or history as JSON, logfmt, CSV or Jepsen EDN; `-` reads
    /// standard input. Several files are merged by their times
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<String>,
    /// Kind of lock or object: mutex, owned-mutex, fenced, reentrant[:DEPTH],
    /// reentrant-fenced[:DEPTH], semaphore:K, ownerless-semaphore:K, rw, cas-register or set-full
    /// [default: guessed if the history is clear]
    #[arg(long, value_name = "MODEL")]
    pub model: Option<Model>,
    /// Duration of a lease, such as `10s`, or `none` if the lock is held until released
    #[arg(long, value_name = "DUR|none", value_parser = lease)]
    pub lease: Option<LeaseTerm>,
    /// Largest difference between two clocks, such as `50ms` [default: unknown; an overlap of up to
    /// 100ms between machines is unclear]
    #[arg(long, value_name = "DUR")]
    pub clock_error: Option<Span>,
    /// Longest time from the end of a call to its line, if no line is written before the call
    #[arg(long, value_name = "DUR", default_value = "1s")]
    pub log_delay: Span,
    /// Maximum number of search steps before the answer is `unclear`
    #[arg(long, value_name = "N", default_value_t = 5_000_000)]
    pub budget: u64,
    /// Output format
    #[arg(long, value_enum, default_value_t = CheckFormat::Pretty)]
    pub format: CheckFormat,
    /// Also draw the first counter-example as SVG; `-` writes only the picture, to standard output
    #[arg(long, value_name = "FILE")]
    pub svg: Option<PathBuf>,
    #[command(flatten)]
    pub reading: ReadingArgs,
}

#[derive(Debug, Default, Args)]
#[command(next_help_heading = "Reading the history")]
pub(crate) struct ReadingArgs {
    /// Your name for a field, such as `who=pod` or `who=host+thread`; can be repeated
    #[arg(long, value_name = "FIELD=NAME")]
    pub field: Vec<FieldName>,
    /// Your word for an op, such as `acquired=got`, or `skip=ping` if it is not an event; can be repeated
    #[arg(long, value_name = "OP=WORD")]
    pub op: Vec<OpName>,
    /// Regular expression for your lines, such as `(?<who>\S+) (?<acquired>entered) (?<lock>\S+)`; can be
    /// repeated
    #[arg(long, value_name = "REGEX", allow_hyphen_values = true)]
    pub pattern: Vec<LinePattern>,
    /// Leave out lines that contain this text; can be repeated
    #[arg(long, value_name = "TEXT", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub skip: Vec<String>,
    /// Unit of times that are numbers: s, ms, us, ns or days [default: inferred for dates, otherwise ns]
    #[arg(long, value_name = "UNIT")]
    pub time_unit: Option<TimeUnit>,
    /// Zone of times that name none, such as `UTC` or `+01:00`
    #[arg(long, value_name = "ZONE", allow_hyphen_values = true)]
    pub time_zone: Option<UtcOffset>,
    /// Meaning of dates such as 01/02/2025
    #[arg(long, value_name = "dmy|mdy")]
    pub date_order: Option<DateOrder>,
    /// Order to trust if times and lines disagree [default: times, unless a clock seems wrong]
    #[arg(long, value_name = "times|lines")]
    pub order: Option<EventOrder>,
}

impl ReadingArgs {
    fn options(&self) -> ReadOptions {
        let mut options = ReadOptions::default();
        (options.fields, options.ops, options.skip) =
            (self.field.clone(), self.op.clone(), self.skip.clone());
        options.patterns = self.pattern.clone();
        (options.time_unit, options.time_zone) = (self.time_unit, self.time_zone);
        (options.date_order, options.order) = (self.date_order, self.order);
        options
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum CheckFormat {
    Pretty,
    Json,
    Junit,
}

fn lease(text: &str) -> Result<LeaseTerm, String> {
    if text == "none" { Ok(LeaseTerm::Never) } else { text.parse().map(LeaseTerm::Of) }
}

pub(crate) fn check(args: &CheckArgs) -> Result<Exit, Refused> {
    check_writable(OutputKind::Diagram, args.svg.as_deref())?;
    let mut inputs = args.files.iter().map(|file| Input::open(file)).collect::<Result<Vec<_>, _>>()?;
    let checked = judge(args, &mut inputs)?;
    let exit = exit_code::of_history(&checked.report);
    if args.svg.as_deref().is_some_and(is_stdout) {
        print_data(&diagram::svg(&checked).unwrap_or_default());
        return Ok(exit);
    }
    match args.format {
        CheckFormat::Pretty => print(&text::text(&checked, terminal_width())),
        CheckFormat::Json => print_data(&json::line(&checked, exit)),
        CheckFormat::Junit => print_data(&junit::document(&checked)),
    }
    if let Some(path) = &args.svg {
        match diagram::svg(&checked) {
            Some(picture) => save_and_say("Wrote  ", OutputKind::Diagram, path, &picture)?,
            None => print_stderr("nothing to draw: there is no counter-example of tenures\n"),
        }
    }
    Ok(exit)
}

fn refused(args: &CheckArgs, refusal: &ReadError) -> Refused {
    let (file, line) = place(refusal.line);
    let file = display_name(&args.files[file]);
    Refused::bad(format!("{file}:{line}: {}", refusal.message), refusal.help.clone())
}

#[cfg(test)]
mod tests;
