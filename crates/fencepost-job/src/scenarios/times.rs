//! The times of a job's scenarios.

use crate::kind::JobKind;
use crate::rows::{JobRow, USUAL_LEASE};
use crate::settings::span_of;
use fencepost_model::{Span, WorkloadPlan};
use fencepost_scenario::{Job, Variant};

/// The longest time that a message travels, unless the job says otherwise.
pub(crate) const USUAL_LATENCY: Span = Span::from_millis(20);
/// Faults last at least this long, so that they outlast elections and failovers whatever the lease is.
pub(super) const LEAST_FAULT: Span = Span::from_secs(8);
/// Beyond this lease, the random runs skip idle time too.
pub(super) const LONG_LEASE: Span = Span::from_secs(60);
/// Work is never shortened below this, because some timers of clients and servers do not follow the lease.
const LEAST_SHORTENED_WORK: Span = Span::from_secs(120);
/// Runs without a fault are few, so their work can be this many times longer.
const CALM_FACTOR: u64 = 5;
/// The work in runs that are only about the write at its end.
const WORK_BEFORE_WRITE: Span = Span::from_millis(200);

/// The times of one lock's scenarios. They follow from that lock and the job, and never from another lock.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Times {
    pub lease: Span,
    /// The longest work. By default, it is 15 % of the lease, as in `four-locks`. A leader works for two leases.
    pub work: Span,
    /// The longest work in runs with faults. It is shorter than `work` if that lasts for many leases.
    pub struck_work: Span,
    /// The same for the runs without a fault, which outlast every timer of the lock.
    pub calm_work: Span,
    pub largest_fault: Span,
    pub write_timeout: Span,
    /// The time until a lock is first granted.
    pub start: Span,
    /// The further time that servers may need for their first election, if their ticks follow the session.
    pub election: Span,
    /// The longest time after which a server that misses its leader begins an election.
    pub election_timeout: Span,
}

impl Times {
    pub fn of(job: &Job, lock: &Variant) -> Times {
        let lease = lock.lease().or(job.lease).unwrap_or(USUAL_LEASE);
        // Two and a half leases, or twice that for a lock that keeps a silent holder for longer.
        let usual = percent(lease, 250).max(LEAST_FAULT);
        let for_lock = if takeover(lock) > Some(usual) { usual + usual } else { usual };
        let largest_fault = for_lock.max(job.largest_fault.unwrap_or_default());
        let extra_latency = job.latency.unwrap_or_default().saturating_sub(USUAL_LATENCY);
        let usual_share = if job.workload == Some(JobKind::Leader.word()) { 200 } else { 15 };
        let work = job.work.unwrap_or(percent(lease, usual_share));
        let struck_work = longest_telling_work(lock, work, largest_fault).map_or(work, |most| work.min(most));
        Times {
            lease,
            work,
            struck_work,
            calm_work: work.min(struck_work.saturating_mul(CALM_FACTOR) + longest_timer(lock)),
            largest_fault,
            write_timeout: write_timeout(job),
            start: Span::from_secs(1) + extra_latency.saturating_mul(20),
            election: lock.renewal().filter(|_| lock.server_count() > 1).unwrap_or_default().min(LONG_LEASE),
            election_timeout: span_of(lock, "election-timeout").unwrap_or_default().saturating_mul(2),
        }
    }

    /// The same times, with no more work than a holder needs in order to renew once, and then to lose its lock.
    pub fn until_takeover(self, lock: &Variant) -> Times {
        let renewals = lock.configured_renewal().unwrap_or_default().saturating_mul(2);
        let most = takeover(lock).map_or(self.struck_work, |time| whole_seconds(time + renewals));
        Times { struck_work: self.struck_work.min(most), ..self }
    }

    /// The same times with short work, and with faults that are just long enough to use up the time-out of a write.
    pub fn around_write(self) -> Times {
        Times {
            struck_work: self.struck_work.min(WORK_BEFORE_WRITE),
            largest_fault: self.largest_fault.min(self.write_timeout + Span::from_secs(1)),
            ..self
        }
    }
}

impl JobRow {
    /// Whether a renewal can fall into the work, which a fault may make twice as long.
    pub(crate) fn renews_during_work(&self) -> bool {
        let work = Times::of(&self.job, &self.lock).work;
        self.lock.renewal().is_some_and(|interval| interval <= work + work)
    }

    /// Whether a holder needs its servers while it works: for a renewal, a session or a connection.
    pub(crate) fn depends_on_servers(&self) -> bool {
        self.renews_during_work() || self.lock.features().keep_alive || self.lock.lease().is_none()
    }
}

/// The time until a silent holder has lost the lock; `None` if it has no bound.
fn takeover(lock: &Variant) -> Option<Span> {
    (lock.descriptor.bounds)(&lock.settings).map(|it| it.dead_holder).or(lock.lease())
}

/// The time in which a fault has had all its effects: it has ended, TCP has delivered what it held up, and a rival has
/// taken over. Longer work only repeats renewals. `None` if the data sheet does not bound that time.
fn longest_telling_work(lock: &Variant, work: Span, largest_fault: Span) -> Option<Span> {
    let takeover = takeover(lock)?;
    let renewal_stops = lock.features().service_level?.max_hold.filter(|most| *most < work);
    let effects = largest_fault.saturating_mul(2) + takeover + renewal_stops.unwrap_or_default();
    Some(whole_seconds(effects).max(LEAST_SHORTENED_WORK))
}

fn longest_timer(lock: &Variant) -> Span {
    lock.settings.iter().filter_map(|(name, _)| span_of(lock, name)).max().unwrap_or_default()
}

pub(crate) fn write_timeout(job: &Job) -> Span {
    job.write_timeout.unwrap_or(WorkloadPlan::default().resource_timeout)
}

/// The longest work under this lock.
pub fn work_under(job: &Job, lock: &Variant) -> Span {
    Times::of(job, lock).work
}

pub(super) fn percent(time: Span, share: u64) -> Span {
    time.millionths(share * 10_000)
}

/// Rounds up, because some libraries take no fractions.
pub(crate) fn whole_seconds(time: Span) -> Span {
    Span::from_secs(time.as_millis().div_ceil(1_000))
}
