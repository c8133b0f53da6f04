//! The question that a scenario asks of one lock: its clients, work and faults, without the lock and the expected answer.

use crate::keys::fault_kinds;
use crate::leases::{TIMED_KEYS, in_seconds};
use crate::{Scenario, Variant, times};
use fencepost_model::Span;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use toml::{Table, Value};

/// The keys at the top of a scenario that belong to its question.
const KEYS: [&str; 13] = [
    "format",
    "length",
    "progress-bound",
    "within",
    "drawn-as",
    "clients",
    "network",
    "disk",
    "clock",
    "workload",
    "budget",
    "search",
    "fault",
];
/// The keys that cannot make a run milder.
const NEUTRAL_KEYS: [&str; 2] = ["format", "budget"];
/// The keys with which a larger value asks more.
const SIZES: [&str; 10] =
    ["hold", "by", "ppm", "length", "count", "owners-per-client", "latency", "sync", "skew", "effort"];

/// The keys of a scenario file as TOML, in one spelling. Times in leases stay so.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Question(String);

impl Scenario {
    /// The question for each of these variants.
    pub fn questions<'a>(&self, variants: impl Iterator<Item = &'a Variant>) -> Vec<Question> {
        let file: Table = self.text.parse().unwrap_or_default();
        variants.map(|variant| self.question(&file, variant)).collect()
    }

    fn question(&self, file: &Table, variant: &Variant) -> Question {
        let mut table =
            Table::from_iter(KEYS.iter().filter_map(|key| Some((key.to_string(), file.get(*key)?.clone()))));
        // An added lock has the workload that the variants of the file share.
        let has_same_work = |it: &&Variant| self.targets.is_none() && it.own_workload == variant.own_workload;
        let own = self.own_variants().iter().find(|it| it.name == variant.name);
        let model = own.or_else(|| self.own_variants().iter().find(has_same_work));
        let keys = if own.is_some() { &TIMED_KEYS[..] } else { &["workload"] };
        for key in keys {
            let value = model.and_then(|it| file.get("variant")?.get(&it.name)?.get(key));
            match (table.get_mut(*key), value.cloned()) {
                (Some(Value::Table(shared)), Some(Value::Table(own))) => shared.extend(own),
                (_, Some(own)) => _ = table.insert(key.to_string(), own),
                (_, None) => {}
            }
        }
        if let Some(Value::Table(clients)) = table.get_mut("clients") {
            clients.remove("crowds-up-to");
        }
        if let Some(Value::Array(faults)) = table.get_mut("fault") {
            let mut drafts = self.draft.faults_of(&variant.name).iter();
            faults.retain(|_| drafts.next().is_some_and(|draft| draft.is_for(&variant.name)));
            faults.iter_mut().filter_map(Value::as_table_mut).for_each(|fault| _ = fault.remove("only"));
        }
        Question(table.to_string())
    }
}

impl Question {
    /// Whether both give the same runs, each with its own lease.
    pub fn is_same(&self, lease: Option<Span>, other: &Question, other_lease: Option<Span>) -> bool {
        (self, lease) == (other, other_lease) || self.resolved(lease) == other.resolved(other_lease)
    }

    /// A scenario that asks this question of `variant`, a table `[variant.NAME]`. Its times are those for `lease`.
    pub fn scenario(&self, lease: Option<Span>, title: &str, seeds: u64, variant: &str) -> String {
        let mut table = self.resolved(lease);
        table.insert("title".to_owned(), title.into());
        table.insert("seeds".to_owned(), Value::Integer(seeds as i64));
        format!("{table}{variant}")
    }

    /// Describes each way in which `now` may ask less. A further fault or a larger size is none.
    pub fn reductions(&self, now: &Question, lease: Option<Span>) -> Vec<String> {
        if self == now {
            return Vec::new();
        }
        let (mut before, mut now) = (self.resolved(lease), now.resolved(lease));
        let mut all = lost_faults(take_faults(&mut before), take_faults(&mut now));
        before.retain(|key, _| !NEUTRAL_KEYS.contains(&key));
        now.retain(|key, _| !NEUTRAL_KEYS.contains(&key));
        all.extend(changed_keys("", &before, &now));
        all
    }

    fn resolved(&self, lease: Option<Span>) -> Table {
        let mut table: Table = self.0.parse().unwrap_or_default();
        table.iter_mut().for_each(|(_, value)| resolve(value, lease));
        table
    }
}

/// Gives each time its value for this lease, in the one spelling that equal times share.
fn resolve(value: &mut Value, lease: Option<Span>) {
    match value {
        Value::String(text) => {
            let time = in_seconds(text, lease).or_else(|| Some(times::signed(nanos(text)?)));
            time.into_iter().for_each(|time| text.clone_from(&time));
        }
        Value::Array(all) => all.iter_mut().for_each(|it| resolve(it, lease)),
        Value::Table(all) => all.iter_mut().for_each(|(_, it)| resolve(it, lease)),
        _ => {}
    }
}

/// `None` unless the text is a time with a unit. A name such as `0` stays a name.
fn nanos(text: &str) -> Option<i64> {
    let (sign, digits) = text.strip_prefix('-').map_or((1, text), |digits| (-1, digits));
    let time: Span = digits.parse().ok().filter(|_| digits.contains(char::is_alphabetic))?;
    Some(sign * time.0 as i64)
}

fn take_faults(file: &mut Table) -> Vec<Table> {
    file.remove("fault").and_then(|faults| faults.try_into().ok()).unwrap_or_default()
}

fn kind_of(fault: &Table) -> &'static str {
    fault_kinds().into_iter().find(|kind| fault.contains_key(*kind)).unwrap_or_default()
}

/// Holds each earlier fault against the most similar one of its kind that is left.
fn lost_faults(mut before: Vec<Table>, mut now: Vec<Table>) -> Vec<String> {
    before.retain(|old| now.iter().position(|new| new == old).map(|same| now.remove(same)).is_none());
    let mut all = Vec::new();
    for old in &before {
        let kind = kind_of(old);
        let same_kind = now.iter().enumerate().filter(|(_, new)| kind_of(new) == kind);
        let changes = same_kind.map(|(index, new)| (index, changed_keys("fault.", old, new)));
        match changes.min_by_key(|(_, changes)| changes.len()) {
            Some((index, changes)) => {
                now.remove(index);
                all.extend(changes);
            }
            None => {
                let target = old.get(kind).and_then(|keys| keys.get("who"));
                let target = target.map(|who| format!(" of {}", shown(who))).unwrap_or_default();
                all.push(format!("the fault `{kind}`{target} is gone"));
            }
        }
    }
    all
}

fn changed_keys(prefix: &str, before: &Table, now: &Table) -> Vec<String> {
    let mut all = Vec::new();
    for key in BTreeSet::from_iter(before.keys().chain(now.keys())) {
        let (path, old, new) = (format!("{prefix}{key}"), before.get(key), now.get(key));
        let sizes = old.and_then(size).zip(new.and_then(size)).filter(|_| SIZES.contains(&key.as_str()));
        let is_section =
            |value: Option<&Value>| value.is_none_or(|it| it.is_table() && it.get("max").is_none());
        if old == new || sizes.is_some_and(|(old, new)| new >= old) {
            continue;
        }
        if is_section(old) && is_section(new) {
            let [old, new] = [old, new].map(|it| it.and_then(Value::as_table).cloned().unwrap_or_default());
            all.extend(changed_keys(&format!("{path}."), &old, &new));
        } else {
            let [old, new] = [old, new].map(|it| it.map_or("not set".to_owned(), shown));
            all.push(format!("`{path}` was {old}, and is {new}"));
        }
    }
    all
}

/// The largest amount in a value, without its sign; `None` if it has none.
fn size(value: &Value) -> Option<u64> {
    match value {
        Value::Integer(number) => Some(number.unsigned_abs()),
        Value::String(text) => {
            Some(nanos(text).or_else(|| text.strip_suffix("ppm")?.parse().ok())?.unsigned_abs())
        }
        Value::Table(range) => ["min", "max"].iter().filter_map(|end| size(range.get(*end)?)).max(),
        _ => None,
    }
}

fn shown(value: &Value) -> String {
    match (value.as_str(), value.get("min"), value.get("max")) {
        (Some(text), ..) => text.to_owned(),
        (_, Some(min), Some(max)) if value.as_table().is_some_and(|it| it.len() == 2) => {
            format!("{} to {}", shown(min), shown(max))
        }
        _ => value.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LEASE: Option<Span> = Some(Span::from_secs(4));
    const PAUSE: &str =
        "fault = [{ at = '2s', pause = { who = 'holder', hold = { min = '1s', max = '1.5 leases' } } }]";

    fn reductions(old: &str, new: &str) -> Vec<String> {
        Question(PAUSE.to_owned()).reductions(&Question(PAUSE.replace(old, new)), LEASE)
    }

    #[test]
    fn another_spelling_a_larger_size_and_a_further_fault_ask_no_less() {
        for (old, new) in [
            ("'1.5 leases'", "'6000ms'"),
            ("'1.5 leases'", "'2 leases'"),
            ("{ min = '1s', max = '1.5 leases' }", "'7s'"),
            ("[{", "[{ at = '1s', pause = { who = 'c1', hold = '1ms' } }, {"),
        ] {
            assert_eq!(reductions(old, new), [""; 0], "{new}");
        }
    }

    #[test]
    fn a_smaller_question_is_named() {
        for (old, new, expected) in [
            ("'1.5 leases'", "'3s'", "`fault.pause.hold` was 1s to 6s, and is 1s to 3s"),
            ("'holder'", "'c2'", "`fault.pause.who` was holder, and is c2"),
            (PAUSE, "", "the fault `pause` of holder is gone"),
            (
                "fault =",
                "workload.obeys-deadline = true\nfault =",
                "`workload.obeys-deadline` was not set, and is true",
            ),
        ] {
            assert_eq!(reductions(old, new), [expected]);
        }
    }

    #[test]
    fn times_in_leases_make_another_question_of_another_lease() {
        let (scaled, fixed) = (Question(PAUSE.to_owned()), Question(PAUSE.replace("1.5 leases", "6s")));
        let half = Some(Span::from_secs(2));
        assert!(scaled.is_same(LEASE, &fixed, half) && fixed.is_same(LEASE, &fixed, half));
        assert!(!scaled.is_same(LEASE, &scaled, half));
    }
}
