//! Builds JSON schemas of scenario and job files, for editors.
//!
//! The schemas are draft-07 with plain keywords, because that is what editors support. They find
//! misspelt keys, wrong types, wrong units and unknown words. Rules about several keys are only
//! checked when the file is read.

use crate::Vocabulary;
use crate::keys::{
    DISTRIBUTION, HazardUnit, KeySpec, KeyType, MAX_PPM, QUANTILES, TOP, TableSpec, WordKind, fault_kinds,
    tables,
};
use crate::preset::{PRESET, library_unit};
use fencepost_model::{PresetOption, SettingKind, SettingSpec, VERSION};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// Matches the three notations of a time. The parser checks the names of units, in any case but for a lone `M`.
const TIME: &str = "0|([0-9]+(\\.[0-9]+)? *([mM][a-zA-Z]+|m|[nuµμshdwyNUSHDWY][a-zA-Z]*) *)+|\
                    [pP]([0-9.,]+[ywdYWD])*([tT]([0-9.,]+[hmsHMS])+)?|([0-9]+\\.)?[0-9]+:[0-5][0-9]:[0-5][0-9](\\.[0-9]+)?";

/// Returns the JSON schema of scenario files that use this vocabulary, as a draft-07 document.
pub fn schema(vocabulary: &Vocabulary) -> Value {
    schema_document("A fencepost scenario", &tables(), &TOP, vocabulary)
}

/// Builds the schema of a file with these tables; `top` is the table of its top-level keys.
pub fn schema_document(title: &str, tables: &[TableSpec], top: &TableSpec, vocabulary: &Vocabulary) -> Value {
    let mut definitions: Map<String, Value> =
        tables.iter().map(|known| (slug(known), table(known, vocabulary))).collect();
    let Some(Value::Object(mut whole)) = definitions.remove(&slug(top)) else {
        unreachable!("the top of the file is a table");
    };
    definitions.extend(values());
    definitions.insert("lock".to_owned(), lock(vocabulary));
    definitions.insert("settings".to_owned(), settings(vocabulary));
    whole.insert("$schema".to_owned(), json!("http://json-schema.org/draft-07/schema#"));
    whole.insert("title".to_owned(), json!(title));
    whole.insert("definitions".to_owned(), Value::Object(definitions));
    Value::Object(whole)
}

/// The name of a table's definition: `variant` for `[variant.NAME]`, `pause` for `pause = { … }`.
fn slug(table: &TableSpec) -> String {
    let words = table.name.trim_matches(['[', ']']).trim_end_matches(".NAME");
    words.split(" = ").next().unwrap_or_default().replace(' ', "-")
}

fn reference(name: &str) -> Value {
    json!({ "$ref": format!("#/definitions/{name}") })
}

fn table(table: &TableSpec, vocabulary: &Vocabulary) -> Value {
    let properties: Map<String, Value> =
        table.keys.iter().map(|key| (key.name.to_owned(), described(key, vocabulary))).collect();
    let required: Vec<&str> = table.keys.iter().filter(|key| key.is_required()).map(|key| key.name).collect();
    object(table.about, properties, &required)
}

/// The schema of a table that may have only these keys.
fn object(description: &str, properties: Map<String, Value>, required: &[&str]) -> Value {
    json!({
        "type": "object",
        "description": description,
        "properties": properties,
        "required": required,
        "additionalProperties": false,
    })
}

/// The schema of a key, with its description. A `$ref` is wrapped in `allOf`, because editors ignore its
/// sibling keywords.
fn described(key: &KeySpec, vocabulary: &Vocabulary) -> Value {
    let default = match key.default {
        "required" | "absent" | "defaults" => String::new(),
        default => format!(" (default: {default})"),
    };
    let mut value = takes(&key.takes, vocabulary);
    if value.get("$ref").is_some() {
        value = json!({ "allOf": [value] });
    }
    value["description"] = json!(format!("{}{default}", key.about));
    value
}

fn takes(takes: &KeyType, vocabulary: &Vocabulary) -> Value {
    match takes {
        KeyType::Text => json!({ "type": "string" }),
        KeyType::Flag => json!({ "type": "boolean" }),
        KeyType::OnlyTrue => json!({ "type": "boolean", "enum": [true] }),
        KeyType::Count { min, max } => json!({ "type": "integer", "minimum": min, "maximum": max }),
        KeyType::Number => json!({ "type": "number", "minimum": 0 }),
        KeyType::Ppm { min, max } => ppm(*min, *max),
        KeyType::Rate => reference("rate"),
        KeyType::Time { .. } | KeyType::DistributionPoint => reference("time"),
        KeyType::Distribution { .. } => reference("time-or-distribution"),
        KeyType::SignedDistribution => reference("signed-time-or-distribution"),
        KeyType::Word(noun @ WordKind::Target) => {
            json!({ "anyOf": [word(*noun, vocabulary), words(*noun, vocabulary)] })
        }
        KeyType::Word(noun @ WordKind::LockList) => json!({ "anyOf": [
            word(*noun, vocabulary),
            { "type": "string", "pattern": "\\.toml$" },
            { "type": "object", "additionalProperties": table(&crate::keys::DESIGN, vocabulary) },
        ] }),
        KeyType::Word(noun) => word(*noun, vocabulary),
        KeyType::Words(noun) => words(*noun, vocabulary),
        KeyType::WordsByVariant => {
            let properties = words(WordKind::Property, vocabulary);
            json!({ "anyOf": [properties, { "type": "object", "additionalProperties": properties }] })
        }
        KeyType::Lock => reference("lock"),
        KeyType::Settings => reference("settings"),
        KeyType::Least(measure) => least(*measure),
        KeyType::Files => json!({ "anyOf": [
            { "type": "string" },
            { "type": "array", "items": { "type": "string" }, "minItems": 1, "uniqueItems": true },
        ] }),
        KeyType::Table(table) => reference(&slug(table)),
        KeyType::TableByName(table) => {
            json!({ "type": "object", "additionalProperties": reference(&slug(table)) })
        }
        KeyType::Tables(table) => json!({ "type": "array", "items": reference(&slug(table)) }),
    }
}

fn word(noun: WordKind, vocabulary: &Vocabulary) -> Value {
    let mut known: Vec<String> =
        noun.words(vocabulary).unwrap_or_default().into_iter().map(str::to_owned).collect();
    if noun == WordKind::SometimesEvent {
        known.extend(fault_kinds().iter().map(|kind| format!("fired:{kind}")));
    }
    if noun == WordKind::Lock {
        let others =
            vocabulary.presets.iter().map(|preset| preset.name).chain(crate::usual_names::of_models());
        let plain = Vec::from_iter(known.drain(..).chain(others.map(str::to_owned)));
        let cured =
            plain.iter().flat_map(|name| crate::Cure::ALL.map(|cure| format!("{name}{}", cure.suffix())));
        known.extend(
            plain.iter().cloned().chain(cured).filter(|name| vocabulary.variant_called(name).is_some()),
        );
    }
    known.dedup();
    let pattern = match noun {
        _ if !known.is_empty() => return json!({ "type": "string", "enum": known }),
        WordKind::Run => "^.+@[0-9]+$",
        WordKind::Client => "^c[1-9][0-9]*$",
        WordKind::Owner => "^c[1-9][0-9]*\\.[1-9][0-9]*$",
        WordKind::CancelTarget => "^(client|c[1-9][0-9]*(\\.[1-9][0-9]*)?)$",
        _ => "^[A-Za-z0-9._-]{1,64}$",
    };
    json!({ "type": "string", "pattern": pattern })
}

fn words(noun: WordKind, vocabulary: &Vocabulary) -> Value {
    json!({ "type": "array", "items": word(noun, vocabulary), "uniqueItems": true })
}

fn ppm(min: i64, max: i64) -> Value {
    json!({ "anyOf": [
        { "type": "integer", "minimum": min, "maximum": max },
        { "type": "string", "pattern": if min < 0 { "^[+-]?[0-9]+ *ppm$" } else { "^\\+?[0-9]+ *ppm$" } },
    ] })
}

/// The schema of an entry in the `[floor]` table of a job file: the amount of a hazard that the lock must
/// tolerate.
fn least(measure: HazardUnit) -> Value {
    let hold = json!({ "type": "string", "enum": ["hold", "safe"] });
    match measure {
        HazardUnit::Time => json!({ "anyOf": [hold, reference("time")] }),
        HazardUnit::Ppm => json!({ "anyOf": [hold, ppm(0, MAX_PPM)] }),
        HazardUnit::Whole => hold,
    }
}

/// The definitions of times, distributions and rates, to which the tables refer.
fn values() -> Vec<(String, Value)> {
    let time = |sign: &str| {
        json!({
            "type": "string",
            "pattern": format!("^ *{sign}({TIME}|[0-9]+(\\.[0-9]+)? leases?)$"),
            "description": "a number with a unit, such as 150ms, 2s or 1m 30s; in faults and workloads also 1.5 leases",
        })
    };
    let rate = json!({
        "type": "string",
        "pattern": "^ *([0-9]+(\\.[0-9]{1,4})? *%|[0-9]+ *ppm) *$",
        "description": "a share of all, such as 5% or 50000ppm",
    });
    let values = [
        ("time", time("\\+?")),
        ("signed-time", time("[+-]?")),
        ("time-or-distribution", distribution("time")),
        ("signed-time-or-distribution", distribution("signed-time")),
        ("rate", rate),
    ];
    values.map(|(name, value)| (name.to_owned(), value)).to_vec()
}

/// The schema of a fixed time or a distribution of times. `time` names the definition of a single time.
fn distribution(time: &str) -> Value {
    let keys = |names: &[&str]| names.iter().map(|key| ((*key).to_owned(), reference(time))).collect();
    let by_mean = object(DISTRIBUTION.about, keys(&["min", "mean", "max"]), &["min", "max"]);
    let quantiles: Vec<&str> = QUANTILES.iter().map(|(key, _)| key.name).chain(["min", "max"]).collect();
    let mut by_quantiles = object(DISTRIBUTION.about, keys(&quantiles), &["max"]);
    by_quantiles["minProperties"] = json!(2);
    json!({ "anyOf": [reference(time), by_mean, by_quantiles] })
}

/// The schema for the settings of all locks combined. Only the parser checks that a setting belongs to the
/// chosen lock.
fn settings(vocabulary: &Vocabulary) -> Value {
    let mut kinds: BTreeMap<&str, Vec<Value>> = BTreeMap::new();
    for system in &vocabulary.systems {
        for spec in system.settings {
            let value = setting(spec, system.name);
            kinds.entry(spec.name).or_default().push(value);
        }
    }
    let properties: Map<String, Value> = kinds
        .into_iter()
        .map(|(name, mut values)| {
            let value = if values.len() == 1 { values.remove(0) } else { json!({ "anyOf": values }) };
            (name.to_owned(), value)
        })
        .collect();
    json!({ "type": "object", "properties": properties, "additionalProperties": false })
}

fn lock(vocabulary: &Vocabulary) -> Value {
    let presets = vocabulary.presets.iter().map(|preset| {
        let options = preset.options.iter().map(|option| (option.spec.name.to_owned(), option_of(option)));
        let mut properties: Map<String, Value> = options.collect();
        properties.insert(PRESET.to_owned(), json!({ "type": "string", "enum": [preset.name] }));
        object(preset.about, properties, &[PRESET])
    });
    let choices: Vec<Value> = [word(WordKind::Lock, vocabulary)].into_iter().chain(presets).collect();
    json!({ "anyOf": choices })
}

/// The schema of a preset's option. Factors may be written as decimal numbers.
fn option_of(option: &PresetOption) -> Value {
    let PresetOption { spec, mapped_to: becomes } = option;
    let default = (spec.default)();
    let mut value = match spec.kind {
        SettingKind::Number { .. } => json!({ "anyOf": [
            { "type": "number", "minimum": 0 },
            { "type": "string", "pattern": "^[0-9]+(\\.[0-9]{1,4})? *(ppm|%)$" },
        ] }),
        _ if spec.name == VERSION => json!({ "type": "string", "pattern": "^v?[0-9]+(\\.[0-9]+)*" }),
        SettingKind::Span { .. } if library_unit(spec).is_some() => {
            json!({ "anyOf": [reference("time"), { "type": "number", "minimum": 0 }] })
        }
        _ => setting(spec, ""),
    };
    value["description"] = json!(format!("{} (default: {default}; here: {becomes})", spec.about));
    value
}

fn setting(spec: &SettingSpec, lock: &str) -> Value {
    let mut value = match spec.kind {
        SettingKind::Flag => json!({ "type": "boolean" }),
        SettingKind::Number { min, max } => {
            json!({ "anyOf": [
                { "type": "integer", "minimum": min, "maximum": max },
                { "type": "string", "pattern": "^\\+?[0-9]+ *ppm$" },
            ] })
        }
        SettingKind::Span { .. } => json!({ "allOf": [reference("time")] }),
        SettingKind::Word(words) => {
            let words: Vec<&str> = words.iter().map(|(word, _)| *word).collect();
            json!({ "type": "string", "enum": words })
        }
    };
    value["description"] = json!(format!("{lock}: {} (default: {})", spec.about, (spec.default)()));
    value
}
