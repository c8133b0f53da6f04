//! The tests of `try` and of real systems. Nearly all need more than Rust, so only the gate builds them.

mod real_systems;
mod support;
mod try_program;
