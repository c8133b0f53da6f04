//! Every format has a number, and a newer one is refused with a sentence that says so.

use super::release::{PROMISED, Release};
use crate::support::TempProject;
use serde_json::Value;

const REFUSAL: &str = "has format 99, which is newer than this fencepost";

#[test]
fn stored_stories_keep_their_steps() {
    let project = Release { name: "93d2a312" }.project();
    for (command, code, page) in [
        ("report grid --out page.html", 0, "page.html"),
        ("merge verified --out merged", 1, "merged/index.html"),
    ] {
        project.run(command).expect(code, &[]);
        assert!(project.read(page).contains(r#""lanes":[["redis","server"]"#), "{command}");
    }
}

/// Builds with different formats may give different runs for one seed.
#[test]
fn parts_of_different_formats_are_not_merged() {
    let (project, file) = (Release { name: "93d2a312" }.project(), "parts/part-2/run.json");
    let mut head: Value = serde_json::from_str(&project.read(file)).unwrap();
    head["format"] = 6.into();
    project.write(file, head.to_string());
    project.run("merge parts/part-1 parts/part-2 --out merged").expect(254, &["come from different builds"]);
}

#[test]
fn a_log_of_try_is_judged_again() {
    for name in ["93d2a312", "2cbe69e3"] {
        let log = Release { name }.project().read("try-log.json");
        let searched = fencepost_try::saved::SavedRuns::from_json(&log).unwrap().judge().unwrap();
        assert!(searched.found.iter().any(|found| found.fails), "{name}");
    }
}

fn project() -> TempProject {
    let project = PROMISED.project();
    project.write("detection.json", PROMISED.read("json/detection.json"));
    project
}

#[test]
fn newer_json_files_are_refused() {
    let (project, case) = (project(), "whole/cases/pause-past-lease.plain.0");
    for (file, key, command) in [
        ("whole/run.json", "format", "report whole --summary"),
        ("whole/runs.jsonl", "format", "report whole --summary"),
        (&format!("{case}/case.json"), "format", &format!("replay {case}")),
        ("verified/verify.json", "format", "merge verified --out merged"),
        ("plan.json", "format", "replay plan.json"),
        ("export.jsonl", "version", "check export.jsonl"),
        ("detection.json", "format", "report whole --detection detection.json --out page.html"),
        (".fencepost/explore/own.redis.random.json", "format", "explore own.toml/redis --runs 1"),
    ] {
        let released = project.read(file);
        let mut head: Value =
            serde_json::Deserializer::from_str(&released).into_iter().next().unwrap().unwrap();
        // A newer format may lack any other field.
        head.as_object_mut().unwrap().retain(|name, _| name == "history");
        head[key] = 99.into();
        project.write(file, format!("{head}\n"));
        project.run(command).expect(254, &[REFUSAL]);
        project.write(file, released);
    }
}

#[test]
fn toml_files_may_state_their_format_and_newer_ones_are_refused() {
    let project = TempProject::new();
    for (file, command) in [
        ("scenario.toml", "run scenario.toml"),
        ("advice.toml", "compare advice.toml"),
        ("try.toml", "try try.toml"),
        (".config/fencepost.toml", "run smoke"),
    ] {
        // `compare` tells a job file from a scenario by its keys.
        let lock = if file == "advice.toml" { "lock = 'redis'\n" } else { "" };
        project.write(file, format!("format = 99\n{lock}key-of-the-future = 1\n"));
        let refusal = project.run(command).expect(254, &[REFUSAL]);
        assert!(!refusal.contains("key-of-the-future"), "{refusal}");
        project.write(file, format!("format = 1\n{lock}key-of-the-future = 1\n"));
        let mistake = project.run(command).expect(254, &["`key-of-the-future`"]);
        assert!(
            !mistake.contains("unknown key `format`") && !mistake.contains("field `format`"),
            "{mistake}"
        );
    }
}

/// The search is stopped after 8 runs, and continues although every piece of prose has changed.
#[test]
fn a_search_state_depends_on_neither_prose_nor_the_package_version() {
    let (project, search) = (project(), "explore own.toml/redis --runs 8 --no-shrink");
    project.run(&format!("{search} --anew")).expect(0, &[]);
    let state = project.read(".fencepost/explore/own.redis.random.json");
    assert!(!state.contains(env!("CARGO_PKG_VERSION")) && !state.contains("plans from"), "{state}");
    let scenario = project.read("own.toml");
    project.write("own.toml", format!("# A comment\n{}", scenario.replace("title = \"", "title = \"Now: ")));
    project.run(search).expect(0, &["continuing after 8 runs"]);
    project.write("own.toml", scenario.replace("count = 2", "count = 3"));
    project.run(search).expect(0, &["starting over"]);
}

#[test]
fn a_search_whose_plans_are_numbered_differently_keeps_its_findings_and_starts_again() {
    let (project, file) = (project(), ".fencepost/explore/own.redis.random.json");
    project.run("explore own.toml/redis --runs 8 --no-shrink --anew").expect(0, &[]);
    let mut state: Value = serde_json::from_str(&project.read(file)).unwrap();
    state["search"]["layout"][0] = 1000.into();
    state["breaks"][0]["property"] = "fair".into();
    project.write(file, state.to_string());
    let said = ["every plan is run again", "violation of `fair` no longer occurs", "no-lost-update"];
    project.run("explore own.toml/redis --runs 12 --no-shrink").expect(0, &said);
    let state: Value = serde_json::from_str(&project.read(file)).unwrap();
    assert_eq!(state["unit"], 1, "the four further runs are the first unit, not the third");
}
