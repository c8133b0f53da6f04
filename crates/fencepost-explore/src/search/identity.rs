//! Identifies a saved search by data alone, so that new wording or a new release does not orphan it.

use super::{SearchTarget, Strategy};
use fencepost_model::Digest;
use fencepost_model::lock_name;
use fencepost_scenario::Scenario;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::hash::Hasher;

/// The keys of a scenario file that do not affect its plans.
const IGNORED_KEYS: [&str; 5] = ["format", "title", "about", "cure", "expect"];

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SearchIdentity {
    /// The digest of the scenario's values, without its comments, layout and [`IGNORED_KEYS`].
    pub scenario: String,
    pub variant: String,
    pub strategy: String,
    pub options: BTreeMap<String, String>,
    /// See [`Strategy::layout`].
    pub layout: Vec<u64>,
}

impl SearchIdentity {
    pub fn of(target: &SearchTarget<'_>, strategy: &dyn Strategy) -> SearchIdentity {
        SearchIdentity {
            scenario: format!("{:016x}", digest_of_values(target.scenario)),
            variant: target.variant.name.clone(),
            strategy: strategy.word().to_owned(),
            options: strategy.options().into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
            layout: strategy.layout(),
        }
    }

    /// Whether both describe the same request, whatever their layouts are.
    pub fn is_same_search(&self, other: &SearchIdentity) -> bool {
        (&self.scenario, &self.strategy, &self.options) == (&other.scenario, &other.strategy, &other.options)
            && lock_name::stored(&self.variant) == lock_name::stored(&other.variant)
    }
}

fn digest_of_values(scenario: &Scenario) -> u64 {
    let Ok(mut table) = scenario.text().parse::<toml::Table>() else { return scenario.digest };
    table.retain(|key, _| !IGNORED_KEYS.contains(&key));
    let mut digest = Digest::default();
    digest.write(canonical(&toml::Value::Table(table)).as_bytes());
    digest.finish()
}

/// Writes a value with sorted keys, in a form that does not depend on the TOML library.
fn canonical(value: &toml::Value) -> String {
    match value {
        toml::Value::Table(table) => {
            let mut entries: Vec<String> =
                table.iter().map(|(key, value)| format!("{key}={}", canonical(value))).collect();
            entries.sort();
            format!("{{{}}}", entries.join(","))
        }
        toml::Value::Array(items) => {
            format!("[{}]", items.iter().map(canonical).collect::<Vec<_>>().join(","))
        }
        toml::Value::String(text) => format!("{}:{text}", text.len()),
        toml::Value::Integer(number) => number.to_string(),
        toml::Value::Float(number) => number.to_string(),
        toml::Value::Boolean(flag) => flag.to_string(),
        toml::Value::Datetime(time) => time.to_string(),
    }
}
