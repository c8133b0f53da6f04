//! The sentences of `compare`, from answers that are stored in `answers`. A test of the gate keeps those current.

use crate::support::{CATALOGUE, ROOT, TempProject};
use fencepost::ScenarioIndex;
use fencepost_explore::grid::Outage;
use fencepost_job::{JobAnswer, Tolerated};
use fencepost_model::Span;
use fencepost_report::page::{DataSheets, LoadedRun, page, short_answer, whole_answer};
use fencepost_sweep::store::StoredSweep;
use flate2::{Compression, read::GzDecoder, write::GzEncoder};
use std::fs::File;
use std::path::{Path, PathBuf};

const COMMANDS: [(&str, &str); 4] = [
    ("redis", "compare redis --lease 6s --work 1s"),
    ("two-locks", "compare PostgreSQL Redisson"),
    ("call", "compare redis --lease 6s --work 1s --workload call"),
    ("steps", "compare redis --lease 3s --workload steps"),
];
/// The files of a stored run from which its answer is worded.
const FILES: [&str; 4] = ["run.json", "runs.jsonl", "search.json", "answer.json"];

fn archive(name: &str) -> PathBuf {
    Path::new(ROOT).join(format!("tests/jobs/answers/{name}.tar.gz"))
}

/// The answer as the terminal shows it, without colours.
fn worded(loaded: &LoadedRun) -> String {
    let sheets = DataSheets::of(&CATALOGUE, &ScenarioIndex::default(), &loaded.head);
    anstream::adapter::strip_str(&short_answer(loaded, &sheets, 80)).to_string()
}

/// The same with `-v`, in a wide terminal.
fn with_details(loaded: &LoadedRun) -> String {
    let sheets = DataSheets::of(&CATALOGUE, &ScenarioIndex::default(), &loaded.head);
    anstream::adapter::strip_str(&whole_answer(loaded, &sheets, 200)).to_string()
}

fn stored(name: &str) -> String {
    edited(name, |_| {})
}

fn loaded(name: &str) -> LoadedRun {
    let project = TempProject::new();
    tar::Archive::new(GzDecoder::new(File::open(archive(name)).unwrap())).unpack(&project.folder).unwrap();
    LoadedRun::of(&StoredSweep::open(project.folder.path()).unwrap()).unwrap()
}

fn edited(name: &str, edit: impl FnOnce(&mut JobAnswer)) -> String {
    let mut loaded = loaded(name);
    edit(loaded.answer.as_mut().unwrap());
    worded(&loaded)
}

#[track_caller]
fn assert_says(text: &str, parts: &[&str]) {
    let in_one_line = Vec::from_iter(text.split_whitespace()).join(" ");
    for part in parts {
        assert!(in_one_line.contains(part), "`{part}` is not in:\n{text}");
    }
}

/// The margin of a pause is the lease minus the work and a few slow messages, rounded down.
#[test]
fn one_lock_gets_its_margins_and_the_settings_that_widen_them() {
    assert_says(
        &stored("redis"),
        &[
            "lease 6 s, no renewal, work up to 1 s",
            "redis + version check redis-fenced crash restart < 1.2 s safe restart < 1.2 s",
            "partition safe safe safe delayed write partition > 780 ms safe safe",
            "clock skew jump > 4.8 s safe safe pause pause > 4.8 s safe safe",
            "refused holders redis-fenced: any crash",
            "--write-timeout 1s → 4s gives partition > 3.1 s",
            "ttl 6s → 12s gives jump > 10 s and pause > 10 s",
            "persistence none → aof-always gives no damage",
            "redis keeps the lock in memory, and its lease follows the wall clock.",
            "After the loss of a server, redis is unavailable until that server returns.",
        ],
    );
}

#[test]
fn only_a_time_that_was_measured_so_is_given_for_nine_of_ten_runs() {
    let with_percentile = |percentile| {
        edited("two-locks", |answer| {
            let facts = answer.rows.iter_mut().flat_map(|row| &mut row.facts);
            for loss in facts.flat_map(|facts| &mut facts.server_loss) {
                loss.downtime = Some(Span::from_millis(1_100));
                loss.percentile = percentile;
            }
        })
    };
    assert_says(&with_percentile(Some(90)), &["server loss 1.1 s 1.1 s (90th percentile) holder crash"]);
    assert_says(&with_percentile(None), &["server loss 1.1 s 1.1 s holder crash"]);
}

#[test]
fn two_locks_get_their_differences_and_a_choice_for_each_need() {
    assert_says(
        &stored("two-locks"),
        &[
            "protect data by transaction no tokens",
            "holder crash 2 h 11 min 30 s",
            "lock state in memory in memory",
            "lease clock session wall clock",
            "For correctness, take pg-advisory-lock with its own transaction. For efficiency, take redisson-rlock.",
            "With pg-advisory-lock, a failover or restore strikes the data too",
            "What should you know about the library?",
        ],
    );
    assert_says(
        &with_details(&loaded("two-locks")),
        &[
            "pg-advisory-lock: the server notices a dead holder late",
            "redisson-rlock: the lease ends during a pause",
        ],
    );
}

#[test]
fn a_lock_that_promises_nothing_is_not_said_to_exclude_nobody() {
    let mut loaded = loaded("two-locks");
    for found in loaded.answer.iter_mut().flat_map(|it| &mut it.rows).flat_map(|row| &mut row.two_holders) {
        if let Tolerated::Margin(margin) = &mut found.tolerated {
            margin.exceeded.clear();
        }
    }
    assert_says(&with_details(&loaded), &["redisson-rlock: a holder loses the lock without noticing"]);
}

#[test]
fn a_headline_counts_the_locks_of_a_large_tie() {
    let text = edited("two-locks", |answer| {
        let tied = &mut answer.picks.as_mut().unwrap().correct_data.rows;
        *tied = tied.repeat(5);
    });
    assert_says(&text, &["For correctness, take one of 5 locks with its own transaction"]);
}

#[test]
fn the_whole_answer_fits_80_columns() {
    for (name, _) in COMMANDS {
        let text = stored(name);
        assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
        assert!(text.matches("a partition  ").count() <= 1, "the table is split:\n{text}");
    }
}

#[test]
fn the_table_of_one_lock_is_the_same_in_a_wide_terminal() {
    assert_says(&with_details(&loaded("call")), &["redis + idempotency key + claim first crash any crash"]);
}

#[test]
fn a_lock_that_only_efficiency_picks_is_named_with_its_products() {
    let mut loaded = loaded("two-locks");
    assert!(!worded(&loaded).contains("No product"));
    let picked = loaded.answer.as_ref().unwrap().picks.as_ref().unwrap().double_work.rows[0];
    loaded.grid.tables[0].locks[picked].head.lock = "naive-quorum".into();
    assert_says(&worded(&loaded), &["No product implements redisson-rlock, so you would have to build it."]);
}

#[test]
fn a_tie_names_its_outages_if_they_differ_widely() {
    let with_outage = |outage: Option<Outage>| {
        edited("two-locks", |answer| {
            let picks = answer.picks.as_mut().unwrap();
            picks.correct_data.rows.extend(picks.double_work.rows.clone());
            for facts in answer.rows.iter_mut().flat_map(|row| &mut row.facts) {
                facts.dead_holder = outage.or(facts.dead_holder);
            }
        })
    };
    let sentence =
        "After a holder crash, redisson-rlock is unavailable for 30 s, but pg-advisory-lock for 2 h 11 min.";
    assert_says(&with_outage(None), &["holder crash 2 h 11 min 30 s", sentence]);
    assert!(!with_outage(Some(Outage::Lasts(Span::from_millis(30_000)))).contains("After a holder"));
}

#[test]
fn an_outside_call_gets_a_key_and_the_price_of_claiming_first() {
    assert_says(
        &stored("call"),
        &[
            "redis + idempotency key + claim first crash any crash safe safe",
            "Keep redis. If the service takes an idempotency key, claim the job",
            "Otherwise, claim the job with a version check before you call",
            "idempotency_key=",
            "it never calls twice. A job is never done after any crash",
            "`read-before-lock`",
        ],
    );
}

#[test]
fn a_fix_with_a_condition_comes_with_its_alternative_and_the_code_of_both() {
    for (name, condition, functions) in [
        ("steps", "If all writes go to one database", ["def transfer(", "def do_steps("]),
        (
            "call",
            "If the service takes an idempotency key",
            ["def charge_order(", "def charge_at_most_once("],
        ),
    ] {
        let loaded = loaded(name);
        assert_says(&worded(&loaded), &[condition, ". Otherwise, "]);
        let sheets = DataSheets::of(&CATALOGUE, &ScenarioIndex::default(), &loaded.head);
        let page = page(&loaded, &sheets, None);
        assert!(functions.iter().all(|it| page.contains(it)), "{name}");
    }
}

/// `SNAPSHOTS=overwrite` stores them again.
#[test]
#[ignore = "needs the gate"]
fn the_stored_answers_are_current() {
    for (name, command) in COMMANDS {
        let project = TempProject::new();
        let printed = project.run(&format!("{command} --out job")).expect(0, &[]);
        if std::env::var("SNAPSHOTS").is_ok_and(|it| it == "overwrite") {
            store(&project.path("job"), name);
        }
        let stored = stored(name);
        assert!(printed.starts_with(&stored), "the stored answer is\n{stored}\nbut today's is\n{printed}");
        assert!(printed.lines().all(|line| line.chars().count() <= 100), "{printed}");
        project.run("compare job/lock.toml").expect(0, &["Passed"]);
    }
}

#[test]
#[ignore = "needs the gate"]
fn the_headroom_in_the_manual_is_current() {
    let page = std::fs::read_to_string(format!("{ROOT}/docs/ci.md")).unwrap();
    let (_, section) = page.split_once("\n## Headroom\n").unwrap();
    let block = |start| section.split(start).nth(1).and_then(|rest| rest.split("```").next()).unwrap();
    let project = TempProject::new();
    project.write("lock.toml", block("```toml\n"));
    project.run("compare lock.toml").expect(0, &[block("```text\n")]);
}

fn store(folder: &Path, name: &str) {
    let mut packed =
        tar::Builder::new(GzEncoder::new(File::create(archive(name)).unwrap(), Compression::best()));
    packed.mode(tar::HeaderMode::Deterministic);
    FILES.iter().for_each(|file| packed.append_path_with_name(folder.join(file), file).unwrap());
    packed.into_inner().unwrap().finish().unwrap();
}
