//! Reads the schema, the list of tables and the rows of one PostgreSQL database, without waiting for locks.

use super::client::{Client, literal};
use super::journal::{self, JOURNAL};
use crate::Transport;
use crate::rows::{Record, fields};
use crate::saved_tables::{Survey, Table, TableName};
use std::collections::{BTreeMap, BTreeSet};
use std::io;

/// The number of pages in one part of a large table.
const PART_PAGES: u32 = 4;
/// The mark of a set of rows. Each write gives a row a new position and a new transaction id.
const MARK: &str = "count(*) || ' ' || coalesce(sum(hash_record_extended(ROW(xmin, ctid), 0)), 0)";

#[derive(Clone, Debug, Default)]
pub struct Details {
    pub oid: String,
    /// The oids of the table, its indexes, and the parent and the root of a partition.
    pub relations: Vec<String>,
    /// The quoted names of the columns that can be written, each preceded by a comma.
    pub columns: String,
    pub is_view: bool,
    /// False for system tables, and for tables with triggers or rules that would fire during a restore.
    pub is_writable: bool,
}

/// A lock on a relation that a program holds or waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lock {
    pub relation: String,
    pub mode: String,
}

/// The connection to one database, and the cached results of its catalog queries.
#[derive(Debug)]
pub struct Database {
    pub client: Client,
    pub oid: String,
    pub locks: Vec<Lock>,
    /// The value of `FINGERPRINT` for which `catalog` was read.
    fingerprint: String,
    catalog: Survey<Details>,
    /// The text of the prepared statement `marks`.
    prepared: String,
}

impl Database {
    pub fn connect(server: &mut dyn Transport, name: &str, oid: &str) -> io::Result<Database> {
        let client = Client::connect(server, name)?;
        super::settings::prepare(client, server)?;
        let catalogs = CATALOGS.split(' ').filter_map(|entry| entry.split_once('.'));
        let marks = catalogs.map(|(table, oid)| format!("(SELECT {MARK} FROM {table} WHERE {oid} >= 16384)"));
        let marks = marks.collect::<Vec<_>>().join(", ");
        client.query(
            server,
            &format!("PREPARE fingerprint AS SELECT concat_ws(',', {FINGERPRINT}, {marks})"),
        )?;
        let (fingerprint, catalog, prepared) = Default::default();
        Ok(Database { client, oid: oid.to_owned(), locks: Vec::new(), fingerprint, catalog, prepared })
    }

    /// Reads the schema and the list of tables again if they have changed, and returns the locked relations. `locks` has
    /// to be up to date.
    fn refresh(&mut self, server: &mut dyn Transport, name: &str) -> io::Result<Vec<String>> {
        let exclusive = self.locks.iter().filter(|lock| lock.mode == "AccessExclusiveLock");
        let locked: Vec<String> = exclusive.map(|lock| lock.relation.clone()).collect();
        let [fingerprint] = fields(self.client.query(server, "EXECUTE fingerprint")?.concat());
        if fingerprint != self.fingerprint || self.catalog.is_schema_locked {
            self.catalog = self.read_catalog(server, name, &locked)?;
            self.fingerprint = fingerprint;
        }
        Ok(locked)
    }

    /// Gives the large tables empty journals. `locks` has to be up to date.
    pub fn start_journals(&mut self, server: &mut dyn Transport, name: &str) -> io::Result<()> {
        self.refresh(server, name)?;
        journal::start(self, server, self.catalog.tables.values())
    }

    /// Adds the schema and the tables of this database to the survey. `locks` has to be up to date.
    pub fn survey(
        &mut self,
        server: &mut dyn Transport,
        name: &str,
        survey: &mut Survey<Details>,
    ) -> io::Result<()> {
        let locked = self.refresh(server, name)?;
        let mut tables = self.catalog.tables.clone();
        let is_readable =
            |table: &&mut Table<Details>| !table.details.relations.iter().any(|it| locked.contains(it));
        let readable: Vec<_> = tables.values_mut().filter(is_readable).collect();
        let mark = |table: &&mut Table<Details>| match (&table.journal, &table.details.oid) {
            (None, _) => format!("(SELECT {MARK} FROM ONLY {})", table.sql),
            (Some(_), oid) => format!(
                "(SELECT {MARK} FROM {JOURNAL} WHERE relation = {oid}) || ' ' || pg_relation_filenode({oid})"
            ),
        };
        let marks: Vec<_> = readable.iter().map(mark).collect();
        let text = format!("SELECT unnest(ARRAY[{}]::text[])", marks.join(", "));
        if text != self.prepared {
            if !std::mem::take(&mut self.prepared).is_empty() {
                self.client.query(server, "DEALLOCATE marks")?;
            }
            self.client.query(server, &format!("PREPARE marks AS {text}"))?;
            self.prepared = text;
        }
        for (table, mark) in readable.into_iter().zip(self.client.query(server, "EXECUTE marks")?.concat()) {
            // A table gets a new file when it is truncated or rewritten, which fires no trigger.
            if let Some((journal, mark)) = table.journal.as_mut().zip(mark.as_ref()) {
                *journal = format!("{journal} {}", mark.rsplit(' ').next().unwrap_or_default());
            }
            table.mark = mark;
        }
        // The tables for large objects are listed only while they are in use.
        tables.retain(|name, table| name.schema != "pg_catalog" || table.mark.as_deref() != Some("0 0"));
        survey.tables.extend(tables);
        survey.schema.extend(self.catalog.schema.iter().cloned());
        survey.is_schema_locked |= self.catalog.is_schema_locked;
        Ok(())
    }

    fn read_catalog(
        &self,
        server: &mut dyn Transport,
        database: &str,
        locked: &[String],
    ) -> io::Result<Survey<Details>> {
        let mut catalog = Survey::default();
        for row in self.client.query(server, &format!("{RELATIONS} {TABLES}"))? {
            let [
                schema,
                name,
                root_schema,
                root,
                sql,
                layout,
                generated,
                oid,
                related,
                columns,
                kind,
                writable,
                trigger,
            ] = fields(row);
            let relations = related.split_whitespace().chain([oid.as_str()]).map(String::from).collect();
            let table = Table {
                object: TableName { database: database.to_owned(), schema: root_schema, name: root },
                sql,
                layout,
                generated: serde_json::from_str(&generated).unwrap_or_default(),
                can_split: true,
                mark: None,
                journal: Some(trigger).filter(|it| !it.is_empty()),
                details: Details {
                    oid,
                    relations,
                    columns,
                    is_view: kind == "m",
                    is_writable: writable == "t",
                },
            };
            catalog.tables.insert(TableName { database: database.to_owned(), schema, name }, table);
        }
        // The functions that print definitions lock the relations that they mention.
        let sql = format!("{RELATIONS} SELECT FROM rel WHERE oid = ANY('{{{}}}')", locked.join(","));
        catalog.is_schema_locked = !locked.is_empty() && !self.client.query(server, &sql)?.is_empty();
        if !catalog.is_schema_locked {
            let rows = self.client.query(server, &format!("{RELATIONS} {SCHEMA}"))?;
            catalog.schema = rows.into_iter().flatten().flatten().collect::<BTreeSet<_>>();
        }
        Ok(catalog)
    }

    pub fn parts(
        &self,
        server: &mut dyn Transport,
        table: &Table<Details>,
    ) -> io::Result<BTreeMap<u32, String>> {
        let sql = format!(
            "SELECT part, (SELECT {MARK} FROM ONLY {} WHERE {}) \
             FROM generate_series(0, \
             pg_relation_size({}) / current_setting('block_size')::int / {PART_PAGES}) \
             parts(part)",
            table.sql,
            in_part(),
            table.details.oid
        );
        let rows = self.client.query(server, &sql)?.into_iter().map(fields);
        Ok(rows
            .filter(|[_, mark]| mark != "0 0")
            .map(|[part, mark]| (part.parse().unwrap_or(0), mark))
            .collect())
    }

    pub fn records(
        &self,
        server: &mut dyn Transport,
        table: &Table<Details>,
        parts: Option<&[u32]>,
    ) -> io::Result<Vec<Record>> {
        let rows = format!("t.ctid, row_to_json(t.*){} FROM ONLY {} t", table.details.columns, table.sql);
        let sql = match parts {
            None => format!("SELECT 0, {rows}"),
            Some(parts) => format!(
                "SELECT parts.part, r.* FROM unnest(ARRAY{parts:?}) parts(part), \
                 LATERAL (SELECT {rows} WHERE {} OFFSET 0) r",
                in_part()
            ),
        };
        Ok(self.client.query(server, &sql)?.into_iter().map(record).collect())
    }
}

/// Converts a result row with the part, the position, the JSON and the columns that can be written.
pub fn record(mut row: Vec<Option<String>>) -> Record {
    let line = copy_line(&row.split_off(3));
    let [part, position, json] = fields(row);
    Record { part: part.parse().unwrap_or(0), address: literal(&position), json, literal: line }
}

/// The condition that a row lies in the part `parts.part`.
fn in_part() -> String {
    format!(
        "ctid >= format('(%s,0)', parts.part * {PART_PAGES})::tid \
         AND ctid < format('(%s,0)', (parts.part + 1) * {PART_PAGES})::tid"
    )
}

/// Encodes values as a line in the text format of `COPY`.
fn copy_line(values: &[Option<String>]) -> String {
    let escape = |text: &String| {
        text.replace('\\', "\\\\").replace('\t', "\\t").replace('\n', "\\n").replace('\r', "\\r")
    };
    let values: Vec<_> = values.iter().map(|value| value.as_ref().map_or("\\N".to_owned(), escape)).collect();
    values.join("\t") + "\n"
}

/// The catalogs that `SCHEMA` reads, each with the column that tells the user's objects from built-in ones.
const CATALOGS: &str = "pg_attribute.attrelid pg_attrdef.oid pg_index.indexrelid pg_constraint.oid \
    pg_trigger.oid pg_rewrite.oid pg_policy.oid pg_proc.oid pg_type.oid pg_enum.oid pg_sequence.seqrelid \
    pg_inherits.inhrelid pg_extension.oid pg_event_trigger.oid pg_description.objoid";

/// A hash of the remaining catalogs. It uses the values of `pg_class`, because a restore rewrites its rows.
const FINGERPRINT: &str = "
    (SELECT sum(hash_record_extended(ROW(oid, relname, relnamespace, relkind, relpersistence, relispopulated,
        relrowsecurity, relowner, relacl::text, reloptions), 0)) FROM pg_class WHERE oid >= 16384),
    (SELECT sum(hash_record_extended(ROW(xmin, ctid), 0)) FROM pg_namespace)";

/// The user's schemas and relations, without temporary ones.
pub const RELATIONS: &str = "
    WITH ns AS (SELECT * FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'),
    rel AS (SELECT c.*, nspname, format('%I.%I', nspname, relname) AS name
        FROM pg_class c JOIN ns ON ns.oid = relnamespace)";

const TABLES: &str = "
    SELECT n.nspname, c.relname, rn.nspname, r.relname, format('%I.%I', n.nspname, c.relname),
        (SELECT string_agg(attname || ' ' || atttypid, ',' ORDER BY attnum)
            FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
        (SELECT json_agg(attname ORDER BY attnum)
            FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
            WHERE attrelid = r.oid AND NOT attisdropped AND (attidentity <> ''
                OR adbin::text LIKE '%:funcid ' || 'nextval(regclass)'::regprocedure::oid || ' %')),
        c.oid,
        (SELECT string_agg(id::text, ' ') FROM (SELECT indexrelid FROM pg_index WHERE indrelid = c.oid
            UNION SELECT inhparent FROM pg_inherits WHERE inhrelid = c.oid AND c.relispartition
            UNION SELECT r.oid) related(id)),
        (SELECT string_agg(format(', t.%I', attname), '' ORDER BY attnum)
            FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped
                AND attgenerated = ''),
        c.relkind,
        n.nspname <> 'pg_catalog'
            AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgenabled IN ('A', 'R')
                AND tgname <> 'fencepost_journal')
            AND NOT EXISTS (SELECT FROM pg_rewrite WHERE ev_class = c.oid AND ev_enabled IN ('A', 'R')),
        (SELECT xmin FROM pg_trigger WHERE tgrelid = c.oid AND tgname = 'fencepost_journal' AND tgenabled = 'A')
    FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        JOIN pg_class r ON r.oid = coalesce(pg_partition_root(c.oid), c.oid)
        JOIN pg_namespace rn ON rn.oid = r.relnamespace
    WHERE c.oid IN (SELECT oid FROM rel WHERE relkind IN ('r', 'm') AND relispopulated)
        OR c.oid IN ('pg_largeobject'::regclass, 'pg_largeobject_metadata'::regclass)";

const SCHEMA: &str = "
    SELECT json_strip_nulls(json_build_object('database', current_database(), 'kind', kind, 'table', tab,
        'name', name, 'definition', nullif(definition, '')))
    FROM (
        SELECT 'schema', NULL::text, nspname::text, nspacl::text FROM ns
        UNION ALL SELECT CASE relkind WHEN 'v' THEN 'view' WHEN 'm' THEN 'materialized view'
                WHEN 'c' THEN 'type' ELSE 'table' END, name, NULL,
            concat_ws(' ', CASE relpersistence WHEN 'u' THEN 'unlogged' END,
                CASE WHEN NOT relispopulated THEN 'with no data' END,
                CASE WHEN relrowsecurity THEN 'row security' END, pg_get_expr(relpartbound, oid),
                (SELECT string_agg('inherits ' || inhparent::regclass, ' ' ORDER BY inhseqno)
                    FROM pg_inherits WHERE inhrelid = rel.oid),
                reloptions, relacl, 'owner ' || relowner::regrole)
            FROM rel WHERE relkind NOT IN ('i', 'I', 'S')
        UNION ALL SELECT 'column', name, attname, concat_ws(' ', format_type(atttypid, atttypmod),
                CASE WHEN attnotnull THEN 'not null' END, CASE WHEN attidentity <> '' THEN 'identity' END,
                'collate ' || nullif(nullif(attcollation, 0), 100)::regcollation,
                'default ' || pg_get_expr(adbin, adrelid), attacl)
            FROM rel JOIN pg_attribute ON attrelid = rel.oid
                LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
            WHERE relkind NOT IN ('i', 'I', 'S') AND attnum > 0 AND NOT attisdropped
        UNION ALL SELECT 'index', name, indexrelid::regclass::text,
                concat_ws(' ', pg_get_indexdef(indexrelid), CASE WHEN NOT indisvalid THEN 'invalid' END)
            FROM rel JOIN pg_index ON indrelid = rel.oid
        UNION ALL SELECT 'sequence', NULL, name,
                concat_ws(' ', seqstart, seqincrement, seqmin, seqmax, seqcache, seqcycle)
            FROM rel JOIN pg_sequence ON seqrelid = rel.oid
        UNION ALL SELECT 'constraint', name, conname, pg_get_constraintdef(c.oid)
            FROM pg_constraint c JOIN ns ON ns.oid = connamespace LEFT JOIN rel ON conrelid = rel.oid
        UNION ALL SELECT 'trigger', name, tgname,
                concat_ws(' ', pg_get_triggerdef(t.oid), nullif(tgenabled, 'O'))
            FROM rel JOIN pg_trigger t ON tgrelid = rel.oid
            WHERE (NOT tgisinternal OR tgenabled <> 'O') AND tgname NOT IN ('fencepost_delay', 'fencepost_journal')
        UNION ALL SELECT 'rule', name, rulename,
                concat_ws(' ', pg_get_ruledef(r.oid), nullif(ev_enabled, 'O'))
            FROM rel JOIN pg_rewrite r ON ev_class = rel.oid
        UNION ALL SELECT 'policy', name, polname, concat_ws(' ', polcmd, polpermissive, polroles::regrole[],
                pg_get_expr(polqual, polrelid), pg_get_expr(polwithcheck, polrelid))
            FROM rel JOIN pg_policy ON polrelid = rel.oid
        UNION ALL SELECT 'function', NULL, p.oid::regprocedure::text,
                CASE WHEN prokind <> 'a' THEN pg_get_functiondef(p.oid) END
            FROM pg_proc p JOIN ns ON ns.oid = pronamespace
        UNION ALL SELECT 'type', NULL, t.oid::regtype::text, concat_ws(' ', nullif(typbasetype, 0)::regtype,
                typdefault, (SELECT json_agg(enumlabel ORDER BY enumsortorder)
                    FROM pg_enum WHERE enumtypid = t.oid))
            FROM pg_type t JOIN ns ON ns.oid = typnamespace WHERE typrelid = 0 AND typelem = 0
        UNION ALL SELECT 'extension', NULL, extname, extversion FROM pg_extension
        UNION ALL SELECT 'event trigger', NULL, evtname,
                concat_ws(' ', evtevent, evtfoid::regproc, evtenabled)
            FROM pg_event_trigger
        UNION ALL SELECT 'comment', name, nullif(objsubid, 0)::text, description
            FROM rel JOIN pg_description ON objoid = rel.oid AND classoid = 'pg_class'::regclass
    ) elements(kind, tab, name, definition)";
