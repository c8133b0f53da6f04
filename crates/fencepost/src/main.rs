//! The `fencepost` binary: the command line with the built-in locks.

use fencepost_allocator as _;

fn main() -> std::process::ExitCode {
    fencepost::run_cli(fencepost::catalogue())
}
