//! Very short runs, of which a search makes millions: two clients, one tenure each, one fault.

use fencepost_catalogue::catalogue;
use fencepost_sim::RunOptions;
use fencepost_sweep::SeedRunner;

const TEXT: &str = r#"
    title = "two clients, one tenure each, one pause"
    length = "1s"
    clients = { count = 2 }
    network = { latency = { min = "500us", max = "2ms" } }
    workload = { hold = "5ms", think = { min = "0ms", max = "20ms" }, per-owner = 1 }
    [variant.redis]
    lock = "redis"
    settings = { ttl = "100ms" }
    [[fault]]
    on = { event = "acquired", nth = 1, after = { min = "0ms", max = "10ms" } }
    pause = { who = "holder", hold = { min = "50ms", max = "200ms" } }
"#;

/// Runs the tiny benchmark scenario with consecutive seeds, as a thread of a sweep does.
pub struct Tiny {
    runner: SeedRunner<'static>,
    seed: u64,
}

impl Tiny {
    pub fn new() -> Tiny {
        let catalogue = Box::leak(Box::new(catalogue()));
        let scenario = Box::leak(Box::new(super::parse("tiny", TEXT, catalogue)));
        Tiny { runner: SeedRunner::new(catalogue, scenario.plans("redis")), seed: 0 }
    }

    /// Draws a plan, runs and judges it, and returns the number of delivered messages.
    pub fn run_next(&mut self) -> u64 {
        self.seed += 1;
        let (_, result) = self.runner.run(self.seed, RunOptions::default()).expect("the run completes");
        result.messages
    }
}
