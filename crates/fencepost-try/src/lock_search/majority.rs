//! Treats a key that programs keep on several Redis servers as one key, as Redlock does. It has the
//! value that a majority of these servers has, and expires when it loses that majority.

use crate::lock_search::log::{LogEntry, Observation};
use crate::store::value::differs;
use crate::store::value::{LoggedValue, StoreKey};
use fencepost_model::Instant;
use std::collections::BTreeMap;

/// The value of one key on each server.
type Values = BTreeMap<usize, Option<LoggedValue>>;

/// For keys that exist on several servers, replaces each server's value in the log with the majority's.
pub fn combine(log: &mut Vec<LogEntry>) {
    let mut shared = BTreeMap::<StoreKey, Values>::new();
    for entry in log.iter() {
        let Observation::Executed { server, keys, .. } = &entry.what else { continue };
        for change in keys {
            shared.entry(change.key.clone()).or_default().insert(*server, None);
        }
    }
    shared.retain(|_, values| values.len() > 1);
    log.retain_mut(|LogEntry { at, what }| match what {
        Observation::Executed { server, keys, .. } => {
            for change in keys {
                let Some(values) = shared.get_mut(&change.key) else { continue };
                change.before = majority(values, *at);
                values.insert(*server, change.after.take());
                change.after = majority(values, *at);
                change.is_written = differs(change.before.as_ref(), change.after.as_ref());
            }
            true
        }
        Observation::Vanished { server, key } => shared.get_mut(key).is_none_or(|values| {
            values.insert(*server, None);
            majority(values, *at).is_none()
        }),
        _ => true,
    });
}

fn majority(values: &Values, now: Instant) -> Option<LoggedValue> {
    let expiry = |value: &LoggedValue| value.expires.unwrap_or(Instant(u64::MAX));
    let mut live: Vec<&LoggedValue> =
        values.values().flatten().filter(|value| expiry(value) >= now).collect();
    live.sort_by_key(|value| (&value.content, std::cmp::Reverse(expiry(value))));
    let mut equal = live.chunk_by(|one, other| one.content == other.content);
    equal.find_map(|equal| equal.get(values.len() / 2).copied().cloned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_lasts_as_long_as_its_majority() {
        let value = |content: &str, expires| {
            Some(LoggedValue { content: content.into(), expires: Some(Instant(expires)) })
        };
        let values = Values::from([(0, value("a", 30)), (1, value("b", 50)), (2, value("a", 20))]);
        assert_eq!(majority(&values, Instant(20)), value("a", 20));
        assert_eq!(majority(&values, Instant(21)), None);
    }
}
