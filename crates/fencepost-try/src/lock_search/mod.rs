//! The search that follows the lock itself, for programs without an outcome that can be compared.

pub mod finding;
pub mod history;
pub mod locks;
pub mod log;
mod majority;
pub mod obstacle;
pub mod places;
pub mod program_copy;
pub mod protocol;
pub mod report;
pub mod run;
pub mod search;
pub mod story;
pub mod tolerance;
