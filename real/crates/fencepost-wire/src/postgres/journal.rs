//! Records the changes of PostgreSQL's large tables with a trigger, so that these tables never have to be read.

use super::catalog::{Database, Details, record};
use crate::Transport;
use crate::rows::{Record, fields};
use crate::saved_tables::{MAX_UNSPLIT_ROWS, Table};
use std::io;

/// The journal of all tables of a database. Tools leave out a schema whose name begins with `pg_`.
pub const JOURNAL: &str = "pg_fencepost.journal";

/// The settings of the function make the text of a row independent of the session that has written it.
const CREATE: &str = "
    SET LOCAL allow_system_table_mods = on;
    CREATE SCHEMA IF NOT EXISTS pg_fencepost;
    CREATE UNLOGGED TABLE IF NOT EXISTS pg_fencepost.journal (relation oid, sign int, place tid, line text);
    CREATE OR REPLACE FUNCTION pg_fencepost.note() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
        SET search_path = pg_catalog SET DateStyle = ISO SET IntervalStyle = postgres SET TimeZone = UTC
        SET extra_float_digits = 3 SET bytea_output = hex AS $$ BEGIN
        IF TG_OP <> 'INSERT' THEN INSERT INTO pg_fencepost.journal VALUES (TG_RELID, -1, OLD.ctid, OLD::text); END IF;
        IF TG_OP <> 'DELETE' THEN INSERT INTO pg_fencepost.journal VALUES (TG_RELID, 1, NEW.ctid, NEW::text); END IF;
        RETURN NULL;
    END $$;
    DELETE FROM pg_fencepost.journal;";

/// Gives each of these tables an empty journal, if it is large and no program has locked it.
pub fn start<'a>(
    database: &Database,
    server: &mut dyn Transport,
    tables: impl Iterator<Item = &'a Table<Details>>,
) -> io::Result<()> {
    let is_free = |table: &Table<Details>| {
        database.locks.iter().all(|lock| lock.mode == "AccessShareLock" || lock.relation != table.details.oid)
    };
    let tables: Vec<_> =
        tables.filter(|it| it.details.is_writable && !it.details.is_view && is_free(it)).collect();
    let is_large = |it: &&Table<Details>| {
        format!("SELECT EXISTS (SELECT FROM ONLY {} OFFSET {MAX_UNSPLIT_ROWS});", it.sql)
    };
    let answers = database.client.query(server, &tables.iter().map(is_large).collect::<String>())?;
    let mut sql = String::new();
    for (table, answer) in tables.iter().zip(answers) {
        if table.journal.is_some() || fields(answer) == ["t"] {
            sql += &format!(
                "CREATE OR REPLACE TRIGGER fencepost_journal AFTER INSERT OR UPDATE OR DELETE ON {0}
                    FOR EACH ROW EXECUTE FUNCTION pg_fencepost.note();
                ALTER TABLE ONLY {0} ENABLE ALWAYS TRIGGER fencepost_journal;",
                table.sql
            );
        }
    }
    if sql.is_empty() { Ok(()) } else { database.client.query(server, &format!("{CREATE}{sql}")).map(drop) }
}

/// Returns the rows that are gone, and those that are new, each with its position.
pub fn read(
    database: &Database,
    server: &mut dyn Transport,
    table: &Table<Details>,
) -> io::Result<Vec<Record>> {
    let Details { oid, columns, .. } = &table.details;
    let sql = format!(
        "SELECT (j.sign > 0)::int, j.place, row_to_json(t.*){columns}
        FROM (SELECT place, line, sum(sign) AS sign FROM {JOURNAL} WHERE relation = {oid}
            GROUP BY place, line HAVING sum(sign) <> 0) j, unnest(ARRAY[j.line::{}]) t ORDER BY j.place",
        table.sql
    );
    Ok(database.client.query(server, &sql)?.into_iter().map(record).collect())
}

pub fn summary(
    database: &Database,
    server: &mut dyn Transport,
    table: &Table<Details>,
) -> io::Result<String> {
    let sql = format!(
        "SELECT jsonb_build_object('(rows)', coalesce(max(count), 0)) || coalesce(jsonb_object_agg(key, hash), '{{}}')
        FROM (SELECT c.key, count(*), 'hash ' || sum(hashtextextended(c.value, 0)) AS hash FROM ONLY {} t,
            LATERAL (SELECT * FROM json_each_text(row_to_json(t.*)) UNION ALL SELECT '(all)', ROW(t.*)::text) c
            GROUP BY c.key) hashes",
        table.sql
    );
    let [json] = fields(database.client.query(server, &sql)?.concat());
    Ok(json)
}
