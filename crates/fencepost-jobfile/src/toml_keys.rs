//! Lists and changes the keys of a TOML text, whether its tables are inline or not.

use fencepost_model::Span;
use toml_edit::{Document, DocumentMut, InlineTable, Item, Table, TableLike, Value};

pub struct Entry {
    pub path: Vec<String>,
    /// The 1-based line of the key.
    pub line: usize,
    pub item: Item,
}

impl Entry {
    /// The value as TOML, spelt so that equal times are equal. `None` for a table.
    pub fn literal(&self) -> Option<String> {
        let value = self.item.as_value().filter(|it| !it.is_inline_table())?;
        Some(match value.as_str() {
            Some(text) => {
                Value::from(text.parse::<Span>().map_or(text.to_owned(), |time| time.to_string())).to_string()
            }
            None => value.clone().decorated("", "").to_string(),
        })
    }
}

/// All keys, each table before its own. Empty if the text is not valid.
pub fn entries(text: &str) -> Vec<Entry> {
    let breaks = Vec::from_iter(text.match_indices('\n').map(|(at, _)| at));
    Document::parse(text).map(|document| below(document.as_table(), &[], &breaks)).unwrap_or_default()
}

fn below(table: &dyn TableLike, parent: &[String], breaks: &[usize]) -> Vec<Entry> {
    let mut all = Vec::new();
    for (key, item) in table.iter() {
        let start = table.key(key).and_then(toml_edit::Key::span).map_or(0, |span| span.start);
        let path = [parent, &[key.to_owned()]].concat();
        let inner = item.as_table_like().map(|inner| below(inner, &path, breaks));
        all.push(Entry { path, line: breaks.partition_point(|at| *at < start) + 1, item: item.clone() });
        all.extend(inner.unwrap_or_default());
    }
    all
}

/// Sets or removes a value, and keeps the comments around it. `None` if the path leads through something else than tables.
pub fn set(document: &mut DocumentMut, path: &[String], value: Option<Value>) -> Option<()> {
    let (key, parents) = path.split_last()?;
    let mut item = document.as_item_mut();
    for parent in parents {
        let mut table = Table::new();
        table.set_implicit(true);
        let empty =
            if item.is_value() { toml_edit::value(table.into_inline_table()) } else { Item::Table(table) };
        item = item.as_table_like_mut()?.entry(parent).or_insert(empty);
    }
    let table = item.as_table_like_mut()?;
    match (value, table.get_mut(key).and_then(Item::as_value_mut)) {
        (Some(mut new), Some(old)) => {
            new.decor_mut().clone_from(old.decor());
            *old = new;
        }
        (Some(new), None) => _ = table.insert(key, Item::Value(new)),
        (None, _) => _ = table.remove(key),
    }
    Some(())
}

/// Adds the missing tables of a path as dotted keys, so that they stay under the heading of their parent.
pub fn add_dotted(document: &mut DocumentMut, path: &[String]) -> Option<()> {
    let mut item = document.as_item_mut();
    for key in path {
        let (mut table, mut inline) = (Table::new(), InlineTable::new());
        table.set_dotted(true);
        inline.set_dotted(true);
        let empty = if item.is_value() { toml_edit::value(inline) } else { Item::Table(table) };
        item = item.as_table_like_mut()?.entry(key).or_insert(empty);
    }
    Some(())
}

/// Gives a file this format, unless it has a newer one.
pub fn raise_format(document: &mut DocumentMut, least: i64) -> Option<()> {
    if document.get("format").and_then(Item::as_integer) < Some(least) {
        set(document, &["format".to_owned()], Some(least.into()))?;
    }
    Some(())
}

/// The line of a scenario file that sets this key for a variant, or else that of the variant.
pub fn line_of_setting(text: &str, variant: &str, key: &str) -> Option<usize> {
    let (all, table) = (entries(text), ["variant", variant].map(str::to_owned));
    let named = |key: &str| {
        let mut same = all.iter().filter(|it| it.path.last().is_some_and(|last| last == key));
        let own = same.clone().find(|it| it.path.starts_with(&table));
        own.or_else(|| same.find(|it| it.path[0] != "variant")).map(|it| it.line)
    };
    named(key).or_else(|| named("lock")).or_else(|| named(variant))
}
