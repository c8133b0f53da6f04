//! Runs one benchmark of `cargo xtask bench` once, so that its instructions and memory can be measured.
//!
//! A name has the form `<engine>/<clients>`. There are five engines:
//!
//! - `heap` is the baseline, a minimal event loop (`benches/support/heap_loop.rs`).
//! - `bare` is the simulator on the same workload, without checks.
//! - `judged` is the same with every property judged.
//! - `tiny` draws, runs and judges many very short runs.
//! - `plans` runs a part of the systematic search.
//!
//! Without an argument it lists the names. With a name it prints how many messages, runs or plans were done,
//! and on Linux the peak memory.

#[path = "../benches/support/mod.rs"]
mod support;

use support::{SIZES, contention::Contention, plans::Plans, run_baseline, tiny::Tiny};

const TINY_RUNS: u64 = 2_000;
/// The `plans` benchmark injects pairs of faults, and samples one in this many choices of the first fault.
const PLAN_SAMPLING: usize = 40;

/// Callgrind counts only the instructions inside this function, which leaves out start-up and parsing.
#[inline(never)]
#[unsafe(no_mangle)]
fn measured(work: &mut dyn FnMut() -> u64) -> u64 {
    std::hint::black_box(work())
}

/// Runs the benchmark with this name and returns its count; `None` if there is no such benchmark.
fn run(name: &str) -> Option<u64> {
    let (engine, clients) = name.split_once('/')?;
    let size = SIZES.into_iter().find(|(size, _)| size.to_string() == clients);
    Some(match (engine, size) {
        ("heap", Some((clients, seconds))) => measured(&mut || run_baseline(clients, seconds)),
        ("bare" | "judged", Some((clients, seconds))) => {
            let contention = Contention::new(clients, seconds);
            measured(&mut || contention.run(engine == "judged"))
        }
        _ if name == "tiny/2" => {
            let mut tiny = Tiny::new();
            measured(&mut || (0..TINY_RUNS).map(|_| tiny.run_next()).sum());
            TINY_RUNS
        }
        _ if name == "plans/2" => {
            let plans = Plans::new();
            measured(&mut || plans.run(PLAN_SAMPLING))
        }
        _ => return None,
    })
}

fn main() {
    let Some(name) = std::env::args().nth(1) else {
        for engine in ["heap", "bare", "judged"] {
            SIZES.iter().for_each(|(clients, _)| println!("{engine}/{clients}"));
        }
        return println!("tiny/2\nplans/2");
    };
    let Some(count) = run(&name) else {
        eprintln!("there is no benchmark `{name}`; without an argument all are listed");
        std::process::exit(254);
    };
    println!("count {count}");
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    if let Some(peak) = status.lines().find_map(|line| line.strip_prefix("VmHWM:")) {
        println!("peak {}", peak.trim());
    }
}
