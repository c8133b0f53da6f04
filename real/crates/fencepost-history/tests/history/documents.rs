//! Tests that each record in the lists of an export is read, however long the export is.

use super::reading::{events, told};
use fencepost_history::read::ReadOptions;

/// The start of a document, the form of an element, and the end. `NS` stands for nanoseconds since 1970.
const EXPORTS: [[&str; 3]; 6] = [
    ["{\n\"events\": [\n", r#"{"t": NS, "who": "WHO", "lock": "l", "op": "OP"}"#, "\n], \"next\": \"x\"\n}"],
    [
        r#"{"events": ["#,
        r#"{"timestamp": NS, "message": "{\"who\": \"WHO\", \"lock\": \"l\", \"op\": \"OP\"}"}"#,
        "]}",
    ],
    [
        r#"{"hits": {"total": {"value": 9}, "hits": ["#,
        r#"{"_id": "x", "_source": {"@timestamp": NS, "message": "WHO OP lock l"}}"#,
        "]}}",
    ],
    [
        r#"{"data": {"result": [{"stream": {"app": "shop"}, "values": ["#,
        r#"["NS", "WHO OP lock l"]"#,
        "]}]}}",
    ],
    [
        r#"{"results": ["#,
        r#"[{"field": "@timestamp", "value": "NS"}, {"field": "@message", "value": "WHO OP lock l"}]"#,
        r#"], "status": "Complete"}"#,
    ],
    [
        r#"{"resourceLogs": [{"resource": {"attributes": [{"key": "lock", "value": {"stringValue": "l"}}]}, "scopeLogs": [{"logRecords": ["#,
        r#"{"timeUnixNano": "NS", "body": {"stringValue": "lock OP"}, "attributes": [{"key": "owner", "value": {"stringValue": "WHO"}}]}"#,
        "]}]}]}",
    ],
];

fn export([start, element, end]: [&str; 3], holdings: u64, separator: &str) -> (String, Vec<String>) {
    let ops = (0..holdings).flat_map(|n| ["acquired", "released"].map(|op| (format!("w-{}", n % 3), op)));
    let (mut elements, mut expected) = (Vec::new(), Vec::new());
    for (n, (who, op)) in (0_u64..).zip(ops) {
        let time = 1_773_144_000_000_000_000 + n * 5_000_000;
        elements.push(element.replace("NS", &time.to_string()).replace("WHO", &who).replace("OP", op));
        expected.push(format!("{who} {} l", op.trim_end_matches('d')));
    }
    (format!("{start}{}{end}\n", elements.join(separator)), expected)
}

#[test]
fn every_element_of_a_short_or_long_export_is_read() {
    for form in EXPORTS {
        for holdings in [2, 15_000] {
            let (text, expected) = export(form, holdings, ", ");
            assert!(holdings == 2 || text.len() > fencepost_history::read::limits::LINE_BYTES);
            let read =
                told(&text, &ReadOptions::default()).unwrap_or_else(|error| panic!("{error:?}: {form:?}"));
            assert!(read == expected, "{form:?}: {} events, from {:?}", read.len(), read.first());
        }
    }
}

#[test]
fn each_element_has_its_own_line() {
    for holdings in [2, 15_000] {
        let read = events(export(EXPORTS[0], holdings, ",\n").0.as_bytes(), None).unwrap();
        assert!(read.iter().map(|event| event.stamp.line).eq(3..3 + 2 * holdings));
    }
}

#[test]
fn an_element_that_is_not_read_is_a_doubt() {
    let (text, _) = export(EXPORTS[1], 2, ", ");
    let hidden = text.replacen("]}", r#", {"timestamp": 1, "what": "c acquired lock l"}]}"#, 1);
    for text in
        [&hidden, &text[..text.len() - 30], r#"{"message": ["a acquired lock l", "b acquired lock l"]}"#]
    {
        assert!(told(text, &ReadOptions::default()).is_err(), "{text}");
    }
}
