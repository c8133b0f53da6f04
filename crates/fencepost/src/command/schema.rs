//! `fencepost schema`: prints the JSON schemas with which editors check scenario, job and try files.

use clap::{Args, ValueEnum};
use fencepost_scenario::schema as schema_of;
use fencepost_sweep::{Catalogue, Refused};

#[derive(Debug, Args)]
pub(crate) struct SchemaArgs {
    /// Kind of file
    #[arg(value_enum, default_value = "scenario")]
    pub of: SchemaOf,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum SchemaOf {
    /// Scenario files
    Scenario,
    /// Job files, which `fencepost compare` reads
    #[value(alias = "advice")]
    Job,
    /// Files with options for `fencepost try`
    Try,
}

pub(crate) fn schema(catalogue: &Catalogue, args: &SchemaArgs) -> Result<String, Refused> {
    let vocabulary = catalogue.vocabulary();
    let schema = match args.of {
        SchemaOf::Scenario => schema_of(&vocabulary),
        SchemaOf::Job => fencepost_jobfile::schema(&vocabulary),
        #[cfg(not(feature = "full"))]
        SchemaOf::Try => return Err(crate::left_out::refusal("schema try")),
        #[cfg(feature = "full")]
        SchemaOf::Try => {
            let mut schema = super::try_program::Options::schema();
            schema["properties"]["format"] =
                serde_json::json!({ "description": "The version of the file format", "type": "integer" });
            schema
        }
    };
    Ok(format!("{schema:#}\n"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_sweep::ScenarioIndex;
    use std::path::Path;

    /// Editors read a checked-in schema file. It has to match the keys and locks of this build.
    #[test]
    fn the_schema_that_ships_is_fresh() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../scenarios/scenario.schema.json");
        let shipped = std::fs::read_to_string(path).expect("the schema ships");
        let shipped: serde_json::Value = serde_json::from_str(&shipped).expect("the schema is JSON");
        let fresh = schema_of(&crate::catalogue().vocabulary());
        assert!(shipped == fresh, "stale: run `cargo run -- schema > scenarios/scenario.schema.json`");
    }

    #[test]
    fn every_shipped_scenario_can_be_read_and_drawn() {
        let catalogue = crate::catalogue();
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../scenarios");
        let index = ScenarioIndex::open(&catalogue, &root).expect("the scenarios are there");
        assert!(index.sources().len() >= 9, "{} scenarios", index.sources().len());
        for source in index.sources() {
            let scenario =
                source.parse(&catalogue.vocabulary()).unwrap_or_else(|refused| panic!("{refused}"));
            for variant in &scenario.variants {
                let plan = scenario.plan(&variant.name, 1);
                assert_eq!(plan.case.to_string(), format!("{}/{}@1", scenario.id, variant.name));
            }
        }
    }
}
