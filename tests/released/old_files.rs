//! Tests of the files of db900f8 that the checks of the corpus cannot express.

use super::release::Release;
use crate::support::TempProject;

fn project() -> TempProject {
    let [release, ..] = Release::all();
    release.project()
}

#[test]
fn a_newer_property_is_shown_and_fails_an_old_file_only_if_it_asks() {
    let (project, run) = (project(), "run r-acquire-reply-lost.toml");
    let old = project.read("r-acquire-reply-lost.toml");
    project.run(&format!("{run} --out stored")).expect(0, &["`available` broke", "add `format = 3`"]);
    let summary = project.run("report stored --summary").expect(0, &[]);
    assert!(!summary.to_lowercase().contains("unexpected"), "{summary}");
    project.run("replay r-acquire-reply-lost.toml").expect(0, &["available", "newer than the file"]);
    for asking in [format!("format = 2\n{old}"), format!("{old}\n[expect]\nalways = ['available']\n")] {
        project.write("r-acquire-reply-lost.toml", asking);
        project.run(run).expect(1, &["UNEXPECTED", "available"]);
    }
    project.write("r-acquire-reply-lost.toml", old.replace("[\"progress\"]", "[]"));
    project.run(run).expect(1, &["UNEXPECTED", "progress"]);
}

#[test]
fn new_workflow_writes_the_lock_workflow_in_a_lock_project() {
    let project = TempProject::new();
    project.write("Cargo.toml", "[package]\nname = 'mine'\n[dependencies]\nfencepost = '0.1'\n");
    project.run("new workflow").expect(0, &[]);
    assert!(project.read(".github/workflows/fencepost-lock.yml").contains("cargo test"));
}

#[test]
fn old_names_are_hidden_in_the_help() {
    let project = TempProject::new();
    assert!(!project.run("--help").expect(0, &["detection"]).contains("teeth"));
    assert!(!project.run("run --help").expect(0, &["--runtime"]).contains("--ground"));
}
