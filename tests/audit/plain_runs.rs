//! Holds a cell against plain random runs, with the file's ranges and at their corners.

use super::answer::{Answer, Flaw, Margin, Safe, TOLERANCE};
use super::setting::{Column, Range, Setting};
use crate::support::{parse_scenario, run_plan};
use fencepost_sweep::Harm;

/// Each question gets this many runs, but no further round of them after this many steps of the simulator.
const RUNS: u64 = 200;
const STEPS: u64 = 1_000_000;

/// The faults that a plain run keeps: so many in a row of one kind, and all of other kinds.
type Kept<'a> = Option<(&'a str, usize)>;

pub fn check(setting: &Setting, answer: &Answer) -> Vec<(Flaw, String)> {
    let mut flaws = Vec::new();
    if answer.worst != Some(Harm::Data) {
        flaws.extend(first_flaw(setting, None, |harm| answer.misses(harm)));
    }
    for same in answer
        .margins
        .chunk_by(|one, next| (&one.fault, one.count, one.safe) == (&next.fault, next.count, next.safe))
    {
        flaws.extend(check_margins(setting, same));
    }
    flaws
}

/// Checks the margins of several harms that have the same count and size.
fn check_margins(setting: &Setting, same: &[Margin]) -> Vec<(Flaw, String)> {
    let Margin { fault: Some(fault), count, safe, .. } = &same[0] else { return Vec::new() };
    let judge = |flaw: Flaw| move |harm: Harm| same.iter().any(|it| it.harm == harm).then_some(flaw);
    let mut flaws = Vec::new();
    if *count > 1 {
        flaws.extend(first_flaw(setting, Some((fault, count - 1)), judge(Flaw::WrongCount)));
    }
    let size = match safe {
        // Of the two faults of `lag`, only the delay has the drawn size.
        _ if setting.column == Column::Lag && fault != "delay" => return flaws,
        Some(Safe::UpTo(safe)) if *safe > 0.0 => (safe / 100.0, safe / (1.0 + TOLERANCE)),
        Some(Safe::From(safe)) => (safe * (1.0 + TOLERANCE), safe * 1.5),
        _ => return flaws,
    };
    let on_safe_side = match setting.second {
        Some((column, _)) if column.kind() == Some(fault) => {
            Setting { second: Some((column, size)), ..setting.clone() }
        }
        _ => Setting { size, ..setting.clone() },
    };
    flaws.extend(first_flaw(&on_safe_side, Some((fault, *count)), judge(Flaw::MarginTooLarge)));
    flaws
}

fn corners(setting: &Setting) -> Vec<Setting> {
    let [whole, least, most]: [fn(Range) -> Range; 3] = [|it| it, |it| (it.0, it.0), |it| (it.1, it.1)];
    let corner = |[size, work, latency]: [fn(Range) -> Range; 3]| Setting {
        size: size(setting.size),
        second: setting.second.map(|(column, sizes)| (column, size(sizes))),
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

fn first_flaw(
    setting: &Setting,
    kept: Kept<'_>,
    judge: impl Fn(Harm) -> Option<Flaw>,
) -> Option<(Flaw, String)> {
    let corners = corners(setting);
    let scenarios = Vec::from_iter(corners.iter().map(|corner| parse_scenario("plain", &corner.text())));
    let mut steps = 0;
    for (seed, (corner, scenario)) in (0..RUNS).zip(corners.iter().zip(&scenarios).cycle()) {
        if steps > STEPS && seed % corners.len() as u64 == 0 {
            break;
        }
        let mut plan = scenario.plan("it", seed);
        if let Some((kind, count)) = kept {
            let spare = plan.faults.iter().filter(|it| it.what.word() == kind).count().saturating_sub(count);
            let (first, mut nth) = (seed as usize / corners.len() % (spare + 1), 0..);
            plan.faults
                .retain(|it| it.what.word() != kind || (first..first + count).contains(&nth.next().unwrap()));
        }
        let mut faults = [(corner.column, corner.size)].into_iter().chain(corner.second);
        if let Some((_, (_, longest))) = faults.find(|(column, _)| *column == Column::Crash) {
            // The end of a run restarts every server, which would make a late crash shorter than its size.
            plan.length.0 += (longest * 1e9) as u64;
        }
        let run = run_plan(&plan);
        steps += run.steps;
        let broken = run.judgement.properties.iter().filter(|it| it.verdict.is_violated());
        let offered = broken.map(|it| it.property).filter(|name| scenario.variants[0].offers(name));
        let flaws = offered.filter_map(|name| Some((judge(Harm::of_property(name))?, name)));
        if let Some((flaw, property)) = flaws.min() {
            let Setting { size, work, latency, .. } = corner;
            let values =
                format!("size {size:.6?}, work {work:.6?} and latency {latency:?}, keeping {kept:?}");
            return Some((flaw, format!("`plain.toml/it@{seed}` breaks `{property}` with {values}")));
        }
    }
    None
}
