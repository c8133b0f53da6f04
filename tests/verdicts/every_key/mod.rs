//! Tests that change each key of each kind of file in turn. The result has to change, or name the key as unused.
//!
//! The keys come from the tables that the readers use, so a new key is tested without being listed here. If it needs
//! sample values, its test fails until it has them.

mod job_file;
mod scenario;
mod settings;

use toml::{Table, Value};

/// Parses a TOML value.
fn value(text: &str) -> Value {
    let mut table: Table = format!("it = {text}").parse().unwrap_or_else(|error| panic!("{text}: {error}"));
    table.remove("it").expect("it was just parsed")
}

/// Sets the value under a dotted path, or removes it if `text` is empty. In a list, the path follows the last item.
fn with(file: &Table, path: &str, text: &str) -> Table {
    let mut file = file.clone();
    let (tables, key) = path.rsplit_once('.').unwrap_or(("", path));
    let table = tables.split('.').filter(|name| !name.is_empty()).fold(&mut file, |table, name| {
        match table.entry(name).or_insert(Table::new().into()) {
            Value::Array(items) => items.last_mut().and_then(Value::as_table_mut),
            other => other.as_table_mut(),
        }
        .unwrap_or_else(|| panic!("`{name}` of `{path}` is no table"))
    });
    match text {
        "" => table.remove(key),
        _ => table.insert(key.to_owned(), value(text)),
    };
    file
}

fn assert_none(silent: &[String]) {
    assert!(silent.is_empty(), "{} keys are not accounted for:\n{}", silent.len(), silent.join("\n"));
}
