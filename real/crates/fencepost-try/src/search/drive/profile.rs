//! Sums up the runs without overlap for the driver.

use crate::history::baseline::Baseline;
use crate::history::job::Job;
use crate::history::roles::Roles;
use crate::plan::Timing;
use crate::record::{Happening, Origin, Step};
use crate::search::patterns::LONGEST_WAIT;
use fencepost_findings::facts::Ending;
use fencepost_model::{Instant, Span};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The time after which an attempt hangs, on top of its usual duration and its leases.
pub const PATIENCE: Span = Span::from_secs(60);

/// The things that a run has to know about the program. Its usual times tell a slow copy from a blocked one.
#[derive(Clone, Debug, Default)]
pub struct Profile {
    pub roles: Roles,
    pub timing: Timing,
    /// The longest time between two statements.
    pub longest_gap: Span,
    /// The longest time for which a service is silent after its answer, and then sends another statement.
    /// `None` as long as it is not known.
    pub linger: Option<Span>,
    /// The most times that an attempt sends each statement, by name.
    pub counts: BTreeMap<String, u32>,
    /// The fewest different statements that an attempt sends.
    pub fewest_names: usize,
    pub table_lease: Span,
    /// The shapes of the expiring keys that mark the work as done.
    pub marks: BTreeSet<String>,
    /// The longest lease of a lock in Redis.
    pub lease: Span,
    /// The time after which an attempt hangs.
    pub patience: Span,
    /// The answers of the copies if they work in their order; empty if they are not known yet.
    pub answers: Vec<Ending>,
    /// The job of workers; empty as long as it is not known.
    pub job: Arc<Job>,
}

impl Profile {
    /// The profile of a program that has not run yet.
    pub fn unknown(limit: Span) -> Profile {
        Profile { patience: limit, ..Profile::default() }
    }

    pub fn of_job(job: &Arc<Job>) -> Profile {
        let lead = [(0, job.begin().since(Instant::START))].into();
        let timing = Timing { lead, clients: job.clients.clone(), ..Timing::default() };
        Profile { timing, job: job.clone(), ..Profile::default() }
    }

    pub fn of(baseline: &Baseline<'_>, table_lease: Span) -> Profile {
        let names = baseline.usual.iter().flat_map(|run| {
            let names = |attempt| {
                run.steps(attempt).map(|(_, step)| &step.statement.name).collect::<BTreeSet<_>>().len()
            };
            (0..run.attempts.len()).map(names)
        });
        let mut it = Profile {
            roles: baseline.roles.clone(),
            counts: baseline.counts(),
            linger: Some(Span::ZERO),
            fewest_names: names.min().unwrap_or(0),
            table_lease,
            marks: baseline.marks(),
            answers: baseline.led_by(0).next().map(|run| run.endings()).unwrap_or_default(),
            ..Profile::default()
        };
        // Only the first attempt counts, because a later one may wait for a lease.
        for (run, first) in baseline.usual.iter().filter_map(|run| Some((run, run.attempts.first()?))) {
            // A worker also has timers of its own, which fall into some runs by chance.
            let is_regular = |step: &Step| {
                let mut repeats = baseline.led_by(first.copy);
                step.origin.is_request()
                    || repeats.all(|it| it.steps(0).any(|(_, it)| it.statement.name == step.statement.name))
            };
            let own =
                run.events.iter().filter(|event| event.attempt == 0 && event.step().is_none_or(is_regular));
            let own = Vec::from_iter(own);
            let lead = own
                .first()
                .map_or(Span::ZERO, |it| it.step().map_or(it.at, |step| step.sent).since(first.began));
            it.timing.lead.entry(first.copy).and_modify(|it| *it = lead.min(*it)).or_insert(lead);
            it.timing.duration =
                it.timing.duration.max(own.last().map_or(Span::ZERO, |last| last.at.since(first.began)));
            let mut is_answered = false;
            for pair in own.windows(2) {
                is_answered |= pair[0].what == Happening::Answered;
                // A poll may come at any time of its period.
                let (gap, origin) = (pair[1].at.since(pair[0].at), pair[1].step().map(|step| step.origin));
                let gap =
                    if let Some(Origin::Poll(period)) = origin { gap.max(period + period) } else { gap };
                it.longest_gap = it.longest_gap.max(gap);
                it.linger =
                    it.linger.max((is_answered || origin.is_some_and(|it| !it.is_request())).then_some(gap));
            }
        }
        let lease = baseline.longest_lease().unwrap_or(Span::ZERO);
        Profile {
            patience: it.timing.duration.saturating_mul(3) + lease.min(LONGEST_WAIT) + PATIENCE,
            lease,
            ..it
        }
    }
}
