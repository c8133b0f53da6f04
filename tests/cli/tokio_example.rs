//! The tokio example of `fencepost new lock`, with the lock of that project.

extern crate self as my_lock;

#[allow(dead_code, reason = "the example does not use the simulator")]
#[path = "../../crates/fencepost/src/command/new/project/lib.rs"]
mod template;

mod example {
    include!("../../crates/fencepost/src/command/new/project/tokio.rs");

    pub const MAIN: fn() -> ExitCode = main;
}

use template::MyLock;

fn main() -> std::process::ExitCode {
    example::MAIN()
}
