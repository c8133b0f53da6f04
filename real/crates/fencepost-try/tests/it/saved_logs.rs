//! Logs of earlier releases open, and keep their verdicts. Those in `logs` have version 1, and are named after their cases
//! in `examples/services`.

use fencepost_findings::TryReport;
use fencepost_findings::facts::Setting;
use fencepost_try::record::{RunRecord, Watch};
use fencepost_try::saved::SavedRuns;
use fencepost_try::schedule::{Schedule, Watched};
use serde_json::json;
use std::path::Path;

fn text(name: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/it/logs/{name}.json")))
        .unwrap()
}

fn report(saved: &SavedRuns) -> TryReport {
    saved.judge().unwrap().report(&Setting::default())
}

fn damage(saved: &SavedRuns) -> Vec<String> {
    report(saved).findings.into_iter().filter(|found| found.is_harm).flat_map(|found| found.names).collect()
}

fn saved(name: &str) -> SavedRuns {
    SavedRuns::from_json(&text(name)).unwrap()
}

#[test]
fn each_cause_is_told_from_the_others() {
    for (name, expected) in [
        ("go-unlock-before-commit", "release-before-commit:stock"),
        ("go-lock-per-process", "wrong-key:parcels"),
        ("go-exists-then-set", "lock-not-atomic:parcels"),
        ("go-setnx-unchecked", "result-ignored:parcels"),
        ("go-setnx-then-expire", "stuck-lock:lock:parcels"),
        ("go-redsync-get-set", "lease-ran-out:parcels"),
        ("go-unfenced-lock-table", "lease-ran-out:shelves"),
        ("express-mail-then-mark", "not-idempotent:mail"),
        ("express-opposite-gifts", "deadlock:failure"),
    ] {
        assert_eq!(damage(&saved(name)), [expected], "{name}");
    }
}

#[test]
fn the_same_pause_does_no_damage_to_the_correct_twin() {
    for name in ["go-redsync-incr", "go-fenced-lock-table"] {
        let saved = saved(name);
        assert!(saved.runs[0].schedule.to_string().contains(":pause:"), "{name}");
        assert_eq!(damage(&saved), [""; 0], "{name}");
    }
}

#[test]
fn a_story_is_short_and_marks_the_cause() {
    let report = report(&saved("go-unlock-before-commit"));
    let story = &report.findings[0].story;
    let marked =
        story.iter().find(|step| step.wrong.as_deref() == Some("before its write is committed")).unwrap();
    assert!(marked.text.contains("back") && story.len() <= 20, "{story:?}");
}

#[test]
fn a_log_of_a_newer_version_is_refused() {
    let newer = text("go-redsync-incr").replacen(r#""version":1"#, r#""version":4"#, 1);
    assert!(SavedRuns::from_json(&newer).unwrap_err().contains("newer fencepost"));
}

/// An earlier release wrote the records of workers, with a driver and a judge of their own.
#[test]
fn a_log_of_workers_opens_whole() {
    let mut log = crate::records::read("j_queue");
    let saved = SavedRuns::from_json(&log.to_string()).unwrap();
    let old_runs = [&log["surveys"], &log["worker_runs"]].map(|it| it.as_array().unwrap().clone()).concat();
    assert_eq!(saved.without_overlap.len() + saved.runs.len(), old_runs.len());
    for (run, old) in saved.without_overlap.iter().chain(&saved.runs).zip(&old_runs) {
        let Watch { struck, resumed, first_leap, end, waiting, listens } = &run.watch;
        let Schedule::Watched(Watched { trial, pace, .. }) = &run.schedule else {
            panic!("{:?}", run.schedule)
        };
        let mut record = json!(RunRecord { schedule: Schedule::Together, ..run.clone() });
        record["schedule"] = old["record"]["schedule"].clone();
        let read = json!({
            "trial": trial, "pace": pace, "record": record, "fault": struck.map(|it| it.index), "resumed": resumed,
            "first_leap": first_leap, "end": end, "wall_at_start": run.wall, "waiting": waiting, "listens": listens,
        });
        assert!(read == *old, "{}", run.schedule);
    }

    // Version 1 does not say what the job is.
    log.as_object_mut().unwrap().retain(|field, _| field != "surveys" && field != "hints");
    log["version"] = 1.into();
    let first = SavedRuns::from_json(&log.to_string()).unwrap();
    assert_eq!((first.without_overlap.len(), &first.runs), (1, &saved.runs));
    assert!(first.judge().is_none());
}
