//! Tests that the files for CI servers and schedulers work as `fencepost new` writes them: in a new
//! folder, their steps are executed in order.

use crate::support::{
    BINARY, CommandOutput, GitHubEvent, ROOT, TempProject, command_in, run_workflow, run_workflow_on, succeed,
};
use fencepost_sweep::store::StoredSweep;
use std::process::Command;
use yaml_rust2::YamlLoader;

/// Builds a fake release with a wrapper that starts the binary under test, and returns its URL. Packing the
/// real binary would take seconds.
pub fn release(project: &TempProject) -> String {
    write_wrapper(project, "release/fencepost");
    succeed(&mut command_in(&project.folder, "tar", "-czf release.tar.gz release"));
    format!("file://{}", project.path("release.tar.gz").display())
}

/// Writes a script that starts the binary under test.
fn write_wrapper(project: &TempProject, name: &str) {
    write_script(project, name, &format!("exec '{BINARY}' \"$@\""));
}

pub fn write_script(project: &TempProject, name: &str, script: &str) {
    project.write(name, format!("#!/bin/sh\n{script}\n"));
    succeed(Command::new("chmod").arg("+x").arg(project.path(name)));
}

#[test]
#[ignore = "needs shell, git"]
fn a_workflow_checks_settings() {
    let project = TempProject::new();
    project.run("new workflow").expect(0, &["Wrote  lock.toml", "Wrote  .github/fencepost-source.tar.gz"]);
    // The build takes minutes, so a stub for `cargo install --path` only checks that the source is a whole package.
    write_wrapper(&project, "built/bin/fencepost");
    let tree = format!("{} tree --offline --manifest-path \"$3/Cargo.toml\"", real_cargo());
    write_script(&project, "bin/cargo", &format!("{tree} && cp -r built \"$6\""));
    let workflow = ".github/workflows/fencepost-job.yml";
    project.write(workflow, project.read(workflow).replace("cargo +1.100 install", "bin/cargo install"));
    // `tests/released` runs the template, which takes much longer.
    project.write(
        "lock.toml",
        "lock = 'coordinator'\nsettings.ttl = '3s'\nfloor.pause = '1s'\nenvironment.holds.max = '1s'",
    );
    let output = run_workflow(project.folder.path(), workflow);
    assert!(output.contains("fencepost-sim v") && output.contains("Passed: lock.toml"), "{output}");
    project.write("lock.toml", "lock = 'no-such-lock'");
    run_workflow_on(GitHubEvent::FIRST_PUSH, project.folder.path(), workflow)
        .0
        .expect(254, &["The cache is saved."]);
}

/// The shell command for cargo, with the `HOME` in which it has its crates.
fn real_cargo() -> String {
    let cargo = std::env::var("CARGO").unwrap_or_else(|_| "cargo".to_owned());
    format!("HOME='{}' '{cargo}'", std::env::var("HOME").expect("there is a HOME"))
}

#[test]
#[ignore = "needs tracing, redis-server, git"]
fn a_workflow_installs_the_project_and_joins_its_parts() {
    let project = TempProject::new();
    let release = release(&project);
    project.write("package.json", r#"{"scripts": {"build": "echo redis-cli incr stock > job.sh"}}"#);
    project.write("try.toml", "program = ['sh', 'job.sh']\nfaults = 'kill'\nredis = 6379");
    let second = format!("new workflow try --out second.yml --binary {release} -- worker");
    project.run(&second).expect(0, &["The workflow runs try.toml, and not"]);
    project.run(&format!("new workflow try --parts 2 --binary {release}")).expect(0, &["Kept   try.toml"]);
    let output = run_workflow(project.folder.path(), ".github/workflows/fencepost-try.yml");
    assert!(
        output.contains("2 parts merged") && output.contains("None of these faults did damage"),
        "{output}"
    );
}

#[test]
fn a_workflow_pins_its_runner_and_python_and_can_install_a_wheel() {
    let project = TempProject::new();
    project.write("requirements.txt", "redis");
    project.run("new workflow try --binary vendor/fencepost.whl -- job").expect(0, &[]);
    let text = project.read(".github/workflows/fencepost-try.yml");
    assert!(YamlLoader::load_from_str(&text).is_ok(), "{text}");
    for part in [
        "runs-on: ubuntu-24.04",
        "python-version: \"3.15\"",
        "--ignore-requires-python --target ~/fencepost vendor/fencepost.whl",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
}

#[test]
fn a_workflow_in_a_subfolder_of_a_repository_gets_a_warning() {
    let project = TempProject::new();
    project.write(".git/HEAD", "");
    project.write("services/shop/.keep", "");
    for kind in ["workflow job", "sweep github"] {
        let args = format!("new {kind} --binary https://example.org/f.tar.gz");
        CommandOutput::of(&mut command_in(project.path("services/shop"), BINARY, &args))
            .expect(0, &["GitHub will not run", "services/shop"]);
        assert!(!project.run(&args).expect(0, &[]).contains("GitHub will not run"));
    }
}

#[test]
fn a_workflow_installs_the_servers_of_the_project_and_of_its_try_file() {
    let project = TempProject::new();
    project.write("requirements.txt", "psycopg");
    project.write("try.toml", "program = ['job']\netcd = 2379");
    project.run("new workflow try --binary https://example.org/f.tar.gz").expect(0, &[]);
    let text = project.read(".github/workflows/fencepost-try.yml");
    assert!(
        YamlLoader::load_from_str(&text).is_ok() && text.contains("pip install -r requirements.txt"),
        "{text}"
    );
    assert!(text.contains("--no-install-recommends redis-server postgresql etcd-server\n"), "{text}");
}

/// A program that is installed away from the checkout writes projects that depend on no name in a registry.
#[test]
#[ignore = "needs shell, git"]
fn an_installed_program_writes_projects_from_its_own_source() {
    let project = TempProject::new();
    project.run("new workflow").expect(0, &[]);
    project.write("bin/.keep", "");
    std::fs::copy(BINARY, project.path("bin/fencepost")).unwrap();
    let new = |args: &str| {
        // A shell starts the copy, and waits while a process of another test still has it open for writing.
        let script = format!("until bin/fencepost -V; do sleep 1; done; bin/fencepost new {args}");
        let mut shell = command_in(&project.folder, "timeout", "60 sh -c");
        CommandOutput::of(shell.arg(script).env_remove("CARGO_MANIFEST_DIR"))
    };
    new("lock mine").expect(254, &["needs the source of fencepost"]);
    new("workflow --out bare.yml").expect(0, &["FENCEPOST_URL", "fork"]);

    project
        .write(".crates.toml", "[v1]\n'fencepost 0.1.0 (git+https://example.org/f.git#abc)' = ['fencepost']");
    new("lock remote").expect(0, &[]);
    assert!(project.read("remote/Cargo.toml").contains(r#"git = "https://example.org/f.git", rev = "abc""#));
    new("workflow --out git.yml").expect(0, &[]);
    assert!(
        project
            .read("git.yml")
            .contains("cargo +1.100 install --git https://example.org/f.git --rev abc fencepost")
    );

    let source = "fencepost-source.tar.gz";
    std::fs::rename(project.path(".github").join(source), project.path("bin").join(source)).unwrap();
    new("lock mine").expect(0, &[]);
    let mut tree = command_in(project.path("mine"), "sh", "-c");
    let tree = succeed(tree.arg(format!("{} tree --offline", real_cargo())));
    assert!(tree.contains("mine/vendor/fencepost/crates/fencepost-sim"), "{tree}");
}

#[test]
#[ignore = "needs tracing, redis-server, postgres, mariadbd, git"]
fn a_workflow_runs_a_program_under_faults() {
    let project = TempProject::new();
    let release = release(&project);
    project.run(&format!("new workflow try --binary {release} -- fencepost worker --fenced")).expect(0, &[]);
    let output = run_workflow(project.folder.path(), ".github/workflows/fencepost-try.yml");
    assert!(output.contains("redis-server postgresql mariadb-server"), "{output}");
    assert!(output.contains("2 copies of") && output.contains("worker --fenced"), "{output}");
    assert!(output.contains("None of these faults did damage"), "{output}");
}

/// The generated workflow for a Rust lock runs. A stub for `cargo test` only checks the dependencies, because
/// `tests/locks/own_locks.rs` already builds the project.
#[test]
#[ignore = "needs shell, git"]
fn a_workflow_tests_a_lock_in_rust() {
    let project = TempProject::new();
    let repository = project.path("repository");
    succeed(command_in(&project.folder, "git", "clone --quiet").args([ROOT, "fencepost"]));
    project.run("new lock mine --out repository --checkout fencepost").expect(0, &[]);
    CommandOutput::of(&mut command_in(&repository, BINARY, "new workflow lock"))
        .expect(0, &["Next   cargo test"]);
    let script = format!(
        "case \"$*\" in test | 'test --no-run' | 'build --release' | 'run --release -- verify '* | 'run --release -- run scenarios '*) ;; *'-- list jobs') exit 0 ;; *) exit 1 ;; esac && {} tree --offline",
        real_cargo()
    );
    write_script(&project, "bin/cargo", &script);
    let workflow = "repository/.github/workflows/fencepost-lock.yml";
    let stub = format!(" {} ", project.path("bin/cargo").display());
    project.write(workflow, project.read(workflow).replace(" cargo ", &stub));
    let output = run_workflow(&repository, ".github/workflows/fencepost-lock.yml");
    assert!(output.contains("fencepost-sim v"), "{output}");
}

/// The arguments of a small sweep that produces several kinds of violations.
const SWEEP: &str = "trivial --seeds 20";

/// Checks that the merged sweep in this folder has the same runs as a sweep on one machine.
fn assert_same_as_on_one_machine(project: &TempProject, merged: &str) {
    assert_eq!(StoredSweep::open(&project.path(merged)).unwrap().head.partition, None);
    project.run(&format!("run {SWEEP} --out whole --quiet")).expect(0, &[]);
    assert!(project.read(&format!("{merged}/runs.jsonl")) == project.read("whole/runs.jsonl"));
}

#[test]
#[ignore = "needs shell"]
fn a_sweep_on_github_gives_the_result_of_one_machine() {
    let project = TempProject::new();
    let release = release(&project);
    project.run(&format!("new sweep github --parts 3 --binary {release} -- {SWEEP}")).expect(0, &[]);
    let output = run_workflow(project.folder.path(), ".github/workflows/fencepost-sweep.yml");
    assert!(output.contains("3 parts merged") && output.contains(" 60 runs "), "{output}");
}

/// The generated Slurm script, run locally for each task, gives the same result as a sweep on one machine.
#[test]
#[ignore = "needs shell"]
fn a_sweep_on_slurm_gives_the_result_of_one_machine() {
    let project = TempProject::new();

    project.run(&format!("new sweep slurm --parts 3 -- {SWEEP}")).expect(0, &[]);
    for task in ["1", "2", "3"] {
        let mut script = Command::new("sh");
        script.arg("sweep.sh").env("SLURM_ARRAY_TASK_ID", task).env("SLURM_CPUS_PER_TASK", "1");
        let expected = format!("Part {task}/3: Slurm started this process as job {task}");
        CommandOutput::of(script.current_dir(&project.folder)).expect(0, &[&expected]);
    }
    project.run("merge parts --out merged").expect(0, &[]);
    assert_same_as_on_one_machine(&project, "merged");
}

/// The commands of the generated Kubernetes jobs, run locally, give the same result as a sweep on one
/// machine.
#[test]
#[ignore = "needs shell"]
fn a_sweep_on_kubernetes_gives_the_result_of_one_machine() {
    let project = TempProject::new();

    project.run(&format!("new sweep kubernetes --parts 3 -- {SWEEP}")).expect(0, &[]);
    run_on_kubernetes(&project, 3).expect(0, &["3 parts merged"]);
    let folder = std::fs::read_dir(project.path("sweep")).unwrap().next().unwrap().unwrap().file_name();
    assert_same_as_on_one_machine(&project, &format!("sweep/{}/whole", folder.display()));
}

#[test]
#[ignore = "needs shell"]
fn a_sweep_on_kubernetes_has_its_files_and_fails_with_its_result() {
    let project = TempProject::new();
    let scenario = |lock: &str| format!("title = 't'\nseeds = 2\nlength = '2s'\nlocks = ['{lock}']");
    project.write("own.toml", scenario("always"));
    project.run("new sweep kubernetes --parts 2 -- own.toml").expect(0, &["sweep.Dockerfile"]);
    assert!(project.read("sweep.Dockerfile").contains(r#"COPY ["own.toml","own.toml"]"#));
    run_on_kubernetes(&project, 2).expect(1, &["2 parts merged"]);
    project.write("own.toml", scenario("redis"));
    run_on_kubernetes(&project, 2).expect(0, &["2 parts merged"]);
}

/// Runs the containers of `sweep.yaml` here, and returns the output of the one that merges.
fn run_on_kubernetes(project: &TempProject, parts: i64) -> CommandOutput {
    let documents = YamlLoader::load_from_str(&project.read("sweep.yaml")).expect("the file is valid YAML");
    write_wrapper(project, "bin/fencepost");
    let path = format!("{}:{}", project.path("bin").display(), std::env::var("PATH").expect("PATH is set"));
    let run = |job: &yaml_rust2::Yaml, index: i64| {
        let container = &job["spec"]["template"]["spec"]["containers"][0];
        let words = ["command", "args"].iter().flat_map(|key| container[*key].as_vec().expect("a list"));
        let words =
            Vec::from_iter(words.map(|word| word.as_str().expect("text").replace("/sweep/", "sweep/")));
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]).current_dir(&project.folder);
        CommandOutput::of(command.env("JOB_COMPLETION_INDEX", index.to_string()).env("PATH", &path))
    };
    assert_eq!(documents[1]["spec"]["completions"].as_i64(), Some(parts));
    assert_eq!(documents[2]["spec"]["backoffLimit"].as_i64(), Some(0));
    (0..parts).for_each(|index| _ = run(&documents[1], index).expect(0, &[]));
    run(&documents[2], 0)
}

#[test]
#[ignore = "needs git"]
fn a_workflow_runs_for_the_default_branch() {
    let project = TempProject::new();
    for args in ["init --quiet", "symbolic-ref refs/remotes/origin/HEAD refs/remotes/origin/develop"] {
        succeed(&mut command_in(&project.folder, "git", args));
    }
    project.run("new workflow job --binary https://example.org/f.tar.gz").expect(0, &[]);
    let workflow = YamlLoader::load_from_str(&project.read(".github/workflows/fencepost-job.yml")).unwrap();
    assert_eq!(workflow[0]["on"]["push"]["branches"][0].as_str(), Some("develop"));
    assert!(workflow[0]["on"]["merge_group"].is_null());
}

#[test]
fn bad_arguments_are_refused_before_anything_is_written() {
    let project = TempProject::new();
    for (args, error) in [
        ("new workflow try", "needs a program to test"),
        ("new workflow lock", "there is no Cargo.toml here"),
        ("new workflow jop", "did you mean `job`?"),
        ("new workflow scenario", "did you mean `scenarios`?"),
        ("new sweep", "needs a scheduler"),
        ("new sweep slurn", "did you mean `slurm`?"),
        ("new sweep slurm --parts 0", "0 is not a valid number of parts"),
        ("new sweep slurm -- trivial --sedes 3", "unexpected argument '--sedes'"),
        ("new sweep slurm -- trivial --out here", "different for each part"),
        ("new workflow try --parts 300 -- job", "at most 256 jobs"),
        ("new workflow job --parts 3", "only `new workflow try` takes"),
        ("new job --parts 3", "`--parts` has no effect here"),
    ] {
        project.run(args).expect(254, &[error]);
    }
    assert_eq!(project.file_count(), 0);
}
