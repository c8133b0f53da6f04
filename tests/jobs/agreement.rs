//! `compare`, `advise` and `remedies` give one file the same margins and fixes.

use super::event;
use crate::support::TempProject;
use serde_json::Value;

/// Each job has a lease of 30 s and work of 20 s. `margin` is the lease minus the work, or minus the time between two renewals.
fn assert_commands_agree(preset: &str, margin: f64) {
    let project = TempProject::new();
    let file = |lease: &str| {
        format!(
            "lock.preset = '{preset}'\njob = {{ lease = '{lease}', work = '20s' }}\nenvironment.pause.max = '25s'"
        )
    };
    project.write("lock.toml", file("30s"));
    let ask = |command: &str, name| event(&project.run(&format!("{command} lock.toml --format json")), name);
    let (compared, advice, remedies) =
        (ask("compare", "answer"), ask("advise", "advice"), ask("remedies", "remedies"));

    let seconds = |nanos: &Value| nanos.as_f64().unwrap() / 1e9;
    let pause = &compared["rows"][0]["headroom"][0];
    let margins = [25.0 - seconds(&pause["headroom"]["short"]), seconds(&advice["hazards"][0]["safe"])];
    assert!(margins.iter().all(|found| (0.94 * margin..=margin).contains(found)), "{preset}: {margins:?}");

    let (change, advised) = (&pause["changes"][0], &advice["changes"][0]);
    assert_eq!((&change["key"], &change["now"]), (&advised["option"], &advised["then"]), "{preset}");
    let lease = change["now"].as_str().unwrap();
    let tried = remedies["changes"].as_array().unwrap();
    let remedy = tried.iter().find(|it| it["change"].as_str().unwrap().contains(lease)).unwrap();
    assert_eq!(remedy["hazards"][0]["broken"], serde_json::json!([]), "{preset}");
    assert_ne!(tried[0]["hazards"][0]["broken"], serde_json::json!([]), "{preset}");
    assert!(compared["recommended"].is_string(), "{preset}: {}", compared["reason"]);
    assert_eq!(compared["headline"], remedies["answer"]["headline"]);

    project.write("lock.toml", file(lease));
    let restored = &ask("compare --accept", "answer")["rows"][0]["headroom"][0];
    assert!(seconds(&restored["headroom"]["left"]) >= 24.0, "{preset}: {restored}");
    println!("{preset}: {margins:?}, {lease}, {}", compared["headline"]);
}

#[test]
#[ignore = "needs the gate"]
fn the_three_commands_agree_on_redisson() {
    assert_commands_agree("redisson-rlock", 20.0);
}

#[test]
#[ignore = "needs --long"]
fn the_three_commands_agree_on_further_presets() {
    for (preset, margin) in
        [("redis-py", 10.0), ("shedlock", 10.0), ("spring-jdbc", 10.0), ("etcd-mutex", 20.0)]
    {
        assert_commands_agree(preset, margin);
    }
}
