//! Reports for continuous integration: JUnit, GitHub annotations and GitHub job summaries. They are built
//! from stored results, so a sweep merged from several machines is reported like any other.

pub(crate) mod bugs;
mod changes;
mod edits;
mod finding;
mod github;
mod job_summary;
mod junit;
mod opening;
pub(crate) mod review;
mod verdict;

pub(crate) use finding::to_accept_mend;
pub use finding::{CiFinding, findings};
pub(crate) use github::annotation_at;
pub use github::{annotations, missing_runs_annotation, refusal_annotations};
pub use junit::xml;
pub use verdict::RunVerdict;
