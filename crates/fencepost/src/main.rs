//! The `fencepost` binary: the command line with the built-in locks.

/// An allocator that speeds up the many short runs of searches and sweeps.
#[global_allocator]
static ALLOCATOR: fencepost::sim::RunAllocator = fencepost::sim::RunAllocator;

fn main() -> std::process::ExitCode {
    fencepost::run_cli(fencepost::catalogue())
}
