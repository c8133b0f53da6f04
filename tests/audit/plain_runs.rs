//! Holds a cell against plain random runs, with the file's ranges and at their corners.

use super::answer::{Answer, Flaw, Safe, TOLERANCE};
use super::setting::{Column, Range, Setting};
use crate::support::{parse_scenario, run_plan};
use fencepost_sweep::Harm;

/// Each question gets this many runs, but no further round of them after this many steps of the simulator.
const RUNS: u64 = 200;
const STEPS: u64 = 1_000_000;

pub fn check(setting: &Setting, answer: &Answer) -> Vec<(Flaw, String)> {
    let mut flaws = Vec::new();
    if answer.worst != Some(Harm::Data) {
        flaws.extend(first_flaw(setting, |harm| answer.misses(harm)));
    }
    // Of the two faults of `lag`, only the delay has the drawn size.
    let margin =
        answer.margin.as_ref().filter(|(fault, _)| setting.column != Column::Lag || fault == "delay");
    let size = match margin {
        Some((_, Safe::UpTo(safe))) if *safe > 0.0 => (safe / 100.0, safe / (1.0 + TOLERANCE)),
        Some((_, Safe::From(safe))) => (safe * (1.0 + TOLERANCE), safe * 1.5),
        _ => return flaws,
    };
    flaws.extend(first_flaw(&Setting { size, ..setting.clone() }, |_| Some(Flaw::MarginTooLarge)));
    flaws
}

fn corners(setting: &Setting) -> Vec<Setting> {
    let [whole, least, most]: [fn(Range) -> Range; 3] = [|it| it, |it| (it.0, it.0), |it| (it.1, it.1)];
    let corner = |[size, work, latency]: [fn(Range) -> Range; 3]| Setting {
        size: size(setting.size),
        work: work(setting.work),
        latency: setting.latency.map(latency),
        ..setting.clone()
    };
    let all = [
        [whole, whole, whole],
        [most, most, whole],
        [least, most, whole],
        [most, whole, least],
        [most, most, most],
        [whole, least, whole],
    ];
    all.map(corner).into()
}

fn first_flaw(setting: &Setting, judge: impl Fn(Harm) -> Option<Flaw>) -> Option<(Flaw, String)> {
    let corners = corners(setting);
    let scenarios = Vec::from_iter(corners.iter().map(|corner| parse_scenario("plain", &corner.text())));
    let mut steps = 0;
    for (seed, (corner, scenario)) in (0..RUNS).zip(corners.iter().zip(&scenarios).cycle()) {
        if steps > STEPS && seed % corners.len() as u64 == 0 {
            break;
        }
        let mut plan = scenario.plan("it", seed);
        if corner.column == Column::Crash {
            // The end of a run restarts every server, which would make a late crash shorter than its size.
            plan.length.0 += (corner.size.1 * 1e9) as u64;
        }
        let run = run_plan(&plan);
        steps += run.steps;
        let broken = run.judgement.properties.iter().filter(|it| it.verdict.is_violated());
        let offered = broken.map(|it| it.property).filter(|name| scenario.variants[0].offers(name));
        if let Some(property) = offered.min_by_key(|name| Harm::of_property(name))
            && let Some(flaw) = judge(Harm::of_property(property))
        {
            let Setting { size, work, latency, .. } = corner;
            let values = format!("size {size:.6?}, work {work:.6?} and latency {latency:?}");
            return Some((flaw, format!("`plain.toml/it@{seed}` breaks `{property}` with {values}")));
        }
    }
    None
}
