//! The protocol of PostgreSQL.

mod answers;
mod batch;
mod message;
mod requests;
mod session;
mod values;

pub use session::PostgresSession;

#[cfg(test)]
mod tests;
