//! Reads job files. A job file describes a job, its locks, measurements from the place where it runs, and the margins
//! that it must keep.
//!
//! Start at [`LoadedJob::read`].
//!
//! | module | contents |
//! | --- | --- |
//! | `keys`, `schema` | the tables and keys of the format |
//! | `parse` | from the text to a [`JobFile`] |
//! | `gc_log`, `pause_list` | the logs of pauses that a file names |
//! | `numbers` | the job's lease, renewal and servers as settings of each lock |
//! | `reference`, `references` | `{ from = FILE, key = KEY }` in the place of a value |
//! | `config` | the values of one key in YAML, TOML, JSON, properties and `.env` files |
//! | `source` | one value in source code |
//! | `typed_value` | such a value as a time, a word or a number |
//! | `loaded` | a file on disk with those values, also with the values of a second place |
//! | `design_edits` | the results that `run --accept` writes into a file of designs |
//! | `toml_keys` | the keys of a TOML text, with their places |

#[cfg(feature = "full")]
mod config;
mod design_edits;
mod gc_log;
pub mod keys;
mod loaded;
mod numbers;
mod parse;
mod pause_list;
pub mod reference;
mod references;
mod schema;
#[cfg(feature = "full")]
mod source;
pub mod toml_keys;
mod typed_value;

pub use design_edits::DesignEdit;
pub use gc_log::{GcLog, parse_gc_log};
pub use loaded::{FILE, LoadedJob, PlacedLock, is_job, read_text, skimmed};
pub use numbers::{apply_job, side_effects};
pub use parse::{
    ClockFigures, Environment, FailoverFigures, JobFile, JobLock, LeastTolerance, LogSource, MarginFloor,
    RequiredTolerance, TimeSample, is_job_file, parse_job,
};
pub use pause_list::{PauseListError, PauseListOptions, parse_pause_list};
pub use schema::schema;

/// The newest value of the key `format` in a job file.
pub const JOB_FORMAT: u32 = 7;
