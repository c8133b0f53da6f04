//! Saves, compares and restores all databases of a PostgreSQL server.

use super::catalog::{Database, Details, Lock, RELATIONS};
use super::client::{Client, identifier, literal};
use super::journal;
use super::restore::{Script, Sequence, read_sequences};
use super::roles::{self, Roles};
use super::settings;
use crate::rows::{Record, Rows, fields};
use crate::saved_tables::{Reader, SavedTables, Survey, Table};
use crate::sql::Dialect;
use crate::{Change, Contents, Definitions, Login, Transport};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::io;

/// The data of a PostgreSQL server, version 15 or newer, that trusts the superuser `postgres`.
///
/// A run may change up to 1,000,000 rows of a table. A restore keeps the order of the rows in tables of up to 5,000.
#[derive(Debug, Default)]
pub struct PostgresContents {
    cluster: Cluster,
    saved: SavedTables<Details>,
    /// The saved sequences by database. It is empty until the data are saved.
    sequences: BTreeMap<String, Vec<Sequence>>,
    /// Whether a program has logged in to `template1`. It is not watched otherwise, because a connection to
    /// it blocks `CREATE DATABASE`.
    watches_template: bool,
    roles: Roles,
    /// The saved settings by database.
    settings: BTreeMap<String, Rows>,
}

/// The connections to a server.
#[derive(Debug, Default)]
struct Cluster {
    admin: Option<Client>,
    databases: BTreeMap<String, Database>,
    /// The last result of `STATE`, and the survey that belongs to it.
    latest: (Rows, Survey<Details>),
}

/// Lists the databases, the roles and the programs' locks. The snapshot changes with every commit.
const STATE: &str = "
    SELECT 'database', datname::text, oid::text, NULL FROM pg_database
        WHERE datallowconn AND datconnlimit <> -2
    UNION ALL SELECT 'role', rolname, NULL, NULL FROM pg_authid WHERE oid >= 16384
    UNION ALL SELECT 'snapshot', pg_current_snapshot()::text, NULL, NULL
    UNION ALL SELECT 'lock', mode, database::text, relation::text FROM pg_locks
        WHERE locktype = 'relation' AND mode <> 'SIReadLock' AND pid IS DISTINCT FROM pg_backend_pid()";

/// Lists the functions that may touch tables. Those of the server and of extensions are believed when they declare that
/// they do not; one that writes is never safe in parallel. The four exceptions touch only a counter or the session.
pub(super) const FUNCTIONS: &str = "
    SELECT DISTINCT lower(proname) FROM pg_proc p WHERE prorettype <> 'trigger'::regtype AND CASE
        WHEN oid < 16384 THEN provolatile = 'v' AND proparallel = 'u'
            AND proname NOT IN ('nextval', 'currval', 'lastval', 'set_config')
        WHEN EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_proc'::regclass AND objid = p.oid AND deptype = 'e')
            THEN provolatile <> 'i' AND proparallel <> 's'
        ELSE true END";

/// Each view of the user, with a query of each relation that it reads. `pg_get_viewdef` would wait for their locks.
const VIEWS: &str = "
    SELECT DISTINCT v.relname, format('TABLE %I', t.relname) FROM pg_class v JOIN pg_rewrite r ON r.ev_class = v.oid
        JOIN pg_depend d ON d.classid = 'pg_rewrite'::regclass AND d.objid = r.oid AND d.refclassid = 'pg_class'::regclass
        JOIN pg_class t ON t.oid = d.refobjid
    WHERE v.relkind = 'v' AND v.oid >= 16384 ORDER BY 1, 2";

/// A trigger function that waits a millisecond for each row, during the first 20 ms of a statement. The catalog leaves
/// out the triggers with this name.
const DELAY: &str = "
    CREATE FUNCTION pg_catalog.fencepost_delay() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        PERFORM pg_sleep(0.001) WHERE clock_timestamp() < statement_timestamp() + '20 ms';
        RETURN CASE TG_OP WHEN 'DELETE' THEN OLD ELSE NEW END;
    END $$";
/// Lists the statements that add this trigger to each table.
const DELAY_TRIGGERS: &str = "
    SELECT format('CREATE TRIGGER fencepost_delay BEFORE INSERT OR UPDATE OR DELETE ON %s
        FOR EACH ROW EXECUTE FUNCTION pg_catalog.fencepost_delay();', name) FROM rel WHERE relkind = 'r'";

/// The row of the schema for a database or a role.
fn schema_row(kind: &str, name: &str) -> String {
    json!({"kind": kind, "name": name}).to_string()
}

impl Cluster {
    fn admin(&mut self, server: &mut dyn Transport) -> io::Result<Client> {
        match self.admin {
            Some(client) => Ok(client),
            None => Ok(*self.admin.insert(Client::connect(server, "postgres")?)),
        }
    }

    fn settings(&self, server: &mut dyn Transport) -> io::Result<BTreeMap<String, Rows>> {
        self.databases
            .iter()
            .map(|(name, it)| Ok((name.clone(), settings::read(it.client, server)?)))
            .collect()
    }

    fn survey(&mut self, server: &mut dyn Transport, with_template: bool) -> io::Result<Survey<Details>> {
        let state = self.admin(server)?.query(server, STATE)?;
        if state == self.latest.0 {
            return Ok(self.latest.1.clone());
        }
        self.connect(server, &state, with_template)?;
        let mut survey = Survey::default();
        let named =
            state.iter().cloned().map(fields).filter(|[kind, _]| kind == "role" || kind == "database");
        survey.schema.extend(named.map(|[kind, name]| schema_row(&kind, &name)));
        for (name, database) in &mut self.databases {
            database.survey(server, name, &mut survey)?;
        }
        self.latest = (state, survey.clone());
        Ok(survey)
    }

    /// Connects to the databases in this result of `STATE`, and notes their locks.
    fn connect(&mut self, server: &mut dyn Transport, state: &Rows, with_template: bool) -> io::Result<()> {
        let rows: Vec<[String; 4]> = state.iter().cloned().map(fields).collect();
        let mut names = BTreeSet::new();
        for [kind, name, oid, _] in &rows {
            if kind != "database" || name == "template1" && !with_template {
                continue;
            }
            let mut database = match self.databases.remove(name) {
                Some(database) if database.oid == *oid => database,
                _ => Database::connect(server, name, oid)?,
            };
            let locks = rows.iter().filter(|[kind, _, database, _]| kind == "lock" && database == oid);
            let lock = |[_, mode, _, relation]: [String; 4]| Lock { relation, mode };
            database.locks = locks.cloned().map(lock).collect();
            self.databases.insert(name.clone(), database);
            names.insert(name);
        }
        self.databases.retain(|name, _| names.contains(name));
        Ok(())
    }
}

impl Reader<Details> for Cluster {
    fn parts(
        &mut self,
        server: &mut dyn Transport,
        table: &Table<Details>,
    ) -> io::Result<BTreeMap<u32, String>> {
        self.databases[&table.object.database].parts(server, table)
    }

    fn records(
        &mut self,
        server: &mut dyn Transport,
        table: &Table<Details>,
        parts: Option<&[u32]>,
    ) -> io::Result<Vec<Record>> {
        self.databases[&table.object.database].records(server, table, parts)
    }

    fn journal(&mut self, server: &mut dyn Transport, table: &Table<Details>) -> io::Result<Vec<Record>> {
        journal::read(&self.databases[&table.object.database], server, table)
    }

    fn summary(&mut self, server: &mut dyn Transport, table: &Table<Details>) -> io::Result<String> {
        journal::summary(&self.databases[&table.object.database], server, table)
    }
}

impl PostgresContents {
    fn compare(&mut self, server: &mut dyn Transport) -> io::Result<Survey<Details>> {
        let survey = self.cluster.survey(server, self.watches_template)?;
        self.saved.compare(&mut self.cluster, server, &survey)?;
        Ok(survey)
    }

    /// Adds one database to the saved state.
    fn save_database(&mut self, server: &mut dyn Transport, name: &str) -> io::Result<()> {
        let sql = format!("SELECT oid FROM pg_database WHERE datname = {}", literal(name));
        let [oid] = fields(self.cluster.admin(server)?.query(server, &sql)?.concat());
        let (mut database, mut survey) = (Database::connect(server, name, &oid)?, Survey::default());
        database.survey(server, name, &mut survey)?;
        survey.schema.insert(schema_row("database", name));
        self.sequences.insert(name.to_owned(), read_sequences(&database, server)?);
        self.cluster.databases.insert(name.to_owned(), database);
        self.cluster.latest = Default::default();
        self.saved.save(&mut self.cluster, server, survey)
    }

    /// Writes back the tables that differ, and the sequences. With `fixes_order`, it only rewrites the tables
    /// whose rows are out of order. Returns false if a lock or the server prevents that.
    fn write(&mut self, server: &mut dyn Transport, shift: u32, fixes_order: bool) -> io::Result<bool> {
        let mut scripts = Vec::new();
        for (name, database) in &self.cluster.databases {
            let mut script = Script::default();
            for (table, difference) in self.saved.differences.iter().filter(|(it, _)| it.database == *name) {
                let saved = &self.saved.tables[table];
                let can_reorder =
                    saved.is_whole() && !saved.table.details.is_view && database.locks.is_empty();
                let is_due = !fixes_order || can_reorder && !difference.is_in_order;
                if is_due && !script.add_table(database, saved, difference, fixes_order) {
                    return Ok(false);
                }
            }
            let sequences = self.sequences.get(name).filter(|_| !fixes_order);
            if sequences.is_some_and(|sequences| !script.add_sequences(database, sequences, shift)) {
                return Ok(false);
            }
            scripts.push((database, script));
        }
        for (database, script) in scripts {
            if !script.run(database, server)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

impl Contents for PostgresContents {
    fn admit(&mut self, server: &mut dyn Transport, login: &Login) -> io::Result<()> {
        let admin = self.cluster.admin(server)?;
        let database = if login.database.is_empty() { &login.user } else { &login.database };
        // The casts shorten long names, as a login does.
        let sql = format!(
            "SELECT u, d, u IN (SELECT rolname FROM pg_authid), d IN (SELECT datname FROM pg_database) \
             FROM (SELECT {}::name, {}::name) login(u, d)",
            literal(&login.user),
            literal(database)
        );
        let [user, database, has_user, has_database] = fields(admin.query(server, &sql)?.concat());
        // The new user and the new database are no change by the program.
        let mut keeps_settings =
            !self.sequences.is_empty() && (has_user != "t" || has_database != "t" || database == "template1");
        if keeps_settings {
            self.cluster.survey(server, self.watches_template)?;
            keeps_settings = self.cluster.settings(server)? == self.settings;
        }
        if has_user != "t" {
            roles::create(admin, server, &user)?;
            self.saved.schema.insert(schema_row("role", &user));
        }
        if has_database != "t" {
            let (name, owner) = (identifier(&database), identifier(&user));
            admin.query(server, &format!("CREATE DATABASE {name} OWNER {owner} TEMPLATE template0"))?;
        }
        self.watches_template |= database == "template1";
        let is_new =
            (has_database != "t" || database == "template1") && !self.sequences.contains_key(&database);
        if is_new && !self.sequences.is_empty() {
            self.save_database(server, &database)?;
        }
        if keeps_settings {
            self.settings = self.cluster.settings(server)?;
        }
        Ok(())
    }

    fn restrict(&mut self, server: &mut dyn Transport, login: &Login, is_restricted: bool) -> io::Result<()> {
        let admin = self.cluster.admin(server)?;
        if !is_restricted {
            self.roles.forget_schema();
            return self.roles.set_superuser(admin, server, &login.user, true);
        }
        // A connection to `template1` would block `CREATE DATABASE`.
        let is_missing = self.sequences.is_empty() && !self.cluster.databases.contains_key(&login.database);
        if is_missing && login.database != "template1" {
            self.cluster.survey(server, false)?;
        }
        let Some(database) = self.cluster.databases.get(&login.database) else { return Ok(()) };
        let applies = self.roles.has_row_security(database.client, server, &login.database)?;
        self.roles.set_superuser(admin, server, &login.user, !applies)
    }

    fn definitions(&mut self, server: &mut dyn Transport, database: &str) -> io::Result<Definitions> {
        let is_watched = database != "template1" || !self.sequences.is_empty();
        if is_watched && !database.is_empty() && !self.cluster.databases.contains_key(database) {
            self.cluster.survey(server, database == "template1")?;
        }
        let Some(database) = self.cluster.databases.get(database) else { return Ok(Definitions::default()) };
        let (functions, views) =
            (database.client.query(server, FUNCTIONS)?, database.client.query(server, VIEWS)?);
        Ok(Definitions::new(functions, views, Dialect::Postgres))
    }

    fn save(&mut self, server: &mut dyn Transport) -> io::Result<()> {
        // A login to `template1` during the preparation usually serves only to create another database.
        self.watches_template &= !self.sequences.is_empty();
        let state = self.cluster.admin(server)?.query(server, STATE)?;
        self.cluster.connect(server, &state, self.watches_template)?;
        for (name, database) in &mut self.cluster.databases {
            database.start_journals(server, name)?;
        }
        let survey = self.cluster.survey(server, self.watches_template)?;
        (self.saved, self.sequences) = Default::default();
        self.saved.save(&mut self.cluster, server, survey)?;
        self.settings = self.cluster.settings(server)?;
        for (name, database) in &self.cluster.databases {
            self.sequences.insert(name.clone(), read_sequences(database, server)?);
        }
        Ok(())
    }

    fn changes(&mut self, server: &mut dyn Transport) -> io::Result<Vec<Change>> {
        let survey = self.compare(server)?;
        Ok(self.saved.changes(&survey))
    }

    fn versions(&mut self, server: &mut dyn Transport) -> io::Result<BTreeMap<String, String>> {
        Ok(self.saved.versions(&self.cluster.survey(server, self.watches_template)?))
    }

    fn restore(&mut self, server: &mut dyn Transport, shift: u32) -> io::Result<bool> {
        let mut survey = self.compare(server)?;
        if !self.saved.can_restore(&survey) || self.cluster.settings(server)? != self.settings {
            return Ok(false);
        }
        for fixes_order in [false, true] {
            if !self.saved.can_restore(&survey) || !self.write(server, shift, fixes_order)? {
                return Ok(false);
            }
            survey = self.compare(server)?;
        }
        Ok(self.saved.accept_marks())
    }

    fn keep_schema(&mut self, server: &mut dyn Transport, tables: &BTreeSet<String>) -> io::Result<bool> {
        let survey = self.cluster.survey(server, self.watches_template)?;
        for (name, database) in &self.cluster.databases {
            let (known, mut all) =
                (self.sequences.entry(name.clone()).or_default(), read_sequences(database, server)?);
            all.retain(|new| known.iter().all(|it| it.oid != new.oid));
            known.extend(all);
        }
        self.settings = self.cluster.settings(server)?;
        self.saved.keep_schema(&mut self.cluster, server, survey, tables)
    }

    fn slow_down_writes(&mut self, server: &mut dyn Transport) -> io::Result<bool> {
        for Database { client, .. } in self.cluster.databases.values() {
            let triggers = client.query(server, &format!("{RELATIONS} {DELAY_TRIGGERS}"))?;
            let triggers: String = triggers.concat().into_iter().flatten().collect();
            client.query(server, &format!("{DELAY}; {triggers}"))?;
        }
        Ok(true)
    }

    fn flush(&mut self, server: &mut dyn Transport) -> io::Result<()> {
        self.cluster.admin(server)?.query(server, "CHECKPOINT").map(drop)
    }

    fn reconnect(&mut self) {
        self.cluster = Cluster::default();
        self.saved.differences.clear();
    }
}
