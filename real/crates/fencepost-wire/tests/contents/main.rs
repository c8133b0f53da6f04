//! Tests of saving, comparing and restoring data, against real private servers.

mod mysql;
mod postgres;
mod redis;
mod server;
