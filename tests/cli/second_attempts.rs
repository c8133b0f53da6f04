//! A command that was stopped runs again into the same folder, as after a scheduler has requeued it.

use super::stopping::{ENDLESS, SIGINT, SIGTERM, stopped};
use crate::support::{TempProject, sleep_millis};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

const TINY: &str = "title = 't'\nseeds = 6\nlength = '1s'\nlock = 'redis'\n";

/// Makes a finished result look like that of a command that was stopped after its last run.
fn mark_as_stopped(project: &TempProject, file: &str) {
    let text = project.read(file).replace("\"stopped\": false", "\"stopped\": true");
    let text = text.replace("\"stopped\":false", "\"stopped\":true");
    assert_ne!(text, project.read(file));
    project.write(file, text);
}

#[test]
#[ignore = "needs the gate"]
fn only_the_same_command_replaces_a_stopped_one_and_added_files_stay() {
    for (command, other) in [
        ("run s.toml", "run s.toml --seeds 2"),
        ("run s.toml --grid --partition 1/1", "run s.toml --grid --partition 1/2"),
        ("compare raft --lease 1h --seeds 1000", "compare raft --lease 2h --seeds 1000"),
        ("verify s.toml --for 1h", "verify s.toml --for 2h"),
    ] {
        let project = TempProject::new();
        project.write("s.toml", ENDLESS);
        stopped(&project, &format!("{command} --out out"), SIGTERM).expect(130, &[]);
        project.write("out/notes.txt", "mine");
        project.run(&format!("{other} --out out")).expect(254, &["is not empty"]);
        stopped(&project, &format!("{command} --out out"), SIGINT).expect(130, &[]);
        assert_eq!(project.read("out/notes.txt"), "mine", "{command}");
    }
}

#[test]
fn a_killed_run_is_replaced_and_a_running_one_is_not() {
    let project = TempProject::new();
    project.write("s.toml", ENDLESS);
    let command = "run s.toml --out out";
    let mut first = project.command(command).env("TMPDIR", project.folder.path()).spawn().unwrap();
    while !project.path("out/runs.jsonl").exists() {
        sleep_millis(5);
    }
    let second = project.run(command);
    first.kill().unwrap();
    first.wait().unwrap();
    second.expect(254, &["is not empty"]);
    stopped(&project, command, SIGTERM).expect(130, &[]);
}

#[test]
fn finished_results_are_never_replaced() {
    let project = TempProject::new();
    project.write("s.toml", TINY);
    for command in
        ["run s.toml --out run", "run s.toml --partition 1/2 --out part", "verify none --for 1ms --out found"]
    {
        assert_ne!(project.run(command).code, 254, "{command}");
        project.run(command).expect(254, &["is not empty"]);
    }
}

#[test]
fn merge_names_a_stopped_part_and_takes_its_second_attempt() {
    let project = TempProject::new();
    project.write("s.toml", TINY);
    project.run("run s.toml --out at-once").expect(0, &[]);
    project.run("run s.toml --partition 1/2 --out parts/1").expect(0, &[]);
    project.run("run s.toml --partition 2/2 --out parts/2").expect(0, &[]);
    mark_as_stopped(&project, "parts/2/run.json");
    project.run("merge parts --out whole").expect(254, &["run s.toml --partition 2/2 --out parts/2"]);

    project.run("run s.toml --partition 2/2 --out elsewhere").expect(0, &[]);
    project.run("merge parts elsewhere --out with-another-folder").expect(0, &[]);
    project.run("run s.toml --partition 2/2 --out parts/2").expect(0, &[]);
    project.run("merge parts --out whole").expect(0, &[]);
    assert_eq!(project.read("whole/runs.jsonl"), project.read("at-once/runs.jsonl"));
}

#[test]
fn merge_prefers_a_finished_part_of_verify_to_a_stopped_one() {
    let project = TempProject::new();
    for folder in ["first", "second"] {
        project.run(&format!("verify redis --effort 0.01 --partition 1/1 --out {folder}")).expect(0, &[]);
    }
    project.run("merge first second --out twice").expect(254, &["is there twice"]);
    mark_as_stopped(&project, "first/verify.json");
    project.run("merge first --out early").expect(130, &["part 1/1 was stopped"]);
    let alone = project.run("merge second --out alone");
    project.run("merge first second --out whole").expect(alone.code, &[alone.stdout.lines().next().unwrap()]);
}

#[test]
fn a_merge_that_was_stopped_downloads_its_parts_again() {
    let mut project = TempProject::new();
    project.write("s.toml", TINY);
    project.run("run s.toml --partition 1/1 --out bucket/1").expect(0, &[]);
    let copy = "#!/bin/sh\n/bin/cp -r bucket/. \"$2\"\nif test ! -e begun; then : >begun; kill $PPID; fi\n";
    project.write("bin/fencepost-copy", copy);
    fs::set_permissions(project.path("bin/fencepost-copy"), Permissions::from_mode(0o755)).unwrap();
    project.variables.push(("PATH", project.path("bin").display().to_string()));
    let merge = "merge s3://bucket --out whole";
    assert_eq!(project.command(merge).output().unwrap().status.code(), None, "a signal ends it");
    project.run(merge).expect(0, &[]);
    assert!(!project.path("whole-parts").exists());

    project.write("whole-parts/notes.txt", "mine");
    project.run(merge).expect(254, &["from an earlier merge"]);
}

#[test]
fn shrink_replaces_only_the_file_of_a_stopped_shrink() {
    let project = TempProject::new();
    let shrink = "shrink trivial/none@1 --out small.toml";
    project.run(shrink).expect(0, &[]);
    let smallest = project.read("small.toml");
    project.write("small.toml", format!("{smallest}# Our note.\n"));
    project.run(shrink).expect(254, &["is not a partly shrunk scenario"]);
    let mark = "# `fencepost shrink` was stopped. It replaces this file while this line is here.";
    project.write("small.toml", format!("{mark}\n{smallest}"));
    project.run(shrink).expect(0, &[]);
    assert_eq!(project.read("small.toml"), smallest);
}
