//! Starts servers when programs connect to them, and saves, compares and restores their data.

use super::own_links::{OwnConnections, OwnLinks};
use super::server::Server;
use super::{Role, Testbed};
use crate::footprint::{self, Touched};
use crate::record::Step;
use crate::scratch;
use crate::store::{self, KeyWatch, Received, ServerKind, ServerProcess, TestServer};
use fencepost_findings::troubles::{Backend, Problem, Served};
use fencepost_machine::files::{FileSource, Files, TreeCopier};
use fencepost_machine::host::Footprint;
use fencepost_model::{Instant, Span};
use fencepost_wire::redis::Dump;
use fencepost_wire::{Change, Contents, Fact, Statement, StatementKind, Transport, protocol};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use tempfile::TempDir;

/// The data that `--before` has left. Each testbed starts with a copy.
#[derive(Debug, Default)]
pub struct PreparedData {
    pub(super) servers: Vec<(ServerKind, u16, SavedData)>,
    /// The virtual time that the preparation took.
    pub(super) took: Span,
    /// The time of day at which a session has left these data; zero for those of `--before`.
    pub(super) wall: Span,
    pub(super) files: FileSource,
    /// The addresses that the preparation tried to reach, and the files that it changed.
    pub touched: Touched,
}

#[derive(Debug)]
pub(super) enum SavedData {
    Keys(Dump),
    Files(TempDir),
}

impl PreparedData {
    pub(super) fn with_files(files: FileSource) -> PreparedData {
        PreparedData { files, ..PreparedData::default() }
    }
}

impl Testbed {
    /// The kind of server that the user has put behind this port; `None` if there is none.
    pub(super) fn named_server(&self, port: u16) -> Option<ServerKind> {
        let setup = &self.subject.setup;
        setup.ports().contains(&port).then(|| setup.kind_at(port))
    }

    /// The index of the server behind this port, which is started if it does not run yet.
    pub(super) fn server_at(&mut self, kind: ServerKind, port: u16) -> io::Result<usize> {
        let setup = &self.subject.setup;
        let port = if self.named_server(port).is_some() {
            setup.servers[setup.server_at(port).unwrap_or(0)].1
        } else {
            port
        };
        if let Some(server) = self.servers.iter().position(|server| server.port == port) {
            return Ok(server);
        }
        let server = self.start_server(kind, port, None)?;
        if self.is_saved {
            self.ask(server, |contents, transport| contents.save(transport))?;
            self.changed_objects(server)?;
        }
        let prepares = !self.is_saved && self.programs.contains_key(&Role::Command);
        if kind == ServerKind::Redis
            && (prepares || self.subject.has_session())
            && !self.subject.setup.is_single_use()
        {
            self.servers[server].dump = Some(Dump::default());
        }
        Ok(server)
    }

    fn start_server(&mut self, kind: ServerKind, port: u16, files: Option<&TempDir>) -> io::Result<usize> {
        let (setup, host) = (&self.subject.setup, &mut *self.host);
        let process: Box<dyn TestServer> =
            match setup.servers.iter().position(|server| *server == (kind, port)) {
                _ if files.is_some() => {
                    Box::new(ServerProcess::start_with(host, kind.into(), files.map(TempDir::path))?)
                }
                Some(0) => store::start(kind, setup.replication.as_ref(), setup.uses_model, host)?,
                _ => store::start(kind, None, setup.uses_model, host)?,
            };
        self.servers.push(Server {
            kind,
            port,
            process,
            keys: KeyWatch::default(),
            contents: protocol::named(kind.name()).and_then(|it| it.contents).map(|new| new()),
            versions: None,
            definitions: BTreeMap::new(),
            has_uncertain_writes: false,
            are_versions_old: false,
            unread: Received::new(),
            own: OwnLinks::default(),
            was_spoken_to: false,
            dump: None,
        });
        Ok(self.servers.len() - 1)
    }

    /// Asks a server about its data; `None` if fencepost cannot read them.
    pub(super) fn ask<T>(
        &mut self,
        server: usize,
        question: impl FnOnce(&mut dyn Contents, &mut dyn Transport) -> io::Result<T>,
    ) -> io::Result<Option<T>> {
        let Server { process, contents, unread, own, was_spoken_to, .. } = &mut self.servers[server];
        let mut transport = OwnConnections { process: &mut **process, host: &mut *self.host, unread, own };
        *was_spoken_to = true;
        contents.as_mut().map(|contents| question(&mut **contents, &mut transport)).transpose()
    }

    /// Tells the session of a copy which functions may write, and which tables each view reads.
    pub(super) fn update_definitions(&mut self, id: usize) -> io::Result<()> {
        let connection =
            self.connections.get(&id).filter(|it| matches!(it.role, Role::Copy(_) | Role::Worker(_)));
        let Some((connection, server)) = connection.and_then(|it| Some((it, it.server()?))) else {
            return Ok(());
        };
        let database = connection.login.as_ref().map_or(String::new(), |login| login.database.clone());
        let definitions = match self.servers[server].definitions.get(&database) {
            Some(known) => known.clone(),
            None => self
                .ask(server, |contents, transport| contents.definitions(transport, &database))?
                .unwrap_or_default(),
        };
        self.servers[server].definitions.insert(database, definitions.clone());
        self.session(id).set_definitions(definitions);
        Ok(())
    }

    /// The tables that have changed since the last call.
    pub(super) fn changed_objects(&mut self, server: usize) -> io::Result<Vec<String>> {
        let now = self.ask(server, |contents, transport| contents.versions(transport))?.unwrap_or_default();
        self.servers[server].are_versions_old = false;
        let Some(before) = self.servers[server].versions.replace(now.clone()) else { return Ok(Vec::new()) };
        Ok(now
            .into_iter()
            .filter(|(name, version)| before.get(name) != Some(version))
            .map(|(name, _)| name)
            .collect())
    }

    /// Reads the versions before a step whose answer may hide its writes, so that it is not blamed for earlier ones.
    pub(super) fn prepare_to_clarify(&mut self, step: &Step) -> io::Result<()> {
        let server = step
            .server
            .filter(|server| step.statement.hides_writes && self.servers[*server].are_versions_old);
        server.map_or(Ok(()), |server| self.changed_objects(server).map(drop))
    }

    /// Asks the database what a transaction has changed, if the answers to its statements leave that open.
    pub(super) fn clarify(
        &mut self,
        id: usize,
        statement: &Statement,
        facts: &mut Vec<Fact>,
    ) -> io::Result<()> {
        let connection = self.connections.get_mut(&id).expect("the caller has just seen it");
        let Some(server) = connection.server().filter(|it| self.servers[*it].kind != ServerKind::Redis)
        else {
            return Ok(());
        };
        let is_partial = statement.kind == StatementKind::Rollback && !facts.contains(&Fact::RolledBack);
        connection.is_uncertain |= is_partial || facts.contains(&Fact::Opaque);
        self.servers[server].has_uncertain_writes |= connection.is_uncertain;
        if self.servers[server].kind == ServerKind::Postgres {
            // PostgreSQL shows even a write that leaves the same values, so nothing remains unknown.
            facts.retain(|fact| *fact != Fact::Opaque);
        }
        let commit = facts.iter().position(|fact| *fact == Fact::Committed);
        let is_over = commit.is_some() || facts.contains(&Fact::RolledBack);
        let is_uncertain = is_over && std::mem::take(&mut connection.is_uncertain);
        connection.has_written |= facts.iter().any(|fact| matches!(fact, Fact::Wrote { .. }));
        self.servers[server].are_versions_old |= is_over && std::mem::take(&mut connection.has_written);
        if let Some(commit) = commit.filter(|_| self.servers[server].has_uncertain_writes) {
            let changed = self.changed_objects(server)?.into_iter().filter(|_| is_uncertain);
            facts.splice(commit..commit, changed.map(|object| Fact::Wrote { object, rows: 0 }));
        }
        Ok(())
    }

    /// Ends the servers, and returns their data.
    pub(super) fn into_prepared(mut self, files: Files) -> io::Result<PreparedData> {
        let (mut servers, touched) = (Vec::new(), self.take_touched());
        for index in 0..self.servers.len() {
            let data = match self.servers[index].dump.take() {
                Some(mut dump) => {
                    self.ask(index, |_, transport| dump.read_keys(transport))?;
                    SavedData::Keys(dump)
                }
                None => SavedData::Files(self.servers[index].process.stop(&mut *self.host)?),
            };
            servers.push((self.servers[index].kind, self.servers[index].port, data));
        }
        Ok(PreparedData {
            servers,
            took: self.host.now().since(Instant::START),
            wall: Span::ZERO,
            files: files.into_source(),
            touched,
        })
    }

    /// Copies the data of the servers while they run. Each recovers from its copy as after a crash.
    pub(super) fn copy_data(
        &mut self,
        copier: &mut TreeCopier,
    ) -> io::Result<Vec<(ServerKind, u16, SavedData)>> {
        let mut servers = Vec::new();
        for index in 0..self.servers.len() {
            let data = if let Some(mut dump) = self.servers[index].dump.clone() {
                self.ask(index, |_, transport| dump.read_keys(transport))?;
                SavedData::Keys(dump)
            } else {
                self.ask(index, |contents, transport| contents.flush(transport))?;
                let copy = scratch::folder()?;
                self.servers[index]
                    .process
                    .folder()
                    .into_iter()
                    .try_for_each(|it| copier.copy(it, copy.path()))?;
                SavedData::Files(copy)
            };
            servers.push((self.servers[index].kind, self.servers[index].port, data));
        }
        Ok(servers)
    }

    /// Starts the servers of the preparation with their data, and all others that the user has named.
    pub(super) fn load(&mut self, prepared: &PreparedData) -> io::Result<()> {
        for (kind, port, data) in &prepared.servers {
            match data {
                SavedData::Files(files) => _ = self.start_server(*kind, *port, Some(files))?,
                SavedData::Keys(dump) => {
                    let server = self.start_server(*kind, *port, None)?;
                    self.ask(server, |_, transport| dump.load(transport))?;
                    self.servers[server].dump = self.subject.has_session().then(|| dump.clone());
                }
            }
        }
        // These servers take seconds to start, which would be a pause in the middle of a run.
        let setup = self.subject.setup.clone();
        for (index, (kind, port)) in setup.servers.iter().enumerate() {
            if *kind != ServerKind::Redis || index == 0 && setup.replication.is_some() || setup.is_real_time {
                self.server_at(*kind, *port)?;
            }
        }
        Ok(())
    }

    /// Remembers the data of all servers as the state from which each run starts.
    pub(super) fn save(&mut self) -> io::Result<()> {
        self.is_saved = true;
        for server in 0..self.servers.len() {
            self.servers[server].definitions.clear();
            self.ask(server, |contents, transport| contents.save(transport))?;
            self.changed_objects(server)?;
        }
        Ok(())
    }

    /// Brings the saved data back. Returns false if that is impossible.
    pub(super) fn restore(&mut self, shift: u32) -> io::Result<bool> {
        for server in 0..self.servers.len() {
            if self.ask(server, |contents, transport| contents.restore(transport, shift))? == Some(false) {
                return Ok(false);
            }
            self.servers[server].are_versions_old = true;
            if self.servers[server].has_uncertain_writes || self.servers[server].kind == ServerKind::Redis {
                self.changed_objects(server)?;
            }
        }
        Ok(true)
    }

    /// Lets statements that run at the same time take turns, row by row, in each server that can do so.
    pub fn slow_down_writes(&mut self) -> io::Result<()> {
        for server in 0..self.servers.len() {
            self.is_spent |=
                self.ask(server, |contents, transport| contents.slow_down_writes(transport))? == Some(true);
        }
        Ok(())
    }

    /// The changes of all servers' data in this run.
    pub(super) fn changes(&mut self) -> io::Result<Vec<Change>> {
        self.record.stores = self.servers.iter().map(|it| (it.kind.row().store, it.port)).collect();
        let mut all = Vec::new();
        for server in 0..self.servers.len() {
            // A server whose data cannot be read is judged by its messages, like a store of the user.
            let changes = self.ask(server, |contents, transport| contents.changes(transport))?;
            for mut change in changes.into_iter().flatten() {
                if let Some(database) = change.database.parse().ok().filter(|_| change.is_key) {
                    change.object = self.subject.key_names.of(change.object, database);
                }
                all.push(Change { server, ..change });
            }
            for missing in self.servers[server].process.missing_features() {
                self.trouble(Role::Copy(0), Problem::UnknownCommand(missing));
            }
        }
        Ok(all)
    }

    /// Returns the files outside their own folders that the servers have changed since the last call, and lists them in
    /// the record.
    pub(super) fn take_server_files(&mut self) -> Footprint {
        let processes = self.servers.iter().map(|server| &*server.process);
        let footprint = store::take_changed_files(processes, &mut *self.host);
        self.record.touched.add(&footprint);
        footprint
    }

    /// Reports a file that a server has changed in this run. Only new servers get rid of it.
    pub(super) fn check_server_files(&mut self) {
        let footprint = self.take_server_files();
        self.is_spent |= !footprint.files.is_empty();
        if let Some(file) = footprint::server_file(&footprint, &self.subject.setup) {
            self.report(Role::Copy(0), file);
        }
    }

    /// Takes the addresses and files that were used since the last call, without the usual local addresses.
    pub(super) fn take_touched(&mut self) -> Touched {
        let mut touched = std::mem::take(&mut self.record.touched);
        touched.drop_local(self.servers.iter().map(|server| server.port).chain(self.subject.setup.ports()));
        touched.drop_local(self.store_listeners().into_iter().map(|(port, _)| port));
        touched
    }

    /// Lists the servers that run.
    pub(super) fn server_names(&self) -> Vec<Served> {
        let setup = &self.subject.setup;
        let backend = |kind| match kind {
            ServerKind::Redis if setup.uses_model => Backend::RedisModel,
            ServerKind::Redis => Backend::RealRedis,
            kind => Backend::Named(kind.name().to_owned()),
        };
        let ports: BTreeSet<u16> = self.store_listeners().into_iter().map(|(port, _)| port).collect();
        let stores = ports.into_iter().map(|port| Served::At(Backend::OwnStore, port));
        let own = setup.databases.iter().map(|it| Served::At(Backend::OwnDatabase, it.port));
        self.servers.iter().map(|it| Served::At(backend(it.kind), it.port)).chain(stores).chain(own).collect()
    }
}
