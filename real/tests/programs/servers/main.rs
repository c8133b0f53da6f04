//! Compares the store models with real, unmodified servers, which run in virtual time.
//!
//! Generated sequences of commands go to both, with time passing between them. Starting a server and
//! letting its time pass cost far more than a command, so many sequences run side by side on one server.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod etcd;
mod lockstep;
mod operations;
mod real_server;
mod redis;
mod sequences;
mod sql;
mod zookeeper;
