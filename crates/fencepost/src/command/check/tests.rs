//! Tests of the verdicts, texts and exit codes of `check`.

use super::*;
use fencepost_report::history::Checked;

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
        log_delay: Span::from_secs(1),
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
history.jsonl · JSON Lines, version 1 · 4 lines · 4 events · 2 owners · 1 object
model fenced (guessed; --model changes it) · lease unknown · lines in their true order · lines at
  most 1s late (--log-delay)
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
    assert_eq!(exit_code::of_history(&checked.report), Exit::Unexpected);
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
    let json: serde_json::Value = serde_json::from_str(&json::line(&checked, Exit::Unexpected)).unwrap();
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
        exit_code::of_history(&checked(text, &args).unwrap().report)
    };
    let silent: String = DOUBLE.lines().take(2).map(|line| format!("{line}\n")).collect();
    assert_eq!(exit(&silent, |_| {}), Exit::Unclear);
    assert_eq!(exit(&silent, |args| args.lease = Some(LeaseTerm::Never)), Exit::Unexpected);
    let alone = &DOUBLE[..DOUBLE.find('\n').unwrap()];
    assert_eq!(exit(alone, |_| {}), Exit::Unclear);
    let declared = format!("{{\"history\": \"fencepost\", \"version\": 1}}\n{alone}");
    assert_eq!(exit(&declared, |_| {}), Exit::AsExpected);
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
