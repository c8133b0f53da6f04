//! Compares the data at the end of a run with the data at the end of a run without faults.

use super::{ProgramFinding, all_finished};
use crate::lock_search::locks::Locks;
use crate::lock_search::log::Observation;
use crate::lock_search::run::{RunOutcome, StopReason};
use crate::store::value::{LoggedValue, StoreKey};
use fencepost_machine::host::ProgramExit;
use std::collections::{BTreeMap, BTreeSet};

/// Reports a key whose final value differs from that in the fault-free run `baseline`. A difference counts
/// only if all programs succeeded, or if the key is in `late`, the keys that a former lock holder wrote.
pub(super) fn wrong_result(
    outcome: &RunOutcome,
    baseline: &RunOutcome,
    locks: &Locks,
    late: &[&StoreKey],
) -> Option<ProgramFinding> {
    if !all_succeeded(baseline) {
        return None;
    }
    let counts = |key: &StoreKey| all_succeeded(outcome) || all_finished(outcome) && late.contains(&key);
    let key = differing_keys(outcome, baseline, locks, late).into_iter().find(counts)?;
    let [value, expected] = [outcome, baseline].map(|run| texts(&run.data, locks).remove(&key));
    Some(ProgramFinding::WrongResult { key: key.text(), value, expected })
}

pub(super) fn all_succeeded(outcome: &RunOutcome) -> bool {
    outcome.end == StopReason::Complete
        && (0..outcome.copies).all(|copy| outcome.ended(copy) == Some(ProgramExit::Code(0)))
}

/// The keys whose values differ from those of the run without faults.
///
/// Ignores keys with an expiry, counters that are higher (a retry may increment again), and keys that hold a
/// counter's value (probably fencing tokens). A number that is too low always counts if its key is in `late`,
/// the keys that a former lock holder wrote.
pub(super) fn differing_keys(
    outcome: &RunOutcome,
    baseline: &RunOutcome,
    locks: &Locks,
    late: &[&StoreKey],
) -> Vec<StoreKey> {
    let (now, before) = (texts(&outcome.data, locks), texts(&baseline.data, locks));
    let by_program = &written_by_program(baseline) | &written_by_program(outcome);
    let counts = |texts: &BTreeMap<StoreKey, String>| -> BTreeSet<String> {
        texts.iter().filter(|(key, _)| !by_program.contains(key)).map(|(_, text)| text.clone()).collect()
    };
    let (counts_now, counts_before) = (counts(&now), counts(&before));
    let keys: BTreeSet<&StoreKey> = now.keys().chain(before.keys()).collect();
    let number = |text: Option<&String>| text?.parse::<i64>().ok();
    let differs = |key: &&StoreKey| {
        let (value, expected) = (now.get(key), before.get(key));
        let is_token = value.is_some_and(|it| counts_now.contains(it))
            && expected.is_some_and(|it| counts_before.contains(it));
        let is_higher = number(value) > number(expected) && !by_program.contains(key);
        let is_overdrawn = late.contains(key) && number(value) < number(expected);
        let is_doubled =
            late.contains(key) && value.zip(expected).is_some_and(|(it, right)| repeats(it, right));
        is_overdrawn || is_doubled || value != expected && !is_token && !is_higher
    };
    keys.into_iter().filter(differs).cloned().collect()
}

/// Whether a list or a stream is as long as expected, but has the same entry where different ones are expected.
fn repeats(value: &str, expected: &str) -> bool {
    let count = |text: &str| (text.split(' ').count(), text.split(' ').collect::<BTreeSet<_>>().len());
    let ((length, different), (expected_length, expected_different)) = (count(value), count(expected));
    length == expected_length && different < expected_different
}

fn texts(data: &BTreeMap<StoreKey, LoggedValue>, locks: &Locks) -> BTreeMap<StoreKey, String> {
    let persistent =
        data.iter().filter(|(key, value)| value.expires.is_none() && !locks.leases.contains_key(key));
    persistent.map(|(key, value)| (key.clone(), value.text())).collect()
}

/// The keys whose values were computed by the program and not by the store.
fn written_by_program(outcome: &RunOutcome) -> BTreeSet<StoreKey> {
    let mut keys = BTreeSet::new();
    for entry in &outcome.log {
        let Observation::Executed { keys: changes, .. } = &entry.what else { continue };
        let written = changes.iter().filter(|change| change.is_written && change.is_from_program);
        keys.extend(written.map(|change| change.key.clone()));
    }
    keys
}
