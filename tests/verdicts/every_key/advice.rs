//! The keys of advice files.

use super::{assert_none, with};
use crate::support::CATALOGUE;
use crate::support::headroom::{Searched, all_hazards, sampling};
use fencepost::StopFlag;
use fencepost_scenario::keys::{ADVICE, JOB_KEYS, KeySpec, QUANTILES, TableSpec};
use fencepost_scenario::parse_advice;
use toml::Table;

/// A lock that tolerates its environment.
const SAFE: &str = "
lock = 'redis'
settings = { ttl = '4s', persistence = 'aof-always', fencing = true, retry-min = '200ms', retry-max = '200ms' }
[environment]
pause = { max = '500ms' }
unreachable = { max = '500ms' }
round-trip = { max = '4ms' }
clock = { step = '100ms' }
failover = { detect = '1s' }
holds = { max = '1s' }
";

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
        (_, "settings") => "{ ttl = '2s' }",
        (_, "gate") => "'token-seq'",
        (_, "provider") => "'none'",
        (_, "commit") => "'after-release'",
        (_, "mistake") => "'read-before-lock'",
        (_, "obeys-deadline") => "true",
        (_, "headroom") => "'20d'",
        (_, "from") => "'pauses.csv'",
        (_, "unit") => "'us'",
        (_, "column") => "'b'",
        (_, "drift") => "200",
        (_, "max" | "step" | "detect" | "promote" | "lag") => "'200ms'",
        (_, "pause" | "unreachable" | "keeps-lock" | "clock-step" | "death") => "'2s'",
        _ if path.contains("round-trip") => "'1ms'",
        _ => panic!("`{path}` needs a sample value"),
    }
}

/// Whether `docs/ci.md` calls the key a note, or the key matters only to the table of `compare`.
fn leaves_headroom_alone(path: &str) -> bool {
    let key = path.rsplit('.').next().unwrap_or(path);
    let is_quantile = key == "min" || QUANTILES.iter().any(|(quantile, _)| quantile.name == key);
    ["title", "workload", "over", "count", "per-day", "per-year"].contains(&key)
        || is_quantile && !path.contains("round-trip")
}

/// The tolerances and floors, and the keys that are not used as given. With `with_run`, the text includes the
/// scenario that was searched.
fn outcome(file: &Table, with_run: bool) -> (String, Vec<String>) {
    let log = |_: &str| Ok(b"a,b\n10,20\n30,40\n".to_vec());
    let advice = parse_advice("lock.toml", &file.to_string(), &CATALOGUE.vocabulary(), &log);
    let advice = advice.unwrap_or_else(|diagnostics| panic!("{diagnostics}"));
    let searched = Searched::with(advice, &all_hazards(), sampling(4), &StopFlag::new());
    let named = searched.result.not_as_given.iter().map(|unused| unused.key.clone()).collect();
    let floors = (&searched.file.floor, searched.file.keeps_lock_floor);
    let run = if with_run { searched.result.scenario.text() } else { "" };
    (format!("{}\n{floors:?}\n{run}", searched.describe()), named)
}

#[test]
#[ignore = "needs the gate"]
fn every_key_has_an_effect_or_is_named() {
    let base: &Table = &SAFE.parse().unwrap();
    // The quantiles of round trips become the latency of the runs, whether or not a tolerance moves.
    let usual = [false, true].map(|with_run| outcome(base, with_run).0);
    let listed = with(base, "environment.pause", "{ from = 'pauses.csv', column = 'a', unit = 'ms' }");
    let (all, mut silent) = (paths(&ADVICE, ""), Vec::new());
    // All formats are read alike. `parse_advice` refuses the keys of a job, which `tests/jobs` tests.
    let is_read = |path: &&String| *path != "format" && !JOB_KEYS.iter().any(|key| path.starts_with(key));
    for path in all.iter().filter(is_read).filter(|path| !leaves_headroom_alone(path)) {
        let with_run = path.contains("round-trip");
        let (before, changed) = match path.rsplit('.').next() {
            Some("from") => (usual[0].clone(), listed.clone()),
            Some("unit" | "column") => (outcome(&listed, false).0, with(&listed, path, value(path))),
            _ => (usual[usize::from(with_run)].clone(), with(base, path, value(path))),
        };
        let (after, named) = outcome(&changed, with_run);
        let is_named = named.iter().any(|key| key == path.trim_start_matches("environment."));
        silent.extend((before == after && !is_named).then(|| path.clone()));
    }
    assert!(all.len() > 60, "only {} keys were found", all.len());
    assert_none(&silent);
}
