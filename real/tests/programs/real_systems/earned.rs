//! A real system passes only if its clients were running, and really competed.

use super::{toy, unwrapped};
use crate::support::TempProject;

/// Gives the project a client that grants every request, after it has run these two pieces of Python.
fn without_a_lock(rest: &str, at_start: &str, at_request: &str) -> TempProject {
    let project = toy("none", rest);
    project.write(
        "systems/client.py",
        format!(
            "import json, sys, time\nnumber = int(sys.argv[1])\n{at_start}\nfor line in sys.stdin:\n    \
             id = json.loads(line)['id']\n    {at_request}\n    print(json.dumps({{'id': id, 'ok': True}}), flush=True)\n"
        ),
    );
    project.write(
        "systems/toy.toml",
        "servers = 1\nserver = 'sleep 9999'\nclient = 'python3 -S client.py {number}'",
    );
    project
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_client_that_cannot_start_shows_its_error_and_gets_no_advice_to_search_longer() {
    let project = without_a_lock("", r"sys.exit('Error: no lease' + 9 * '\n    at frame')", "");
    let text = unwrapped(&project.run("verify real-toy").expect(2, &[]));
    assert!(text.contains("Error: no lease") && !text.contains("`--effort`"), "{text}");
}

#[test]
#[ignore = "needs tracing, python3"]
fn slow_clients_do_not_hide_that_there_is_no_lock() {
    for (at_start, at_request) in [("time.sleep(7 * number)", ""), ("", "time.sleep(7 * number * (id == 1))")]
    {
        without_a_lock("", at_start, at_request).run("run case").expect(1, &["exclusive-belief"]);
    }
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_client_that_is_still_restarting_does_not_contend() {
    let restart = "[[fault]]\nat = '0s'\nrestart = { who = 'c2' }";
    let text =
        unwrapped(&without_a_lock(restart, "time.sleep(7 * number)", "").run("run case").expect(2, &[]));
    assert!(text.contains("no running client asked for the lock while another held it"), "{text}");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_run_needs_contention_and_a_hand_over() {
    let project = toy("none", "");
    project.run("run case").expect(0, &[]);
    project
        .write("scenarios/case.toml", project.read("scenarios/case.toml").replace("count = 2", "count = 1"));
    project.run("run case").expect(2, &["UNCLEAR", "no running client asked"]);
}

/// A project whose lock lasts as long as a connection, and is held for 6 s.
fn with_sessions(length: &str, rest: &str) -> TempProject {
    let project = toy("none", &format!("[workload]\nhold = '6s'\npatience = '20s'\n{rest}"));
    project.write("scenarios/case.toml", project.read("scenarios/case.toml").replacen("5s", length, 1));
    project.write("systems/session.py", include_str!("session.py"));
    let file = "servers = 1\nleader = 'leading'\nserver = 'python3 -S session.py'\nclient = 'python3 -S session.py {hosts}'";
    project.write("systems/toy.toml", file);
    project
}

#[test]
#[ignore = "needs tracing, python3"]
fn keep_alive_frees_a_lock_if_the_network_is_slower_than_its_probes() {
    let replay = |latency| {
        with_sessions("30s", &format!("resource-timeout = '5s'\n[network]\nlatency = '{latency}'"))
            .run("replay case/toy@0")
    };
    replay("1100ms").expect(1, &["both thought that they held"]);
    replay("600ms").expect(0, &[]);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_connection_that_timed_out_delivers_nothing_after_the_partition() {
    let run = |user_timeout: u32| {
        let project = toy("none", "[[fault]]\nat = '500ms'\npartition = { who = 'side-2', hold = '2500ms' }");
        let side = format!(
            "[others.side]\nservers = 2\nserver = 'python3 -S late.py {{number}} {{side-1}} {user_timeout}'"
        );
        project.write("systems/late.py", include_str!("late.py"));
        project.write("systems/toy.toml", super::system_file("none") + &side);
        project.run("replay case/toy@0")
    };
    run(0).expect(1, &["a late message"]);
    run(500).expect(0, &[]);
}

#[test]
#[ignore = "needs tracing, python3"]
fn keep_alive_frees_the_lock_of_a_silent_machine_and_not_of_a_paused_process() {
    let replay = |fault: &str, hold: &str| {
        let fault = format!("[[fault]]\nat = '1s'\n{fault} = {{ who = 'holder', hold = '{hold}' }}");
        with_sessions("10s", &fault).run("replay case/toy@0")
    };
    for fault in ["partition", "suspend"] {
        let story = unwrapped(&replay(fault, "4s").expect(1, &["exclusive-belief"]));
        assert!(
            story.contains("node-1 was the leader") && story.contains("`a session has [31mended`"),
            "{story}"
        );
    }
    // This cut loses only the first of the two probes.
    replay("partition", "600ms").expect(0, &[]);
    replay("pause", "4s").expect(0, &[]);
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_system_joins_each_scenario_that_lacks_it() {
    toy("none", "")
        .run("run case without-faults --seeds 1 --lock real-toy")
        .expect(0, &["3 results as expected"]);
}
