//! Workloads: what owners do with a lock.

mod common;
mod counter;
mod nested;
mod register;
mod use_case;

pub use counter::CounterWorkload;
pub use nested::NestedWorkload;
pub use register::RegisterWorkload;
pub use use_case::UseCaseWorkload;
