//! Measures how fast recorded histories are judged, with and without reading them from JSON Lines.
//!
//! Targets: 5 million calls per second without reading, 100 MB per second with it, and a definite
//! verdict for every history.
//!
//! The baseline is Stateright's linearizability tester. It only gets short histories of 2 clients,
//! because its time and memory grow faster than the length.

use criterion::{BenchmarkId, Criterion, Throughput, criterion_group, criterion_main};
use fencepost_history::read::{Format, Reader};
use fencepost_history::{
    Action, HistoryEvent, HistoryJudge, HistoryRules, HistoryVerdict, Model, Phase, judge_all,
};
use stateright::semantics::{ConsistencyTester, LinearizabilityTester, SequentialSpec};
use std::fmt::Write;
use std::hint::black_box;

#[derive(Clone, Copy)]
struct Shape {
    calls: usize,
    clients: usize,
    /// Percentage of calls whose outcome is unknown, half of them acquires and half releases.
    unknown: usize,
    /// Whether the history contains a double grant.
    planted: bool,
}

/// A history in JSON Lines, in which all clients get the lock in turn.
fn text(shape: Shape) -> String {
    let Shape { calls, clients, unknown, planted } = shape;
    let mut text = String::new();
    let mut names: Vec<usize> = (0..clients).collect();
    let (mut t, mut token, mut made) = (1_763_640_000_000_000_000_u64, 0, 0);
    let mut line = |who: usize, op: &str, token: Option<u64>| {
        t += 1_000;
        let end = token.map(|token| format!(", \"token\": {token}")).unwrap_or_default();
        writeln!(text, "{{\"t\": {t}, \"who\": \"pod-{who}\", \"lock\": \"orders\", \"op\": \"{op}\"{end}}}")
            .unwrap();
    };
    names.iter().for_each(|name| line(*name, "acquiring", None));
    // Give an unknown outcome to calls at regular intervals. The offset 37 is arbitrary, but must be odd,
    // because this closure only sees odd call numbers.
    let is_unknown = |made: usize| unknown > 0 && made % (200 / unknown) == 37 % (200 / unknown);
    while made < calls {
        let turn = (made / 2) % clients;
        made += 1;
        if is_unknown(made) {
            line(names[turn], "unknown", None);
            names[turn] += clients;
            made += 1;
            line(names[turn], "acquiring", None);
            continue;
        }
        token += 1;
        line(names[turn], "acquired", Some(token));
        if planted && made > calls * 9 / 10 && made < calls * 9 / 10 + 3 {
            token += 1;
            line(names[(turn + 1) % clients], "acquired", Some(token));
            line(names[(turn + 1) % clients], "releasing", None);
            line(names[(turn + 1) % clients], "released", None);
            line(names[(turn + 1) % clients], "acquiring", None);
        }
        line(names[turn], "releasing", None);
        made += 1;
        if is_unknown(made + 1) {
            line(names[turn], "unknown", None);
            names[turn] += clients;
        } else {
            line(names[turn], "released", None);
        }
        line(names[turn], "acquiring", None);
    }
    text
}

fn events(text: &str) -> Vec<HistoryEvent> {
    let mut reader = Reader::open(text.as_bytes(), Some(Format::Lines)).unwrap();
    std::iter::from_fn(|| reader.next_event().unwrap()).collect()
}

fn judged(rules: HistoryRules, events: &[HistoryEvent]) -> bool {
    match HistoryJudge::new(rules).judge(events).worst() {
        HistoryVerdict::Violated(_) => false,
        HistoryVerdict::Holds | HistoryVerdict::NotOffered => true,
        HistoryVerdict::Unclear(doubt) => panic!("a history within the assumptions is unclear: {doubt:?}"),
    }
}

fn calls_of(events: &[HistoryEvent]) -> u64 {
    events.iter().filter(|event| event.phase == Phase::Invoke).count() as u64
}

fn fenced(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("fenced");
    group.sample_size(10).warm_up_time(std::time::Duration::from_millis(300));
    group.measurement_time(std::time::Duration::from_millis(1_500));
    for calls in [10_000, 100_000, 1_000_000] {
        for clients in [8, 64] {
            for (unknown, planted) in [(0, false), (0, true), (4, false), (4, true)] {
                let shape = Shape { calls, clients, unknown, planted };
                let events = events(&text(shape));
                let rules = HistoryRules::of(Model::Fenced);
                assert_eq!(judged(rules, &events), !planted, "{calls} {clients} {unknown}");
                let name =
                    format!("{calls}/{clients} clients/{unknown} %{}", if planted { "/double" } else { "" });
                group.throughput(Throughput::Elements(calls_of(&events)));
                group.bench_function(BenchmarkId::new("judge", name), |bencher| {
                    bencher.iter(|| judged(rules, black_box(&events)));
                });
            }
        }
    }
    group.finish();
}

fn ownerless(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("ownerless");
    group.sample_size(10).measurement_time(std::time::Duration::from_millis(1_500));
    let shape = Shape { calls: 1_000_000, clients: 64, unknown: 0, planted: false };
    let events = events(&text(shape));
    assert!(events.iter().all(|event| event.action != Action::Lost));
    group.throughput(Throughput::Elements(calls_of(&events)));
    group.bench_function("judge/1000000/64 clients", |bencher| {
        bencher.iter(|| judged(HistoryRules::of(Model::Mutex), black_box(&events)));
    });
    group.finish();
}

fn read_and_judge(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("lines");
    group.sample_size(10).measurement_time(std::time::Duration::from_millis(1_500));
    for calls in [10_000, 1_000_000] {
        let text = text(Shape { calls, clients: 64, unknown: 4, planted: false });
        group.throughput(Throughput::Bytes(text.len() as u64));
        group.bench_function(BenchmarkId::new("read and judge", calls), |bencher| {
            bencher.iter(|| {
                let mut reader = Reader::open(black_box(text.as_bytes()), None).unwrap();
                judge_all(&mut reader, HistoryRules::of(Model::Fenced)).unwrap()
            });
        });
    }
    group.finish();
}

/// The same holdings as our own JSON Lines, which is the baseline, and in the forms of other loggers.
fn logs(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("logs");
    group.sample_size(10).measurement_time(std::time::Duration::from_millis(1_500));
    for (name, form) in [
        ("own", r#"{"t": "TIME", "who": "WHO", "lock": "orders", "op": "OP"}"#),
        (
            "pino",
            r#"{"level": 30, "time": "TIME", "pid": 7, "hostname": "WHO", "key": "orders", "msg": "lock OP"}"#,
        ),
        ("python", "TIME - shop.locks - INFO - WHO OP lock orders"),
        (
            "spring",
            "TIME  INFO 4121 --- [shop] [nio-8080-exec-1] c.e.shop.OrderLock   : Lock OP: key=orders, owner=WHO",
        ),
    ] {
        let line = |n: usize| {
            let time = format!("2026-03-10T12:{:02}:{:02}.{:03}Z", n / 60_000, n / 1_000 % 60, n % 1_000);
            let line = form.replace("TIME", &time).replace("WHO", &format!("worker-{}", n / 2 % 8));
            line.replace("OP", ["acquired", "released"][n % 2]) + "\n"
        };
        let text: String = (0..100_000).map(line).collect();
        group.throughput(Throughput::Bytes(text.len() as u64));
        group.bench_function(name, |bencher| {
            bencher.iter(|| {
                let mut reader = Reader::open(black_box(text.as_bytes()), None).unwrap();
                assert_eq!(judge_all(&mut reader, HistoryRules::of(Model::Fenced)).unwrap().events, 100_000);
            });
        });
    }
    group.finish();
}

#[derive(Clone, Debug, Default)]
struct Lock {
    holder: Option<u32>,
    token: u64,
}

#[derive(Clone, Debug, PartialEq)]
enum Op {
    Acquire(u32),
    Release(u32),
}

impl SequentialSpec for Lock {
    type Op = Op;
    /// The token that an acquire returns; 0 for a release.
    type Ret = u64;

    fn invoke(&mut self, op: &Op) -> u64 {
        match op {
            Op::Acquire(who) => {
                self.holder = Some(*who);
                self.token += 1;
                self.token
            }
            Op::Release(_) => {
                self.holder = None;
                0
            }
        }
    }

    fn is_valid_step(&mut self, op: &Op, token: &u64) -> bool {
        let is_legal = match op {
            Op::Acquire(_) => self.holder.is_none() && *token > self.token,
            Op::Release(who) => self.holder == Some(*who),
        };
        if is_legal {
            self.invoke(op);
            self.token = self.token.max(*token);
        }
        is_legal
    }
}

fn stateright_accepts(events: &[HistoryEvent]) -> bool {
    let mut tester = LinearizabilityTester::new(Lock::default());
    for event in events {
        let who = event.who.0;
        let op = if event.action == Action::Acquire { Op::Acquire(who) } else { Op::Release(who) };
        let taken = match event.phase {
            Phase::Invoke => tester.on_invoke(who, op),
            _ => tester.on_return(who, event.token.unwrap_or(0)),
        };
        taken.expect("one call at a time, of each client");
    }
    tester.is_consistent()
}

fn baseline(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("two clients");
    group.sample_size(10).warm_up_time(std::time::Duration::from_millis(300));
    group.measurement_time(std::time::Duration::from_millis(1_500));
    for calls in [100, 300, 1_000, 3_000] {
        let events = events(&text(Shape { calls, clients: 2, unknown: 0, planted: false }));
        let rules = HistoryRules::of(Model::Fenced);
        assert!(judged(rules, &events) && stateright_accepts(&events), "both say that it is legal");
        group.throughput(Throughput::Elements(calls_of(&events)));
        group.bench_function(BenchmarkId::new("judge", calls), |bencher| {
            bencher.iter(|| judged(rules, black_box(&events)));
        });
        group.bench_function(BenchmarkId::new("stateright", calls), |bencher| {
            bencher.iter(|| stateright_accepts(black_box(&events)));
        });
    }
    group.finish();
}

criterion_group!(benches, fenced, ownerless, read_and_judge, logs, baseline);
criterion_main!(benches);
