//! Tests that the workflow of `fencepost new workflow job` compares with the settings before the whole change.

use crate::cli::scenario_workflow::{commit, commit_to_main, git};
use crate::cli::workflows::release;
use crate::support::{CommandOutput, GitHubEvent, TempProject, run_workflow_on};

const WORKFLOW: &str = ".github/workflows/fencepost-job.yml";
const SETTINGS: &str = r#"lock = "coordinator"
settings = { ttl = "3s" }
environment = { pause = { max = "1s" }, holds = { max = "1s" } }
floor.pause = "200ms"
"#;

/// Commits the first settings to the main branch, and pushes the others in two commits.
fn check(old: &str, new: &str) -> CommandOutput {
    let project = TempProject::new();
    git(&project, "init --quiet");
    project.write("lock.toml", old);
    project.run(&format!("new workflow job --binary {}", release(&project))).expect(0, &[WORKFLOW]);
    let before = commit_to_main(&project);
    project.write("lock.toml", new);
    commit(&project);
    commit(&project);
    run_workflow_on(GitHubEvent::Push { before: &before }, project.folder.path(), WORKFLOW).0
}

#[test]
#[ignore = "needs shell, git"]
fn a_change_fails_if_any_of_its_commits_uses_up_the_headroom() {
    check(SETTINGS, &SETTINGS.replace("3s", "1500ms")).expect(1, &["::error file=lock.toml"]);
}

#[test]
#[ignore = "needs shell, git"]
fn settings_that_cannot_be_read_do_not_block_their_repair() {
    let without_log = SETTINGS.replacen("max = \"1s\"", "from = \"gc.log\"", 1);
    check(&without_log, SETTINGS).expect(0, &["::warning::The earlier lock.toml cannot be run"]);
}
