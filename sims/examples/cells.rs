//! Runs the cells of `cargo xtask bench`. A cell is one engine with one number of clients.
//!
//! The workload is that of the baseline (`benches/support/heap_loop.rs`): clients contend for
//! one key with a lease of 1 s. A denied client waits 5 ms, a granted one holds the lock for
//! 2 ms, and a message takes 0.5 to 2 ms. There are five engines:
//!
//! - `heap` is the baseline itself.
//! - `bare` is the simulator without checks.
//! - `judged` is the simulator with every property judged.
//! - `tiny` has another workload and no baseline: many short judged runs, each of them drawn,
//!   begun and ended.
//! - `plans` has no baseline either: it runs plans of the systematic search, with all that
//!   the search does around them.
//!
//! Without an argument it prints the names of the cells. With a name it runs that cell and
//! prints `messages N` or `plans N`.

#[path = "../benches/support/cell.rs"]
mod cell;
#[path = "../benches/support/heap_loop.rs"]
mod heap_loop;
#[path = "../benches/support/plans.rs"]
mod plans;
#[path = "../benches/support/tiny.rs"]
mod tiny;

use cell::Cell;
use plans::Plans;
use tiny::Tiny;

/// The same allocator as in the `fencepost` binary.
#[global_allocator]
static ALLOCATOR: fencepost_sim::RunAllocator = fencepost_sim::RunAllocator;

/// The benchmark sizes: number of clients, and seconds of virtual time. Each is large enough to make the
/// start-up cost negligible.
const SIZES: [(usize, u64); 3] = [(5, 20), (100, 4), (10_000, 1)];
/// The name of the benchmark of very short runs, and its number of runs.
const TINY: (&str, usize) = ("tiny/2", 2_000);
/// The name of the systematic search's benchmark, and its sampling rate: one in 40 first faults.
const PLANS: (&str, usize) = ("plans/2", 40);

/// Callgrind counts only the instructions inside this function, which leaves out start-up and parsing.
#[inline(never)]
#[unsafe(no_mangle)]
fn measured(work: &mut dyn FnMut() -> u64) -> u64 {
    std::hint::black_box(work())
}

fn main() {
    let Some(name) = std::env::args().nth(1) else {
        for engine in ["heap", "bare", "judged"] {
            SIZES.iter().for_each(|(clients, _)| println!("{engine}/{clients}"));
        }
        println!("{}\n{}", TINY.0, PLANS.0);
        return;
    };
    if name == PLANS.0 {
        let plans = Plans::new();
        println!("plans {}", measured(&mut || plans.run(PLANS.1)));
        return;
    }
    if name == TINY.0 {
        let mut tiny = Tiny::new();
        println!("messages {}", measured(&mut || (0..TINY.1).map(|_| tiny.run_next()).sum()));
        return;
    }
    let parts = name.split_once('/').and_then(|(engine, clients)| Some((engine, clients.parse().ok()?)));
    let size = parts.and_then(|(engine, clients)| {
        SIZES.iter().find(|(size, _)| *size == clients).map(|(_, seconds)| (engine, clients, *seconds))
    });
    let Some((engine, clients, seconds)) = size else {
        eprintln!("there is no cell `{name}`; without an argument all are listed");
        std::process::exit(254);
    };
    let messages = match engine {
        "heap" => measured(&mut || heap_loop::run(clients, seconds * 1_000_000_000, 7).messages),
        engine => {
            let cell = Cell::new(clients, seconds);
            measured(&mut || cell.run(engine == "judged"))
        }
    };
    println!("messages {messages}");
}
