//! Tests the workflow of `fencepost new workflow scenarios`: its steps are executed in a Git repository with a main
//! branch and pull requests.

use crate::cli::workflows::{release, write_script};
use crate::support::{CommandOutput, GitHubEvent, TempProject, command_in, run_workflow_on, succeed};

const WORKFLOW: &str = ".github/workflows/fencepost-scenarios.yml";
const ORDERS: &str = "scenarios/orders.toml";
const PULL_REQUEST: GitHubEvent<'_> = GitHubEvent::PullRequest { base: "main" };

/// A fenced lock under pauses. The file allows damage, so only the baseline can tell that the gate is gone.
const SCENARIO: &str = r#"
format = 2
title = "A holder pauses"
seeds = 10
length = "8s"
workload = { hold = "300ms", obeys-deadline = false }
fault = [{ at = "2s", pause = { who = "holder", hold = "4s" } }]
expect.may-break.fenced = ["exclusive-belief", "exclusive-effect", "no-lost-update"]
[variant.fenced]
lock = "redis"
settings = { ttl = "2s", fencing = true }
gate = "token"
"#;

pub fn git(project: &TempProject, args: &str) -> String {
    let args = format!("-c user.name=test -c user.email=test@example.org -c commit.gpgsign=false {args}");
    succeed(&mut command_in(&project.folder, "git", &args)).trim().to_owned()
}

/// Commits all files, and returns the commit.
pub fn commit(project: &TempProject) -> String {
    git(project, "add --all");
    git(project, "commit --quiet --allow-empty --message change");
    git(project, "rev-parse HEAD")
}

/// Commits all files as the main branch of the remote repository, and returns the commit.
pub fn commit_to_main(project: &TempProject) -> String {
    let commit = commit(project);
    git(project, "update-ref refs/remotes/origin/main HEAD");
    commit
}

/// Creates a repository with the workflow, and with this scenario if there is one. Nothing is committed yet.
fn repository(scenario: Option<&str>) -> TempProject {
    let project = TempProject::new();
    git(&project, "init --quiet");
    scenario.inspect(|text| project.write(ORDERS, text));
    project.run(&format!("new workflow scenarios --binary {}", release(&project))).expect(0, &[WORKFLOW]);
    project
}

fn check(project: &TempProject, event: GitHubEvent<'_>) -> CommandOutput {
    run_workflow_on(event, project.folder.path(), WORKFLOW).0
}

#[test]
#[ignore = "needs shell, git"]
fn a_worse_lock_fails_and_a_harmless_change_passes() {
    let project = repository(Some(SCENARIO));
    let main = commit_to_main(&project);
    project.write(ORDERS, SCENARIO.replace("\"2s\", fencing", "\"3s\", fencing"));
    project.write("scenarios/new/calm.toml", "title = 'Calm'\nseeds = 2\nlength = '2s'\nlocks = ['redis']");
    commit(&project);
    check(&project, PULL_REQUEST).expect(0, &["Against fencepost-baseline", "not in that run: calm/redis"]);

    project.write(ORDERS, SCENARIO.replace("gate = \"token\"", ""));
    commit(&project);
    // With a further commit, the parent of the change is no longer a good baseline.
    commit(&project);
    for event in [PULL_REQUEST, GitHubEvent::Push { before: &main }, GitHubEvent::MergeGroup { base: &main }]
    {
        let (output, artifacts) = run_workflow_on(event, project.folder.path(), WORKFLOW);
        output.expect(1, &["::error file=scenarios/orders.toml", "no-lost-update"]);
        assert!(artifacts.read("fencepost/fencepost.html").contains("no-lost-update"));
        assert!(artifacts.read("fencepost/fencepost.xml").contains("<testsuite"));
    }
}

#[test]
#[ignore = "needs shell, git"]
fn the_first_run_needs_no_baseline() {
    let project = repository(None);
    // One scenario and one design of the written suite are enough here.
    for (name, text) in fencepost_catalogue::team_suite() {
        let path = format!("scenarios/team/{}", name.display());
        match name.to_str().unwrap() {
            "holder-crash.toml" => {}
            "designs.toml" => project.write(&path, text.split("# Invoices").next().unwrap()),
            _ => std::fs::remove_file(project.path(&path)).unwrap(),
        }
    }
    commit(&project);
    check(&project, GitHubEvent::FIRST_PUSH).expect(0, &["::notice::There is no baseline"]);
}

#[test]
#[ignore = "needs shell, git"]
fn a_main_branch_without_valid_scenarios_does_not_block_a_change() {
    let project = repository(Some(SCENARIO));
    std::fs::remove_file(project.path(ORDERS)).unwrap();
    for message in ["::notice::There is no baseline", "::warning::The baseline cannot be run"] {
        commit_to_main(&project);
        project.write(ORDERS, SCENARIO);
        commit(&project);
        check(&project, PULL_REQUEST).expect(0, &[message]);
        project.write(ORDERS, "title =");
    }
    commit(&project);
    check(&project, PULL_REQUEST).expect(254, &["scenarios/orders.toml:1"]);
}

#[test]
#[ignore = "needs shell, git"]
fn a_regression_fails_the_workflow_until_it_is_fixed() {
    let project = repository(Some(SCENARIO));
    project.run("shrink release-no-owner-check/bare-delete@0").expect(0, &[]);
    let file = "scenarios/regressions/release-no-owner-check-bare-delete-0.toml";
    commit_to_main(&project);
    commit(&project);
    check(&project, PULL_REQUEST).expect(1, &[&format!("::error file={file}")]);
    project.write(file, project.read(file).replace("\ndefects = ", "\n# defects = "));
    commit(&project);
    check(&project, PULL_REQUEST).expect(0, &["Against fencepost-baseline"]);
}

/// A script stands in for `cargo run`: it starts the version of the lock `mine` that the checked-out commit names.
#[test]
#[ignore = "needs shell, git"]
fn a_lock_project_is_compared_with_its_own_code_on_the_main_branch() {
    let project = TempProject::with_planted_locks(ORDERS, crate::reports::ci::SCENARIO);
    git(&project, "init --quiet");
    project.write("Cargo.toml", "[dependencies]\nfencepost = { path = 'vendor/fencepost/crates/fencepost' }");
    project.run("new workflow scenarios --binary https://example.org").expect(254, &["has no effect"]);
    project.run("new workflow scenarios").expect(0, &["cargo run -- run scenarios"]);
    let program = env!("CARGO_BIN_EXE_fencepost-planted");
    let script = format!(
        "while test \"$1\" != --; do shift; done; shift; MINE=$(cat version) exec '{program}' \"$@\""
    );
    write_script(&project, "bin/cargo", &script);
    project.write(
        WORKFLOW,
        project.read(WORKFLOW).replace("cargo run", "bin/cargo run").replace("cargo build", "echo"),
    );
    project.write("version", "good");
    commit_to_main(&project);
    project.write("version", "worse");
    commit(&project);
    check(&project, PULL_REQUEST).expect(1, &["WORSE", "ownership", "The cache is saved."]);
}
