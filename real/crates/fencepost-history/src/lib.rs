//! Judges histories that were recorded elsewhere: by production logs, by Jepsen, or by a test
//! harness in any language.
//!
//! A *history* is a list of calls, each with its invocation and its outcome: done, refused, or
//! unknown. [`read`] turns bytes into events, one at a time. [`judge_all`] returns a [`Report`]:
//! one verdict for each property, with the events and lines that prove it.
//!
//! ```
//! use fencepost_history::{HistoryRules, HistoryVerdict, Model, judge_all, read};
//!
//! let lines = br#"{"t": 1, "who": "a", "lock": "orders", "op": "acquired", "token": 1}
//! {"t": 2, "who": "b", "lock": "orders", "op": "acquired", "token": 2}
//! {"t": 3, "who": "a", "lock": "orders", "op": "releasing"}
//! {"t": 4, "who": "a", "lock": "orders", "op": "released"}"#;
//! let mut reader = read::Reader::open(&lines[..], None)?;
//! let report = judge_all(&mut reader, HistoryRules::of(Model::Fenced))?;
//! assert!(matches!(report.of("exclusive-grant"), Some(HistoryVerdict::Violated(_))));
//! # Ok::<(), read::ReadError>(())
//! ```
//!
//! [`judge`] lists the algorithm for each model. A property that cannot be decided is reported as
//! *unclear*, never guessed.
//!
//! This crate opens no files (it is given bytes) and reads no clock.

mod event;
pub mod judge;
mod model;
mod names;
pub mod read;
mod rules;
mod verdict;

pub use event::{Action, Atom, CallValue, HistoryEvent, Phase, Stamp};
pub use judge::HistoryJudge;
pub use model::Model;
pub use names::{HistoryOwnerId, NameTable, ObjectId};
pub use rules::{HistoryRules, LeaseTerm};
pub use verdict::{
    Certainty, CitedEvent, CounterExample, HistoryVerdict, PropertyVerdict, Report, Uncertainty,
    ViolationKind,
};

use read::{ReadError, Reader, TimeRequirements};

/// Judges all events of a reader. Fails if a record cannot be read, lacks a time that the rules
/// need, is not a call of the model, or has a time that contradicts the order of the lines by more than the
/// clock error. [`read::ReadOptions::sort`] mends that.
pub fn judge_all(reader: &mut Reader<'_>, rules: HistoryRules) -> Result<Report, ReadError> {
    let needed = matches!(rules.lease, LeaseTerm::Of(_)) || rules.clock_error.is_some();
    reader.require_times(TimeRequirements { needed, max_disorder: Some(rules.error()) });
    let mut judge = HistoryJudge::new(rules);
    while let Some(event) = reader.next_event()? {
        if !rules.model.has_call(event.action) {
            let message = format!("`{}` is not a call of the model `{}`", event.action.word(), rules.model);
            return Err(ReadError::new(event.stamp.line, message, "name the model with --model"));
        }
        judge.take(&event);
    }
    let mut report = judge.finish();
    reader.count_lines_in(&mut report);
    Ok(report)
}
