//! Tests that nothing which `fencepost try` writes has a secret, and that its owner can still repeat a finding.

#![cfg(target_os = "linux")]

use crate::support::{BINARY, CommandOutput, TempProject, command_in};
use std::process::Command;

/// Loses an update, and puts each secret into a key, a value, a call and its output.
const JOB: &str = r#"test "$2" = hushArgument || exit 3
all="$API_TOKEN $HOOK $PLAIN $DATABASE_URL $2 $3"
echo "$all"
redis-cli set long "0123456789012345 $API_TOKEN"
redis-cli set "n:$HOOK" "$(($(redis-cli get "n:$HOOK") + 1))"
redis-cli set note "$all"
test -z "$FAILS" || { echo "$all" >&2; exit 4; }"#;

const VARIABLES: [(&str, &str); 4] = [
    ("API_TOKEN", "hush'\"&<token-that-is-cut-short"),
    ("HOOK", "hushInKey"),
    ("PLAIN", "hushplain"),
    ("DATABASE_URL", "postgres://shop:hush%40password@db/shop"),
];
const PROGRAM: &str = "-- sh job.sh --api-key hushArgument redis://:hushInUrl@cache";

fn project() -> TempProject {
    let project = TempProject::new();
    project.write("job.sh", JOB);
    project
}

fn try_job(project: &TempProject, options: &str) -> Command {
    let mut command = project.command("try --faults none --secret PLAIN --before");
    command
        .arg("PGPASSWORD=hushBefore true")
        .args(options.split_whitespace())
        .args(PROGRAM.split(' '))
        .envs(VARIABLES);
    command
}

fn assert_no_secret(project: &TempProject, output: &CommandOutput, files: &[&str]) {
    for text in
        files.iter().map(|file| project.read(file)).chain([output.stdout.clone(), output.stderr.clone()])
    {
        assert!(!text.contains("hush"), "{text}");
    }
}

#[test]
#[ignore = "needs tracing, redis-server, postgres"]
fn no_output_has_a_secret() {
    let project = project();
    let files = "--html page.html --junit junit.xml --log log.json --out part --save-test race.toml -v";
    let output = CommandOutput::of(&mut try_job(&project, files));
    assert!(output.code == 1 && output.stdout.contains("n:${HOOK}"), "{}{}", output.stdout, output.stderr);
    assert_no_secret(
        &project,
        &output,
        &["page.html", "junit.xml", "log.json", "part/try.json", "race.toml"],
    );
    for format in ["json", "github"] {
        let output = CommandOutput::of(&mut try_job(&project, &format!("--format {format}")));
        assert_eq!(output.code, 1);
        assert_no_secret(&project, &output, &[]);
    }
    let failed = CommandOutput::of(try_job(&project, "").env("FAILS", "1"));
    assert!(failed.code > 1 && format!("{}{}", failed.stdout, failed.stderr).contains("${HOOK}"));
    assert_no_secret(&project, &failed, &[]);
}

#[test]
#[ignore = "needs tracing, redis-server, postgres"]
fn the_owner_can_repeat_and_accept_a_finding() {
    let project = project();
    let output = CommandOutput::of(&mut try_job(&project, "--format json --save-test race.toml"));
    let report: serde_json::Value = serde_json::from_str(&output.stdout).unwrap();
    let repeat = report["findings"][0]["repeat"].as_str().unwrap().replacen("fencepost", BINARY, 1);
    let mut shell = command_in(project.folder.path(), "sh", "-c");
    shell.arg(repeat);
    let typed =
        (1..).map(|n| format!("FENCEPOST_SECRET_{n}")).zip(["hushArgument", "hushInUrl", "hushBefore"]);
    for mut command in [shell, project.command("try race.toml")] {
        CommandOutput::of(command.envs(VARIABLES)).expect(254, &["FENCEPOST_SECRET_1 is not set"]);
        CommandOutput::of(command.envs(typed.clone())).expect(1, &["n:${HOOK}"]);
    }
    let name = report["findings"][0]["names"][0].as_str().unwrap();
    assert!(name.contains("${HOOK}"), "{name}");
    for name in [name, &name.replace("${HOOK}", "hushInKey")] {
        CommandOutput::of(&mut try_job(&project, &format!("--accept {name}"))).expect(0, &[]);
    }
}
