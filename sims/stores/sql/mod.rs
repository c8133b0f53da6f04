//! A relational server, PostgreSQL or MySQL: sessions, transactions, row locks and named locks, with a
//! standby and a connection pooler.

mod client;
mod data;
mod engine;
mod lock_table;
mod log;
mod pooler;
mod rows;
mod serializable;
mod server;
mod settings;
mod statement;

pub(crate) use client::{SqlConnection, SqlDriver};
pub use engine::{SessionEffect, SqlEngine, SqlRules, SqlSessionId};
pub use rows::RowWrites;
pub(crate) use server::{LocksKept, SqlServer, VERSION_SUFFIX};
pub(crate) use settings::SQL_DESCRIPTOR;
pub use settings::{Dialect, Isolation, PoolMode, SqlSettings, StandbyMode};
pub use statement::{
    LockScope, NamedLock, RowCondition, RowStatement, RowValues, SqlAnswer, SqlError, SqlRow, SqlTime,
    Statement,
};
