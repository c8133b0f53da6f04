//! Reads the top-level keys and the sections for network, disks, clocks and budget.

use crate::keys::TableSpec;
use crate::search_settings::SECOND_FAULTS;
use crate::section::{Section, Word, wrong_type};
use crate::target::Targets;
use crate::{Diagnostics, SearchSettings, keys};
use fencepost_model::{Budget, DiskPlan, Distribution, FaultKind, Link, MachineDisk, NetworkPlan, Span};
use std::collections::BTreeSet;
use std::ops::Range;

pub(crate) fn network(
    section: Option<Section<'_>>,
    targets: &Targets,
    errors: &mut Diagnostics,
) -> NetworkPlan {
    let millis = Span::from_millis;
    let mut network = NetworkPlan {
        latency: Distribution::with_mean(millis(1), millis(2), millis(20)),
        links: Vec::new(),
        retransmit: millis(200),
        give_up: Span::from_secs(15 * 60),
    };
    let Some(section) = section else { return network };
    set(&mut network.latency, section.distribution("latency", errors));
    set(&mut network.retransmit, section.span("retransmit", errors));
    set(&mut network.give_up, section.span("give-up", errors));
    let links = tables(&section, "links", &keys::LINK, errors);
    network.links = links.iter().filter_map(|it| link(it, targets, errors)).collect();
    network
}

/// The tables in the list under this key.
fn tables<'a>(
    parent: &Section<'a>,
    key: &str,
    spec: &'static TableSpec,
    errors: &mut Diagnostics,
) -> Vec<Section<'a>> {
    let Some(value) = parent.get(key) else { return Vec::new() };
    let example = format!("`{}` with two brackets", spec.name);
    let items = value.get_ref().as_array();
    let items = items.or_else(|| wrong_type(key, "a list of tables", &example, value, errors));
    items.into_iter().flatten().filter_map(|item| Section::of(spec, item, errors)).collect()
}

fn link(section: &Section<'_>, targets: &Targets, errors: &mut Diagnostics) -> Option<Link> {
    let [from, to] = ["from", "to"].map(|key| targets.machine(&section.required_word(key, errors)?, errors));
    section.require("latency", errors)?;
    let latency = section.span("latency", errors)?;
    let since = section.span("since", errors);
    Some(Link { from: from?, to: to?, latency, since })
}

pub(crate) fn disk(section: Option<Section<'_>>, targets: &Targets, errors: &mut Diagnostics) -> DiskPlan {
    let millis = Span::from_millis;
    let sync = Distribution::with_mean(Span::from_micros(200), millis(1), millis(20));
    let mut disk = DiskPlan { sync, machines: Vec::new() };
    let Some(section) = section else { return disk };
    set(&mut disk.sync, section.distribution("sync", errors));
    let machines = tables(&section, "machines", &keys::MACHINE_DISK, errors);
    disk.machines = machines.iter().filter_map(|it| machine_disk(it, targets, errors)).collect();
    disk
}

fn machine_disk(section: &Section<'_>, targets: &Targets, errors: &mut Diagnostics) -> Option<MachineDisk> {
    let name = targets.machine(&section.required_word("name", errors)?, errors);
    section.require("sync", errors)?;
    let sync = section.span("sync", errors)?;
    let since = section.span("since", errors);
    Some(MachineDisk { name: name?, sync, since })
}

/// Returns the largest drift in parts per million and the largest skew, in either direction.
pub(crate) fn clock(section: Option<Section<'_>>, errors: &mut Diagnostics) -> (u32, Span) {
    let Some(section) = section else { return (0, Span::ZERO) };
    let drift = section.ppm("drift", errors);
    let skew = section.span("skew", errors);
    (drift.unwrap_or(0) as u32, skew.unwrap_or(Span::ZERO))
}

pub(crate) fn budget(section: Option<Section<'_>>, errors: &mut Diagnostics) -> Budget {
    let mut budget = Budget::default();
    let Some(section) = section else { return budget };
    set(&mut budget.steps, section.count("steps", errors));
    set(&mut budget.bytes, section.count("bytes", errors));
    budget
}

/// `kinds` are those of the file's faults.
pub(crate) fn search(
    section: Option<Section<'_>>,
    kinds: &[&str],
    errors: &mut Diagnostics,
) -> SearchSettings {
    let mut search = SearchSettings { effort: 1, seed: 0, measured: None };
    let Some(section) = section else { return search };
    set(&mut search.effort, section.count("effort", errors));
    set(&mut search.seed, section.count("seed", errors));
    search.measured = section.word("measures", errors).and_then(|word| second_fault(&word, kinds, errors));
    search
}

fn second_fault(word: &Word<'_>, kinds: &[&str], errors: &mut Diagnostics) -> Option<FaultKind> {
    let kind = word.among(&SECOND_FAULTS, "unknown-fault", "the search can measure", errors)?;
    if BTreeSet::from_iter(kinds.iter().copied()) != BTreeSet::from([FaultKind::Partition.word(), kind]) {
        let message = format!("`measures` needs a `partition`, a `{kind}`, and no other kind of fault");
        errors.add("no-pair", word.span.clone(), message, "the file has other faults", "remove this key");
    }
    FaultKind::of(kind)
}

/// Reports a `follows` that is still in the text, because this crate cannot open the other file.
pub(crate) fn refuse_follows(top: &Section<'_>, errors: &mut Diagnostics) {
    if let Some(word) = top.word("follows", errors) {
        let help = "it works in a file on disk that no other file follows";
        errors.add("follows", word.span, "`follows` cannot be used here", "not followed", help);
    }
}

pub(crate) struct Top {
    pub(crate) title: String,
    pub(crate) about: String,
    pub(crate) cure: String,
    pub(crate) seeds: u64,
    pub(crate) seeds_max: Option<u64>,
    pub(crate) length: Span,
    pub(crate) progress_bound: Span,
    /// The position of `within = "claims"`; `None` if the file does not have it.
    pub(crate) within: Option<Range<usize>>,
    pub(crate) drawn_as: Option<DrawnAs>,
}

/// The value of `drawn-as`: another scenario whose random values this file reuses, starting at a given seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DrawnAs {
    pub(crate) scenario: String,
    /// The other scenario's seed that corresponds to seed 0 of this file.
    pub(crate) seed: u64,
}

pub(crate) fn top(section: &Section<'_>, errors: &mut Diagnostics) -> Top {
    let title = section.required_word("title", errors);
    if let Some(title) = title.as_ref().filter(|title| title.text.trim().is_empty()) {
        errors.add("empty-title", title.span.clone(), "the title is empty", "nothing", "say what happens");
    }
    let seeds_max = section.count("seeds-max", errors);
    let text = |word: Word<'_>| word.text.to_owned();
    let minute = Span::from_secs(60);
    Top {
        title: title.map(text).unwrap_or_default(),
        about: section.word("about", errors).map(text).unwrap_or_default(),
        cure: section.word("cure", errors).map(text).unwrap_or_default(),
        seeds: seeds(section, seeds_max, errors),
        seeds_max,
        length: section.span("length", errors).unwrap_or(minute),
        progress_bound: section.span("progress-bound", errors).unwrap_or(minute),
        within: within(section, errors),
        drawn_as: drawn_as(section, errors),
    }
}

/// Reads `seeds`, the number of runs, and reports an error if it is larger than `seeds-max`.
fn seeds(section: &Section<'_>, most: Option<u64>, errors: &mut Diagnostics) -> u64 {
    let Some(value) = section.get("seeds") else { return most.unwrap_or(100).min(100) };
    let seeds = section.count("seeds", errors).unwrap_or(100);
    if most.is_some_and(|most| seeds > most) {
        let message = "`seeds` is larger than `seeds-max`";
        let help = "lower `seeds`, or raise `seeds-max`";
        errors.add("seeds-above-max", value.span(), message, "these runs are never all made", help);
    }
    seeds
}

fn within(section: &Section<'_>, errors: &mut Diagnostics) -> Option<Range<usize>> {
    let word = section.word("within", errors)?;
    word.among(&["claims"], "unknown-bounds", "drawn faults can stay within", errors).and(Some(word.span))
}

fn drawn_as(section: &Section<'_>, errors: &mut Diagnostics) -> Option<DrawnAs> {
    let word = section.word("drawn-as", errors)?;
    let parts = word.text.rsplit_once('@').filter(|(scenario, _)| !scenario.is_empty());
    match parts.and_then(|(scenario, seed)| Some((scenario, seed.parse().ok()?))) {
        Some((scenario, seed)) => Some(DrawnAs { scenario: scenario.to_owned(), seed }),
        None => {
            let message = format!("{} does not name a run of a scenario", crate::words::quote(word.text));
            let help = "write the id of the scenario and the seed, such as \"pause-past-lease@17\"";
            errors.add("bad-drawn-as", word.span, message, "no `scenario@seed`", help);
            None
        }
    }
}

/// Overwrites the default in `target` if the file gives a value.
pub(crate) fn set<T>(target: &mut T, value: Option<T>) {
    if let Some(value) = value {
        *target = value;
    }
}
