//! Runs real lock libraries, and compares their behaviour with the published results of `fencepost survey`.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::{BINARY, CHECKOUT, CommandOutput, ROOT, command_in, succeed};
use std::fs;
use std::path::Path;
use std::process::Command;

const PUBLISHED: &str = "reports/libraries";

fn survey(out: &Path, args: &str) -> CommandOutput {
    CommandOutput::of(command_in(ROOT, BINARY, &format!("survey examples/programs {args} --out")).arg(out))
}

fn assert_installed(project: &str) {
    let list = fs::read_to_string(format!("{CHECKOUT}/target/programs.json"))
        .expect("run `cargo xtask programs` first");
    let list: Vec<serde_json::Value> = serde_json::from_str(&list).unwrap();
    let program = list.iter().find(|it| it["name"] == format!("{project}/unfenced"));
    let program = program.unwrap_or_else(|| panic!("`cargo xtask test --long` installs {project}"));
    assert!(program["problem"].is_null(), "{program}");
}

fn copy_of_results() -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    succeed(Command::new("cp").arg("-R").arg(format!("{ROOT}/{PUBLISHED}/results")).arg(folder.path()));
    folder
}

/// Checks that libraries still give the published results of `fencepost survey`, each for these questions.
fn check(libraries: &[(&str, &str, &str)]) {
    for (project, id, questions) in libraries {
        assert_installed(project);
        survey(Path::new(PUBLISHED), &format!("--only {id} --check {questions}")).expect(0, &[]);
    }
}

/// The library that starts most quickly is asked most questions.
#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn libraries_behave_as_published() {
    let all = "long-work,pause,told,dead-holder,late-grant,lost-reply,outage,data-loss,failover,clock";
    check(&[
        ("go", "redsync", all),
        ("python", "redis-py-sentinel", "failover"),
        ("node", "redlock4", "long-work"),
    ]);
}

/// Up to two libraries for each language.
#[test]
#[ignore = "needs --long, tracing, examples, redis-server"]
fn long_sweep_of_more_libraries() {
    check(&[
        ("redislock", "bsm-redislock", "long-work,late-grant,late-release"),
        ("python", "redis-py-sentinel", "long-work"),
        ("python-redis-lock", "python-redis-lock", "long-work,pause,error-reply,lost-reply"),
        ("python-redis-lock", "python-redis-lock-fraction", "no-fault"),
        ("go", "redsync-redlock", "late-release"),
        ("node", "redlock4", "dead-holder"),
        ("redis-lock", "redis-lock", "long-work,late-grant,late-release"),
        ("java", "redisson", "long-work,dead-holder"),
        ("spring-integration", "spring-redis", "long-work,told"),
        ("rust", "rslock", "long-work,late-grant"),
        ("symfony-lock", "symfony-lock", "long-work,told"),
    ]);
}

#[test]
#[ignore = "needs tracing, examples"]
fn a_wrong_figure_in_the_survey_is_noticed() {
    assert_installed("go");
    let folder = copy_of_results();
    let path = folder.path().join("results/redsync.json");
    let text = fs::read_to_string(&path).unwrap();
    fs::write(path, text.replace(r#""text":"7."#, r#""text":"9."#)).unwrap();
    survey(folder.path(), "--only redsync --check pause").expect(1, &["instead of `9."]);
}

#[test]
#[ignore = "needs tracing"]
fn the_published_page_shows_a_recorded_result_for_every_worker() {
    let folder = copy_of_results();
    survey(folder.path(), "--only").expect(0, &[]);
    let body = |folder: &Path| {
        let page = fs::read_to_string(folder.join("index.html")).expect("there is a page");
        page.split_once("<main").expect("the page has a body").1.to_owned()
    };
    let published = body(&Path::new(ROOT).join(PUBLISHED));
    assert!(published == body(folder.path()), "`cargo xtask libraries --only` writes the page again");
    assert!(!published.contains("no result has been recorded"));
    for condition in
        ["the same host name", "unless renewed with", "built by us", "the server's clock", "at a renewal"]
    {
        assert!(published.contains(condition), "no cell says `{condition}`");
    }
    assert!(
        published.contains("never: no expiry")
            && !published.contains("does not get the lock of a dead holder")
    );
}

#[test]
#[ignore = "needs tracing"]
fn the_result_of_another_program_is_left_off_the_page() {
    let folder = copy_of_results();
    let path = folder.path().join("results/redsync.json");
    fs::write(&path, fs::read_to_string(&path).unwrap().replace("WithTries(3000)", "WithTries(3)")).unwrap();
    survey(folder.path(), "--only").expect(0, &[]);
    let page = fs::read_to_string(folder.path().join("index.html")).unwrap();
    assert!(page.contains("redsync: no result has been recorded") && !page.contains("results/redsync.json"));
}
