//! The steps of the workflow for job files, in a Git repository with pull requests.

use super::{annotations, edit};
use crate::cli::scenario_workflow::{commit, commit_to_main, git};
use crate::cli::workflows::release;
use crate::support::{CommandOutput, GitHubEvent, ROOT, TempProject, command_in, run_workflow_on};

const WORKFLOW: &str = ".github/workflows/fencepost-job.yml";
const APPLICATION: &str = "application.yml";
const JOB: &str = "lock.toml";

#[test]
#[ignore = "needs shell, git"]
fn a_pull_request_that_narrows_a_margin_is_red_and_any_other_is_green() {
    let project = TempProject::new();
    git(&project, "init --quiet");
    project.write(APPLICATION, "password: hunter2\nlock:\n  wait: 30s\n  lease: 30s\n");
    project.run("compare coordinator-fenced --lease 30s --work 20s --out job").expect(0, &[]);
    project.write(JOB, project.read("job/lock.toml"));
    edit(&project, JOB, "lease = \"30s\"", "lease = { from = 'application.yml', key = 'lock.lease' }");
    project.run(&format!("new workflow --binary {}", release(&project))).expect(0, &[WORKFLOW]);
    let main = commit_to_main(&project);
    let pull_request = |edits: &[(&str, &str, &str)], code| {
        git(&project, &format!("reset --quiet --hard {main}"));
        edits.iter().for_each(|(file, old, new)| edit(&project, file, old, new));
        commit(&project);
        let (output, artifacts) =
            run_workflow_on(GitHubEvent::PullRequest { base: "main" }, project.folder.path(), WORKFLOW);
        assert!(artifacts.path("fencepost/lock/index.html").is_file(), "{}", output.stdout);
        assert_eq!(CommandOutput::of(&mut command_in(&artifacts.folder, "grep", "-r hunter2 .")).code, 1);
        output.expect(code, &[])
    };
    for (change, cause) in [
        ((APPLICATION, "lease: 30s", "lease: 21s"), "application.yml:4: coordinator: lock.lease 30s → 21s"),
        ((JOB, "work = \"20s\"", "work = \"25s\""), "job.work 20s → 25s"),
        ((JOB, "gate = \"token\"", ""), "gate token → not set"),
    ] {
        let text = pull_request(&[change], 1);
        assert!(text.lines().take(3).any(|line| line.contains(cause)), "{text}");
        assert_eq!(annotations(&text, "error").len(), 1, "{text}");
    }
    pull_request(&[(APPLICATION, "lease: 30s", "lease: 1m")], 0);
    let reordered =
        (APPLICATION, "  wait: 30s\n  lease: 30s", "  # For the export\n  lease: PT30S\n  wait: 30s");
    assert!(!pull_request(&[reordered, (JOB, "[job]", "# Nightly\n[job]")], 0).contains("::"));
}

#[test]
#[ignore = "needs shell, git"]
fn the_workflow_notices_a_job_file_that_is_added_broken_or_removed() {
    let (project, job) = (TempProject::new(), "lock = 'coordinator'\njob = { lease = '3s', work = '1s' }\n");
    git(&project, "init --quiet");
    project.write(JOB, format!("{job}floor.data.pause = '1s'"));
    project.run(&format!("new workflow --binary {}", release(&project))).expect(0, &[WORKFLOW]);
    let main = commit_to_main(&project);
    let pull_request = |change: &dyn Fn()| {
        git(&project, &format!("reset --quiet --hard {main}"));
        change();
        commit(&project);
        run_workflow_on(GitHubEvent::PullRequest { base: "main" }, project.folder.path(), WORKFLOW).0
    };
    let added = "a/b/c/d/my service/lock.toml";
    pull_request(&|| project.write(added, format!("{job}floor.data.pause = '5s'")))
        .expect(1, &[&format!("::error file={added},")]);
    pull_request(&|| project.write(JOB, format!("{job}[floor"))).expect(254, &["::error file=lock.toml,"]);
    pull_request(&|| std::fs::remove_file(project.path(JOB)).unwrap())
        .expect(0, &["::warning::This change removes lock.toml"]);
}

#[test]
fn job_files_are_listed_and_files_of_other_tools_are_not() {
    let project = TempProject::new();
    project.run("new advice").expect(0, &[]);
    project.write("old/orders.toml", "lock = 'redis'\nroom = '1s'");
    project.write("other.toml", "[job]\nname = 'of another tool'");
    project.write("scenarios/s.toml", "title = 't'\nvariant.it.lock = 'redis'");
    assert_eq!(project.run("list jobs").stdout, "lock.toml\nold/orders.toml\n");
}

#[test]
fn a_job_file_is_listed_in_a_scoped_package_and_with_a_syntax_error() {
    let project = TempProject::new();
    project.write("packages/@acme/lock.toml", "lock = 'redis'\njob.work = '1s'");
    project.write("broken.toml", "lock = { preset = 'redis-py'\n[job]\nlease = 30s");
    project.write("template.toml", "[package]\nname = {{ name }}");
    project.write("scenario.toml", "title = 't'\nlock = redis");
    assert_eq!(project.run("list jobs").stdout, "broken.toml\npackages/@acme/lock.toml\n");
    project.run("compare broken.toml").expect(254, &["broken.toml"]);
}

#[test]
fn only_a_stored_run_hides_the_job_files_in_its_folder() {
    let project = TempProject::new();
    project.run("run pause-past-lease/fenced --seeds 1 --out stored").expect(0, &[]);
    project.write("worker/run.json", r#"{"format": 1, "command": "work"}"#);
    for folder in ["stored", "worker"] {
        project.write(&format!("{folder}/lock.toml"), "lock = 'redis'\njob.work = '1s'");
    }
    assert_eq!(project.run("list jobs").stdout, "worker/lock.toml\n");
}

#[test]
fn the_workflow_fits_what_the_repository_has() {
    for (file, text, kind) in [
        ("billing/export.toml", "lock = 'redis'\njob.work = '1s'", "job"),
        ("lock.toml", "lock = 'redis'\nfloor.pause = '1s'", "job"),
        ("scenarios/s.toml", "title = 't'\nvariant.it.lock = 'redis'", "scenarios"),
        ("other.toml", "[job]\nname = 'of another tool'", "job"),
    ] {
        let project = TempProject::new();
        project.write(file, text);
        project
            .run("new workflow --binary https://example.org/f.tar.gz")
            .expect(0, &[&format!("fencepost-{kind}.yml")]);
    }
}

/// Each block of text is a part of what the command before it prints. A block of YAML or TOML names its file in its first line.
#[test]
#[ignore = "needs the gate"]
fn the_tutorial_shows_what_its_commands_print() {
    let (project, mut printed) = (TempProject::new(), String::new());
    let page = std::fs::read_to_string(format!("{ROOT}/docs/tutorial.md")).unwrap();
    let (tutorial, _) = page.split_once("\n## Other ways to install\n").expect("the steps end there");
    for block in tutorial.split("```").skip(1).step_by(2) {
        match block.split_once('\n').unwrap() {
            ("sh", commands) => {
                for command in commands.lines().map(|line| line.strip_prefix("fencepost ").unwrap()) {
                    let output = project.run(
                        &command
                            .replace("new workflow", "new workflow --binary https://example.org/f.tar.gz"),
                    );
                    assert!(output.code <= 1, "{command}: {}", output.stderr);
                    printed = output.stdout;
                }
            }
            ("text", shown) => assert!(printed.contains(shown), "the tutorial needs a part of:\n{printed}"),
            (_, file) => project.write(file.lines().next().unwrap().trim_start_matches("# "), file),
        }
    }
    assert!(printed.starts_with("Failed"), "{printed}");
}
