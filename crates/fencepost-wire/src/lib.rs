//! Turns the bytes between a program and its servers into facts. This crate has no socket and no clock.
//!
//! A [`Session`] follows one connection. [`Contents`] reads and restores the data of one server.

mod contents;
mod fact;
pub mod http;
pub mod redis;
mod session;
pub mod shape;
pub mod smtp;
mod text;
pub mod tls;
pub mod mysql;
pub mod postgres;
mod sql;

pub use contents::{Change, Contents, Row, Transport};
pub use fact::{Call, Fact, Failure, Statement, StatementKind};
pub use session::{Handling, Login, Output, Request, Session};
pub use shape::shape;
