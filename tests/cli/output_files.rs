//! An option that names an output replaces only a file of the kind that it writes.

use crate::support::TempProject;
use std::fs;

const SCENARIO: &str = "title = 't'\nseeds = 2\nlength = '6s'\nlock = 'redis'\nsettings.ttl = '2s'\n\
                        workload.obeys-deadline = false\n\
                        [[fault]]\nat = '1s'\npause = { who = 'holder', hold = '4s' }\n";
const OVERLAP: &str = "2026-03-10 12:00:01,004 INFO worker-1 acquired lock orders\n\
                       2026-03-10 12:00:03,004 INFO worker-2 acquired lock orders\n\
                       2026-03-10 12:00:06,250 INFO worker-1 released lock orders\n\
                       2026-03-10 12:00:08,250 INFO worker-2 released lock orders\n";

/// The last five are other programs' files of the types that fencepost writes.
const USER_FILES: [(&str, &str); 9] = [
    ("s.toml", SCENARIO),
    ("lock.toml", "lock = 'redis'\n[job]\nlease = '3s'\n"),
    ("test_job.py", "def test_job():\n    assert job()\n"),
    ("README.md", "# Our service\n\nIt takes a lock.\n"),
    ("index.html", "<!DOCTYPE html><html><title>Our service</title></html>"),
    ("logo.svg", "<svg xmlns=\"http://www.w3.org/2000/svg\"></svg>\n"),
    ("pytest.xml", "<?xml version=\"1.0\"?>\n<testsuites name=\"pytest tests\"></testsuites>\n"),
    ("rules.yml", "groups:\n  - name: ours\n"),
    ("package.json", "{\"version\": 1, \"runs\": []}\n"),
];

/// Quick commands that end with an option for an output, each with the kind of file that it writes.
const QUICK: [(&str, &str); 12] = [
    ("run s.toml --html", "page"),
    ("run s.toml --junit", "JUnit"),
    ("run s.toml --metrics", "metrics"),
    ("run s.toml --alerts", "alerts"),
    ("replay s.toml/redis@0 --html", "page"),
    ("replay s.toml/redis@0 --svg", "diagram"),
    ("replay s.toml/redis@0 --messages", "diagram"),
    ("check overlap.log --svg", "diagram"),
    ("report part --out", "page"),
    ("report part --summary --out", "summary"),
    ("report part --decision --out", "decision"),
    ("verify none --for 1ms --junit", "JUnit"),
];

/// The other commands that end with an option for a file.
const SLOW: [&str; 14] = [
    "run s.toml --contention",
    "compare redis --html",
    "compare redis --junit",
    "verify none --html",
    "merge part --out whole --junit",
    "shrink s.toml/redis@0 --out",
    "try --html",
    "try --junit",
    "try --log",
    "try --metrics",
    "try --alerts",
    "try s.toml --save-test",
    "new job --out",
    "new sweep slurm --out",
];

const WITH_FOLDER: [&str; 10] = [
    "run s.toml --out",
    "compare redis --out",
    "verify none --out",
    "merge part --out",
    "try --out",
    "explore s.toml --runs 2 --no-shrink --folder",
    "margin s.toml --axis nothing --folder",
    "new lock mine --out",
    "survey . --out",
    "man --out",
];

/// The options with a path to which nothing is written.
const INPUTS: [&str; 3] = ["report --detection", "new --checkout", "try --own-folder"];

fn project() -> TempProject {
    let project = TempProject::new();
    USER_FILES.iter().for_each(|(name, text)| project.write(name, text));
    project.write("overlap.log", OVERLAP);
    project.run("run s.toml --partition 1/1 --out part").expect(1, &[]);
    project
}

fn commands_with_a_file() -> impl Iterator<Item = &'static str> {
    QUICK.into_iter().map(|(command, _)| command).chain(SLOW)
}

fn one_of_each_kind() -> Vec<(&'static str, &'static str)> {
    let mut commands = QUICK.to_vec();
    commands.sort_by_key(|(_, kind)| *kind);
    commands.dedup_by_key(|(_, kind)| *kind);
    commands
}

#[test]
#[ignore = "needs the gate"]
fn no_option_replaces_a_file_of_the_user() {
    let project = project();
    for (name, text) in &USER_FILES[..3] {
        for command in commands_with_a_file() {
            project.run(&format!("{command} {name}")).expect(254, &[name]);
            assert_eq!(project.read(name), *text, "{command}");
        }
        for command in WITH_FOLDER {
            project.run(&format!("{command} {name}"));
            assert_eq!(project.read(name), *text, "{command}");
        }
    }
}

#[test]
fn no_option_replaces_the_output_of_another_program() {
    let project = project();
    for (name, text) in &USER_FILES[3..] {
        for command in one_of_each_kind().into_iter().map(|(command, _)| command).chain(["try --log"]) {
            project.run(&format!("{command} {name}")).expect(254, &[name, "that fencepost wrote"]);
            assert_eq!(project.read(name), *text, "{command}");
        }
    }
}

#[test]
fn every_option_with_a_path_is_tested() {
    let project = TempProject::new();
    project.run("man --out man").expect(0, &[]);
    let pages =
        fs::read_dir(project.path("man")).unwrap().map(|it| it.unwrap().file_name().into_string().unwrap());
    let pages = Vec::from_iter(pages);
    let names = pages.iter().filter_map(|page| page.strip_prefix("fencepost-")?.strip_suffix(".1"));
    let known = Vec::from_iter(commands_with_a_file().chain(WITH_FOLDER).chain(INPUTS));
    let mut count = 0;
    for name in names.chain(["man", "survey"]) {
        let help = project.run(&format!("{name} --help")).expect(0, &[]);
        let words = Vec::from_iter(help.split_whitespace());
        for pair in words.windows(2) {
            if pair[0].starts_with("--") && ["<FILE>", "<DIR>", "<FOLDER>", "<PATH>"].contains(&pair[1]) {
                let is_known = known.iter().any(|it| it.starts_with(name) && it.ends_with(pair[0]));
                assert!(is_known, "no test has `{name} {}`", pair[0]);
                count += 1;
            }
        }
    }
    assert!(count >= 30, "only {count} options were found");
}

#[test]
#[ignore = "needs the gate"]
fn an_output_replaces_its_own_kind_and_no_other() {
    let project = project();
    for (command, kind) in QUICK {
        project.write("output", "");
        project.run(&format!("{command} output"));
        let first = project.read("output");
        assert!(!first.is_empty(), "{command}");
        let with_crlf = first.replace('\n', "\r\n");
        for (other, other_kind) in one_of_each_kind() {
            project.write("output", &with_crlf);
            let is_refused = project.run(&format!("{other} output")).code == 254;
            assert_eq!(is_refused, kind != other_kind, "{command}, and then {other}");
            assert!(!is_refused || project.read("output") == with_crlf, "{command}, and then {other}");
        }
    }
}

#[test]
fn a_document_that_began_as_an_output_is_kept() {
    let project = project();
    let summary = project.run("report part --summary").stdout;
    project.write("notes.md", format!("# Our notes\n\n{summary}"));
    project.run("report part --summary --out notes.md").expect(254, &["is not a summary"]);

    project.run("run four-locks --seeds 1 --out locks");
    for _ in 0..2 {
        project.run("report locks --decision --out record.md").expect(0, &[]);
    }
    project.write("record.md", project.read("record.md").replace("Status: proposed", "Status: accepted"));
    project
        .run("report locks --decision --out record.md")
        .expect(254, &["is not a proposed decision record"]);
}

#[test]
fn man_pages_replace_only_man_pages() {
    let project = TempProject::new();
    for _ in 0..2 {
        project.run("man --out man").expect(0, &[]);
    }
    project.write("man/fencepost-run.1", "mine");
    project.run("man --out man").expect(254, &["is not a man page"]);
    assert_eq!(project.read("man/fencepost-run.1"), "mine");
}

#[test]
#[ignore = "needs tracing"]
fn try_replaces_its_own_outputs() {
    let project = TempProject::new();
    let outputs = "--html page --junit junit --log log --metrics metrics --alerts alerts --out result";
    for _ in 0..2 {
        project.run(&format!("try --server model {outputs}")).expect(1, &["Wrote  log", "Wrote    alerts"]);
    }
}
