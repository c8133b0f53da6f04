//! Pages for locks, settings, defects and workloads.

use super::page::{Category, Page};
use fencepost_model::{
    Alternative, Assumption, Bound, Claim, Descriptor, Features, Quantity, SettingSpec, Settings, Span,
};
use fencepost_scenario::{Vocabulary, parse};

pub(super) fn pages(vocabulary: &Vocabulary) -> Vec<Page> {
    let mut pages: Vec<Page> = vocabulary.systems.iter().map(|lock| page(vocabulary, lock)).collect();
    let workload = |spec: &fencepost_model::WorkloadSpec| {
        Page::new(spec.name, Category::Workload, spec.about)
            .row("where", "`use` of [workload]: what owners do while they hold the lock")
            .row("example", format!("use = \"{}\"", spec.name))
    };
    pages.extend(vocabulary.workloads.iter().map(workload));
    pages.extend(settings(vocabulary));
    let defect = |(lock, spec): (&Descriptor, &fencepost_model::DefectSpec)| {
        Page::new(spec.name, Category::Defect, spec.about)
            .row("where", format!("`defects` of a [variant.NAME] with `lock = \"{}\"`", lock.name))
            .row("example", format!("defects = [\"{}\"]", spec.name))
    };
    let defects =
        vocabulary.systems.iter().flat_map(|lock| lock.defects.iter().map(move |spec| (lock, spec)));
    pages.extend(defects.map(defect));
    pages
}

fn page(vocabulary: &Vocabulary, lock: &Descriptor) -> Page {
    let defaults = Settings::defaults(lock.settings);
    let leaves_out = match lock.not_modelled {
        "" => String::new(),
        what => format!("Left out of the model: {what}"),
    };
    let roles: Vec<String> = lock.roles.iter().map(|(role, about)| format!("{role}: {about}")).collect();
    let defects = lock.defects.iter().map(|spec| (spec.name, spec.about.to_owned()));
    Page::new(lock.name, Category::Lock, lock.about)
        .paragraph(leaves_out)
        .row("where", "`lock` of [variant.NAME], and `locks`")
        .row("example", format!("lock = \"{}\"", lock.name))
        .row("offers", offers((lock.features)(&defaults)))
        .row("roles", roles.join("; "))
        .section("Guarantees, with default settings", promises(&claims(vocabulary, lock)))
        .section("Settings", lock.settings.iter().map(|spec| (spec.name, with_default(spec))))
        .section("Bugs that `defects` switches on", defects)
}

/// Describes a setting, with its default.
pub(super) fn with_default(spec: &SettingSpec) -> String {
    format!("{} [default: {}]", spec.about, (spec.default)())
}

/// Formats a lock's claims as table rows: one for all unconditional properties, then one for each other
/// property with its assumptions.
fn promises(claims: &[Claim]) -> Vec<(&'static str, String)> {
    let is_certain = |claim: &&Claim| claim.alternatives.iter().any(Vec::is_empty);
    let certain: Vec<&str> = claims.iter().filter(is_certain).map(|claim| claim.property).collect();
    let mut rows = Vec::new();
    if !certain.is_empty() {
        rows.push(("always", certain.join(", ")));
    }
    rows.extend(
        claims.iter().filter(|claim| !is_certain(claim)).map(|claim| (claim.property, describe(claim))),
    );
    rows
}

fn offers(features: Features) -> String {
    let all = [
        (features.tokens, "fencing tokens"),
        (features.deadline, "a deadline"),
        (features.extend, "extension"),
        (features.status, "status"),
        (features.loss_notice, "a notice when the lock is lost"),
        (features.shared, "shared mode"),
        (features.permits.is_some(), "several permits"),
        (features.fair, "a fair order"),
        (features.reentrant, "re-entry"),
    ];
    all.iter().filter(|(offered, _)| *offered).map(|(_, word)| *word).collect::<Vec<_>>().join(", ")
}

/// Returns a help page for each lock setting. Locks for which a setting means the same share one page.
fn settings(vocabulary: &Vocabulary) -> Vec<Page> {
    let mut groups: Vec<(&SettingSpec, Vec<&str>)> = Vec::new();
    for lock in &vocabulary.systems {
        for spec in lock.settings {
            match groups.iter_mut().find(|(known, _)| (known.name, known.about) == (spec.name, spec.about)) {
                Some((_, locks)) => locks.push(lock.name),
                None => groups.push((spec, vec![lock.name])),
            }
        }
    }
    let page = |(spec, locks): (&SettingSpec, Vec<&str>)| {
        let default = (spec.default)();
        Page::new(spec.name, Category::Setting, spec.about)
            .row("takes", spec.kind.to_string())
            .row("default", default.to_string())
            .row("example", format!("settings = {{ {} = {} }}", spec.name, default.to_toml()))
            .row("where", format!("locks: {}", locks.join(", ")))
    };
    groups.into_iter().map(page).collect()
}

/// Returns the properties that a lock claims when its settings, workload and gate are all the defaults.
fn claims(vocabulary: &Vocabulary, lock: &Descriptor) -> Vec<Claim> {
    let text = format!("title = \"defaults\"\nlocks = [\"{}\"]\n", lock.name);
    let Ok(scenario) = parse("defaults", "defaults.toml", &text, vocabulary) else { return Vec::new() };
    let plan = scenario.plan(lock.name, 0);
    fencepost_check::Rules::of(lock, &plan).claims
}

/// Lists the assumptions of a claim.
fn describe(claim: &Claim) -> String {
    let alternative = |bounds: &Alternative| {
        let is_strictest = |bound: &&Bound| {
            bounds.iter().all(|it| it.assumption != bound.assumption || it.limit >= bound.limit)
        };
        bounds.iter().filter(is_strictest).map(assumed).collect::<Vec<_>>().join(", ")
    };
    let alternatives: Vec<String> = claim.alternatives.iter().map(alternative).collect();
    format!("if: {}", alternatives.join("; or if: "))
}

/// Names an assumption, with its limit unless that is zero.
fn assumed(bound: &Bound) -> String {
    match bound.limit {
        Quantity::Times(0) => bound.assumption.to_string(),
        Quantity::Span(Span::ZERO) | Quantity::Ppm(0) => format!("{} (no tolerance)", bound.assumption),
        limit => format!("{} (up to {limit})", bound.assumption),
    }
}

/// Lists the locks that claim a property with default settings.
pub(super) fn claimants(vocabulary: &Vocabulary, property: &str) -> String {
    let claims_it =
        |lock: &&Descriptor| claims(vocabulary, lock).iter().any(|claim| claim.property == property);
    by_default(vocabulary.systems.iter().filter(claims_it))
}

/// Lists the locks whose claims depend on an assumption with default settings.
pub(super) fn locks_that_assume(vocabulary: &Vocabulary, assumption: Assumption) -> String {
    let rests = |lock: &&Descriptor| {
        let claims = claims(vocabulary, lock);
        let mut bounds = claims.iter().flat_map(|claim| claim.alternatives.iter().flatten());
        bounds.any(|bound| bound.assumption == assumption)
    };
    by_default(vocabulary.systems.iter().filter(rests))
}

fn by_default<'v>(locks: impl Iterator<Item = &'v Descriptor>) -> String {
    let names: Vec<&str> = locks.map(|lock| lock.name).collect();
    if names.is_empty() { String::new() } else { format!("by {}, with default settings", names.join(", ")) }
}

/// Lists the locks that hand out fencing tokens, by default or after changing one flag.
pub(super) fn with_tokens(vocabulary: &Vocabulary) -> String {
    let can = |lock: &&Descriptor| {
        let mut choices = vec![Settings::defaults(lock.settings)];
        for spec in lock.settings {
            if let fencepost_model::SettingValue::Flag(default) = (spec.default)() {
                let mut other = Settings::defaults(lock.settings);
                other.set(spec.name, fencepost_model::SettingValue::Flag(!default));
                choices.push(other);
            }
        }
        choices.iter().any(|settings| (lock.features)(settings).tokens)
    };
    let names: Vec<&str> = vocabulary.systems.iter().filter(can).map(|lock| lock.name).collect();
    if names.is_empty() { "there is none".to_owned() } else { names.join(", ") }
}

/// The page of a name such as `raft-fenced`; `None` for any other word.
pub(super) fn cured(vocabulary: &Vocabulary, name: &str) -> Option<Page> {
    let (plain, cure) = fencepost_scenario::Cure::split(name);
    let (gate, lock) = (cure?.gate(), vocabulary.variant_named(name)?);
    let about = match gate.needs_tokens() {
        true => format!("the lock `{plain}`, with a resource that refuses old fencing tokens"),
        false => format!("the lock `{plain}`, where {}", gate.meaning()),
    };
    let keys = Vec::from_iter(lock.to_table(vocabulary).trim().lines().skip(1).map(str::to_owned));
    let page = Page::new(name, Category::Lock, about).paragraph(lock.descriptor.about);
    Some(
        page.row("in a file", keys.join(", "))
            .row("products", (lock.descriptor.libraries)(&lock.settings).join("; "))
            .row("see also", format!("{plain}, {}", gate.word()))
            .row("try", format!("fencepost verify {name}")),
    )
}
