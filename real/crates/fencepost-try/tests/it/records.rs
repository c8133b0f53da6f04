//! Judges the records of whole searches again, without a program or a server, as they are and in disguise.
//!
//! `fencepost try --verbose --log NAME.json` and `gzip -n` make a record. `records/expected.txt` has the names of its
//! damage. `b_` is a broken handler and `c_` a correct one, both model-labelled; `w_` tests a protocol, `r_` a
//! public report, `p_` a package, and `j_` a worker of `tests/programs/try_program/workers.rs`.

use fencepost_findings::facts;
use fencepost_findings::facts::{Deed, Found, Remark, Searched};
use fencepost_try::saved::SavedRuns;
use fencepost_try::schedule::Schedule;
use fencepost_try::search::patterns::drop_equivalent;
use fencepost_try::search::references::References;
use fencepost_wire::shape;
use serde_json::{Value, json};
use std::collections::BTreeSet;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/records");

/// Reads the records whose expected damage is wanted, each with its name and that damage. The gate takes every `step`th
/// of them, and `cargo xtask test --long` all.
pub fn records(step: usize, is_wanted: fn(&str) -> bool) -> impl Iterator<Item = (String, Value, String)> {
    let step = if std::env::var_os("FENCEPOST_LONG").is_some() { 1 } else { step };
    let expected = std::fs::read_to_string(format!("{FOLDER}/expected.txt")).unwrap();
    assert_eq!(expected.lines().count() + 1, std::fs::read_dir(FOLDER).unwrap().count());
    let lines = expected.lines().map(|line| line.split_once(' ').unwrap());
    let wanted = lines.filter(|it| is_wanted(it.1)).step_by(step);
    let wanted = Vec::from_iter(wanted.map(|(name, damage)| (name.to_owned(), damage.to_owned())));
    wanted.into_iter().map(|(name, damage)| (name.clone(), read(&name), damage))
}

pub fn read(name: &str) -> Value {
    let file = std::fs::File::open(format!("{FOLDER}/{name}.json.gz")).unwrap();
    // `parse` is compiled in serde_json, with optimisation. `serde_json::from_str` would be compiled here, without.
    std::io::read_to_string(flate2::read::GzDecoder::new(file)).unwrap().parse().unwrap()
}

fn judge(log: &Value) -> Searched {
    SavedRuns::from_json(&log.to_string()).unwrap().judge().unwrap()
}

pub fn damage(log: &Value) -> String {
    let names = judge(log).found.into_iter().filter(|it| it.fails).flat_map(|it| it.names);
    let names = Vec::from_iter(names.collect::<BTreeSet<_>>());
    if names.is_empty() { "ok".to_owned() } else { names.join(", ") }
}

pub fn visit(value: &mut Value, change: &mut impl FnMut(&mut Value)) {
    match value {
        Value::Array(all) => all.iter_mut().for_each(|it| visit(it, change)),
        Value::Object(all) => all.values_mut().for_each(|it| visit(it, change)),
        _ => {}
    }
    change(value);
}

/// Asserts that each broken record that this disguise accepts stays broken.
fn stays_broken(mut disguise: impl FnMut(&mut Value, &str) -> bool) {
    let broken = records(3, |it| it != "ok");
    let disguised: Vec<_> = broken
        .filter_map(|(name, mut log, expected)| disguise(&mut log, &expected).then(|| (name, damage(&log))))
        .collect();
    assert!(disguised.len() >= 20, "{disguised:?}");
    assert_eq!(Vec::from_iter(disguised.iter().filter(|it| it.1 == "ok").map(|it| &it.0)), [""; 0]);
}

#[test]
fn each_record_keeps_its_verdict() {
    let wrong = records(1, |_| true).filter_map(|(name, log, expected)| {
        Some(damage(&log)).filter(|found| *found != expected).map(|found| format!("{name} {found}\n"))
    });
    let wrong: String = wrong.collect();
    assert!(wrong.is_empty(), "these verdicts are not the expected ones:\n{wrong}");
}

#[test]
fn an_expiry_hides_no_damage() {
    stays_broken(|log, expected| {
        let is_worker = log.get("worker_runs").is_some();
        visit(log, &mut |it| {
            if let Some(changes) = it.get_mut("changes").and_then(Value::as_array_mut).filter(|_| is_worker) {
                // A run of workers outlasts the keys.
                changes.retain(|change| change["is_key"] == false);
            } else if it["is_key"] == true {
                it["expires"] = true.into();
            } else if it["text"].is_string() && it.get("expires") == Some(&Value::Null) {
                it["expires"] = 86_400_000_000_000_u64.into();
            }
        });
        // An expiry is the cure for these. The last is a claim by `SETNX`, which would become a lease.
        !["no-expiry", "stuck-lock", "half-done:transcode"].iter().any(|it| expected.contains(it))
    });
}

#[test]
fn a_wrong_number_that_is_planted_in_a_correct_record_is_found() {
    let (mut planted, mut missed) = (0, Vec::new());
    for (name, mut log, _) in records(2, |it| it == "ok").filter(|it| it.1.get("runs").is_some()) {
        log["runs"].as_array_mut().unwrap().retain(|it| it["schedule"] == "Together");
        let Searched { masked, roles, .. } = judge(&log);
        for (index, change) in log["runs"][0]["changes"].as_array().unwrap().iter().enumerate() {
            let object = shape(change["object"].as_str().unwrap());
            // The report names what is masked or taken for a lock.
            let is_compared = |column: &String| {
                !change["generated"].as_array().unwrap().contains(&json!(column))
                    && !masked.iter().any(|it| it.0.name == object && (it.1 == *column || it.1.is_empty()))
                    && !roles.iter().any(|it| it.name == object || it.name == format!("{object}.{column}"))
            };
            let row = change["added"][0].as_object().into_iter().flatten();
            let is_number = |value: &Value| value.to_string().trim_matches('"').parse::<i16>().is_ok();
            for (column, _) in row.filter(|(column, value)| is_number(value) && is_compared(column)).take(2) {
                let mut wrong = log.clone();
                wrong["runs"][0]["changes"][index]["added"][0][column] = "100000000".into();
                // A row that only a refused request writes has no reference, and gets a note.
                let is_told = |it: &Found| it.fails || it.names.contains(&format!("side-write:{object}"));
                planted += 1;
                missed.extend(
                    (!judge(&wrong).found.iter().any(is_told)).then(|| format!("{name}: {object}.{column}")),
                );
            }
        }
    }
    assert!(planted >= 20, "{planted}");
    assert_eq!(missed, [""; 0], "of {planted}");
}

#[test]
fn the_holds_that_are_left_out_as_equivalent_show_nothing_new() {
    let mut dropped = 0;
    for (name, mut log, _) in records(2, |it| it != "ok").filter(|it| it.1.get("runs").is_some()) {
        let saved = SavedRuns::from_json(&log.to_string()).unwrap();
        let references =
            References::new(serde_json::from_value(log["hints"].clone()).unwrap(), saved.without_overlap);
        let mut kept = Vec::from_iter(saved.runs.iter().map(|run| run.schedule.clone()));
        let mut keep = |is_kept: &dyn Fn(&Schedule) -> bool| {
            let runs = Vec::from_iter(
                saved.runs.iter().filter(|run| run.schedule.fault().is_none() && is_kept(&run.schedule)),
            );
            log["runs"] = json!(runs);
            (runs.len(), damage(&log))
        };
        drop_equivalent(&mut kept, &references.baseline(), true);
        if kept.len() < saved.runs.len() {
            // Starting together would find much by chance.
            let [all, left] =
                [keep(&|it| it.overlap().is_some()), keep(&|it| it.overlap().is_some() && kept.contains(it))];
            assert_eq!(all.1, left.1, "{name}");
            dropped += all.0 - left.0;
        }
    }
    assert!(dropped >= 20, "{dropped}");
}

#[test]
fn a_story_shows_the_damaged_key_of_a_read_and_the_write_that_was_refused() {
    let story = judge(&read("p_ratelimiter-6-broken")).found.remove(0).story;
    let marked = |remark| &story.iter().find(|line| line.remark == Some(remark)).expect("it is marked").deed;
    assert!(
        matches!(marked(Remark::StaleRead), Deed::Reads { name, .. } if name == "limit:ann:count"),
        "{story:?}"
    );
    assert!(matches!(marked(Remark::Overtakes), Deed::Writes { .. }), "{story:?}");
    assert!(
        story.iter().any(|line| matches!(line.deed, Deed::Statement(_, facts::Result::Unmatched))),
        "{story:?}"
    );
}
