//! Turns the bytes between a program and its servers into facts. This crate has no socket and no clock.
//!
//! A [`Session`] follows one connection. [`Contents`] reads and restores the data of one server.

mod contents;
mod fact;
pub mod http;
pub mod mysql;
mod opaque;
pub mod postgres;
pub mod protocol;
pub mod redis;
mod rows;
mod saved_tables;
mod session;
pub mod shape;
pub mod smtp;
mod sql;
pub mod store;
mod text;
pub mod tls;
mod transcribing;
pub mod transcript;

pub use contents::{Change, Contents, Definitions, Row, Transport};
pub use fact::{Call, Fact, Failure, Statement, StatementKind, Verb};
pub use protocol::{Peer, Protocol};
pub use session::{Handling, Login, Output, Request, Session};
pub use shape::{in_database, shape};
