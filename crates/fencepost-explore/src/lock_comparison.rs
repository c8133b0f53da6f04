//! Compares a user's lock with a built-in one. Both run the same plans in every scenario that fits the user's
//! lock, and only differences are kept.

use crate::necessary::{FaultNeed, necessary};
use fencepost_model::{Descriptor, SettingValue, Settings, property_name as name};
use fencepost_scenario::{ExternalLock, Scenario, Variant, Vocabulary};
use fencepost_sim::Runtime;
use fencepost_sweep::selection::external_locks;
use fencepost_sweep::{
    Catalogue, Crash, Exit, NotRepeated, PropertyResult, Refused, Row, RunEvent, ScenarioIndex,
    SelectedScenario, Selection, StandingKind, StopFlag, Summary, SweepOptions, ViolationExample,
    exact_interval, selection, sweep,
};
use std::collections::BTreeMap;

/// The scenario folders to compare in. The others have no defect-free variants, or too many clients.
const SUITES: [&str; 4] = ["smoke", "classics", "zoo", "claims"];

/// The properties, ordered so that causes come before their effects. For example, a release by a non-owner
/// leads to a double grant. If several properties differ between two locks, the first is reported.
const CAUSES_FIRST: &[&str] = &[
    name::WELL_BEHAVED,
    name::OWNERSHIP,
    name::FENCING,
    name::EXCLUSIVE_GRANT,
    name::TRUTHFUL,
    name::USABLE_LEASE,
    name::KEEPS_RENEWING,
    name::EXCLUSIVE_BELIEF,
    name::EXCLUSIVE_EFFECT,
    name::NO_LOST_UPDATE,
    name::CAPACITY,
    name::STABLE_READ,
    name::COMPLETE,
    name::REENTRANT,
    name::BOUNDED_HOLD,
    name::AVAILABLE,
    name::PROGRESS,
    name::KEEPS_SERVING,
    name::LEASE_EXPIRES,
    name::DEADLOCK_FREE,
    name::FAIR,
];

/// The user's lock, the built-in lock that it is compared with, and the scenarios in which both run.
pub struct ComparedLocks {
    pub lock: String,
    pub reference: String,
    /// Each scenario has pairs of variants: one with the reference lock, and the same with the user's lock.
    pub selection: Selection,
    /// Settings that the user's lock lacks, with the number of variants that were skipped for each.
    pub left_out: BTreeMap<String, u64>,
}

/// The ways in which the user's lock did worse than the built-in lock that it was compared with.
pub struct LockComparison {
    /// The number of scenario variants that were run with both locks.
    pub pairs: u64,
    /// The kinds of failure that only the user's lock shows. A violation that can cause others is listed
    /// before them.
    pub differences: Vec<LockDifference>,
    /// Runs that gave a different result when they were repeated.
    pub not_repeated: Vec<NotRepeated>,
    /// The first panic of fencepost itself in each scenario variant.
    pub crashes: Vec<Crash>,
    pub summary: Summary,
}

/// A property that the user's lock violates, but the built-in reference lock violates never or much less
/// often.
pub struct LockDifference {
    pub property: &'static str,
    /// The scenario variants in which the user's lock did worse, those with the fewest kinds of faults first.
    pub rows: Vec<DifferentRow>,
    /// The faults needed to reproduce the first example of this violation; `None` if unknown.
    pub needed: Option<Vec<FaultNeed>>,
}

pub struct DifferentRow {
    /// The case id (`scenario/variant@seed`) of the first run in which the user's lock violates the property.
    pub case: String,
    pub example: ViolationExample,
    /// The number of runs that violated the property: with the user's lock, and with the reference.
    pub broken: [u64; 2],
    pub runs: u64,
    /// Further properties in which the user's lock did worse than the reference lock in this scenario
    /// variant.
    pub also: Vec<&'static str>,
    /// The number of kinds of faults that occurred.
    faults: usize,
}

impl ComparedLocks {
    /// Finds the scenarios for a comparison. `lock` defaults to the catalogue's only external lock, and
    /// `reference` to the built-in lock whose servers are most like its own.
    pub fn resolve(
        catalogue: &Catalogue,
        index: &ScenarioIndex,
        lock: Option<&str>,
        reference: Option<&str>,
    ) -> Result<ComparedLocks, Refused> {
        let lock = own_lock(catalogue, lock)?;
        if catalogue.presets().iter().any(|preset| preset.name == lock) {
            let message = format!("`{lock}` is also the name of a library preset");
            return Err(Refused::bad(message, format!("call your lock something else, such as `my-{lock}`")));
        }
        let reference = reference_of(catalogue, lock, reference)?;
        check_service_level(catalogue, lock, reference)?;
        let (mut scenarios, mut left_out) = (Vec::new(), BTreeMap::new());
        let (vocabulary, shares_servers) =
            (catalogue.vocabulary(), made_from(catalogue, lock).name == reference);
        for source in index.sources().iter().filter(|source| SUITES.contains(&source.folder.as_str())) {
            let mut scenario = selection::read(catalogue, source, &vocabulary)?;
            let variants = match shares_servers {
                true => pairs(catalogue, &scenario, [reference, lock], &mut left_out),
                false => guest_pairs(&mut scenario, [reference, lock], &vocabulary),
            };
            if !variants.is_empty() {
                let called = scenario.id.clone();
                scenarios.push(SelectedScenario { scenario, variants, called });
            }
        }
        if scenarios.is_empty() {
            let message = format!("no scenario has a variant of `{reference}` that fits `{lock}`");
            return Err(Refused::bad(message, "name another lock with `--with`, such as `redis`"));
        }
        Ok(ComparedLocks {
            lock: lock.to_owned(),
            reference: reference.to_owned(),
            selection: Selection { scenarios, fatal_runs: Vec::new() },
            left_out,
        })
    }

    /// Runs both locks. `progress` is told how many runs are done, and how many there are.
    pub fn run(
        &self,
        catalogue: &Catalogue,
        options: SweepOptions,
        stop: &StopFlag,
        progress: &mut dyn FnMut(u64, u64),
    ) -> LockComparison {
        let (mut rows, mut not_repeated) = (Vec::new(), Vec::new());
        let summary = sweep(catalogue, &self.selection, options, stop, &mut |event| match event {
            RunEvent::Row(row) => rows.push((**row).clone()),
            RunEvent::NotRepeated(case) => not_repeated.push(case.clone()),
            RunEvent::Progress { done, of } => progress(*done, *of),
            _ => {}
        });
        let (pairs, _) = rows.as_chunks::<2>();
        let mut differences: Vec<LockDifference> = Vec::new();
        for [reference, own] in pairs {
            let Some((property, row)) = difference(reference, own) else { continue };
            match differences.iter_mut().find(|known| known.property == property) {
                Some(known) => known.rows.push(row),
                None => differences.push(LockDifference { property, rows: vec![row], needed: None }),
            }
        }
        differences.sort_by_key(|difference| rank(difference.property));
        for difference in &mut differences {
            let intact_runs = |row: &DifferentRow| row.runs - row.broken[0];
            difference.rows.sort_by_key(|row| (row.faults, intact_runs(row)));
        }
        let crashes = rows.iter().filter_map(|row| row.tally.first_crash.clone()).collect();
        LockComparison { pairs: pairs.len() as u64, differences, not_repeated, crashes, summary }
    }
}

impl LockComparison {
    /// [`Exit::Unexpected`] if the user's lock is worse anywhere. The scenarios' expectations are ignored,
    /// but failures of fencepost itself are not.
    pub fn exit(&self) -> Exit {
        match self.summary.exit {
            exit @ (Exit::Internal | Exit::NotRepeated) => exit,
            _ if !self.differences.is_empty() => Exit::Unexpected,
            Exit::Stopped => Exit::Stopped,
            _ => Exit::AsExpected,
        }
    }

    /// For each property in which the user's lock did worse, reruns an example to find out which faults it
    /// needs.
    pub fn find_needed_faults(&mut self, catalogue: &Catalogue, index: &ScenarioIndex, runtime: Runtime) {
        for difference in &mut self.differences {
            // Do not rerun a case that may hang or crash the process: only a sweep can recover from that.
            if difference.property != name::WELL_BEHAVED {
                let case = &difference.rows[0].case;
                let found = necessary(catalogue, index, case, Some(difference.property), runtime);
                difference.needed = found.ok().map(|found| found.enough);
            }
        }
    }
}

fn own_lock<'a>(catalogue: &'a Catalogue, asked: Option<&str>) -> Result<&'a str, Refused> {
    let own: Vec<&str> = catalogue.external_locks().collect();
    let help = "`fencepost new lock mine` writes a project whose command line has a lock of your own";
    match (asked, own.as_slice()) {
        (Some(asked), _) => {
            own.iter().copied().find(|lock| *lock == asked).ok_or_else(|| match catalogue.system(asked) {
                Some(_) => Refused::bad(
                    format!("`{asked}` ships with fencepost, so it is not a lock of your own"),
                    help,
                ),
                None => Refused::no_such("lock of your own", asked, own.iter().copied(), help),
            })
        }
        (None, [only]) => Ok(only),
        (None, []) => Err(Refused::bad("there is no lock of your own to compare", help)),
        (None, _) => {
            let message = format!("there are several locks of your own: {}", own.join(", "));
            Err(Refused::bad(message, format!("name one: `fencepost compare {}`", own[0])))
        }
    }
}

/// The data sheet of a user's lock, with the name of the lock that it is based on.
fn made_from(catalogue: &Catalogue, lock: &str) -> Descriptor {
    catalogue.system(lock).map_or(Descriptor::EMPTY, |system| system.descriptor())
}

/// The built-in lock to compare with: the requested one, else the one whose descriptor the user's lock is based
/// on, else the main lock with such servers.
fn reference_of<'a>(catalogue: &'a Catalogue, lock: &str, asked: Option<&str>) -> Result<&'a str, Refused> {
    let own: Vec<&str> = catalogue.external_locks().collect();
    let shipped = || catalogue.descriptors().map(|it| it.name).filter(|name| !own.contains(name));
    let descriptor = made_from(catalogue, lock);
    let wanted = match asked {
        Some(asked) => catalogue.lock_name(asked),
        None if shipped().any(|name| name == descriptor.name) => descriptor.name,
        None if descriptor.roles.iter().any(|(role, _)| *role == "leader") => "raft",
        None if (descriptor.machines)(&Settings::defaults(descriptor.settings)).len() > 1 => "paxos",
        None => "redis",
    };
    let help = format!("name one with `--with`: {}", shipped().collect::<Vec<_>>().join(", "));
    shipped()
        .find(|name| *name == wanted)
        .ok_or_else(|| Refused::no_such("shipped lock", wanted, shipped(), &help))
}

/// Fails if the user's lock is based on a built-in one but omits its `service_level`, the time limits for
/// getting the lock. Four liveness properties would then go unchecked.
fn check_service_level(catalogue: &Catalogue, lock: &str, reference: &str) -> Result<(), Refused> {
    let descriptor = |name| catalogue.system(name).map(|system| system.descriptor());
    let has_level = |descriptor: &Descriptor| {
        (descriptor.features)(&Settings::defaults(descriptor.settings)).service_level.is_some()
    };
    match (descriptor(lock), descriptor(reference)) {
        (Some(own), Some(shipped)) if own.name == shipped.name && has_level(&shipped) && !has_level(&own) => {
            Err(Refused::bad(
                format!("the features of `{lock}` lack the `service_level` of `{reference}`"),
                "end your `Features` with `..(DESCRIPTOR.features)(settings)`",
            ))
        }
        _ => Ok(()),
    }
}

/// The indices of the variants that use the reference lock, each followed by its counterpart with the user's
/// lock. Variants without a counterpart are counted in `left_out`.
fn pairs(
    catalogue: &Catalogue,
    scenario: &Scenario,
    [reference, own]: [&str; 2],
    left_out: &mut BTreeMap<String, u64>,
) -> Vec<usize> {
    let mut pairs = Vec::new();
    for (index, variant) in scenario.own_variants().iter().enumerate() {
        if variant.is_planted() || variant.descriptor.name != reference {
            continue;
        }
        if let Some(setting) = missing_setting(catalogue, own, variant) {
            *left_out.entry(setting).or_default() += 1;
            continue;
        }
        let name = external_locks::stand_in_name(own, &variant.name);
        match scenario.variants.iter().position(|other| other.name == name) {
            Some(other) => pairs.extend([index, other]),
            // Count the variant as skipped: its resource checks fencing tokens, which the user's lock does
            // not issue.
            None => *left_out.entry("gate".to_owned()).or_default() += 1,
        }
    }
    pairs
}

/// Like [`pairs`], for locks with different servers. The variants of the scenario are about other locks then, so
/// both stand in for them, with only the settings that the user's lock has too.
fn guest_pairs(scenario: &mut Scenario, [reference, own]: [&str; 2], vocabulary: &Vocabulary) -> Vec<usize> {
    let mut pairs: Vec<usize> = Vec::new();
    for like in scenario.own_variants().to_vec() {
        let name = external_locks::stand_in_name(own, &like.name);
        let Some(index) = scenario.variants.iter().position(|other| other.name == name) else { continue };
        let mine = scenario.variants[index].clone();
        let setup =
            |it: &Variant| (it.settings.clone(), it.gate, it.commit, it.provider, it.own_workload.clone());
        let is_repeated =
            pairs.iter().skip(1).step_by(2).any(|it| setup(&scenario.variants[*it]) == setup(&mine));
        if is_repeated || !has_features_of(&mine, &like) {
            continue;
        }
        let (name, lock) = (external_locks::stand_in_name(reference, &like.name), reference.to_owned());
        let guest = ExternalLock { name, lock, like: Some(like.name), ..ExternalLock::default() };
        let Ok(mut with_guest) = scenario.clone().with_external_lock(&guest, vocabulary) else { continue };
        let theirs = with_guest.variants.last_mut().expect("the guest was added");
        let unshared =
            theirs.descriptor.settings.iter().filter(|spec| mine.settings.get(spec.name).is_none());
        unshared.for_each(|spec| theirs.settings.set(spec.name, (spec.default)()));
        if theirs.features().tokens || !theirs.gate.needs_tokens() {
            pairs.extend([scenario.variants.len(), index]);
            *scenario = with_guest;
        }
    }
    pairs
}

/// Whether a lock can be used in all the ways in which a scenario may use this variant.
fn has_features_of(lock: &Variant, variant: &Variant) -> bool {
    let uses = |it: &Variant| {
        let features = it.features();
        [features.shared, features.permits.is_some(), features.reentrant, features.optimistic]
    };
    uses(lock).into_iter().zip(uses(variant)).all(|(has, needs)| has || !needs)
}

/// A setting that the variant uses and the user's lock lacks; `None` if the lock fits.
fn missing_setting(catalogue: &Catalogue, lock: &str, variant: &Variant) -> Option<String> {
    let own = catalogue.system(lock)?.descriptor().settings;
    let is_used = |name: &str, value: &SettingValue| {
        let spec = variant.descriptor.settings.iter().find(|spec| spec.name == name);
        spec.is_none_or(|spec| (spec.default)() != *value)
    };
    let mut used = variant.settings.iter().filter(|(name, value)| is_used(name, value));
    used.find(|(name, _)| own.iter().all(|spec| spec.name != *name)).map(|(name, _)| name.to_owned())
}

fn rank(property: &str) -> usize {
    CAUSES_FIRST.iter().position(|known| *known == property).unwrap_or(CAUSES_FIRST.len())
}

/// Compares the user's lock with the reference lock in one scenario variant. Returns the first property in
/// which the user's lock is worse, with an example run; `None` if there is none.
fn difference(reference: &Row, own: &Row) -> Option<(&'static str, DifferentRow)> {
    let runs = own.tally.runs;
    let mut worse = Vec::new();
    for (tally, opinion) in own.properties() {
        let in_reference = reference.properties().find(|(other, _)| other.property == tally.property);
        let is_unexpected =
            |opinion| matches!(opinion, PropertyResult::Broke | PropertyResult::BrokeInsideClaims);
        let broken_there = in_reference.map_or(0, |(other, _)| other.broken);
        let is_worse = match in_reference {
            Some((_, there)) if is_unexpected(there) => false,
            _ if is_unexpected(opinion) => true,
            _ => is_more_often(tally.broken, broken_there, runs),
        };
        if is_worse {
            worse.push((tally, broken_there));
        }
    }
    worse.sort_by_key(|(tally, _)| rank(tally.property));
    let (tally, broken_there) = *worse.first()?;
    let standings = tally.standings.iter();
    let shown = standings.min_by_key(|one| (one.standing != StandingKind::Inside, one.example.seed))?;
    let row = DifferentRow {
        case: own.typed(shown.example.seed),
        example: shown.example.clone(),
        broken: [tally.broken, broken_there],
        runs,
        also: worse[1..].iter().map(|(tally, _)| tally.property).collect(),
        faults: own.tally.faults.iter().filter(|fault| fault.fired > 0).count(),
    };
    Some((tally.property, row))
}

/// Whether the user's lock violates a property at least twice as often as the reference, by a statistically
/// significant margin.
fn is_more_often(own: u64, reference: u64, runs: u64) -> bool {
    own >= 2 * reference && exact_interval(own, runs).low > exact_interval(reference, runs).high
}
