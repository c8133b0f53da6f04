//! Keeps the saved rows of an SQL server in memory, and compares them with the current rows.
//!
//! A table is read only if its mark has changed. A large table is not kept at all: triggers write its old and new rows to
//! a journal. If it cannot have one, it is split into parts, each with its own mark.

use crate::rows::{self, Record};
use crate::{Change, Transport};
use std::collections::{BTreeMap, BTreeSet};
use std::io;

/// The most rows that a journal, or a table without one, may have.
const MAX_ROWS: usize = 1_000_000;
/// The most rows of a table that is read as a whole.
pub const MAX_UNSPLIT_ROWS: usize = 5_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct TableName {
    pub database: String,
    /// Empty on a server without schemas.
    pub schema: String,
    pub name: String,
}

#[derive(Clone, Debug, Default)]
pub struct Table<D> {
    /// The name under which changes are reported. A partition has the name of its root.
    pub object: TableName,
    /// The quoted name, for use in statements.
    pub sql: String,
    /// The names and types of the columns. Marks are comparable only while this stays the same.
    pub layout: String,
    pub generated: Vec<String>,
    pub can_split: bool,
    /// The number of rows, a space and a hash; `None` if a lock prevents reading.
    pub mark: Option<String>,
    /// A text that stays the same as long as the journal has all changes of the table; `None` if it has no journal. The
    /// mark is then that of the journal.
    pub journal: Option<String>,
    /// The properties that only one kind of server needs.
    pub details: D,
}

impl<D> Table<D> {
    /// Whether the marks and the rows of both can be compared.
    fn is_like(&self, other: &Table<D>) -> bool {
        self.layout == other.layout && self.journal == other.journal
    }

    pub fn row_count(&self) -> usize {
        self.mark.as_ref().and_then(|mark| mark.split(' ').next()?.parse().ok()).unwrap_or(0)
    }
}

/// The schema and the tables of a server at one moment, without their rows.
#[derive(Clone, Debug, Default)]
pub struct Survey<D> {
    /// One JSON object for each element of the schema.
    pub schema: BTreeSet<String>,
    /// Whether a lock has prevented reading some of the schema.
    pub is_schema_locked: bool,
    pub tables: BTreeMap<TableName, Table<D>>,
}

/// The queries that differ between the kinds of server.
pub trait Reader<D> {
    /// Returns the mark of each part that has rows.
    fn parts(&mut self, server: &mut dyn Transport, table: &Table<D>) -> io::Result<BTreeMap<u32, String>>;

    /// Returns the rows of these parts, or of the whole table for `None`.
    fn records(
        &mut self,
        server: &mut dyn Transport,
        table: &Table<D>,
        parts: Option<&[u32]>,
    ) -> io::Result<Vec<Record>>;

    /// Returns the rows in the journal of a table. Old rows are in part 0, and new ones in part 1.
    fn journal(&mut self, server: &mut dyn Transport, table: &Table<D>) -> io::Result<Vec<Record>>;

    /// Returns a JSON object with the number of rows, a hash of them, and a hash of each column.
    fn summary(&mut self, server: &mut dyn Transport, table: &Table<D>) -> io::Result<String>;
}

#[derive(Debug, Default)]
pub struct SavedTable<D> {
    pub table: Table<D>,
    /// The marks of the parts; `None` if the table is not split.
    pub parts: Option<BTreeMap<u32, String>>,
    /// The rows by part. A table that is not split has only part 0, in the order of the server.
    records: BTreeMap<u32, Vec<Record>>,
}

impl<D> SavedTable<D> {
    pub fn records(&self) -> impl Iterator<Item = &Record> {
        self.records.values().flatten()
    }

    /// Whether the table is compared as a whole, and so keeps the order of its rows.
    pub fn is_whole(&self) -> bool {
        self.parts.is_none() && self.table.journal.is_none()
    }

    fn insert(&mut self, records: Vec<Record>) {
        for record in records {
            self.records.entry(record.part).or_default().push(record);
        }
    }
}

/// The result of comparing a table with its saved state.
#[derive(Debug, Default)]
pub struct Difference {
    pub added: Vec<Record>,
    pub removed: Vec<Record>,
    /// Whether the saved rows come first, in their saved order. False for a table that is split.
    pub is_in_order: bool,
    /// The mark of the table when it was compared.
    mark: Option<String>,
    parts: Option<BTreeMap<u32, String>>,
    /// The parts that differ, and their current rows.
    changed_parts: Vec<u32>,
    current: Vec<Record>,
}

#[derive(Debug, Default)]
pub struct SavedTables<D> {
    pub schema: BTreeSet<String>,
    pub tables: BTreeMap<TableName, SavedTable<D>>,
    /// The result of the last [`SavedTables::compare`], for each table whose mark has changed.
    pub differences: BTreeMap<TableName, Difference>,
}

impl<D: Clone + Default> SavedTables<D> {
    /// Adds the schema and the tables of the survey to the saved state.
    pub fn save(
        &mut self,
        reader: &mut dyn Reader<D>,
        server: &mut dyn Transport,
        survey: Survey<D>,
    ) -> io::Result<()> {
        if survey.is_schema_locked || survey.tables.values().any(|table| table.mark.is_none()) {
            return Err(io::Error::other(
                "the data cannot be saved while a program has locked a whole table",
            ));
        }
        self.schema.extend(survey.schema);
        for (name, table) in survey.tables {
            if table.journal.is_some() {
                self.tables.insert(name, SavedTable { table, ..SavedTable::default() });
                continue;
            }
            let is_split = table.can_split && table.row_count() > MAX_UNSPLIT_ROWS;
            let mut saved = SavedTable { parts: is_split.then(BTreeMap::new), ..SavedTable::default() };
            let difference = difference(reader, server, &saved, &table)?;
            saved.insert(difference.current);
            self.tables.insert(name, SavedTable { table, parts: difference.parts, ..saved });
        }
        Ok(())
    }

    /// Takes over the schema of the survey, and the rows of the `kept` tables. Returns false if a table that had rows has
    /// been dropped or altered.
    pub fn keep_schema(
        &mut self,
        reader: &mut dyn Reader<D>,
        server: &mut dyn Transport,
        mut survey: Survey<D>,
        kept: &BTreeSet<String>,
    ) -> io::Result<bool> {
        let stays = |(name, saved): (&TableName, &SavedTable<D>)| {
            let is_plain = saved.table.journal.is_none();
            survey.tables.get(name).is_some_and(|table| match kept.contains(&name.name) {
                true => is_plain,
                false => table.is_like(&saved.table) || is_plain && saved.records.is_empty(),
            })
        };
        if survey.is_schema_locked
            || survey.tables.values().any(|it| it.mark.is_none())
            || !self.tables.iter().all(stays)
        {
            return Ok(false);
        }
        for (name, table) in survey.tables.iter().filter(|(name, _)| !kept.contains(&name.name)) {
            if self.tables.get(name).is_none_or(|saved| !saved.table.is_like(table)) {
                let table = Table { mark: Some(String::new()), ..table.clone() };
                self.tables.insert(name.clone(), SavedTable { table, ..SavedTable::default() });
            }
        }
        survey.tables.retain(|name, _| kept.contains(&name.name));
        (self.schema, self.differences) = Default::default();
        self.save(reader, server, survey).map(|()| true)
    }

    /// Updates `differences`. Locked tables are left out.
    pub fn compare(
        &mut self,
        reader: &mut dyn Reader<D>,
        server: &mut dyn Transport,
        survey: &Survey<D>,
    ) -> io::Result<()> {
        let (mut earlier, empty) = (std::mem::take(&mut self.differences), SavedTable::default());
        for (name, table) in survey.tables.iter().filter(|(_, table)| table.mark.is_some()) {
            let saved = self.tables.get(name).unwrap_or(&empty);
            let has_same_layout = saved.table.is_like(table);
            if has_same_layout && saved.table.mark == table.mark {
                continue;
            }
            let mut difference = match earlier.remove(name) {
                Some(earlier) if has_same_layout && earlier.mark == table.mark => earlier,
                _ => difference(reader, server, saved, table)?,
            };
            difference.mark.take_if(|_| !has_same_layout);
            self.differences.insert(name.clone(), difference);
            // The table may have been dropped and created again, with new internal ids.
            if let Some(saved) = self.tables.get_mut(name).filter(|_| has_same_layout) {
                saved.table.details = table.details.clone();
            }
        }
        Ok(())
    }

    /// Whether the survey shows the saved schema, with no table locked against reading.
    pub fn can_restore(&self, survey: &Survey<D>) -> bool {
        !survey.is_schema_locked
            && self.schema == survey.schema
            && self.tables.keys().eq(survey.tables.keys())
            && survey
                .tables
                .iter()
                .all(|(name, it)| it.mark.is_some() && it.is_like(&self.tables[name].table))
    }

    /// Takes over the marks that a restore has produced. Returns false if the rows are not the saved ones.
    pub fn accept_marks(&mut self) -> bool {
        if self.differences.values().any(|it| !it.added.is_empty() || !it.removed.is_empty()) {
            return false;
        }
        for (name, difference) in std::mem::take(&mut self.differences) {
            let Some(saved) = self.tables.get_mut(&name) else { return false };
            saved.table.mark = difference.mark;
            if difference.parts.is_some() {
                saved.parts = difference.parts;
                saved.records.retain(|part, _| difference.changed_parts.binary_search(part).is_err());
                saved.insert(difference.current);
            }
        }
        true
    }

    /// Reports the differences that [`SavedTables::compare`] has found for this survey.
    pub fn changes(&self, survey: &Survey<D>) -> Vec<Change> {
        let labels = self.labels(survey);
        let mut changes: BTreeMap<&str, Change> = BTreeMap::new();
        let schema = changes.entry(SCHEMA).or_default();
        if survey.is_schema_locked {
            schema.added.push(rows::parse(LOCKED_ROW));
        } else {
            schema.added.extend(survey.schema.difference(&self.schema).map(|json| rows::parse(json)));
            schema.removed.extend(self.schema.difference(&survey.schema).map(|json| rows::parse(json)));
        }
        let parse = |record: &Record| rows::parse(&record.json);
        for (name, table) in &survey.tables {
            let change = changes.entry(&labels[&table.object]).or_default();
            change.generated.clone_from(&table.generated);
            change.database.clone_from(&table.object.database);
            if table.mark.is_none() {
                change.added.push(rows::parse(LOCKED_ROW));
            } else if let Some(difference) = self.differences.get(name) {
                change.added.extend(difference.added.iter().map(parse));
                change.removed.extend(difference.removed.iter().map(parse));
            }
        }
        for (_, dropped) in self.tables.iter().filter(|(name, _)| !survey.tables.contains_key(name)) {
            let change = changes.entry(&labels[&dropped.table.object]).or_default();
            change.generated.clone_from(&dropped.table.generated);
            change.database.clone_from(&dropped.table.object.database);
            change.removed.extend(dropped.records().map(parse));
            change.removed.extend(dropped.table.journal.iter().map(|_| rows::parse(ALL_ROWS)));
        }
        changes.retain(|_, change| !change.added.is_empty() || !change.removed.is_empty());
        changes.into_iter().map(|(label, change)| Change { object: label.to_owned(), ..change }).collect()
    }

    pub fn versions(&self, survey: &Survey<D>) -> BTreeMap<String, String> {
        let labels = self.labels(survey);
        let mut marks: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for table in survey.tables.values() {
            marks.entry(&labels[&table.object]).or_default().push(table.mark.as_deref().unwrap_or("locked"));
        }
        marks.into_iter().map(|(label, marks)| (label.to_owned(), marks.join(", "))).collect()
    }

    /// Returns the shortest unique label of each table, such as `item`, `audit.item` or `shop/item`.
    fn labels(&self, survey: &Survey<D>) -> BTreeMap<TableName, String> {
        let mut by_name: BTreeMap<&str, BTreeSet<&TableName>> = BTreeMap::new();
        for table in survey.tables.values().chain(self.tables.values().map(|saved| &saved.table)) {
            by_name.entry(&table.object.name).or_default().insert(&table.object);
        }
        let mut labels = BTreeMap::new();
        for namesakes in by_name.values() {
            for &table in namesakes {
                let mut label = table.name.clone();
                if namesakes.iter().any(|other| other.schema != table.schema) {
                    label = format!("{}.{label}", table.schema);
                }
                if label == SCHEMA || namesakes.iter().any(|other| other.database != table.database) {
                    label = format!("{}/{label}", table.database);
                }
                labels.insert(table.clone(), label);
            }
        }
        labels
    }
}

/// The object under which changes of the schema are reported.
const SCHEMA: &str = "schema";
/// The row that stands for the contents of a table that cannot be read.
const LOCKED_ROW: &str = r#"{"(locked)": true}"#;
/// The row that stands for the saved rows of a table with a journal.
const ALL_ROWS: &str = r#"{"(rows)": "all"}"#;

fn difference<D>(
    reader: &mut dyn Reader<D>,
    server: &mut dyn Transport,
    saved: &SavedTable<D>,
    table: &Table<D>,
) -> io::Result<Difference> {
    let mut found = Difference { mark: table.mark.clone(), ..Difference::default() };
    if (saved.table.journal.is_some() || table.journal.is_some()) && !saved.table.is_like(table) {
        // The table has been rewritten, as by `TRUNCATE` or `ALTER TABLE`, so its old rows are gone.
        let record = |json| Record { part: 0, address: String::new(), json, literal: String::new() };
        found.added.push(record(reader.summary(server, table)?));
        found.removed.extend(saved.table.journal.iter().map(|_| record(ALL_ROWS.to_owned())));
        return Ok(found);
    }
    let count = table.row_count();
    if count > MAX_ROWS {
        return Err(io::Error::other(format!(
            "the table {} has {count} rows to compare, but at most {MAX_ROWS} rows of a table can be compared",
            table.object.name
        )));
    }
    if table.journal.is_some() {
        let (old, new): (Vec<_>, Vec<_>) =
            reader.journal(server, table)?.into_iter().partition(|it| it.part == 0);
        (found.added, found.removed) = rows::added_and_removed(&old.iter().collect::<Vec<_>>(), &new);
        return Ok(found);
    }
    let is_saving = saved.table.mark.is_none();
    let before: Vec<&Record> = match &saved.parts {
        Some(old) if table.can_split && (is_saving || saved.table.layout == table.layout) => {
            let new = reader.parts(server, table)?;
            let all: BTreeSet<u32> = old.keys().chain(new.keys()).copied().collect();
            found.changed_parts = all.into_iter().filter(|part| old.get(part) != new.get(part)).collect();
            found.parts = Some(new);
            if !found.changed_parts.is_empty() {
                found.current = reader.records(server, table, Some(&found.changed_parts))?;
            }
            if is_saving {
                return Ok(found);
            }
            found.changed_parts.iter().filter_map(|part| saved.records.get(part)).flatten().collect()
        }
        _ => {
            if count > 0 {
                found.current = reader.records(server, table, None)?;
            }
            let before: Vec<&Record> = saved.records().collect();
            let first = found.current.iter().take(before.len()).map(Record::content);
            found.is_in_order = first.eq(before.iter().map(|record| record.content()));
            before
        }
    };
    (found.added, found.removed) = rows::added_and_removed(&before, &found.current);
    Ok(found)
}
