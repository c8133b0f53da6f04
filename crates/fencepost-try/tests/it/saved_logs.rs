//! Logs of version 1 open, and keep their verdicts. They are named after their cases in `scenarios/services`.

use fencepost_report::program::TryReport;
use fencepost_report::program::facts::Setting;
use fencepost_try::saved::{Log, SavedRuns};
use std::path::Path;

fn text(name: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/it/logs/{name}.json")))
        .unwrap()
}

fn report(saved: &SavedRuns) -> TryReport {
    Log::Runs(saved.clone()).judge().unwrap().report(&Setting::default())
}

fn damage(saved: &SavedRuns) -> Vec<String> {
    report(saved).findings.into_iter().filter(|found| found.is_harm).flat_map(|found| found.names).collect()
}

fn saved(name: &str) -> SavedRuns {
    let Ok(Log::Runs(saved)) = Log::from_json(&text(name)) else { panic!("{name}") };
    saved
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
    let newer = text("go-redsync-incr").replacen(r#""version":1"#, r#""version":3"#, 1);
    assert!(Log::from_json(&newer).unwrap_err().contains("newer fencepost"));
}
