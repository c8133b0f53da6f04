//! The protocol of MySQL, as MariaDB speaks it.

mod answers;
mod effects;
mod handshake;
mod packet;
mod requests;
mod session;
mod values;

pub use session::MysqlSession;

#[cfg(test)]
mod tests;
