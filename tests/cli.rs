//! Tests the command line as its users see it: output and exit code of whole commands.
//!
//! The commands run in the root of the checkout. `SNAPSHOTS=overwrite` updates the expected output.

use snapbox::{assert_data_eq, file, str};
use std::io::Read;
use std::process::{Command, Output, Stdio};

const BINARY: &str = env!("CARGO_BIN_EXE_fencepost-under-test");
const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

fn command(args: &[&str]) -> Command {
    let mut command = Command::new(BINARY);
    command.args(args).current_dir(ROOT).env("NO_COLOR", "1").env_remove("COLUMNS");
    // Fix the command name in hints. They would otherwise say `cargo run`, because cargo started this test.
    command.env("FENCEPOST_COMMAND", "fencepost");
    // Do not store runs, even if the checkout has a `reports/` folder.
    command.env("FENCEPOST_STORE", "never");
    command
}

fn output(args: &[&str]) -> Output {
    command(args).output().expect("the binary runs")
}

fn stdout(args: &[&str]) -> String {
    String::from_utf8(output(args).stdout).expect("text")
}

/// The command, its output and its exit code, without the line with the elapsed time.
fn session(args: &[&str]) -> String {
    let output = output(args);
    let (stdout, stderr) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    let text: String = stderr
        .lines()
        .filter(|line| !line.contains("Add -v for details"))
        .map(|l| format!("{l}\n"))
        .collect();
    let code = output.status.code().expect("nobody killed it");
    format!("$ fencepost {}\n{stdout}{text}exit {code}\n", args.join(" "))
}

#[test]
fn a_calm_run() {
    assert_data_eq!(session(&["run", "smoke/smoke.toml", "--seeds", "5"]), file!["cli/calm_run.txt"]);
}

#[test]
fn a_run_that_breaks_as_expected() {
    assert_data_eq!(session(&["run", "trivial", "--seeds", "10"]), file!["cli/expected_breaks.txt"]);
}

#[test]
fn a_replay_of_nothing_special() {
    assert_data_eq!(session(&["replay", "trivial/never@0"]), file!["cli/replay_never.txt"]);
}

#[test]
fn a_part_of_a_run() {
    assert_data_eq!(
        session(&["run", "trivial/none", "--seeds", "6", "--partition", "1/2", "-q"]),
        str![[r#"
$ fencepost run trivial/none --seeds 6 --partition 1/2 -q

Summary  1 result not known without more runs · 3 runs
Next     fencepost replay trivial/none@1
exit 0

"#]]
    );
}

#[test]
fn what_is_no_stored_run_is_told() {
    assert_data_eq!(
        session(&["merge", "nowhere", "--out", "whole"]),
        str![[r#"
$ fencepost merge nowhere --out whole
error: `nowhere` is no stored run: it has no `run.json`
  help: `fencepost list runs` shows what is stored
exit 254

"#]]
    );
    assert_data_eq!(
        session(&["run", "smoke", "--against", "nowhere"]),
        str![[r#"
$ fencepost run smoke --against nowhere
error: `nowhere` is no stored run: it has no `run.json`
  help: `fencepost list runs` shows what is stored
exit 254

"#]]
    );
}

#[test]
fn help() {
    assert_data_eq!(session(&["--help"]), file!["cli/help.txt"]);
}

#[test]
fn words_are_explained() {
    assert_data_eq!(
        session(&["explain", "bounded-pause"]),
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
fn what_does_not_exist_gets_a_suggestion_and_254() {
    assert_data_eq!(
        session(&["run", "pause-past-leese"]),
        str![[r#"
$ fencepost run pause-past-leese
error: no scenario is called `pause-past-leese`
  help: did you mean `pause-past-lease`?
exit 254

"#]]
    );
    assert_data_eq!(
        session(&["replay", "trivial/nevr@3"]),
        str![[r#"
$ fencepost replay trivial/nevr@3
error: no variant is called `nevr`
  help: did you mean `never`?
exit 254

"#]]
    );
    assert_data_eq!(
        session(&["run", "--lock", "redsi"]),
        str![[r#"
$ fencepost run --lock redsi
error: no lock is called `redsi`
  help: did you mean `redis`?
exit 254

"#]]
    );
}

#[test]
fn what_selects_nothing_has_a_code_of_its_own() {
    assert_data_eq!(
        session(&["run", "no-such-*"]),
        str![[r#"
$ fencepost run no-such-*
error: `no-such-*` selects nothing
  help: `fencepost list` shows what there is
exit 4

"#]]
    );
}

#[test]
fn wrong_arguments_are_254_and_help_is_0() {
    for args in [&["run", "--seeds", "none"][..], &["walk"], &["run", "--jobs", "0"], &["replay"], &[]] {
        assert_eq!(output(args).status.code(), Some(254), "{args:?}");
    }
    for args in [&["--version"][..], &["run", "--help"], &["help", "replay"], &["list", "locks"]] {
        assert_eq!(output(args).status.code(), Some(0), "{args:?}");
    }
}

#[test]
fn threads_do_not_show() {
    for detail in [&["-v"][..], &["-q"], &["--format", "json"]] {
        let text_of = |jobs: &str| {
            let what = ["run", "smoke", "classics", "--seeds", "4", "--jobs", jobs];
            stdout(&[&what, detail].concat())
        };
        let one = text_of("1");
        assert!(one.contains("classics") || one.contains("Summary"), "{one}");
        assert_eq!(text_of("2"), one);
        assert_eq!(text_of("7"), one);
    }
}

#[test]
fn the_runtimes_agree() {
    let digest = |runtime: &str| {
        let text = stdout(&["run", "trivial", "--seeds", "5", "--format", "json", "--runtime", runtime]);
        let rows = text.lines().map(|line| serde_json::from_str::<serde_json::Value>(line).expect("JSON"));
        rows.map(|row| row["tally"]["digest"].clone()).filter(|digest| !digest.is_null()).collect::<Vec<_>>()
    };
    assert_eq!(digest("madsim").len(), 3);
    assert_eq!(digest("madsim"), digest("bare"));
}

#[test]
fn json_lines_begin_with_their_format() {
    for (args, number) in [(&["run", "trivial", "--seeds", "2"][..], 1), (&["replay", "trivial/none@0"], 1)] {
        let text = stdout(&[args, &["--format", "json"]].concat());
        let lines: Vec<serde_json::Value> = text
            .lines()
            .map(|line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}")))
            .collect();
        assert_eq!(lines[0]["format"], number, "{}", lines[0]);
        assert!(lines.len() > 2);
    }
}

#[test]
fn a_printed_plan_replays() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("plan.json");
    std::fs::write(&path, stdout(&["replay", "trivial/none@3", "--plan"])).expect("written");
    let digest = |what: &str| {
        let text = stdout(&["replay", what, "--format", "json"]);
        let head: serde_json::Value =
            serde_json::from_str(text.lines().next().expect("a head")).expect("JSON");
        head["digest"].as_str().expect("a digest").to_owned()
    };
    assert_eq!(digest(path.to_str().expect("a path of letters")), digest("trivial/none@3"));
}

/// `fencepost … | head -1` must not end in a panic.
#[test]
fn a_reader_that_goes_away_is_no_mistake() {
    let mut child = command(&["run", "trivial", "--seeds", "200"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the binary runs");
    drop(child.stdout.take());
    let mut text = String::new();
    child.stderr.take().expect("piped").read_to_string(&mut text).expect("text");
    assert!(child.wait().expect("it ends").code().is_some());
    assert!(!text.contains("panicked"), "{text}");
}
