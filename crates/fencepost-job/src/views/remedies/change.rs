//! Lists the candidate remedies for a lock that fails. Each changes one thing, such as an option or the gate.

use crate::changes::cures::curing_gates;
use crate::changes::{DURABLE, SuggestedChange, with_changes};
use crate::missing::{deployment, is_set_to, span_of};
use crate::views::advise::AdviceResult;
use crate::views::advise::proposal::Proposal;
use fencepost_model::{Commit, Gate, SettingKind, SettingValue, Settings, Span};
use fencepost_scenario::{Advice, Variant, Vocabulary};
use fencepost_sweep::Catalogue;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RemedyChange {
    AsItIs,
    /// Sets an option to the value that `fencepost advise` suggests.
    Option(SuggestedChange),
    /// Sets several options together, as `fencepost advise` suggests.
    Options(Vec<SuggestedChange>),
    /// The lock's key gets an expiry of this length.
    Expiry(Span),
    /// The owner is told its deadline, and checks it before each operation.
    Deadline,
    /// The store syncs to disk before it answers.
    Durable,
    /// The store answers only after this many replicas have the write.
    Replicated(u64),
    /// The owner commits while it has the lock, instead of after the release.
    CommitFirst,
    /// The protected resource checks each write with this gate.
    Gate(Gate),
    /// The external provider, such as a payment service, gets an idempotency key with each job.
    Provider,
    /// Switches to another lock, whose servers sync to disk before they answer. Its lease is the current one
    /// or twice the duration of the work, whichever is longer.
    Lock {
        name: &'static str,
        /// The new lease; `None` if the lock has none.
        ttl: Option<Span>,
    },
    /// No lock at all. The resource checks each write, and so does the provider, if there is one.
    NoLock(Gate),
}

impl RemedyChange {
    /// Whether failovers can be judged after this change, even if the advice file does not say how the store
    /// is deployed.
    pub(super) fn settles_deployment(&self, advice: &Advice) -> bool {
        match self {
            RemedyChange::Lock { .. } | RemedyChange::NoLock(_) | RemedyChange::Replicated(_) => true,
            RemedyChange::Gate(gate) => gate.checks_versions(),
            RemedyChange::Durable => !deployment(advice).contains(&"replicas"),
            _ => false,
        }
    }
}

pub(super) const NO_LOCK: &str = "none";

/// The locks to suggest instead. None of them depends on a single server.
const REPLACEMENT_LOCKS: [&str; 3] = ["redlock", "paxos", "raft"];

/// The checks that a resource can make without fencing tokens.
const WITHOUT_TOKENS: [Gate; 2] = [Gate::OncePerKey, Gate::IfVersion];

/// Every possible change, each with the advice file that results from it.
pub(super) fn changes(
    catalogue: &Catalogue,
    advice: &Advice,
    advised: &AdviceResult,
) -> Vec<(RemedyChange, Advice)> {
    let mut all = vec![(RemedyChange::AsItIs, advice.clone())];
    all.extend(other_options(advice, advised, &catalogue.vocabulary()));
    for (change, changed) in settings(advice, advised) {
        if all.iter().all(|(known, _)| *known != change) {
            all.push((change, changed));
        }
    }
    // Neither a mutex nor a check by the resource replaces a semaphore.
    if advice.variant.is_semaphore() {
        return all;
    }
    all.extend(gates(advice));
    all.extend(REPLACEMENT_LOCKS.iter().filter_map(|name| {
        let original = &advice.variant;
        let mut variant = other(catalogue, name, original)?;
        let ttl =
            lease(&variant, original, advised.calm.work(advice).max(advised.calm.hold.unwrap_or_default()));
        if let Some(ttl) = ttl {
            variant.settings.set("ttl", SettingValue::Span(ttl));
        }
        let name = variant.descriptor.name;
        (name != original.descriptor.name)
            .then(|| (RemedyChange::Lock { name, ttl }, advice.with_variant(variant)))
    }));
    all.extend(WITHOUT_TOKENS.iter().filter_map(|gate| {
        let variant = other(catalogue, NO_LOCK, &advice.variant)?;
        let provider = variant.provider.map(|_| Gate::OncePerKey);
        let variant = Variant { gate: *gate, provider, ..variant };
        Some((RemedyChange::NoLock(*gate), advice.with_variant(variant)))
    }));
    all
}

/// One remedy for each option change that `fencepost advise` suggests, with the resulting advice file.
fn other_options(
    advice: &Advice,
    advised: &AdviceResult,
    vocabulary: &Vocabulary,
) -> Vec<(RemedyChange, Advice)> {
    let apply = |Proposal { changes, .. }| {
        let changed = with_changes(advice, &changes, vocabulary)?;
        match &changes[..] {
            // Skip the changes that other remedies cover.
            [one] if one.is_of_program() || one.option == "persistence" => None,
            [one] => Some((RemedyChange::Option(one.clone()), changed)),
            _ => Some((RemedyChange::Options(changes), changed)),
        }
    };
    let against_harm = advised.proposals().into_iter().filter(|it| it.cures_long_work || !it.rows.is_empty());
    against_harm.filter_map(apply).collect()
}

/// Remedies that turn on features of the lock that its current settings leave unused.
fn settings(advice: &Advice, advised: &AdviceResult) -> Vec<(RemedyChange, Advice)> {
    let variant = &advice.variant;
    let set = |values: &[(&str, SettingValue)]| {
        let mut settings = variant.settings.clone();
        values.iter().for_each(|(name, value)| settings.set(name, value.clone()));
        advice.with_settings(settings)
    };
    let is_off = |name| is_set_to(variant, name, false);
    let mut all = Vec::new();
    if is_off("expiry") {
        let ttl = long_enough(advice, advised);
        let changed = set(&[("expiry", SettingValue::Flag(true)), ("ttl", SettingValue::Span(ttl))]);
        all.push((RemedyChange::Expiry(ttl), changed));
    } else if is_off("deadline") {
        let with_deadline = set(&[("deadline", SettingValue::Flag(true))]);
        all.push((RemedyChange::Deadline, Advice { obeys_deadline: true, ..with_deadline }));
    } else if !advice.obeys_deadline && variant.features().deadline {
        all.push((RemedyChange::Deadline, Advice { obeys_deadline: true, ..advice.clone() }));
    }
    if has(variant, "persistence", |kind| matches!(kind, SettingKind::Word(_)))
        && !is_set_to(variant, "persistence", DURABLE)
    {
        all.push((RemedyChange::Durable, set(&[("persistence", DURABLE.into())])));
    }
    let of_database = [("replication", "async", "sync"), ("pooler", "transaction", "session")];
    for (option, now, then) in
        of_database.into_iter().filter(|(option, now, _)| is_set_to(variant, option, *now))
    {
        let [now, then] = [now, then].map(SettingValue::from);
        let changed = set(&[(option, then.clone())]);
        all.push((RemedyChange::Option(SuggestedChange { option: option.to_owned(), now, then }), changed));
    }
    let counts = |name| has(variant, name, |kind| matches!(kind, SettingKind::Number { .. }));
    if counts("wait") && counts("replicas") {
        let replicas = variant.settings.number("replicas");
        if variant.settings.number("wait") < replicas {
            let changed = set(&[("wait", SettingValue::Number(replicas))]);
            all.push((RemedyChange::Replicated(replicas), changed));
        }
    }
    if variant.commit == Commit::AfterRelease {
        let first = Variant { commit: Commit::BeforeRelease, ..variant.clone() };
        all.push((RemedyChange::CommitFirst, advice.with_variant(first)));
    }
    all
}

fn has(variant: &Variant, name: &str, is: impl Fn(SettingKind) -> bool) -> bool {
    variant.descriptor.settings.iter().any(|spec| spec.name == name && is(spec.kind))
}

/// A generous lease: twice the sum of the longest hold and the longest pause, rounded up to whole seconds.
fn long_enough(advice: &Advice, advised: &AdviceResult) -> Span {
    const SECOND: u64 = 1_000_000_000;
    let pause = advice.environment.pause.as_ref().map_or(Span::ZERO, |pause| pause.max);
    let hold = advised.calm.hold.unwrap_or_else(|| advised.calm.work(advice));
    let twice = (hold + pause).saturating_mul(2);
    Span(twice.0.div_ceil(SECOND) * SECOND)
}

/// Remedies that change the gate at the resource or the provider. Token gates are included only if the lock
/// can issue tokens.
fn gates(advice: &Advice) -> Vec<(RemedyChange, Advice)> {
    let variant = &advice.variant;
    let mut all = Vec::new();
    let settings = with_tokens(variant).unwrap_or_else(|| variant.settings.clone());
    let with_tokens = Variant { settings, ..variant.clone() };
    for gate in
        curing_gates(&with_tokens).filter(|gate| !(gate.needs_tokens() && variant.gate.needs_tokens()))
    {
        let lock = if gate.needs_tokens() { &with_tokens } else { variant };
        all.push((RemedyChange::Gate(gate), advice.with_variant(Variant { gate, ..lock.clone() })));
    }
    if variant.provider.is_some_and(|gate| gate != Gate::OncePerKey) {
        let provider = Some(Gate::OncePerKey);
        all.push((RemedyChange::Provider, advice.with_variant(Variant { provider, ..variant.clone() })));
    }
    all
}

/// The settings with which the lock issues fencing tokens; `None` if it cannot.
fn with_tokens(variant: &Variant) -> Option<Settings> {
    let mut settings = variant.settings.clone();
    for name in ["fencing", "fence-epoch"] {
        if has(variant, name, |kind| matches!(kind, SettingKind::Flag)) {
            settings.set(name, SettingValue::Flag(true));
        }
    }
    (variant.descriptor.features)(&settings).tokens.then_some(settings)
}

/// The lease for a replacement lock that does not renew: the current lease or twice the hold time, whichever
/// is longer. `None` if the replacement does not accept that value.
fn lease(other: &Variant, original: &Variant, hold: Span) -> Option<Span> {
    let own = span_of(original, "ttl").unwrap_or_default();
    let least = own.max(hold.saturating_mul(2));
    let takes = |kind| matches!(kind, SettingKind::Span { min, max } if (min..=max).contains(&least));
    has(other, "ttl", takes).then_some(least)
}

/// Builds a replacement for `original` with the lock `name`, on servers that sync to disk before they answer.
fn other(catalogue: &Catalogue, name: &str, original: &Variant) -> Option<Variant> {
    let descriptor = catalogue.system(name)?.descriptor();
    let Variant { gate, commit, provider, .. } = *original;
    let mut variant = Variant { gate, commit, provider, ..Variant::with_defaults(name, &descriptor) };
    if has(&variant, "persistence", |kind| matches!(kind, SettingKind::Word(_))) {
        variant.settings.set("persistence", DURABLE.into());
    }
    let needs = [Some(original.gate), original.provider].into_iter().flatten().any(Gate::needs_tokens);
    match with_tokens(&variant).filter(|_| needs) {
        Some(settings) => variant.settings = settings,
        None => {
            let checked = |gate: Gate| if gate.needs_tokens() { Gate::None } else { gate };
            (variant.gate, variant.provider) = (checked(original.gate), original.provider.map(checked));
        }
    }
    Some(variant)
}
