//! Tests that `advise` and `remedies` agree with each other, and that computed tolerances match simulated
//! ones. The inputs are generated advice files that cover all presets, locks and deployments.
//!
//! By default, a few files are checked, with each fault injected at every possible point.
//! `ADVICE_FILES=10000` checks more files, and `ADVICE_FROM=500` sets the first one. `ADVICE_PLACES=8` tries
//! only every eighth point, so that thousands of files take minutes instead of hours. With `--nocapture`,
//! results are printed as they arrive.

use crate::support::CATALOGUE;
use crate::support::advice_files::generate_file;
use fencepost::advise::{
    AdviceResult, AdviseOptions, Agreement, HazardResult, Headroom, PlaceSample, advise,
};
use fencepost::remedies::{Remedies, RemedyChange, remedies};
use fencepost::{StopFlag, report};
use fencepost_model::{Gate, Hazard, ToleratedAmount};
use fencepost_scenario::{Advice, parse_advice};
use fencepost_sim::Runtime;
use std::collections::BTreeSet;
use std::num::NonZero;
use std::sync::Mutex;

/// Number of files to check if `ADVICE_FILES` is not set.
const FEW: u64 = 12;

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

/// Lists where `advise` contradicts `remedies`, and where a computed tolerance contradicts the simulated one.
fn contradictions(advised: &AdviceResult, remedies: &Remedies, is_sample: bool) -> Vec<String> {
    let mut wrong: Vec<String> = advised
        .disagreements()
        // If only some injection points were tried, ignore formulas that look too pessimistic: the harmful
        // points may have been skipped.
        .filter(|row| !is_sample || row.agreement != Agreement::TooWeak)
        .map(|row| format!("{}: formula and search: {:?}, {:?}", row.hazard, row.formula, row.measured))
        .collect();
    let as_it_is = &remedies.rows[0];
    for ((hazard, _), cell) in remedies.hazards.iter().zip(&as_it_is.cells) {
        let row = advised.row(*hazard).expect("every hazard has a row");
        let breaks = cell.broken.iter().any(|property| as_it_is.is_harm(property));
        let is_clean = !breaks && cell.doubt.is_none();
        if is_fine(row) != is_clean {
            wrong.push(format!("{hazard}: advise says {:?}, and remedies {cell:?}", row.headroom));
        }
    }
    // If the report says that unprotected work outlives the lease, some run must show the damage.
    let is_unshown = advised
        .long_work
        .as_ref()
        .is_some_and(|work| !work.stops && !work.does_harm() && work.hold > work.lease);
    if is_unshown && as_it_is.gate == Gate::None {
        wrong.push("the answer is that the work outlives the lease, and no run shows it".to_owned());
    }
    // `remedies` must report the lock as sufficient if and only if `advise` finds nothing wrong.
    let is_too_long = advised.long_work.as_ref().is_some_and(|work| !work.is_harmless);
    let is_open = is_too_long || advised.rows.iter().any(|row| !is_fine(row));
    let is_safe = advised.is_safe();
    if is_safe.is_some_and(|is_safe| is_safe == is_open) {
        wrong.push(format!("the answer is {is_safe:?}, and the rows say otherwise"));
    }
    if as_it_is.is_enough() == is_open {
        wrong.push(format!("remedies call the lock enough: {}", as_it_is.is_enough()));
    }
    let promised = |row: &HazardResult| {
        row.formula.as_ref().is_some_and(|stand| stand.limit != ToleratedAmount::Nothing)
    };
    let hopeful = advised
        .rows
        .iter()
        .filter(|row| row.hazard != Hazard::Death && !promised(row) && row.formula.is_some());
    wrong
        .extend(hopeful.filter(|row| is_fine(row)).map(|row| format!("{}: nothing is promised", row.hazard)));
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
fn kind(advice: &Advice) -> &'static str {
    advice.variant.preset.as_ref().map_or(advice.variant.descriptor.name, |chosen| chosen.preset.name)
}

fn check_file(number: u64, advice: &Advice) -> Result<(), String> {
    let sample =
        asked("ADVICE_PLACES").map(|nth| PlaceSample::Some { nth: nth as usize, from: number as usize });
    let text = generate_file(number);
    // A sample may miss the harmful injection points, so confirm any disagreement with a full search.
    match sample.map(|sample| compare(&text, advice, sample)) {
        Some(Ok(())) => Ok(()),
        _ => compare(&text, advice, PlaceSample::All),
    }
}

fn compare(text: &str, advice: &Advice, places: PlaceSample) -> Result<(), String> {
    let how = AdviseOptions { runtime: Runtime::best(), jobs: NonZero::new(1), places };
    let stop = StopFlag::new();
    let advised =
        advise(&CATALOGUE, advice, how, &stop, &mut |_| {}).map_err(|error| format!("{text}\n{error:?}"))?;
    // Only the unchanged lock matters here, so stop before the first remedy is tried.
    let mut hear = |change: &RemedyChange| {
        if *change != RemedyChange::AsItIs {
            stop.raise();
        }
    };
    let remedies = remedies(&CATALOGUE, advice, &advised, how, &stop, &mut hear);
    let remedies = remedies.map_err(|error| format!("{text}\n{error:?}"))?;
    match contradictions(&advised, &remedies, places != PlaceSample::All).as_slice() {
        [] => Ok(()),
        wrong => Err(format!(
            "{text}\n{}\n\n{}",
            wrong.join("\n"),
            report::advice::describe(advice, &advised) + &report::advice::derivation(&advised)
        )),
    }
}

fn asked(name: &str) -> Option<u64> {
    std::env::var(name)
        .ok()
        .map(|count| count.parse().unwrap_or_else(|_| panic!("{name} is no number: {count}")))
}

#[test]
fn every_answer_agrees_with_every_other() {
    let from = asked("ADVICE_FROM").unwrap_or(0);
    let count = asked("ADVICE_FILES").unwrap_or(FEW);
    let files = Mutex::new(accepted_files(from).take(count as usize));
    let next = || files.lock().expect("the parser does not panic").next();
    let check = |(number, advice): (u64, Advice)| {
        let wrong = check_file(number, &advice).err();
        let result = wrong.as_ref().map_or_else(|| "agrees".to_owned(), |why| format!("differs\n{why}"));
        println!("file {number}, {}: {result}", kind(&advice));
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
    let kinds: BTreeSet<&str> = accepted_files(0).take(1_500).map(|(_, advice)| kind(&advice)).collect();
    for preset in CATALOGUE.vocabulary().presets.iter() {
        assert!(kinds.contains(preset.name), "no file uses {}", preset.name);
    }
}

/// `remedies` tests the fault size that `advise` found harmful. In this file, a 3 s outage does harm but a 45
/// s outage does not.
#[test]
fn remedies_try_the_amount_that_did_harm() {
    let (number, advice) = accepted_files(202_018).next().expect("the files never end");
    assert_eq!(check_file(number, &advice), Ok(()));
}
