//! Runs a lock under mixed faults, as `verify` draws them. The grid has only one kind of fault at a time.

use crate::bugs::{FoundBug, LONGEST_LEASE, with_short_lease};
use crate::kind::JobKind;
use crate::margins::what_if::WhatIf;
use crate::rows::{JobRow, USUAL_WORKLOAD};
use crate::scenarios::times::Times;
use fencepost_model::Span;
use fencepost_scenario::{Job, Variant};
use fencepost_sweep::selection::named_locks;
use fencepost_verify::{Effort, SearchLimits, Subject, Verifier};
use serde::{Deserialize, Serialize};
use std::num::NonZero;

/// A share of the default effort of `verify`.
const EFFORT: f64 = 0.015;
/// The same for code on tokio, whose default effort has fewer steps.
const EFFORT_ON_TOKIO: f64 = 0.2;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MixedFaults {
    pub runs: u64,
    /// The lease in these runs.
    pub lease: Option<Span>,
    /// The longest work in these runs; `None` if the job states none, so that any length was drawn.
    pub work: Option<Span>,
    /// The reason against the lock, as the end of a sentence; `None` if the runs gave none.
    pub objection: Option<String>,
    /// Whether the lock has broken one of its own promises, with or without damage.
    pub has_bug: bool,
    /// The run that shows it; `None` unless the lock is the user's own.
    #[serde(skip)]
    pub(crate) found: Option<FoundBug>,
}

impl MixedFaults {
    /// `None` if the runs were stopped.
    pub fn of(WhatIf { catalogue, runtime, stop }: WhatIf<'_>, row: &JobRow) -> Option<MixedFaults> {
        let short = with_short_lease(&row.lock, LONGEST_LEASE, &catalogue.vocabulary());
        let lock = JobRow { lock: short.unwrap_or_else(|| row.lock.clone()), ..row.clone() }.simulated();
        let scenario = named_locks::alone(catalogue, &lock).ok()?;
        let mut subject = Subject::of(catalogue, &scenario, &scenario.variants[0]);
        let work = row.job.work.map(|_| scaled_work(row, &lock));
        // The usual job stands for any update of a row, so its runs have all workloads.
        let is_usual = row.kind() == JobKind::Row && row.workload() == USUAL_WORKLOAD;
        subject.job = Job { work, workload: (!is_usual).then(|| row.workload()), ..row.job };
        let effort = if lock.kind.is_on_tokio() { EFFORT_ON_TOKIO } else { EFFORT };
        let limits =
            SearchLimits { effort: Effort::times(effort).ok(), partition: None, jobs: NonZero::new(1) };
        let verifier = Verifier::new(catalogue, &subject, runtime);
        let tally = verifier.search(limits, &|_, _| stop.is_raised());
        let own_tally = tally.as_ref().ok().filter(|_| catalogue.is_external(lock.descriptor.name));
        let found = own_tally.and_then(|tally| FoundBug::worst(&verifier, tally, stop).ok()?);
        let objection = match &tally {
            Err(message) => Some(format!("met a bug in fencepost: {message}")),
            Ok(tally) if tally.has_damage() => Some("damaged the data".to_owned()),
            Ok(tally) if tally.unjudged.is_some() || tally.has_diverged => {
                Some("could not be judged".to_owned())
            }
            Ok(_) => None,
        };
        let (runs, has_bug) = tally.map_or((0, false), |it| (it.coverage.runs, it.broken_count() > 0));
        (!stop.is_raised()).then_some(MixedFaults {
            runs,
            lease: lock.lease(),
            work,
            objection,
            has_bug,
            found,
        })
    }
}

/// The work keeps its share of the lease if `lock` has a shorter one than the row.
fn scaled_work(row: &JobRow, lock: &Variant) -> Span {
    let work = Times::of(&row.job, &row.lock).struck_work;
    let Some((short, long)) = lock.lease().zip(row.lock.lease()).filter(|(short, long)| short < long) else {
        return work;
    };
    Span::from_millis((work.as_millis() * short.as_millis()).div_ceil(long.as_millis()))
}
