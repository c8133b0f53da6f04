//! Verdicts and their evidence, as data. Reports turn them into sentences.

use crate::{
    Call, CallerFlaw, Finding, Instant, LockId, NodeId, OpTag, Outcome, OwnerId, ProcessId, ProgramFailure,
    ProtocolFlaw, ServerReports, Site, Span, Standing, TenureId, Token,
};
use serde::Serialize;

/// The result of checking one property in one run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    Holds,
    /// The property was violated. Violations are grouped by whether the lock is to blame ([`Standing`]).
    /// Holds the first violation of each group, worst group first.
    Violated(Vec<Violation>),
    /// The run shows neither that the property holds nor that it is violated.
    Unclear(UnclearReason),
    /// The lock does not offer the feature that the property is about.
    NotOffered,
}

/// The reason why a run could not decide a property.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum UnclearReason {
    /// The run hit its step or byte limit before the end of its final fault-free period.
    TailCutShort,
    NobodyAsked,
    /// The checker panicked, with this message.
    CheckerPanicked(String),
    /// A real system did not start, or one of its programs failed and so ended the run.
    ProgramFailed(Box<ProgramFailure>),
    /// A real system cannot be given this part of the plan, such as "the fault `evict`".
    NotPossible(String),
    /// The code under test used something that the run does not control. The text names it and the cure.
    NotSimulated(String),
    /// A real system needs this program, which this command installs.
    NotInstalled {
        program: String,
        command: String,
    },
    /// No client of a real system asked for a lock that another held, so the run did not test exclusion.
    NoContention,
    /// No lock of a real system passed from one client to another.
    NoHandOver,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Violation {
    pub at: Instant,
    /// The number of the event that showed the violation.
    pub event: u64,
    pub evidence: Evidence,
    /// Whether the violation contradicts the lock's claims, or is excused by broken assumptions.
    pub standing: Standing,
}

impl Violation {
    /// Whether the lock's code aborted the run (by a hang or a process exit), so that no other verdict
    /// exists.
    pub const fn ends_the_run(&self) -> bool {
        matches!(&self.evidence, Evidence::Misbehaviour { finding, .. } if finding.ends_the_run())
    }
}

/// The facts that prove a violation, such as the owners and times involved. Reports build sentences from
/// them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum Evidence {
    /// Two owners were granted the lock, or thought they held it, at the same time.
    Overlap {
        lock: LockId,
        /// The tenure that began earlier.
        first: TenureId,
        first_owner: OwnerId,
        /// The tenure that began while the first one still lasted.
        second: TenureId,
        second_owner: OwnerId,
        from: Instant,
        /// When the overlap ended; `None` if it lasted to the end of the run.
        until: Option<Instant>,
    },
    /// A write of an older tenure was accepted after an operation of a newer one.
    Inversion {
        #[serde(skip_serializing_if = "Site::is_resource")]
        site: Site,
        lock: LockId,
        /// The write that came too late.
        late: OpTag,
        /// The tenure that sent the stale write.
        older: TenureId,
        /// The newer holder's operation, which was accepted before the stale write.
        early: OpTag,
        /// The newer tenure, whose operation was accepted before the stale write.
        newer: TenureId,
        early_at: Instant,
    },
    /// A new tenure's token is not larger than all earlier ones, or one tenure has two tokens.
    Token {
        lock: LockId,
        tenure: TenureId,
        owner: OwnerId,
        token: Token,
        /// The earlier tenure whose token the new one failed to exceed. Equal to `tenure` if the violation is
        /// that one tenure got two different tokens.
        before: TenureId,
        before_token: Token,
    },
    /// Two successful writes were based on the same version, or the provider did one job twice.
    LostUpdate {
        #[serde(skip_serializing_if = "Site::is_resource")]
        site: Site,
        lock: LockId,
        /// The version on which both writes were based.
        parent: u64,
        first: OpTag,
        first_tenure: TenureId,
        /// The second write, which overwrites the first one's update.
        second: OpTag,
        second_tenure: TenureId,
    },
    /// More owners were granted a permit, or thought they held one, than the semaphore has permits.
    OverCapacity { lock: LockId, permits: usize, tenures: Vec<TenureId>, owners: Vec<OwnerId> },
    /// Another owner changed the data between two reads of a tenure.
    ChangedRead {
        lock: LockId,
        /// The tenures of the reader and of the writer.
        tenures: [TenureId; 2],
        reader: OwnerId,
        writer: OwnerId,
    },
    /// Only one of a transfer's two updates took effect. The fields describe that update.
    HalfDone { tenure: TenureId, owner: OwnerId, at: Instant },
    /// Nobody ran a scheduled job.
    MissedJob { job: u64, due: Instant },
    Misbehaviour {
        /// The owner whose code misbehaved; `None` if it was a server's code.
        owner: Option<OwnerId>,
        finding: Finding,
    },
    /// A lock was released or extended by someone other than its holder.
    Foreign {
        lock: LockId,
        /// The tenure that was ended or extended.
        tenure: TenureId,
        owner: OwnerId,
        /// The operation that ended or extended somebody else's lock.
        by: OpTag,
        /// `true` if the tenure was ended, `false` if it was extended.
        ended: bool,
    },
    /// A reply, such as "held by somebody else", was not true at any moment during the call.
    FalseReply {
        lock: LockId,
        tag: OpTag,
        call: Call,
        outcome: Outcome,
        /// When the call that got the false reply began. It returned at the time of the violation.
        since: Instant,
    },
    /// Owners waited for each other in a cycle.
    #[serde(rename = "circle")]
    Cycle {
        /// The deadlocked owners. Each waits for the next, and the last for the first.
        owners: Vec<OwnerId>,
        /// When the deadlock began.
        since: Instant,
        /// The time that a deadlock may last before it counts as a violation.
        bound: Span,
    },
    /// The lock stayed taken for too long after a live owner had given it up.
    Orphan {
        lock: LockId,
        tenure: TenureId,
        owner: OwnerId,
        /// When the time limit for freeing the abandoned lock started.
        since: Instant,
        /// The time limit for freeing the abandoned lock.
        bound: Span,
    },
    /// An owner was granted the lock although another one had waited longer.
    Overtaken {
        lock: LockId,
        tenure: TenureId,
        owner: OwnerId,
        /// The acquire that had waited longest.
        overtaken: OpTag,
    },
    /// The service and the owner disagree on how often the owner has entered the lock. The service
    /// ended the tenure too early, kept it too long, or reported a wrong number.
    Unbalanced {
        tenure: TenureId,
        owner: OwnerId,
        /// The owner's own count of holds that it has not given back.
        holds: u32,
    },
    /// Two servers contradict each other, for example by both leading in the same term.
    Disagreement {
        first: NodeId,
        second: NodeId,
        /// The middle of the sentence that reports the contradiction, such as "both lead in term".
        how: &'static str,
        /// The term or log index that the two servers disagree about.
        at: u64,
    },
    /// A lock was free and asked for, but nobody was granted it.
    NoHandOver {
        lock: LockId,
        /// Since when the lock has been free while an owner was asking for it.
        since: Instant,
        /// The longest time that a grant may take.
        bound: Span,
    },
    /// Nobody held a lock and nobody who asked got it, although no fault was in force.
    Blocked {
        lock: LockId,
        /// The owner for which the service kept the lock; `None` if it was free.
        kept_for: Option<OwnerId>,
        since: Instant,
        /// The longest that an unused lock may be unavailable.
        bound: Span,
    },
    /// A lease ended too early or too late.
    Lease {
        lock: LockId,
        tenure: TenureId,
        owner: OwnerId,
        flaw: LeaseFlaw,
        /// When the owner got the lease. If the lease outlived hung work, when that work stopped.
        since: Instant,
    },
    /// The lock stayed taken for too long after its holder had died.
    DeadHolder {
        lock: LockId,
        tenure: TenureId,
        owner: OwnerId,
        /// When the time limit for freeing the dead holder's lock started.
        since: Instant,
        /// The time limit for freeing the dead holder's lock.
        bound: Span,
    },
    /// Nobody got a lock, although a healthy client asked, and reached the servers that the lock needs.
    Outage {
        lock: LockId,
        /// The owner that asked last.
        owner: OwnerId,
        since: Instant,
        lasted: Span,
        /// The limit that the outage exceeded.
        bound: Span,
        cause: OutageCause,
    },
    /// A server broke a rule of consensus.
    Protocol { node: NodeId, flaw: ProtocolFlaw },
    /// A service's own invariant failed with this text, after a report of this server.
    Invariant { node: NodeId, failure: String },
    /// A real client failed its caller.
    Caller {
        flaw: CallerFlaw,
        lock: LockId,
        owner: OwnerId,
        call: Call,
        /// The start of the call, of the holding, or of the time in which nobody used the lock.
        since: Instant,
        /// The time that was asked for or allowed.
        bound: Span,
    },
}

/// The explanation that a run offers for an outage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum OutageCause {
    Unexplained,
    /// Servers voted, but clients waited this long for the silent ones, which used up the lease or their patience.
    WaitedForSilentServers(Span),
    /// The lock's own time limit, which follows from its time-outs, is this long and was kept.
    WithinOwnLimit(Span),
    /// Faults began or ended again and again before the lock's own time limit had passed.
    ChangingFaults,
    /// This leader or client could not do its part, but the servers still heard from it.
    HalfFailed(ProcessId),
}

/// The way in which a lease ended too early or too late.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum LeaseFlaw {
    /// The lease had already expired when the owner got it.
    Expired,
    /// The lease expired too soon after the owner got it.
    Short,
    /// The lease expired although there was time to renew it.
    NotRenewed,
    /// The lease stayed alive for too long after the owner's work had hung.
    OutlivedWork,
    /// The lease ended before its owner released it, for whatever reason.
    EndedEarly,
}

impl Evidence {
    /// The stable name of a real program's failure, such as `error-in-release`; `None` for other evidence.
    #[doc(hidden)]
    pub fn name_in_real_system(&self) -> Option<String> {
        use CallerFlaw::{Error, FalseRefusal, SlowCall};
        match self {
            Evidence::Caller { flaw: flaw @ (Error | FalseRefusal | SlowCall), call, .. } => {
                Some(format!("{}-in-{call:?}", flaw.word()).to_lowercase())
            }
            Evidence::Caller { flaw, .. } => Some(flaw.word().to_owned()),
            Evidence::Misbehaviour { finding: Finding::ProgramFailed(failure), .. } => {
                Some(failure.name.clone())
            }
            _ => None,
        }
    }

    /// Whether the violation happened at the resource or at the external provider. Violations that have no
    /// such place count as at the resource.
    pub const fn site(&self) -> Site {
        match self {
            Evidence::Inversion { site, .. } | Evidence::LostUpdate { site, .. } => *site,
            _ => Site::Resource,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PropertyReport {
    pub property: &'static str,
    pub verdict: Verdict,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum EndOfRun {
    /// The run reached the end of its final fault-free period, or had nothing left to do in it.
    Complete,
    OutOfBudget,
}

/// The verdicts on a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Judgement {
    /// The verdict on each property. Built-in properties come first, in the order of
    /// [`property_name::PROPERTIES`](crate::property_name::PROPERTIES).
    pub properties: Vec<PropertyReport>,
    /// The notable conditions that occurred, such as `contention` or `fired:pause`. Scenarios can require
    /// them with `sometimes`.
    pub seen: Vec<String>,
    /// The longest time in which a healthy client asked for a lock, and no healthy client had it.
    pub longest_outage: Span,
    pub work: crate::WorkFigures,
    /// The number of servers whose promises make a grant.
    #[serde(skip)]
    pub quorum: usize,
    #[serde(skip)]
    pub reported: ServerReports,
}

impl Judgement {
    /// The verdict on a property; `None` if it was not judged.
    pub fn of(&self, property: &str) -> Option<&Verdict> {
        self.properties.iter().find(|report| report.property == property).map(|report| &report.verdict)
    }
}

impl Verdict {
    pub const fn is_violated(&self) -> bool {
        matches!(self, Verdict::Violated(_))
    }

    /// The violations; empty for every other verdict.
    pub fn violations(&self) -> &[Violation] {
        match self {
            Verdict::Violated(violations) => violations,
            _ => &[],
        }
    }
}
