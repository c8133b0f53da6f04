//! Holds the margins of each preset against its real library.
//!
//! The search finds how much of a cut, a pause and a restart the preset tolerates. Then faults just below and above that
//! size strike between each request of a holder and its reply, in the preset and in the library. For each call, both
//! have to give two holders, or neither. Leases are 10 s.

use crate::support::{ROOT, TempProject};
use fencepost_job::{JobScenario, Request, Tolerated, WhatIf};
use fencepost_model::property_name::EXCLUSIVE_BELIEF;
use fencepost_model::{Call, ClientEvent, EventKind, Instant, ProcessRole, Span, TraceEvent};
use fencepost_scenario::{Job, Scenario, parse};
use fencepost_sim::{RunResult, Runtime};
use fencepost_sweep::store::StoredMargin;
use fencepost_sweep::{Catalogue, Harm, StopFlag, run_guarded};
use serde_json::Value;
use std::sync::LazyLock;

static CATALOGUE: LazyLock<Catalogue> = LazyLock::new(fencepost_catalogue::catalogue);

const LEASE: Span = Span::from_secs(10);
/// Work that fits into the lease.
const SHORT_WORK: Span = Span::from_millis(1_500);
/// Work that needs renewals. It also outlasts a rival that waits for a whole lease, gets a time-out, and asks again.
const LONG_WORK: Span = Span::from_secs(20);
/// The time of every message.
const LATENCY: Span = Span::from_millis(10);
/// The sizes that are tried where the search finds no margin, in milliseconds.
const SAFE_SIZES: [u64; 4] = [1_000, 4_000, 8_000, 20_000];
/// A harmful fault is this far from its margin, because etcd and its client each check their leases twice a second.
const TIMER_STEP: Span = Span::from_secs(1);
/// Later renewals only repeat the first ones.
const LAST_RENEWAL: Span = Span::from_secs(6);
const RUN: &str = "run world.toml --no-store --format json";
const CALLS: [&str; 3] = ["acquire", "extend", "release"];

#[derive(Clone, Copy, Debug)]
enum Strike {
    Cut,
    Pause,
    Restart,
}

impl Strike {
    const fn cell(self) -> JobScenario {
        match self {
            Strike::Cut => JobScenario::ServersLost,
            Strike::Pause => JobScenario::HolderPauses,
            Strike::Restart => JobScenario::ServerCrashes,
        }
    }

    /// The faults for a request that leaves at `sent`. Each strikes while its reply is on the way. A cut and a pause
    /// also strike just before it leaves, which is the worst moment for a renewal.
    fn faults(self, sent: Span, size: Span) -> Vec<String> {
        let what = match self {
            Strike::Cut => format!("partition = {{ who = 'c1', from = 'servers', hold = '{size}' }}"),
            Strike::Pause => format!("pause = {{ who = 'c1', hold = '{size}' }}"),
            Strike::Restart => format!("power-cut = {{ who = 'server', restart-after = '{size}' }}"),
        };
        let half = Span(LATENCY.0 / 2);
        let before = (!matches!(self, Strike::Restart)).then_some(sent.saturating_sub(half));
        let moments = [before, Some(sent + LATENCY + half)];
        moments.into_iter().flatten().map(|at| format!("[[fault]]\nat = '{at}'\n{what}")).collect()
    }
}

/// A request of the first holder: its call, and when it leaves in a run without faults.
type Sent = (&'static str, Span);

/// A preset, and the library of the same name in `systems/libraries`.
struct Pair {
    name: &'static str,
    options: &'static str,
    /// Settings that override the preset.
    settings: &'static str,
    work: Span,
    project: TempProject,
}

impl Pair {
    fn new(name: &'static str, options: &'static str, work: Span) -> Pair {
        // `replay` finds a system only in the folder `systems`, and the files name their neighbours.
        let project = TempProject::new();
        for (folder, link) in [("libraries", "systems"), ("python", "python"), ("go", "go")] {
            std::os::unix::fs::symlink(format!("{ROOT}/systems/{folder}"), project.path(link)).unwrap();
        }
        Pair { name, options, settings: "", work, project }
    }

    /// A world in which `c1` gets the lock first, and `c2` waits for it. TCP can double a fault of this `size`.
    fn world(&self, lock: &str, fault: &str, size: Span) -> String {
        let (work, length) = (self.work, self.work + LEASE + size.saturating_mul(2));
        // Redisson has one timer for all locks. The one that the warm-up has started ends within this time.
        let think = if work > LEASE { "4s" } else { "10ms" };
        format!(
            "format = 3\ntitle = 'A strike'\nseeds = 1\nlength = '{length}'\nclients.count = 2\n\
             network.latency = '{LATENCY}'\n[workload]\nhold = '{work}'\nthink = '{think}'\npatience = '60s'\n\
             last-arrives = '500ms'\nobeys-deadline = false\n[variant.it]\n{lock}\n{fault}"
        )
    }

    fn preset_keys(&self) -> String {
        let Pair { name, options, settings, .. } = self;
        format!("lock = {{ preset = '{name}', {options} }}\nsettings = {{ {settings} }}")
    }

    fn preset(&self, fault: &str, size: Span) -> Scenario {
        let lock = self.preset_keys();
        parse("world", "world.toml", &self.world(&lock, fault, size), &CATALOGUE.vocabulary()).unwrap()
    }

    fn run_preset(&self, fault: &str, size: Span) -> RunResult {
        run_guarded(&CATALOGUE, &self.preset(fault, size).plan("it", 0), Runtime::best(), true).unwrap()
    }

    /// The output of a command on the library's world.
    fn run_library(&self, command: &str, fault: &str, size: Span) -> String {
        self.project.write("world.toml", self.world(&format!("lock = 'real-{}'", self.name), fault, size));
        let output = self.project.run(command);
        assert!(output.code <= 2, "{}{}", output.stdout, output.stderr);
        output.stdout
    }

    /// The sizes to try, each with whether the preset is said to tolerate it.
    fn sizes(&self, strike: Strike) -> Vec<(Span, bool)> {
        let job = Job { lease: Some(LEASE), work: Some(self.work), ..Job::default() };
        let row =
            Request::of_locks(&CATALOGUE, &self.preset("", Span::ZERO).variants, job).unwrap().rows.remove(0);
        let what_if = WhatIf { catalogue: &CATALOGUE, runtime: Runtime::best(), stop: &StopFlag::new() };
        let margin_of = |harm| match what_if.tolerated(&row, strike.cell(), harm) {
            Tolerated::All => None,
            Tolerated::Margin(margin) => Some(margin),
            Tolerated::Unknown(why) => panic!("{} has no margin for {strike:?}: {why}", self.name),
        };
        let Some(margin) = margin_of(Harm::Exclusion) else {
            return SAFE_SIZES.map(|size| (Span::from_millis(size), true)).into();
        };
        // A lock can be granted twice long after its first holder is done. The margin of the data is nearer to two holders.
        let of_data = (margin.property != EXCLUSIVE_BELIEF).then(|| margin_of(Harm::Data)).flatten();
        let further = of_data.iter().flat_map(around).map(|(size, _)| (size, false));
        around(&margin).into_iter().chain(further).collect()
    }

    fn requests_of_preset(&self) -> Vec<Sent> {
        let run = self.run_preset("", Span::ZERO);
        let (mut call, mut all) = ("acquire", Vec::new());
        for event in &run.history {
            match event.kind {
                EventKind::Client(ClientEvent::BeliefStarted { .. }) => call = "extend",
                EventKind::Client(ClientEvent::Invoked { call: Call::Release, .. }) => call = "release",
                EventKind::Client(ClientEvent::Returned { call: Call::Release, .. }) => break,
                EventKind::Trace(TraceEvent::Sent { source, target, .. })
                    if run.roster.process(source) == "c1"
                        && run.roster.processes[target.index()].role == ProcessRole::Server =>
                {
                    all.push((call, event.at.since(Instant::START)));
                }
                _ => {}
            }
        }
        worth_a_strike(all)
    }

    /// Reads lines such as `0.010s c1 to node-1 (acquire 1): SET …`.
    fn requests_of_library(&self) -> Vec<Sent> {
        let log = self.run_library("replay world.toml/it@0 --log", "", Span::ZERO);
        let sent = log.lines().filter_map(|line| {
            let [_, "c1", "to", _, kind, ..] = Vec::from_iter(line.split_whitespace())[..] else {
                return None;
            };
            let call = CALLS.into_iter().find(|call| kind.strip_prefix('(') == Some(call))?;
            Some((call, time_of(line)))
        });
        // The second answer of the client is that to its release. It does not wait for what it sends from then on.
        let answers = log.lines().filter(|line| !line.contains("(warm-up)") && line.contains(" c1 "));
        let released = answers.filter(|line| line.contains('←')).nth(1).map(time_of).unwrap();
        worth_a_strike(sent.take_while(|(_, at)| *at < released).collect())
    }

    fn preset_has_two_holders(&self, fault: &str, size: Span) -> bool {
        self.run_preset(fault, size).judgement.of(EXCLUSIVE_BELIEF).unwrap().is_violated()
    }

    fn library_has_two_holders(&self, fault: &str, size: Span) -> bool {
        let row = row_in(&self.run_library(RUN, fault, size));
        let properties = row["tally"]["properties"].as_array().unwrap();
        let counts = properties.iter().find(|it| it["property"] == EXCLUSIVE_BELIEF).unwrap();
        assert_eq!(counts["unclear"], 0, "{fault}\n{row}");
        counts["broken"] != 0
    }

    /// Describes each call, fault and size at which the library differs from the preset or from its margin.
    fn disagreements(&self, strikes: &[Strike]) -> Vec<String> {
        let (of_preset, of_library) = (self.requests_of_preset(), self.requests_of_library());
        let (mut all, mut has_harm) = (Vec::new(), false);
        for &strike in strikes {
            let sizes = self.sizes(strike);
            assert!(!sizes.is_empty(), "{} breaks without a fault", self.name);
            for (size, is_tolerated) in sizes {
                for call in CALLS {
                    let faults = |requests: &[Sent]| {
                        let of_call = requests.iter().filter(|(it, _)| *it == call);
                        Vec::from_iter(of_call.flat_map(|(_, sent)| strike.faults(*sent, size)))
                    };
                    let preset = faults(&of_preset).iter().any(|it| self.preset_has_two_holders(it, size));
                    let library = faults(&of_library).iter().any(|it| self.library_has_two_holders(it, size));
                    let case = format!(
                        "{}: {strike:?} of {size} in {call}: tolerated {is_tolerated}, two holders in the preset \
                         {preset}, in the library {library}",
                        self.name
                    );
                    println!("{case}");
                    has_harm |= library;
                    all.extend((preset != library || library && is_tolerated).then_some(case));
                }
            }
        }
        assert!(has_harm, "no strike gave {} two holders", self.name);
        all
    }

    /// The longest outage of the preset and of the library, if the only release of `c1` is lost.
    fn outages_after_lost_release(&self) -> [Span; 2] {
        let fault =
            "workload.per-owner = 1\n[[fault]]\nmessage = { kind = 'release', client = 'c1', lose = true }";
        self.project.write("world.toml", self.world(&self.preset_keys(), fault, LEASE));
        let outages = [self.project.run(RUN).stdout, self.run_library(RUN, fault, LEASE)]
            .map(|lines| row_in(&lines)["tally"]["longest_outage"].as_str().unwrap().parse().unwrap());
        println!("{}: outages of the preset and of the library: {outages:?}", self.name);
        outages
    }

    fn assert_same_outage_after_lost_release(&self) {
        let [preset, library] = self.outages_after_lost_release();
        assert!(library > Span(LEASE.0 / 2) && preset.0.abs_diff(library.0) <= Span::from_millis(300).0);
    }

    fn assert_agrees(&self) {
        assert_eq!(self.disagreements(&[Strike::Cut, Strike::Pause, Strike::Restart]), [""; 0]);
    }
}

/// The event `row` in the JSON output of `run`.
fn row_in(lines: &str) -> Value {
    let mut events = lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    events.find(|it| it["event"] == "row").unwrap()
}

/// The time at the beginning of a line of the log.
fn time_of(line: &str) -> Span {
    Span::from_millis(line.split_whitespace().next().unwrap().replace(['.', 's'], "").parse().unwrap())
}

/// A size on the safe side of a margin, and one on the other. For a restart, the longer one may be the safe one.
fn around(margin: &StoredMargin) -> Vec<(Span, bool)> {
    let beyond = |size: u64, step: u64, is_longer: bool| {
        Span::from_millis(Span(if is_longer { size + step } else { size.saturating_sub(step) }).as_millis())
    };
    let is_longer_safe = margin.safe > margin.breaks;
    let safe = margin.safe.map(|size| (beyond(size, size / 10, is_longer_safe), true));
    // After a restart, the rival needs time to reconnect while the holder still works, and libraries back off.
    let step = |size| if is_longer_safe { size / 4 * 3 } else { TIMER_STEP.0 };
    let breaks = margin.breaks.map(|size| (beyond(size, step(size), !is_longer_safe), false));
    safe.into_iter().chain(breaks).filter(|(size, _)| *size > Span::ZERO).collect()
}

/// Leaves out late renewals, and requests that leave together with another.
fn worth_a_strike(mut requests: Vec<Sent>) -> Vec<Sent> {
    let last_renewal = requests[0].1 + LAST_RENEWAL;
    requests.retain(|(call, sent)| *call != "extend" || *sent < last_renewal);
    requests.dedup();
    assert!(
        ["acquire", "release"].iter().all(|call| requests.iter().any(|it| it.0 == *call)),
        "{requests:?}"
    );
    requests
}

fn redisson() -> Pair {
    Pair::new("redisson-rlock", "lockWatchdogTimeout = '10s'", LONG_WORK)
}

fn node_redlock() -> Pair {
    Pair::new("node-redlock", "duration = '10s'", SHORT_WORK)
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn node_redlock_survives_the_same_cuts_as_its_preset_only_with_late_grants() {
    assert_eq!(node_redlock().disagreements(&[Strike::Cut]), [""; 0]);
    let careful = Pair { settings: "late-grant = false", ..node_redlock() }.disagreements(&[Strike::Cut]);
    assert!(careful.iter().any(|it| it.contains("in acquire: tolerated true")), "{careful:?}");
}

#[test]
#[ignore = "needs --long, tracing, examples, redis-server"]
fn node_redlock_has_the_margins_of_its_preset() {
    node_redlock().assert_agrees();
}

#[test]
#[ignore = "needs --long, tracing, examples, redis-server"]
fn redis_py_has_the_margins_of_its_preset() {
    Pair::new("redis-py", "timeout = '10s'", SHORT_WORK).assert_agrees();
}

#[test]
#[ignore = "needs --long, tracing, examples, redis-server"]
fn redsync_has_the_margins_of_its_preset() {
    Pair::new("redsync", "WithExpiry = '10s'", SHORT_WORK).assert_agrees();
}

#[test]
#[ignore = "needs --long, tracing, examples, redis-server"]
fn redisson_has_the_margins_of_its_preset() {
    redisson().assert_agrees();
}

#[test]
#[ignore = "needs --long, tracing, examples, etcd"]
fn the_mutex_of_etcd_has_the_margins_of_its_preset() {
    Pair::new("etcd-mutex", "WithTTL = '10s', members = 1, watches-done = true", LONG_WORK).assert_agrees();
}

/// The library's timer is late, so it loses its lease in a pause that is shorter than two thirds of the lease.
#[test]
#[ignore = "needs the gate"]
fn the_preset_of_redisson_needs_its_late_timer_to_lose_the_lease_as_early_as_the_library() {
    let size = Span::from_millis(6_600);
    let is_harmed = |pair: &Pair, call: &str| {
        let requests = pair.requests_of_preset().into_iter().filter(|(it, _)| *it == call);
        let mut faults = requests.flat_map(|(_, sent)| Strike::Pause.faults(sent, size));
        faults.any(|fault| pair.preset_has_two_holders(&fault, size))
    };
    let punctual = Pair { settings: "timer-lag = '0s'", ..redisson() };
    for call in ["acquire", "extend"] {
        assert!(is_harmed(&redisson(), call), "{call}");
        assert!(!is_harmed(&punctual, call), "{call}");
    }
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn redis_py_has_the_outage_of_its_preset_after_a_lost_release() {
    Pair::new("redis-py", "timeout = '10s'", SHORT_WORK).assert_same_outage_after_lost_release();
}

/// The library's watchdog runs until `unlock` has timed out, after 3 s. So it can renew the lease once more.
#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn redisson_has_the_outage_of_its_preset_after_a_lost_release() {
    Pair { work: Span::from_millis(100), ..redisson() }.assert_same_outage_after_lost_release();
    let [preset, renewed_again] = Pair { work: SHORT_WORK, ..redisson() }.outages_after_lost_release();
    assert!((preset..=preset + SHORT_WORK + Span::from_secs(3)).contains(&renewed_again));
}
