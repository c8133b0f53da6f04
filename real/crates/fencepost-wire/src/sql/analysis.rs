//! Decides what a statement does, from its text alone.

use super::locks::{LockCall, LockVerb};
use super::tables::{Access, add, scan, table_at};
use super::text::{TEXT_LIMIT, name, shorten, with_values};
use super::tokens::{Dialect, Token, after_brackets, at, is_in, statements, tokenize};
use super::writes::{assigned, notifications, verb};
use crate::{Fact, Statement, StatementKind, Verb};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Action {
    #[default]
    Nothing,
    /// A query or a write, whose answer counts rows.
    Rows,
    /// DDL, whose answer counts no rows.
    Define,
    DeclareCursor,
    LockTables,
    UnlockTables,
    Begin,
    Commit,
    Rollback,
    Savepoint(String),
    RollbackToSavepoint(String),
    SetAutocommit(bool),
    Use(String),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Isolation {
    pub has_snapshot: bool,
    /// Whether the level is set for the connection, and not for one transaction.
    pub is_default: bool,
}

/// One statement, with its parameter values.
#[derive(Clone, Debug, Default)]
pub(crate) struct Analysis {
    pub action: Action,
    /// `None` if the statement touches no data. [`Forecast`](super::Forecast) corrects this.
    pub kind: Option<StatementKind>,
    /// The offset of the statement in its query.
    pub start: usize,
    /// The offset of the semicolon that ends it, or the length of the query.
    pub(super) end: usize,
    /// Whether it is certain where the statement ends, and the program sends no data for it.
    pub(super) is_separable: bool,
    /// Whether the statement behaves the same after an added `BEGIN`.
    pub fits_transaction: bool,
    pub(super) name: String,
    pub(super) text: String,
    pub(super) verb: Verb,
    pub(super) assigned: Vec<(String, String)>,
    pub(super) access: Access,
    pub(super) isolation: Option<Isolation>,
}

impl Analysis {
    /// Stands for a request whose SQL is not known.
    pub fn opaque(name: &str) -> Self {
        let access = Access { is_opaque: true, ..Access::default() };
        Self {
            kind: Some(StatementKind::Write),
            name: name.into(),
            text: name.into(),
            access,
            ..Self::default()
        }
    }

    pub fn ends_transaction(&self) -> bool {
        matches!(self.action, Action::Commit | Action::Rollback)
    }

    /// Returns whether this is DDL that MariaDB runs outside any transaction.
    pub fn defines_permanently(&self) -> bool {
        self.action == Action::Define && !self.name.split(' ').take(4).any(|word| word == "temporary")
    }

    pub(super) fn named_locks(&self) -> impl Iterator<Item = &String> {
        self.access.calls.iter().filter(|call| call.verb != LockVerb::ReleaseAll).map(|call| &call.lock)
    }
}

/// Analyses each statement of a query. `values` are its parameters, written as SQL.
pub(crate) fn analyse(sql: &str, dialect: Dialect, values: &[String]) -> Vec<Analysis> {
    let all = tokenize(sql, dialect);
    let analyse_one = |tokens: &[Token]| {
        let (action, mut access) = classify(tokens, dialect, values);
        if dialect == Dialect::Postgres && (action == Action::Rows || at(tokens, 0) == "notify") {
            access.published = notifications(sql, tokens, values);
        }
        let after = all.partition_point(|token| token.span.start < tokens[0].span.start) + tokens.len();
        Analysis {
            end: all.get(after).map_or(sql.len(), |semicolon| semicolon.span.start),
            is_separable: is_separable(tokens, &action, &access, dialect),
            kind: kind(&action, &access),
            start: tokens[0].span.start,
            fits_transaction: fits_transaction(tokens, &action, dialect),
            name: name(tokens),
            text: with_values(sql, tokens, values),
            verb: verb(tokens),
            assigned: assigned(sql, tokens, values),
            isolation: isolation(tokens, dialect),
            action,
            access,
        }
    };
    statements(&all).into_iter().map(analyse_one).collect()
}

/// Joins the statements of one request; `None` if none of them touches data.
pub(crate) fn join<'a>(analyses: impl IntoIterator<Item = &'a Analysis>) -> Option<Statement> {
    use StatementKind::{Commit, Lock, Read, Rollback, Write};
    let parts: Vec<_> = analyses.into_iter().filter(|part| part.kind.is_some()).collect();
    let occurs = |kind: &StatementKind| parts.iter().any(|part| part.kind == Some(*kind));
    let kind = [Write, Lock, Commit, Rollback, Read].into_iter().find(occurs)?;
    let mut objects = Vec::new();
    for part in &parts {
        let Access { writes, locked, reads, published, channel, .. } = &part.access;
        let channels = published.iter().filter_map(|fact| match fact {
            Fact::Published { channel, .. } => Some(channel),
            _ => None,
        });
        writes
            .iter()
            .chain(part.named_locks())
            .chain(locked)
            .chain(reads)
            .chain(channels)
            .chain(channel)
            .for_each(|it| add(&mut objects, it));
    }
    // The length of a batch depends on the data, so repeats do not count for the name.
    let mut names: Vec<_> = parts.iter().map(|part| part.name.as_str()).collect();
    names.dedup();
    let texts: Vec<_> = parts.iter().map(|part| part.text.as_str()).collect();
    Some(Statement {
        name: names.join("; "),
        text: shorten(texts.join("; "), TEXT_LIMIT),
        kind,
        objects,
        verb: Verb::common(parts.iter().filter(|part| part.kind == Some(kind)).map(|part| part.verb)),
        defines: parts.iter().any(|part| part.action == Action::Define),
        hides_writes: parts
            .iter()
            .any(|part| part.access.is_opaque || part.access.hides_count || part.access.writes_join),
        continues: false,
        assigned: parts.iter().flat_map(|part| part.assigned.clone()).collect(),
    })
}

fn kind(action: &Action, access: &Access) -> Option<StatementKind> {
    match action {
        Action::Commit => Some(StatementKind::Commit),
        Action::Rollback | Action::RollbackToSavepoint(_) => Some(StatementKind::Rollback),
        Action::UnlockTables => Some(StatementKind::Lock),
        _ if access.is_opaque || !access.writes.is_empty() || !access.published.is_empty() => {
            Some(StatementKind::Write)
        }
        _ if !access.calls.is_empty() || !access.locked.is_empty() => Some(StatementKind::Lock),
        _ => (!access.reads.is_empty() || access.channel.is_some()).then_some(StatementKind::Read),
    }
}

fn has(tokens: &[Token], words: &str) -> bool {
    tokens.iter().any(|token| is_in(token.syntax(), words))
}

fn classify(tokens: &[Token], dialect: Dialect, values: &[String]) -> (Action, Access) {
    let is_mysql = dialect == Dialect::Mysql;
    let plain = |action| (action, Access::default());
    let last_name = || tokens.last().map(|token| token.name.clone()).unwrap_or_default();
    let opaque = Access { is_opaque: true, ..Access::default() };
    let reads = |table: &str| (Action::Rows, Access { reads: vec![table.into()], ..Access::default() });
    let scan_from = |words| {
        let start = tokens.iter().position(|token| is_in(token.syntax(), words));
        scan(&tokens[start.unwrap_or(0)..], dialect, values)
    };
    match (at(tokens, 0), at(tokens, 1)) {
        ("select" | "insert" | "update" | "delete" | "replace" | "merge", _)
        | ("with" | "values" | "table" | "(", _) => (Action::Rows, scan(tokens, dialect, values)),
        ("begin", "not") | ("commit" | "rollback", "prepared") | ("prepare", "transaction") => {
            (Action::Nothing, opaque)
        }
        ("begin", _) | ("start", "transaction") => plain(Action::Begin),
        ("commit" | "end", _) => plain(Action::Commit),
        ("rollback", _) if has(tokens, "to") => plain(Action::RollbackToSavepoint(last_name())),
        ("savepoint", _) => plain(Action::Savepoint(last_name())),
        ("rollback" | "abort", _) => plain(Action::Rollback),
        (
            "create" | "alter" | "drop" | "truncate" | "rename" | "comment" | "refresh" | "grant" | "revoke",
            _,
        ) => (Action::Define, Access { writes: defined(tokens), ..Access::default() }),
        ("lock", _) => (Action::LockTables, Access { locked: table_list(tokens, 1), ..Access::default() }),
        ("unlock", _) => plain(Action::UnlockTables),
        ("copy", "(") => (Action::Rows, scan(&tokens[1..after_brackets(tokens, 1)], dialect, values)),
        ("copy", _) => {
            let table = table_at(tokens, 1).map_or("", |(table, _)| table);
            let writes = Access { writes: vec![table.into()], ..Access::default() };
            if has(tokens, "from") { (Action::Rows, writes) } else { reads(table) }
        }
        ("declare", _) => (Action::DeclareCursor, scan_from("select")),
        ("explain", _) if has(tokens, "analyze") => {
            (Action::Rows, Access { hides_count: true, ..scan_from("with select insert update delete") })
        }
        ("do", _) if is_mysql => (Action::Rows, scan(&tokens[1..], dialect, values)),
        ("discard", "all") => {
            (Action::Nothing, Access { calls: vec![LockCall::release_all()], ..Access::default() })
        }
        ("listen", _) => (Action::Nothing, Access { channel: Some(last_name()), ..Access::default() }),
        ("use", _) => plain(Action::Use(last_name())),
        ("show", _) if is_mysql && has(tokens, "tables table") => reads("tables"),
        ("show", _) if is_mysql && has(tokens, "columns fields index indexes keys") => reads("columns"),
        ("describe" | "desc", _) => reads("columns"),
        ("set", "statement") if is_mysql => (Action::Rows, scan_from("select insert update delete replace")),
        ("set", _) if is_mysql => match tokens.iter().position(|token| token.syntax() == "autocommit") {
            Some(index) => {
                let is_off = tokens.get(index + 2).is_some_and(|token| is_in(&token.value, "0 off false"));
                plain(Action::SetAutocommit(!is_off))
            }
            None => (Action::Rows, scan(tokens, dialect, values)),
        },
        (first, _) if is_in(first, WITHOUT_DATA) => plain(Action::Nothing),
        _ => (Action::Nothing, opaque),
    }
}

const WITHOUT_DATA: &str = "set reset show release prepare deallocate discard unlisten notify \
    fetch move close explain analyze vacuum checkpoint reindex cluster flush optimize check kill";

/// Returns the names in the list that begins at `index`, such as `table if exists a, b`.
fn table_list(tokens: &[Token], mut index: usize) -> Vec<String> {
    let mut tables = Vec::new();
    loop {
        while is_in(at(tokens, index), "table tables if not exists only concurrently") {
            index += 1;
        }
        let Some((table, end)) = table_at(tokens, index) else { return tables };
        add(&mut tables, table);
        let comma = tokens[end..].iter().position(|token| token.syntax() == ",");
        match comma.filter(|_| is_in(at(tokens, 0), "lock drop truncate")) {
            Some(comma) => index = end + comma + 1,
            None => return tables,
        }
    }
}

/// Returns the objects that DDL changes. An index or trigger counts as its table.
fn defined(tokens: &[Token]) -> Vec<String> {
    let find = |words| tokens.iter().position(|token| is_in(token.syntax(), words));
    let types = "truncate table view index trigger policy rule sequence schema database type domain function \
        procedure extension role user column event";
    let start = match find(types) {
        Some(index) if is_in(at(tokens, index), "index trigger policy") => find("on").or(Some(index)),
        index => index,
    };
    let tables = start.map(|index| table_list(tokens, index + 1)).unwrap_or_default();
    if tables.is_empty() { vec!["schema".into()] } else { tables }
}

fn is_separable(tokens: &[Token], action: &Action, access: &Access, dialect: Dialect) -> bool {
    match (action, at(tokens, 0)) {
        (_, "copy") => false,
        (Action::Define, _) => {
            dialect == Dialect::Postgres || !has(tokens, "function procedure trigger event package")
        }
        (Action::Nothing, first) if access.is_opaque => is_in(first, "call do execute"),
        _ => true,
    }
}

fn fits_transaction(tokens: &[Token], action: &Action, dialect: Dialect) -> bool {
    let is_postgres = dialect == Dialect::Postgres;
    let commits =
        |token: &Token| ["commit", "rollback"].iter().any(|it| token.value.to_lowercase().contains(it));
    match (action, at(tokens, 0)) {
        (Action::Rows, "copy") => !has(tokens, "stdin"),
        (Action::Rows, _) => true,
        (Action::Define, _) => {
            is_postgres
                && !has(tokens, "concurrently")
                && !is_in(at(tokens, 1), "database tablespace system subscription")
        }
        (Action::Nothing, "do") => !tokens.iter().any(commits),
        // A procedure may commit, so `CALL` is not in this list.
        (Action::Nothing, first) => is_in(first, "show notify") || is_postgres && is_in(first, "set execute"),
        _ => false,
    }
}

fn isolation(tokens: &[Token], dialect: Dialect) -> Option<Isolation> {
    if !is_in(at(tokens, 0), "begin start set") {
        return None;
    }
    let mentions = |part| tokens.iter().any(|token| token.value.to_lowercase().contains(part));
    let is_default = match dialect {
        Dialect::Postgres => mentions("characteristics") || mentions("default_"),
        Dialect::Mysql => mentions("session") || mentions("_isolation"),
    };
    let has_snapshot = mentions("repeatable") || mentions("serializable");
    (mentions("isolation") && !mentions("global")).then_some(Isolation { has_snapshot, is_default })
}
