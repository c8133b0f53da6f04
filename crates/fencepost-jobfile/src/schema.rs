//! The JSON schema of job files, for editors.

use crate::keys::{TABLES, TOP};
use fencepost_scenario::{Vocabulary, schema_document};
use serde_json::{Value, json};

pub fn schema(vocabulary: &Vocabulary) -> Value {
    let mut schema = schema_document("A fencepost job file", TABLES, &TOP, vocabulary);
    schema["anyOf"] = json!([{ "required": ["lock"] }, { "required": ["variant"] }]);
    let from_application = json!({ "type": "object", "required": ["from", "key"] });
    let time = &mut schema["definitions"]["time"];
    *time = json!({ "anyOf": [time.take(), from_application] });
    schema
}
