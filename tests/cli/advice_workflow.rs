//! Tests that the workflow of `fencepost new workflow advice` compares with the settings before the whole change.

use crate::cli::scenario_workflow::{commit, commit_to_main, git};
use crate::cli::workflows::release;
use crate::support::{CommandOutput, GitHubEvent, TempProject, run_workflow_on};

const WORKFLOW: &str = ".github/workflows/fencepost-advice.yml";
const SETTINGS: &str = r#"lock = "redis"
settings = { ttl = "30s", persistence = "none" }
environment = { pause = { max = "12s" }, holds = { max = "100ms" } }
floor.pause = "2s"
"#;

/// Commits the first settings to the main branch and then the others, and runs the workflow for both events.
fn check(old: &str, new: &str) -> [CommandOutput; 2] {
    let project = TempProject::new();
    git(&project, "init --quiet");
    project.write("lock.toml", old);
    project.run(&format!("new workflow advice --binary {}", release(&project))).expect(0, &[WORKFLOW]);
    let before = commit_to_main(&project);
    project.write("lock.toml", new);
    commit(&project);
    commit(&project);
    [GitHubEvent::Push { before: &before }, GitHubEvent::PullRequest { base: "main" }]
        .map(|event| run_workflow_on(event, project.folder.path(), WORKFLOW).0)
}

#[test]
#[ignore = "needs shell, git"]
fn a_change_fails_if_any_of_its_commits_uses_up_the_headroom() {
    for (ttl, code, words) in [("10s", 1, "::error file=lock.toml"), ("40s", 0, "CI check passed")] {
        for output in check(SETTINGS, &SETTINGS.replace("30s", ttl)) {
            output.expect(code, &[words]);
        }
    }
}

#[test]
#[ignore = "needs shell, git"]
fn settings_that_cannot_be_read_do_not_block_their_repair() {
    let without_log = SETTINGS.replace("max = \"12s\"", "from = \"gc.log\"");
    for (old, ttl, code) in [("lock =", "30s", 0), (&without_log, "1s", 1)] {
        for output in check(old, &SETTINGS.replace("30s", ttl)) {
            output.expect(code, &["::warning::The earlier settings cannot be read"]);
        }
    }
    for output in check(SETTINGS, "lock =") {
        output.expect(254, &["lock.toml:1"]);
    }
}
