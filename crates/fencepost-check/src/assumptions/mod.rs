//! Decides whether a violation is inside the lock's claims, or which assumption was exceeded.
//!
//! # The rule
//!
//! **A violation is outside the claims if, in every alternative of the claim, a fault that bears on the violation
//! exceeds its limit.** The answer follows from the events of the run alone. It never depends on which other
//! properties are checked, or on what they have reported.
//!
//! A claim is a list of alternatives, and each alternative is a set of assumptions with limits. A fault bears on a
//! violation if all of these are true:
//!
//! | condition | file |
//! |---|---|
//! | It struck a process, a server or a link of the tenures in the evidence. | the measures below |
//! | Its effect had not ended when the first of their acquires began. | `node`, `operation` |
//! | It can have put a tenure into the state in which the other owner met it. | `relevance` |
//! | It would also have done so under a lock that keeps up its leases. | `let_down` |
//!
//! # Measures
//!
//! | assumption | measure | file |
//! |---|---|---|
//! | bounded pause | the longest stop of the owner's process past its deadline; without a deadline, since the promise | `owner` |
//! | owner obeys its deadline | operations sent past the deadline, and beliefs that outlived it while the owner was running | `owner` |
//! | owner commits before it releases | commits sent after release was called | `owner` |
//! | owner records what was done outside | beliefs that ended before a job done by the provider was recorded | `owner` |
//! | monotonic clock counts suspended time | total time that the owner's machine was suspended since it sent the request that was granted | `owner` |
//! | renewals get through | the longest time during a belief without an answer from the store | `owner` |
//! | work within the lease | the duration of the belief | `owner` |
//! | bounded delay | the longest time from sending to processing of a message under the tenure's attempt; for damage, of an operation that outlasted the belief | `link` |
//! | no loss or duplicate | operations that reached the resource again; a lost message leaves no event to count | `link` |
//! | bounded drift | the largest difference in clock rate between a tenure's nodes and its owner, or the client that took it over | `clock` |
//! | bounded skew | the largest difference between the wall clocks of the tenures' nodes | `clock` |
//! | no wall step | steps of the wall clocks of the tenures' nodes | `clock` |
//! | clocks of clients agree | the range of the errors of all clients' wall clocks, because any of them can take a lock over | `clock` |
//! | session survives | tenures that ended with their session | `node` |
//! | durable nodes | restarts after which a node lacked rows that it had before, for as long as that has an effect | `node` |
//! | synchronous replication | state of the tenures lost in a failover or rolled back, and changes or answers of a replaced primary | `node` |
//! | no eviction, no forced release | state of the tenures that was evicted, or removed by an administrator or a release without an owner check | `node` |
//! | undisturbed expiry | periods with faults since the owner stopped; a clock step or a power cut since its acquire | `node` |
//! | timely answers | the time of an ordinary request on this network; for a renewal, at least the slowest round trip | `outage` |
//! | short time-outs, steady faults, clean failures | the cause that `keeps-serving` found for an outage | `outage` |
//! | data is kept, clients share one lock | an earlier operation that breaks them, in any claim | `operation` |
//! | majority alive | never exceeded: what a majority fails to do leaves no event | this file |
//! | resource checks tokens | always exceeded: a lock lists this assumption only if the gate does not check | this file |
//!
//! Pauses, message delays and suspensions all use up the same safety margin before a deadline. If one set of
//! assumptions gives several of them the same limit, their sum per tenure is compared with that limit. The
//! report blames the assumption that contributed most.

mod clock;
mod let_down;
mod link;
mod node;
mod operation;
mod outage;
mod owner;
mod relevance;
#[cfg(test)]
mod tests;

use crate::LockState;
use fencepost_model::{
    Alternative, Assumption, Bound, Evidence, Exceeded, Instant, MachineId, OwnerId, ProcessId, ProcessRole,
    Quantity, Span, Standing, TenureId,
};
use std::collections::BTreeSet;

/// Precedes the owner's name in [`Exceeded::by`] if its renewal ended at an error, although the store came back.
pub const STOPPED_RENEWAL: &str = "the renewal of ";
/// The value of [`Exceeded::by`] if a client's release removed a tenure, and not an administrator.
pub const UNCHECKED_RELEASE: &str = "a release without an owner check";

/// Whether a violation is inside the lock's claims, and if not, which assumptions were exceeded. Refers to
/// owners and machines by id; `resolve` looks up their names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum AssumptionCheck {
    Inside,
    NotClaimed,
    Outside(Vec<ExceededAssumption>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ExceededAssumption {
    assumption: Assumption,
    measured: Quantity,
    limit: Quantity,
    by: ExcessCause,
}

/// The owner, machine or message that the report blames for exceeding an assumption.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ExcessCause {
    Nobody,
    Resource,
    /// A setting of the lock, by name.
    Setting(&'static str),
    Owner(OwnerId),
    /// This owner's renewal, which ended at its first error.
    StoppedRenewal(OwnerId),
    /// A release that deleted the state of another tenure.
    UncheckedRelease,
    Process(ProcessId),
    Machine(MachineId),
    Machines(MachineId, MachineId),
    /// A message that this owner sent to this server, or to the resource if the server is `None`.
    Message(OwnerId, Option<ProcessId>),
}

#[derive(Clone, Copy, Debug)]
struct Measure {
    amount: Quantity,
    by: ExcessCause,
}

/// The part of a run in which an exceeded assumption can excuse a violation.
struct Scope<'a> {
    state: &'a LockState,
    evidence: &'a Evidence,
    tenures: Vec<TenureId>,
    /// The tenures whose owners were late through the lock's own failure.
    let_down: Vec<TenureId>,
    /// When the last of the owners came in; `None` if the violation is not about exclusion.
    met: Option<Instant>,
    /// The start of the earliest acquire involved in the violation.
    from: Instant,
    /// When the violation happened.
    to: Instant,
}

/// Decides whether a violation at the last event of `state` is inside the lock's claims.
pub(crate) fn check_claims(
    state: &LockState,
    property: &str,
    evidence: &Evidence,
    tenures: &[TenureId],
) -> AssumptionCheck {
    let alternatives = state.rules().claim_at(evidence.site(), property);
    let scope = Scope::of(state, evidence, tenures);
    let by_data_sheet = alternatives.map_or(AssumptionCheck::NotClaimed, |all| scope.check(all));
    operation::excess(&scope, &by_data_sheet)
        .map_or(by_data_sheet, |excess| AssumptionCheck::Outside(vec![excess]))
}

impl AssumptionCheck {
    /// The set of exceeded assumptions, as a bit mask.
    pub(crate) fn broken(&self) -> u32 {
        match self {
            AssumptionCheck::Inside | AssumptionCheck::NotClaimed => 0,
            AssumptionCheck::Outside(excesses) => {
                excesses.iter().fold(0, |set, excess| set | 1 << excess.assumption as u32)
            }
        }
    }

    /// Replaces ids by names, for the report.
    pub(crate) fn resolve(self, state: &LockState) -> Standing {
        match self {
            AssumptionCheck::Inside => Standing::Inside,
            AssumptionCheck::NotClaimed => Standing::NotClaimed,
            AssumptionCheck::Outside(excesses) => {
                Standing::Outside(excesses.iter().map(|excess| excess.resolve(state)).collect())
            }
        }
    }
}

impl ExceededAssumption {
    fn resolve(&self, state: &LockState) -> Exceeded {
        let ExceededAssumption { assumption, measured, limit, by } = *self;
        Exceeded { assumption, measured, limit, by: by.name(state) }
    }
}

impl<'a> Scope<'a> {
    fn of(state: &'a LockState, evidence: &'a Evidence, tenures: &[TenureId]) -> Scope<'a> {
        let mut tenures = tenures.to_vec();
        tenures.sort_unstable();
        tenures.dedup();
        let invoked = tenures.iter().filter_map(|tenure| {
            let tenure = state.tenure(*tenure)?;
            state.attempt(tenure.attempt).map(|attempt| attempt.invoked).or(tenure.promised)
        });
        let from = invoked.min().unwrap_or(Instant::START);
        let mut scope =
            Scope { state, evidence, tenures, let_down: Vec::new(), met: None, from, to: state.now() };
        scope.met = relevance::meeting(&scope);
        scope.let_down = let_down::tenures(&scope);
        scope
    }

    /// The servers that granted any of the tenures involved in the violation.
    fn nodes(&self) -> BTreeSet<ProcessId> {
        let tenures = self.tenures.iter().filter_map(|id| self.state.tenure(*id));
        tenures.flat_map(|tenure| tenure.promises.iter().map(|promise| promise.node)).collect()
    }

    fn check(&self, alternatives: &[Alternative]) -> AssumptionCheck {
        let mut excesses = Vec::new();
        for alternative in alternatives {
            match self.first_excess(alternative) {
                None => return AssumptionCheck::Inside,
                Some(excess) if excesses.contains(&excess) => {}
                Some(excess) => excesses.push(excess),
            }
        }
        AssumptionCheck::Outside(excesses)
    }

    fn first_excess(&self, alternative: &Alternative) -> Option<ExceededAssumption> {
        alternative.iter().find_map(|bound| {
            let (sharers, limit) = (sharers_of_reserve(bound, alternative), bound.limit);
            let (assumption, Measure { amount, by }) = match sharers.len() {
                0 | 1 => (bound.assumption, self.measure(bound.assumption)),
                _ => self.largest_sum(&sharers),
            };
            // Pauses, delays and suspensions may be summed against one limit. Blame only the assumption that
            // contributed most to the sum.
            let is_excess = assumption == bound.assumption
                && exceeds(amount, limit)
                && self.is_relevant(assumption, alternative);
            is_excess.then_some(ExceededAssumption { assumption, measured: amount, limit, by })
        })
    }

    fn measure(&self, assumption: Assumption) -> Measure {
        match assumption {
            Assumption::BoundedPause => self.longest(assumption, owner::pause_past_deadline),
            Assumption::OwnerObeysDeadline => self.total(assumption, owner::deadline_overruns),
            Assumption::MonotonicCountsSuspension => self.longest(assumption, owner::suspended),
            Assumption::RenewalsGetThrough => self.longest(assumption, owner::longest_silence),
            Assumption::WorkWithinLease => self.longest(assumption, owner::hold_time),
            Assumption::BoundedDelay => self.longest(assumption, link::longest_delay),
            Assumption::NoLossOrDuplicate => self.total(assumption, link::duplicates),
            Assumption::BoundedDrift => clock::drift(self),
            Assumption::BoundedSkew => clock::skew(self),
            Assumption::NoWallStep => clock::steps(self),
            Assumption::DurableNodes => node::restarts_with_loss(self),
            Assumption::SynchronousReplication => node::unreplicated(self),
            Assumption::SessionSurvives => {
                node::incidents(self, assumption, |node| node.session_ended.into())
            }
            Assumption::ClientClocksAgree => clock::spread_of_clients(self),
            Assumption::NoEviction => node::incidents(self, assumption, |node| node.evicted),
            Assumption::NoForcedRelease => node::forced_releases(self),
            Assumption::UndisturbedExpiry => node::disturbances(self),
            Assumption::TimelyAnswers => outage::request_time(self),
            Assumption::ShortTimeouts => outage::longest_wait(self),
            Assumption::SteadyFaults => outage::changes(self),
            Assumption::CleanFailures => outage::half_failures(self),
            // The last two apply to every claim, whether or not it lists them.
            Assumption::MajorityAlive | Assumption::DataIsKept | Assumption::OneLock => {
                Measure { amount: Quantity::Times(0), by: ExcessCause::Nobody }
            }
            Assumption::ResourceChecksTokens => {
                Measure { amount: Quantity::Times(1), by: ExcessCause::Resource }
            }
            Assumption::OwnerCommitsBeforeRelease => self.total(assumption, owner::committed_late),
            Assumption::OwnerRecords => self.total(assumption, owner::left_unrecorded),
        }
    }

    /// The tenures in which an excess of this assumption can have been part of the violation.
    fn suspects(&self, assumption: Assumption) -> impl Iterator<Item = TenureId> {
        self.tenures.iter().copied().filter(move |tenure| self.is_relevant_for(assumption, *tenure))
    }

    /// The longest time that `of` measures for any suspect.
    fn longest(&self, assumption: Assumption, of: TenureMeasure) -> Measure {
        let measured = self.suspects(assumption).filter_map(|tenure| of(self, tenure));
        let (span, by) = measured.max_by_key(|(span, _)| *span).unwrap_or((Span::ZERO, ExcessCause::Nobody));
        Measure { amount: Quantity::Span(span), by }
    }

    /// Sums `of` over the suspects. Reports the cause of the first non-zero count.
    fn total(
        &self,
        assumption: Assumption,
        of: impl Fn(&Scope<'_>, TenureId) -> Option<(u64, ExcessCause)>,
    ) -> Measure {
        let measured = self.suspects(assumption).filter_map(|tenure| of(self, tenure));
        let none = (0, ExcessCause::Nobody);
        let (times, by) = measured.filter(|(times, _)| *times > 0).fold(none, |(sum, first), (times, by)| {
            (sum + times, if first == ExcessCause::Nobody { by } else { first })
        });
        Measure { amount: Quantity::Times(times), by }
    }

    /// Adds up, for each tenure, the times measured for assumptions that share one safety margin. Returns the
    /// largest sum, and the assumption that contributed most to it.
    fn largest_sum(&self, sharers: &[Assumption]) -> (Assumption, Measure) {
        let mut worst = (sharers[0], Measure { amount: Quantity::Span(Span::ZERO), by: ExcessCause::Nobody });
        for tenure in &self.tenures {
            let (mut sum, mut largest) = (Span::ZERO, (Span::ZERO, sharers[0], ExcessCause::Nobody));
            for sharer in sharers.iter().filter(|sharer| self.is_relevant_for(**sharer, *tenure)) {
                let (span, by) =
                    reserve_measure(*sharer)(self, *tenure).unwrap_or((Span::ZERO, ExcessCause::Nobody));
                sum += span;
                if span > largest.0 {
                    largest = (span, *sharer, by);
                }
            }
            if Quantity::Span(sum) > worst.1.amount {
                worst = (largest.1, Measure { amount: Quantity::Span(sum), by: largest.2 });
            }
        }
        worst
    }
}

type TenureMeasure = fn(&Scope<'_>, TenureId) -> Option<(Span, ExcessCause)>;

/// The assumptions that share the safety margin before a deadline, each with the function that measures it.
const RESERVE_MEASURES: [(Assumption, TenureMeasure); 3] = [
    (Assumption::BoundedPause, owner::pause_past_deadline),
    (Assumption::BoundedDelay, link::longest_delay),
    (Assumption::MonotonicCountsSuspension, owner::suspended_before_deadline),
];

fn reserve_measure(of: Assumption) -> TenureMeasure {
    let known = RESERVE_MEASURES.iter().find(|(assumption, _)| *assumption == of);
    known.map_or(owner::pause_past_deadline, |(_, measure)| *measure)
}

/// The assumptions in `alternative` whose measured times are summed against the limit of `bound`, including
/// its own assumption. Empty unless `bound` limits pauses, delays or suspensions.
fn sharers_of_reserve(bound: &Bound, alternative: &Alternative) -> Vec<Assumption> {
    let uses_reserve = |assumption| RESERVE_MEASURES.iter().any(|(on, _)| *on == assumption);
    if !uses_reserve(bound.assumption) {
        return Vec::new();
    }
    let shares = |other: &&Bound| uses_reserve(other.assumption) && other.limit == bound.limit;
    alternative.iter().filter(shares).map(|other| other.assumption).collect()
}

/// Whether `measured` is above `limit`. Panics if their units differ, which is a bug in the lock's
/// descriptor.
fn exceeds(measured: Quantity, limit: Quantity) -> bool {
    match (measured, limit) {
        (Quantity::Span(measured), Quantity::Span(limit)) => measured > limit,
        (Quantity::Ppm(measured), Quantity::Ppm(limit)) => measured > limit,
        (Quantity::Times(measured), Quantity::Times(limit)) => measured > limit,
        _ => panic!("a measure of {measured:?} cannot be compared with a limit of {limit:?}"),
    }
}

impl ExcessCause {
    fn name(self, state: &LockState) -> String {
        let roster = state.roster();
        let resource = || {
            let entry = roster.processes.iter().find(|entry| entry.role == ProcessRole::Resource);
            entry.map_or("the resource", |entry| &entry.name)
        };
        match self {
            ExcessCause::Nobody => "nobody".to_owned(),
            ExcessCause::Setting(name) => format!("`{name}`"),
            ExcessCause::Resource => resource().to_owned(),
            ExcessCause::Owner(owner) => roster.owner_label(owner).to_owned(),
            ExcessCause::StoppedRenewal(owner) => format!("{STOPPED_RENEWAL}{}", roster.owner_label(owner)),
            ExcessCause::UncheckedRelease => UNCHECKED_RELEASE.to_owned(),
            ExcessCause::Process(process) => roster.process(process).to_owned(),
            ExcessCause::Machine(machine) => roster.machine(machine).to_owned(),
            ExcessCause::Machines(first, second) => {
                format!("{} and {}", roster.machine(first), roster.machine(second))
            }
            ExcessCause::Message(owner, node) => {
                let target = node.map_or_else(resource, |node| roster.process(node));
                format!("{} to {target}", roster.owner_label(owner))
            }
        }
    }
}
