//! Adds harmless things to the saved records, chosen by `FENCEPOST_SEED`. No verdict may change.

use crate::records::{damage, records, visit};
use fencepost_try::saved::SavedRuns;
use fencepost_try::search::references::References;
use rand::seq::IndexedRandom;
use rand::{SeedableRng, rngs::StdRng};
use serde_json::{Value, json};
use std::collections::BTreeSet;

fn random() -> StdRng {
    StdRng::seed_from_u64(std::env::var("FENCEPOST_SEED").map_or(7, |seed| seed.parse().unwrap()))
}

#[test]
fn other_names_change_no_verdict() {
    let (mut random, mut changed) = (random(), Vec::new());
    for (name, mut log, expected) in records(5, |_| true) {
        let word = ["lock", "cache", "tmp", "log", "queue", "session", "pg"].choose(&mut random).unwrap();
        let mut names = BTreeSet::new();
        visit(&mut log, &mut |it| {
            names.extend(it.get("added").and(it["object"].as_str()).map(str::to_owned))
        });
        visit(&mut log, &mut |it| {
            let keys = it.get("keys").and_then(Value::as_array).into_iter().flatten();
            names.extend(keys.filter_map(|key| key["name"].as_str()).map(str::to_owned));
        });
        visit(&mut log, &mut |it| {
            if let Some(name) = it.as_str().filter(|name| names.contains(*name)) {
                *it = format!("{word}_{name}").into();
            }
        });
        if let Some(Value::Object(roles)) = log.pointer_mut("/hints/roles") {
            *roles = roles.iter().map(|(name, role)| (format!("{word}_{name}"), role.clone())).collect();
        }
        let found = damage(&log);
        changed
            .extend(((found == "ok") != (expected == "ok")).then(|| format!("{name} with {word}: {found}")));
    }
    assert_eq!(changed, [""; 0]);
}

#[derive(Clone, Copy, Debug)]
enum Extra {
    Counter,
    AuditRow,
}

impl Extra {
    /// The step of an attempt, after `earlier` others have taken theirs.
    fn step(self, earlier: usize, event: &Value) -> Value {
        let [before, after] = [earlier, earlier + 1].map(|it| json!({"text": it.to_string()}));
        let (text, keys, facts) = match self {
            Extra::Counter => (
                "INCR extra",
                json!([{"name": "extra", "before": before, "after": after, "is_written": true, "condition": "None"}]),
                json!([]),
            ),
            Extra::AuditRow => (
                "insert into extra values (?)",
                json!([]),
                json!([{"Wrote": {"object": "extra", "rows": 1}}, "Committed"]),
            ),
        };
        json!({"at": event["at"], "attempt": event["attempt"], "what": {"Step": {
            "statement": {"name": text, "text": text, "kind": "Write", "objects": ["extra"], "verb": "Add"},
            "count": 1, "sent": event["at"], "connection": 999, "server": 9, "can_hold_commit": false,
            "facts": facts, "keys": keys,
        }}})
    }

    /// Lets each attempt of a run write just before it answers, unless it has broken down.
    fn add_to(self, run: &mut Value) {
        let (mut events, mut rows) = (Vec::new(), Vec::new());
        for event in run["events"].as_array().unwrap() {
            let answer = event["attempt"].as_u64().map(|it| &run["attempts"][it as usize]["answer"][1]);
            let ends =
                |it: &&Value| it["Http"]["status"].as_u64().is_some_and(|it| it < 500) || it["Exit"] == 0;
            if answer.filter(ends).is_some() && event["what"] == "Answered" {
                events.push(self.step(rows.len(), event));
                rows.push(json!({"what": "request"}));
            }
            events.push(event.clone());
        }
        run["events"] = events.into();
        let (is_key, added, removed) = match self {
            _ if rows.is_empty() => return,
            Extra::Counter => (true, json!([{"value": rows.len().to_string()}]), json!([{"value": "0"}])),
            Extra::AuditRow => (false, rows.into(), json!([])),
        };
        run["changes"].as_array_mut().unwrap().push(json!({
            "object": "extra", "server": 9, "database": "0", "is_key": is_key, "expires": false,
            "added": added, "removed": removed, "generated": [],
        }));
    }
}

/// For each run, whether it has damage. `None` if it has a fault, and the record lacks a reference that could explain it:
/// with a further write, a fault can cut the work at a place that was never run.
fn verdicts(log: &Value) -> Vec<Option<bool>> {
    let saved = SavedRuns::from_json(&log.to_string()).unwrap();
    let references =
        References::new(serde_json::from_value(log["hints"].clone()).unwrap(), saved.without_overlap);
    let judged = saved.runs.iter().map(|run| {
        let (verdict, missing) = references.judge(run);
        let is_open = verdict.has_damage() && !missing.is_empty() && run.schedule.fault().is_some();
        (!is_open).then_some(verdict.has_damage())
    });
    judged.collect()
}

#[test]
fn a_counter_or_an_audit_row_changes_no_verdict() {
    let (mut random, mut changed, mut all) = (random(), Vec::new(), Vec::new());
    for (name, mut log, expected) in records(3, |_| true).filter(|it| it.1.get("runs").is_some()) {
        let extra = *[Extra::Counter, Extra::AuditRow].choose(&mut random).unwrap();
        for list in ["without_overlap", "runs"] {
            log[list].as_array_mut().unwrap().iter_mut().for_each(|run| extra.add_to(run));
        }
        if expected == "ok" {
            let found = verdicts(&log);
            let first = found.iter().position(|it| *it == Some(true));
            changed.extend(first.map(|run| format!("{name} with {extra:?}: damage in run {run}")));
            all.extend(found);
        } else if damage(&log) == "ok" {
            changed.push(format!("{name} with {extra:?}: ok"));
        }
    }
    assert_eq!(changed, [""; 0]);
    let open = all.iter().filter(|it| it.is_none()).count();
    println!("{open} of {} runs of correct programs lack a reference", all.len());
    assert!(all.len() > 500 && open * 4 < all.len());
}
