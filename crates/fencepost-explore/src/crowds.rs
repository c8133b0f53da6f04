//! Derives scenarios with 1 to 10,000 contenders from a scenario.

use crate::external_locks::add_external_locks;
use crate::{Catalogue, Refused, SelectedScenario, Selection};
use fencepost_model::Span;
use fencepost_scenario::parse;
use toml::Table;

/// The numbers of contenders.
pub const CROWDS: [u64; 9] = [1, 3, 10, 30, 100, 300, 1_000, 3_000, 10_000];

/// The simulated time of all clients of a run together, so that small crowds run for longer.
const CLIENT_TIME: Span = Span::from_secs(300);

/// The chosen variants with each of [`CROWDS`] clients, without faults and with one seed.
pub fn crowds(catalogue: &Catalogue, chosen: &SelectedScenario) -> Result<Selection, Refused> {
    let (original, vocabulary) = (&chosen.scenario, catalogue.vocabulary());
    let mut file: Table = original.text().parse().expect("a scenario is TOML");
    file.retain(|key, _| {
        !["fault", "expect", "within", "seeds", "seeds-max", "length", "clients"].contains(&key)
    });
    let rest: String = file.iter().map(|(key, value)| format!("{key} = {value}\n")).collect();
    let work = original.plan(&original.variants[0].name, 0).workload;
    // Every client has time to ask, and to be served or to give up.
    let least = work.think.max() + work.patience + work.hold.max();
    let mut scenarios = Vec::new();
    for count in CROWDS {
        let length = least.max(Span(CLIENT_TIME.0 / count));
        let text = format!("seeds = 1\nlength = \"{length}\"\nclients = {{ count = {count} }}\n{rest}");
        let scenario = parse(&original.id, &original.path, &text, &vocabulary).map_err(|mistakes| {
            let message =
                format!("`{}` cannot run with {count} clients:\n{}", original.id, mistakes.render(false));
            Refused::bad(message, "choose another scenario, such as `contention`")
        })?;
        let scenario = add_external_locks(catalogue, scenario, &vocabulary);
        let place = |name: &str| scenario.variants.iter().position(|variant| variant.name == name);
        let variants = chosen.variants().filter_map(|variant| place(&variant.name)).collect();
        scenarios.push(SelectedScenario { scenario, variants, called: chosen.called.clone() });
    }
    Ok(Selection { scenarios, fatal_runs: Vec::new() })
}
