//! The keys of advice files.

use super::{assert_none, with};
use crate::support::CATALOGUE;
use crate::support::advice::THOROUGH;
use fencepost::StopFlag;
use fencepost_job::advise::{AdviceResult, AdviseOptions, PlaceSample, advise};
use fencepost_job::guard::headroom_losses;
use fencepost_report as report;
use fencepost_scenario::keys::{ADVICE, JOB_KEYS, KeySpec, TableSpec};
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

/// The changes after which it does not, so that losses are estimated.
const UNSAFE: [(&str, &str); 4] = [
    ("environment.pause", "{ max = '9s', over = '30d', count = 1000 }"),
    ("environment.holds", "{ max = '1s', per-day = 10000 }"),
    ("settings.persistence", "'none'"),
    ("environment.failover", "{ detect = '1s', per-year = 4 }"),
];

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
        (_, "title") => "'Another'",
        (_, "lock") => "'redis-failover'",
        (_, "settings") => "{ ttl = '2s' }",
        (_, "gate") => "'token-seq'",
        (_, "provider") => "'none'",
        (_, "commit") => "'after-release'",
        (_, "workload") => "'flash-sale'",
        (_, "mistake") => "'read-before-lock'",
        (_, "obeys-deadline") => "true",
        (_, "headroom" | "over") => "'20d'",
        (_, "from") => "'pauses.csv'",
        (_, "unit") => "'us'",
        (_, "column") => "'b'",
        (_, "drift") => "200",
        (_, "count" | "per-day" | "per-year") => "500",
        (_, "max" | "step" | "detect" | "promote" | "lag") => "'200ms'",
        (_, "pause" | "unreachable" | "keeps-lock" | "clock-step" | "death") => "'2s'",
        (_, key) if key == "min" || key.starts_with('p') => match path.contains("holds") {
            true => "'700ms'",
            false => "'1ms'",
        },
        _ => panic!("`{path}` needs a sample value"),
    }
}

/// The answer without what it says about unused values, and those values. With `with_run`, the answer includes the
/// scenario that was searched.
fn outcome(file: &Table, with_run: bool) -> (String, Vec<String>) {
    let log = |_: &str| Ok(b"a,b\n10,20\n30,40\n".to_vec());
    let advice = parse_advice("lock.toml", &file.to_string(), &CATALOGUE.vocabulary(), &log);
    let advice = advice.unwrap_or_else(|diagnostics| panic!("{diagnostics}"));
    let options = AdviseOptions { places: PlaceSample::Some { nth: 4, from: 0 }, ..THOROUGH };
    let result = advise(&CATALOGUE, &advice, options, &StopFlag::new(), &mut |_| {}).unwrap();
    let named = result.unused.iter().map(|unused| unused.key.clone()).collect();
    let result = AdviceResult { unused: Vec::new(), ..result };
    let gate = report::advice::verdict(&advice, None, &headroom_losses(&advice, &result, None));
    let run = if with_run { result.scenario.text() } else { "" };
    (report::advice::describe(&advice, &result) + &gate + run, named)
}

fn check(base: &Table) {
    // The quantiles of round trips become the latency of the runs, whether or not a tolerance moves.
    let usual = [false, true].map(|with_run| outcome(base, with_run).0);
    let listed = with(base, "environment.pause", "{ from = 'pauses.csv', column = 'a', unit = 'ms' }");
    let (all, mut silent) = (paths(&ADVICE, ""), Vec::new());
    // All formats are read alike. `parse_advice` refuses the keys of a job, which `tests/jobs` tests.
    for path in
        all.iter().filter(|path| *path != "format" && !JOB_KEYS.iter().any(|key| path.starts_with(key)))
    {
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
    println!("{} keys", all.len());
    assert!(all.len() > 60, "only {} keys were found", all.len());
    assert_none(&silent);
}

#[test]
#[ignore = "needs the gate"]
fn every_key_of_a_safe_lock_has_an_effect_or_is_named() {
    check(&SAFE.parse().unwrap());
}

#[test]
#[ignore = "needs the gate"]
fn every_key_of_an_unsafe_lock_has_an_effect_or_is_named() {
    check(&UNSAFE.iter().fold(SAFE.parse().unwrap(), |file, (path, text)| with(&file, path, text)));
}
