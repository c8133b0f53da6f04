//! The protocol of PostgreSQL.

mod answers;
mod batch;
mod catalog;
mod client;
mod contents;
mod message;
mod requests;
mod restore;
mod session;
mod values;
#[cfg(test)]
mod tests;

pub use contents::PostgresContents;
pub use session::PostgresSession;
