//! `fencepost check`: judges a history that was recorded elsewhere.

mod diagram;
mod events;
mod json;
mod junit;
mod story;
mod text;

use crate::output::{print, print_data, print_stderr, terminal_width};
use crate::output_file::{check_writable, is_stdout, save_and_say};
use crate::text_source::text_source;
use clap::{Args, ValueEnum};
use fencepost_explore::{Exit, Refused};
use fencepost_history::read::{Format, ReadError, Reader, Skipped};
use fencepost_history::{HistoryRules, HistoryVerdict, LeaseTerm, Model, NameTable, Report, judge_all};
use fencepost_model::Span;
use std::fs::File;
use std::io::{BufRead, Read, stdin};
use std::path::PathBuf;

#[derive(Debug, Args)]
pub(crate) struct CheckArgs {
    /// History as JSON Lines, Jepsen EDN or JSON, or Jepsen log lines; `-` reads standard input
    pub file: String,
    /// Kind of lock or object: mutex, owned-mutex, fenced, reentrant[:DEPTH],
    /// reentrant-fenced[:DEPTH], semaphore:K, ownerless-semaphore:K, rw, cas-register or set-full
    /// [default: guessed if the history is clear]
    #[arg(long, value_name = "MODEL")]
    pub model: Option<Model>,
    /// Duration of a lease, such as `10s`, or `none` if the lock is held until released
    #[arg(long, value_name = "DUR|none", value_parser = lease)]
    pub lease: Option<LeaseTerm>,
    /// Largest difference between two clocks, such as `50ms` [default: lines are in true order]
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
    file: String,
    format: Format,
    rules: HistoryRules,
    guessed: bool,
    owners: NameTable,
    keys: NameTable,
    skipped: Skipped,
    report: Report,
}

pub(crate) fn check(args: &CheckArgs) -> Result<Exit, Refused> {
    check_writable(&[args.svg.as_deref()])?;
    let checked = judge(args)?;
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

fn judge(args: &CheckArgs) -> Result<Checked, Refused> {
    let checked = read_and_judge(args, source(&args.file)?, false)?;
    if !checked.report.needs_search() || args.file == "-" {
        return Ok(checked);
    }
    read_and_judge(args, source(&args.file)?, true)
}

/// Reads and judges the history in one pass. With `search`, it also searches for a valid order of operations,
/// which keeps the whole history in memory.
fn read_and_judge(args: &CheckArgs, source: impl BufRead, search: bool) -> Result<Checked, Refused> {
    let unreadable = |refusal: ReadError| refused(&args.file, &refusal);
    let mut reader = Reader::open(source, None).map_err(unreadable)?;
    let model = match args.model {
        Some(model) => model,
        None => reader.guess_model().map_err(unreadable)?.ok_or_else(|| unknown_model(&args.file))?,
    };
    let rules = HistoryRules {
        lease: args.lease.unwrap_or(LeaseTerm::Unknown),
        clock_error: args.clock_error,
        order_shows_beliefs: args.clock_error.is_some() || reader.is_one_clock().map_err(unreadable)?,
        max_search_steps: args.budget,
        search,
        ..HistoryRules::of(model)
    };
    let report = judge_all(&mut reader, rules).map_err(unreadable)?;
    Ok(Checked {
        file: args.file.clone(),
        format: reader.format(),
        rules,
        guessed: args.model.is_none(),
        owners: reader.owners().clone(),
        keys: reader.keys().clone(),
        skipped: reader.skipped(),
        report,
    })
}

/// Opens a file or standard input.
fn source(file: &str) -> Result<Box<dyn BufRead>, Refused> {
    let cannot =
        |error: std::io::Error| Refused::unreadable(file, error, "give a file, or `-` for standard input");
    let raw: Box<dyn Read> = match file {
        "-" => Box::new(stdin()),
        file => Box::new(File::open(file).map_err(cannot)?),
    };
    text_source(raw).map_err(cannot)
}

fn refused(file: &str, refusal: &ReadError) -> Refused {
    let file = display_name(file);
    Refused::bad(format!("{file}:{}: {}", refusal.line, refusal.message), refusal.help.clone())
}

/// The name of the input in messages.
fn display_name(file: &str) -> &str {
    if file == "-" { "standard input" } else { file }
}

fn unknown_model(file: &str) -> Refused {
    Refused::bad(
        format!("`{file}` does not say which kind of lock it is about"),
        "add --model with mutex (anybody may release it), owned-mutex, fenced, reentrant, reentrant-fenced, \
               semaphore:K or rw",
    )
}

impl Checked {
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
            file: "history.jsonl".to_owned(),
            model: model.map(|model| model.parse().unwrap()),
            lease: None,
            clock_error: None,
            budget: 1_000,
            format: CheckFormat::Pretty,
            svg: None,
        }
    }

    fn checked(text: &str, args: &CheckArgs) -> Result<Checked, Refused> {
        read_and_judge(args, text.as_bytes(), false)
    }

    #[test]
    fn a_double_grant_is_told_and_drawn() {
        let checked = checked(DOUBLE, &args(None)).unwrap();
        let expected = "\
history.jsonl · JSON Lines, version 1 · 2 owners · 1 object · 4 events
model fenced (guessed; --model changes it) · lease unknown · lines in their true order
`refused` did not happen; `unknown`, and calls that never ended, may happen at any time or never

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
