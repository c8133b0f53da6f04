//! Tests that valid histories are read and judged correctly, and that invalid ones are refused.

use super::reading::events;
use fencepost_history::read::{Reader, TimeRequirements};
use fencepost_history::{
    Certainty, HistoryJudge, HistoryRules, HistoryVerdict, LeaseTerm, Model, Phase, Report, Uncertainty,
    ViolationKind, judge_all,
};
use fencepost_model::Span;

pub fn judged(text: &str, rules: HistoryRules) -> Report {
    HistoryJudge::new(rules).judge(&events(text.as_bytes(), None).unwrap())
}

fn strict(model: &str) -> HistoryRules {
    HistoryRules { lease: LeaseTerm::Never, ..HistoryRules::of(model.parse().unwrap()) }
}

fn with_beliefs(model: &str) -> HistoryRules {
    HistoryRules { order_shows_beliefs: true, ..HistoryRules::of(model.parse().unwrap()) }
}

const CLEAN: &str = "
{:process 0, :type :invoke, :f :acquire, :value nil, :index 0, :time 10}
{:process 0 :type :ok :f :acquire :value nil}
{:process 0 :type :invoke :f :release :value nil}{:process 0 :type :ok :f :release :value nil}
";

#[test]
fn every_way_to_write_a_history_gives_the_same_events() {
    let vector = format!("[{CLEAN}]");
    let list = format!("({CLEAN})");
    let commented = format!("; a comment, with }} and [\n#_ {{:left \"out\"}}\n{CLEAN}; {{");
    let several_lines =
        CLEAN.replace(", :value nil", "\n  ,, :error \"a } in a \\\" string\" ; {\n  :value nil");
    let tagged = CLEAN.replacen('{', "#jepsen.history.Op{", 1);
    let json = r#"[{"process": 0, "type": "invoke", "f": "acquire", "value": null, "index": 0, "time": 10},
        {"process": 0, "type": "ok", "f": "acquire", "value": null},
        {"process": 0, "type": "invoke", "f": "release", "value": null},
        {"process": 0, "type": "ok", "f": "release", "value": null}]"#;
    let bare_json = json.replace(['[', ']'], "").replace("},", "}");
    let log = "a line of something else\nINFO  jepsen.util - 0\t:invoke\t:acquire\tnil\n\
        INFO jepsen.util - 0 :ok :acquire nil\nINFO jepsen.util - :nemesis :info :start {:a \"}\n\
        0 :invoke :release nil\n0 :ok :release nil\n";
    let phases = |text: &str| -> Vec<_> {
        let events = events(text.as_bytes(), None).unwrap_or_else(|refusal| panic!("{text}\n{refusal:?}"));
        events.iter().map(|event| (event.stamp.n, event.phase, event.action)).collect()
    };
    let expected = phases(CLEAN);
    assert_eq!(expected.len(), 4);
    for text in [&vector, &list, &commented, &several_lines, &tagged, json, &bare_json, log] {
        assert_eq!(phases(text), expected, "{text}");
    }
}

#[test]
fn what_is_no_call_is_left_out() {
    let text = format!(
        "{{:process :nemesis, :type :info, :f :start, :value {{:a [1 2]}}}}\n{{:process 7 :type :info :f :note}}{CLEAN}"
    );
    let mut reader = Reader::open(text.as_bytes(), None).unwrap();
    while reader.next_event().unwrap().is_some() {}
    assert_eq!(reader.skipped().not_calls, 2);
}

#[test]
fn tuples_split_a_history_by_key() {
    let text = r"
{:process 0 :type :invoke :f :write :value [x 1]} {:process 0 :type :ok :f :write :value [x 1]}
{:process 0 :type :invoke :f :read :value [y nil]} {:process 0 :type :ok :f :read :value [y nil]}
{:process 0 :type :invoke :f :cas :value [x [1 2]]} {:process 0 :type :ok :f :cas :value [x [1 2]]}";
    let report = judged(text, strict("cas-register"));
    assert_eq!(report.of("linearizable"), Some(&HistoryVerdict::Holds));
    let wrong = text.replace(":ok :f :read :value [y nil]", ":ok :f :read :value [y 1]");
    assert!(matches!(judged(&wrong, strict("cas-register")).worst(), HistoryVerdict::Violated(_)));
}

#[test]
fn the_owner_is_the_named_client_and_not_the_process() {
    // Process 5 takes over from process 0 after the `:info`. Both act for the client `n1`.
    let text = r#"
{:process 0 :type :invoke :f :acquire :value "u1"} {:process 0 :type :ok :f :acquire :value {:client "n1" :fence 1 :uid "u1"}}
{:process 0 :type :invoke :f :release :value "u2"} {:process 0 :type :info :f :release :value "u2"}
{:process 5 :type :invoke :f :release :value "u1"} {:process 5 :type :ok :f :release :value {:client "n1" :fence 0 :uid "u1"}}"#;
    let mut rules = strict("fenced");
    assert!(judged(text, rules).needs_search(), "n1 went on after an unknown outcome");
    rules.search = true;
    assert_eq!(judged(text, rules).worst(), &HistoryVerdict::Holds);
}

#[test]
fn a_double_grant_is_shown_by_the_lines_of_two_calls() {
    let text = r#"{"history": "fencepost", "version": 1}
{"t": 1, "who": "a", "lock": "orders", "op": "acquiring"}
{"t": 2, "who": "a", "lock": "orders", "op": "acquired", "token": 1}
{"t": 3, "who": "b", "lock": "orders", "op": "acquiring"}
{"t": 4, "who": "b", "lock": "orders", "op": "acquired", "token": 2}
{"t": 9, "who": "a", "lock": "orders", "op": "releasing"}
{"t": 9, "who": "a", "lock": "orders", "op": "released"}"#;
    let report = judged(text, HistoryRules::of(Model::Fenced));
    let Some(HistoryVerdict::Violated(example)) = report.of("exclusive-grant") else { panic!("{report:?}") };
    let story = ViolationKind::Overlap { certainty: Certainty::Certain, lasted: Some(Span(5)) };
    assert_eq!(example.story, story);
    let lines: Vec<u64> = example.events.iter().map(|event| event.stamp.line).collect();
    assert_eq!(lines, [3, 5, 6]);
    assert_eq!(report.of("fencing"), Some(&HistoryVerdict::Holds));
}

#[test]
fn a_take_over_after_a_silent_owner_is_unclear_unless_the_lease_is_known() {
    let text = r#"{"t": 0, "who": "a", "op": "acquiring"}
{"t": 1, "who": "a", "op": "acquired"}
{"t": 100, "who": "b", "op": "acquiring"}
{"t": 101, "who": "b", "op": "acquired"}"#;
    let by = |lease| judged(text, HistoryRules { lease, ..HistoryRules::of(Model::OwnedMutex) });
    assert!(matches!(by(LeaseTerm::Unknown).worst(), HistoryVerdict::Unclear(Uncertainty::SilentOwner(_))));
    assert!(matches!(by(LeaseTerm::Of(Span(102))).worst(), HistoryVerdict::Violated(_)));
    assert_eq!(by(LeaseTerm::Of(Span(101))).worst(), &HistoryVerdict::Holds);
    assert!(matches!(by(LeaseTerm::Never).worst(), HistoryVerdict::Violated(_)));
}

#[test]
fn an_overlap_within_the_clock_error_is_only_possible() {
    let text = r#"{"t": 0, "who": "a", "op": "acquired"}
{"t": 100, "who": "b", "op": "acquired"}
{"t": 150, "who": "a", "op": "releasing"}
{"t": 300, "who": "b", "op": "releasing"}"#;
    let by = |text: &str, nanos| {
        judged(text, HistoryRules { clock_error: Some(Span(nanos)), ..strict("owned-mutex") })
    };
    assert!(matches!(by(text, 49).worst(), HistoryVerdict::Violated(_)));
    assert!(matches!(by(text, 50).worst(), HistoryVerdict::Unclear(Uncertainty::Possible(_))));
    let apart = text.replace("\"t\": 100", "\"t\": 160");
    let mut lines: Vec<&str> = apart.lines().collect();
    lines.swap(1, 2);
    let sorted = lines.join("\n");
    assert_eq!(by(&sorted, 10).worst(), &HistoryVerdict::Holds);
    assert!(matches!(by(&sorted, 11).worst(), HistoryVerdict::Unclear(Uncertainty::Possible(_))));
}

/// A release that was refused or never answered does not prove that the lease was still running.
#[test]
fn only_a_release_that_was_done_proves_that_the_lease_had_not_run_out() {
    let text = r#"{"who": "a", "op": "acquired"}
{"who": "b", "op": "acquired"}
{"who": "a", "op": "releasing"}
{"who": "a", "op": "released"}"#;
    let by = |end: &str, lease| {
        let text = text.replace(r#""released""#, end);
        let report = judged(&text, HistoryRules { lease, ..HistoryRules::of(Model::OwnedMutex) });
        report.of("exclusive-grant").cloned()
    };
    assert!(matches!(by(r#""released""#, LeaseTerm::Unknown), Some(HistoryVerdict::Violated(_))));
    for end in [r#""unknown""#, r#""refused""#] {
        assert!(
            matches!(by(end, LeaseTerm::Unknown), Some(HistoryVerdict::Unclear(Uncertainty::SilentOwner(_)))),
            "{end}"
        );
        assert!(matches!(by(end, LeaseTerm::Never), Some(HistoryVerdict::Violated(_))), "{end}");
    }
}

#[test]
fn each_of_the_three_views_is_judged_by_its_own_lines() {
    let text = r#"{"t": 1, "who": "a", "op": "granted", "tenure": 1}
{"t": 2, "who": "a", "op": "acquired", "tenure": 1}
{"t": 5, "who": "a", "op": "ended", "tenure": 1}
{"t": 6, "who": "b", "op": "granted", "tenure": 2}
{"t": 7, "who": "b", "op": "acquired", "tenure": 2}
{"t": 8, "who": "b", "op": "read", "tenure": 2}
{"t": 9, "who": "a", "op": "write", "tenure": 1}
{"t": 9, "who": "a", "op": "lost", "tenure": 1}"#;
    let trusted = with_beliefs("fenced");
    let is_broken = |text: &str, property| {
        matches!(judged(text, trusted).of(property), Some(HistoryVerdict::Violated(_)))
    };
    assert_eq!(judged(text, trusted).of("exclusive-grant"), Some(&HistoryVerdict::Holds));
    assert!(is_broken(text, "exclusive-belief"));
    assert!(is_broken(text, "exclusive-effect"));
    let twice = text.replace(r#""t": 6"#, r#""t": 4"#);
    let mut lines: Vec<&str> = twice.lines().collect();
    lines.swap(2, 3);
    assert!(is_broken(&lines.join("\n"), "exclusive-grant"));
    let late = text.replace(r#""write""#, r#""read""#);
    assert_eq!(judged(&late, trusted).of("exclusive-effect"), Some(&HistoryVerdict::Holds));
    let told_in_time = text.replace(r#""ended", "tenure": 1}"#, r#""lost", "tenure": 1}"#);
    assert!(!is_broken(&told_in_time, "exclusive-belief"));
}

/// An overlap after the first owner's lease has run out is "unclear", because that owner may have given up
/// the lock without logging it.
#[test]
fn a_belief_past_the_lease_is_unclear() {
    let text = r#"{"t": 0, "who": "a", "op": "acquiring"}
{"t": 1, "who": "a", "op": "acquired"}
{"t": 50, "who": "b", "op": "acquiring"}
{"t": 50, "who": "b", "op": "acquired"}
{"t": 60, "who": "a", "op": "releasing"}
{"t": 61, "who": "a", "op": "refused"}"#;
    let by = |text: &str, nanos| {
        let rules = HistoryRules { lease: LeaseTerm::Of(Span(nanos)), ..with_beliefs("owned-mutex") };
        judged(text, rules).of("exclusive-belief").cloned()
    };
    assert!(matches!(by(text, 51), Some(HistoryVerdict::Violated(_))));
    assert!(matches!(by(text, 50), Some(HistoryVerdict::Unclear(Uncertainty::SilentOwner(_)))));
    let reported = text.replace("releasing", "lost").replace(r#""refused""#, r#""read""#);
    assert!(matches!(by(&reported, 50), Some(HistoryVerdict::Violated(_))));
}

/// An owner that writes after somebody else got the lock violates `exclusive-belief`, even if its last
/// renewal had an unknown outcome.
#[test]
fn who_still_writes_still_believes() {
    let text = r#"{"history": "fencepost", "version": 1, "clocks": "one"}
{"t": 10, "who": "a", "op": "acquired"}
{"t": 20, "who": "a", "op": "write"}
{"t": 30, "who": "a", "op": "extending"}
{"t": 40, "who": "a", "op": "unknown"}
{"t": 50, "who": "b", "op": "acquiring"}
{"t": 51, "who": "b", "op": "acquired"}
{"t": 60, "who": "a", "op": "write"}"#;
    let rules = with_beliefs("owned-mutex");
    let belief = |text: &str, rules| judged(text, rules).of("exclusive-belief").cloned();
    let Some(HistoryVerdict::Violated(shown)) = belief(text, rules) else {
        panic!("{:?}", belief(text, rules))
    };
    assert_eq!(shown.events.last().map(|event| event.stamp.line), Some(8), "the write shows it");
    assert!(matches!(shown.story, ViolationKind::Overlap { lasted: Some(Span(9)), .. }), "{shown:?}");
    // Any operation, even a read or a refused write, shows that its owner still thinks it holds the lock.
    for other in [r#""write", "accepted": false"#, r#""read""#, r#""charge""#] {
        let text = text.replace(
            r#""t": 60, "who": "a", "op": "write""#,
            &format!(r#""t": 60, "who": "a", "op": {other}"#),
        );
        assert!(matches!(belief(&text, rules), Some(HistoryVerdict::Violated(_))), "{text}");
    }
    // The verdict is unclear if the first owner's last write came before the second grant, or within the
    // clock error of it.
    let silent = text.replace(r#""t": 60, "who": "a""#, r#""t": 60, "who": "b""#);
    assert!(matches!(belief(&silent, rules), Some(HistoryVerdict::Unclear(Uncertainty::SilentOwner(_)))));
    let vague = HistoryRules { clock_error: Some(Span(9)), ..rules };
    assert!(matches!(belief(text, vague), Some(HistoryVerdict::Unclear(_))));
    // A write that arrives after the release is not a violation, because it may have been sent earlier.
    let released = text.replace("extending", "releasing").replace("unknown", "released");
    assert_eq!(belief(&released, rules), Some(HistoryVerdict::Holds));
}

/// After two acquires and two releases, the owner no longer thinks it holds the lock, even if one release has
/// an unknown outcome.
#[test]
fn a_release_of_unknown_outcome_counts_for_the_belief() {
    let text = r#"{"t": 1, "who": "a", "op": "acquired"}
{"t": 2, "who": "a", "op": "acquired"}
{"t": 3, "who": "a", "op": "releasing"}
{"t": 4, "who": "a", "op": "unknown"}
{"t": 5, "who": "a", "op": "releasing"}
{"t": 6, "who": "a", "op": "released"}
{"t": 7, "who": "b", "op": "acquired"}"#;
    let rules = with_beliefs("reentrant:3");
    assert_eq!(judged(text, rules).of("exclusive-belief"), Some(&HistoryVerdict::Holds));
    let refused = text.replace("unknown", "refused");
    assert_ne!(
        judged(&refused, rules).of("exclusive-belief"),
        Some(&HistoryVerdict::Holds),
        "it still counts one"
    );
}

#[test]
fn an_exclusive_grant_beside_a_shared_one_is_one_too_many() {
    let rules = HistoryRules::of(Model::Rw);
    let modes = |first: &str, second: &str| {
        let text = format!(
            r#"{{"t": 1, "who": "a", "op": "granted", "mode": "{first}"}}
{{"t": 2, "who": "b", "op": "granted", "mode": "{second}"}}
{{"t": 3, "who": "a", "op": "ended"}}"#
        );
        judged(&text, rules).of("exclusive-grant").cloned()
    };
    assert!(matches!(modes("shared", "exclusive"), Some(HistoryVerdict::Violated(_))));
    assert!(matches!(modes("exclusive", "shared"), Some(HistoryVerdict::Violated(_))));
    assert_eq!(modes("shared", "shared"), Some(HistoryVerdict::Holds));
}

/// A try-lock that completes with `:ok` and the value `false` has not acquired the lock.
#[test]
fn a_try_is_a_call_of_its_own() {
    let text = |call: &str, value: &str| {
        format!(
            "{{:process 0 :type :invoke :f :acquire :value nil}} {{:process 0 :type :ok :f :acquire :value nil}}
{{:process 1 :type :invoke :f :{call} :value nil}} {{:process 1 :type :ok :f :{call} :value {value}}}
{{:process 0 :type :invoke :f :release :value nil}} {{:process 0 :type :ok :f :release :value nil}}"
        )
    };
    for call in ["try-acquire", "tryLock", "try-lock", "try_acquire", "TryLock"] {
        assert_eq!(
            judged(&text(call, "false"), strict("owned-mutex")).worst(),
            &HistoryVerdict::Holds,
            "{call}"
        );
        let had = judged(&text(call, "true"), strict("owned-mutex"));
        assert!(matches!(had.of("exclusive-grant"), Some(HistoryVerdict::Violated(_))), "{call}: {had:?}");
    }
    let keyed = text("try-acquire", "[x false]").replace(":value nil", ":value [x nil]");
    assert_eq!(judged(&keyed, strict("owned-mutex")).worst(), &HistoryVerdict::Holds);
}

#[test]
fn a_release_that_was_only_logged_afterwards_proves_no_overlap() {
    let text = r#"{"who": "a", "op": "acquired"}
{"who": "b", "op": "acquired"}
{"who": "a", "op": "released"}"#;
    let report = judged(text, HistoryRules::of(Model::OwnedMutex));
    assert!(matches!(report.worst(), HistoryVerdict::Unclear(Uncertainty::Possible(_))), "{report:?}");
}

#[test]
fn a_stale_write_is_damage_done() {
    let text = r#"{"who": "b", "op": "read", "token": 2}
{"who": "a", "op": "write", "token": 1, "accepted": false}
{"who": "a", "op": "write", "token": 1}"#;
    let report = judged(text, HistoryRules::of(Model::Fenced));
    assert!(matches!(report.of("exclusive-effect"), Some(HistoryVerdict::Violated(_))), "{report:?}");
}

#[test]
fn sets_lose_elements_and_show_them_late() {
    let text = "{:process 0 :type :invoke :f :add :value 1} {:process 0 :type :ok :f :add :value 1}
{:process 1 :type :invoke :f :read :value nil} {:process 1 :type :ok :f :read :value #{}}";
    let last = " {:process 1 :type :invoke :f :read :value nil} {:process 1 :type :ok :f :read :value #{1}}";
    let story = |text: &str| match judged(text, HistoryRules::of(Model::SetFull)).worst() {
        HistoryVerdict::Violated(example) => Some(example.story),
        _ => None,
    };
    assert_eq!(story(text), Some(ViolationKind::Lost));
    assert_eq!(story(&format!("{text}{last}")), Some(ViolationKind::Stale));
    assert_eq!(story(&text.replace("#{}", "#{1}")), None);
    assert_eq!(story(&text.replace("#{}", "[1 1]")), Some(ViolationKind::Twice));
    let nothing = judged("{:process 0 :type :invoke :f :add :value 1}", HistoryRules::of(Model::SetFull));
    assert_eq!(nothing.worst(), &HistoryVerdict::Unclear(Uncertainty::NothingKnown));
}

#[test]
fn models_are_guessed_only_where_that_is_safe() {
    let guess = |text: &str| Reader::open(text.as_bytes(), None).unwrap().guess_model().unwrap();
    assert_eq!(guess(CLEAN), None);
    assert_eq!(
        guess("{:process 0 :type :invoke :f :read} {:process 1 :type :invoke :f :cas :value [1 2]}"),
        Some(Model::CasRegister)
    );
    assert_eq!(guess("{:process 0 :type :invoke :f :add :value 3}"), Some(Model::SetFull));
    assert_eq!(guess(r#"{"who": "a", "op": "acquired"}"#), Some(Model::Fenced));
    assert_eq!(guess(r#"{"who": "a", "op": "acquired", "mode": "shared"}"#), Some(Model::Rw));
}

#[test]
fn a_late_write_is_harmless_only_if_it_is_the_first_for_the_version_that_was_checked() {
    let effect = |first: &str, late: &str| {
        let text = format!("who=b op=write tenure=2 {first}\nwho=a op=write tenure=1 {late}\n");
        judged(&text, strict("fenced")).of("exclusive-effect") == Some(&HistoryVerdict::Holds)
    };
    assert!(effect("if_version=4", "if_version=5") && effect("if_version=e1", "ifVersion=e2"));
    assert!(!effect("if_version=4", "if_version=4") && !effect("if_version=4", "") && !effect("", ""));
}

#[test]
fn a_refusal_names_the_line_and_what_to_do() {
    for (text, line, part) in [
        ("{\"who\": \"a\", \"op\": \"acquired\"}\n{\"who\": \"a\" \"op\"}", 2, "column"),
        ("{\"who\": \"a\", \"op\": \"grabbed\"}", 1, "grabbed"),
        ("who=b op=acquiring\nwho=a op=refused", 2, "never made"),
        ("{\"op\": \"acquired\"}", 1, "who"),
        ("{\"history\": \"fencepost\", \"version\": 3}", 1, "newer than this fencepost"),
        ("{:process 0 :type :invoke :f :txn}", 1, "txn"),
        ("\n{:process 0 :type :ok :f :read}", 2, "no call in flight"),
        ("{:process 0 :type :invoke :f :read}\n{:process 0 :type :invoke :f :read}", 2, "in flight already"),
        ("{:process 0 :type", 1, "ends inside"),
        ("{:process 0 :type \"\n{:process 0}", 2, "never ends"),
        ("{:process 0 :type}", 1, "has no value"),
        ("{:process 0 :type :begun :f :read}", 1, "begun"),
        ("nothing\nof use", 1, "no event"),
        ("", 1, "nothing in it"),
    ] {
        let refusal = events(text.as_bytes(), None).expect_err(text);
        assert_eq!(refusal.line, line, "{text}: {refusal:?}");
        assert!(refusal.message.contains(part), "{text}: {refusal:?}");
        assert!(!refusal.help.is_empty());
    }
}

#[test]
fn times_are_asked_for_where_verdicts_hang_on_them() {
    let text = b"{\"t\": 50, \"who\": \"a\", \"op\": \"acquired\"}\n{\"t\": 30, \"who\": \"b\", \"op\": \"acquired\"}\n{\"who\": \"c\", \"op\": \"lost\"}";
    let read = |clocks| {
        let mut reader = Reader::open(&text[..], None).unwrap();
        reader.require_times(clocks);
        let refusal = std::iter::from_fn(|| reader.next_event().transpose()).find_map(Result::err)?;
        Some((refusal.line, refusal.message))
    };
    assert_eq!(read(TimeRequirements::default()), None);
    assert_eq!(
        read(TimeRequirements { needed: true, max_disorder: Some(20) }),
        Some((3, "there is no time".to_owned()))
    );
    assert_eq!(
        read(TimeRequirements { needed: true, max_disorder: Some(19) }).map(|(line, _)| line),
        Some(2)
    );
}

#[test]
fn a_process_that_dies_leaves_an_unknown_outcome() {
    let text = CLEAN.replace("{:process 0 :type :ok :f :release :value nil}", "");
    let report = judged(&text, strict("owned-mutex"));
    assert_eq!((report.unknown, report.ended), (1, 1));
    assert_eq!(events(text.as_bytes(), None).unwrap().last().map(|event| event.phase), Some(Phase::Invoke));
}

/// `b` gets the only permit while `a` is releasing it. That is a violation if the release then fails.
#[test]
fn a_refused_release_keeps_its_permit() {
    let text = |end: &str| {
        format!(
            "{{:process 0 :type :invoke :f :acquire}} {{:process 0 :type :ok :f :acquire}}
             {{:process 0 :type :invoke :f :release}}
             {{:process 1 :type :invoke :f :acquire}} {{:process 1 :type :ok :f :acquire}}
             {{:process 0 :type {end} :f :release}}"
        )
    };
    assert_eq!(judged(&text(":ok"), strict("semaphore:1")).worst(), &HistoryVerdict::Holds);
    assert!(matches!(judged(&text(":fail"), strict("semaphore:1")).worst(), HistoryVerdict::Violated(_)));
    assert_eq!(judged(&text(":fail"), strict("semaphore:2")).worst(), &HistoryVerdict::Holds);
}

/// `a` extends its 10 s lease at 8 s, so it still thinks it holds the lock when `b` gets it at 12 s.
#[test]
fn an_extension_prolongs_the_belief() {
    let text = |extension: &str| {
        format!(
            r#"{{"t": 0, "who": "a", "op": "acquiring"}}
{{"t": 1, "who": "a", "op": "acquired"}}
{extension}{{"t": 11, "who": "b", "op": "acquiring"}}
{{"t": 12, "who": "b", "op": "acquired"}}
{{"t": 13, "who": "a", "op": "releasing"}}
{{"t": 14, "who": "a", "op": "released"}}"#
        )
    };
    let extended = "{\"t\": 8, \"who\": \"a\", \"op\": \"extending\"}\n{\"t\": 9, \"who\": \"a\", \"op\": \"extended\"}\n";
    let rules = HistoryRules { lease: LeaseTerm::Of(Span(10)), ..with_beliefs("owned-mutex") };
    let belief = |text: &str| judged(text, rules).of("exclusive-belief").cloned();
    assert!(matches!(belief(&text(extended)), Some(HistoryVerdict::Violated(_))));
    assert!(matches!(belief(&text("")), Some(HistoryVerdict::Unclear(_))), "its lease had run out");
}

#[test]
fn an_overlap_that_never_ends_names_its_own_lock() {
    let lines = br#"{"who": "a", "lock": "stock", "op": "acquired"}
        {"who": "b", "lock": "orders", "op": "acquired"}
        {"who": "c", "lock": "orders", "op": "acquired"}"#;
    let mut reader = Reader::open(&lines[..], None).unwrap();
    let rules = with_beliefs("owned-mutex");
    let report = judge_all(&mut reader, rules).unwrap();
    for property in ["exclusive-grant", "exclusive-belief"] {
        let example = report.of(property).unwrap().example().unwrap();
        assert_eq!(reader.keys().name(example.key.0), "orders", "{property}");
    }
}
