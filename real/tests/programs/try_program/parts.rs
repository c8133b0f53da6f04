//! Tests that `fencepost merge` joins the parts of a `fencepost try`.

#![cfg(target_os = "linux")]

use crate::support::TempProject;
use serde_json::Value;

/// A project whose job has a race, with both parts of its test in `parts`.
fn project_with_parts() -> TempProject {
    let project = TempProject::new();
    project.write("job.sh", "redis-cli set stock $(($(redis-cli get stock) + 1))");
    project.write("try.toml", "program = ['sh', 'job.sh']\nfaults = 'kill'");
    for part in [1, 2] {
        project.run(&format!("try try.toml --partition {part}/2 --out parts/{part}"));
    }
    project
}

fn stored(project: &TempProject, folder: &str) -> Value {
    serde_json::from_str(&project.read(&format!("{folder}/try.json"))).unwrap()
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn the_parts_give_the_result_of_one_machine() {
    let project = project_with_parts();
    project.run("try try.toml --out single").expect(1, &[]);
    let merged = project.run("merge parts --out whole --junit junit.xml --format github");
    merged.expect(1, &["an update was lost", "2 parts merged", "::error"]);
    let (whole, single) = (stored(&project, "whole"), stored(&project, "single"));
    for field in
        ["/test", "/exit", "/report/setting", "/report/runs", "/report/tried", "/report/findings/0/names"]
    {
        assert_eq!(whole.pointer(field).expect(field), single.pointer(field).expect(field), "{field}");
    }
    assert!(project.read("junit.xml").contains(r#"failures="1""#));
    project.run("merge parts --out whole").expect(254, &["nothing is overwritten"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn parts_of_release_00210ff7_give_the_same_result() {
    let project = project_with_parts();
    project.run("merge parts --out new").expect(1, &[]);
    let write_part = |part: u8, planned: &str| {
        let mut value = stored(&project, &format!("parts/{part}"));
        let report = value["report"].as_object_mut().unwrap();
        for field in ["whole_setting", "tried_counts", "workers"] {
            report.remove(field).expect(field);
        }
        report["setting"] = report["setting"].as_str().unwrap().replace("of the runs", planned).into();
        project.write(&format!("released/{part}/try.json"), value.to_string());
    };
    write_part(1, "of the runs");
    write_part(2, "of the runs");
    project.run("merge released --out old").expect(1, &[]);
    assert_eq!(stored(&project, "old"), stored(&project, "new"));
    write_part(2, "of the faults");
    project.run("merge released --out mixed").expect(1, &["the parts chose different searches"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn parts_that_are_not_the_whole_never_pass() {
    let project = project_with_parts();
    let write_part = |part: u8, change: &dyn Fn(&mut Value)| {
        let mut value = stored(&project, &format!("parts/{part}"));
        (value["exit"], value["report"]["findings"]) = (0.into(), Value::Array(Vec::new()));
        change(&mut value);
        project.write(&format!("changed/{part}/try.json"), value.to_string());
    };
    write_part(1, &|_| {});
    project.run("merge changed --out a").expect(254, &["parts are missing: 2/2"]);
    for (field, value, error) in [
        ("/partition", Value::from("1/2"), "1/2 is there twice"),
        ("/partition", "2/3".into(), "differ in the number of parts"),
        ("/test/faults", "pause".into(), "differ in `faults`"),
        ("/version", "0.0.1".into(), "differ in the version"),
        ("/format", 99.into(), "cannot be read"),
        ("/report", Value::Null, "cannot be read"),
    ] {
        write_part(2, &|part| *part.pointer_mut(field).unwrap() = value.clone());
        project.run("merge changed --out a").expect(254, &[error]);
    }
    write_part(2, &|part| part["report"]["unclear"] = ["the time ran out"].into());
    project.run("merge changed --out a").expect(2, &["Part 2/2: the time ran out"]);
    write_part(2, &|_| {});
    project.run("merge changed --out b").expect(0, &["None of these faults did damage"]);

    // A part that fails to start must not leave the result of an earlier search.
    project.run("try --partition 2/2 --out changed/2 -- no-such-program").expect(254, &[]);
    project.run("merge changed --out c").expect(254, &["parts are missing: 2/2"]);
}
