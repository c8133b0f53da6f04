//! Benchmarks of the simulator: its overhead over a minimal event loop with the same workload, and how many
//! very short runs it completes per second.

mod support;

use criterion::{BenchmarkId, Criterion, SamplingMode, Throughput, criterion_group, criterion_main};
use std::time::Duration;
use support::{SIZES, contention::Contention, plans::Plans, run_baseline, tiny::Tiny};

fn messages(criterion: &mut Criterion) {
    for (clients, seconds) in SIZES {
        let mut group = criterion.benchmark_group(format!("messages/{clients}-clients"));
        group.sampling_mode(SamplingMode::Flat).sample_size(10).measurement_time(Duration::from_secs(3));
        let heap = || run_baseline(clients, seconds);
        group.throughput(Throughput::Elements(heap()));
        group.bench_function(BenchmarkId::from_parameter("heap"), |bencher| bencher.iter(heap));
        let contention = Contention::new(clients, seconds);
        for (name, judged) in [("bare", false), ("judged", true)] {
            group.throughput(Throughput::Elements(contention.run(judged)));
            group.bench_function(BenchmarkId::from_parameter(name), |bencher| {
                bencher.iter(|| contention.run(judged))
            });
        }
        group.finish();
    }
}

fn runs(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("runs");
    let mut tiny = Tiny::new();
    group.throughput(Throughput::Elements(1));
    group.bench_function("tiny, judged, with a fault", |bencher| bencher.iter(|| tiny.run_next()));
    let plans = Plans::new();
    group.sampling_mode(SamplingMode::Flat).sample_size(10).throughput(Throughput::Elements(plans.run(4)));
    group.bench_function("systematic plans", |bencher| bencher.iter(|| plans.run(4)));
    group.finish();
}

criterion_group!(benches, messages, runs);
criterion_main!(benches);
