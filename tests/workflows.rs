//! Tests that the files for CI servers and schedulers work as `fencepost new` writes them: in a new
//! folder, their steps are executed in order.

use crate::support::{BINARY, Ended, ROOT, command_in, run_workflow, succeed};
use fencepost::store::StoredSweep;
use std::fs;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;
use yaml_rust2::YamlLoader;

fn fencepost(dir: &Path, args: &str) -> String {
    succeed(&mut command_in(dir, BINARY, args))
}

/// Builds a fake release with a wrapper that starts the binary under test. Packing the real binary would take
/// seconds.
fn release(folder: &TempDir) -> String {
    let dir = folder.path().join("release");
    program(&dir, "fencepost", &format!("exec '{BINARY}' \"$@\""));
    let archive = folder.path().join("release.tar.gz");
    succeed(Command::new("tar").arg("-czf").arg(&archive).arg("-C").arg(folder.path()).arg("release"));
    format!("file://{}", archive.display())
}

/// Writes a shell script that can be started by its name, if `dir` is in `PATH`.
fn program(dir: &Path, name: &str, script: &str) {
    fs::create_dir_all(dir).expect("a folder");
    fs::write(dir.join(name), format!("#!/bin/sh\n{script}\n")).expect("written");
    succeed(Command::new("chmod").arg("+x").arg(dir.join(name)));
}

fn path_with(dir: &Path) -> String {
    format!("{}:{}", dir.display(), std::env::var("PATH").expect("there is a PATH"))
}

#[test]
fn a_workflow_checks_settings() {
    let folder = tempfile::tempdir().expect("a folder");
    let dir = folder.path();
    let text = fencepost(dir, "new workflow");
    assert!(text.contains("Wrote  lock.toml") && text.contains("Wrote  .github/fencepost.gz"), "{text}");
    let output = run_workflow(dir, ".github/workflows/fencepost-advice.yml");
    assert!(output.contains("CI check passed"), "{output}");
}

#[test]
fn a_workflow_runs_a_program_under_faults() {
    let folder = tempfile::tempdir().expect("a folder");
    let (dir, release) = (folder.path(), release(&folder));
    fencepost(dir, &format!("new workflow try --binary {release} -- fencepost worker --fenced"));
    let options = fs::read_to_string(dir.join("try.toml")).expect("it was written");
    let brief = options.replace("for = \"60s\"", "for = \"2s\"");
    assert_ne!(brief, options);
    fs::write(dir.join("try.toml"), brief).expect("written");
    let output = run_workflow(dir, ".github/workflows/fencepost-try.yml");
    assert!(output.contains("2 copies of") && output.contains("worker --fenced"), "{output}");
    assert!(output.contains("None of these faults did damage"), "{output}");
}

/// The generated workflow for a Rust lock runs. A stub for `cargo test` only checks the dependencies, because
/// `tests/own_locks.rs` already builds the project.
#[test]
fn a_workflow_tests_a_lock_in_rust() {
    let folder = tempfile::tempdir().expect("a folder");
    let dir = folder.path().join("repository");
    succeed(Command::new("git").args(["clone", "--quiet", ROOT, "fencepost"]).current_dir(folder.path()));
    fencepost(folder.path(), "new lock mine --out repository --checkout fencepost");
    let message = fencepost(&dir, "new workflow lock");
    assert!(message.contains("Next   cargo test"), "{message}");
    let cargo = std::env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned());
    let home = std::env::var("HOME").expect("there is a HOME");
    let script = format!("test \"$*\" = 'test --release' && HOME='{home}' '{cargo}' tree --offline");
    program(&folder.path().join("bin"), "cargo", &script);
    let workflow = dir.join(".github/workflows/fencepost-lock.yml");
    let text = fs::read_to_string(&workflow).expect("it was written");
    let text = text.replace("run: cargo", &format!("run: {}/bin/cargo", folder.path().display()));
    fs::write(workflow, text).expect("written");
    let output = run_workflow(&dir, ".github/workflows/fencepost-lock.yml");
    assert!(output.contains("fencepost-sim v"), "{output}");
}

/// The arguments of a small sweep that produces several kinds of violations.
const SWEEP: &str = "trivial --seeds 20";

fn runs(dir: &Path) -> String {
    assert!(StoredSweep::open(dir).is_ok_and(|stored| stored.head.partition.is_none()), "it is whole");
    fs::read_to_string(dir.join("runs.jsonl")).expect("there are runs")
}

#[test]
fn a_sweep_on_github_gives_the_result_of_one_machine() {
    let folder = tempfile::tempdir().expect("a folder");
    let (dir, release) = (folder.path(), release(&folder));
    fencepost(dir, &format!("new sweep github --parts 3 --binary {release} -- {SWEEP}"));
    let output = run_workflow(dir, ".github/workflows/fencepost-sweep.yml");
    assert!(output.contains("3 parts merged") && output.contains(" 60 runs "), "{output}");
}

/// The generated Slurm script, run locally for each task, gives the same result as a sweep on one machine.
#[test]
fn a_sweep_on_slurm_gives_the_result_of_one_machine() {
    let folder = tempfile::tempdir().expect("a folder");
    let dir = folder.path();
    fencepost(dir, &format!("new sweep slurm --parts 3 -- {SWEEP}"));
    for task in ["1", "2", "3"] {
        let mut script = Command::new("sh");
        script.arg("sweep.sh").env("SLURM_ARRAY_TASK_ID", task).env("SLURM_CPUS_PER_TASK", "1");
        let output = succeed(script.current_dir(dir));
        assert!(
            output.contains(&format!("Part {task}/3: Slurm started this process as job {task}")),
            "{output}"
        );
    }
    fencepost(dir, "merge parts --out merged");
    fencepost(dir, &format!("run {SWEEP} --out whole --quiet"));
    assert!(runs(&dir.join("merged")) == runs(&dir.join("whole")));
}

/// The commands of the generated Kubernetes jobs, run locally, give the same result as a sweep on one
/// machine.
#[test]
fn a_sweep_on_kubernetes_gives_the_result_of_one_machine() {
    let folder = tempfile::tempdir().expect("a folder");
    let dir = folder.path();
    fencepost(dir, &format!("new sweep kubernetes --parts 3 -- {SWEEP}"));
    let text = fs::read_to_string(dir.join("sweep.yaml")).expect("it was written");
    let documents = YamlLoader::load_from_str(&text).expect("it is YAML");
    program(&dir.join("bin"), "fencepost", &format!("exec '{BINARY}' \"$@\""));
    let run = |job: &yaml_rust2::Yaml, index: &str| {
        let container = &job["spec"]["template"]["spec"]["containers"][0];
        let words = ["command", "args"].iter().flat_map(|key| container[*key].as_vec().expect("a list"));
        let volume = format!("{}/sweep", dir.display());
        let words: Vec<String> =
            words.map(|word| word.as_str().expect("text").replace("/sweep", &volume)).collect();
        let mut shell = Command::new(&words[0]);
        succeed(
            shell
                .args(&words[1..])
                .env("JOB_COMPLETION_INDEX", index)
                .env("PATH", path_with(&dir.join("bin"))),
        )
    };
    assert_eq!(documents[1]["spec"]["completions"].as_i64(), Some(3));
    for index in ["0", "1", "2"] {
        run(&documents[1], index);
    }
    assert!(run(&documents[2], "").contains("3 parts merged"));
    fencepost(dir, &format!("run {SWEEP} --out whole --quiet"));
    assert!(runs(&dir.join("sweep/whole")) == runs(&dir.join("whole")));
}

#[test]
fn what_cannot_work_is_refused_before_anything_is_written() {
    let folder = tempfile::tempdir().expect("a folder");
    for (args, error) in [
        ("new workflow try", "needs a program to test"),
        ("new workflow lock", "there is no Cargo.toml here"),
        ("new workflow advise", "did you mean `advice`?"),
        ("new sweep", "needs a scheduler"),
        ("new sweep slurn", "did you mean `slurm`?"),
        ("new sweep slurm --parts 0", "0 is no number of parts"),
        ("new sweep slurm -- trivial --sedes 3", "unexpected argument '--sedes'"),
        ("new sweep slurm -- trivial --out here", "different for each part"),
        ("new advice --parts 3", "`--parts` has no effect here"),
    ] {
        Ended::of(&mut command_in(&folder, BINARY, args)).expect(254, &[error]);
    }
    assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 0);
}
