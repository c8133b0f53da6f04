//! The protocol of PostgreSQL.

mod catalog;
mod client;
mod contents;
mod restore;

pub use contents::PostgresContents;
