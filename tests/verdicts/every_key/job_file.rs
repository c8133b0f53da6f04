//! The keys of job files.

use super::{assert_none, with};
use crate::support::TempProject;
use crate::support::hazards::hazard_answer;
use crate::support::job::request_of;
use fencepost_jobfile::keys::TOP;
use fencepost_scenario::keys::{KeySpec, QUANTILES, TableSpec};
use toml::Table;

/// A lock that tolerates its environment.
const SAFE: &str = "
lock = 'redis'
settings = { ttl = '2s', persistence = 'aof-always', fencing = true, retry-min = '200ms', retry-max = '200ms' }
job.write-timeout = '1m'
[environment]
pause = { max = '500ms' }
round-trip = { max = '4ms' }
holds = { max = '500ms' }
";

const JOB_KEYS: [&str; 6] = ["job", "variant", "scenario", "floor.data", "floor.two-holders", "floor.outage"];

/// The path of every key that takes no table.
fn paths(table: &TableSpec, prefix: &str) -> Vec<String> {
    let of = |key: &KeySpec| match key.table() {
        Some(inner) => paths(inner, &format!("{prefix}{}.", key.name)),
        None => vec![format!("{prefix}{}", key.name)],
    };
    table.keys.iter().flat_map(of).collect()
}

/// A value that the base files do not have.
fn value(path: &str) -> &'static str {
    match (path, path.rsplit('.').next().unwrap_or(path)) {
        ("floor.failover" | "floor.lost-reply", _) => "'hold'",
        (_, "lock") => "'redis-failover'",
        (_, "settings") => "{ ttl = '3s' }",
        (_, "gate") => "'token-seq'",
        (_, "provider") => "'none'",
        (_, "commit") => "'after-release'",
        (_, "mistake") => "'read-before-lock'",
        (_, "obeys-deadline") => "true",
        (_, "headroom") => "'3s'",
        (_, "from") => "'pauses.csv'",
        (_, "unit") => "'us'",
        (_, "column") => "'b'",
        (_, "drift") => "200",
        (_, "max" | "step" | "detect" | "promote" | "lag") => "'200ms'",
        (_, "pause" | "unreachable" | "keeps-lock" | "clock-step" | "death") => "'2s'",
        _ => panic!("`{path}` needs a sample value"),
    }
}

/// Whether `docs/ci.md` calls the key a note, or the key matters only to the table of `compare`.
fn leaves_headroom_alone(path: &str) -> bool {
    let key = path.rsplit('.').next().unwrap_or(path);
    let is_quantile = key == "min" || QUANTILES.iter().any(|(quantile, _)| quantile.name == key);
    ["title", "workload", "over", "count", "per-day", "per-year"].contains(&key) || is_quantile
}

/// The headroom and the floors with their cells, and the values that are not used as given.
fn outcome(file: &Table) -> String {
    let project = TempProject::new();
    project.write("pauses.csv", "a,b\n10,20\n30,40\n");
    let answer = hazard_answer(request_of(&project.path("lock.toml"), &file.to_string()).unwrap());
    let (row, floors) = (&answer.rows[0], &answer.guard.as_ref().unwrap().hazard_floors);
    let floors = Vec::from_iter(floors.iter().map(|it| (it.hazard, it.size, it.verdict)));
    let headroom = row
        .headroom
        .iter()
        .map(|it| (it.hazard, it.headroom, &it.changes, it.cell.as_ref().map(|cell| &cell.tolerated)));
    format!("{:?}\n{:?}\n{floors:?}", Vec::from_iter(headroom), row.headroom_doubts)
}

#[test]
#[ignore = "needs the gate"]
fn every_key_has_an_effect_or_is_named() {
    let base: &Table = &SAFE.parse().unwrap();
    let usual = outcome(base);
    let listed = with(base, "environment.pause", "{ from = 'pauses.csv', column = 'a', unit = 'ms' }");
    let (all, mut silent) = (paths(&TOP, ""), Vec::new());
    // All formats are read alike. `tests/jobs` tests the numbers of a job, its variants and the floors of its columns.
    // `tests/reports` tests the expectations for scenarios.
    let is_read = |path: &&String| *path != "format" && !JOB_KEYS.iter().any(|key| path.starts_with(key));
    for path in all.iter().filter(is_read).filter(|path| !leaves_headroom_alone(path)) {
        let (before, changed) = match path.rsplit('.').next() {
            Some("from") => (usual.clone(), listed.clone()),
            Some("unit" | "column") => (outcome(&listed), with(&listed, path, value(path))),
            _ => (usual.clone(), with(base, path, value(path))),
        };
        silent.extend((before == outcome(&changed)).then(|| path.clone()));
    }
    assert!(all.len() > 60, "only {} keys were found", all.len());
    assert_none(&silent);
}
