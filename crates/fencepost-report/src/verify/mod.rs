//! The answer of `fencepost verify`, for the terminal, as a page, and for continuous integration.

mod answer;
mod ci;
mod data;
mod facts;
mod limit;
mod page;
mod promise;
mod text;

pub use answer::LockAnswer;
pub use ci::{annotations, job_summary, junit};
pub use limit::LimitReport;
pub use page::page;
pub use promise::PromiseReport;
pub use text::text;
