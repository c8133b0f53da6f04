//! Gives access to the keys of a TOML table and rejects keys that the table may not have.

use crate::keys::{self, KeyType, TableSpec};
use crate::{Diagnostics, synonyms, synonyms_of, words};
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// A value of the document and its position.
pub type Value<'a> = Spanned<DeValue<'a>>;

/// A string from the file, with its byte range for error messages.
#[derive(Clone, Debug)]
pub struct Word<'a> {
    pub text: &'a str,
    pub span: Range<usize>,
}

impl Word<'_> {
    /// Finds the entry of `all` that has this word as its name. If there is none, reports an error with this
    /// `code`, whose help lists all names after the phrase `intro`.
    pub fn find<'v, T>(
        &self,
        all: &'v [T],
        name_of: impl Fn(&'v T) -> &'v str,
        code: &'static str,
        intro: &str,
        errors: &mut Diagnostics,
    ) -> Option<&'v T> {
        let known = all.iter().find(|entry| name_of(entry) == self.text);
        if known.is_none() {
            let valid: Vec<&str> = all.iter().map(name_of).collect();
            errors.add_unknown(code, self.span.clone(), self.text, &valid, intro);
        }
        known
    }

    /// Finds this word in the list `valid`, and reports an error if it is not there.
    pub(crate) fn among<'v>(
        &self,
        valid: &[&'v str],
        code: &'static str,
        intro: &str,
        errors: &mut Diagnostics,
    ) -> Option<&'v str> {
        self.find(valid, |word| word, code, intro, errors).copied()
    }

    /// Finds the enum variant that has this word as its name, and reports an error if there is none. `all`
    /// lists each variant with its name and its meaning.
    pub fn one_of<T: Copy>(
        &self,
        all: &[(T, &str, &str)],
        code: &'static str,
        intro: &str,
        errors: &mut Diagnostics,
    ) -> Option<T> {
        self.find(all, |(_, name, _)| name, code, intro, errors).map(|(variant, ..)| *variant)
    }
}

/// A table of the file. It is read by hand, because serde stops at the first error.
#[derive(Clone)]
pub struct Section<'a> {
    pub kind: &'static TableSpec,
    pub table: &'a DeTable<'a>,
    pub(crate) span: Range<usize>,
}

impl<'a> Section<'a> {
    /// Opens a table and reports every key that `kind` does not list.
    pub fn open(
        kind: &'static TableSpec,
        table: &'a DeTable<'a>,
        span: Range<usize>,
        errors: &mut Diagnostics,
    ) -> Section<'a> {
        let valid = kind.names();
        let is_known = |key: &str| {
            let stands_for =
                |current: &&str| former_key(current) == Some(key) && !table.contains_key(*current);
            valid.contains(&key) || valid.iter().any(stands_for)
        };
        for key in table.keys().filter(|key| !is_known(key.get_ref())) {
            if let Some(fault) = misplaced_fault(kind, key.get_ref()) {
                let message = format!("unknown key {}", words::quote(key.get_ref()));
                let help = format!(
                    "write `{fault}` in a table `[[fault]]`; `fencepost explain {fault}` has an example"
                );
                errors.add(
                    "unknown-key",
                    key.span(),
                    message,
                    format!("did you mean the fault `{fault}`?"),
                    help,
                );
                continue;
            }
            if kind.name == keys::TOP.name && keys::VARIANT.key(key.get_ref()).is_some() {
                let message = format!("unknown key {}", words::quote(key.get_ref()));
                let help = "move it into a table such as `[variant.ours]`, which takes the `lock` at the top";
                errors.add("unknown-key", key.span(), message, "this key belongs to a variant", help);
                continue;
            }
            let intro = format!("the keys of {} are", kind.name);
            errors.add_unknown("unknown-key", key.span(), key.get_ref(), &valid, &intro);
        }
        Section { kind, table, span }
    }

    /// Opens a value as a table. Returns `None`, after reporting an error, if it is something else.
    pub fn of(
        kind: &'static TableSpec,
        value: &'a Value<'a>,
        errors: &mut Diagnostics,
    ) -> Option<Section<'a>> {
        let table = table_of(kind.name, value, errors)?;
        Some(Section::open(kind, table, value.span(), errors))
    }

    pub fn get(&self, key: &str) -> Option<&'a Value<'a>> {
        // Every key that the parser reads must be in the table's definition, or files that use it would be
        // rejected.
        debug_assert!(self.kind.names().contains(&key), "`{key}` is no key of {}", self.kind.name);
        self.table.get(key).or_else(|| self.table.get(former_key(key)?))
    }

    /// The kind of value that a key takes. Panics if the table does not list the key.
    pub fn takes(&self, key: &str) -> KeyType {
        let known = self.kind.key(key);
        known.unwrap_or_else(|| unreachable!("`{key}` is no key of {}", self.kind.name)).takes
    }

    /// Returns the value of a required key, and reports an error if it is missing.
    pub(crate) fn require(&self, key: &str, errors: &mut Diagnostics) -> Option<&'a Value<'a>> {
        let value = self.get(key);
        let misspelt = || {
            // Do not report the key as missing if a likely misspelling of it has been reported already.
            let valid = self.kind.names();
            let mut unknown = self.table.keys().filter(|known| !valid.contains(&known.get_ref().as_ref()));
            unknown.any(|known| synonyms::meant(known.get_ref(), &valid) == Some(key))
        };
        if value.is_none() && !misspelt() {
            let message = format!("{} needs `{key}`", self.kind.name);
            let help = format!("add `{key}`: {}", self.takes(key));
            errors.add("missing-key", self.span.clone(), message, "here", help);
        }
        value
    }

    /// Opens the table under `key`; `None` if the key is absent or its value is no table.
    pub fn section(&self, key: &str, errors: &mut Diagnostics) -> Option<Section<'a>> {
        let KeyType::Table(kind) = self.takes(key) else { unreachable!("`{key}` does not take a table") };
        Section::of(kind, self.get(key)?, errors)
    }

    /// The position of the key, or of the whole table if the key is absent.
    pub fn key_span(&self, key: &str) -> Range<usize> {
        self.table.get_key_value(key).map_or(self.span.clone(), |(key, _)| key.span())
    }
}

/// The kind of fault that an unknown key names, if it stands at the top of a scenario or in a variant.
fn misplaced_fault(table: &TableSpec, key: &str) -> Option<&'static str> {
    let is_meant = |fault: &&str| *fault == key || synonyms_of(key).first() == Some(fault);
    let is_outside_faults = [keys::TOP.name, keys::VARIANT.name].contains(&table.name);
    // `latency` is a synonym of the fault `delay`, but it is also a key of `[network]`.
    keys::fault_kinds()
        .into_iter()
        .find(is_meant)
        .filter(|_| is_outside_faults && keys::NETWORK.key(key).is_none())
}

/// Opens a value as a table without checking its keys.
pub fn table_of<'a>(name: &str, value: &'a Value<'a>, errors: &mut Diagnostics) -> Option<&'a DeTable<'a>> {
    match value.get_ref() {
        DeValue::Table(table) => Some(table),
        _ => wrong_type(name, "a table", "a table such as `{ key = value }`", value, errors),
    }
}

/// The keys and values of a table in the order of the file.
pub fn in_file_order<'a>(table: &'a DeTable<'a>) -> Vec<(Word<'a>, &'a Value<'a>)> {
    let mut entries: Vec<_> =
        table.iter().map(|(key, value)| (Word { text: key.get_ref(), span: key.span() }, value)).collect();
    entries.sort_by_key(|(key, _)| key.span.start);
    entries
}

/// Reports a value of the wrong type. Always returns `None`.
pub fn wrong_type<T>(
    name: &str,
    wanted: &str,
    fix: &str,
    value: &Value<'_>,
    errors: &mut Diagnostics,
) -> Option<T> {
    let is = match value.get_ref() {
        DeValue::String(_) => "text",
        DeValue::Integer(_) => "a whole number",
        DeValue::Float(_) => "a number with a point",
        DeValue::Boolean(_) => "`true` or `false`",
        DeValue::Datetime(_) => "a date",
        DeValue::Array(_) => "a list",
        DeValue::Table(_) => "a table",
    };
    let message = format!("{} takes {wanted}, not {is}", words::quote(name));
    errors.add("wrong-type", value.span(), message, format!("this is {is}"), format!("write {fix}"));
    None
}

/// The name that a key has in job files of format 1, if that differs.
fn former_key(key: &str) -> Option<&'static str> {
    (key == "headroom").then_some("room")
}
