//! Tests that stored runs can be merged, and can be read after a crash or a full disk.

use fencepost::report::StoredTextRenderer;
use fencepost::store::{Asked, Head, MeasurementScope, Store, StoredRow, StoredSweep, pruning};
use fencepost::{
    RunEvent, RunRequest, ScenarioIndex, Seeds, Selection, StopFlag, SweepOptions, sweep_and_store,
};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::time::Duration;

const BINARY: &str = env!("CARGO_BIN_EXE_fencepost-under-test");
/// The arguments of a small sweep that produces several kinds of violations.
const SUITE: &[&str] = &["run", "pause-past-lease", "trivial", "setnx-no-ttl", "--seeds", "24", "-q"];

fn command(dir: &Path, args: &[&str]) -> Command {
    let mut command = Command::new(BINARY);
    command.args(args).current_dir(dir).env("NO_COLOR", "1").env_remove("FENCEPOST_STORE");
    command
}

fn fencepost(dir: &Path, args: &[&str]) -> Output {
    command(dir, args).output().expect("the binary runs")
}

fn exit_and_output(output: &Output) -> (i32, String) {
    let text = [output.stdout.as_slice(), &output.stderr].concat();
    (output.status.code().expect("nobody killed it"), String::from_utf8_lossy(&text).into_owned())
}

fn run_suite(dir: &Path, more: &[&str]) -> (i32, String) {
    exit_and_output(&fencepost(dir, &[SUITE, more].concat()))
}

/// All files under a folder, by relative path, without the start time of the run.
fn files(dir: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    let mut folders = vec![dir.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(&folder).expect("a folder") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                folders.push(path);
                continue;
            }
            let mut bytes = fs::read(&path).expect("a file");
            if path.ends_with("run.json") {
                let text = String::from_utf8(bytes).expect("text");
                let lines = text.lines().filter(|line| !line.contains("\"started\""));
                bytes = lines.collect::<Vec<_>>().join("\n").into_bytes();
            }
            files.insert(path.strip_prefix(dir).expect("it is inside").to_owned(), bytes);
        }
    }
    files
}

fn assert_same_files(left: &Path, right: &Path) {
    let (left, right) = (files(left), files(right));
    assert_eq!(left.keys().collect::<Vec<_>>(), right.keys().collect::<Vec<_>>());
    for (path, bytes) in &left {
        assert!(right[path] == *bytes, "{} differs", path.display());
    }
}

#[test]
fn merged_parts_are_the_whole_to_the_last_byte() {
    let folder = tempfile::tempdir().expect("a folder");
    let dir = folder.path();
    let (whole, _) = run_suite(dir, &["--out", "whole", "--jobs", "2"]);
    for part in ["1", "2", "3"] {
        let (partition, out) = (format!("{part}/3"), format!("part-{part}"));
        let (exit, text) = run_suite(dir, &["--out", &out, "--partition", &partition, "--jobs", "1"]);
        assert_eq!(exit, 0, "what other seeds decide is deferred: {text}");
    }
    let (exit, text) =
        exit_and_output(&fencepost(dir, &["merge", "part-3", "part-1", "part-2", "--out", "merged"]));
    assert_eq!(exit, whole, "{text}");
    assert!(files(&dir.join("whole")).keys().any(|path| path.ends_with("lanes.svg")), "there are cases");
    assert_same_files(&dir.join("whole"), &dir.join("merged"));
}

#[test]
fn rows_counted_from_the_store_are_the_rows_of_the_sweep() {
    let folder = tempfile::tempdir().expect("a folder");
    let (catalogue, seeds) = (fencepost::catalogue(), Some(Seeds::first(12)));
    let index = ScenarioIndex::open(&catalogue, Path::new("only what is built in")).expect("nothing is read");
    let what = ["pause-past-lease", "trivial", "setnx-no-ttl", "store-restart"].map(str::to_owned);
    let request = RunRequest { what: what.to_vec(), ..RunRequest::default() };
    let selection =
        Selection::resolve(&catalogue, &index, &request).unwrap_or_else(|refused| panic!("{refused}"));
    let options = SweepOptions { seeds, ..SweepOptions::default() };
    let asked = Asked::of(&request, seeds);
    let head = Head::of(&catalogue, &selection, asked, None, options.runtime, "2026-11-20T00:00:00Z");
    let dir = folder.path().join("stored");
    let store = Store::create(&dir, head.clone(), "me", MeasurementScope::All, Box::new(StoredTextRenderer));
    let store = store.unwrap_or_else(|refused| panic!("{refused}"));
    let mut rows = Vec::new();
    let summary =
        sweep_and_store(&catalogue, &selection, options, &StopFlag::new(), Some(&store), &mut |event| {
            if let RunEvent::Row(row) = event {
                rows.push(StoredRow::of(row, &head, &StoredTextRenderer));
            }
        });
    store.finish(&summary, &[]).unwrap_or_else(|refused| panic!("{refused}"));
    let stored = StoredSweep::open(&dir).unwrap_or_else(|refused| panic!("{refused}"));
    let whole = stored.count_runs().unwrap_or_else(|refused| panic!("{refused}"));
    assert!(rows.len() > 8 && rows.iter().any(|row| row.properties.iter().any(|one| one.broken > 0)));
    assert_eq!(whole.rows, rows);
    let first = stored.runs().ok().and_then(|mut runs| runs.next()?.ok()).expect("there are runs");
    assert!(first.measures.is_some_and(|measures| !measures.grants.is_empty()), "measures were asked for");
}

/// If a lock crashes its process, the stored results include that finding.
#[test]
fn a_run_that_does_not_come_back_is_stored_as_that() {
    let folder = tempfile::tempdir().expect("a folder");
    let scenario = "title = 'Code that misbehaves'\nlength = '2s'\nseeds = 40\nclients.count = 1\n\
        workload.hold = '10ms'\nworkload.per-owner = 1\nlocks = ['overflows', 'nothing']\n\
        expect.always = ['exclusive-effect']\n";
    fs::write(folder.path().join("planted.toml"), scenario).expect("written");
    let mut command = Command::new(env!("CARGO_BIN_EXE_fencepost-planted"));
    let command = command.args(["run", "planted.toml", "-q", "--out", "stored"]).current_dir(folder.path());
    let (exit, text) = exit_and_output(&command.output().expect("the binary runs"));
    assert_eq!(exit, 1, "{text}");
    let stored =
        StoredSweep::open(&folder.path().join("stored")).unwrap_or_else(|refused| panic!("{refused}"));
    let whole = stored.count_runs().unwrap_or_else(|refused| panic!("{refused}"));
    assert!(stored.head.finished.is_some() && whole.missing.is_empty(), "{:?}", whole.missing);
    let row = &whole.rows[0];
    let lost = row.lost.expect("it overflows one time in four");
    assert_eq!(row.runs, lost, "what came before it was run");
    assert_eq!(row.property("well-behaved").and_then(|property| property.first), Some(lost));
    assert_eq!(whole.rows[1].runs, 40);
}

#[test]
fn the_store_is_the_same_on_any_number_of_threads() {
    let folder = tempfile::tempdir().expect("a folder");
    for jobs in ["1", "5"] {
        run_suite(folder.path(), &["--out", jobs, "--jobs", jobs]);
    }
    assert_same_files(&folder.path().join("1"), &folder.path().join("5"));
}

#[test]
fn parts_that_do_not_belong_together_are_told() {
    let folder = tempfile::tempdir().expect("a folder");
    let dir = folder.path();
    let run = |out: &str, more: &[&str]| {
        let args = [&["run", "trivial", "--seeds", "6", "-q", "--out", out], more].concat();
        assert_eq!(exit_and_output(&fencepost(dir, &args)).0, 0);
    };
    run("one", &["--partition", "1/2"]);
    run("two", &["--partition", "2/2"]);
    run("fewer", &["--partition", "2/2", "--lock", "none"]);
    run("whole", &[]);
    let refused = |parts: &[&str], sentence: &str| {
        let (exit, text) =
            exit_and_output(&fencepost(dir, &[&["merge"], parts, &["--out", "merged"]].concat()));
        assert_eq!(exit, 254, "{text}");
        assert!(text.contains(sentence), "{text}");
        assert!(StoredSweep::open(&dir.join("merged")).is_err(), "nothing passes as whole");
    };
    refused(&["one"], "part 2/2 is missing");
    refused(&["one", "two", "two"], "are both part 2/2");
    refused(&["one", "fewer"], "were asked for different things");
    refused(&["one", "whole"], "is a whole run, not a part of one");
    refused(&["one", "nothing"], "is no stored run");
    let head = dir.join("two/run.json");
    let text = fs::read_to_string(&head).expect("a head");
    let digest = text.find("\"digest\": \"").expect("a digest") + "\"digest\": \"".len();
    fs::write(&head, format!("{}0000{}", &text[..digest], &text[digest + 4..])).expect("written");
    refused(&["one", "two"], "ran different texts of the scenario `trivial`");
}

/// If parts of a distributed sweep are missing, `merge` prints the commands that run only those parts.
#[test]
fn missing_parts_are_named_with_the_commands_that_run_them() {
    let folder = tempfile::tempdir().expect("a folder");
    let dir = folder.path();
    let run = |more: &[&str]| {
        exit_and_output(&fencepost(dir, &[&["run", "trivial", "--seeds", "12", "-q"], more].concat()))
    };
    let merge = || exit_and_output(&fencepost(dir, &["merge", "parts", "--out", "merged"]));
    run(&["--out", "whole"]);
    run(&["--partition", "1/3", "--out", "parts/a"]);
    run(&["--partition", "2/3", "--out", "parts/b"]);
    lose_worker(&dir.join("parts/b"));

    let (exit, text) = merge();
    assert!(exit == 254 && text.contains("2 parts are missing or not finished: 2/3, 3/3"), "{text}");
    let commands = text.lines().filter_map(|line| line.strip_prefix("    ")?.split_once(" run "));
    let commands: Vec<&str> = commands.map(|(_program, arguments)| arguments).collect();
    assert_eq!(commands.len(), 2, "{text}");
    for arguments in commands {
        let typed: Vec<&str> = ["run"].into_iter().chain(arguments.split(' ')).collect();
        let (exit, text) = exit_and_output(&fencepost(dir, &typed));
        assert_eq!(exit, 0, "{text}");
    }
    let (exit, text) = merge();
    assert_eq!(exit, 0, "{text}");
    assert_same_files(&dir.join("whole"), &dir.join("merged"));

    fs::remove_dir_all(dir.join("merged")).expect("it was ours");
    let runs = dir.join("parts/a/runs.jsonl");
    let text = fs::read_to_string(&runs).expect("it is there");
    fs::write(&runs, &text[..text.len() - 9]).expect("written");
    let (exit, text) = merge();
    assert!(exit == 254 && text.contains("`parts/a` is damaged"), "{text}");
    assert!(!dir.join("merged").exists(), "nothing is left half done");
}

/// Makes a finished part of a sweep look as if its worker had been killed.
fn lose_worker(part: &Path) {
    let head = part.join("run.json");
    let text = fs::read_to_string(&head).expect("a head");
    let (begun, _) = text.split_once("\"finished\"").expect("it was finished");
    fs::write(head, format!("{begun}\"finished\": null\n}}\n")).expect("written");
    fs::write(part.join("writing"), "1-1").expect("written");
}

/// A worker that was presumed dead and replaced cannot write to its successor's results.
#[test]
fn a_replaced_worker_writes_nothing_more() {
    let folder = tempfile::tempdir().expect("a folder");
    let catalogue = fencepost::catalogue();
    let index = ScenarioIndex::open(&catalogue, Path::new("only what is built in")).expect("nothing is read");
    let request = RunRequest { what: vec!["trivial".to_owned()], ..RunRequest::default() };
    let selection =
        Selection::resolve(&catalogue, &index, &request).unwrap_or_else(|refused| panic!("{refused}"));
    let seeds = Some(Seeds::first(6));
    let partition = Some("1/2".parse().expect("a part"));
    let options = SweepOptions { seeds, partition, ..SweepOptions::default() };
    let dir = folder.path().join("part");
    let begin = |started, token| {
        let asked = Asked::of(&request, seeds);
        let head = Head::of(&catalogue, &selection, asked, partition, options.runtime, started);
        let store = Store::create(&dir, head, token, MeasurementScope::All, Box::new(StoredTextRenderer));
        store.unwrap_or_else(|refused| panic!("{refused}"))
    };
    let work = |store: &Store| {
        let stop = StopFlag::new();
        let summary = sweep_and_store(&catalogue, &selection, options, &stop, Some(store), &mut |_| {});
        store.finish(&summary, &[])
    };
    let lost = begin("2026-11-20T00:00:00Z", "lost");
    let successor = begin("2026-11-20T01:00:00Z", "successor");
    let refused = work(&lost).expect_err("it was replaced").to_string();
    assert!(refused.contains("another process has begun this run again"), "{refused}");
    assert_eq!(StoredSweep::open(&dir).expect("it is there").head.finished, None);
    work(&successor).unwrap_or_else(|refused| panic!("{refused}"));
    let whole = StoredSweep::open(&dir).and_then(|stored| stored.count_runs());
    assert!(whole.unwrap_or_else(|refused| panic!("{refused}")).missing.is_empty());
}

#[test]
fn another_format_is_refused_in_a_line() {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("run.json"), r#"{"format":77,"what":"ever"}"#).expect("written");
    let refused = StoredSweep::open(folder.path()).expect_err("nobody knows it").to_string();
    let first = refused.lines().next().unwrap_or_default();
    assert!(first.ends_with("run.json` has format 77, and this build reads format 1"), "{refused}");
}

/// A sweep killed at any moment leaves readable results, in which stored and missing runs add up to the
/// requested number.
#[cfg(unix)]
#[test]
fn killed_at_any_moment_it_can_be_read() {
    use std::os::unix::process::CommandExt;
    let folder = tempfile::tempdir().expect("a folder");
    let mut unfinished = 0;
    for moment in 0..20 {
        let out = folder.path().join(format!("run-{moment}"));
        let args = ["run", "pause-past-lease", "trivial", "--seeds", "400", "-q", "--out"];
        let mut command = command(folder.path(), &args);
        let command = command.arg(&out).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        let mut child = command.spawn().expect("the binary runs");
        let begun = (0..60_000).any(|_| {
            pause(1);
            out.join("run.json").is_file()
        });
        assert!(begun, "it begins within a minute");
        pause(moment * moment * 5);
        let kill = format!("kill -9 -{}", child.id());
        Command::new("sh").args(["-c", &kill]).status().expect("there is a shell");
        child.wait().expect("it was ours");
        let stored = StoredSweep::open(&out).unwrap_or_else(|refused| panic!("{refused}"));
        let whole = stored.count_runs().unwrap_or_else(|refused| panic!("{refused}"));
        let missing: u64 = whole.missing.iter().map(|row| row.seeds).sum();
        assert_eq!(whole.runs + missing, 6 * 400, "moment {moment}");
        if stored.head.finished.is_none() {
            unfinished += 1;
            assert!(fencepost::report::stored::missing(&stored, &whole).contains("was not finished"));
        }
        stored.cases().unwrap_or_else(|refused| panic!("{refused}"));
    }
    assert!(unfinished > 5, "{unfinished} runs were killed before they were done");
}

fn pause(millis: u64) {
    #[expect(clippy::disallowed_methods, reason = "another process is waited for")]
    std::thread::sleep(Duration::from_millis(millis));
}

#[test]
fn what_cannot_be_written_is_said_before_anything_is_run() {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("file"), "").expect("written");
    for out in ["file", "file/inside"] {
        let (exit, text) = run_suite(folder.path(), &["--out", out]);
        assert_eq!(exit, 254, "{text}");
        assert!(text.contains(out) && !text.contains("Summary"), "{text}");
    }
    fs::create_dir(folder.path().join("full")).expect("a folder");
    fs::write(folder.path().join("full/of"), "something").expect("written");
    let (exit, text) = run_suite(folder.path(), &["--out", "full"]);
    assert!(exit == 254 && text.contains("is not empty"), "{text}");
}

/// A full disk, simulated by a file size limit, fails the run, and the results are not marked as complete.
#[cfg(unix)]
#[test]
fn a_disk_that_fills_up_ends_the_run_and_nothing_passes_as_whole() {
    let folder = tempfile::tempdir().expect("a folder");
    let script =
        format!("trap '' XFSZ; ulimit -f 200; exec '{BINARY}' run trivial --seeds 2000 -q --out full");
    let mut shell = Command::new("sh");
    let output = shell.args(["-c", &script]).current_dir(folder.path()).output().expect("there is a shell");
    let (exit, text) = exit_and_output(&output);
    assert_eq!(exit, 254, "{text}");
    assert!(text.contains("full/runs.jsonl` cannot be written"), "{text}");
    let stored = StoredSweep::open(&folder.path().join("full")).expect("what is there can be read");
    assert_eq!(stored.head.finished, None);
    let whole = stored.count_runs().expect("what is there can be read");
    assert!(whole.runs > 0 && !whole.missing.is_empty());
}

#[test]
fn a_case_folder_replays_with_nothing_around() {
    let (folder, elsewhere) =
        (tempfile::tempdir().expect("a folder"), tempfile::tempdir().expect("a folder"));
    run_suite(folder.path(), &["--out", "stored"]);
    let stored = StoredSweep::open(&folder.path().join("stored")).expect("it was stored");
    let cases = stored.cases().expect("they can be read");
    assert!(cases.len() > 3, "{}", cases.len());
    for (path, head) in cases {
        let moved = elsewhere.path().join("sent");
        fs::rename(path, &moved).expect("one disk");
        let output = fencepost(elsewhere.path(), &["replay", "sent", "--format", "json"]);
        let (exit, text) = exit_and_output(&output);
        assert!((0..3).contains(&exit), "{text}");
        let first = text.lines().next().unwrap_or_default();
        assert!(first.contains(&format!("\"digest\":\"{:016x}\"", head.digest)), "{first}");
        assert!(!text.contains("note:"), "{text}");
        fs::remove_dir_all(moved).expect("it was ours");
    }
}

#[test]
fn a_project_stores_its_runs_and_prunes_old_ones() {
    let folder = tempfile::tempdir().expect("a folder");
    let (dir, reports) = (folder.path(), folder.path().join("reports"));
    let run = |more: &[&str]| {
        exit_and_output(&fencepost(dir, &[&["run", "trivial", "--seeds", "2", "-q"], more].concat()))
    };
    assert!(!run(&[]).1.contains("Stored"), "here is no project");
    fs::create_dir(&reports).expect("a folder");
    assert!(!run(&["--no-store"]).1.contains("Stored"));
    for _ in 0..3 {
        assert!(run(&[]).1.contains("Stored   reports/20"));
    }
    let (_, listed) = exit_and_output(&fencepost(dir, &["list", "runs"]));
    assert_eq!(listed.matches(" · as expected").count(), 3, "{listed}");
    let newest = fs::read_link(reports.join("latest")).expect("a link");
    assert!(listed.lines().last().unwrap_or_default().contains(newest.to_str().expect("text")), "{listed}");
    let stored = || pruning(&reports, 99).expect("it can be read").stays.len();
    let first = pruning(&reports, 2).expect("it can be read").goes[0].clone();
    fs::write(first.join("keep"), "").expect("written");
    fs::create_dir(reports.join("gallery")).expect("a folder");
    fs::write(reports.join("gallery/run.json"), "{}").expect("written");
    fs::write(reports.join("README.md"), "mine").expect("written");
    exit_and_output(&fencepost(dir, &["prune", "--keep", "1", "--dry-run"]));
    assert_eq!(stored(), 3, "a dry run takes nothing away");
    let (exit, text) = exit_and_output(&fencepost(dir, &["prune", "--keep", "1"]));
    assert_eq!((exit, stored()), (0, 2), "the newest, and the marked one: {text}");
    assert!(
        first.is_dir() && reports.join("gallery/run.json").is_file() && reports.join("README.md").is_file()
    );
    assert!(reports.join("latest/run.json").is_file());
}
