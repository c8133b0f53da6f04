//! Finds the tables that a query reads, writes and locks, and the functions that it calls.

use super::locks::LockCall;
use super::tokens::{Dialect, Token, at, is_in};
use crate::Fact;

/// The data that a statement touches.
#[derive(Clone, Debug, Default)]
pub(super) struct Access {
    pub reads: Vec<String>,
    pub writes: Vec<String>,
    /// The tables that are locked, in whole or in part.
    pub locked: Vec<String>,
    pub calls: Vec<LockCall>,
    /// All other names before a bracket, in lower case. Only the server's catalogue knows which are functions that write.
    pub functions: Vec<String>,
    /// The channel of `LISTEN`.
    pub channel: Option<String>,
    /// The messages that go out when the transaction commits.
    pub published: Vec<Fact>,
    /// Whether a write can have happened although the server counts no rows, as in a `WITH` clause.
    pub hides_count: bool,
    /// Whether it may write to any table of a join, as `UPDATE` and `DELETE` can in MariaDB.
    pub writes_join: bool,
    pub is_opaque: bool,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Clause {
    #[default]
    None,
    With,
    Columns,
    /// The words between `DELETE` and its `FROM`.
    Delete,
    From,
    Other,
}

#[derive(Clone, Copy, PartialEq)]
enum Role {
    Read,
    Write,
}

/// The state inside one pair of brackets.
#[derive(Default)]
struct Level {
    clause: Clause,
    column: usize,
    /// The role of the next name; `None` if that is not a table.
    expects: Option<Role>,
    /// Whether the brackets stand in place of a table, so that an outer `FOR UPDATE` reaches into them.
    is_table: bool,
    reads: Vec<String>,
}

pub(super) fn add(list: &mut Vec<String>, name: &str) {
    if !list.iter().any(|entry| entry == name) {
        list.push(name.into());
    }
}

/// Returns the last part of the dotted name at `index`, and the index after it.
pub(super) fn table_at(tokens: &[Token], mut index: usize) -> Option<(&str, usize)> {
    while at(tokens, index + 1) == "." {
        index += 2;
    }
    tokens.get(index).filter(|token| token.is_name()).map(|token| (token.name.as_str(), index + 1))
}

pub(super) fn scan(tokens: &[Token], dialect: Dialect, values: &[String]) -> Access {
    let mut access = Access::default();
    let (mut level, mut outer) = (Level::default(), Vec::<Level>::new());
    let mut not_tables = vec!["dual"];
    let mut writes_in_with = false;
    for (index, token) in tokens.iter().enumerate() {
        let (previous, next) = (at(tokens, index.wrapping_sub(1)), at(tokens, index + 1));
        let word = if previous == "." || previous == "as" && token.is_name() && next == "," {
            ""
        } else {
            token.syntax()
        };
        let is_modifier = is_in(word, "only lateral ignore low_priority high_priority delayed");
        if token.syntax() == "." || token.is_name() && next == "." || is_modifier {
            continue;
        }
        let expected = level.expects.take();
        if word == "(" {
            let clause = if expected.is_some() { Clause::From } else { Clause::None };
            outer.push(std::mem::replace(
                &mut level,
                Level { clause, expects: expected, is_table: expected.is_some(), ..Level::default() },
            ));
        } else if word == ")" {
            let inner = std::mem::replace(&mut level, outer.pop().unwrap_or_default());
            inner.reads.iter().filter(|_| inner.is_table).for_each(|table| add(&mut level.reads, table));
        } else if word == "for" && is_in(next, "update share no key") || word == "lock" && next == "in" {
            level.clause = Clause::Other;
            level.reads.iter().for_each(|table| add(&mut access.locked, table));
        } else if level.follow(word, previous, next, expected, dialect) || !token.is_name() {
        } else if level.clause == Clause::With && is_in(previous, "with recursive ,") {
            not_tables.push(&token.name);
        } else if expected == Some(Role::Write) {
            add(&mut access.writes, &token.name);
            writes_in_with |= !outer.is_empty();
        } else if next == "(" && !is_in(previous, "as ::") {
            let top = outer.first().unwrap_or(&level);
            let column = (top.clause == Clause::Columns).then_some(top.column);
            match LockCall::parse(tokens, index, values, column) {
                Some(call) => access.calls.push(call),
                None if token.value == "to_regclass" => add(&mut access.reads, "pg_class"),
                None => add(&mut access.functions, &token.value.to_lowercase()),
            }
        } else if expected.is_some() && (previous == "." || !not_tables.contains(&token.name.as_str())) {
            add(&mut access.reads, &token.name);
            add(&mut level.reads, &token.name);
        }
    }
    let returns = tokens.iter().any(|token| token.syntax() == "returning");
    // MariaDB counts no row if an upsert finds the same values.
    let upserts = tokens.windows(2).any(|pair| pair[0].syntax() == "duplicate" && pair[1].syntax() == "key");
    access.hides_count = upserts || writes_in_with && (access.writes.len() > 1 || !returns);
    access.writes_join =
        dialect == Dialect::Mysql && is_in(at(tokens, 0), "update delete") && !level.reads.is_empty();
    access
}

impl Level {
    /// Moves on to the clause that `word` begins. Returns false if it is no such keyword.
    fn follow(
        &mut self,
        word: &str,
        previous: &str,
        next: &str,
        expected: Option<Role>,
        dialect: Dialect,
    ) -> bool {
        let starts = matches!(self.clause, Clause::None | Clause::With) && next != "(";
        (self.clause, self.expects) = match (word, self.clause) {
            ("with", _) if !is_in(next, "time ordinality hold ties rollup") => (Clause::With, None),
            ("select", _) => (Clause::Columns, None),
            ("update", _) if starts => (Clause::From, Some(Role::Write)),
            ("insert" | "replace" | "merge", _) if starts => (Clause::Other, Some(Role::Write)),
            ("delete", _) if starts => (Clause::Delete, None),
            ("table", _) if starts => (Clause::Other, Some(Role::Read)),
            ("into", Clause::Columns) if dialect == Dialect::Postgres => (Clause::Other, Some(Role::Write)),
            ("into" | "table", clause) => (clause, expected),
            ("from", Clause::Delete) => (Clause::From, Some(Role::Write)),
            ("from", clause) if clause != Clause::None && previous != "distinct" => {
                (Clause::From, Some(Role::Read))
            }
            ("join" | "straight_join", clause) if clause != Clause::Columns => {
                (Clause::From, Some(Role::Read))
            }
            ("using", _) if next != "(" => (Clause::From, Some(Role::Read)),
            (",", Clause::From) => (Clause::From, Some(Role::Read)),
            (",", Clause::Columns) => {
                self.column += 1;
                (Clause::Columns, None)
            }
            ("values", _) => (Clause::Other, None),
            (_, Clause::From | Clause::Columns)
                if is_in(word, "where group order having limit window set returning conflict duplicate") =>
            {
                (Clause::Other, None)
            }
            _ => return false,
        };
        true
    }
}
