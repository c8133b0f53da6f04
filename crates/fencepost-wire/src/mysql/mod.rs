//! The protocol of MySQL and MariaDB.

mod catalog;
mod client;
mod contents;

pub use contents::MysqlContents;
