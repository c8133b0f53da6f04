//! Decides whether an exceeded assumption can have been part of a violation. If not, it excuses nothing.
//!
//! Exclusion fails when one tenure is still in use at the moment at which another owner comes in. The state of
//! that tenure at that moment says what went wrong, and each [`Phase`] has its own possible causes:
//!
//! | at that moment | what went wrong | can be explained by |
//! |---|---|---|
//! | its grant was in force | the service let a second owner in | lost data; clocks that ended the lease early |
//! | its grant was over, its deadline was not | the deadline was too late | clock errors or suspension, if large enough |
//! | both were over | the owner or its message was late | pause, delay, long work, ignored deadline, clocks |
//!
//! Nothing explains an owner that was never granted the lock, unless votes for it had run out or were lost.

use super::{Scope, clock, owner};
use crate::Tenure;
use fencepost_model::property_name::{EXCLUSIVE_GRANT, OWNERSHIP, USABLE_LEASE};
use fencepost_model::{
    Alternative, Assumption, Call, EndReason, Evidence, Finding, Instant, LeaseFlaw, Outcome, Quantity, Span,
    TenureId,
};
use std::collections::BTreeSet;

/// The state of a tenure at the moment at which the other owner came in.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// No promise of the tenure had ended.
    Promised,
    /// The grant was over, but the owner's deadline had not passed.
    DeadlineAhead,
    /// The grant was over, and the owner had stopped, was past its deadline, or had none.
    Over,
    /// The grant had ended and begun again, so any phase is possible.
    Unknown,
}

/// The moment at which the last of the owners came in; `None` if the violation is not about exclusion.
pub(super) fn meeting(scope: &Scope<'_>) -> Option<Instant> {
    match scope.evidence {
        Evidence::Overlap { .. } | Evidence::OverCapacity { .. } => Some(scope.to),
        Evidence::Inversion { .. } | Evidence::LostUpdate { .. } | Evidence::ChangedRead { .. } => {
            scope.involved().filter_map(|(_, tenure)| tenure.belief.since).max()
        }
        _ => None,
    }
}

impl Scope<'_> {
    /// Whether an excess of this tenure's owner or messages can have been part of the violation.
    pub(super) fn is_relevant_for(&self, assumption: Assumption, id: TenureId) -> bool {
        use Assumption::*;
        let (Some(met), Some(tenure)) = (self.met, self.state.tenure(id)) else {
            return !assumption.is_about_timing() || !self.is_baseless_grant();
        };
        let is_late = self.is_late(id, tenure, met);
        let explains_grants = || self.claim_names(EXCLUSIVE_GRANT, assumption) && self.all_were_granted();
        match assumption {
            BoundedPause => {
                let had_begun = self.state.longest_pause_past_deadline_until(id, met + Span(1)) > Span::ZERO;
                (is_late && had_begun) || explains_grants()
            }
            // A deadline that clocks have made late is no help to an owner whose renewals fail.
            RenewalsGetThrough
                if !self.let_down.contains(&id)
                    && self.clocks_explain_deadline(id, tenure, met, Span::ZERO) =>
            {
                true
            }
            BoundedDelay | OwnerObeysDeadline | RenewalsGetThrough | WorkWithinLease => {
                is_late || explains_grants()
            }
            OwnerCommitsBeforeRelease => is_late,
            MonotonicCountsSuspension => {
                is_late || self.clocks_explain_deadline(id, tenure, met, Span::ZERO) || explains_grants()
            }
            SessionSurvives => was_in_use(tenure, met) || self.tokens_are_out_of_order(),
            // A release without an owner check can also remove a vote before the others have made it a grant.
            NoForcedRelease if self.claim_names(OWNERSHIP, assumption) => true,
            NoEviction | NoForcedRelease | SynchronousReplication => {
                self.all_were_granted() || self.tokens_are_out_of_order()
            }
            _ => true,
        }
    }

    /// Whether an excess of the servers or the clocks can have been part of the violation.
    pub(super) fn is_relevant(&self, assumption: Assumption, alternative: &Alternative) -> bool {
        use Assumption::*;
        let Some(met) = self.met else {
            return match assumption {
                _ if self.is_blocked_for_ever() => false,
                NoWallStep => self.explains_overstay(self.largest_set_back()),
                ClientClocksAgree => self.explains_late_takeover(self.wall_error(assumption)),
                TimelyAnswers => match self.evidence {
                    Evidence::Misbehaviour { finding, .. } => matches!(finding, Finding::NeverReturned(_)),
                    Evidence::Lease { flaw: LeaseFlaw::Expired, .. } => !self.state.rules().features.deadline,
                    Evidence::Lease { flaw: LeaseFlaw::NotRenewed, .. } => {
                        self.state.rules().needs.renewals_can_time_out(alternative)
                    }
                    _ => true,
                },
                _ => !assumption.is_about_timing() || !self.is_baseless_grant(),
            };
        };
        let was_cut_short = || self.was_cut_short(met);
        match assumption {
            NoWallStep | BoundedSkew | ClientClocksAgree => {
                // A wrong wall clock can also shorten the promise itself, if the store is given the lease's end.
                let error = self.wall_error(assumption);
                let explains = |(id, tenure)| {
                    self.is_late(id, tenure, met) || self.clocks_explain_deadline(id, tenure, met, error)
                };
                was_cut_short() || self.involved().any(explains)
            }
            BoundedDrift => {
                // Wall clocks keep the error that drift has built up, so its size has no bound.
                let compares_wall_clocks =
                    alternative.iter().any(|it| matches!(it.assumption, BoundedSkew | ClientClocksAgree));
                let explains = |(id, tenure)| {
                    self.is_late(id, tenure, met)
                        || self.clocks_explain_deadline(id, tenure, met, Span::ZERO)
                        || self.drift_explains_takeover(tenure, met)
                };
                self.involved().any(explains) || (compares_wall_clocks && was_cut_short())
            }
            DurableNodes => {
                self.servers_order_owners()
                    || was_cut_short()
                    || self.involved().any(|(_, tenure)| self.counted_a_lost_vote(tenure))
                    || self.tokens_are_out_of_order()
            }
            _ => true,
        }
    }

    fn involved(&self) -> impl Iterator<Item = (TenureId, &Tenure)> {
        self.tenures.iter().filter_map(|id| Some((*id, self.state.tenure(*id)?)))
    }

    fn phase(&self, tenure: &Tenure, met: Instant) -> Phase {
        let belief = &tenure.belief;
        let has_stopped = [belief.ended, belief.first_overdue].iter().flatten().any(|at| *at <= met);
        if tenure.was_revived {
            Phase::Unknown
        } else if tenure.promised.is_none() && self.state.has_store(tenure.lock) {
            if has_stopped { Phase::Over } else { Phase::Promised }
        } else if tenure.promised.is_some() && tenure.lapsed.is_none_or(|at| at > met) {
            Phase::Promised
        } else if has_stopped || !belief.has_deadline || self.arrives_expired(tenure) {
            Phase::Over
        } else {
            Phase::DeadlineAhead
        }
    }

    /// Whether the owner is just being given a lease that has ended, by a lock that leaves that check to the owner.
    pub(super) fn arrives_expired(&self, tenure: &Tenure) -> bool {
        self.passes_on_late_grants() && tenure.belief.since == Some(self.to) && tenure.lapsed.is_some()
    }

    fn passes_on_late_grants(&self) -> bool {
        let rules = self.state.rules();
        rules.features.service_level.is_some() && rules.claim(USABLE_LEASE).is_none()
    }

    /// Whether such a lock has counted votes that came so far apart that they never formed a grant.
    fn has_stale_votes(&self, tenure: &Tenure) -> bool {
        !tenure.was_granted && tenure.has_run_out && self.passes_on_late_grants()
    }

    /// Whether the tenure was used after its rightful end. An owner that the lock let down is not to blame.
    fn is_late(&self, id: TenureId, tenure: &Tenure, met: Instant) -> bool {
        // Without a grant, a tenure counts as newer only because its owner heard of it later.
        let is_victim = matches!(self.evidence, Evidence::Inversion { newer, .. } if *newer == id)
            && !self.has_stale_votes(tenure);
        matches!(self.phase(tenure, met), Phase::Over | Phase::Unknown)
            && was_in_use(tenure, met)
            && !is_victim
            && !self.let_down.contains(&id)
    }

    /// Whether drift, suspension and `wall_error` add up to the time by which the deadline outlasted the grant.
    fn clocks_explain_deadline(&self, id: TenureId, tenure: &Tenure, met: Instant, wall_error: Span) -> bool {
        if self.phase(tenure, met) != Phase::DeadlineAhead {
            return false;
        }
        let (Some(from), Some(lapsed)) = (owner::lease_start(self, tenure), tenure.lapsed) else {
            return true;
        };
        let suspended = owner::suspended(self, id).map_or(Span::ZERO, |(span, _)| span);
        met.since(lapsed) <= wall_error + suspended + self.state.health().largest_drift_over(met.since(from))
    }

    /// The size of the wall clocks' error, as this assumption sees it.
    fn wall_error(&self, assumption: Assumption) -> Span {
        if let Quantity::Span(apart) = self.measure(assumption).amount {
            return apart;
        }
        let machines =
            self.nodes().into_iter().filter_map(|node| self.state.machine(self.state.machine_of(node)?));
        machines.fold(Span::ZERO, |sum, machine| sum + machine.jumped(self.from, self.to))
    }

    /// Whether drift can account for the part of the lease that was left when the other owner came in.
    fn drift_explains_takeover(&self, tenure: &Tenure, met: Instant) -> bool {
        if !self.all_were_granted() || !matches!(self.phase(tenure, met), Phase::Promised | Phase::Unknown) {
            return false;
        }
        let ends = tenure.promises.iter().filter_map(|promise| promise.details.promised_until);
        let Some((from, end)) = tenure.promised.zip(ends.min()) else {
            return self.claim_names(EXCLUSIVE_GRANT, Assumption::BoundedDrift);
        };
        end.since(met) <= self.state.health().largest_drift_over(end.since(from))
    }

    /// Whether a server lost a tenure or let it expire before the promised time, and the other owner was then
    /// granted the lock.
    fn was_cut_short(&self, met: Instant) -> bool {
        let reasons = [EndReason::Expired, EndReason::LostInRestart, EndReason::LostInFailover];
        let is_cut_short = |(_, tenure): (_, &Tenure)| {
            reasons.iter().any(|reason| tenure.was_dropped_early(*reason))
                && self.phase(tenure, met) != Phase::DeadlineAhead
        };
        self.all_were_granted() && self.involved().any(is_cut_short)
    }

    /// Whether the tenure lacks a quorum only because restarts lost some of the votes for its acquire.
    fn counted_a_lost_vote(&self, tenure: &Tenure) -> bool {
        let tries = self.state.tenures_of(tenure.attempt).filter_map(|id| self.state.tenure(id));
        let lost = tries.filter(|it| it.was_dropped_early(EndReason::LostInRestart));
        let votes = lost.chain([tenure]).flat_map(|it| it.promises.iter().map(|promise| promise.node));
        !tenure.was_granted && BTreeSet::from_iter(votes).len() >= self.state.rules().quorum.max(1)
    }

    fn all_were_granted(&self) -> bool {
        self.involved().all(|(_, tenure)| tenure.was_granted)
    }

    /// Whether a newer tenure lacks a larger token, as after the loss of the counter. No gate orders such tenures.
    fn tokens_are_out_of_order(&self) -> bool {
        let tokens = || self.involved().filter_map(|(_, tenure)| tenure.rank.zip(tenure.token));
        let is_about_data =
            !matches!(self.evidence, Evidence::Overlap { .. } | Evidence::OverCapacity { .. });
        is_about_data && tokens().any(|older| tokens().any(|newer| newer.0 > older.0 && newer.1 <= older.1))
    }

    /// Whether only the servers' memory keeps owners from replacing each other's entries, as with ballots. A loss of
    /// data can then cause anything.
    pub(super) fn servers_order_owners(&self) -> bool {
        self.claim_names(OWNERSHIP, Assumption::DurableNodes)
    }

    pub(super) fn claim_names(&self, property: &str, assumption: Assumption) -> bool {
        let alternatives = self.state.rules().claim(property).unwrap_or_default();
        alternatives.iter().flatten().any(|bound| bound.assumption == assumption)
    }

    /// Whether the violation is a false "granted" although no vote for that acquire had run out.
    fn is_baseless_grant(&self) -> bool {
        let Evidence::FalseReply { tag, call: Call::Acquire, outcome: Outcome::Granted { .. }, .. } =
            self.evidence
        else {
            return false;
        };
        !self.state.tenures_of(*tag).filter_map(|id| self.state.tenure(id)).any(|tenure| tenure.has_run_out)
    }

    /// Whether a lock with a lease keeps a dead owner's tenure that has none, and that only a release may end.
    /// It would stay under any assumptions.
    fn is_blocked_for_ever(&self) -> bool {
        let (state, rules) = (self.state, self.state.rules());
        let blockers = match self.evidence {
            Evidence::DeadHolder { .. } | Evidence::Orphan { .. } => &self.tenures[..],
            Evidence::Blocked { lock, .. } | Evidence::Outage { lock, .. } => state.on_enough_nodes(*lock),
            _ => return false,
        };
        let never_ends = |tenure: &Tenure| {
            let endless = tenure
                .promises
                .iter()
                .filter(|it| it.is_valid && it.kept && it.details.promised_until.is_none());
            endless.count() >= rules.quorum.max(1) && state.death_of(tenure.attempt).is_some()
        };
        rules.features.service_level.is_some_and(|level| level.has_lease())
            && rules.rightful_ends == [EndReason::Released]
            && !rules.has_unseen_grants()
            && blockers.iter().filter_map(|id| state.tenure(*id)).any(never_ends)
    }

    /// For a lock that stayed taken or closed too long: whether this error of wall clocks accounts for the excess.
    fn explains_overstay(&self, error: Span) -> bool {
        let (Evidence::DeadHolder { since, bound, .. }
        | Evidence::Orphan { since, bound, .. }
        | Evidence::NoHandOver { since, bound, .. }) = self.evidence
        else {
            return !self.is_baseless_grant();
        };
        let stayed = self.to.since(*since);
        error > Span::ZERO && stayed <= *bound + error + self.state.health().largest_drift_over(stayed)
    }

    /// The same for the clocks of clients. One of them has to notice the expiry, which takes longer than the bare lease.
    fn explains_late_takeover(&self, error: Span) -> bool {
        let rules = self.state.rules();
        let (waited, allowed) = match *self.evidence {
            Evidence::Blocked { lock, .. } => {
                // This wait may not be over yet. So ask whether clients can have misjudged what is in their way.
                let of_lock = self.state.tenures().map(|(_, it)| it).filter(|it| it.lock == lock);
                let stored = of_lock.filter(|it| it.presence.is_there() || it.vanished == Some(self.to));
                let mut ended =
                    stored.filter(|it| it.promises.nodes_promising() == 0).filter_map(|it| it.lapsed);
                return ended.any(|at| self.to.since(at) <= error + rules.bounds_in_force().hand_over);
            }
            Evidence::Outage { lasted, bound, .. } => (lasted, bound),
            Evidence::DeadHolder { since, bound, .. } | Evidence::Orphan { since, bound, .. }
                if bound == rules.needs.lease =>
            {
                (self.to.since(since), rules.bounds_in_force().dead_holder + rules.call_time)
            }
            _ => return self.explains_overstay(error),
        };
        waited <= allowed + error + self.state.health().largest_drift_over(waited)
    }

    /// The most by which a server's clock was set back.
    fn largest_set_back(&self) -> Span {
        let machines = clock::all_node_machines(self).into_iter().filter_map(|id| self.state.machine(id));
        machines.map(|it| it.set_back(self.from, self.to)).max().unwrap_or(Span::ZERO)
    }
}

/// Whether the owner still thought that it held the lock, or an operation of it was still to arrive.
fn was_in_use(tenure: &Tenure, met: Instant) -> bool {
    tenure.belief.ended.is_none_or(|at| at > met) || tenure.last_operation >= Some(met)
}

#[cfg(test)]
mod tests;
