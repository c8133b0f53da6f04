//! Tests `fencepost verify` on a library with planted bugs, which talks to a real Redis.

use super::{TOO_FEW_RUNS, unwrapped};
use crate::support::{TempProject, sample, succeed};
use serde_json::Value;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

const VERIFY: &str = "verify systems/lock.toml";
const PASSWORD: &str = "open-sesame";

fn library(bug: &str, keys: &str) -> TempProject {
    let project = TempProject::new();
    project.write("systems/library.py", include_str!("library.py"));
    project
        .write("systems/lock.toml", format!("{keys}\n{}", include_str!("library.toml").replace("BUG", bug)));
    project
}

/// Checks the first finding of each bug, and that its file fails until the bug is mended.
fn each_is_found(offers: &str, cases: &[(&str, &str)]) {
    for (bug, name) in cases {
        let project = library(bug, &format!("format = 3\noffers = [{offers}]"));
        let output = project.run(&format!("{VERIFY} --first --format json"));
        let answer: Value = serde_json::from_str(&output.stdout).unwrap();
        let found = answer["broken"].as_array().unwrap().iter().find(|it| it["cause"]["name"] == *name);
        let file = found.unwrap_or_else(|| panic!("{bug}: {}", output.stderr))["kept"].as_str().unwrap();
        assert!(output.stderr.contains(&format!("found `{name}`")), "{}", output.stderr);
        project.run(&format!("run {file}")).expect(1, &[]);
        project.write("systems/lock.toml", project.read("systems/lock.toml").replace(bug, "none"));
        let mended = project.run(&format!("run {file}"));
        // A shrunk run may be unclear, because the lock never changes hands in it.
        assert!(matches!(mended.code, 0 | 2), "{bug}: {}", mended.stdout);
    }
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn a_sound_library_passes_with_all_that_it_offers() {
    let offers = "'owners', 'extend', 'reentry', 'non-blocking', 'blocking', 'cancel', 'status'";
    let project = library("none", &format!("format = 3\noffers = [{offers}]"));
    let output = project.run(&format!("{VERIFY} --jobs 2"));
    assert!(!output.stdout.contains("Left out"), "{}", output.stdout);
    output.expect(0, &["PASSED", "available", "lease-expires", "truthful", "keeps-renewing", "message"]);
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn an_unused_lock_has_to_become_available() {
    each_is_found(
        "",
        &[("sleeps", "slow-hand-over"), ("doubles-lease", "late-expiry"), ("forgets-scripts", "no-recovery")],
    );
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn answers_have_to_be_right_without_a_fault() {
    each_is_found(
        "",
        &[
            ("gives-up", "short-wait"),
            ("overstays", "long-wait"),
            ("fails-at-time-out", "error-in-acquire"),
            ("releases-slowly", "slow-call-in-release"),
            ("cries-wolf", "false-loss"),
            ("loses-at-release", "client-invents-loss/no-fault"),
        ],
    );
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn requests_connections_and_output_have_to_stay_bounded() {
    each_is_found(
        "",
        &[
            ("floods", "client-floods/no-fault"),
            ("babbles", "client-floods-output/no-fault"),
            ("leaks-connections", "client-leaks-connections"),
            ("keeps-renewing", "client-keeps-sending/no-fault"),
        ],
    );
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn each_offer_is_used() {
    each_is_found("'owners'", &[("shares-value", "two-holders/one-process")]);
    each_is_found("'extend'", &[("adds-lease", "late-expiry"), ("extends-any", "false-extension")]);
    each_is_found("'second-acquire'", &[("forgets-value", "false-refusal-in-release")]);
    each_is_found("'reentry'", &[("does-not-count", "two-holders/no-fault")]);
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn each_way_to_wait_is_used() {
    each_is_found("'non-blocking'", &[("blocks-at-zero", "long-wait")]);
    each_is_found("'blocking'", &[("blocks-briefly", "short-wait")]);
    each_is_found("'cancel'", &[("ignores-cancel", "client-ignores-cancel/no-fault")]);
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn a_status_has_to_be_true() {
    each_is_found(
        "'status'",
        &[
            ("denies-status", "false-refusal-in-status"),
            ("stays-held", "false-status"),
            ("remembers-status", "stale-status"),
        ],
    );
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn a_fault_strikes_at_each_command_and_the_story_shows_it() {
    for (bug, words) in [
        ("reuses-value", ["two-holders/late-message", "EVAL (GET, DEL)", "LATE]"]),
        ("expires-later", ["stuck/after-fault", "SETNX", "nobody used"]),
        ("leaves-in-two-steps", ["stuck/after-fault", "DEL leaving", "LOST"]),
    ] {
        let text = unwrapped(&library(bug, "").run(&format!("{VERIFY} --first")).stdout);
        assert!(words.iter().all(|word| text.contains(word)), "{text}");
    }
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn the_shrunk_run_is_the_same_with_any_number_of_jobs() {
    let kept = |jobs: u32| {
        let project = library("fails-when-held", "");
        project.run(&format!("{VERIFY} --first --jobs {jobs}")).expect(1, &["error-in-acquire"]);
        project.read("scenarios/regressions/real-lock-truthful.toml")
    };
    assert_eq!(kept(1), kept(3));
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn passwords_are_hidden_and_keys_stay_text() {
    let project = library("fails-when-held", "");
    let found = project.run(&format!("{VERIFY} --first --html page.html --junit junit.xml"));
    let log = project.run("replay scenarios/regressions/real-lock-truthful.toml --log").stdout;
    let page = project.read("page.html");
    assert!(log.contains("with ***"), "{log}");
    assert!(page.contains("SET &lt;b&gt;") && !page.contains("SET <b>"));
    for text in [&found.stdout, &found.stderr, &log, &page, &project.read("junit.xml")] {
        assert!(!text.contains(PASSWORD) && !text.contains("\x1b[31m"), "{text}");
    }
    found.expect(1, &["error-in-acquire"]);
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn a_file_can_state_a_design_or_accept_a_finding() {
    let verify = |bug, keys| library(bug, keys).run(&format!("{VERIFY} --effort 0.4 --first"));
    verify("sleeps", "poll = '5s'").expect(2, &[TOO_FEW_RUNS]);
    verify("doubles-lease", "lock-delay = 'lease'").expect(2, &[TOO_FEW_RUNS]);
    verify("gives-up", "format = 2").expect(2, &["Left out", "format = 3", TOO_FEW_RUNS]);
    library("gives-up", "format = 3\naccept.short-wait = 'we retry'")
        .run(VERIFY)
        .expect(0, &["we retry", "1 accepted finding"]);
    verify("gives-up", "format = 3\naccept.long-wait = 'wrong'").expect(1, &["long-wait did not occur"]);
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn ctrl_c_keeps_the_findings_and_leaves_no_process() {
    let project = library("gives-up", "format = 3");
    let mut child = project
        .command(&format!("{VERIFY} --for 10m --jobs 2"))
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut errors = BufReader::new(child.stderr.take().unwrap()).lines();
    assert!(errors.any(|line| line.unwrap().contains("found `short-wait`")));
    succeed(Command::new("kill").args(["-INT", &child.id().to_string()]));
    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(130));
    assert!(String::from_utf8_lossy(&output.stdout).contains("short-wait"));
    let mut folders =
        std::fs::read_dir("/proc").unwrap().filter_map(|it| it.ok()?.path().join("cwd").read_link().ok());
    assert!(!folders.any(|folder| folder.starts_with(project.path(""))));
    project.run("run regressions").expect(1, &["truthful"]);
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn a_holder_that_is_cut_off_has_a_name_that_covers_no_other_cause() {
    let verify = |bug| {
        library(bug, "accept.'two-holders/never-told' = 'known'")
            .run(&format!("{VERIFY} --lease 2s --effort 0.15"))
    };
    let text = verify("no-deadline").expect(1, &["two-holders/lease-ran-out", "two-holders/never-told, in"]);
    assert!(!text.contains("false-refusal"), "{text}");
    verify("undoes-slow-grant").expect(1, &["two-holders/no-fault"]);
}

/// Sound designs, each with the keys that its file needs. They cover each name that a shipped file accepts.
const DESIGNS: [(&str, &str); 4] = [
    ("renews-silently", "accept.'two-holders/never-told' = 'known'"),
    ("renews", "accept.'two-holders/told-late' = 'known'"),
    ("no-deadline", "offers = ['extend']\naccept.'two-holders/lease-ran-out' = 'known'"),
    ("always-blocks", "accept.long-wait = 'known'"),
];

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn no_design_and_no_accepted_name_hides_a_release_that_deletes_any_key() {
    for (design, keys) in DESIGNS {
        let project = library(&format!("{design} deletes-any-key"), &format!("format = 3\n{keys}"));
        project.run(&format!("{VERIFY} --first")).expect(1, &["two-holders/"]);
    }
}

#[test]
#[ignore = "needs --long, tracing, python3, redis-server"]
fn each_design_passes_if_its_release_checks_the_owner() {
    for (design, keys) in DESIGNS {
        library(design, &format!("format = 3\n{keys}")).run(VERIFY).expect(0, &["PASSED"]);
    }
}

#[test]
#[ignore = "needs --long, tracing, python3, redis-server"]
fn each_cause_has_its_name() {
    for (bug, keys, expected) in [
        ("renews", "", &["two-holders/told-late"][..]),
        ("renews-patiently", "", &["two-holders/stale-grant", "two-holders/told-late"]),
        ("renews-until-error", "", &["two-holders/never-told", "two-holders/renewal-stopped"]),
        ("no-deadline", "offers = ['extend']", &["two-holders/lease-ran-out"]),
        ("none", "tolerates = ['kill']", &["two-holders/server-crash"]),
        ("none", "tolerates = ['jump']", &["two-holders/clock"]),
    ] {
        let output = library(bug, &format!("format = 3\n{keys}")).run(&format!("{VERIFY} --format json"));
        let answer: Value = serde_json::from_str(&output.stdout).unwrap();
        let mut names = Vec::from_iter(
            answer["broken"].as_array().unwrap().iter().map(|it| it["cause"]["name"].as_str().unwrap()),
        );
        names.sort_unstable();
        assert_eq!(names, expected, "{bug} {keys}");
    }
}

/// A library that never reports a loss, with a file that accepts that. A durable server keeps its keys in a restart,
/// but two restarts can cost two renewals in a row.
fn silent_library(bug: &str, is_durable: bool) -> TempProject {
    let tolerates =
        if is_durable { "tolerates = ['kill']\naccept.'two-holders/server-crash' = 'known'" } else { "" };
    let project =
        library(bug, &format!("format = 3\n{tolerates}\naccept.'two-holders/never-told' = 'known'"));
    if is_durable {
        let synced =
            project.read("systems/lock.toml").replace("--hz", "--appendonly yes --appendfsync always --hz");
        project.write("systems/lock.toml", synced);
    }
    project
}

#[test]
#[ignore = "needs tracing, python3, redis-server"]
fn an_accepted_finding_hides_no_way_for_a_renewal_to_end() {
    let bugs = [
        ("renews-until-time-out", false, "two-holders/renewal-stopped"),
        ("renews-until-reset", false, "two-holders/renewal-stopped"),
        ("renews-until-refused", true, "two-holders/renewal-stopped"),
        ("renews-until-error-reply", true, "two-holders/renewal-stopped"),
        ("renews-40-times", false, "two-holders/lease-ran-out"),
    ];
    for (bug, is_durable, name) in sample(bugs.len(), bugs) {
        silent_library(bug, is_durable).run(&format!("{VERIFY} --first")).expect(1, &[name]);
    }
}

#[test]
#[ignore = "needs --long, tracing, python3, redis-server"]
fn a_renewal_that_goes_on_after_each_failure_passes() {
    for (design, is_durable) in [("renews-slowly", false), ("renews-by-hash", true)] {
        silent_library(design, is_durable).run(VERIFY).expect(0, &["PASSED"]);
    }
}

#[test]
fn mistakes_in_the_keys_about_a_client_are_named() {
    for (keys, words) in [
        ("offers = ['threads']", "`owners`"),
        ("offers = ['reentry', 'second-acquire']", "contradicts"),
        ("poll = 'often'", "lease + 15s"),
        ("lock-delay = '2h'", "at most an hour"),
        ("accept.long-wait = ''", "empty"),
    ] {
        let output = library("none", keys).run(VERIFY);
        assert!(output.stderr.contains(words), "{}", output.stderr);
    }
}
