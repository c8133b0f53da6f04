//! Tests that every command in the documentation works. A command of a new kind fails until this
//! file says how to test it.

use crate::support::{CommandOutput, ROOT, TempProject, is_long};
use std::collections::BTreeSet;
use std::path::Path;

/// Documented commands that this file only parses, each with a note on where it is really run.
const PARSE_ONLY: &[(&str, &str)] = &[
    ("run classics", "tests/verdicts/detection.rs runs every scenario that ships"),
    ("run comparison --seeds 8 --store", "the same"),
    ("run four-locks --grid", "tests/search/compare.rs holds it against `compare`"),
    ("compare redis redlock quorum raft --lease 30s --work 20s", "tests/search/grid.rs runs the guide"),
    ("compare lock.toml", "tests/jobs/guard.rs"),
    ("verify redlock", "tests/search/grid.rs runs the guide"),
    ("verify redlock --effort 0.1", "`documented_output_matches_the_real_output` runs it"),
    ("compare scenarios/team/designs.toml", "tests/reports/suites.rs compares a file of designs"),
    ("shrink gc-pause/orders@data", "tests/search/grid.rs runs the guide"),
    ("compare mine", "tests/locks/own_locks.rs builds a project with that lock"),
    ("report --decision", "tests/search/grid.rs, where there is a run"),
    ("new workflow job", "tests/jobs/workflow.rs"),
    ("merge s3://bucket/sweep --out whole", "crates/fencepost-copy copies from a real S3 server"),
    ("run between-faults --seeds 5300", "tests/verdicts/detection.rs runs its first seeds"),
    ("new workflow", "tests/cli/workflows.rs writes all workflows and runs them"),
    ("new workflow lock", "the same"),
    ("new workflow scenarios", "tests/cli/scenario_workflow.rs"),
    ("new workflow try", "the same"),
    ("new workflow try --parts 4", "the same"),
    ("new sweep slurm", "the same"),
    ("try try.toml", "the same"),
    ("run --against RUN", "tests/reports/ci.rs, where there is a run to compare with"),
    (
        "explore two-owners --strategy systematic",
        "tests/search/strategies.rs searches there with one deviation",
    ),
    ("margin margins --axis pause.hold", "tests/search/strategies.rs measures margins"),
    ("margin margins-drift --axis drift.ppm", "the same"),
    ("necessary assumptions", "tests/search/strategies.rs finds needed assumptions"),
    (
        "detection --starts 1 --for 2s --runs 2000 --twin-runs 20",
        "tests/search/detection_cost.rs searches for every defect",
    ),
    ("explore cold-start --runs 200", "tests/search/strategies.rs searches there"),
    (
        "report --detection history.jsonl",
        "crates/fencepost-report reads stored results, and the gallery has them",
    ),
    (
        "verify real-etcd --first --for 15m --partition 1/3",
        "real/tests/programs/real_systems/verify.rs verifies real systems",
    ),
    ("new job", "`sandbox` in this file runs it"),
    ("new lock mine --out ../mine", "tests/locks/own_locks.rs, which also builds and runs it"),
];
/// Values for the placeholders in documented commands.
const PLACEHOLDERS: &[(&str, &str)] = &[
    ("CASE", "pause-past-lease/plain@0"),
    ("FILE", "history.jsonl"),
    ("KEY", "hold"),
    ("WORD", "tenure"),
    ("NAME", "mine"),
    ("SHELL", "bash"),
];
/// Documented commands that are meant to fail, each with its exit code.
const EXIT_CODES: &[(&str, i32)] = &[
    ("run no-such-*", 4),
    ("run no-such-scenario", 254),
    ("check history.jsonl --clock-error 50ms", 1),
    ("check history.jsonl", 1), // The history of `trivial/none`, which locks nothing.
];

/// A project with the files that documented commands refer to.
fn sandbox() -> TempProject {
    let project = TempProject::new();
    project.write("history.jsonl", project.run("replay trivial/none@0 --export jsonl").stdout);
    let logs = std::fs::read_to_string(format!("{ROOT}/docs/histories.md")).unwrap();
    project.write("app.log", logs.split("```text\n").nth(1).unwrap().split("```").next().unwrap());
    project.run("new job");
    project.run("new job --out old.toml");
    project
}

/// Runs a command, and returns an error if its exit code is unexpected.
fn check(project: &TempProject, command: &str) -> Result<(), String> {
    let wanted = EXIT_CODES.iter().find(|(other, _)| *other == command).map_or(0, |(_, code)| *code);
    let words = shlex::split(command).ok_or_else(|| format!("`fencepost {command}` has an open quote"))?;
    match CommandOutput::of(project.command("").args(words)) {
        CommandOutput { code, .. } if code == wanted => Ok(()),
        CommandOutput { code, stderr, .. } => {
            Err(format!("`fencepost {command}` ends with {code}, not {wanted}\n{stderr}"))
        }
    }
}

/// The Markdown files under a folder, as paths and texts.
fn pages_in(folder: &Path) -> Vec<(String, String)> {
    files_in(folder, ".md")
}

/// The path and the text of each file with this ending.
fn files_in(folder: &Path, ending: &str) -> Vec<(String, String)> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
        let is_generated = [".", "target", "reports", "node_modules"].iter().any(|it| name.starts_with(it));
        if path.is_dir() && !is_generated {
            files.extend(files_in(&path, ending));
        } else if name.ends_with(ending) {
            files.push((path.display().to_string(), std::fs::read_to_string(&path).unwrap()));
        }
    }
    files.sort();
    files
}

/// The commands on a page: lines with a `$` prompt in code blocks, and inline code.
fn commands(page: &str) -> Vec<String> {
    let (mut fenced, mut found) = (false, Vec::new());
    let mut prose = String::new();
    for line in page.lines() {
        if line.trim_start().starts_with("```") {
            fenced = !fenced;
        } else if fenced {
            found.extend(line.strip_prefix("$ ").map(str::to_owned));
        } else {
            prose += &format!("{line}\n");
        }
    }
    found.extend(
        prose.split('`').skip(1).step_by(2).map(|span| span.split_whitespace().collect::<Vec<_>>().join(" ")),
    );
    found.retain(|command| command.starts_with("fencepost ") || command.starts_with("cargo "));
    found
}

/// The arguments for `fencepost`, with placeholders filled in; `None` for other commands.
fn fencepost_arguments(command: &str) -> Option<String> {
    if command == "cargo grid" {
        let config: toml::Table = toml::from_str(include_str!("../../.cargo/config.toml")).unwrap();
        return fencepost_arguments(&format!("cargo {}", config["alias"]["grid"].as_str()?));
    }
    let words = [
        "fencepost ",
        "cargo sim ",
        "cargo run -- ",
        "cargo run --release -- ",
        "cargo run --profile quick -- ",
    ]
    .iter()
    .find_map(|it| command.strip_prefix(it))?;
    let fill = |word: &str| {
        let known = PLACEHOLDERS.iter().find(|(placeholder, _)| *placeholder == word);
        known.map_or(word, |(_, value)| *value).to_owned()
    };
    Some(words.split(' ').map(fill).collect::<Vec<_>>().join(" "))
}

/// Whether the task, flags, example, bench or package in a cargo command exist.
fn cargo_target_exists(command: &str) -> bool {
    let words: Vec<&str> = command.split(' ').collect();
    let file = |path: String| ["", "real"].iter().any(|it| Path::new(ROOT).join(it).join(&path).is_file());
    match words.as_slice() {
        ["cargo", "xtask", task, flags @ ..] => {
            let sources = files_in(&Path::new(ROOT).join("crates/xtask/src"), ".rs");
            let tasks = String::from_iter(sources.into_iter().map(|(_, text)| text));
            let (first, rest) = task.split_at(1);
            let has = |flag: &&str| {
                tasks.contains(&format!(" {}:", flag.trim_start_matches("--").replace('-', "_")))
            };
            tasks.contains(&format!("Task::{}{rest}", first.to_uppercase()))
                && flags.iter().filter(|flag| flag.starts_with("--")).all(has)
        }
        ["cargo", "run", "--profile", "quick", "-p", "fencepost-catalogue", "--example", name] => {
            file(format!("sims/examples/{name}.rs"))
        }
        ["cargo", "run", "-p", package, "--example", name, ..] => {
            file(format!("crates/{package}/examples/{name}.rs"))
        }
        ["cargo", "bench", "--profile", "dist", "-p", package, "--bench", name] => {
            file(format!("crates/{package}/benches/{name}.rs"))
        }
        // These are meant for the project that `fencepost new lock` creates, which tests/locks/own_locks.rs
        // covers.
        ["cargo", "test"] | ["cargo", "run", "--example", "tokio", "--features", "tokio"] => true,
        ["cargo", "test", "--test", "main", lock] => file(format!("sims/locks/{lock}/mod.rs")),
        ["cargo", "test", "--workspace", "NAME", "--", "--ignored"] => true,
        ["cargo", "test", "--workspace", name, "--", "--ignored"] => {
            let sources =
                ["tests", "real/tests"].map(|it| files_in(&Path::new(ROOT).join(it), ".rs")).concat();
            sources.iter().any(|(_, text)| text.contains(&format!("fn {name}")))
        }
        ["cargo", "test", "-p", package, ..] => file(format!("crates/{package}/Cargo.toml")),
        // `cargo build` and `cargo run` are meant for the projects in real/examples/programs, which
        // `cargo xtask programs` builds.
        ["cargo", "build" | "run"] => true,
        ["cargo", "sim"] => true,
        // crates/fencepost-tokio/tests/redis/vendored.rs runs it.
        ["cargo", "vendor"] => true,
        ["cargo", "install", "--git", _, package, ..] => file(format!("crates/{package}/Cargo.toml")),
        ["cargo", "install", "--path", package, ..] => file(format!("{package}/Cargo.toml")),
        _ => false,
    }
}

#[test]
#[ignore = "needs the gate"]
fn every_documented_command_works() {
    let mut all: BTreeSet<(String, String)> = BTreeSet::new();
    for (path, text) in pages_in(Path::new(ROOT)) {
        all.extend(commands(&text).into_iter().map(|command| (command, path.clone())));
    }
    assert!(all.iter().any(|(command, _)| command == "cargo sim run classics"), "{all:?}");
    let (project, mut done, mut wrong) = (sandbox(), BTreeSet::new(), Vec::new());
    for (command, page) in all {
        let checked = match fencepost_arguments(&command) {
            None if cargo_target_exists(&command) => Ok(()),
            None => Err(format!("tests/cli/commands.rs does not know how to test `{command}`")),
            Some(words) if !done.insert(words.clone()) => Ok(()),
            // Do not execute commands that contain ` -- `: what follows is the reader's own program or
            // another command's arguments.
            Some(words) if words.contains(" -- ") => {
                check(&project, &format!("{} --help", words.split(" -- ").next().unwrap_or_default()))
            }
            Some(words) if !words.contains(' ') || PARSE_ONLY.iter().any(|(other, _)| *other == words) => {
                check(&project, &format!("{words} --help"))
            }
            // tests/verdicts/detection.rs checks what shipped scenarios expect, so a part of their seeds is enough here.
            Some(words)
                if words.starts_with("run ")
                    && !words.contains(" -")
                    && !words.contains("no-such")
                    && !is_long() =>
            {
                check(&project, &format!("{words} --partition 1/10"))
            }
            Some(words) => check(&project, &words),
        };
        wrong.extend(checked.err().map(|why| format!("{page}: {why}")));
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The output shown in the documentation matches the real output. Dots stand for omitted lines.
#[test]
#[ignore = "needs the gate"]
fn documented_output_matches_the_real_output() {
    let (project, mut shown) = (sandbox(), 0);
    for (page, text) in pages_in(Path::new(ROOT)) {
        for block in text.split("```").skip(1).step_by(2) {
            let Some((command, output)) =
                block.split_once("$ fencepost ").and_then(|(_, rest)| rest.split_once('\n'))
            else {
                continue;
            };
            let message = project.run(command).stdout;
            let mut message = message.lines();
            for line in output.lines().filter(|line| line.trim() != "..." && !line.trim().is_empty()) {
                assert!(
                    message.any(|other| other.trim_end() == line.trim_end()),
                    "{page}: `{command}` does not say\n{line}"
                );
                shown += 1;
            }
        }
    }
    assert!(shown > 10, "only {shown} lines of output are documented");
}

/// `fencepost explain` suggests a working command for each property, assumption, fault, lock and exit code.
#[test]
#[ignore = "needs --long"]
fn long_sweep_the_commands_that_explain_suggests_work() {
    let project = sandbox();
    let all = format!("\n{}", project.run("explain").stdout);
    let mut commands = BTreeSet::new();
    for family in ["Properties", "Assumptions", "Faults", "Locks", "Exit codes"] {
        let words = all.split_once(&format!("\n{family}\n")).expect("`explain` lists this family").1;
        let words = words.split_once("\n\n").map_or(words, |(words, _)| words);
        for word in words.split([',', '\n', ' ']).filter(|word| !word.is_empty()) {
            let page = project.run(&format!("explain {word}")).stdout;
            let tries = page.lines().filter_map(|line| line.trim_start().strip_prefix("try "));
            let before = commands.len();
            commands.extend(tries.map(|line| line.trim_start().trim_start_matches("fencepost ").to_owned()));
            assert!(
                commands.len() > before || page.contains("\n  try "),
                "`{word}` has nothing to try:\n{page}"
            );
        }
    }
    assert!(commands.len() > 30, "{commands:?}");
    // Real systems need their servers, so their commands are only parsed here.
    let commands = commands.into_iter().map(|it| if it.contains(" real-") { it + " --help" } else { it });
    let wrong: Vec<String> = commands.filter_map(|command| check(&project, &command).err()).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn commands_are_found_in_prose_and_code_blocks() {
    let page =
        "Type `fencepost\nrun smoke`, or `other`.\n```console\n$ cargo xtask tidy\nfencepost no\n```\n";
    assert_eq!(commands(page), ["cargo xtask tidy", "fencepost run smoke"]);
    assert_eq!(
        fencepost_arguments("cargo run --release -- replay CASE").as_deref(),
        Some("replay pause-past-lease/plain@0")
    );
    for (command, exists) in [
        ("cargo xtask tidy", true),
        ("cargo xtask test --quick", true),
        ("cargo xtask test --slow", false),
        ("cargo xtask polish", false),
        ("cargo bench --profile dist -p fencepost-history --bench history", true),
        ("cargo publish", false),
    ] {
        assert_eq!(cargo_target_exists(command), exists, "{command}");
    }
}
