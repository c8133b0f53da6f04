//! Reads the schema, the list of tables and the rows of a MariaDB server, without waiting for locks.

use super::client::{Client, identifier, literal};
use super::journal::{self, IS_NEW};
use crate::Transport;
use crate::rows::{Record, fields};
use crate::saved_tables::{Reader, Survey, Table, TableName};
use serde_json::json;
use std::collections::BTreeMap;
use std::io;
use wildmatch::WildMatch;

/// The number of parts of a large table.
const PARTS: u32 = 1024;

/// The condition that the database `db` is not one of the server's own.
const IS_USERS: &str = "db NOT IN ('information_schema', 'performance_schema', 'sys')";

/// The server's own tables in the database `mysql`. They are not compared.
const SYSTEM_TABLES: &str = "*_priv *_stats general_log slow_log help_* time_zone* db event func gtid_slave_pos plugin \
    proc roles_mapping servers transaction_registry user fencepost_journal_*";

/// Counts the statements of other connections that may have changed the schema. They are counted when they
/// begin, so the second column tells whether any statement is still running.
const SCHEMA_STATEMENTS: &str = "
    SELECT (SELECT SUM(variable_value) FROM information_schema.global_status
            WHERE variable_name RLIKE '^COM_(CREATE|ALTER|DROP|RENAME|TRUNCATE)')
        - (SELECT SUM(variable_value) FROM information_schema.session_status
            WHERE variable_name RLIKE '^COM_ALTER'),
        (SELECT COUNT(*) FROM information_schema.processlist
            WHERE id <> CONNECTION_ID() AND info IS NOT NULL)";

#[derive(Clone, Debug)]
pub struct Column {
    pub name: String,
    /// The type, as in `int(10) unsigned`.
    pub kind: String,
    pub is_key: bool,
    pub is_computed: bool,
}

/// The form in which a column is read and written.
#[derive(PartialEq)]
enum Encoding {
    Number,
    Hex,
    Text,
}

impl Column {
    fn base_type(&self) -> &str {
        self.kind.split(['(', ' ']).next().unwrap_or_default()
    }

    fn encoding(&self) -> Encoding {
        let binary = ["blob", "binary", "geometry", "geometrycollection", "point", "linestring", "polygon"];
        match self.base_type() {
            name if binary.iter().any(|end| name.ends_with(end)) => Encoding::Hex,
            name if name.ends_with("int") => Encoding::Number,
            "decimal" | "float" | "double" | "bit" => Encoding::Number,
            _ => Encoding::Text,
        }
    }

    /// The expression that reads the column without loss.
    pub fn expression(&self) -> String {
        let name = identifier(&self.name);
        match self.encoding() {
            Encoding::Hex => format!("LOWER(HEX({name}))"),
            // The text of a FLOAT has only 6 digits.
            Encoding::Number if self.base_type() == "float" => format!("CAST({name} AS DOUBLE)"),
            Encoding::Number => format!("{name} + 0"),
            Encoding::Text => name,
        }
    }

    /// The value as JSON and as an SQL literal.
    fn encode(&self, value: Option<String>) -> (String, String) {
        match (value, self.encoding()) {
            (None, _) => ("null".to_owned(), "NULL".to_owned()),
            (Some(number), Encoding::Number) => (number.clone(), number),
            (Some(hex), Encoding::Hex) => (format!(r#""\\x{hex}""#), format!("x'{hex}'")),
            (Some(text), Encoding::Text) => (json!(text).to_string(), literal(&text)),
        }
    }

    /// The largest value that an `AUTO_INCREMENT` column of this type can have.
    pub fn maximum(&self) -> u64 {
        let bits = match self.base_type() {
            "tinyint" => 8,
            "smallint" => 16,
            "mediumint" | "float" => 24,
            "int" => 32,
            _ => 64,
        };
        u64::MAX >> (64 - bits + u32::from(!self.kind.contains("unsigned")))
    }
}

#[derive(Clone, Debug, Default)]
pub struct Details {
    pub columns: Vec<Column>,
    /// False if a restore would fire triggers or add to the history of a system-versioned table.
    pub is_writable: bool,
    /// InnoDB's id of the table; `None` if it cannot have a journal. That needs a key, and a cascade fires no trigger.
    pub id: Option<String>,
}

impl Details {
    /// The quoted names of the selected columns, separated by commas.
    pub fn names(&self, is_selected: impl Fn(&Column) -> bool) -> String {
        let columns = self.columns.iter().filter(|column| is_selected(column));
        columns.map(|column| identifier(&column.name)).collect::<Vec<_>>().join(",")
    }

    /// The expression for the mark of a set of rows. `CHECKSUM TABLE` would miss text that moves from one
    /// column to the next.
    pub fn mark(&self) -> String {
        let value = |column: &Column| match column.encoding() {
            Encoding::Number => format!("IFNULL({}, '')", column.expression()),
            _ if ["text", "blob"].iter().any(|end| column.base_type().ends_with(end)) => {
                format!("IFNULL(MD5({}), '')", identifier(&column.name))
            }
            _ => format!("QUOTE(CAST({} AS BINARY))", identifier(&column.name)),
        };
        let values = self.columns.iter().map(value).collect::<Vec<_>>().join(",");
        let hash = format!("CAST(CONV(LEFT(MD5(CONCAT_WS(',', {values})), 15), 16, 10) AS UNSIGNED)");
        format!("CONCAT(COUNT(*), ' ', IFNULL(SUM({hash}), 0))")
    }

    /// The expression for the part that a row belongs to.
    fn part(&self) -> String {
        let keys = self.columns.iter().filter(|column| column.is_key);
        let keys: Vec<_> =
            keys.map(|column| format!("CAST({} AS BINARY)", identifier(&column.name))).collect();
        format!("CRC32(CONCAT({})) % {PARTS}", keys.join(","))
    }
}

/// The connection to a server, and the cached results of its catalog queries.
#[derive(Debug, Default)]
pub struct Catalog {
    client: Option<Client>,
    /// The result of `SCHEMA_STATEMENTS` for which `cached` is valid; `None` if it has to be read again.
    pub schema_statements: Option<String>,
    cached: Survey<Details>,
    /// The quoted names of the sequences.
    pub sequences: Vec<String>,
    /// The layout of the table of each journal, when that was created.
    layouts: BTreeMap<String, String>,
}

/// The row of the schema for a database.
pub fn database_row(name: &str) -> String {
    json!({"kind": "database", "name": name}).to_string()
}

impl Catalog {
    pub fn client(&mut self, server: &mut dyn Transport) -> io::Result<Client> {
        match self.client {
            Some(client) => Ok(client),
            None => Ok(*self.client.insert(Client::connect(server)?)),
        }
    }

    /// Gives the large tables empty journals.
    pub fn start_journals(&mut self, server: &mut dyn Transport) -> io::Result<()> {
        let client = self.refresh(server)?;
        self.cached.tables.values().try_for_each(|table| journal::start(client, server, table))
    }

    /// Reads the schema and the list of tables again if they may have changed.
    fn refresh(&mut self, server: &mut dyn Transport) -> io::Result<Client> {
        let client = self.client(server)?;
        let [count, running] = fields(client.query(server, SCHEMA_STATEMENTS)?.concat());
        if self.schema_statements.as_ref() != Some(&count) {
            self.schema_statements = None;
            self.read_catalog(server, client)?;
            self.schema_statements = (running == "0" && !self.cached.is_schema_locked).then_some(count);
        }
        Ok(client)
    }

    pub fn survey(&mut self, server: &mut dyn Transport) -> io::Result<Survey<Details>> {
        let client = self.refresh(server)?;
        let mut survey = self.cached.clone();
        read_marks(server, client, &mut survey.tables.values_mut().collect::<Vec<_>>())?;
        Ok(survey)
    }

    fn read_catalog(&mut self, server: &mut dyn Transport, client: Client) -> io::Result<()> {
        let (mut catalog, mut sequences) = (Survey::<Details>::default(), Vec::new());
        let select = |source| format!("SELECT * FROM ({source}) elements WHERE {IS_USERS}");
        let mut rows = client.query(server, &ELEMENTS.map(select).join(";"))?;
        for source in OPTIONAL_ELEMENTS {
            rows.extend(client.try_query(server, &select(source))?.unwrap_or_default());
        }
        let ids =
            client.try_query(server, "SELECT name, table_id FROM information_schema.innodb_sys_tables")?;
        let mut ids: BTreeMap<_, _> =
            ids.unwrap_or_default().into_iter().map(fields).map(|[name, id]| (name, id)).collect();
        let mut own_triggers = Vec::new();
        for [kind, database, table, name, definition, column_type, key] in rows.into_iter().map(fields) {
            if database == "mysql"
                && SYSTEM_TABLES.split_whitespace().any(|it| WildMatch::new(it).matches(&table))
            {
                continue;
            }
            if kind == "trigger" && name.starts_with(journal::PREFIX) {
                own_triggers.push(name);
                continue;
            }
            let mut row = json!({
                "kind": kind, "database": database, "table": table, "name": name, "definition": definition
            });
            row.as_object_mut().into_iter().for_each(|row| row.retain(|_, text| text != ""));
            catalog.schema.insert(if kind == "database" { database_row(&database) } else { row.to_string() });
            let sql = format!("{}.{}", identifier(&database), identifier(&table));
            let object = TableName { database, schema: String::new(), name: table };
            match (kind.as_str(), catalog.tables.get_mut(&object)) {
                ("sequence", _) => sequences.push(sql),
                ("base table" | "system versioned", _) => {
                    let is_writable = kind == "base table";
                    let id =
                        ids.remove(&format!("{}/{}", object.database, object.name)).filter(|_| is_writable);
                    let details = Details { columns: Vec::new(), is_writable, id };
                    catalog.tables.insert(object.clone(), Table { object, sql, details, ..Table::default() });
                }
                ("column", Some(table)) => {
                    let [is_key, is_computed, is_counter] =
                        ["PRI", "ALWAYS", "counter"].map(|it| key.contains(it));
                    table.layout += &format!("{name} {column_type} {is_key},");
                    table.generated.extend(is_counter.then(|| name.clone()));
                    table.can_split |= is_key;
                    table.details.columns.push(Column { name, kind: column_type, is_key, is_computed });
                }
                ("foreign key", Some(table))
                    if definition.contains(" CASCADE") || definition.contains(" SET ") =>
                {
                    table.details.id = None
                }
                ("trigger", Some(table)) => table.details.is_writable = false,
                _ => {}
            }
        }
        for table in catalog.tables.values_mut() {
            table.details.id.take_if(|_| !table.can_split);
            let has_triggers = |name: &String| {
                journal::TRIGGERS.iter().all(|(event, _)| own_triggers.contains(&format!("{name}_{event}")))
            };
            table.journal = table
                .details
                .id
                .as_deref()
                .map(journal::name)
                .filter(has_triggers)
                .map(|name| format!("mysql.{name}"));
            // The journal has the columns that its table had at first.
            if let Some(journal) = &table.journal
                && *self.layouts.entry(journal.clone()).or_insert_with(|| table.layout.clone())
                    != table.layout
            {
                table.journal = None;
            }
        }
        // The server leaves out the columns of a table whose definition is locked.
        catalog.is_schema_locked = catalog.tables.values().any(|table| table.details.columns.is_empty());
        (self.cached, self.sequences) = (catalog, sequences);
        Ok(())
    }
}

/// Reads all marks in one query. If a lock prevents that, it halves the list to find the locked tables.
fn read_marks(
    server: &mut dyn Transport,
    client: Client,
    tables: &mut [&mut Table<Details>],
) -> io::Result<()> {
    if tables.is_empty() {
        return Ok(());
    }
    let select = |table: &&mut Table<Details>| match table.details.columns.is_empty() {
        true => "NULL".to_owned(),
        false => {
            format!("(SELECT {} FROM {})", table.details.mark(), table.journal.as_ref().unwrap_or(&table.sql))
        }
    };
    let sql = format!("SELECT {}", tables.iter().map(select).collect::<Vec<_>>().join(","));
    match client.try_query(server, &sql)? {
        Ok(marks) => tables.iter_mut().zip(marks.concat()).for_each(|(table, mark)| table.mark = mark),
        Err(refusal) if !refusal.is_lock() => return Err(refusal.into()),
        Err(_) if tables.len() == 1 => {}
        Err(_) => {
            let (front, back) = tables.split_at_mut(tables.len() / 2);
            read_marks(server, client, front)?;
            read_marks(server, client, back)?;
        }
    }
    Ok(())
}

impl Reader<Details> for Catalog {
    fn parts(
        &mut self,
        server: &mut dyn Transport,
        table: &Table<Details>,
    ) -> io::Result<BTreeMap<u32, String>> {
        let sql = format!(
            "SELECT {}, {} FROM {} GROUP BY 1",
            table.details.part(),
            table.details.mark(),
            table.sql
        );
        let rows = self.client(server)?.query(server, &sql)?.into_iter().map(fields);
        Ok(rows.map(|[part, mark]| (part.parse().unwrap_or(0), mark)).collect())
    }

    fn journal(&mut self, server: &mut dyn Transport, table: &Table<Details>) -> io::Result<Vec<Record>> {
        self.records(server, table, None)
    }

    fn summary(&mut self, server: &mut dyn Transport, table: &Table<Details>) -> io::Result<String> {
        journal::summary(self.client(server)?, server, table)
    }

    fn records(
        &mut self,
        server: &mut dyn Transport,
        table: &Table<Details>,
        parts: Option<&[u32]>,
    ) -> io::Result<Vec<Record>> {
        let columns = &table.details.columns;
        let values = columns.iter().map(Column::expression).collect::<Vec<_>>().join(",");
        let sql = match parts {
            None => match &table.journal {
                Some(journal) => format!("SELECT {IS_NEW}, {values} FROM {journal}"),
                None => format!("SELECT 0, {values} FROM {} USE INDEX ()", table.sql),
            },
            Some(parts) => {
                let list = parts.iter().map(u32::to_string).collect::<Vec<_>>().join(",");
                format!(
                    "SELECT {0}, {values} FROM {1} WHERE {0} IN ({list})",
                    table.details.part(),
                    table.sql
                )
            }
        };
        let record = |row: Vec<Option<String>>| {
            let mut row = row.into_iter();
            let part = row.next().flatten().and_then(|part| part.parse().ok()).unwrap_or(0);
            let [mut json, mut key, mut written] = [const { Vec::new() }; 3];
            for (column, value) in columns.iter().zip(row) {
                let (value, literal) = column.encode(value);
                json.push(format!("{}:{value}", json!(column.name)));
                key.extend(column.is_key.then(|| literal.clone()));
                written.extend((!column.is_computed).then_some(literal));
            }
            let [address, literal] = [key, written].map(|values| format!("({})", values.join(",")));
            Record { part, address, json: format!("{{{}}}", json.join(",")), literal }
        };
        Ok(self.client(server)?.query(server, &sql)?.into_iter().map(record).collect())
    }
}

/// Queries for the elements of the schema: kind, database, table, name and definition. Tables come before
/// their columns and triggers.
const ELEMENTS: [&str; 9] = [
    "SELECT 'database', schema_name db FROM information_schema.schemata",
    "SELECT LOWER(table_type), table_schema db, table_name, '', CONCAT_WS(' ', engine, table_collation,
        NULLIF(table_comment, '')) FROM information_schema.tables",
    "SELECT 'column', table_schema db, table_name, column_name, CONCAT_WS(' ', column_type, collation_name,
            IF(is_nullable = 'NO', 'not null', NULL), CONCAT('default ', column_default), NULLIF(extra, ''),
            generation_expression) definition, column_type,
        CONCAT(column_key, is_generated,
            IF(extra LIKE '%auto_increment%' OR column_default LIKE 'nextval(%', 'counter', '')) flags
        FROM information_schema.columns",
    "SELECT 'index', table_schema db, table_name, index_name, CONCAT_WS(' ', IF(non_unique, NULL, 'unique'),
        index_type, seq_in_index, column_name, sub_part) definition FROM information_schema.statistics",
    "SELECT 'foreign key', constraint_schema db, table_name, constraint_name,
        CONCAT_WS(' ', referenced_table_name, update_rule, delete_rule)
        FROM information_schema.referential_constraints",
    "SELECT 'check', constraint_schema db, table_name, constraint_name, check_clause
        FROM information_schema.check_constraints",
    "SELECT 'trigger', trigger_schema db, event_object_table, trigger_name,
        CONCAT_WS(' ', action_timing, event_manipulation, action_statement) FROM information_schema.triggers",
    "SELECT 'view', table_schema db, table_name, '', view_definition FROM information_schema.views",
    "SELECT 'partition', table_schema db, table_name, partition_name, partition_description
        FROM information_schema.partitions WHERE partition_name IS NOT NULL",
];

/// Further such queries, which fail on a server without system tables.
const OPTIONAL_ELEMENTS: [&str; 3] = [
    "SELECT 'user', '' db, '', CONCAT(user, '@', host) FROM mysql.global_priv",
    "SELECT LOWER(routine_type), routine_schema db, '', routine_name, routine_definition
        FROM information_schema.routines",
    "SELECT 'event', event_schema db, '', event_name, event_definition FROM information_schema.events",
];
