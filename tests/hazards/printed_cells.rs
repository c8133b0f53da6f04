//! Holds the verdict on each floor of drawn job files against the text that `compare` prints.

use crate::support::drawn_job_files::generate_file;
use crate::support::job::request_of;
use crate::support::{CATALOGUE, TempProject, env_number, seeds};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The floors that are a fault's length, each with the rows of the table that it has to agree with.
const SIZED: [(&str, &[&str]); 4] = [
    ("pause", &["pause"]),
    ("unreachable", &["partition", "refused"]),
    ("clock-step", &["clock skew"]),
    ("keeps-lock", &[]),
];

/// The size of each floor in milliseconds. `hold` is the largest.
type Floors = BTreeMap<&'static str, u64>;

fn draw_floors(random: &mut StdRng, lease: u64) -> Floors {
    let mut floors =
        Floors::from_iter(SIZED.map(|(key, _)| (key, random.random_range(1..=lease / 100) * 100)));
    floors.extend([
        ("failover", u64::MAX),
        ("lost-reply", u64::MAX),
        ("death", random.random_range(lease / 2..=lease * 2)),
    ]);
    floors
}

/// A job with a short lease, which is renewed if the seed is odd.
fn draw_job(random: &mut StdRng, seed: u64, lease: u64) -> String {
    let lock = [
        "'coordinator'",
        "'redis'\nsettings.persistence = 'aof-always'",
        "'redis'\nsettings.persistence = 'none'",
    ];
    let gate = ["none", "none", "if-version"].choose(random).unwrap();
    let workload = ["row", "row", "call"].choose(random).unwrap();
    let times = match seed % 2 {
        0 => format!("work = '{}ms'", random.random_range(100..=lease / 2)),
        _ => format!(
            "renew = '{}ms', work = '{}ms'",
            lease / 3,
            random.random_range(lease / 2..=lease * 3 / 2)
        ),
    };
    format!(
        "lock = {}\ngate = '{gate}'\nworkload = '{workload}'\njob = {{ lease = '{lease}ms', {times} }}\n",
        lock.choose(random).unwrap()
    )
}

/// The milliseconds of a time such as `1.5 s` at the start of a text.
fn millis(text: &str) -> u64 {
    let mut words = text.split(' ');
    let number: f64 = words.next().unwrap().parse().unwrap_or_else(|_| panic!("{text}"));
    (number * if words.next() == Some("ms") { 1.0 } else { 1e3 }).round() as u64
}

/// Whether a printed cell admits a floor of this size; `None` if it does not tell.
fn admits(cell: &str, floor: u64) -> Option<bool> {
    if let Some(outage) = cell.strip_prefix("outage ") {
        // The outage is rounded.
        return (millis(outage).abs_diff(floor) > 100).then_some(millis(outage) < floor);
    }
    match cell.split_once(" > ") {
        Some((_, size)) => Some(floor <= millis(size)),
        None if cell == "safe" => Some(true),
        None if cell.contains(" of ") || cell == "at risk" || cell == "no target" => None,
        None => Some(false),
    }
}

/// The cells of the job as it is, by their rows in the short table.
fn table(text: &str) -> BTreeMap<&str, &str> {
    let row = |line| {
        let mut cells = str::split(line, "  ").map(str::trim).filter(|it| !it.is_empty());
        Some((cells.next()?, cells.next()?))
    };
    let lines = text.lines().skip_while(|line| !line.starts_with("Which faults can"));
    lines.skip(2).map_while(row).collect()
}

/// Returns the floors that passed, and those that failed.
fn check(file: &str, floors: &Floors) -> [BTreeSet<&'static str>; 2] {
    let mut project = TempProject::new();
    project.variables.push(("COLUMNS", "300".to_owned()));
    let size = |millis: u64| if millis == u64::MAX { "hold".to_owned() } else { format!("{millis}ms") };
    let lines =
        String::from_iter(floors.iter().map(|(key, millis)| format!("floor.{key} = '{}'\n", size(*millis))));
    project.write("lock.toml", format!("{file}{lines}"));
    let output = project.run("compare lock.toml");
    let text = &output.stdout;
    let joined = Vec::from_iter(text.split_whitespace()).join(" ");
    let is_failed = |key: &str| {
        let verdict =
            joined.split_once(&format!("the floor `{key} = ")).and_then(|(_, rest)| rest.split_once("` "));
        verdict.is_some_and(|(_, rest)| rest.starts_with("is not kept"))
    };
    let (failed, passed): (BTreeSet<_>, BTreeSet<_>) = floors.keys().partition(|key| is_failed(key));
    assert_eq!(output.code, i32::from(!failed.is_empty()), "{file}{lines}{text}");

    let (_, held_against) = text.split_once("What is each floor held against?").unwrap();
    for (key, floor) in floors {
        let line = held_against.lines().find_map(|line| line.split_once(&format!(" {key} = "))).unwrap().1;
        let (_, cell) = line.split_once(": ").unwrap();
        assert_ne!(admits(cell, *floor), Some(failed.contains(key)), "{key}\n{file}{lines}{text}");
    }
    let table = table(text);
    for (key, columns) in SIZED.iter().filter(|(key, _)| passed.contains(key)) {
        for cell in columns.iter().filter_map(|column| table.get(column)) {
            assert_ne!(admits(cell, floors[key]), Some(false), "{key}\n{file}{lines}{text}");
        }
    }
    assert!(table.contains_key("pause"), "{text}");
    [passed, failed]
}

/// `FLOORS_FROM` sets the first seed.
#[test]
#[ignore = "needs the gate"]
fn the_verdict_on_each_floor_follows_from_its_printed_cell() {
    let first = env_number("FLOORS_FROM").unwrap_or(0);
    let (mut passed, mut failed) = (BTreeSet::new(), BTreeSet::new());
    for seed in first..first + seeds(6, 60) {
        let random = &mut StdRng::seed_from_u64(seed);
        let lease = random.random_range(15..=40) * 100;
        let [kept, broken] = check(&draw_job(random, seed, lease), &draw_floors(random, lease));
        passed.extend(kept);
        failed.extend(broken);
    }
    assert!(passed.len() >= 5 && failed.len() >= 5, "too few kinds of verdict: {passed:?}, {failed:?}");
}

/// Each floor needs scenarios that fit the lock, whatever its library and its deployment.
#[test]
#[ignore = "needs the gate"]
fn every_preset_has_the_scenarios_of_every_floor() {
    let floors = "[floor]\nunreachable = '1s'\nkeeps-lock = '1s'\nlost-reply = 'hold'\n";
    let requests = (0..1_500)
        .filter_map(|number| request_of(Path::new("lock.toml"), &(generate_file(number) + floors)).ok());
    let mut seen = BTreeSet::new();
    for request in requests {
        let Some(chosen) = &request.rows[0].lock.preset else { continue };
        if seen.insert(chosen.preset.name) {
            let selection = request.selection(&CATALOGUE, Path::new("scenarios")).unwrap();
            let has = |id: &str| selection.scenarios.iter().any(|it| it.scenario.id == id);
            let has_servers = request.rows[0].lock.server_count() > 0;
            let found = ["job-keeps-lock-cut", "job-lost-reply"].map(has);
            assert_eq!(found, [has_servers, true], "{}", chosen.preset.name);
            let lock = &request.rows[0].lock;
            let renews_in_work = lock.renewal().is_some_and(|it| Some(it) < request.rows[0].job.work);
            if has_servers && (renews_in_work || lock.lease().is_none()) {
                assert!(has("job-refused") && has("job-keeps-lock-refused"), "{}", chosen.preset.name);
            }
        }
    }
    assert_eq!(seen.len(), CATALOGUE.presets().len());
}
