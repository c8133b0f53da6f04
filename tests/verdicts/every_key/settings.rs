//! The settings of every lock, and the options of every preset.

use super::assert_none;
use crate::support::{CATALOGUE, is_long, run_plan};
use fencepost_model::{
    ClaimContext, Distribution, SettingKind, SettingSpec, SettingValue, Span, UnusedValue,
};
use fencepost_scenario::{Scenario, Vocabulary, parse};
use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::sync::LazyLock;

static VOCABULARY: LazyLock<Vocabulary> = LazyLock::new(|| CATALOGUE.vocabulary());

/// Faults of clients and servers, under which nearly every time-out is reached.
const FAULTS: &str = "
fault = [
  { every = { min = '4s', max = '9s' }, kill = { who = 'server', restart-after = { min = '1ms', max = '12s' } } },
  { every = { min = '4s', max = '9s' }, partition = { who = 'holder', hold = { min = '100ms', max = '40s' } } },
  { every = { min = '9s', max = '20s' }, power-cut = { who = 'server', restart-after = '100ms' } },
  { every = { min = '9s', max = '20s' }, partition = { who = 'replica', hold = { min = '1s', max = '9s' } } },
  { every = { min = '9s', max = '20s' }, partition = { who = 'server', hold = { min = '1s', max = '20s' } } },
  { every = { min = '9s', max = '20s' }, kill = { who = 'client', restart-after = '1s' } },
  { every = { min = '9s', max = '20s' }, pause = { who = 'holder', hold = { min = '1s', max = '12s' } } },
  { every = { min = '5s', max = '9s' }, evict = { who = 'server' } },
  { at = '33s', jump = { who = 'holder', by = '20s' } },
]
";

/// An outage that outlasts the link to a replica, and nothing else that would make the replica start afresh.
const LONG_OUTAGE: &str = "fault = [{ at = '1s', partition = { who = 'replica', hold = '70s' } }]\n";

/// The length in seconds, the faults and the workload of the runs, which take turns.
const KINDS_OF_RUNS: [(u64, &str, &str); 6] = [
    (40, FAULTS, "use = 'nested'\nhold = '1ms'\nthink = '1ms'"),
    (40, FAULTS, "hold = { min = '10ms', max = '25s' }\npatience = '40s'"),
    (40, FAULTS, "use = 'nested'\ntakes = ['a', 'b']\nreaders = '30%'\nextend-every = '20ms'"),
    (40, FAULTS, "hold = { min = '10ms', max = '2s' }\nreaders = '50%'\nobeys-deadline = false"),
    (120, FAULTS, "hold = '100s'\npatience = '1s'\nthink = '5s'"),
    (90, LONG_OUTAGE, "hold = '1s'\nthink = '50s'"),
];

/// The number of runs of these kinds.
const MIXED_RUNS: usize = 90;

/// A client to cut off, and the workload that gives it its part.
type SilentClient = (&'static str, &'static str);

const HOLDER: SilentClient = ("holder", "hold = '8050s'\npatience = '8100s'");
const WAITER: SilentClient = (
    "c3",
    "hold = '1100s'\nper-owner = 1\npatience = '8100s'\nextend-every = '2500ms'\nlast-arrives = '200ms'",
);

/// Partitions for one further run each. Two settings of TCP keepalives differ only if a partition ends between their
/// last probes, which can be over two hours away.
const LONG_SILENCES: [(SilentClient, &str); 8] = [
    (HOLDER, "606500ms"),
    (HOLDER, "1000s"),
    (HOLDER, "7260s"),
    (HOLDER, "7300s"),
    (HOLDER, "7500s"),
    (HOLDER, "8000s"),
    (WAITER, "606500ms"),
    (WAITER, "1000s"),
];

/// Pauses for one further run each. They hold up the replies to acquires for most of the usual lease.
const LATE_GRANTS: [&str; 2] = ["7500ms", "8500ms"];

/// The last run, whose holder is paused for longer than the 8 hours after which MySQL closes a connection.
const LONG_PAUSE: (u64, &str, &str) = (
    33_000,
    "fault = [{ at = '1s', pause = { who = 'holder', hold = '9h' } }]\n",
    "hold = '2s'\nper-owner = 1\npatience = '1s'",
);

/// The number of runs in which two configurations must be alike to count as the same.
const RUNS: usize = MIXED_RUNS + LONG_SILENCES.len() + LATE_GRANTS.len() + 1;

/// Settings without an effect that still change the bytes of a run.
const ONLY_BYTES: [(&str, &str); 1] = [
    // An eviction that finds no key still draws a number, from the generator that the failover uses too.
    ("redis-failover", "eviction"),
];

/// Pairs of a switch and a setting that the lock uses as given, but only where these runs do not get to.
const OUT_OF_REACH: [(&str, &str); 3] = [
    // Nobody has to wait long, or at all.
    ("lease-in", "retry-max"),
    ("mount", "retry-min"),
    // InnoDB's levels differ only in the locks on rows that a statement does not change.
    ("dialect", "isolation"),
];

/// A lock, or a preset with its options.
struct Subject {
    name: &'static str,
    specs: Vec<SettingSpec>,
    is_preset: bool,
}

fn subjects() -> Vec<Subject> {
    let locks = CATALOGUE.descriptors().map(|it| (it.name, it.settings.to_vec(), false));
    let specs = |preset: &fencepost_model::Preset| preset.options.iter().map(|option| option.spec).collect();
    let presets = CATALOGUE.presets().iter().map(|it| (it.name, specs(it), true));
    locks.chain(presets).map(|(name, specs, is_preset)| Subject { name, specs, is_preset }).collect()
}

type Given = (&'static str, SettingValue);

/// A lock with some values, and its results as far as they were needed.
struct Configuration {
    lock: String,
    scenario: Scenario,
    digests: [OnceCell<u64>; RUNS],
}

impl Configuration {
    /// `None` if the values do not fit together.
    fn of(subject: &Subject, given: &[Given]) -> Option<Configuration> {
        let given: Vec<String> =
            given.iter().map(|(name, value)| format!("{name} = {}", value.to_toml())).collect();
        let (name, given) = (subject.name, given.join(", "));
        let lock = match subject.is_preset {
            true => format!("lock = {{ preset = '{name}', {given} }}"),
            false => format!("lock = '{name}'\nsettings = {{ {given} }}"),
        };
        Some(Configuration {
            scenario: scenario(&lock, 0)?,
            lock,
            digests: [const { OnceCell::new() }; RUNS],
        })
    }

    fn unused(&self, key: &str) -> Option<&UnusedValue> {
        self.scenario.variants[0].unused.iter().find(|unused| unused.key == key)
    }

    /// The lock's promises, for short and for long work.
    fn data_sheet(&self) -> String {
        let (variant, mut workload) = (&self.scenario.variants[0], self.scenario.plan("it", 0).workload);
        let (lock, settings) = (&variant.descriptor, &variant.settings);
        let mut text =
            format!("{:?}", (variant.features(), (lock.bounds)(settings), (lock.machines)(settings)));
        for hold in [Span::from_secs(1), Span::from_secs(3600)] {
            workload.hold = Distribution::constant(hold);
            let context = ClaimContext { settings, gate: variant.gate, workload: &workload };
            text += &format!("{:?}", lock.claims_for(&context));
        }
        text
    }

    fn digest(&self, run: usize) -> u64 {
        let plan = || scenario(&self.lock, run).expect("it was parsed before").plan("it", run as u64);
        *self.digests[run].get_or_init(|| run_plan(&plan()).digest)
    }

    fn runs_like(&self, other: &Configuration, runs: usize) -> bool {
        (0..runs).all(|run| self.digest(run) == other.digest(run))
    }
}

fn scenario(lock: &str, run: usize) -> Option<Scenario> {
    let fault;
    let (length, faults, workload) = if run < MIXED_RUNS {
        KINDS_OF_RUNS[run % KINDS_OF_RUNS.len()]
    } else if run == RUNS - 1 {
        LONG_PAUSE
    } else if let Some(index) = run.checked_sub(MIXED_RUNS + LONG_SILENCES.len()) {
        let hold = LATE_GRANTS[index];
        fault = format!("fault = [{{ every = '9s', pause = {{ who = 'clients', hold = '{hold}' }} }}]\n");
        (90, fault.as_str(), "hold = '1ms'\nthink = '1ms'\npatience = '40s'")
    } else {
        let ((who, workload), hold) = LONG_SILENCES[run - MIXED_RUNS];
        fault = format!("[[fault]]\nat = '1s'\npartition = {{ who = '{who}', hold = '{hold}' }}\n");
        (8100, fault.as_str(), workload)
    };
    let text = format!(
        "title = 'Stress'\nlength = '{length}s'\nprogress-bound = '2s'\nclients.count = 3\nbudget.steps = 40000\n{faults}\
         [workload]\n{workload}\n[variant.it]\n{lock}\n"
    );
    parse("stress", "stress.toml", &text, &VOCABULARY).ok()
}

/// The values to try. Times include two just below the usual lease of ten seconds, to find caps that depend on it.
fn values(spec: &SettingSpec) -> Vec<SettingValue> {
    let mut all: Vec<SettingValue> = match (spec.kind, (spec.default)()) {
        (SettingKind::Word(words), _) => words.iter().map(|(word, _)| (*word).into()).collect(),
        (SettingKind::Number { min, .. }, SettingValue::Number(usual)) => {
            BTreeSet::from([min, usual, if usual < 10 { min + 1 } else { usual }])
                .into_iter()
                .map(Into::into)
                .collect()
        }
        (_, SettingValue::Span(usual)) => {
            let times =
                [Span(usual.0 / 4), usual, usual.saturating_mul(2), Span::from_secs(7), Span::from_secs(8)];
            BTreeSet::from(times).into_iter().map(Into::into).collect()
        }
        _ => vec![false.into(), true.into()],
    };
    all.retain(|value| spec.kind.check(value).is_ok());
    all
}

/// The changes of one value that can switch other settings on or off.
fn switches(subject: &Subject) -> Vec<Given> {
    let of = |spec: &SettingSpec| {
        let values = match (spec.kind, (spec.default)()) {
            (SettingKind::Flag | SettingKind::Word(_), _) => values(spec),
            (_, SettingValue::Number(0)) => vec![1.into()],
            (_, SettingValue::Span(Span::ZERO)) => vec![Span::from_secs(3).into()],
            _ => Vec::new(),
        };
        Vec::from_iter(values.into_iter().filter(|it| *it != (spec.default)()).map(|it| (spec.name, it)))
    };
    subject.specs.iter().flat_map(of).collect()
}

/// Tries the values of one setting beside `context`, and describes what is wrong.
fn check(subject: &Subject, spec: &SettingSpec, context: &[Given]) -> Option<String> {
    let configure = |value: SettingValue| {
        Some((Configuration::of(subject, &[context, &[(spec.name, value.clone())]].concat())?, value))
    };
    let all: Vec<(Configuration, SettingValue)> = values(spec).into_iter().filter_map(configure).collect();
    let pairs =
        || all.iter().enumerate().flat_map(|(at, one)| all[..at].iter().map(move |other| (other, one)));
    let idle = |it: &Configuration| it.unused(spec.name).filter(|unused| !unused.matters).cloned();
    let mut named = pairs().filter(|((one, _), (other, _))| idle(one).is_some() && idle(one) == idle(other));
    let is_silent = |it: &Configuration| it.unused(spec.name).is_none();
    let mut used = pairs().filter(|((one, _), (other, _))| is_silent(one) && is_silent(other)).peekable();
    let is_same = |((one, _), (other, _)): &(&(Configuration, _), &(Configuration, _))| {
        one.data_sheet() == other.data_sheet() && one.runs_like(other, RUNS)
    };
    let same = match spec.kind {
        // Two of several words may well mean the same for one lock.
        SettingKind::Word(_) => used.peek().copied().filter(|_| used.all(|pair| is_same(&pair))),
        _ => used.find(is_same),
    };
    let untrue = named.next_back().filter(|((one, _), (other, _))| !one.runs_like(other, 1));
    let untrue = untrue.filter(|_| !ONLY_BYTES.contains(&(subject.name, spec.name)));
    let (((_, one), (_, other)), what) = same
        .map(|pair| (pair, "give the same result"))
        .or(untrue.map(|pair| (pair, "are said to have no effect, but give different runs")))?;
    Some(format!("{} {context:?}: `{}` = {one} and {other} {what}", subject.name, spec.name))
}

/// Whether a switch changes what is said about a setting.
fn concerns(subject: &Subject, switch: &Given, spec: &SettingSpec) -> bool {
    let value = (spec.name, (spec.default)());
    let said = |given: &[Given]| Configuration::of(subject, given).map(|it| it.unused(spec.name).cloned());
    said(&[switch.clone(), value.clone()]) != said(&[value])
}

/// Checks each setting beside the defaults, and beside the switches that `is_tried` selects. The gate tries
/// switches for every fourth setting.
fn check_all(is_preset: bool, is_tried: fn(&Subject, &Given, &SettingSpec) -> bool) {
    let (mut problems, mut keys) = (Vec::new(), 0);
    for subject in subjects().iter().filter(|subject| subject.is_preset == is_preset) {
        for spec in &subject.specs {
            let has_switches = keys % 4 == 0 || is_long();
            let others = switches(subject)
                .into_iter()
                .filter(|it| has_switches && it.0 != spec.name && is_tried(subject, it, spec));
            let contexts = [Vec::new()].into_iter().chain(others.map(|switch| vec![switch]));
            problems.extend(contexts.filter_map(|context| check(subject, spec, &context)));
            keys += 1;
        }
    }
    println!("{keys} keys");
    assert!(keys > 100, "only {keys} keys were found");
    assert_none(&problems);
}

#[test]
#[ignore = "needs the gate"]
fn every_setting_of_every_lock_has_an_effect_or_is_named() {
    check_all(false, concerns);
}

#[test]
#[ignore = "needs the gate"]
fn every_option_of_every_preset_has_an_effect_or_is_named() {
    check_all(true, concerns);
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_every_setting_has_an_effect_or_is_named_beside_every_switch() {
    check_all(false, |_, (switch, _), spec| {
        !OUT_OF_REACH.iter().any(|(other, name)| other == switch && spec.name.starts_with(name))
    });
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_every_option_has_an_effect_or_is_named_beside_every_switch() {
    check_all(true, |_, _, _| true);
}
