//! `fencepost check`: judges a history that was recorded elsewhere.

mod diagram;
mod events;
mod input;
mod json;
mod judging;
mod junit;
mod story;
mod text;

use crate::output::{print, print_data, print_stderr, terminal_width};
use crate::output_file::{check_writable, is_stdout, save_and_say};
use clap::{Args, ValueEnum};
use fencepost_history::read::{
    DateOrder, EventOrder, FieldName, Format, LinePattern, OpName, OtherGuess, ReadError, ReadNote,
    ReadOptions, Reader, Skipped, TimeUnit, UtcOffset, WrittenTime, place, printable,
};
use fencepost_history::{
    HistoryOwnerId, HistoryRules, HistoryVerdict, LeaseTerm, Model, NameTable, ObjectId, Report, Stamp,
};
use fencepost_model::Span;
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
    /// Largest difference between two clocks, such as `50ms` [default: clocks are exact]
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

/// The result of checking a history file: its verdicts, and the names and options needed to print them.
struct Checked {
    files: Vec<String>,
    format: Format,
    syntax: &'static str,
    /// The rules as the user stated them.
    rules: HistoryRules,
    is_sorted: bool,
    /// Whether the user said that the lines are in their true order, whatever their times are.
    trusts_lines: bool,
    has_tied_handover: bool,
    notes: Vec<ReadNote>,
    /// The reason why the history is not known to hold, even if no violation is found.
    doubt: Option<ReadError>,
    /// Whether the times might be in another unit.
    is_unit_open: bool,
    /// The other ways to read the history that could change its verdict.
    other_guesses: Vec<OtherGuess>,
    changes_hands: bool,
    lines: u64,
    /// The times of the events that are shown.
    written: Vec<WrittenTime>,
    guessed: bool,
    owners: NameTable,
    keys: NameTable,
    skipped: Skipped,
    report: Report,
}

pub(crate) fn check(args: &CheckArgs) -> Result<Exit, Refused> {
    check_writable(&[args.svg.as_deref()])?;
    let mut inputs = args.files.iter().map(|file| Input::open(file)).collect::<Result<Vec<_>, _>>()?;
    let checked = judge(args, &mut inputs)?;
    if args.svg.as_deref().is_some_and(is_stdout) {
        print_data(&diagram::svg(&checked).unwrap_or_default());
        return Ok(checked.exit());
    }
    match args.format {
        CheckFormat::Pretty => print(&text::text(&checked, terminal_width())),
        CheckFormat::Json => print_data(&json::line(&checked)),
        CheckFormat::Junit => print_data(&junit::document(&checked)),
    }
    if let Some(path) = &args.svg {
        match diagram::svg(&checked) {
            Some(picture) => save_and_say("Wrote  ", path, &picture)?,
            None => print_stderr("nothing to draw: there is no counter-example of tenures\n"),
        }
    }
    Ok(checked.exit())
}

fn refused(args: &CheckArgs, refusal: &ReadError) -> Refused {
    let (file, line) = place(refusal.line);
    let file = display_name(&args.files[file]);
    Refused::bad(format!("{file}:{line}: {}", refusal.message), refusal.help.clone())
}

/// The name of the input in messages.
fn display_name(file: &str) -> String {
    if file == "-" { "standard input".to_owned() } else { printable(file) }
}

impl Checked {
    fn new(
        args: &CheckArgs,
        reader: Reader<'_>,
        rules: HistoryRules,
        report: Report,
        is_sorted: bool,
    ) -> Checked {
        let (format, syntax, skipped) = (reader.format(), reader.syntax(), reader.skipped());
        let (notes, doubt) = (reader.notes().to_vec(), reader.doubt().cloned());
        let (has_tied_handover, is_unit_open) = (reader.has_tied_handover(), reader.unit_doubt().is_some());
        let other_guesses = reader.other_guesses(matches!(report.worst(), HistoryVerdict::Violated(_)));
        let (changes_hands, lines) = (reader.changes_hands(), reader.lines());
        let [owners, keys] = reader.into_names();
        Checked {
            files: args.files.clone(),
            format,
            syntax,
            rules,
            is_sorted,
            trusts_lines: args.reading.order == Some(EventOrder::Lines),
            has_tied_handover,
            notes,
            doubt,
            is_unit_open,
            other_guesses,
            changes_hands,
            lines,
            written: Vec::new(),
            guessed: args.model.is_none(),
            owners,
            keys,
            skipped,
            report,
        }
    }

    /// The names of the files, for people.
    fn title(&self) -> String {
        self.files.iter().map(|file| display_name(file)).collect::<Vec<_>>().join(", ")
    }

    /// The name of an owner, safe to print.
    fn owner(&self, who: HistoryOwnerId) -> String {
        printable(self.owners.name(who.0))
    }

    /// The name of a lock, safe to print.
    fn key(&self, key: ObjectId) -> String {
        printable(self.keys.name(key.0))
    }

    /// Names a line: `line 3`, or `a.log:3` if there are several files.
    fn position(&self, line: u64) -> String {
        match (place(line), self.files.len()) {
            ((_, line), 1) => format!("line {line}"),
            ((file, line), _) => format!("{}:{line}", display_name(&self.files[file])),
        }
    }

    /// The time of an event as its line has it; `None` if it has none.
    fn time(&self, stamp: Stamp) -> Option<String> {
        let at = stamp.at?;
        let written = self.written.iter().find(|time| (time.line, time.at) == (stamp.line, at));
        Some(written.map_or_else(|| at.to_string(), |time| time.text.clone()))
    }

    /// Returns what was inferred or left out while the history was read.
    fn reading_notes(&self) -> Vec<String> {
        let note = |note: &ReadNote| match note.line {
            Some(line) => format!("{}: {}", self.position(line), note.text),
            None => note.text.clone(),
        };
        let sorted = match self.rules.clock_error {
            _ if !self.is_sorted => None,
            Some(_) => Some("events were sorted by their times"),
            None => {
                Some("events were sorted by their times; --clock-error says how far the clocks may differ")
            }
        };
        self.notes.iter().map(note).chain(sorted.map(str::to_owned)).collect()
    }

    fn exit(&self) -> Exit {
        if self.report.events == 0 {
            return Exit::NothingSelected;
        }
        let exits = self.report.rows.iter().map(|row| match row.opinion {
            HistoryVerdict::Violated(_) => Exit::Unexpected,
            HistoryVerdict::Unclear(_) => Exit::Unclear,
            HistoryVerdict::Holds | HistoryVerdict::NotOffered => Exit::AsExpected,
        });
        exits.fold(Exit::AsExpected, Exit::worst)
    }

    /// Returns notes on what could not be checked because the history lacks the necessary data.
    fn not_shown(&self) -> Vec<&'static str> {
        let mut notes = Vec::new();
        if self.report.of("exclusive-belief") == Some(&HistoryVerdict::NotOffered) {
            notes.push(
                "belief: whether two owners believed at once needs clocks that can be trusted (--clock-error)",
            );
        }
        if self.report.of("exclusive-effect").is_none() && self.rules.model.has_tenures() {
            notes
                .push("effect: what reached the resource needs its own `read` and `write` lines, with tokens or tenures");
        }
        notes
    }
}

#[cfg(test)]
mod tests;
