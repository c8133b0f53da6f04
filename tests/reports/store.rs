//! Tests that stored runs can be merged, and can be read after a crash or a full disk.

use crate::support::{
    BINARY, CATALOGUE, CommandOutput, INDEX, TempProject, command_in, sample, seeds, sleep_millis,
};
use fencepost::{RunEvent, RunRequest, Seeds, Selection, StopFlag, SweepOptions, sweep_and_store};
use fencepost_report::StoredTextRenderer;
use fencepost_sweep::OutputFolder;
use fencepost_sweep::store::{Head, MeasurementScope, Store, StoredRequest, StoredRow, StoredSweep, pruning};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

/// Runs a small sweep that produces several kinds of violations.
fn run_suite(project: &TempProject, more: &str) -> CommandOutput {
    project.run(&format!("run pause-past-lease trivial setnx-no-ttl --seeds 24 -q {more}"))
}

/// Creates the on-disk store for the results of a sweep over the scenarios in `what`. `writer` identifies the
/// process that writes them.
fn begin(
    dir: &Path,
    what: &[&str],
    options: SweepOptions,
    started: &str,
    writer: &str,
) -> (Selection, Store) {
    let request = RunRequest::of(what);
    let selection = Selection::resolve(&CATALOGUE, &INDEX, &request).unwrap();
    let asked = StoredRequest::of(&request, options.seeds);
    let head = Head::of(&CATALOGUE, &selection, asked, options.partition, options.runtime, started);
    let store = Store::create(dir, head, writer, MeasurementScope::All, Box::new(StoredTextRenderer));
    (selection, store.unwrap())
}

/// The content of a stored file, without the start time of the run.
fn content(file: &Path) -> String {
    let text = fs::read_to_string(file).unwrap();
    text.split_inclusive('\n').filter(|line| !line.starts_with("  \"started\"")).collect()
}

fn assert_same_files(left: &Path, right: &Path) {
    if !left.is_dir() {
        return assert!(content(left) == content(right), "{} differs", left.display());
    }
    let entries = [left, right].into_iter().flat_map(|folder| fs::read_dir(folder).unwrap());
    for name in entries.map(|entry| entry.unwrap().file_name()).collect::<BTreeSet<_>>() {
        assert_same_files(&left.join(&name), &right.join(&name));
    }
}

#[test]
#[ignore = "needs the gate"]
fn merged_parts_equal_the_whole_sweep() {
    let project = TempProject::new();
    let whole = run_suite(&project, "--out whole --jobs 2");
    for part in 1..=3 {
        run_suite(&project, &format!("--out part-{part} --partition {part}/3 --jobs 1")).expect(0, &[]);
    }
    project.run("merge part-3 part-1 part-2 --out merged").expect(whole.code, &[]);
    assert!(project.path("whole/cases/trivial.none.0/lanes.svg").is_file(), "there are cases");
    assert_same_files(&project.path("whole"), &project.path("merged"));
}

#[test]
#[ignore = "needs the gate"]
fn rows_counted_from_the_store_are_the_rows_of_the_sweep() {
    let project = TempProject::new();
    // In `doubled-and-late`, one run violates the same property at the resource and at the provider.
    let what = ["pause-past-lease", "trivial", "setnx-no-ttl", "store-restart", "doubled-and-late"];
    let options = SweepOptions { seeds: Some(Seeds::first(12)), ..SweepOptions::default() };
    let dir = project.path("stored");
    let (selection, store) = begin(&dir, &what, options, "2026-11-20T00:00:00Z", "me");
    let head = StoredSweep::open(&dir).unwrap().head;
    let mut rows = Vec::new();
    let summary =
        sweep_and_store(&CATALOGUE, &selection, options, &StopFlag::new(), Some(&store), &mut |event| {
            if let RunEvent::Row(row) = event {
                rows.push(StoredRow::of(row, &head, &StoredTextRenderer));
            }
        });
    store.finish(&summary, &[]).unwrap();
    let stored = StoredSweep::open(&dir).unwrap();
    let whole = stored.count_runs().unwrap();
    assert!(rows.len() > 8 && rows.iter().any(|row| row.properties.iter().any(|one| one.broken > 0)));
    assert_eq!(whole.rows, rows);
    let first = stored.runs().ok().and_then(|mut runs| runs.next()?.ok()).expect("there are runs");
    assert!(first.measures.is_some_and(|measures| !measures.grants.is_empty()), "measures were asked for");
}

/// If a lock crashes its process, the stored results include that finding.
#[test]
fn a_run_that_crashes_the_process_is_stored() {
    let project = crate::locks::crashing_locks::project_with(&["overflows", "nothing"]);
    project.run("run planted.toml -q --out stored").expect(1, &[]);
    let stored = StoredSweep::open(&project.path("stored")).unwrap();
    let whole = stored.count_runs().unwrap();
    assert!(stored.head.finished.is_some() && whole.missing.is_empty(), "{:?}", whole.missing);
    let row = &whole.rows[0];
    let lost = row.lost.expect("one acquire in four overflows the stack");
    assert_eq!(row.runs, lost, "all earlier seeds were run");
    assert_eq!(row.property("well-behaved").and_then(|property| property.first), Some(lost));
    assert_eq!(whole.rows[1].runs, 40);
}

#[test]
#[ignore = "needs the gate"]
fn the_store_is_the_same_on_any_number_of_threads() {
    let project = TempProject::new();
    for jobs in ["1", "5"] {
        run_suite(&project, &format!("--out {jobs} --jobs {jobs}"));
    }
    assert_same_files(&project.path("1"), &project.path("5"));
}

#[test]
fn mismatched_parts_are_refused() {
    let project = TempProject::new();
    for out in ["one --partition 1/2", "two --partition 2/2", "fewer --partition 2/2 --lock none", "whole"] {
        project.run(&format!("run trivial --seeds 6 -q --out {out}")).expect(0, &[]);
    }
    let refused = |parts: &str, sentence: &str| {
        project.run(&format!("merge {parts} --out merged")).expect(254, &[sentence]);
        assert!(StoredSweep::open(&project.path("merged")).is_err(), "no merged run was written");
    };
    refused("one", "part 2/2 is missing");
    refused("one two two", "are both part 2/2");
    refused("one fewer", "were asked for different things");
    refused("one whole", "is a whole run, not a part of one");
    refused("one nothing", "is not a stored run");
    let text = project.read("two/run.json");
    let digest = text.find("\"digest\": \"").expect("the head has a digest") + "\"digest\": \"".len();
    project.write("two/run.json", format!("{}0000{}", &text[..digest], &text[digest + 4..]));
    refused("one two", "ran different texts of the scenario `trivial`");
}

/// If parts of a distributed sweep are missing, `merge` prints the commands that run only those parts.
#[test]
fn missing_parts_are_named_with_the_commands_that_run_them() {
    let project = TempProject::new();
    let run = |more: &str| project.run(&format!("run trivial --seeds 12 -q {more}"));
    let merge = || project.run("merge parts --out merged");
    run("--out whole");
    run("--partition 1/3 --out parts/a");
    run("--partition 2/3 --out parts/b");
    // Make the second part look as if its worker had been killed.
    let head = project.read("parts/b/run.json");
    let (begun, _) = head.split_once("\"finished\"").expect("the part was finished");
    project.write("parts/b/run.json", format!("{begun}\"finished\": null\n}}\n"));
    OutputFolder::at(&project.path("parts/b")).write("writing", b"1-1").unwrap();

    let text = merge().expect(254, &["2 parts are missing or not finished: 2/3, 3/3"]);
    let commands = text.lines().filter_map(|line| line.strip_prefix("    ")?.split_once(" run "));
    let commands: Vec<&str> = commands.map(|(_program, arguments)| arguments).collect();
    assert_eq!(commands.len(), 2, "{text}");
    for arguments in commands {
        project.run(&format!("run {arguments}")).expect(0, &[]);
    }
    merge().expect(0, &[]);
    assert_same_files(&project.path("whole"), &project.path("merged"));

    fs::remove_dir_all(project.path("merged")).unwrap();
    let runs = project.read("parts/a/runs.jsonl");
    project.write("parts/a/runs.jsonl", &runs[..runs.len() - 9]);
    merge().expect(254, &["`parts/a` is damaged"]);
    assert!(!project.path("merged").exists(), "no partial result is left");
}

/// A worker that was presumed dead and replaced cannot write to its successor's results.
#[test]
fn a_replaced_worker_writes_nothing_more() {
    let project = TempProject::new();
    let seeds = Some(Seeds::first(6));
    let partition = Some("1/2".parse().unwrap());
    let options = SweepOptions { seeds, partition, ..SweepOptions::default() };
    let dir = project.path("part");
    let work = |(selection, store): &(Selection, Store)| {
        let stop = StopFlag::new();
        let summary = sweep_and_store(&CATALOGUE, selection, options, &stop, Some(store), &mut |_| {});
        store.finish(&summary, &[])
    };
    let lost = begin(&dir, &["trivial"], options, "2026-11-20T00:00:00Z", "lost");
    let successor = begin(&dir, &["trivial"], options, "2026-11-20T01:00:00Z", "successor");
    let refused = work(&lost).expect_err("the worker was replaced").to_string();
    assert!(refused.contains("another process has begun this run again"), "{refused}");
    assert_eq!(StoredSweep::open(&dir).unwrap().head.finished, None);
    work(&successor).unwrap();
    let whole = StoredSweep::open(&dir).and_then(|stored| stored.count_runs());
    assert!(whole.unwrap().missing.is_empty());
}

#[test]
fn another_format_is_refused_in_a_line() {
    let project = TempProject::new();
    project.write("run.json", r#"{"format":77,"what":"ever"}"#);
    let refused = StoredSweep::open(project.folder.path()).expect_err("format 77 is unknown").to_string();
    let first = refused.lines().next().unwrap_or_default();
    assert!(first.contains("run.json` has format 77, which is newer than this fencepost"), "{refused}");
}

/// A sweep killed at any moment leaves readable results, in which stored and missing runs add up to the
/// requested number.
#[cfg(unix)]
#[test]
#[ignore = "needs the gate"]
fn a_killed_sweep_leaves_readable_results() {
    use std::os::unix::process::CommandExt;
    let project = TempProject::new();
    let mut unfinished = 0;
    for moment in 0..seeds(12, 20) {
        let out = project.path(&format!("run-{moment}"));
        let mut command = project.command("run pause-past-lease trivial --seeds 400 -q --out");
        let command = command.arg(&out).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        // A killed supervisor cannot remove its progress file.
        let mut child = command.env("TMPDIR", project.path("")).spawn().expect("the binary runs");
        let begun = (0..60_000).any(|_| {
            sleep_millis(1);
            out.join("run.json").is_file()
        });
        assert!(begun, "the sweep begins within a minute");
        sleep_millis(moment * moment * 5);
        let kill = format!("kill -9 -{}", child.id());
        Command::new("/bin/sh").args(["-c", &kill]).status().unwrap();
        child.wait().unwrap();
        let stored = StoredSweep::open(&out).unwrap();
        let whole = stored.count_runs().unwrap();
        let missing: u64 = whole.missing.iter().map(|row| row.seeds).sum();
        assert_eq!(whole.runs + missing, 6 * 400, "moment {moment}");
        if stored.head.finished.is_none() {
            unfinished += 1;
            assert!(fencepost_report::stored::in_short(&stored, &whole).contains("not finished"));
        }
        stored.cases().unwrap();
    }
    assert!(unfinished > 5, "{unfinished} runs were killed before they were done");
}

#[test]
fn an_unwritable_folder_is_reported_before_the_sweep() {
    let project = TempProject::new();
    project.write("file", "");
    for out in ["file", "file/inside"] {
        let text = run_suite(&project, &format!("--out {out}")).expect(254, &[]);
        assert!(text.contains(out) && !text.contains("Summary"), "{text}");
    }
    project.write("full/of", "something");
    run_suite(&project, "--out full").expect(254, &["is not empty"]);
}

/// A full disk, simulated by a file size limit, fails the run, and the results are not marked as complete.
#[cfg(unix)]
#[test]
fn a_full_disk_ends_the_sweep_and_leaves_it_unfinished() {
    let project = TempProject::new();
    let script =
        format!("trap '' XFSZ; ulimit -f 200; exec '{BINARY}' run trivial --seeds 2000 -q --out full");
    CommandOutput::of(command_in(&project.folder, "/bin/sh", "-c").arg(script))
        .expect(254, &["full/runs.jsonl` cannot be written"]);
    let stored = StoredSweep::open(&project.path("full")).unwrap();
    assert_eq!(stored.head.finished, None);
    let whole = stored.count_runs().unwrap();
    assert!(whole.runs > 0 && !whole.missing.is_empty());
}

#[test]
#[ignore = "needs the gate"]
fn a_case_folder_replays_on_its_own() {
    let (project, elsewhere) = (TempProject::new(), TempProject::new());
    run_suite(&project, "--out stored");
    let stored = StoredSweep::open(&project.path("stored")).unwrap();
    let cases = stored.cases().unwrap();
    assert!(cases.len() > 3, "{}", cases.len());
    for (path, head) in sample(3, cases) {
        let moved = elsewhere.path("sent");
        fs::rename(path, &moved).unwrap();
        let CommandOutput { code, stdout: text, stderr } = elsewhere.run("replay sent --format json");
        assert!((0..3).contains(&code), "{stderr}");
        let first = text.lines().next().unwrap_or_default();
        assert!(first.contains(&format!("\"digest\":\"{:016x}\"", head.digest)), "{first}");
        assert!(!stderr.contains("note:"), "{stderr}");
        fs::remove_dir_all(moved).unwrap();
    }
}

#[test]
fn a_project_stores_its_runs_and_prunes_old_ones() {
    let project = TempProject::new();
    let reports = project.path("reports");
    let run = |more: &str| project.run(&format!("run trivial --seeds 2 -q {more}")).expect(0, &[]);
    assert!(!run("").contains("Stored"), "nothing is stored without a `reports` folder");
    fs::create_dir(&reports).unwrap();
    assert!(!run("--no-store").contains("Stored"));
    for _ in 0..3 {
        assert!(run("").contains("Stored   reports/20"));
    }
    let listed = project.run("list runs").stdout;
    assert_eq!(listed.matches(" · as expected").count(), 3, "{listed}");
    let newest = fs::read_link(reports.join("latest")).unwrap();
    assert!(listed.lines().last().unwrap_or_default().contains(newest.to_str().unwrap()), "{listed}");
    let stored = || pruning(&reports, 99).unwrap().stays.len();
    let first = pruning(&reports, 2).unwrap().goes[0].clone();
    fs::write(first.join("keep"), "").unwrap();
    project.write("reports/gallery/run.json", "{}");
    project.write("reports/README.md", "mine");
    project.run("prune --keep 1 --dry-run");
    assert_eq!(stored(), 3, "a dry run takes nothing away");
    project.run("prune --keep 1").expect(0, &[]);
    assert_eq!(stored(), 2, "the newest, and the marked one");
    assert!(
        first.is_dir() && reports.join("gallery/run.json").is_file() && reports.join("README.md").is_file()
    );
    assert!(reports.join("latest/run.json").is_file());
}

/// Rivals that wait for a long lease make many steps, whose history would fill the memory.
#[test]
fn only_a_short_run_is_stored_with_its_history() {
    for (lease, has_history) in [(2, true), (1_200, false)] {
        let (project, pause) = (TempProject::new(), lease * 2);
        let scenario = format!(
            "title = 't'\nseeds = 1\nlength = '{pause}s'\nlock = 'redis'\nsettings.ttl = '{lease}s'\n\
             workload = {{ hold = '{pause}s', patience = '{pause}s', obeys-deadline = false }}\n\
             fault = [{{ at = '1s', pause = {{ who = 'holder', hold = '{pause}s' }} }}]"
        );
        project.write("s.toml", scenario);
        project.run("run s.toml --out run --html page.html").expect(1, &["exclusive-belief"]);
        assert!(project.path("run/cases/s.redis.0/plan.json").exists());
        assert_eq!(project.path("run/cases/s.redis.0/history.jsonl").exists(), has_history);
        assert!(project.read("page.html").contains("fencepost replay s.toml/redis@0"));
    }
}
