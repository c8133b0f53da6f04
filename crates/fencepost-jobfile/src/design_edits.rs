//! Writes the accepted results of a scenario into its file of designs.

use crate::{LoadedJob, toml_keys};
use fencepost_model::Span;
use fencepost_scenario::Figure;
use toml_edit::{Array, DocumentMut, InlineTable, Item, Value};

/// The oldest format that has the key `scenario`.
const FORMAT_OF_SCENARIOS: i64 = 7;

/// A change to the table `scenario.ID` of a design.
pub enum DesignEdit {
    Allow(String),
    Forbid(String),
    Floor(Figure, u64),
    AcceptMargin(Span),
}

impl LoadedJob {
    /// `text`, from which this job was read, with an edit for each named design. `None` if it cannot be changed.
    pub fn with_edits(&self, text: &str, scenario: &str, edits: &[(String, DesignEdit)]) -> Option<String> {
        let mut document: DocumentMut = text.parse().ok()?;
        toml_keys::raise_format(&mut document, FORMAT_OF_SCENARIOS)?;
        let locks = self.placed_locks();
        for (design, edit) in edits {
            let lock = locks.iter().map(|it| it.lock()).find(|it| it.variant.name == *design)?;
            let table = [&lock.table[..], &["scenario".to_owned(), scenario.to_owned()]].concat();
            toml_keys::add_dotted(&mut document, &table)?;
            apply(&mut document, &table, edit)?;
        }
        Some(document.to_string())
    }
}

fn apply(document: &mut DocumentMut, table: &[String], edit: &DesignEdit) -> Option<()> {
    let path =
        |keys: &[&str]| Vec::from_iter(table.iter().cloned().chain(keys.iter().map(|key| key.to_string())));
    let get = |key: &str| path(&[key]).iter().try_fold(document.as_item(), |item, key| item.get(key));
    match edit {
        DesignEdit::Allow(property) | DesignEdit::Forbid(property) => {
            let listed =
                get("may-break").and_then(Item::as_array).into_iter().flatten().filter_map(Value::as_str);
            let mut properties = Array::from_iter(listed.filter(|it| it != property));
            properties.extend(matches!(edit, DesignEdit::Allow(_)).then_some(property));
            toml_keys::set(
                document,
                &path(&["may-break"]),
                (!properties.is_empty()).then(|| properties.into()),
            )
        }
        DesignEdit::Floor(figure, limit) => {
            if get("floor").is_none() {
                toml_keys::set(document, &path(&["floor"]), Some(InlineTable::new().into()))?;
            }
            toml_keys::set(document, &path(&["floor", figure.word()]), Some(figure.to_toml(*limit)))
        }
        DesignEdit::AcceptMargin(size) => {
            toml_keys::set(document, &path(&["accept-margin"]), Some(size.to_string().into()))
        }
    }
}
