//! Tests the two answers of `verify`: whether the lock has a bug, and whether the data is safe.

use crate::support::TempProject;
use serde_json::Value;

fn stored_answer(project: &TempProject, folder: &str) -> Value {
    serde_json::from_str::<Value>(&project.read(&format!("{folder}/verify.json"))).unwrap()["answers"][0]
        .take()
}

#[test]
#[ignore = "needs the gate"]
fn a_sound_lock_that_loses_updates_says_so_and_each_limit_can_be_replayed() {
    let project = TempProject::new();
    let output = project
        .run("verify redis --lease 1s --work 400ms --latency 3ms --effort 0.03 --out new --junit junit.xml");
    output.expect(
        0,
        &["lease 1 s, work up to 400 ms, latency up to 3 ms", "\nPASSED ", "By design, it does not protect"],
    );
    assert!(project.read("new/index.html").contains("<h1>Your data is not safe with redis"));
    assert!(project.read("junit.xml").contains("<skipped message=\"no bug was found, but it broke after"));
    let mut answer = stored_answer(&project, "new");
    let limits = answer["limits"].as_array().unwrap();
    assert!(limits.len() > 3);
    for limit in limits {
        let replayed =
            project.run(&format!("replay {} --format json", limit["kept"].as_str().unwrap())).stdout;
        let (first, last) = (replayed.lines().next().unwrap(), replayed.lines().last().unwrap());
        assert!(
            limit["exceeded"].is_null() || last.contains(&limit["exceeded"].to_string()),
            "{limit}\n{last}"
        );
        let plan = serde_json::from_str::<Value>(first).unwrap()["plan"].take();
        let plan: fencepost::model::Plan = serde_json::from_value(plan).unwrap();
        assert!(plan.workload.hold.max().as_millis() <= 400 && plan.network.latency.max().as_millis() == 3);
    }
    // Each of these promises assumes more than the one before it.
    let runs = ["ownership", "exclusive-grant", "exclusive-belief", "no-lost-update"];
    let runs = runs.map(|promise| answer["coverage"]["inside"]["promises"][promise].as_u64().unwrap());
    assert!(runs.is_sorted_by(|more, fewer| more > fewer), "{runs:?}");

    for key in ["settings", "gate", "assumed-for-data", "contradictions", "limits"] {
        answer.as_object_mut().unwrap().remove(key).unwrap();
    }
    answer["coverage"].as_object_mut().unwrap().remove("inside").unwrap();
    let old = serde_json::json!({ "format": 1, "version": "0.1.0", "effort": "1", "answers": [answer] });
    project.write("old/verify.json", old.to_string());
    project
        .run("merge old --out merged")
        .expect(0, &["\nPASSED ", "By design, it does not protect", "a server's restart"]);
}

#[test]
#[ignore = "needs the gate"]
fn data_is_safe_only_if_the_lock_promises_that_under_any_fault() {
    let project = TempProject::new();
    project
        .run("verify coordinator-fenced --lease 1s --effort 0.03")
        .expect(0, &["No second holder damaged your data", "the gate stops the"]);
    project
        .run("verify redis-fenced --lease 1s --effort 0.02")
        .expect(0, &["By design, it does not protect", "a server's restart"]);
    project
        .run("verify coordinator-fenced --effort 0.001")
        .expect(2, &["It is not known whether your data is safe", "`--effort`"]);
}

#[test]
#[ignore = "needs the gate"]
fn settings_that_defeat_themselves_do_not_pass() {
    let project = TempProject::new();
    for (bad, good, why) in [
        ("redis --lease 2s --renew 5s", "redis --lease 2s --renew 1s", "a renewal every 5s comes too late"),
        (
            "raft --lease 2s --work 2s",
            "raft --lease 2s --work 2s --renew 1s",
            "work of 2s outlasts the lease",
        ),
        ("redlock --latency 80ms", "redlock --latency 8ms", "outlasts the lock's time-out of 50ms"),
    ] {
        let verify =
            |args| project.run(&format!("verify {args} --effort 0.001 --format json --junit junit.xml"));
        verify(bad).expect(1, &[why]);
        assert!(project.read("junit.xml").contains("<failure"));
        assert!(verify(good).stdout.contains("\"contradictions\":[]"));
    }
    project
        .run("verify redis raft --servers 5 --effort 0.001")
        .expect(2, &["`redis` cannot take `--servers 5`"]);
}
