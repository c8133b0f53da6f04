//! Tests that the commands treat a user's own lock like a shipped one, after they have looked for its bugs.

use crate::support::TempProject;
use serde_json::Value;

/// A project whose program has the locks of `tests/cli/on_store.rs`.
fn project() -> TempProject {
    let mut project = TempProject::with_planted_locks("unused.txt", "");
    project.variables.push(("ON_STORE", "1".to_owned()));
    project
}

/// The event `answer` of `compare`.
fn answer(project: &TempProject, args: &str, code: i32) -> Value {
    let output = project.run(&format!("compare {args} --format json"));
    output.expect(code, &[]);
    let mut events = output.stdout.lines().map(|line| serde_json::from_str::<Value>(line).expect(line));
    events.find(|event| event["event"] == "answer").expect("there is an answer")
}

fn row<'a>(answer: &'a Value, name: &str) -> &'a Value {
    answer["rows"].as_array().unwrap().iter().find(|row| row["name"] == name).expect(name)
}

fn two_holders<'a>(answer: &'a Value, name: &str, faults: &str) -> &'a Value {
    let all = row(answer, name)["two_holders"].as_array().unwrap();
    &all.iter().find(|it| it["faults"] == faults).unwrap()["tolerated"]
}

#[test]
#[ignore = "needs the gate"]
fn a_lock_with_a_bug_is_named_and_its_sound_twin_gets_all_that_a_shipped_lock_gets() {
    let project = project();
    let answer = answer(&project, "blind lease --workload repeatable --out job", 1);
    assert_eq!(answer["recommended"], "lease");
    assert_eq!(row(&answer, "blind")["objection"], "has-bug");
    assert_ne!(two_holders(&answer, "blind", "partition"), "all");
    assert_eq!(two_holders(&answer, "lease", "partition"), "all");
    assert!(two_holders(&answer, "lease", "pause")["margin"]["safe"].as_f64().unwrap() > 8e9);
    let facts = &row(&answer, "lease")["facts"];
    assert!(facts["cost"]["messages"] == 8 && facts["server_loss"].is_object(), "{facts}");
    let file = answer["bug-searches"][0]["bug"]["file"].as_str().unwrap();
    project.run(&format!("replay {file}")).expect(1, &["✗"]);
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_a_lock_gets_the_fix_for_each_kind_of_job() {
    for job in ["row", "call", "create", "steps", "tick", "leader --renew 3s"] {
        assert!(
            answer(&project(), &format!("lease --workload {job}"), 0)["recommended"].is_string(),
            "{job}"
        );
    }
}

#[test]
#[ignore = "needs the gate"]
fn a_lock_that_ends_the_process_loses_no_other_result() {
    let answer = answer(&project(), "aborts panics none --lease 1s --workload repeatable --seeds 1", 1);
    for (index, name) in ["aborts", "panics"].into_iter().enumerate() {
        assert_eq!(answer["bug-searches"][index]["bug"]["property"], "well-behaved");
        assert!(two_holders(&answer, name, "pause")["unknown"].is_string());
        assert!(row(&answer, name)["facts"]["dead_holder"].is_null());
    }
    assert!(two_holders(&answer, "none", "pause")["margin"].is_object());
}

#[test]
fn verify_finds_a_lease_whose_timer_starts_after_the_last_answer() {
    project().run("verify late-timer --first --effort 0.02").expect(1, &["exclusive-belief"]);
}

#[test]
#[ignore = "needs the gate"]
fn the_verdict_on_the_data_admits_an_update_that_a_limit_loses() {
    let text = project().run("verify lease-fenced --effort 0.06").expect(0, &["an update was lost"]);
    let verdict = Vec::from_iter(text.split_whitespace()).join(" ");
    assert!(verdict.contains("only a holder's own write that arrived twice damaged it"), "{text}");
}

const LATE_RELEASE: &str = "title = 'Late'\nseeds = 3\nlength = '12s'\nsettings = { ttl = '2s' }\nclients.count = 4\n\
    workload = { hold = '900ms', think = '0s' }\n[[fault]]\n\
    at-point = { kind = 'send', message = 'release', who = 'c1', nth = 2 }\n\
    delay = { who = 'c1', direction = 'from', by = '4s', hold = '1ms' }\n";

#[test]
fn a_story_shows_the_client_whose_late_request_did_the_harm() {
    let project = project();
    project.write("late.toml", format!("lock = 'blind'\n{LATE_RELEASE}"));
    project.run("replay late.toml/blind@exclusion").expect(
        1,
        &[
            "A request of c1's release, sent at",
            "Before it got the lock",
            "A request of c1's release took 4.0 s",
        ],
    );
}

#[cfg(all(madsim, target_os = "linux", target_env = "gnu"))]
#[test]
fn printed_text_goes_to_the_log_of_a_run() {
    let project = project();
    project.write("calm.toml", "title = 'Calm'\nseeds = 3\nlength = '1s'\nlock = 'prints'");
    let text = project.run("run calm.toml").expect(0, &["the lock has printed text"]);
    assert!(!text.contains("read orders") && !text.contains("got Done"), "{text}");
    project.run("replay calm.toml/prints@0 --log").expect(0, &["read orders", "got Done"]);
}

#[cfg(madsim)]
#[test]
fn a_wait_for_madsim_gets_a_hint_and_no_blame() {
    let text = project().run("verify waits-for-madsim").expect(2, &["madsim or turmoil"]);
    assert!(!text.contains("BROKEN"), "{text}");
}

#[test]
#[ignore = "needs the gate"]
fn a_duplicated_write_does_not_count_against_a_fenced_lock() {
    let text = project().run("verify lease-fenced --effort 0.05").expect(0, &["a write that"]);
    assert!(!text.contains("does not protect your data"), "{text}");
}

#[test]
fn a_test_runs_a_folder_of_scenarios_that_name_the_lock() {
    use fencepost::redis::{RedisLock, system};
    let project = TempProject::new();
    let run = || {
        fencepost::scenario(project.path("kept").to_str().unwrap())
            .variant("mine", system(RedisLock::new))
            .run()
    };
    project.write("kept/other.toml", "title = 'Other'\nseeds = 1\nlength = '1s'\nlock = 'redis'");
    assert!(run().err().unwrap().to_string().contains("names the lock `mine`"));
    project.write("kept/late.toml", format!("lock = 'mine'\n{}", LATE_RELEASE.replace("nth = 2", "nth = 1")));
    assert!(run().unwrap().is_as_expected());
    let pause = "title = 'Pause'\nseeds = 3\nlength = '5s'\nlock = 'mine'\nsettings = { ttl = '1s' }\n\
        workload.obeys-deadline = false\nfault = [{ at = '1s', pause = { who = 'holder', hold = '2s' } }]";
    project.write("kept/regressions/pause.toml", pause);
    assert!(run().unwrap().message().contains("pause/mine"));
}
