//! A copy of the `fencepost` binary, because cargo gives tests only the paths of binaries in their own
//! package.

/// A faster allocator, which speeds up searches and sweeps.
#[global_allocator]
static ALLOCATOR: fencepost::sim::RunAllocator = fencepost::sim::RunAllocator;

fn main() -> std::process::ExitCode {
    fencepost::run_cli(fencepost::catalogue())
}
