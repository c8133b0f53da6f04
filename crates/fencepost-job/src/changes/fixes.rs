//! Applies each fix to a row.

use super::{changed_lock, switches};
use crate::fix::Fix;
use crate::kind::JobKind;
use crate::rows::JobRow;
use crate::scenarios::times::{whole_seconds, work_under};
use crate::settings::{is_set_to, span_of};
use fencepost_model::{Commit, Gate, Span};
use fencepost_scenario::{Adjustment, Cure, Job, Variant, Vocabulary};

/// A lock that gets an expiry has at least this lease.
const LEAST_LEASE: Span = Span::from_secs(30);

impl Fix {
    /// The fix of its kind that guards this row's data; `None` if it has none.
    pub(crate) fn guarding(row: &JobRow) -> Option<Fix> {
        let (lock, workload) = (&row.lock, row.workload());
        row.kind().facts().fixes.iter().copied().find(|fix| match fix {
            Fix::UniqueIndex | Fix::TickKey => lock.gate == Gate::OncePerKey,
            Fix::OneTransaction => {
                let has_id = workload == "transfer-with-id" && lock.gate == Gate::OncePerKey;
                lock.commit == Commit::BeforeRelease && (has_id || lock.gate == Gate::IfVersion)
            }
            Fix::ResumableSteps => workload == "resumable-steps" && lock.gate == Gate::OncePerKey,
            Fix::IdempotencyKey => {
                !["call", "claim-first"].contains(&workload)
                    && lock.provider == Some(Gate::OncePerKey)
                    && lock.gate != Gate::None
            }
            Fix::ClaimFirst => workload == "claim-first" && lock.gate == Gate::IfVersion,
            _ => fix.cure().is_some_and(|cure| cure.gate() == lock.gate),
        })
    }

    /// The row with this change too; `None` if it cannot have it, or has it already.
    pub(crate) fn applied_to(self, row: &JobRow, vocabulary: &Vocabulary) -> Option<JobRow> {
        let name = match self.cure() {
            Some(cure) => format!("{}{}", Cure::split(&row.lock.name).0, cure.suffix()),
            None => format!("{}-{}", row.lock.name, self.term()),
        };
        Some(JobRow {
            lock: Variant { name, ..self.changed_lock(row, vocabulary)? },
            job: self.changed_job(row),
            cure_of: Some(row.cure_of.clone().unwrap_or_else(|| row.lock.name.clone())),
            fixes: [&row.fixes[..], &[self]].concat(),
        })
    }

    fn changed_job(self, row: &JobRow) -> Job {
        match self {
            Fix::ResumableSteps => Job { workload: Some("resumable-steps"), ..row.job },
            Fix::ClaimFirst => Job { workload: Some("claim-first"), ..row.job },
            Fix::OneTransaction => Job { workload: Some("transfer-with-id"), ..row.job },
            Fix::IdempotencyKey => Job { workload: Some("claim-call-record"), ..row.job },
            // The usual work is a share of the lease, and must not follow the new one.
            Fix::Expiry => Job { work: Some(work_under(&row.job, &row.lock)), ..row.job },
            _ => row.job,
        }
    }

    fn changed_lock(self, row: &JobRow, vocabulary: &Vocabulary) -> Option<Variant> {
        let lock = &row.lock;
        let with = |gate, commit| Some(Variant { gate, commit, ..lock.clone() });
        match self {
            Fix::InTransaction if is_set_to(lock, "data", "elsewhere") => None,
            // Under the lock of a transaction, nobody would see a leader's decisions before the end of its term.
            Fix::InTransaction if row.kind() == JobKind::Leader && ends_with_transaction(lock) => None,
            Fix::InTransaction | Fix::Fence | Fix::VersionCheck => self.cure()?.applied_to(lock, vocabulary),
            Fix::UniqueIndex | Fix::TickKey => with(Gate::OncePerKey, lock.commit),
            Fix::OneTransaction => with(Gate::OncePerKey, Commit::BeforeRelease),
            Fix::ResumableSteps => with(Gate::OncePerKey, Commit::AtOnce),
            Fix::ClaimFirst => {
                let provider = lock.provider.map(|_| Gate::None);
                Some(Variant { provider, ..with(Gate::IfVersion, Commit::AtOnce)? })
            }
            Fix::IdempotencyKey => {
                Some(Variant { provider: Some(Gate::OncePerKey), ..with(Gate::IfVersion, Commit::AtOnce)? })
            }
            Fix::CommitFirst => {
                with(lock.gate, Commit::BeforeRelease).filter(|_| lock.commit == Commit::AfterRelease)
            }
            Fix::Expiry => with_expiry(row, vocabulary),
            Fix::HoldAtLeast => with_least_hold(lock, vocabulary),
            Fix::StopWhenTold => with_loss_notice(lock, vocabulary).filter(|_| row.kind() == JobKind::Leader),
            Fix::SyncStandby => row
                .can_lose_data_in_failover()
                .then(|| lock.with_option("replication", "sync".into(), vocabulary))?,
        }
    }
}

fn ends_with_transaction(lock: &Variant) -> bool {
    lock.descriptor.name == "sql-for-update" || is_set_to(lock, "scope", "transaction")
}

/// A lock that ends with its session has a bound on its outages, and needs no expiry.
fn with_expiry(row: &JobRow, vocabulary: &Vocabulary) -> Option<Variant> {
    let lock = &row.lock;
    if lock.lease().is_some() || (lock.descriptor.bounds)(&lock.settings).is_some() {
        return None;
    }
    let lease =
        Adjustment::Lease(whole_seconds(work_under(&row.job, lock).saturating_mul(2)).max(LEAST_LEASE));
    let has_switch = lock.options().iter().any(|(spec, _)| spec.name == "expiry");
    let expiring =
        if has_switch { lock.with_option("expiry", true.into(), vocabulary)? } else { lock.clone() };
    expiring.adjusted(lease, vocabulary)
}

/// Keeps the lock for half of its lease.
fn with_least_hold(lock: &Variant, vocabulary: &Vocabulary) -> Option<Variant> {
    let half = Span(lock.lease()?.0 / 2);
    span_of(lock, "min-hold").filter(|least| *least == Span::ZERO)?;
    let options = lock.options().into_iter().filter(|(spec, _)| spec.kind.check(&half.into()).is_ok());
    let mut changed = options.filter_map(|(spec, _)| lock.with_option(spec.name, half.into(), vocabulary));
    changed.find(|it| span_of(it, "min-hold") == Some(half))
}

fn with_loss_notice(lock: &Variant, vocabulary: &Vocabulary) -> Option<Variant> {
    let mut changed = switches(lock).into_iter().filter_map(|it| changed_lock(lock, &it, vocabulary));
    changed.find(|it| it.features().loss_notice && !lock.features().loss_notice && it.lease() == lock.lease())
}
