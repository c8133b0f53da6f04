//! The changes to a program that keep a second holder from the data.

use super::SuggestedChange;
use crate::rows::JobRow;
use fencepost_model::{Commit, Gate};
use fencepost_scenario::{Advice, Cure, Variant, Vocabulary};

/// Adds the cures of each lock, up to the first whose data sheet promises safe data. The runs then test that promise.
pub fn with_cures(named: &[JobRow], vocabulary: &Vocabulary) -> Vec<JobRow> {
    let mut rows: Vec<JobRow> = Vec::new();
    for row in named {
        rows.push(row.clone());
        // The most promising cure stands next to its lock.
        for mut lock in cures(&row.lock, vocabulary).into_iter().rev() {
            let known = || named.iter().chain(&rows).map(|it| &it.lock);
            if known().any(|it| it.keys(vocabulary) == lock.keys(vocabulary)) {
                continue;
            }
            while known().any(|it| it.name == lock.name) {
                lock.name += "-2";
            }
            rows.push(JobRow { job: row.job, lock, cure_of: Some(row.lock.name.clone()) });
        }
    }
    rows
}

fn cures(lock: &Variant, vocabulary: &Vocabulary) -> Vec<Variant> {
    // Each row of a real system takes minutes.
    if lock.kind.is_real() {
        return Vec::from_iter(lock.fenced(vocabulary));
    }
    let mut all: Vec<Variant> = Vec::new();
    for cure in Cure::ALL {
        if all.last().unwrap_or(lock).promises_safe_data() {
            break;
        }
        all.extend(cure.applied_to(lock, vocabulary));
    }
    all
}

/// The gates of the cures that fit the lock, and a key for each job. Among the hazards is a lost reply, after which a
/// write is sent twice. So the fence also numbers its writes.
pub(crate) fn curing_gates(variant: &Variant) -> impl Iterator<Item = Gate> {
    let gate = |cure: Cure| if cure == Cure::Fence { Gate::TokenSeq } else { cure.gate() };
    let unguarded = Variant { gate: Gate::None, ..variant.clone() };
    let gates =
        Cure::ALL.into_iter().filter(move |cure| cure.fits(&unguarded)).map(gate).chain([Gate::OncePerKey]);
    gates.filter(|gate| *gate != variant.gate && !variant.is_semaphore())
}

/// The changes to the keys `commit`, `provider` and `gate` that make a program safer.
pub(super) fn program(advice: &Advice) -> Vec<SuggestedChange> {
    let variant = &advice.variant;
    let mut all = Vec::new();
    if variant.commit == Commit::AfterRelease {
        all.push(SuggestedChange::of("commit", variant.commit.word(), Commit::BeforeRelease.word()));
    }
    if let Some(provider) = variant.provider.filter(|gate| *gate != Gate::OncePerKey) {
        all.push(SuggestedChange::of("provider", provider.word(), Gate::OncePerKey.word()));
    }
    let gates = curing_gates(variant);
    all.extend(gates.map(|gate| SuggestedChange::of("gate", variant.gate.word(), gate.word())));
    all
}

/// The keys that describe the program around a lock, with their values.
pub(crate) fn program_keys(lock: &Variant) -> impl Iterator<Item = (&'static str, &'static str)> {
    let provider = lock.provider.map(|gate| ("provider", gate.word()));
    [("gate", lock.gate.word()), ("commit", lock.commit.word())].into_iter().chain(provider)
}
