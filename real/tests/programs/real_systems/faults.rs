//! Each fault reaches a real program: it breaks the toy that has the matching bug, and not its correct twin.

use super::{toy, unwrapped};
use serde_json::Value;

/// Owners hold the lock for three quarters of its lease.
const LONG_HOLDS: &str = "[workload]\nhold = '1500ms'\n";

/// The properties that break in the case's run.
pub fn broken(bug: &str, rest: &str) -> String {
    let output = toy(bug, rest).run("replay case/toy@0 --format json");
    assert!(output.code <= 1, "{}{}", output.stdout, output.stderr);
    let replay: Value =
        serde_json::from_str(output.stdout.lines().last().unwrap()).expect("the output is JSON");
    let reports = replay["verdicts"]["properties"].as_array().expect("there is a list of verdicts");
    let violated = reports.iter().filter(|report| report["verdict"].get("violated").is_some());
    violated.map(|report| report["property"].as_str().unwrap()).collect::<Vec<_>>().join(" ")
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_clock_jump_moves_only_the_wall_clock() {
    let jump = format!("{LONG_HOLDS}[[fault]]\nat = '500ms'\njump = {{ who = 'node-1', by = '5s' }}");
    assert!(broken("wall-clock", &jump).contains("exclusive-belief"));
    assert_eq!(broken("none", &jump), "");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_fast_clock_ends_leases_early() {
    let drift = |ppm| format!("{LONG_HOLDS}[[fault]]\nat = '0s'\ndrift = {{ who = 'store', ppm = {ppm} }}");
    assert!(broken("none", &drift(500_000)).contains("exclusive-belief"));
    assert_eq!(broken("none", &drift(900)), "");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_paused_holder_loses_an_update_unless_its_token_is_checked() {
    let pause = "[workload]\nhold = '200ms'\nobeys-deadline = false\n\
                 [[fault]]\non = { event = 'acquired', after = '100ms' }\npause = { who = 'holder', hold = '3s' }";
    assert_eq!(broken("none", pause), "exclusive-belief exclusive-effect no-lost-update");
    assert_eq!(broken("none", &format!("gate = 'token'\n{pause}")), "exclusive-belief");
}

#[test]
#[ignore = "needs tracing, python3"]
fn an_owner_stops_at_its_deadline_or_when_it_is_told() {
    let slow = "[workload]\nhold = '3s'";
    assert!(broken("no-deadline", slow).contains("exclusive-belief"));
    assert_eq!(broken("tells-loss", slow), "");
    assert_eq!(broken("none", slow), "");
    assert_eq!(broken("grants-too-late", &format!("{LONG_HOLDS}patience = '200ms'")), "");
}

#[test]
#[ignore = "needs tracing, python3"]
fn nothing_is_granted_while_the_server_is_cut_off_slow_or_stopped() {
    let first_grant = |fault: &str| -> f64 {
        let log = toy("none", fault).run("replay case/toy@0 --log").expect(0, &[]);
        let is_grant = |line: &&str| line.contains("\"token\"") && !line.contains("(warm-up)");
        let line = log.lines().find(is_grant).expect("the lock is granted");
        line.trim().split('s').next().unwrap().parse().expect("a line begins with its time")
    };
    assert!(first_grant("") < 1.0);
    for fault in ["partition = {", "pause = {", "suspend = {", "stall = {", "delay = { by = '3s',"] {
        let at = first_grant(&format!("[[fault]]\nat = '0s'\n{fault} who = 'node-1', hold = '3s' }}"));
        assert!(at >= 3.0, "{fault}: {at}");
    }
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_skewed_server_reads_another_date() {
    let faults = "[[fault]]\nskew = { who = 'node-1', by = '1000000s' }\n\
                  [[fault]]\nat = '1s'\nrestart = { who = 'node-1' }";
    toy("none", faults).run("replay case/toy@0 --log").expect(0, &["ready at 17682256"]);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_program_that_fails_gets_a_sentence_with_its_last_lines() {
    for (bug, what, last_line) in [
        ("client-crashes", "ended with code 7", "the client's last words"),
        ("client-hangs", "has not answered", "the client's last words"),
        ("nonsense", "print other text to standard error", "the client's last words"),
        ("wrong-id", "no request with this id is open", "the client's last words"),
        ("no-token", "this grant has no token", "the client's last words"),
        ("server-crashes", "the server on node-1 ended with code 1", "the server gives up"),
        ("server-hangs", "still answers `TimeoutError`", "node-1: the server waits for ever"),
    ] {
        let text = unwrapped(&toy(bug, "").run("run case").expect(1, &["well-behaved"]));
        assert!(text.contains(what) && text.contains(last_line) && !text.contains('\u{1b}'), "{bug}: {text}");
    }
}

#[test]
#[ignore = "needs tracing, python3"]
fn what_cannot_be_injected_or_observed_never_holds() {
    for (rest, reason) in [
        ("[[fault]]\nat = '1s'\nevict = { who = 'store' }", "the fault `evict`"),
        ("[[fault]]\non = { event = 'expired' }\nrestart = { who = 'store' }", "a fault on `expired`"),
        ("[[fault]]\nmessage = { kind = 'status', nth = 1, delay = '1s' }", "was not observed"),
    ] {
        let text = unwrapped(&toy("none", rest).run("run case").expect(2, &["UNCLEAR"]));
        assert!(text.contains(reason), "{text}");
    }
    let story = unwrapped(&toy("none", "").run("replay case/toy@0").expect(0, &["repeats exactly"]));
    assert!(story.contains("not observed in real servers, or not offered: exclusive-grant"), "{story}");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_search_finds_the_bug_and_shrinks_it_to_one_fault() {
    let faults = ["jump = { who = 'store', by = '5s' }", "pause = { who = 'store', hold = '100ms' }"];
    let faults = faults.map(|fault| format!("[[fault]]\nevery = '400ms'\n{fault}\n")).concat();
    let project = toy("wall-clock", &format!("{LONG_HOLDS}{faults}"));
    let text = project.run("explore case --first --runs 40 --jobs 1").expect(1, &["exclusive-belief"]);
    let file = text.split_whitespace().rfind(|word| word.ends_with(".toml")).expect("a file is written");
    assert_eq!(project.read(file).matches("[[fault]]").count(), 1, "{text}");
    project.run(&format!("run {file}")).expect(1, &[]);
    project.write("systems/toy.toml", super::system_file("none"));
    project.run(&format!("run {file}")).expect(0, &[]);
}

#[test]
#[ignore = "needs tracing, python3"]
fn clients_that_lived_through_a_fault_have_to_recover() {
    // The server is back during the run, only at its end, or after the clients have finished.
    for (work, restart) in [("", ", restart-after = '1s'"), ("", ""), ("workload.per-owner = 8", "")] {
        let outage = format!("{work}\n[[fault]]\nat = '500ms'\nkill = {{ who = 'servers'{restart} }}");
        assert_eq!(
            [broken("never-recovers", &outage), broken("none", &outage)],
            ["progress", ""],
            "{outage}"
        );
    }
}

#[test]
#[ignore = "needs tracing, python3"]
fn long_work_rests_on_the_renewals_of_the_client() {
    let work = "[workload]\nhold = '3s'\nextend-every = '500ms'";
    assert!(broken("claims-renewal", work).contains("exclusive-belief"));
    assert_eq!(broken("claims-renewal", &work.replace("3s", "1s")), "");
    let text = unwrapped(&toy("none", work).run("run case").expect(2, &["UNCLEAR"]));
    assert!(text.contains("unless a client says `renewed`"), "{text}");
}
