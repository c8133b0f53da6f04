//! Records the changes of MariaDB's large tables with triggers, so that these tables never have to be read.

use super::catalog::Details;
use super::client::{Client, identifier};
use crate::Transport;
use crate::rows::fields;
use crate::saved_tables::{MAX_UNSPLIT_ROWS, Table};
use serde_json::json;
use std::io;

/// The start of the names of the journals and their triggers.
pub const PREFIX: &str = "fencepost_journal_";
/// The column of a journal that is 1 for a new row, and 0 for an old one. The others are those of its table.
pub const IS_NEW: &str = "fencepost_is_new";
pub const TRIGGERS: [(&str, &[&str]); 3] =
    [("insert", &["NEW"]), ("update", &["OLD", "NEW"]), ("delete", &["OLD"])];

/// Returns the name of the journal of the table with this id. InnoDB gives a table a new id when it is truncated or
/// rewritten, which fires no trigger.
pub fn name(table_id: &str) -> String {
    format!("{PREFIX}{table_id}")
}

/// Gives the table an empty journal, if it is large and the server allows that.
pub fn start(client: Client, server: &mut dyn Transport, table: &Table<Details>) -> io::Result<()> {
    let (Some(name), sql) = (table.details.id.as_deref().map(name), &table.sql) else { return Ok(()) };
    if let Some(journal) = &table.journal {
        return client.query(server, &format!("DELETE FROM {journal}")).map(drop);
    }
    let beyond = client.try_query(server, &format!("SELECT 1 FROM {sql} LIMIT {MAX_UNSPLIT_ROWS}, 1"))?;
    if beyond.unwrap_or_default().is_empty() {
        return Ok(());
    }
    let columns = table.details.names(|_| true);
    let mut statements = format!(
        "CREATE OR REPLACE TABLE mysql.{name} ENGINE InnoDB SELECT 0 {IS_NEW}, {columns} FROM {sql} LIMIT 0"
    );
    for (event, versions) in TRIGGERS {
        let row = |version: &&str| {
            let values =
                table.details.columns.iter().map(|it| format!(", {version}.{}", identifier(&it.name)));
            format!("({}{})", u8::from(*version == "NEW"), values.collect::<String>())
        };
        // The handler keeps writes working after a column has been removed, or has begun to allow NULL.
        statements += &format!(
            "; CREATE OR REPLACE TRIGGER {}.{name}_{event} AFTER {event} ON {sql} FOR EACH ROW BEGIN
                DECLARE CONTINUE HANDLER FOR 1048, 1054 BEGIN END; INSERT INTO mysql.{name} VALUES {}; END",
            identifier(&table.object.database),
            versions.iter().map(row).collect::<Vec<_>>().join(",")
        );
    }
    // A table that does not get all three triggers is compared without a journal.
    client.try_query(server, &statements).map(drop)
}

pub fn summary(client: Client, server: &mut dyn Transport, table: &Table<Details>) -> io::Result<String> {
    let columns = &table.details.columns;
    let hashes: String = columns.iter().map(|it| format!(", SUM(CRC32({}))", it.expression())).collect();
    let sql = format!("SELECT COUNT(*), {}{hashes} FROM {}", table.details.mark(), table.sql);
    let values = client.query(server, &sql)?.concat();
    let names = ["(all)"].into_iter().chain(columns.iter().map(|it| it.name.as_str()));
    let hashes = values.iter().skip(1).map(|hash| hash.as_ref().map(|hash| format!("hash {hash}")));
    let mut row: serde_json::Value = names.zip(hashes).collect();
    let [count] = fields(values);
    row["(rows)"] = json!(count.parse::<u64>().unwrap_or(0));
    Ok(row.to_string())
}
