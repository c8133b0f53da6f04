//! Holds the grid's answers for drawn settings against answers that do not come from its search.
//!
//! `AUDIT_SEED` draws other settings, and `AUDIT_FROM` and `AUDIT_TO` select some by their numbers, or `AUDIT_ONLY` with a list.
//! `AUDIT_PROGRAM` names another build of fencepost to ask.

mod agreement;
mod answer;
mod arithmetic;
mod compare;
mod locks;
mod plain_runs;
mod sessions;
mod setting;

use crate::support::env_number;
use answer::{Answer, Flaw, Safe};
use fencepost_sweep::{Harm, each_in_parallel, threads};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngSeed, TestRunner};
use setting::{Column, Setting, settings};
use std::collections::{BTreeMap, BTreeSet};

type Check = fn(&Setting, &Answer) -> Vec<(Flaw, String)>;

const CHECKS: [Check; 3] = [arithmetic::check, plain_runs::check, agreement::check];

fn drawn(seed: u64, number: u64) -> Setting {
    let config = Config { rng_seed: RngSeed::Fixed(seed << 32 | number), ..Config::default() };
    settings().new_tree(&mut TestRunner::new(config)).unwrap().current()
}

fn flaws(setting: &Setting, checks: &[Check]) -> Vec<(Flaw, String)> {
    let answer = Answer::of("drawn", &setting.text());
    if let Some(why) = &answer.unclear {
        return vec![(Flaw::Unclear, why.clone())];
    }
    let flaws = checks.iter().flat_map(|check| check(setting, &answer));
    flaws.map(|(flaw, why)| (flaw, format!("{why}; the grid says {answer:?}"))).collect()
}

/// Checks the wanted ones of the first `count` settings.
fn audit(seed: u64, count: u64, is_wanted: fn(&Setting) -> bool, flaws: fn(&Setting) -> Vec<(Flaw, String)>) {
    let seed = env_number("AUDIT_SEED").unwrap_or(seed);
    let numbers =
        Vec::from_iter(env_number("AUDIT_FROM").unwrap_or(0)..env_number("AUDIT_TO").unwrap_or(count));
    let only = std::env::var("AUDIT_ONLY").ok();
    let is_named =
        |number: &u64| only.as_ref().is_none_or(|list| list.split(',').any(|it| it == number.to_string()));
    let numbers = numbers.into_iter().filter(is_named);
    let numbers = Vec::from_iter(numbers.filter(|number| is_wanted(&drawn(seed, *number))));
    assert!(!numbers.is_empty());
    let all = each_in_parallel(&numbers, threads(None), |number| {
        let setting = drawn(seed, *number);
        let flaws = flaws(&setting);
        if !flaws.is_empty() {
            let lines = flaws.iter().map(|(flaw, why)| format!("# {seed}/{number} {flaw:?}: {why}\n"));
            println!("{}{}", String::from_iter(lines), setting.text());
        }
        BTreeSet::from_iter(flaws.into_iter().map(|(flaw, _)| flaw))
    });
    let mut counts: BTreeMap<Flaw, usize> = BTreeMap::new();
    all.iter().flatten().for_each(|flaw| *counts.entry(*flaw).or_default() += 1);
    let right = all.iter().filter(|flaws| flaws.is_empty()).count();
    println!("seed {seed}: {right} of {} settings are right; {counts:?}", all.len());
    let unclear = counts.remove(&Flaw::Unclear).unwrap_or(0);
    assert!(counts.is_empty() && unclear * 100 <= all.len(), "{counts:?}, and {unclear} unclear");
}

#[test]
fn the_grid_is_right_for_a_sample_of_drawn_settings() {
    audit(1, 8, |_| true, |it| flaws(it, &CHECKS));
}

/// A search with times of its own goes wrong here first. The longest leases are left to the long sweep, for their cost.
#[test]
fn the_grid_agrees_with_arithmetic_where_the_lease_outlasts_the_patience() {
    let is_wanted = |it: &Setting| arithmetic::has_margin(it) && it.lease > it.patience && it.lease <= 60.0;
    audit(1, crate::support::seeds(100, 400), is_wanted, |it| flaws(it, &[arithmetic::check]));
}

/// A holder may have a bare majority, so that one fault does what seems to need several.
#[test]
fn the_count_is_right_for_repeated_faults_of_redlock() {
    let is_wanted = |it: &Setting| {
        it.lock == "redlock"
            && matches!(it.column, Column::Crash | Column::SkewServer)
            && it.repeats
            && it.lease <= 10.0
    };
    audit(3, 1_000, is_wanted, |it| flaws(it, &[plain_runs::check]));
}

/// Each of these failures is so rare that plain runs take long to show it.
#[test]
fn the_search_finds_failures_that_need_exact_times() {
    let answer = |setting: Setting| Answer::of("drawn", &setting.text());
    assert_eq!(answer(drawn(2, 762)).worst, Some(Harm::Data), "the work ends just before a renewal");
    assert_eq!(answer(drawn(2, 405)).worst, Some(Harm::Data), "a short tenure follows a long one");
    let outlasted = answer(drawn(2, 778));
    assert_eq!(outlasted.worst, Some(Harm::Data), "a rival counts the lease from its very beginning");
    assert!(outlasted.safe_up_to().unwrap_or(0.0) < 0.06, "a shorter partition begins later");
    assert!(answer(drawn(2, 927)).worst.is_some(), "splits follow each other at their shortest gap");
    let wide = Setting { size: (0.017_705, 6.019_863), ..drawn(2, 976) };
    assert!(answer(wide).worst.is_some(), "only a split that is shorter than the lease does harm");
}

/// `margin` has lost an update with a pause of 936 ms.
#[test]
fn no_size_is_safe_for_the_data_at_which_a_failover_grants_the_lock_twice() {
    let answer = Answer::of("drawn", &drawn(9, 133).text());
    assert!(matches!(answer.margin(Harm::Data).unwrap().safe, Some(Safe::UpTo(0.8..0.936))), "{answer:?}");
}

/// If the partition begins just before the write, it outlasts the write's last retransmission.
#[test]
fn a_fault_of_a_fixed_size_may_have_to_begin_early_in_the_work() {
    assert_eq!(Answer::of("drawn", &drawn(9, 439).text()).worst, Some(Harm::Data));
}

/// These splits are too short for a failover. They do harm only if they hold up a renewal, or its answer.
#[test]
fn a_split_is_also_tried_with_the_holder_away_from_the_leader() {
    for number in [617, 751] {
        assert_eq!(Answer::of("drawn", &drawn(9, number).text()).worst, Some(Harm::Data), "{number}");
    }
}

/// A plain run has an outage after a partition of 3.9 s, which begins over a second before the write.
#[test]
fn the_shortest_harmful_fault_may_begin_long_before_a_message() {
    let answer = Answer::of("drawn", &drawn(9, 736).text());
    assert!(matches!(answer.margin(Harm::Progress).unwrap().safe, Some(Safe::UpTo(..3.9))), "{answer:?}");
}

/// Two commands also agree if both miss a harm, so the grid has to find it with a fault of at most so many seconds.
fn assert_commands_agree(setting: &Setting, harm: Harm, seconds: f64) {
    let answer = Answer::of("drawn", &setting.text());
    let breaks = answer.margin(harm).and_then(|margin| margin.breaks);
    assert!(breaks.is_some_and(|breaks| breaks <= seconds), "{answer:?}");
    assert_eq!(agreement::check(setting, &answer), []);
}

/// A cut of 1 ms gives two holders if rivals then outbid the renewal. None of 2,000 plain runs shows that.
#[test]
fn margin_finds_the_rare_failure_that_the_grid_finds() {
    assert_commands_agree(&drawn(9, 622), Harm::Exclusion, 0.01);
}

/// The grid loses an update if etcd's leader is without power for 14 s.
#[test]
fn advise_limits_a_failover_if_the_client_waits_for_the_dead_server() {
    assert_commands_agree(&drawn(9, 595), Harm::Data, 14.0);
}

/// Each new leader starts the lease again. A longer partition would let it run out.
#[test]
fn partitions_that_end_just_before_the_lease_keep_a_dead_lock_alive() {
    let wide = Setting { size: (3.591_167, 40.699_89), clients: 2, servers: 3, ..drawn(8, 141) };
    assert_eq!(Answer::of("drawn", &wide.text()).worst, Some(Harm::Progress));
}

/// Plain runs have shown each of these harms, at these sizes.
#[test]
fn the_search_finds_failures_that_need_a_quick_rival_or_an_odd_start() {
    let margin = |number, harm| Answer::of("drawn", &drawn(7, number).text()).margin(harm).cloned();
    let safe = |number, harm| margin(number, harm).unwrap().safe.unwrap();
    assert!(margin(141, Harm::Exclusion).is_some(), "the rival polls just after the lease has ended");
    assert!(margin(884, Harm::Data).is_some(), "a retransmission delays the end of the work");
    assert!(matches!(safe(811, Harm::Data), Safe::UpTo(..2.9)), "a rival comes just before a late write");
    assert!(
        matches!(safe(145, Harm::Exclusion), Safe::UpTo(..2.4)),
        "the partition begins between two steps"
    );
    assert!(matches!(safe(456, Harm::Data), Safe::From(0.04..)), "a longer crash begins earlier");
    let answer = |number| Answer::of("drawn", &drawn(8, number).text());
    assert_eq!(answer(478).worst, Some(Harm::Data), "a split parts the holder from the only server");
    let is_small = answer(884).safe_up_to().is_some_and(|safe| safe < 4.6);
    assert!(is_small, "the server wakes just after the lease has ended");
}

/// The holder in a plan of format 3 backs off like its eight rivals, and loses its lease without a fault.
#[test]
fn a_crowd_does_not_outbid_the_renewals_of_quorum() {
    let scenario =
        crate::support::parse_scenario("crowd", &drawn(7, 228).text().replace("250000us", "400ms"));
    let losses = |format| {
        let runs = (0..10).map(|seed| {
            let plan = fencepost_model::Plan { format, faults: Vec::new(), ..scenario.plan("it", seed) };
            crate::support::run_plan(&plan)
        });
        runs.filter(|run| run.judgement.seen.iter().any(|event| event == "loss-notice")).count()
    };
    assert!(losses(3) > 0);
    assert_eq!(losses(4), 0);
}

/// A plain lock reuses the runs of its fenced twin.
#[test]
fn a_lock_has_the_same_cell_with_and_without_its_fenced_twin() {
    for column in [Column::Pause, Column::Partition] {
        let plain =
            Setting { lock: "quorum", column, checks_versions: false, size: (0.01, 2.0), ..drawn(7, 141) };
        let fenced = Setting { lock: "quorum-fenced", ..plain.clone() };
        let twin = format!("[variant.twin]\n{}[[fault]]", fenced.lock_keys());
        let [alone, together] = [plain.text(), plain.text().replace("[[fault]]", &twin)].map(|text| {
            let grid = answer::event("run FILE --grid --ask --no-store", "drawn", &text, "grid");
            grid["cells"].as_array().unwrap().iter().find(|cell| cell["variant"] == "it").unwrap().clone()
        });
        assert_eq!(Answer::of_cell(&alone).worst, Some(Harm::Data));
        assert_eq!(alone, together);
    }
}

#[test]
#[ignore = "needs --long"]
fn the_grid_is_right_for_a_thousand_drawn_settings() {
    audit(8, 1_000, |_| true, |it| flaws(it, &CHECKS));
}

#[test]
#[ignore = "needs --long"]
fn the_grid_is_right_for_a_thousand_further_settings() {
    audit(9, 1_000, |_| true, |it| flaws(it, &CHECKS));
}

#[test]
fn compare_is_right_for_a_sample_of_drawn_jobs() {
    audit(3, 8, |it| compare::can_ask(it) && it.lease <= 10.0, compare::flaws);
}

#[test]
#[ignore = "needs --long"]
fn compare_is_right_for_many_drawn_jobs() {
    audit(4, 70, |it| compare::can_ask(it) && it.lease <= 30.0, compare::flaws);
}

#[test]
fn a_row_is_the_same_alone_and_in_company() {
    audit(5, 2, |_| true, compare::company);
}

#[test]
#[ignore = "needs --long"]
fn many_rows_are_the_same_alone_and_in_company() {
    audit(6, 40, |it| it.lease <= 30.0, compare::company);
}

#[test]
fn every_preset_and_every_row_of_the_grid_can_be_drawn() {
    let presets = crate::support::CATALOGUE.presets().iter().map(|preset| preset.name);
    assert_eq!(BTreeSet::from_iter(presets), locks::PRESETS.iter().map(|(name, _)| *name).collect());
    let rows = crate::support::shipped("crash-holder").variants;
    assert_eq!(Vec::from_iter(rows.iter().map(|row| &*row.name)), locks::ROWS);
}
