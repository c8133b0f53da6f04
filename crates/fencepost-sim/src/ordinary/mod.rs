//! Runs ordinary Rust: code that may read the clocks of `std`, use hash maps and `rand`, and write logs.
//!
//! With madsim, all of these belong to the run. A build without it can only notice that a clock was read.

#[cfg(madsim)]
mod clocks;
#[cfg(madsim)]
mod logs;
#[cfg(madsim)]
pub(crate) mod printed;
#[cfg(madsim)]
mod with_madsim;
#[cfg(not(madsim))]
mod without_madsim;

#[cfg(madsim)]
pub use printed::has_hidden_printing;
#[cfg(madsim)]
pub(crate) use with_madsim::StdLibrary;
#[cfg(not(madsim))]
pub use without_madsim::has_hidden_printing;
#[cfg(not(madsim))]
pub(crate) use without_madsim::*;

thread_local! {
    /// The `eventfd` through which the running runtime of tokio wakes itself.
    #[doc(hidden)]
    pub static EVENT_FILE: std::cell::Cell<Option<i32>> = const { std::cell::Cell::new(None) };
}
