//! Predicts the state of a transaction from the requests, because a pipeline runs ahead of its answers.

use super::locks::LockVerb;
use super::tables::add;
use super::{Action, Analysis, Dialect, analyse};
use crate::rows::{Rows, fields};
use crate::{Definitions, StatementKind};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Debug)]
pub(crate) struct Forecast {
    dialect: Dialect,
    is_open: bool,
    autocommits: bool,
    /// Whether the transaction has run a statement.
    has_run: bool,
    /// Whether a write or lock outside a transaction block waits for the end of its request.
    needs_commit: bool,
    may_hold_locks: bool,
    /// Whether MariaDB's `LOCK TABLES` is in force. A `BEGIN` ends it.
    pub has_table_locks: bool,
    pub definitions: Definitions,
    /// The names that this connection has given to functions, which the catalogue shows only after the commit.
    own_functions: BTreeSet<String>,
}

impl Definitions {
    /// Whether the function with this name, in lower case and without a schema, may read or write tables.
    pub fn uses_tables(&self, function: &str) -> bool {
        self.functions.contains(function)
    }

    /// The tables and views that a view reads; empty for any other name.
    pub fn behind(&self, view: &str) -> &[String] {
        self.views.get(view).map_or(&[], Vec::as_slice)
    }

    /// Takes the names of the functions, and the name and the query of each view.
    pub(crate) fn new(functions: Rows, views: Rows, dialect: Dialect) -> Definitions {
        let mut tables = BTreeMap::<String, Vec<String>>::new();
        for [name, query] in views.into_iter().map(fields) {
            tables
                .entry(name)
                .or_default()
                .extend(analyse(&query, dialect, &[]).into_iter().flat_map(|it| it.access.reads));
        }
        Definitions {
            functions: Arc::new(functions.into_iter().flatten().flatten().collect()),
            views: tables.into(),
        }
    }
}

impl Forecast {
    pub fn new(dialect: Dialect) -> Self {
        Self {
            dialect,
            is_open: false,
            autocommits: true,
            has_run: false,
            needs_commit: false,
            may_hold_locks: false,
            has_table_locks: false,
            definitions: Definitions::default(),
            own_functions: BTreeSet::new(),
        }
    }

    pub fn is_in_transaction(&self) -> bool {
        self.is_open || !self.autocommits
    }

    /// Cuts a query into its statements. Returns none unless several of them touch data, and all can be sent alone.
    pub fn split<'a>(&self, query: &'a [u8]) -> Vec<(&'a str, Action)> {
        let Some(sql) = str::from_utf8(query).ok().filter(|sql| sql.contains(';')) else { return Vec::new() };
        let all = analyse(sql, self.dialect, &[]);
        let places = all.iter().filter(|it| it.kind.is_some() || self.calls_function(it)).count();
        if places < 2 || !all.iter().all(|it| it.is_separable) {
            return Vec::new();
        }
        let ends = all.iter().take(all.len() - 1).map(|it| it.end).chain([sql.len()]);
        let mut start = 0;
        let texts = ends.map(|end| &sql[std::mem::replace(&mut start, end + 1)..end]);
        texts.zip(all.iter().map(|it| it.action.clone())).collect()
    }

    fn calls_function(&self, analysis: &Analysis) -> bool {
        let may_write =
            |name: &String| self.definitions.uses_tables(name) || self.own_functions.contains(name);
        analysis.access.functions.iter().any(may_write)
    }

    /// Adds the tables behind each view. A write to one of them makes a read of the view stale.
    fn look_through_views(&self, reads: &mut Vec<String>) {
        let mut index = 0;
        while let Some(name) = reads.get(index) {
            self.definitions.behind(name).iter().for_each(|table| add(reads, table));
            index += 1;
        }
    }

    /// Follows a statement, and corrects its kind where that depends on the catalogue or on earlier statements.
    pub fn admit(&mut self, analysis: &mut Analysis) {
        let is_mysql = self.dialect == Dialect::Mysql;
        self.look_through_views(&mut analysis.access.reads);
        if self.calls_function(analysis) {
            (analysis.kind, analysis.access.is_opaque) = (Some(StatementKind::Write), true);
        } else if analysis.action == Action::Define && analysis.name.contains(" function ") {
            self.own_functions.extend(analysis.access.writes.iter().map(|name| name.to_lowercase()));
        }
        for call in &analysis.access.calls {
            if call.verb == LockVerb::Take {
                self.may_hold_locks = true;
            } else if call.verb == LockVerb::ReleaseAll {
                // Pools send this whenever they get a connection back.
                let is_alone = analysis.access.calls.len() == 1 && analysis.kind == Some(StatementKind::Lock);
                if !std::mem::take(&mut self.may_hold_locks) && is_alone {
                    analysis.kind = None;
                }
            }
        }
        match analysis.action {
            Action::Commit | Action::Rollback => {
                analysis.kind = analysis.kind.filter(|_| self.has_run);
                self.close();
            }
            Action::Begin | Action::SetAutocommit(_) => {
                let begins = analysis.action == Action::Begin;
                let enables = analysis.action == Action::SetAutocommit(true);
                if is_mysql && (begins || enables && !self.autocommits) {
                    let ends_something = self.has_run || begins && self.has_table_locks;
                    analysis.kind = ends_something.then_some(StatementKind::Commit);
                    self.close();
                }
                self.is_open |= begins;
                self.has_table_locks &= !begins;
                self.autocommits = if begins { self.autocommits } else { enables };
            }
            Action::UnlockTables if !self.has_table_locks => analysis.kind = None,
            Action::LockTables | Action::UnlockTables if is_mysql => {
                self.has_table_locks = analysis.action == Action::LockTables;
                self.close();
            }
            Action::Define if is_mysql && analysis.defines_permanently() => self.close(),
            _ => {
                self.has_run |= analysis.kind.is_some() && (!is_mysql || self.is_in_transaction());
                self.needs_commit |= analysis.kind.is_some_and(|kind| kind != StatementKind::Read);
            }
        }
    }

    /// Ends a request. Returns whether this commits a write or lock outside a transaction block.
    pub fn end_request(&mut self) -> bool {
        let commits = self.needs_commit && !self.is_in_transaction();
        if !self.is_in_transaction() {
            self.close();
        }
        commits
    }

    /// Takes the state that the server reports. Call this only if every request has been answered.
    pub fn correct(&mut self, is_open: bool, autocommits: bool, has_run: bool) {
        (self.is_open, self.autocommits, self.has_run) = (is_open, autocommits, has_run);
    }

    fn close(&mut self) {
        (self.is_open, self.has_run, self.needs_commit) = (false, false, false);
    }
}
