//! The JSON schema accepts valid files and finds the errors that editors can find.

#[path = "../../../crates/fencepost-scenario/tests/it/vocabulary.rs"]
mod vocabulary;

use fencepost_jobfile::parse_job;
use fencepost_scenario::keys::{FAULT, KeyType, fault_kinds};
use fencepost_scenario::schema;
use jsonschema::Validator;
use serde_json::Value;
use vocabulary::vocabulary;
use walkdir::WalkDir;

/// The checked-in JSON schema, to which the first line of every scenario file points editors.
const SHIPPED: &str = include_str!("../../../scenarios/scenario.schema.json");
const WHOLE_SCENARIO: &str = include_str!("../../../crates/fencepost-scenario/tests/it/every_key.toml");
const WHOLE_JOB: &str = include_str!("../../../crates/fencepost-jobfile/tests/it/every_section.toml");

fn validator(schema: &Value) -> Validator {
    jsonschema::draft7::new(schema).unwrap_or_else(|error| panic!("no draft-07 schema: {error}"))
}

fn shipped_validator() -> Validator {
    validator(&serde_json::from_str(SHIPPED).expect("the schema is JSON"))
}

fn of_vocabulary() -> Validator {
    validator(&schema(&vocabulary()))
}

/// The errors that the schema finds in a scenario; empty if there are none.
fn error_text(validator: &Validator, text: &str) -> String {
    let value: Value = toml::from_str(text).expect("a TOML file");
    validator.iter_errors(&value).map(|error| format!("{}: {error}\n", error.instance_path())).collect()
}

#[test]
fn every_shipped_scenario_fits() {
    let validator = shipped_validator();
    let entries = WalkDir::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../scenarios")).into_iter();
    let paths = entries.map(|entry| entry.unwrap().into_path());
    let files = paths.filter(|path| path.extension().is_some_and(|end| end == "toml"));
    // A file of designs is a job file.
    let scenarios = Vec::from_iter(files.filter(|path| !path.ends_with("designs.toml")));
    assert!(!scenarios.is_empty());
    for path in scenarios {
        let text = std::fs::read_to_string(&path).unwrap();
        assert_eq!(error_text(&validator, &text), "", "{}", path.display());
    }
}

#[test]
fn a_file_with_every_key_fits() {
    assert_eq!(error_text(&of_vocabulary(), WHOLE_SCENARIO), "");
}

#[test]
fn what_is_wrong_does_not_fit() {
    let right = "title = \"t\"\nlocks = [\"redis\"]\n";
    let fault = |what: &str| format!("{right}[[fault]]\nat = \"5s\"\n{what}\n");
    assert_eq!(error_text(&of_vocabulary(), &fault("kill = { who = \"c1\" }")), "");
    assert_eq!(error_text(&of_vocabulary(), &format!("{right}drawn-as = 'pause-past-lease@17'")), "");
    for wrong in [
        "locks = [\"redis\"]\n".to_owned(),
        "title = \"t\"\nlocks = [\"redsi\"]\n".to_owned(),
        "title = \"t\"\n[variant.a]\nlock = \"redsi\"\n".to_owned(),
        "title = \"t\"\n[variant.redis]\ngate = \"tokens\"\n".to_owned(),
        "title = \"t\"\n[variant.redis]\nsettings = { tttl = \"2s\" }\n".to_owned(),
        "title = \"t\"\n[variant.redis]\nsettings = { ttl = 2 }\n".to_owned(),
        "title = \"t\"\n[variant.redis]\ndefects = [\"blind-release\"]\n".to_owned(),
        format!("{right}lenght = \"5s\"\n"),
        format!("{right}length = 60\n"),
        format!("{right}length = \"60 bananas\"\n"),
        format!("{right}length = \"-5s\"\n"),
        format!("{right}seeds = 0\n"),
        format!("{right}[clients]\ncount = \"five\"\n"),
        format!("{right}[clock]\ndrift = \"2%\"\n"),
        format!("{right}[workload]\nuse = \"bank\"\n"),
        format!("{right}[workload]\nhold = {{ min = \"1s\" }}\n"),
        format!("{right}[workload]\nask-status = \"5s\"\n"),
        format!("{right}[expect]\nalways = [\"exclusive\"]\n"),
        format!("{right}[expect]\nsometimes = [\"fired:explode\"]\n"),
        format!("{right}[expect.broken]\nredis = [\"exclusive\"]\n"),
        fault("kill = { whoo = \"c1\" }"),
        fault("pause = { who = \"c1\" }"),
        fault("explode = { who = \"c1\" }"),
        fault("cancel = { who = \"store\" }"),
        fault("loss = { who = \"c1\", rate = \"5s\", hold = \"1s\" }"),
        fault("message = { kind = \"writ\", lose = true }"),
    ] {
        assert_ne!(error_text(&of_vocabulary(), &wrong), "", "this fits:\n{wrong}");
        assert!(fencepost_scenario::parse("test", "test.toml", &wrong, &vocabulary()).is_err(), "{wrong}");
    }
}

/// The schema must accept every time format that the parser accepts.
#[test]
fn whatever_can_be_read_as_a_time_fits() {
    let validator = of_vocabulary();
    for time in [
        "0s",
        "0",
        "1ns",
        "2us",
        "2µs",
        "150ms",
        "2s",
        "1m 30s",
        "1m30s",
        " 5sec",
        "+5s",
        "1hour",
        "1day",
        "30S",
        "PT30S",
        "PT1M0.5S",
        "00:00:30",
        "5 Milliseconds",
        "1M",
        "P1M",
        "01:30",
    ] {
        let text = format!("title = \"t\"\nlocks = [\"redis\"]\n[network]\nlatency = \"{time}\"\n");
        let reads = fencepost_scenario::parse("test", "test.toml", &text, &vocabulary()).is_ok();
        assert_eq!(error_text(&validator, &text).is_empty(), reads, "{time}");
    }
}

#[test]
fn every_key_has_an_example_that_fits() {
    let validator = of_vocabulary();
    for kind in fault_kinds().iter().filter(|kind| **kind != "message") {
        let key = FAULT.key(kind).expect("a kind");
        assert!(matches!(key.takes, KeyType::Table(_)));
        let example = key.example(&vocabulary());
        let text = format!("title = \"t\"\nlocks = [\"redis\"]\n[[fault]]\nat = \"5s\"\n{example}\n");
        assert_eq!(error_text(&validator, &text), "", "{example}");
    }
}

#[test]
fn job_files_have_a_schema_of_their_own() {
    let validator = validator(&fencepost_jobfile::schema(&vocabulary()));
    assert_eq!(error_text(&validator, WHOLE_JOB), "");
    let file = |more: &str| format!("lock = \"redis\"\n{more}\n");
    let environment = |more: &str| file(&format!("[environment]\n{more}"));
    for right in [
        file(""),
        environment("pause = { from = \"gc.log\" }"),
        "lock = { preset = \"library\", expireAfter = \"5s\" }\n".to_owned(),
        "lock = { preset = \"library\", expireAfter = 5000 }\n".to_owned(),
        file("[floor]\ndrift = 20\npause = \"hold\""),
    ] {
        assert_eq!(error_text(&validator, &right), "", "{right}");
    }
    for wrong in [
        "title = \"t\"\n".to_owned(),
        "lock = \"redsi\"\n".to_owned(),
        "lock = { preset = \"libary\" }\n".to_owned(),
        "lock = { preset = \"library\", expireAftr = \"5s\" }\n".to_owned(),
        file("rom = \"5s\""),
        file("headroom = 5"),
        environment("pause = \"4s\""),
        environment("unreachable = { p50 = \"4s\" }"),
        environment("unreachable = { p98 = \"4s\", max = \"5s\" }"),
        environment("clock = { drift = \"2%\" }"),
        environment("owners = 0"),
        file("[floor]\npause = \"helds\""),
        file("[floor]\nfailover = \"5s\""),
    ] {
        assert_ne!(error_text(&validator, &wrong), "", "this fits:\n{wrong}");
        let no_logs = |name: &str| Err(format!("{name} does not exist"));
        assert!(parse_job("lock.toml", &wrong, &vocabulary(), &no_logs).is_err(), "{wrong}");
    }
}

#[test]
fn a_distribution_by_quantiles_fits() {
    let file = |distribution: &str| {
        format!("title = \"t\"\nlocks = [\"redis\"]\n[workload]\nhold = {distribution}\n")
    };
    for right in [
        "{ p50 = \"8ms\", p99 = \"210ms\", max = \"4.1s\" }",
        "{ min = \"1ms\", p9999 = \"2s\", max = \"3s\" }",
    ] {
        assert_eq!(error_text(&of_vocabulary(), &file(right)), "", "{right}");
    }
    for wrong in [
        "{ p50 = \"8ms\" }",
        "{ max = \"4s\" }",
        "{ p50 = \"8ms\", mean = \"9ms\", max = \"4s\" }",
        "{ p98 = \"8ms\", max = \"4s\" }",
    ] {
        assert_ne!(error_text(&of_vocabulary(), &file(wrong)), "", "{wrong}");
        assert!(
            fencepost_scenario::parse("test", "test.toml", &file(wrong), &vocabulary()).is_err(),
            "{wrong}"
        );
    }
}
