//! The headroom of `compare` agrees with arithmetic, and the setting that it names restores the headroom.

use super::event;
use crate::support::TempProject;
use serde_json::Value;

/// Each job has a lease of 30 s, work of 20 s, and writes that never time out. `margin` is the lease minus the work, or minus the time between two renewals.
fn assert_headroom_is_restored(preset: &str, margin: f64) {
    let project = TempProject::new();
    let file = |lease: &str| {
        format!(
            "lock.preset = '{preset}'\njob = {{ lease = '{lease}', work = '20s', write-timeout = '1day' }}\nenvironment.pause.max = '25s'"
        )
    };
    project.write("lock.toml", file("30s"));
    let ask = |command: &str, name| event(&project.run(&format!("{command} lock.toml --format json")), name);
    let compared = ask("compare", "answer");

    let seconds = |nanos: &Value| nanos.as_f64().unwrap() / 1e9;
    let pause = &compared["rows"][0]["headroom"][0];
    let found = 25.0 - seconds(&pause["headroom"]["short"]);
    assert!((0.94 * margin..=margin).contains(&found), "{preset}: {found}");
    let lease = pause["changes"][0]["now"].as_str().unwrap();
    assert!(compared["recommended"].is_string(), "{preset}: {}", compared["reason"]);

    project.write("lock.toml", file(lease));
    let restored = &ask("compare --accept", "answer")["rows"][0]["headroom"][0];
    assert!(seconds(&restored["headroom"]["left"]) >= 24.0, "{preset}: {restored}");
    println!("{preset}: {found}, {lease}, {}", compared["headline"]);
}

#[test]
#[ignore = "needs the gate"]
fn the_headroom_of_redisson_is_right() {
    assert_headroom_is_restored("redisson-rlock", 20.0);
}

#[test]
#[ignore = "needs --long"]
fn the_headroom_of_further_presets_is_right() {
    for (preset, margin) in
        [("redis-py", 10.0), ("shedlock", 10.0), ("spring-jdbc", 10.0), ("etcd-mutex", 20.0)]
    {
        assert_headroom_is_restored(preset, margin);
    }
}
