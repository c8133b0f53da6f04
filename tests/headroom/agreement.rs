//! Tests that formulas match simulated tolerances, on generated advice files that cover all presets, locks and deployments.
//!
//! By default, a few files are checked, with each fault injected at every possible point.
//! `ADVICE_FILES=10000` checks more files, and `ADVICE_FROM=500` sets the first one. `ADVICE_PLACES=8` tries
//! only every eighth point, so that thousands of files take minutes instead of hours. Such a sample cannot
//! show that a formula promises too little. With `--nocapture`, results are printed as they arrive.

use crate::support::advice_files::generate_file;
use crate::support::headroom::{Searched, THOROUGH, all_hazards, parsed};
use crate::support::{CATALOGUE, env_number};
use fencepost::StopFlag;
use fencepost_job::headroom_search::{
    Agreement, HazardResult, Headroom, HeadroomOptions, HeadroomResult, PlaceSample,
};
use fencepost_model::{Gate, Hazard, ToleratedAmount};
use fencepost_scenario::{Advice, parse_advice};
use std::collections::BTreeSet;
use std::num::NonZero;
use std::sync::Mutex;

/// Number of files to check if `ADVICE_FILES` is not set.
const DEFAULT_FILES: u64 = 12;

/// Whether this result tells the user that the lock tolerates the hazard.
fn is_fine(row: &HazardResult) -> bool {
    !matches!(
        row.headroom,
        Headroom::None
            | Headroom::Short(_)
            | Headroom::BrokenAnyway
            | Headroom::NotPromised
            | Headroom::NotKnown(_)
    )
}

/// Lists where a formula contradicts the simulated tolerance or the headroom.
fn contradictions(advice: &Advice, result: &HeadroomResult, is_sample: bool) -> Vec<String> {
    let mut wrong = Vec::new();
    for row in &result.rows {
        // A sample of the injection points may have skipped the harmful ones, so the formula may be lower then.
        if row.agreement == Agreement::TooStrong || row.agreement == Agreement::TooWeak && !is_sample {
            wrong.push(format!("{}: formula and search differ", row.hazard));
        }
        let promises_nothing = row.formula.as_ref().is_some_and(|it| it.limit == ToleratedAmount::Nothing);
        if row.hazard != Hazard::Death && is_fine(row) && promises_nothing {
            wrong.push(format!("{}: reported as tolerated, but the formula tolerates nothing", row.hazard));
        }
    }
    // If unprotected work outlives the lease, some run must show the damage.
    let lacks_failing_run = result
        .long_work
        .as_ref()
        .is_some_and(|work| !work.stops && !work.does_harm() && work.hold > work.lease);
    if lacks_failing_run && advice.variant.gate == Gate::None {
        wrong.push("the work outlives the lease, and no run shows it".to_owned());
    }
    wrong
}

/// The generated advice files that parse, with their numbers, starting at `from`.
fn accepted_files(from: u64) -> impl Iterator<Item = (u64, Advice)> {
    (from..).filter_map(move |number| {
        let no_logs = |name: &str| Err(format!("there is no `{name}`"));
        let advice = parse_advice("lock.toml", &generate_file(number), &CATALOGUE.vocabulary(), &no_logs);
        Some((number, advice.ok()?))
    })
}

/// The name of the file's preset, or else of its lock.
fn lock_name(advice: &Advice) -> &'static str {
    advice.variant.preset.as_ref().map_or(advice.variant.descriptor.name, |chosen| chosen.preset.name)
}

fn check_file(number: u64, advice: &Advice) -> Result<(), String> {
    let sample =
        env_number("ADVICE_PLACES").map(|nth| PlaceSample::Some { nth: nth as usize, from: number as usize });
    // Injecting faults at only a sample of the possible points can miss the harmful ones. So if the sampled
    // check fails, repeat it with all points.
    match sample.map(|sample| compare(advice, sample)) {
        Some(Ok(())) => Ok(()),
        _ => compare(advice, PlaceSample::All),
    }
}

fn compare(advice: &Advice, places: PlaceSample) -> Result<(), String> {
    let options = HeadroomOptions { jobs: NonZero::new(1), places, ..THOROUGH };
    let searched = Searched::with(advice.clone(), &all_hazards(), options, &StopFlag::new());
    match contradictions(advice, &searched.result, places != PlaceSample::All).as_slice() {
        [] => Ok(()),
        wrong => Err(wrong.join("\n")),
    }
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_formula_and_search_agree_on_generated_files() {
    let from = env_number("ADVICE_FROM").unwrap_or(0);
    let count = env_number("ADVICE_FILES").unwrap_or(DEFAULT_FILES);
    let files = Mutex::new(accepted_files(from).take(count as usize));
    let next = || files.lock().expect("the parser does not panic").next();
    let check = |(number, advice): (u64, Advice)| {
        let wrong = check_file(number, &advice).err();
        let result = wrong.as_ref().map_or_else(|| "agrees".to_owned(), |why| format!("differs\n{why}"));
        println!("file {number}, {}: {result}", lock_name(&advice));
        wrong.map(|_| number)
    };
    let threads = std::thread::available_parallelism().map_or(1, NonZero::get);
    let wrong: Vec<u64> = std::thread::scope(|scope| {
        let work = || std::iter::from_fn(next).filter_map(check).collect::<Vec<_>>();
        let parts: Vec<_> = (0..threads).map(|_| scope.spawn(work)).collect();
        parts.into_iter().flat_map(|part| part.join().expect("no check panics")).collect()
    });
    assert!(wrong.is_empty(), "the answers differ for {} of {count} files: {wrong:?}", wrong.len());
}

#[test]
fn the_files_cover_every_preset() {
    let kinds: BTreeSet<&str> = accepted_files(0).take(1_500).map(|(_, advice)| lock_name(&advice)).collect();
    for preset in CATALOGUE.vocabulary().presets.iter() {
        assert!(kinds.contains(preset.name), "no file uses {}", preset.name);
    }
}

#[test]
fn a_formula_counts_the_call_to_a_provider() {
    let text = "lock = 'redis'\nsettings.ttl = '5s'\nprovider = 'once-per-key'\nenvironment.holds.max = '3s'";
    assert_eq!(compare(&parsed(text), PlaceSample::All), Ok(()));
}
