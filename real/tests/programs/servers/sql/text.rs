//! Translates the model's statements to SQL, and compares the model's answers with a real server's.

use super::wire::WireReply;
use fencepost_catalogue::stores::sql::{
    Dialect, Isolation, LockScope, RowCondition, RowStatement, RowValues, SqlAnswer, SqlError, SqlRules,
    SqlTime, Statement,
};
use fencepost_model::Span;

/// Creates the lock table. `expiry` is in milliseconds.
pub const TABLE: &str =
    "CREATE TABLE locks (name VARCHAR(20) PRIMARY KEY, owner BIGINT, expiry BIGINT, version BIGINT)";

/// The lock time-out for blocking statements.
pub const WAIT: Span = Span::from_secs(3);

/// Returns SQL that releases a session's named locks and applies the settings in `rules`.
pub fn reset(rules: &SqlRules) -> String {
    let (level, uses_index) = match rules.isolation {
        Isolation::ReadCommitted => ("read committed", true),
        Isolation::RepeatableRead => ("repeatable read", true),
        Isolation::Serializable => ("serializable", false),
    };
    let (idle, wait) =
        (rules.idle_timeout.map_or(2_000_000, |idle| idle.as_millis() / 1_000), WAIT.as_millis() / 1_000);
    match rules.dialect {
        Dialect::Postgres => format!(
            "SELECT pg_advisory_unlock_all(); SET default_transaction_isolation = '{level}'; \
             SET enable_indexscan = {uses_index}; SET enable_bitmapscan = off; \
             SET lock_timeout = '{wait}s'; SET idle_session_timeout = '{idle}s'; \
             SET idle_in_transaction_session_timeout = '{idle}s'"
        ),
        Dialect::Mysql => format!(
            "SET @freed = RELEASE_ALL_LOCKS(), SESSION tx_isolation = '{}', innodb_lock_wait_timeout = {wait}, \
                 wait_timeout = {idle}",
            level.replace(' ', "-")
        ),
    }
}

pub fn sql(dialect: Dialect, statement: &Statement, wait: Span) -> String {
    match (statement, dialect) {
        (Statement::Begin, _) => "BEGIN".to_owned(),
        (Statement::Commit, _) => "COMMIT".to_owned(),
        (Statement::Rollback, _) => "ROLLBACK".to_owned(),
        (Statement::Ping, _) => "SELECT 1".to_owned(),
        (Statement::Lock(lock, scope), Dialect::Postgres) => {
            let tries = if wait == Span::ZERO { "_try" } else { "" };
            let xact = if *scope == LockScope::Transaction { "_xact" } else { "" };
            format!("SELECT pg{tries}_advisory{xact}_lock({})", lock.key)
        }
        (Statement::Lock(lock, _), Dialect::Mysql) => {
            format!("SELECT GET_LOCK('{}', {})", lock.key, wait.as_millis() / 1_000)
        }
        (Statement::Unlock(lock), Dialect::Postgres) => format!("SELECT pg_advisory_unlock({})", lock.key),
        (Statement::Unlock(lock), Dialect::Mysql) => format!("SELECT RELEASE_LOCK('{}')", lock.key),
        (Statement::Row(key, statement), _) => on_row(dialect, key, *statement, wait),
    }
}

/// The SQL expression for the current Unix time in seconds.
pub fn now(dialect: Dialect) -> &'static str {
    if dialect == Dialect::Postgres { "extract(epoch FROM now())" } else { "unix_timestamp(now(6))" }
}

fn on_row(dialect: Dialect, key: &str, statement: RowStatement, wait: Span) -> String {
    let now = now(dialect);
    let time = |time| match time {
        SqlTime::At(wall) => wall.as_millis().to_string(),
        SqlTime::AtLeast(_) => unreachable!("no sequence has it"),
        SqlTime::FromNow(span) => format!("floor({now} * 1000) + {}", span.as_millis()),
    };
    let filter = |condition| match condition {
        RowCondition::Always => format!("WHERE name = '{key}'"),
        RowCondition::Owner(owner) => format!("WHERE name = '{key}' AND owner = {owner}"),
        RowCondition::Expired(at) => format!("WHERE name = '{key}' AND expiry <= {}", time(at)),
    };
    let nowait = if wait == Span::ZERO { " NOWAIT" } else { "" };
    let select = format!("SELECT owner, expiry, version FROM locks {}", filter(RowCondition::Always));
    match statement {
        RowStatement::Select => select,
        RowStatement::SelectForUpdate => select + " FOR UPDATE" + nowait,
        RowStatement::SelectForShare if dialect == Dialect::Mysql => select + " LOCK IN SHARE MODE" + nowait,
        RowStatement::SelectForShare => select + " FOR SHARE" + nowait,
        RowStatement::Insert(RowValues { owner, until, increment }) => {
            format!("INSERT INTO locks VALUES ('{key}', {owner}, {}, {increment})", time(until))
        }
        RowStatement::Update(condition, RowValues { owner, until, increment }) => format!(
            "UPDATE locks SET owner = {owner}, expiry = {}, version = version + {increment} {}",
            time(until),
            filter(condition)
        ),
        RowStatement::Delete(condition) => format!("DELETE FROM locks {}", filter(condition)),
    }
}

pub fn error_of(reply: &WireReply) -> Option<SqlError> {
    Some(match reply.error.as_ref()?.0.as_str() {
        "23505" | "1062" => SqlError::DuplicateKey,
        "55P03" | "1205" => SqlError::LockTimeout,
        "40P01" | "1213" => SqlError::Deadlock,
        "40001" => SqlError::Serialization,
        "25P02" => SqlError::TransactionAborted,
        _ => panic!("an unknown error: {reply:?}"),
    })
}

pub fn agrees(statement: &Statement, model: SqlAnswer, real: &WireReply) -> bool {
    if let Some(error) = error_of(real) {
        return model == SqlAnswer::Failed(error);
    }
    match (statement, &real.row[..]) {
        (Statement::Row(..), []) if real.changed_a_row => matches!(model, SqlAnswer::Row(_)),
        (Statement::Row(..), []) => model == SqlAnswer::Nothing,
        (Statement::Row(..), columns) => {
            let SqlAnswer::Row(row) = model else { return false };
            let number = |column: usize| columns[column].parse::<u64>().expect("a number");
            (number(0), number(2)) == (row.owner, row.version)
                && number(1).abs_diff(row.until.as_millis() as u64) <= 1
        }
        (_, [result]) if result == "f" || result == "0" => model == SqlAnswer::Nothing,
        _ => model == SqlAnswer::Done,
    }
}
