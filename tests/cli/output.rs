//! Tests the command line as its users see it: output and exit code of whole commands.
//!
//! The commands run in the root of the checkout. `SNAPSHOTS=overwrite` updates the expected output.

use crate::support::{BINARY, CommandOutput, ROOT, TempProject, command_in, sample, seeds};
use snapbox::{assert_data_eq, file, str};
use std::process::Command;

fn command(args: &str) -> Command {
    let mut command = command_in(ROOT, BINARY, args);
    // Do not store runs, even if the checkout has a `reports/` folder.
    command.env("FENCEPOST_STORE", "never");
    command
}

fn output(args: &str) -> CommandOutput {
    CommandOutput::of(&mut command(args))
}

fn json_lines(output: CommandOutput) -> Vec<serde_json::Value> {
    output.stdout.lines().map(|line| serde_json::from_str(line).expect(line)).collect()
}

/// The command, its output and its exit code, without the line with the elapsed time.
fn session(args: &str) -> String {
    let CommandOutput { code, stdout, stderr } = output(args);
    let stderr: String =
        stderr.split_inclusive('\n').filter(|it| !it.contains("Add -v for details")).collect();
    format!("$ fencepost {args}\n{stdout}{stderr}exit {code}\n")
}

#[test]
fn commands_print_their_snapshots() {
    assert_data_eq!(session("run smoke/smoke.toml --seeds 5"), file!["calm_run.txt"]);
    assert_data_eq!(session("run trivial --seeds 10"), file!["expected_breaks.txt"]);
    assert_data_eq!(session("replay trivial/never@0"), file!["replay_never.txt"]);
    assert_data_eq!(session("--help"), file!["help.txt"]);
}

#[test]
fn a_partition_runs_part_of_the_seeds() {
    assert_data_eq!(
        session("run trivial/none --seeds 6 --partition 1/2 -q"),
        str![[r#"
$ fencepost run trivial/none --seeds 6 --partition 1/2 -q

Summary  1 result not known without more runs · 3 runs
Next     fencepost replay trivial/none@1
exit 0

"#]]
    );
}

#[test]
fn words_are_explained() {
    assert_data_eq!(
        session("explain bounded-pause"),
        str![[r#"
$ fencepost explain bounded-pause
bounded-pause (assumption)

  An owner is not paused past its deadline.

  Measured: how long an owner was paused past its deadline while it thought that
  it held the lock. The limit is `reserve`, which is how long before the end of
  the lease the owner has to stop. If owners have no deadline, the whole pause
  counts.

  assumed     by redis, redis-semaphore, redis-rwlock, redis-failover, redlock,
              paxos, raft, consul, etcd, etcd-rwlock, zookeeper,
              zookeeper-semaphore, zookeeper-rwlock, coordinator, dynamodb,
              sql-lease, with default settings
  broken      by garbage collection, a frozen container, the migration of a
              virtual machine, or a debugger
  what helps  a larger `reserve` against short pauses; a token that the resource
              checks against long ones
  try         fencepost replay pause-past-lease/plain@0
exit 0

"#]]
    );
}

#[test]
fn unknown_names_get_an_error_and_a_hint() {
    let no_run = "`nowhere` is not a stored run: it has no `run.json`";
    for (args, error, help, code) in [
        (
            "run pause-past-leese",
            "no scenario is called `pause-past-leese`",
            "did you mean `pause-past-lease`?",
            254,
        ),
        ("replay trivial/nevr@3", "no variant is called `nevr`", "did you mean `never`?", 254),
        ("run --lock redsi", "no lock is called `redsi`", "did you mean `redis`?", 254),
        ("merge nowhere --out whole", no_run, "`fencepost list runs` shows what is stored", 254),
        ("run smoke --against nowhere", no_run, "`fencepost list runs` shows what is stored", 254),
        ("run no-such-*", "`no-such-*` selects nothing", "`fencepost list` shows what there is", 4),
    ] {
        assert_eq!(output(args).expect(code, &[]), format!("error: {error}\n  help: {help}\n"));
    }
}

#[test]
fn wrong_arguments_are_254_and_help_is_0() {
    for args in ["run --seeds none", "walk", "run --jobs 0", "replay", ""] {
        assert_eq!(output(args).code, 254, "{args:?}");
    }
    for args in ["--version", "run --help", "help replay", "list locks"] {
        assert_eq!(output(args).code, 0, "{args:?}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn the_output_is_the_same_on_any_number_of_threads() {
    for detail in ["-v", "-q", "--format json"] {
        let run = format!("run smoke classics --seeds {} {detail}", seeds(2, 4));
        let text_of = |jobs| output(&format!("{run} --jobs {jobs}")).stdout;
        let one = text_of("1");
        assert!(one.contains("classics") || one.contains("Summary"), "{one}");
        sample(2, ["7", "2"]).for_each(|jobs| assert_eq!(text_of(jobs), one));
    }
}

#[test]
fn the_runtimes_agree() {
    let digest = |runtime: &str| {
        let rows = json_lines(output(&format!("run trivial --seeds 5 --format json --runtime {runtime}")));
        Vec::from_iter(rows.iter().map(|row| row["tally"]["digest"].clone()).filter(|it| !it.is_null()))
    };
    assert_eq!(digest("madsim").len(), 3);
    assert_eq!(digest("madsim"), digest("bare"));
}

#[test]
fn json_lines_begin_with_their_format() {
    for args in ["run trivial --seeds 2 --format json", "replay trivial/none@0 --format json"] {
        let lines = json_lines(output(args));
        assert_eq!(lines[0]["format"], 1, "{}", lines[0]);
        assert!(lines.len() > 2);
    }
}

#[test]
fn a_printed_plan_replays() {
    let project = TempProject::new();
    project.write("plan.json", project.run("replay trivial/none@3 --plan").stdout);
    let digest = |what| json_lines(project.run(&format!("replay {what} --format json")))[0]["digest"].clone();
    assert!(digest("plan.json").is_string());
    assert_eq!(digest("plan.json"), digest("trivial/none@3"));
}

/// `fencepost … | head -1` must not end in a panic.
#[test]
fn a_closed_pipe_causes_no_panic() {
    let (_, closed) = std::io::pipe().unwrap();
    let stderr = CommandOutput::of(command("run trivial --seeds 200").stdout(closed)).stderr;
    assert!(!stderr.contains("panicked"), "{stderr}");
}

#[test]
fn a_cure_that_fails_is_not_printed() {
    let project = TempProject::new();
    for (lock, is_cured) in [("redis", true), ("always", false)] {
        project
            .write("a.toml", format!("title = 'Rivals'\ncure = 'a lock'\nseeds = 2\nlocks = ['{lock}']\n"));
        let output = project.run("run a.toml");
        assert_eq!(output.code == 0, is_cured, "{}", output.stdout);
        assert_eq!(output.stdout.contains("Prevented by: a lock"), is_cured, "{}", output.stdout);
    }
}
