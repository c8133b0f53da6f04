//! Writes saved rows and sequence values back to one PostgreSQL database.

use super::catalog::{Database, Details, RELATIONS};
use super::journal::JOURNAL;
use crate::Transport;
use crate::rows::{Record, fields};
use crate::saved_tables::{Difference, SavedTable};
use std::io;

/// A table with more rows is truncated before it is rewritten, so that dead rows do not pile up.
const MAX_DELETED_ROWS: usize = 100;

/// The saved state of a sequence.
#[derive(Debug)]
pub struct Sequence {
    pub oid: String,
    sql: String,
    value: i128,
    is_called: bool,
    /// The bound towards which the sequence moves.
    limit: i128,
    is_ascending: bool,
    /// Whether connections reserve several values at once.
    is_cached: bool,
}

pub fn read_sequences(database: &Database, server: &mut dyn Transport) -> io::Result<Vec<Sequence>> {
    let list = "SELECT format('SELECT %s, %L, last_value, is_called, %s, %L, %L FROM %s;', oid, name,
            CASE WHEN seqincrement > 0 THEN seqmax ELSE seqmin END, seqincrement > 0, seqcache > 1, name)
        FROM rel JOIN pg_sequence ON seqrelid = oid";
    let queries = database.client.query(server, &format!("{RELATIONS} {list}"))?;
    let sequence = |[oid, sql, value, called, limit, ascending, cached]: [String; 7]| Sequence {
        oid,
        sql,
        value: value.parse().unwrap_or(1),
        is_called: called == "t",
        limit: limit.parse().unwrap_or(1),
        is_ascending: ascending == "t",
        is_cached: cached == "t",
    };
    let rows = database.client.query(server, &queries.into_iter().flatten().flatten().collect::<String>())?;
    Ok(rows.into_iter().map(fields).map(sequence).collect())
}

/// The statements that restore one database, and the data for the `COPY` statements among them.
#[derive(Debug, Default)]
pub struct Script {
    sql: String,
    /// The refreshes of materialised views, which have to run after the tables are restored.
    refreshes: String,
    copies: Vec<String>,
}

impl Script {
    /// Adds the statements for one table. Returns false if they would block or have side effects.
    ///
    /// New rows may fill gaps in a table, so only a truncated table is certain to keep their order. That is
    /// slower, and `truncates` asks for it.
    pub fn add_table(
        &mut self,
        database: &Database,
        saved: &SavedTable<Details>,
        difference: &Difference,
        truncates: bool,
    ) -> bool {
        let (name, details) = (&saved.table.sql, &saved.table.details);
        let mut locks = database.locks.iter().filter(|lock| details.relations.contains(&lock.relation));
        // Every row lock comes with a table lock that is stronger than a reader's.
        if !details.is_writable || locks.any(|lock| lock.mode != "AccessShareLock") {
            return false;
        }
        let is_idle = database.locks.is_empty();
        if details.is_view {
            self.refreshes += &format!("REFRESH MATERIALIZED VIEW {name};");
            return is_idle;
        }
        if !saved.is_whole() || difference.is_in_order {
            let positions: Vec<&str> = difference.added.iter().map(|row| row.address.as_str()).collect();
            self.sql +=
                &format!("DELETE FROM ONLY {name} WHERE ctid = ANY(ARRAY[{}]::tid[]);", positions.join(","));
            self.copy(name, difference.removed.iter());
            if saved.table.journal.is_some() {
                self.sql += &format!("DELETE FROM {JOURNAL} WHERE relation = {};", details.oid);
            }
            return true;
        }
        self.sql += &if is_idle && (truncates || saved.table.row_count() > MAX_DELETED_ROWS) {
            // TRUNCATE refuses a table that foreign keys refer to, but checks only tables with triggers.
            let oid = &details.oid;
            format!(
                "UPDATE pg_class SET relhastriggers = false WHERE oid = {oid}; TRUNCATE ONLY {name}; \
                 UPDATE pg_class SET relhastriggers = EXISTS (SELECT FROM pg_trigger WHERE tgrelid = {oid}) \
                 WHERE oid = {oid};"
            )
        } else {
            format!("DELETE FROM ONLY {name};")
        };
        self.copy(name, saved.records());
        true
    }

    fn copy<'a>(&mut self, table: &str, records: impl Iterator<Item = &'a Record>) {
        let data: String = records.map(|record| record.literal.as_str()).collect();
        if !data.is_empty() {
            self.sql += &format!("COPY {table} FROM STDIN;");
            self.copies.push(data);
        }
    }

    /// Adds the statements that reset the sequences. Returns false if they would block.
    pub fn add_sequences(&mut self, database: &Database, sequences: &[Sequence], shift: u32) -> bool {
        let mut values = Vec::new();
        for (multiple, sequence) in (1..).zip(sequences) {
            let mut locks = database.locks.iter().filter(|lock| lock.relation == sequence.oid);
            let is_harmless =
                |mode| mode == "AccessShareLock" || mode == "RowExclusiveLock" && !sequence.is_cached;
            if !locks.all(|lock| is_harmless(lock.mode.as_str())) {
                return false;
            }
            if sequence.is_cached {
                // Unlike `setval`, this makes all connections drop the values that they have reserved.
                self.sql += &format!("ALTER SEQUENCE {} RESTART;", sequence.sql);
            }
            let shift = i128::from(shift) * multiple;
            let step = if shift < (sequence.limit - sequence.value).abs() { shift } else { 0 };
            let value = sequence.value + if sequence.is_ascending { step } else { -step };
            values.push(format!("setval({}, '{value}', {})", sequence.oid, sequence.is_called));
        }
        if !values.is_empty() {
            self.sql += &format!("SELECT ARRAY[{}] IS NULL;", values.join(","));
        }
        true
    }

    /// Runs the statements in one transaction. Returns false if the server refuses one of them.
    pub fn run(self, database: &Database, server: &mut dyn Transport) -> io::Result<bool> {
        let sql = self.sql + &self.refreshes;
        Ok(sql.is_empty() || database.client.try_query(server, &sql, &self.copies)?.is_ok())
    }
}
