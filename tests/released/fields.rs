//! Compares the fields of two JSON outputs. Values may change, and fields may be added.

use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The types found at each path, such as `row.tally.runs`. `null` counts as no type.
type Fields = BTreeMap<String, BTreeSet<&'static str>>;

/// Reads one JSON document or JSON Lines. The paths of a document with an `event` begin with its value.
fn fields_of(output: &str) -> Result<Fields, serde_json::Error> {
    let mut fields = Fields::new();
    for document in serde_json::Deserializer::from_str(output).into_iter::<Value>() {
        let document = document?;
        collect(document["event"].as_str().unwrap_or("$"), &document, &mut fields);
    }
    Ok(fields)
}

fn collect(path: &str, value: &Value, fields: &mut Fields) {
    let kind = match value {
        Value::Null => None,
        Value::Bool(_) => Some("boolean"),
        Value::Number(_) => Some("number"),
        Value::String(_) => Some("string"),
        Value::Array(items) => {
            items.iter().for_each(|item| collect(&format!("{path}[]"), item, fields));
            Some("array")
        }
        Value::Object(members) => {
            members.iter().for_each(|(key, member)| collect(&format!("{path}.{key}"), member, fields));
            Some("object")
        }
    };
    fields.entry(path.to_owned()).or_default().extend(kind);
}

/// Returns each path of `released` that is missing from `today` or has lost a type, with a message. The
/// members of such a field are not listed separately.
pub fn lost(released: &str, today: &str) -> Vec<(String, String)> {
    let released = fields_of(released).expect("the recorded output is JSON");
    assert!(!released.is_empty(), "the recorded output is empty");
    let today = match fields_of(today) {
        Ok(fields) => fields,
        Err(error) => return vec![("$".into(), format!("the output is not JSON: {error}"))],
    };
    let mut lost: Vec<(String, String)> = Vec::new();
    for (path, types) in released {
        let message = match today.get(&path) {
            None => "the field is missing".to_owned(),
            Some(now) if types.is_subset(now) => continue,
            Some(now) => format!("the type was {types:?} and is {now:?}"),
        };
        let is_inside =
            |outer: &str| path.strip_prefix(outer).is_some_and(|rest| rest.starts_with(['.', '[']));
        if !lost.iter().any(|(outer, _)| is_inside(outer)) {
            lost.push((path, message));
        }
    }
    lost
}

#[cfg(test)]
mod tests {
    use super::lost;

    const RELEASED: &str =
        r#"{"event":"row","runs":2,"cases":[{"seed":1,"cure":null}]} {"event":"end","runs":2}"#;

    #[test]
    fn added_fields_added_events_and_other_values_pass() {
        let today = r#"{"event":"start"} {"event":"end","runs":9,"format":1}
            {"event":"row","runs":3,"cases":[{"seed":7,"cure":"fencing","new":[]}]}"#;
        assert_eq!(lost(RELEASED, today), []);
    }

    #[test]
    fn renamed_retyped_and_removed_fields_are_found() {
        let paths = |today: &str| lost(RELEASED, today).into_iter().map(|it| it.0).collect::<Vec<_>>();
        assert_eq!(paths(&RELEASED.replace("seed", "start")), ["row.cases[].seed"]);
        assert_eq!(paths(&RELEASED.replace(":1", r#":"1""#)), ["row.cases[].seed"]);
        assert_eq!(paths(&RELEASED.replace(":1", ":null")), ["row.cases[].seed"]);
        assert_eq!(paths(&RELEASED.replace("cases", "runs-of")), ["row.cases"]);
        assert_eq!(paths(&RELEASED.replacen("runs", "count", 1)), ["row.runs"]);
        assert_eq!(paths(&RELEASED.replace("end", "finished")), ["end"]);
        assert_eq!(paths("2 runs"), ["$"]);
    }
}
