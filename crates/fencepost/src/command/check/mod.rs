//! `fencepost check`: judges a history that was recorded elsewhere.

mod diagram;
mod events;
mod input;
mod json;
mod junit;
mod story;
mod text;

use crate::output::{print, print_data, print_stderr, terminal_width};
use crate::output_file::{check_writable, is_stdout, save_and_say};
use clap::{Args, ValueEnum};
use fencepost_explore::{Exit, Refused};
use fencepost_history::read::{
    DateOrder, EventOrder, FieldName, Format, OpName, ReadError, ReadNote, ReadOptions, Reader, Skipped,
    TimeUnit, UtcOffset, place, printable,
};
use fencepost_history::{
    HistoryOwnerId, HistoryRules, HistoryVerdict, LeaseTerm, Model, NameTable, ObjectId, Report, judge_all,
};
use fencepost_model::Span;
use input::Input;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(crate) struct CheckArgs {
    /// History as JSON, logfmt, CSV or Jepsen EDN; `-` reads standard input. Several files are merged by
    /// their times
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
    /// Leave out lines that contain this text; can be repeated
    #[arg(long, value_name = "TEXT", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub skip: Vec<String>,
    /// Unit of times that are numbers: s, ms, us or ns [default: inferred for dates, otherwise ns]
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

/// Judges the history in one pass if that is enough. Reads it again if it has to be sorted or searched.
fn judge(args: &CheckArgs, inputs: &mut [Input]) -> Result<Checked, Refused> {
    input::check_distinct(&args.files)?;
    let (mut options, mut search) = (args.reading.options(), false);
    options.sort = inputs.len() > 1 && options.order != Some(EventOrder::Lines);
    loop {
        let sources = inputs.iter_mut().map(Input::text).collect::<Result<_, _>>()?;
        let mut reader = Reader::open_all(sources, &options).map_err(|error| refused(args, &error))?;
        let judged = judge_events(args, &mut reader, search);
        if reader.needs_sorting() && !options.sort {
            options.sort = true;
            continue;
        }
        let (rules, report) = judged?;
        if report.needs_search() && !search {
            search = true;
            continue;
        }
        let checked = Checked::new(args, reader, rules, report, options.sort);
        return match &checked.doubt {
            Some(doubt) if matches!(checked.exit(), Exit::AsExpected | Exit::NothingSelected) => {
                Err(refused(args, doubt))
            }
            _ => Ok(checked),
        };
    }
}

/// Judges the events of a reader. With `search`, it also searches for a valid order of operations, which
/// keeps the whole history in memory.
fn judge_events(
    args: &CheckArgs,
    reader: &mut Reader<'_>,
    search: bool,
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
        max_search_steps: args.budget,
        search,
        ..HistoryRules::of(model)
    };
    // The smallest clock error leaves the order of equal times open.
    let clock_error = rules.clock_error.max(reader.has_tied_handover().then_some(Span(1)));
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

fn refused(args: &CheckArgs, refusal: &ReadError) -> Refused {
    let (file, line) = place(refusal.line);
    let file = display_name(&args.files[file]);
    Refused::bad(format!("{file}:{line}: {}", refusal.message), refusal.help.clone())
}

/// The name of the input in messages.
fn display_name(file: &str) -> String {
    if file == "-" { "standard input".to_owned() } else { printable(file) }
}

fn unknown_model(file: &str) -> Refused {
    Refused::bad(
        format!("`{}` does not say which kind of lock it is about", printable(file)),
        "add --model with mutex (anybody may release it), owned-mutex, fenced, reentrant, reentrant-fenced, \
               semaphore:K or rw",
    )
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
        let has_tied_handover = reader.has_tied_handover();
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
        if !self.rules.order_shows_beliefs && self.rules.model.has_tenures() {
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
mod tests {
    use super::*;

    const DOUBLE: &str = r#"{"t": 1000000000, "who": "a", "lock": "orders", "op": "acquired", "token": 1}
{"t": 3000000000, "who": "b<", "lock": "orders", "op": "acquired", "token": 2}
{"t": 8000000000, "who": "a", "lock": "orders", "op": "releasing"}
{"t": 8000000001, "who": "a", "lock": "orders", "op": "released"}
"#;

    fn args(model: Option<&str>) -> CheckArgs {
        CheckArgs {
            files: vec!["history.jsonl".to_owned()],
            model: model.map(|model| model.parse().unwrap()),
            lease: None,
            clock_error: None,
            budget: 1_000,
            format: CheckFormat::Pretty,
            svg: None,
            reading: ReadingArgs::default(),
        }
    }

    fn checked(text: &str, args: &CheckArgs) -> Result<Checked, Refused> {
        judge(args, &mut [Input::stream("history.jsonl", Box::new(std::io::Cursor::new(text.to_owned())))])
    }

    #[test]
    fn a_double_grant_is_told_and_drawn() {
        let checked = checked(DOUBLE, &args(None)).unwrap();
        let expected = "\
history.jsonl · JSON Lines, version 1 · 2 owners · 1 object · 4 events
model fenced (guessed; --model changes it) · lease unknown · lines in their true order
`refused` did not happen; `unknown`, and calls that never ended, may happen at any time or never

How the history was read
  the unit of the times is not certain: nanoseconds are assumed (--time-unit)

  exclusive-grant    BROKEN      a and b< overlap for 5s, lines 1, 2 and 3
  exclusive-belief   not offered
  fencing            holds
  ownership          holds

exclusive-grant
           service  a           b<          resource
   line 1           ┐ holds #1
   line 2           │           ┐ holds #2   ✗ grant
   line 3           ┘ releases  │

  line 1  t 1000000000  a   acquired, token 1
  line 2  t 3000000000  b<  acquired, token 2
  line 3  t 8000000000  a   releasing

Not shown by this history
  belief: whether two owners believed at once needs clocks that can be trusted (--clock-error)
  effect: what reached the resource needs its own `read` and `write` lines, with tokens or tenures

Next  fencepost explain exclusive-grant
";
        let text = anstream::adapter::strip_str(&text::text(&checked, 100)).to_string();
        assert_eq!(text, expected);
        let narrow = anstream::adapter::strip_str(&text::text(&checked, 80)).to_string();
        assert!(narrow.lines().all(|line| line.chars().count() <= 80), "{narrow}");
        let picture = diagram::svg(&checked).unwrap();
        assert!(picture.starts_with("<svg") && picture.contains("line 2"), "{picture}");
        assert!(picture.contains("a and b&lt; overlap for 5s"), "{picture}");
        assert_eq!(checked.exit(), Exit::Unexpected);
    }

    /// Sometimes only an old holder's late write reveals that two owners thought they held the lock. The
    /// diagram must then show both the writer and the owner that got the lock meanwhile.
    #[test]
    fn a_belief_that_a_write_shows_is_drawn_with_both_owners() {
        let text = r#"{"history": "fencepost", "version": 1, "clocks": "one"}
{"t": 1000000000, "who": "a", "lock": "orders", "op": "acquired"}
{"t": 3000000000, "who": "b", "lock": "orders", "op": "acquired"}
{"t": 8000000000, "who": "a", "lock": "orders", "op": "write"}
"#;
        let checked = checked(text, &args(Some("owned-mutex"))).unwrap();
        let text = anstream::adapter::strip_str(&text::text(&checked, 100)).to_string();
        assert!(
            text.contains("exclusive-belief   BROKEN      a and b overlap for 5s, lines 2, 3 and 4"),
            "{text}"
        );
        assert!(text.contains("✗ belief") && !text.contains("not shown: "), "{text}");
    }

    #[test]
    fn json_and_junit_report_the_same_violation() {
        let checked = checked(DOUBLE, &args(None)).unwrap();
        let json: serde_json::Value = serde_json::from_str(&json::line(&checked)).unwrap();
        assert_eq!(json["properties"][0]["verdict"], "broken");
        assert_eq!(json["properties"][0]["events"][1]["line"], 2);
        assert_eq!(json["exit"], 1);
        let junit = junit::document(&checked);
        assert!(junit.contains(r#"failures="1" errors="0""#), "{junit}");
        assert!(junit.contains("a and b&lt; overlap"), "{junit}");
    }

    #[test]
    fn the_exit_code_is_the_worst_of_the_verdicts() {
        let exit = |text: &str, change: fn(&mut CheckArgs)| {
            let mut args = args(Some("owned-mutex"));
            change(&mut args);
            checked(text, &args).unwrap().exit()
        };
        let silent: String = DOUBLE.lines().take(2).map(|line| format!("{line}\n")).collect();
        assert_eq!(exit(&silent, |_| {}), Exit::Unclear);
        assert_eq!(exit(&silent, |args| args.lease = Some(LeaseTerm::Never)), Exit::Unexpected);
        assert_eq!(exit(&DOUBLE[..DOUBLE.find('\n').unwrap()], |_| {}), Exit::AsExpected);
        assert_eq!(exit(r#"{"history": "fencepost", "version": 1}"#, |_| {}), Exit::NothingSelected);
    }

    #[test]
    fn what_cannot_be_judged_is_refused_with_its_line() {
        let message = |text: &str, model| {
            let Err(refused) = checked(text, &args(model)) else { panic!("{text} was judged") };
            assert_eq!(refused.exit(), Exit::Usage);
            refused.to_string()
        };
        let lock = "{:process 0 :type :invoke :f :acquire}";
        assert!(message(lock, None).contains("owned-mutex"));
        assert!(message(lock, Some("cas-register")).contains("history.jsonl:1: `acquire`"));
        assert!(message("{\"who\": \"a\"}", None).contains("history.jsonl:1: there is no `op`"));
    }
}
