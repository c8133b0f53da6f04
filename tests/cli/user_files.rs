//! fencepost deletes only the files that it wrote, and rewrites a user's file whole or not at all.

use crate::support::{BINARY, CommandOutput, TempProject, command_in};
use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};

const MANIFEST: &str = "fencepost-files.jsonl";
const TINY: &str = "title = 't'\nseeds = 2\nlength = '1s'\nlock = 'redis'\n";
/// A scenario that `--accept-weaker` changes.
const PAUSE: &str = "title = 't'\nseeds = 2\nlength = '6s'\nlock = 'redis'\nsettings.ttl = '2s'\n\
                     workload.obeys-deadline = false\n[variant.plain]\n\
                     [[fault]]\nat = '1s'\npause = { who = 'holder', hold = '4s' }\n";

fn project() -> TempProject {
    let project = TempProject::new();
    project.write("tiny.toml", TINY);
    project
}

/// Runs a command that cannot write more than 20 kB to a file, as on a full disk.
fn on_full_disk(project: &TempProject, args: &str) -> CommandOutput {
    let script = format!("trap '' XFSZ; ulimit -f 40; exec '{BINARY}' {args}");
    CommandOutput::of(command_in(&project.folder, "/bin/sh", "-c").arg(script))
}

#[test]
fn a_file_named_writing_does_not_make_a_folder_ours() {
    let project = project();
    project.run("run tiny.toml --partition 1/1 --out part").expect(0, &[]);
    project.write("writing", "chapter 3");
    project.write("notes/writing", "chapter 4");
    for command in ["run tiny.toml --out .", "run tiny.toml --out notes", "merge part --out notes"] {
        project.run(command).expect(254, &["is not empty"]);
    }
    assert_eq!([project.read("writing"), project.read("notes/writing")], ["chapter 3", "chapter 4"]);
    assert_eq!(fs::read_dir(project.path("notes")).unwrap().count(), 1);
}

#[test]
fn an_unfinished_part_is_replaced_and_added_files_stay() {
    let project = project();
    let command = "run tiny.toml --seeds 200 --partition 1/1 --out part";
    on_full_disk(&project, command).expect(254, &["runs.jsonl` cannot be written"]);
    project.write("part/notes.txt", "mine");
    project.run(command).expect(0, &[]);
    assert_eq!(project.read("part/notes.txt"), "mine");
    project.run("merge part --out whole").expect(0, &[]);
}

#[test]
fn prune_deletes_only_the_files_that_a_run_wrote() {
    let project = project();
    let store = || {
        project.run("run tiny.toml --store").expect(0, &[]);
        project.run("report").expect(0, &[]);
        project.path("reports/latest").canonicalize().unwrap()
    };
    let [untouched, annotated, unlisted, _newest] = [store(), store(), store(), store()];
    fs::write(annotated.join("notes.txt"), "mine").unwrap();
    fs::write(annotated.join("index.html"), "edited").unwrap();
    fs::remove_file(unlisted.join(MANIFEST)).unwrap();
    project.run("prune --keep 1").expect(0, &["that you added or changed", "delete it yourself"]);
    assert!(!untouched.exists());
    assert_eq!(fs::read_dir(&annotated).unwrap().count(), 2);
    assert!(unlisted.join("runs.jsonl").is_file());
}

#[test]
fn prune_keeps_as_many_runs_as_it_is_asked_to() {
    let project = project();
    for _ in 0..3 {
        project.run("run tiny.toml --store").expect(0, &[]);
    }
    for keep in [usize::MAX, usize::MAX - 1, 3] {
        let text = project.run(&format!("prune --keep {keep}")).expect(0, &[]);
        assert!(!text.contains("deleted"), "{text}");
    }
    assert_eq!(project.run("prune --keep 2").stdout.matches("deleted").count(), 1);
}

#[test]
fn a_stored_run_without_a_manifest_opens_and_is_not_overwritten() {
    let project = project();
    project.run("run tiny.toml --out old").expect(0, &[]);
    project.run("report old").expect(0, &[]);
    fs::remove_file(project.path("old").join(MANIFEST)).unwrap();
    project.run("run tiny.toml --out old").expect(254, &["is not empty"]);
    project.run("report old").expect(0, &[]);
    project.write("old/index.html", "mine");
    project.run("report old").expect(254, &["is not a page that fencepost wrote"]);
    assert_eq!(project.read("old/index.html"), "mine");
}

#[test]
fn an_accepted_file_keeps_its_mode_and_its_links() {
    let project = project();
    for name in ["soft", "hard"] {
        project.write(&format!("common/{name}.toml"), PAUSE);
        fs::set_permissions(project.path(&format!("common/{name}.toml")), Permissions::from_mode(0o600))
            .unwrap();
    }
    symlink("common/soft.toml", project.path("soft.toml")).unwrap();
    fs::hard_link(project.path("common/hard.toml"), project.path("hard.toml")).unwrap();
    for name in ["soft.toml", "hard.toml"] {
        project.run(&format!("run {name} --accept-weaker --no-store"));
        let common = format!("common/{name}");
        assert_ne!(project.read(&common), PAUSE, "{name}");
        assert_eq!(project.read(&common), project.read(name));
        assert_eq!(project.path(&common).metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }
    assert!(project.path("soft.toml").is_symlink());
}

/// The ways in which editors save a text.
const SAVED_AS: [fn(&str) -> Vec<u8>; 6] = [
    |text| text.replace('\n', "\r\n").into_bytes(),
    |text| text.replace('\n', "\r").into_bytes(),
    |text| text.replace("'redis'\n", "'redis'\r\n").into_bytes(),
    |text| format!("\u{feff}{text}").into_bytes(),
    |text| {
        format!("\u{feff}{text}").replace('\n', "\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect()
    },
    |text| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_be_bytes).collect(),
];

/// Checks that a command changes a file in the same way, however it was saved.
fn assert_keeps_form(command: &str, text: &str, forms: &[fn(&str) -> Vec<u8>]) {
    let project = TempProject::new();
    project.write("file.toml", text);
    project.run(command).expect(0, &[]);
    let accepted = project.read("file.toml");
    assert_ne!(accepted, text);
    for (index, saved) in forms.iter().enumerate() {
        project.write("file.toml", saved(text));
        project.run(command).expect(0, &[]);
        assert!(fs::read(project.path("file.toml")).unwrap() == saved(&accepted), "form {index}");
    }
}

#[test]
fn an_accepted_scenario_keeps_its_line_ends_and_its_encoding() {
    let with_floors = format!("# Größe: 5 €\n{PAUSE}[floor]\n");
    assert_keeps_form("run file.toml --accept-weaker --no-store", &with_floors, &SAVED_AS);
}

#[test]
#[ignore = "needs the gate"]
fn an_accepted_job_file_keeps_its_line_ends_and_its_encoding() {
    let job = "lock = 'coordinator'\n[job]\nlease = '3s'  # Größe\nwork = '1s'\n";
    assert_keeps_form("compare file.toml --accept", job, &SAVED_AS[4..5]);
}

#[test]
fn a_full_disk_leaves_an_accepted_file_as_it_was() {
    let project = project();
    let long = PAUSE.to_owned() + &"# A note on why this scenario exists.\n".repeat(2_000);
    project.write("common/soft.toml", &long);
    project.write("common/hard.toml", &long);
    symlink("common/soft.toml", project.path("soft.toml")).unwrap();
    fs::hard_link(project.path("common/hard.toml"), project.path("hard.toml")).unwrap();
    let files = project.file_count();
    for name in ["soft.toml", "hard.toml"] {
        on_full_disk(&project, &format!("run {name} --accept-weaker --no-store"))
            .expect(254, &["free space"]);
        assert_eq!(project.read(name), long);
    }
    assert_eq!(project.file_count(), files);
    assert_eq!(fs::read_dir(project.path("common")).unwrap().count(), 2);
}

#[test]
fn try_keeps_a_file_of_the_user_that_has_the_name_of_its_result() {
    let project = project();
    project.write("out/try.json", "{}");
    project.run("try --out out -- true").expect(254, &["is not a result of `try` that fencepost wrote"]);
    assert_eq!(project.read("out/try.json"), "{}");
}
