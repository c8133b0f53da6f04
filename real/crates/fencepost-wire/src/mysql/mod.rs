//! The protocol of MySQL, as MariaDB speaks it.

mod answers;
mod catalog;
mod client;
mod contents;
mod effects;
mod handshake;
mod journal;
mod packet;
mod requests;
mod session;
#[cfg(test)]
mod tests;
pub(crate) mod transcript;
mod values;

pub use contents::MysqlContents;
pub use session::MysqlSession;
