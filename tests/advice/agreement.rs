//! Tests that `advise` and `remedies` agree with each other, and that computed tolerances match simulated
//! ones. The inputs are generated advice files that cover all presets, locks and deployments.
//!
//! By default, a few files are checked, with each fault injected at every possible point.
//! `ADVICE_FILES=10000` checks more files, and `ADVICE_FROM=500` sets the first one. `ADVICE_PLACES=8` tries
//! only every eighth point, so that thousands of files take minutes instead of hours. Such a sample cannot
//! show that a formula promises too little. With `--nocapture`, results are printed as they arrive.

use crate::support::advice_files::generate_file;
use crate::support::{CATALOGUE, env_number};
use fencepost::StopFlag;
use fencepost_job::advise::{
    AdviceResult, AdviseOptions, Agreement, HazardResult, Headroom, PlaceSample, advise,
};
use fencepost_job::remedies::{Remedies, RemedyChange, remedies};
use fencepost_model::{Gate, Hazard, ToleratedAmount};
use fencepost_report as report;
use fencepost_scenario::{Advice, parse_advice};
use fencepost_sim::Runtime;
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

/// Lists where `advise` contradicts `remedies`, and where a computed tolerance contradicts the simulated one.
fn contradictions(advised: &AdviceResult, remedies: &Remedies, is_sample: bool) -> Vec<String> {
    let mut wrong: Vec<String> = advised
        .disagreements()
        // If faults were injected at only a sample of the possible points, accept a computed tolerance below
        // the simulated one. The sample may have skipped the harmful points.
        .filter(|row| !is_sample || row.agreement != Agreement::TooWeak)
        .map(|row| format!("{}: formula and search: {:?}, {:?}", row.hazard, row.formula, row.measured))
        .collect();
    let unchanged = &remedies.rows[0];
    for ((hazard, _), cell) in remedies.hazards.iter().zip(&unchanged.cells) {
        let row = advised.row(*hazard).expect("every hazard has a row");
        let breaks = cell.broken.iter().any(|property| unchanged.is_harm(property));
        let is_clean = !breaks && cell.doubt.is_none();
        if is_fine(row) != is_clean {
            wrong.push(format!("{hazard}: advise says {:?}, and remedies {cell:?}", row.headroom));
        }
    }
    // If the report says that unprotected work outlives the lease, some run must show the damage.
    let lacks_failing_run = advised
        .long_work
        .as_ref()
        .is_some_and(|work| !work.stops && !work.does_harm() && work.hold > work.lease);
    if lacks_failing_run && unchanged.gate == Gate::None {
        wrong.push("the answer is that the work outlives the lease, and no run shows it".to_owned());
    }
    // `remedies` must report the lock as sufficient if and only if `advise` finds nothing wrong.
    let is_too_long = advised.long_work.as_ref().is_some_and(|work| !work.is_harmless);
    let has_problem = is_too_long || advised.rows.iter().any(|row| !is_fine(row));
    let is_safe = advised.is_safe();
    if is_safe.is_some_and(|is_safe| is_safe == has_problem) {
        wrong.push(format!("the answer is {is_safe:?}, and the rows say otherwise"));
    }
    if unchanged.is_enough() == has_problem {
        wrong.push(format!("remedies call the lock enough: {}", unchanged.is_enough()));
    }
    for row in advised.rows.iter().filter(|row| row.hazard != Hazard::Death && is_fine(row)) {
        if row.formula.as_ref().is_some_and(|formula| formula.limit == ToleratedAmount::Nothing) {
            wrong.push(format!("{}: reported as tolerated, but the formula tolerates nothing", row.hazard));
        }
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
    let text = generate_file(number);
    // Injecting faults at only a sample of the possible points can miss the harmful ones. So if the sampled
    // check fails, repeat it with all points.
    match sample.map(|sample| compare(&text, advice, sample)) {
        Some(Ok(())) => Ok(()),
        _ => compare(&text, advice, PlaceSample::All),
    }
}

fn compare(text: &str, advice: &Advice, places: PlaceSample) -> Result<(), String> {
    let options = AdviseOptions { runtime: Runtime::best(), jobs: NonZero::new(1), places };
    let stop = StopFlag::new();
    let advised = advise(&CATALOGUE, advice, options, &stop, &mut |_| {})
        .map_err(|error| format!("{text}\n{error:?}"))?;
    // This test needs only the result of `remedies` for the unchanged lock, so stop it before it tries a
    // change.
    let mut stop_at_first_remedy = |change: &RemedyChange| {
        if *change != RemedyChange::AsItIs {
            stop.raise();
        }
    };
    let remedies = remedies(&CATALOGUE, advice, &advised, options, &stop, &mut stop_at_first_remedy);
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

#[test]
#[ignore = "needs --long"]
fn long_sweep_advise_and_remedies_agree() {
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

/// `remedies` tests the fault size that `advise` found harmful. With this advice file, an outage of 3 s does
/// harm but one of 45 s does not.
#[test]
#[ignore = "needs the gate"]
fn remedies_try_the_amount_that_did_harm() {
    let (number, advice) = accepted_files(202_018).next().expect("the generator is endless");
    assert_eq!(check_file(number, &advice), Ok(()));
}

#[test]
fn a_formula_counts_the_call_to_a_provider() {
    let text = "lock = 'redis'\nsettings.ttl = '5s'\nprovider = 'once-per-key'\nenvironment.holds.max = '3s'";
    let advice = parse_advice("lock.toml", text, &CATALOGUE.vocabulary(), &|_| unreachable!()).unwrap();
    assert_eq!(compare(text, &advice, PlaceSample::All), Ok(()));
}
