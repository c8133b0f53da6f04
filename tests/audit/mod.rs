//! Holds the grid's answers for drawn settings against answers that do not come from its search.
//!
//! `AUDIT_SEED` draws other settings, and `AUDIT_FROM` and `AUDIT_TO` select some by their numbers, or `AUDIT_ONLY` with a list.
//! `AUDIT_PROGRAM` names another build of fencepost to ask.

mod agreement;
mod answer;
mod arithmetic;
mod compare;
mod exact_margins;
mod guard;
mod job_scenarios;
mod locks;
mod ordinary_jobs;
mod pairs;
mod plain_runs;
mod protocols;
mod regressions;
mod sessions;
mod setting;

use crate::support::env_number;
use answer::{Answer, Flaw};
use fencepost_sweep::{each_in_parallel, threads};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngSeed, TestRunner};
use setting::{Column, Renewal, Setting, settings, wider_settings};
use std::collections::{BTreeMap, BTreeSet};

type Check = fn(&Setting, &Answer) -> Vec<(Flaw, String)>;

const CHECKS: [Check; 3] = [arithmetic::check, plain_runs::check, agreement::check];

/// The seeds from this one on draw `wider_settings`. Smaller seeds draw `settings`.
const FIRST_WIDE_SEED: u64 = 7;

/// The value with this number among those of the seed.
fn draw<S: Strategy>(strategy: S, seed: u64, number: u64) -> S::Value {
    let config = Config { rng_seed: RngSeed::Fixed(seed << 32 | number), ..Config::default() };
    strategy.new_tree(&mut TestRunner::new(config)).unwrap().current()
}

/// The first `count` numbers, or those that the environment selects.
fn numbers(count: u64) -> impl Iterator<Item = u64> {
    let only = std::env::var("AUDIT_ONLY").ok();
    let is_named = move |number: &u64| {
        only.as_ref().is_none_or(|list| list.split(',').any(|it| it == number.to_string()))
    };
    (env_number("AUDIT_FROM").unwrap_or(0)..env_number("AUDIT_TO").unwrap_or(count)).filter(is_named)
}

fn drawn(seed: u64, number: u64) -> Setting {
    let strategy = if seed < FIRST_WIDE_SEED { settings().boxed() } else { wider_settings().boxed() };
    draw(strategy, seed, number)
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
    let numbers = Vec::from_iter(numbers(count).filter(|number| is_wanted(&drawn(seed, *number))));
    assert!(!numbers.is_empty());
    let all = each_in_parallel(&numbers, threads(None), |number| {
        let setting = drawn(seed, *number);
        let flaws = flaws(&setting);
        if !flaws.is_empty() {
            let lines = flaws.iter().map(|(flaw, why)| format!("# {seed}/{number} {flaw:?}: {why}\n"));
            let file = toml::to_string(&setting).unwrap();
            println!(
                "{}{}\n# As a file for `regressions`:\n{file}",
                String::from_iter(lines),
                setting.text()
            );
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
#[ignore = "needs the gate"]
fn the_grid_is_right_for_a_sample_of_drawn_settings() {
    audit(1, 8, |_| true, |it| flaws(it, &CHECKS));
}

#[test]
#[ignore = "needs the gate"]
fn the_grid_is_right_for_other_jobs_and_for_two_kinds_of_fault() {
    audit(FIRST_WIDE_SEED, 16, |it| !it.is_plain(), |it| flaws(it, &CHECKS));
}

/// A search with times of its own goes wrong here first. The longest leases are left to the long sweep, for their cost.
#[test]
#[ignore = "needs the gate"]
fn the_grid_agrees_with_arithmetic_where_the_lease_outlasts_the_patience() {
    let is_wanted = |it: &Setting| arithmetic::has_margin(it) && it.lease > it.patience && it.lease <= 60.0;
    audit(1, crate::support::seeds(100, 400), is_wanted, |it| flaws(it, &[arithmetic::check]));
}

/// A holder may have a bare majority, so that one fault does what seems to need several.
#[test]
#[ignore = "needs the gate"]
fn the_count_is_right_for_repeated_faults_of_redlock() {
    let is_wanted = |it: &Setting| {
        it.lock == "redlock"
            && matches!(it.column, Column::Crash | Column::SkewServer)
            && it.repeats
            && it.lease <= 10.0
    };
    audit(3, 1_000, is_wanted, |it| flaws(it, &[plain_runs::check]));
}

/// `cargo xtask test --long` gives it a seed that no run has had, because the search is fitted to those of earlier audits.
#[test]
#[ignore = "needs --long"]
fn the_grid_is_right_for_new_settings() {
    let seed = env_number("AUDIT_SEED").expect("AUDIT_SEED names the seed");
    audit(seed, 150, |_| true, |it| flaws(it, &CHECKS));
}

/// The attack draws its runs, so a few settings may differ.
#[test]
#[ignore = "needs --long"]
fn two_seeds_of_the_search_agree_for_nearly_all_settings() {
    let seed = env_number("AUDIT_SEED").unwrap_or(FIRST_WIDE_SEED + 1);
    let differences = each_in_parallel(&Vec::from_iter(0..100), threads(None), |number| {
        let why = agreement::with_other_seed(&drawn(seed, *number))?;
        println!("# {seed}/{number}: {why}");
        Some(number.to_string())
    });
    let differences = Vec::from_iter(differences.into_iter().flatten());
    assert!(differences.len() <= 3, "{} of 100 settings differ: {differences:?}", differences.len());
}

/// Asks about the first `count` settings whose holder renews during its work, and allows one in thirty to differ.
fn assert_seeds_agree_with_renewal(seed: u64, count: usize) {
    let is_renewed = |it: &Setting| it.renewal != Renewal::Never && it.work.1 > it.interval();
    let all = (0..).map(|number| (number, drawn(seed, number))).filter(|(_, it)| is_renewed(it));
    let differences =
        each_in_parallel(&Vec::from_iter(all.take(count)), threads(None), |(number, setting)| {
            let why = agreement::with_other_seed_and_outage(setting)?;
            println!("# {seed}/{number}: {why}\n{}", setting.text());
            Some(*number)
        });
    let differences = Vec::from_iter(differences.into_iter().flatten());
    assert!(
        differences.len() * 30 <= count,
        "{} of {count} settings differ: {differences:?}",
        differences.len()
    );
}

#[test]
#[ignore = "needs --long"]
fn two_seeds_agree_on_the_margins_and_the_outage_of_renewed_locks() {
    assert_seeds_agree_with_renewal(env_number("AUDIT_SEED").expect("AUDIT_SEED names the seed"), 30);
}

#[test]
#[ignore = "needs the gate"]
fn two_seeds_agree_for_a_sample_of_renewed_locks() {
    assert_seeds_agree_with_renewal(1, 3);
}

#[test]
#[ignore = "needs the gate"]
fn compare_is_right_for_a_sample_of_drawn_jobs() {
    audit(3, 8, |it| compare::can_ask(it) && it.lease <= 10.0, compare::flaws);
}

#[test]
#[ignore = "needs --long"]
fn compare_is_right_for_many_drawn_jobs() {
    audit(4, 70, |it| compare::can_ask(it) && it.lease <= 30.0, compare::flaws);
}

#[test]
#[ignore = "needs the gate"]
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
