//! Identifies a saved search by data alone, so that new wording or a new release does not orphan it.

use super::{SearchTarget, Strategy};
use fencepost_model::compat::LOCKS;
use fencepost_model::{Digest, Span};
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
            && LOCKS.current(&self.variant) == LOCKS.current(&other.variant)
    }

    /// Migrates the field `what` of formats 1 and 2, which is `DIGEST/VARIANT STRATEGY BOUNDS` in English. What it
    /// does not record is taken from `asked`. Returns `None` if it is about another scenario, or is malformed.
    pub fn migrate(what: &str, target: &SearchTarget<'_>, asked: &SearchIdentity) -> Option<SearchIdentity> {
        let (digest, rest) = what.split_once('/')?;
        let (variant, rest) = rest.split_once(' ')?;
        let (strategy, bounds) = rest.split_once(' ')?;
        // These formats hash the whole text, and the texts of shipped scenarios change between releases.
        let is_same_text = digest == format!("{:016x}", target.scenario.digest);
        if !is_same_text && !target.is_shipped_scenario {
            return None;
        }
        let (mut options, mut layout) = match strategy {
            "random" => random_bounds(bounds)?,
            "systematic" => systematic_bounds(bounds, asked)?,
            _ => (vec![("bounds", bounds.to_owned())], Vec::new()),
        };
        if strategy == "systematic" && !is_same_text {
            // Equal sizes do not prove that the finished units had the same plans.
            layout.clear();
        }
        options.extend(between(bounds, "only part ", " of these").map(|part| ("partition", part.to_owned())));
        Some(SearchIdentity {
            scenario: asked.scenario.clone(),
            variant: variant.to_owned(),
            strategy: strategy.to_owned(),
            options: options.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
            layout,
        })
    }
}

type OptionsAndLayout = (Vec<(&'static str, String)>, Vec<u64>);

/// Reads `plans from seed 0 on, as the file draws them`.
fn random_bounds(bounds: &str) -> Option<OptionsAndLayout> {
    let from = between(bounds, "plans from seed ", " on")?.to_owned();
    let as_written = bounds.contains("as the file draws them").to_string();
    Some((vec![("from", from), ("as-written", as_written)], vec![4]))
}

/// Reads `at most 2 of 90 deviations at 40 of all places, horizon 8s; pause {…}; kill {…}; …`.
fn systematic_bounds(bounds: &str, asked: &SearchIdentity) -> Option<OptionsAndLayout> {
    let (deviations, choices) = between(bounds, "at most ", " deviations")?.split_once(" of ")?;
    let places = between(bounds, " deviations at ", " of ")?;
    let horizon: Span = between(bounds, "horizon ", ";")?.parse().ok()?;
    let points = if bounds.contains(" of all places") { "all" } else { "clients" };
    let mut kinds: Vec<&str> = bounds.split("; ").filter_map(|part| Some(part.split_once(" {")?.0)).collect();
    kinds.sort_unstable();
    let mut options = vec![
        ("deviations", deviations.to_owned()),
        ("points", points.to_owned()),
        ("kinds", kinds.join(",")),
    ];
    for unrecorded in ["from", "merge"] {
        options.push((unrecorded, asked.options.get(unrecorded)?.clone()));
    }
    Some((options, vec![16, places.parse().ok()?, choices.parse().ok()?, horizon.0]))
}

fn between<'a>(text: &'a str, before: &str, after: &str) -> Option<&'a str> {
    Some(text.split_once(before)?.1.split_once(after)?.0)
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
