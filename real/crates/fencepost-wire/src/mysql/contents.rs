//! Saves, compares and restores all databases of a MariaDB server.

use super::catalog::{Catalog, Details, database_row};
use super::client::identifier;
use crate::rows::{Record, Rows, fields};
use crate::saved_tables::{Difference, SavedTable, SavedTables, Survey, TableName};
use crate::sql::Dialect;
use crate::{Change, Contents, Definitions, Login, Transport};
use std::collections::{BTreeMap, BTreeSet};
use std::io;

/// The size at which statements are split. It is well below the server's `max_allowed_packet`.
const BATCH_BYTES: usize = 1 << 20;

/// The data of a MariaDB server whose `root` needs no password. A run may change up to 1,000,000 rows of a table.
#[derive(Debug, Default)]
pub struct MysqlContents {
    catalog: Catalog,
    saved: SavedTables<Details>,
    /// The saved `AUTO_INCREMENT` of each table that has one.
    counters: BTreeMap<TableName, u64>,
    sequences: Vec<Sequence>,
    /// The saved result of `SETTINGS`.
    settings: Rows,
}

/// Reads the state that is neither data nor schema. Only a new server gets rid of a change in it.
const SETTINGS: &str = "
    SELECT SUM(CRC32(CONCAT_WS('=', variable_name, variable_value))) FROM information_schema.global_variables;
    SELECT SUM(CRC32(CONCAT_WS(' ', schema_name, default_collation_name))) FROM information_schema.schemata;
    CHECKSUM TABLE mysql.global_priv, mysql.db, mysql.tables_priv, mysql.columns_priv, mysql.procs_priv,
        mysql.proxies_priv, mysql.roles_mapping, mysql.servers, mysql.plugin, mysql.func, mysql.proc, mysql.event,
        mysql.time_zone_name;
    XA RECOVER";

/// The saved state of a sequence.
#[derive(Debug)]
struct Sequence {
    sql: String,
    next: i128,
    /// The bound towards which the sequence moves.
    limit: i128,
}

impl MysqlContents {
    fn compare(&mut self, server: &mut dyn Transport) -> io::Result<Survey<Details>> {
        let survey = self.catalog.survey(server)?;
        self.saved.compare(&mut self.catalog, server, &survey)?;
        Ok(survey)
    }

    fn read_counters(&mut self, server: &mut dyn Transport) -> io::Result<BTreeMap<TableName, u64>> {
        let sql = "SELECT table_schema, table_name, auto_increment FROM information_schema.tables
            WHERE table_schema NOT IN ('information_schema', 'performance_schema', 'sys')";
        let counter = |[database, name, next]: [String; 3]| {
            Some((TableName { database, schema: String::new(), name }, next.parse().ok()?))
        };
        Ok(self
            .catalog
            .client(server)?
            .query(server, sql)?
            .into_iter()
            .map(fields)
            .filter_map(counter)
            .collect())
    }

    /// Returns the statements that reset the counters and the sequences.
    fn reset_counters(&mut self, server: &mut dyn Transport, shift: u32) -> io::Result<Vec<String>> {
        let (current, mut statements) = (self.read_counters(server)?, Vec::new());
        for (multiple, (name, SavedTable { table, .. })) in (1..).zip(&self.saved.tables) {
            let Some(&saved) = self.counters.get(name) else { continue };
            let columns =
                table.details.columns.iter().filter(|column| table.generated.contains(&column.name));
            let maximum = columns.map(|column| column.maximum()).min().unwrap_or(0);
            let mut moved = [multiple, 1].into_iter().filter_map(|it| saved.checked_add((shift * it).into()));
            let next = moved.find(|next| *next <= maximum).unwrap_or(saved);
            if current.get(name) != Some(&next) {
                statements.push(format!("ALTER TABLE {} AUTO_INCREMENT = {next}", table.sql));
            }
        }
        for Sequence { sql, next, limit } in &self.sequences {
            let (shift, room) = (i128::from(shift), limit - next);
            let next = next + if shift <= room.abs() { shift * room.signum() } else { 0 };
            statements.push(format!("ALTER SEQUENCE {sql} RESTART WITH {next}"));
        }
        Ok(statements)
    }

    /// Runs the statements in few round trips. Returns false if the server refuses one of them.
    fn run(&mut self, server: &mut dyn Transport, statements: &[String]) -> io::Result<bool> {
        let client = self.catalog.client(server)?;
        for sql in batches(statements.iter().map(String::as_str), ';') {
            if client.try_query(server, &sql)?.is_err() {
                client.query(server, "ROLLBACK")?;
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Joins the texts into pieces of at most `BATCH_BYTES`. A longer text is a piece of its own.
fn batches<'a>(texts: impl Iterator<Item = &'a str>, separator: char) -> Vec<String> {
    let mut batches: Vec<String> = Vec::new();
    for text in texts {
        match batches.last_mut().filter(|last| last.len() + text.len() < BATCH_BYTES) {
            Some(last) => {
                last.push(separator);
                last.push_str(text);
            }
            None => batches.push(text.to_owned()),
        }
    }
    batches
}

/// Returns the statements that restore one table. A table without a primary key is rewritten in its order.
fn rewrite(saved: &SavedTable<Details>, difference: &Difference) -> Vec<String> {
    let (name, details) = (&saved.table.sql, &saved.table.details);
    let key = details.names(|column| column.is_key);
    let (mut statements, missing): (Vec<String>, Vec<&Record>) = if key.is_empty() {
        (vec![format!("DELETE FROM {name}")], saved.records().collect())
    } else {
        let lists = batches(difference.added.iter().map(|record| record.address.as_str()), ',');
        let deletes = lists.iter().map(|list| format!("DELETE FROM {name} WHERE ({key}) IN ({list})"));
        (deletes.collect(), difference.removed.iter().collect())
    };
    let columns = details.names(|column| !column.is_computed);
    let lists = batches(missing.iter().map(|record| record.literal.as_str()), ',');
    statements.extend(lists.iter().map(|list| format!("INSERT INTO {name} ({columns}) VALUES {list}")));
    statements.extend(saved.table.journal.iter().map(|journal| format!("DELETE FROM {journal}")));
    statements
}

impl Contents for MysqlContents {
    fn admit(&mut self, server: &mut dyn Transport, login: &Login) -> io::Result<()> {
        if login.database.is_empty() {
            return Ok(());
        }
        // `IF NOT EXISTS` would need a lock even for a database that exists.
        let client = self.catalog.client(server)?;
        if !client.query(server, "SHOW DATABASES")?.concat().contains(&Some(login.database.clone())) {
            let is_unchanged = client.query(server, SETTINGS)? == self.settings;
            client.query(server, &format!("CREATE DATABASE {}", identifier(&login.database)))?;
            if is_unchanged {
                self.settings = client.query(server, SETTINGS)?;
            }
            self.saved.schema.insert(database_row(&login.database));
        }
        Ok(())
    }

    fn definitions(&mut self, server: &mut dyn Transport, _: &str) -> io::Result<Definitions> {
        let sql =
            "SELECT LOWER(name) FROM mysql.proc WHERE type = 'FUNCTION'; SELECT LOWER(name) FROM mysql.func";
        let views = "SELECT table_name, view_definition FROM information_schema.views WHERE table_schema NOT IN ('sys', 'mysql')";
        let client = self.catalog.client(server)?;
        Ok(Definitions::new(client.query(server, sql)?, client.query(server, views)?, Dialect::Mysql))
    }

    fn save(&mut self, server: &mut dyn Transport) -> io::Result<()> {
        self.catalog.start_journals(server)?;
        let survey = self.catalog.survey(server)?;
        (self.saved, self.sequences) = Default::default();
        self.saved.save(&mut self.catalog, server, survey)?;
        self.counters = self.read_counters(server)?;
        let client = self.catalog.client(server)?;
        self.settings = client.query(server, SETTINGS)?;
        for sql in self.catalog.sequences.iter().cloned() {
            let query = format!(
                "SELECT next_not_cached_value, IF(increment < 0, minimum_value, maximum_value) FROM {sql}"
            );
            let [next, limit] =
                fields(client.query(server, &query)?.concat()).map(|it| it.parse().unwrap_or(1));
            self.sequences.push(Sequence { sql, next, limit });
        }
        Ok(())
    }

    fn changes(&mut self, server: &mut dyn Transport) -> io::Result<Vec<Change>> {
        let survey = self.compare(server)?;
        Ok(self.saved.changes(&survey))
    }

    fn versions(&mut self, server: &mut dyn Transport) -> io::Result<BTreeMap<String, String>> {
        Ok(self.saved.versions(&self.catalog.survey(server)?))
    }

    fn restore(&mut self, server: &mut dyn Transport, shift: u32) -> io::Result<bool> {
        let survey = self.compare(server)?;
        let settings = self.catalog.client(server)?.try_query(server, SETTINGS)?;
        if !self.saved.can_restore(&survey) || !settings.is_ok_and(|it| it == self.settings) {
            return Ok(false);
        }
        let mut statements = vec!["BEGIN".to_owned()];
        for (name, difference) in &self.saved.differences {
            let saved = &self.saved.tables[name];
            if !saved.table.details.is_writable {
                return Ok(false);
            }
            statements.extend(rewrite(saved, difference));
        }
        statements.push("COMMIT".to_owned());
        if !self.saved.differences.is_empty() {
            if !self.run(server, &statements)? {
                return Ok(false);
            }
            self.compare(server)?;
        }
        let statements = self.reset_counters(server, shift)?;
        Ok(self.run(server, &statements)? && self.saved.accept_marks())
    }

    fn keep_schema(&mut self, server: &mut dyn Transport, tables: &BTreeSet<String>) -> io::Result<bool> {
        let survey = self.catalog.survey(server)?;
        let is_kept = self.saved.keep_schema(&mut self.catalog, server, survey, tables)?;
        for (table, counter) in self.read_counters(server)? {
            self.counters.entry(table).or_insert(counter);
        }
        Ok(is_kept)
    }

    fn reconnect(&mut self) {
        self.catalog = Catalog::default();
        self.saved.differences.clear();
    }
}
