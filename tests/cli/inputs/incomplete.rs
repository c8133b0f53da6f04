//! Tests that no output passes off a part of a run as the whole.

use crate::support::TempProject;
use fencepost::{RunEvent, RunRequest, ScenarioIndex, Selection, StopFlag, SweepOptions, sweep};
use fencepost_report::{StoredTextRenderer, ci, json};
use fencepost_sweep::store::{Head, StoredRequest, StoredRow};

/// Both variants break in every run, as expected.
const SCENARIO: &str = "title = 't'\nlength = '1s'\nseeds = 4\nvariant.a.lock = 'none'\nvariant.b.lock = 'none'\n\
                        [expect.may-break]\na = ['exclusive-belief', 'exclusive-effect', 'no-lost-update']\n\
                        b = ['exclusive-belief', 'exclusive-effect', 'no-lost-update']\n";

/// A project with the stored runs `whole` and `killed`. The second has only the first run of `a`.
fn project() -> TempProject {
    let project = TempProject::new();
    project.write("s.toml", SCENARIO);
    project.run("run s.toml --out whole").expect(0, &[" in 4 of 4"]);
    let mut head: serde_json::Value = serde_json::from_str(&project.read("whole/run.json")).unwrap();
    head["finished"].take();
    project.write("killed/run.json", head.to_string());
    project.write(
        "killed/runs.jsonl",
        project.read("whole/runs.jsonl").split_inclusive('\n').take(2).collect::<String>(),
    );
    project
}

#[test]
fn reports_on_a_killed_run_say_what_is_missing() {
    let project = project();
    project.run("report whole --summary").expect(0, &["Everything is as the scenarios expect"]);
    for form in ["--summary", "--decision"] {
        let text = project.run(&format!("report killed {form}")).expect(0, &["7 of 8 runs are missing"]);
        assert!(!text.contains("Everything"), "{text}");
    }
    project.run("report whole --against killed --out -").expect(0, &["That run is incomplete: 7 of 8"]);
    project.run("run s.toml --partition 1/2 --out part").expect(0, &[]);
    project.run("report part --summary").expect(0, &["it is only part 1/2"]);
}

#[test]
fn runs_that_were_not_made_are_not_compared() {
    let project = project();
    project.run("run s.toml --against killed").expect(254, &["not a whole run", "7 of 8 runs are missing"]);
    project.run("run s.toml --grid --against whole").expect(254, &["`whole` has no margins", "`--grid`"]);
    project.run("run s.toml --against whole").expect(0, &["Against whole"]);
    project
        .run("report whole --against killed --summary")
        .expect(0, &["0 for the worse", "baseline is incomplete"]);
    let page = project.run("report killed --against whole --out -").expect(0, &["Runs are missing"]);
    assert!(!page.contains("passed now"), "{page}");
}

#[test]
fn reports_on_a_stopped_run_say_what_is_missing() {
    let catalogue = fencepost::catalogue().with_scenario("mine/s.toml", SCENARIO);
    let request = RunRequest::of(&["mine"]);
    let selection = Selection::resolve(&catalogue, &ScenarioIndex::built_in(&catalogue), &request).unwrap();
    let (options, stop) = (SweepOptions::default(), StopFlag::new());
    let head = Head::of(&catalogue, &selection, StoredRequest::of(&request, None), None, options.runtime, "");
    stop.raise();
    let (mut rows, mut lines) = (Vec::new(), String::new());
    let summary = sweep(&catalogue, &selection, options, &stop, &mut |event| {
        lines.extend(json::line(event));
        if let RunEvent::Row(row) = event {
            rows.push(StoredRow::of(row, &head, &StoredTextRenderer));
        }
    });
    assert_eq!(lines.matches("\"missing\":4").count(), 2, "{lines}");
    let verdict = ci::RunVerdict::of(&rows, &[], &summary, None);
    let junit = verdict.junit();
    assert!(junit.contains("errors=\"2\"") && junit.contains("4 of 4 runs are missing"), "{junit}");
    assert!(verdict.job_summary("", "").contains("8 of 8 runs are missing"));
}
