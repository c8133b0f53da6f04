//! The helpers that these tests share with those of the workbench.

#[allow(dead_code, reason = "the tests of the workbench use the rest")]
#[path = "../../../tests/support/project.rs"]
mod project;

pub use project::{
    CommandOutput, TempProject, command_in, env_number, is_long, sample, seeds, sleep_millis, succeed,
};

pub const BINARY: &str = env!("CARGO_BIN_EXE_fencepost-for-programs");
/// The root of the checkout.
#[allow(dead_code, reason = "not every test program reads from it")]
pub const CHECKOUT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../..");
/// The folder `real`.
pub const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
