//! A copy of the `fencepost` binary, because cargo gives tests only the paths of binaries in their own
//! package.

use fencepost_allocator as _;

fn main() -> std::process::ExitCode {
    fencepost::run_cli(fencepost::catalogue())
}
