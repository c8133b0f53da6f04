//! Tests of the files of db900f8 that the checks of the corpus cannot express.

use super::release::Release;
use crate::support::TempProject;

fn project() -> TempProject {
    let [release, ..] = Release::all();
    release.project()
}

#[test]
fn a_file_without_a_format_gets_todays_checks() {
    let (project, run) = (project(), "run r-acquire-reply-lost.toml");
    project.run(run).expect(1, &["UNEXPECTED", "available"]);
    let old = project.read("r-acquire-reply-lost.toml");
    project.write("r-acquire-reply-lost.toml", old.replace("[\"progress\"]", "['progress', 'available']"));
    project.run(run).expect(0, &["available"]);
}

#[test]
fn new_workflow_writes_the_lock_workflow_in_a_lock_project() {
    let project = TempProject::new();
    project.write("Cargo.toml", "[package]\nname = 'mine'\n[dependencies]\nfencepost = '0.1'\n");
    project.run("new workflow").expect(0, &[]);
    assert!(project.read(".github/workflows/fencepost-lock.yml").contains("cargo test"));
}
