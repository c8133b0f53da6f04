//! Runs `fencepost try` on the example services with known answers, with no hint but the request.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::{BINARY, CHECKOUT, CommandOutput, ROOT, env_number};
use serde::Deserialize;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Set this to 1 to run every case of every installed project, which takes about an hour.
const ALL: &str = "FENCEPOST_ALL_SERVICES";

#[derive(Deserialize)]
struct Project {
    name: String,
    folder: PathBuf,
    path: Vec<PathBuf>,
    problem: Option<String>,
}

#[derive(Deserialize)]
struct Cases {
    program: Vec<String>,
    before: String,
    case: Vec<Case>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Case {
    name: String,
    answer: String,
    program: Option<Vec<String>>,
    before: Option<String>,
    request: Vec<String>,
    header: Vec<String>,
    data: Option<String>,
    role: Option<String>,
}

fn projects() -> Vec<Project> {
    let list = std::fs::read_to_string(Path::new(CHECKOUT).join("target/services.json"));
    serde_json::from_str(&list.expect("run `cargo xtask programs` first")).unwrap()
}

impl Project {
    fn named(name: &str) -> Project {
        let project = projects().into_iter().find(|it| it.name == name).expect("the project is in the list");
        assert_eq!(project.problem, None, "{name} is not installed");
        project
    }

    /// A fencepost command that runs in the project's folder, with its executables.
    fn command(&self) -> Command {
        let path = std::env::var_os("PATH").unwrap();
        let path =
            std::env::join_paths(self.path.iter().cloned().chain(std::env::split_paths(&path))).unwrap();
        let mut command = crate::support::command_in(&self.folder, BINARY, "");
        command.env("PATH", path);
        command
    }
}

/// Runs the cases with these names, and checks their answers. No names stand for all cases but the
/// long ones, whose names begin with `more-`.
fn check(project: &str, names: &[&str], options: &[&str]) {
    let project = Project::named(project);
    let cases: Cases =
        toml::from_str(&std::fs::read_to_string(project.folder.join("cases.toml")).unwrap()).unwrap();
    assert!(names.iter().all(|name| cases.case.iter().any(|case| case.name == *name)), "{names:?}");
    let is_wanted = |case: &&Case| {
        names.is_empty() && !case.name.starts_with("more-")
            || names.contains(&case.name.as_str())
            || options.is_empty() && env_number(ALL).is_some()
    };
    let wrong: Vec<String> = cases
        .case
        .iter()
        .filter(is_wanted)
        .filter_map(|case| mistake(&project, &cases, case, options))
        .collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

/// Describes what is wrong with the result for a case; `None` if it is right.
fn mistake(project: &Project, cases: &Cases, case: &Case, options: &[&str]) -> Option<String> {
    let mut command = project.command();
    command.args(["try", "--format", "json", "--for", "30m"]);
    command.args(options).args(["--before", case.before.as_ref().unwrap_or(&cases.before)]);
    command.args(case.request.iter().flat_map(|request| ["--request", request]));
    command.args(case.header.iter().flat_map(|header| ["--header", header]));
    command.args(case.data.iter().flat_map(|data| ["--data", data]));
    command.args(case.role.iter().flat_map(|role| ["--role", role]));
    let output = CommandOutput::of(command.arg("--").args(case.program.as_ref().unwrap_or(&cases.program)));
    let report: serde_json::Value = serde_json::from_str(&output.stdout).unwrap_or_default();
    let first = &report["findings"][0];
    let has_answer =
        first["names"][0].as_str().is_some_and(|name| name.starts_with(&format!("{}:", case.answer)));
    let is_right = match case.answer.as_str() {
        "ok" => output.code == 0 && report["is_complete"] == true && report["runs"].as_u64() > Some(3),
        "removed-lock" => output.code == 0 && has_answer,
        _ => {
            output.code == 1
                && has_answer
                && first["story"].as_array().is_some_and(|it| (2..=20).contains(&it.len()))
        }
    };
    let CommandOutput { code, stdout, stderr } = output;
    (!is_right)
        .then(|| format!("{}/{} is not `{}`: {code}\n{stdout}{stderr}", project.name, case.name, case.answer))
}

/// The long sweeps add the faults and the other languages.
#[test]
#[ignore = "needs tracing, examples, redis-server, postgres, mariadbd"]
fn a_race_is_told_from_its_correct_twin() {
    let orders = ["--faults", "none"];
    check("go", &["for-update-autocommit", "for-update"], &orders);
}

/// Times are left out, because they depend on the versions of the servers and of Python.
#[test]
#[ignore = "needs tracing, examples, redis-server, postgres, mariadbd"]
fn the_story_in_the_guide_is_what_its_command_prints() {
    let guide = std::fs::read_to_string(Path::new(ROOT).join("docs/try.md")).unwrap();
    let (_, story) = guide.split_once("```console\n$ fencepost try ").unwrap();
    let (arguments, story) = story.split_once("\n```\n\n```text\n").unwrap();
    let mut command = Project::named("django").command();
    command.args(["try", "--faults", "none"]).args(shlex::split(arguments).unwrap());
    let output = CommandOutput::of(&mut command).expect(1, &[]);
    let timeless = |text: &str| {
        let words: Vec<&str> = text.split_whitespace().collect();
        let kept = words.windows(2).filter(|it| it[1] != "ms" && !it[0].starts_with("0.0"));
        kept.map(|it| it[0]).collect::<Vec<_>>().join(" ")
    };
    assert!(timeless(&output).contains(&timeless(story.split_once("```").unwrap().0)), "{output}");
}

#[test]
#[ignore = "needs --long, tracing, examples, redis-server, postgres, mariadbd"]
fn long_sweep_of_go() {
    check("go", &[], &[]);
}

#[test]
#[ignore = "needs --long, tracing, examples, redis-server, postgres, mariadbd"]
fn long_sweep_of_django() {
    check("django", &["release-before-commit", "lock-and-for-update"], &[]);
}

#[test]
#[ignore = "needs --long, tracing, examples, redis-server, postgres, mariadbd"]
fn long_sweep_of_fastapi() {
    check("fastapi", &["pay-without-key", "insert-where-not-exists"], &[]);
}

#[test]
#[ignore = "needs --long, tracing, examples, redis-server, postgres, mariadbd"]
fn long_sweep_of_express() {
    check("express", &["mail-then-mark", "opposite-gifts", "refund-with-key"], &[]);
}

/// The gate does not install Spring Boot, whose cases take minutes each.
#[test]
#[ignore = "needs tracing, examples, redis-server, postgres, mariadbd"]
fn every_project_has_a_test() {
    let projects = projects();
    for project in
        projects.iter().filter(|it| !["go", "django", "fastapi", "express"].contains(&it.name.as_str()))
    {
        assert_eq!(project.name, "spring");
        if env_number(ALL).is_some() {
            check(&project.name, &[], &[]);
        }
    }
    assert!(projects.len() >= 4);
}
