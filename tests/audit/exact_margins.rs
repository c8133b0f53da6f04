//! Holds the cells for two holders against the exact margins of the four locks.

use super::answer::{Flaw, TOLERANCE};
use super::protocols::{Design, Protocol, designs};
use crate::support::job::row;
use crate::support::{CATALOGUE, env_number};
use fencepost::StopFlag;
use fencepost_explore::grid::RowSearch;
use fencepost_explore::search::SearchTarget;
use fencepost_explore::tolerance::Search;
use fencepost_job::{JobScenario, LARGEST_DRIFT, Tolerated};
use fencepost_model::Span;
use fencepost_scenario::{Job, parse};
use fencepost_sim::Runtime;
use fencepost_sweep::{each_in_parallel, threads};

/// The range in which the exact threshold of a fault lies, in seconds or as a share.
#[derive(Clone, Copy, Debug)]
struct Threshold {
    least: f64,
    most: f64,
}

fn drawn(seed: u64, number: u64) -> Design {
    super::draw(designs(), seed, number)
}

/// The cell "two clients hold the lock" of one scenario. The other scenarios and the cures are left out, for their cost.
fn cell(design: &Design, scenario: JobScenario) -> Tolerated {
    let span = |seconds: f64| Span::from_micros((seconds * 1e6).round() as u64);
    let job = Job {
        lease: Some(span(design.lease)),
        work: Some(span(design.work)),
        renew: design.renew.map(span),
        servers: design.servers,
        latency: Some(span(design.latency)),
        ..Job::default()
    };
    let lock = format!("{:?}", design.protocol).to_lowercase();
    let vocabulary = CATALOGUE.vocabulary();
    let text = scenario.text(&[row(&lock, job)], &vocabulary);
    let scenario = parse(scenario.word(), scenario.word(), &text, &vocabulary).unwrap();
    let target = SearchTarget::new(&CATALOGUE, &scenario, &lock, Runtime::best()).unwrap();
    let stop = StopFlag::new();
    let mut search = RowSearch::run(&target, Search::of_scenario(&target, &stop));
    match search.two_holders([]) {
        Some(limit) => limit.margin.map_or(Tolerated::Unknown("no margin".to_owned()), Tolerated::Margin),
        None => search.doubt.map_or(Tolerated::All, Tolerated::Unknown),
    }
}

/// Checks the cell of a fault that does harm above a threshold. It was tried up to `largest`, and `unit` of the cell's
/// sizes make 1.
fn above(cell: &Tolerated, exact: Threshold, largest: f64, unit: f64) -> Option<Flaw> {
    let margin = match cell {
        Tolerated::All => return (exact.most < largest).then_some(Flaw::WrongHeld),
        Tolerated::Unknown(_) => return Some(Flaw::Unclear),
        Tolerated::Margin(margin) => margin,
    };
    let (safe, breaks) = (margin.tolerated() as f64 / unit, margin.breaks.unwrap_or(0) as f64 / unit);
    if safe > exact.most.max(0.0) * (1.0 + TOLERANCE) {
        return Some(Flaw::MarginTooLarge);
    }
    (breaks < exact.least).then_some(Flaw::FalseAlarm)
}

/// Checks the cell of a crash that does harm if the server is back before a threshold.
fn below(cell: &Tolerated, exact: Threshold) -> Option<Flaw> {
    let margin = match cell {
        Tolerated::All => return Some(Flaw::WrongHeld),
        Tolerated::Unknown(_) => return Some(Flaw::Unclear),
        Tolerated::Margin(margin) => margin,
    };
    let (safe, breaks) = (margin.safe? as f64 / 1e9, margin.breaks? as f64 / 1e9);
    if safe < breaks || safe < exact.least * (1.0 - TOLERANCE) {
        return Some(Flaw::MarginTooLarge);
    }
    (breaks > exact.most).then_some(Flaw::FalseAlarm)
}

/// The flaws of the cells for one design. Each is printed with its cell. A lock that hardly grants anything may be unclear.
fn flaws(design: &Design) -> Vec<Flaw> {
    let precision = design.precision();
    let around = |time: f64| Threshold { least: time - precision, most: time + precision };
    let mut all = Vec::new();
    let mut check = |scenario, exact: Threshold, judge: &dyn Fn(&Tolerated, Threshold) -> Option<Flaw>| {
        let cell = cell(design, scenario);
        let flaw = judge(&cell, exact).filter(|flaw| *flaw != Flaw::Unclear || !design.can_time_out());
        flaw.inspect(|flaw| println!("{flaw:?} in {scenario:?}: {design:?} has {exact:?}, but {cell:?}"));
        all.extend(flaw);
    };
    let spare = around(design.spare());
    let of_time = |cell: &Tolerated, exact| above(cell, exact, f64::INFINITY, 1e9);
    let pause = if design.can_lose_renewals() { Threshold { least: 0.0, ..spare } } else { spare };
    check(JobScenario::HolderPauses, pause, &of_time);
    // A holder that renews is stopped in time by its deadline, unless it is paused.
    if design.renew.is_some() {
        return all;
    }
    check(JobScenario::Work, spare, &|cell, exact| above(cell, exact, 0.0, 1e9));
    let [least, most] = [-precision, precision].map(|error| design.harmful_drift(error).unwrap_or(1.0));
    let largest = LARGEST_DRIFT as f64 / 1e6;
    check(JobScenario::ClocksDrift, Threshold { least, most }, &|cell, exact| {
        above(cell, exact, largest, 1e6)
    });
    if design.is_on_redis() && spare.least > 0.0 {
        check(JobScenario::ClockJumps, spare, &of_time);
        check(JobScenario::ServerCrashes, around(design.harmless_downtime()), &below);
    }
    all
}

/// No design may have a wrong `safe` or a false alarm. One in a hundred may have a margin that is too large.
fn audit(seed: u64, count: u64) {
    let numbers = Vec::from_iter(super::numbers(count));
    let all = each_in_parallel(&numbers, threads(None), |number| flaws(&drawn(seed, *number)));
    let wrong = Vec::from_iter(numbers.iter().zip(&all).filter(|(_, flaws)| !flaws.is_empty()));
    println!("seed {seed}: {} of {} designs are wrong: {wrong:?}", wrong.len(), all.len());
    assert!(all.iter().flatten().all(|flaw| *flaw == Flaw::MarginTooLarge));
    assert!(wrong.len() * 100 <= all.len());
}

#[test]
#[ignore = "needs the gate"]
fn the_cells_are_exact_for_a_sample_of_designs() {
    audit(env_number("AUDIT_SEED").unwrap_or(1), 12);
}

/// In each of these, a few milliseconds decide the cell.
#[test]
#[ignore = "needs the gate"]
fn the_cells_are_exact_where_little_time_is_spare() {
    let quorum = Design {
        protocol: Protocol::Quorum,
        lease: 3.0,
        work: 0.0,
        renew: None,
        servers: Some(3),
        latency: 0.02,
    };
    let designs = [
        // Only a recorded run shows that the holder outlasts its lock.
        Design { work: 2.809, ..quorum },
        // A slow sync holds up the renewal.
        Design { lease: 1.0, work: 1.134, renew: Some(0.5), ..quorum },
        // The worst step escapes by the luck of the rival's polls.
        Design { work: 1.445, renew: Some(0.75), latency: 0.1, ..quorum },
        // The rival's own clock drifts while it waits for its moment.
        Design { protocol: Protocol::Raft, work: 2.305, latency: 0.1, ..quorum },
    ];
    assert_eq!(each_in_parallel(&designs, threads(None), flaws), [[], [], [], []]);
}

#[test]
#[ignore = "needs --long"]
fn the_cells_are_exact_for_new_designs() {
    audit(env_number("AUDIT_SEED").expect("AUDIT_SEED names the seed"), 100);
}

#[test]
#[ignore = "needs the gate"]
fn a_longer_lease_never_narrows_the_margin_for_pauses() {
    let seed = env_number("AUDIT_SEED").unwrap_or(2);
    let margin = |design: &Design| match cell(design, JobScenario::HolderPauses) {
        Tolerated::Margin(margin) => margin.tolerated(),
        other => panic!("{design:?} has no margin: {other:?}"),
    };
    let numbers = Vec::from_iter(super::numbers(crate::support::seeds(4, 40)));
    each_in_parallel(&numbers, threads(None), |number| {
        let design = drawn(seed, *number);
        let longer = Design { lease: design.lease * super::draw(1.1..3.0, seed, *number), ..design };
        assert!(margin(&longer) >= margin(&design), "{design:?} tolerates more than {longer:?}");
    });
}
