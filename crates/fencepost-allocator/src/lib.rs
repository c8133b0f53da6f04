//! Installs [`RunAllocator`] in each program that says `use fencepost_allocator as _;`.
//!
//! Every allocation passes through the crate that installs the allocator. This one is small enough to be optimised in
//! the short builds too. No library may name it, because a user's program may have an allocator of its own.

use fencepost_sim::RunAllocator;

#[global_allocator]
static ALLOCATOR: RunAllocator = RunAllocator;
