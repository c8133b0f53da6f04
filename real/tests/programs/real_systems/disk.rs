//! Each fault of the disk breaks the toy that has the matching bug, and not its correct twin.

use super::faults::broken;
use super::{system_file, toy, unwrapped};
use crate::support::TempProject;

/// Several crashes, because a power cut may lose nothing.
fn crashes(kind: &str) -> String {
    let work = "workload = { hold = '10ms', think = '100ms' }";
    format!("{work}\n[[fault]]\nevery = '1s'\n{kind} = {{ who = 'node-1', restart-after = '10ms' }}\n")
}

fn assert_story(bug: &str, faults: &str, parts: &[&str]) {
    let story = unwrapped(&toy(bug, faults).run("replay case/toy@0").stdout);
    assert!(parts.iter().all(|part| story.contains(part)), "{story}");
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_power_cut_loses_what_was_not_synced_and_a_kill_does_not() {
    assert_story("no-sync", &crashes("power-cut"), &["lost writes to bytes 0 to 63 of `state`"]);
    assert!(broken("no-sync", &crashes("power-cut")).contains("fencing"));
    assert_eq!(broken("none", &crashes("power-cut")), "");
    assert_eq!(broken("no-sync", &crashes("kill")), "");
    assert!(broken("none", &format!("settings.keeps-data = false\n{}", crashes("kill"))).contains("fencing"));
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_rename_needs_a_sync_of_its_folder() {
    assert!(broken("renames-without-sync", &crashes("power-cut")).contains("fencing"));
    assert_eq!(broken("renames", &crashes("power-cut")), "");
    let project = toy("renames-without-sync", &crashes("power-cut"));
    project.write("systems/toy.toml", system_file("renames-without-sync") + "dirsync = true");
    project.run("run case").expect(0, &["nothing broke"]);
}

#[test]
#[ignore = "needs tracing, python3"]
fn an_old_plan_loses_no_name() {
    let project = toy("renames-without-sync", &crashes("power-cut"));
    let plan = project.run("replay case/toy@0 --plan").stdout;
    let mut plan: serde_json::Value = serde_json::from_str(&plan).unwrap();
    for (format, code) in [(2, 0), (3, 1)] {
        plan["format"] = format.into();
        project.write("plan.json", plan.to_string());
        project.run("replay plan.json").expect(code, &["repeats exactly"]);
    }
}

#[test]
#[ignore = "needs tracing, python3"]
fn a_server_may_stop_at_a_disk_error_but_not_ignore_it() {
    let faults = crashes("kill") + "[[fault]]\nat = '500ms'\ndisk-error = { who = 'node-1', hold = '1s' }";
    assert!(broken("renames-and-ignores-errors", &faults).contains("fencing"));
    assert_eq!(broken("renames", &faults), "");
    assert_story("renames-and-ignores-errors", &faults, &["node-1 failed to", "`new`"]);
    toy("renames", &faults).run("replay case/toy@0 --html -").expect(0, &["stopped after the disk error"]);
}

#[test]
#[ignore = "needs tracing, python3"]
fn corrupt_and_wipe_harm_synced_files_and_can_be_tolerated() {
    assert!(broken("none", &crashes("corrupt")).contains("well-behaved"));
    let project = toy("none", &crashes("wipe"));
    project.write("systems/toy.toml", system_file("none") + "tolerates = ['disk-error', 'corrupt', 'wipe']");
    project.run("run case").expect(1, &["fencing"]);
}

#[test]
#[ignore = "needs tracing, examples, etcd"]
fn a_member_of_etcd_may_refuse_to_start_on_an_empty_disk() {
    let project = TempProject::new();
    project.write(
        "case.toml",
        "title = 'An empty disk'\nlock = 'real-etcd'\nseeds = 1\nlength = '12s'\nclients.count = 2\n\
         fault = [{ at = '4s', wipe = { who = 'follower', restart-after = '1s' } }]",
    );
    project.run("replay case.toml@0 --html -").expect(0, &["refused to go on after a disk was emptied"]);
}
