//! Converts the saved searches of formats 1 and 2 where they are read.

use super::identity::SearchIdentity;
use super::target::SearchTarget;
use fencepost_model::Span;
use fencepost_sweep::StandingKind;

/// Converts the field `what` of formats 1 and 2, which is `DIGEST/VARIANT STRATEGY BOUNDS` in English. What it
/// does not record is taken from `asked`. Returns `None` if it is about another scenario, or is malformed.
pub(super) fn identity(
    what: &str,
    target: &SearchTarget<'_>,
    asked: &SearchIdentity,
) -> Option<SearchIdentity> {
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

/// Formats 1 and 2 write `Outside([BoundedPause])` for `{"outside":["bounded-pause"]}`, so only letters count.
pub(super) fn is_standing(saved: &serde_json::Value, standing: &StandingKind) -> bool {
    let letters = |value: &serde_json::Value| -> String {
        value.to_string().to_lowercase().chars().filter(char::is_ascii_alphabetic).collect()
    };
    letters(saved) == letters(&serde_json::json!(standing))
}
