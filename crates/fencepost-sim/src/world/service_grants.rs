//! The grants of a service: those that its servers report, and the tokens that its clients get.

use super::WorldState;
use crate::TenureChange;
use fencepost_check::Rules;
use fencepost_model::{
    BeliefEnd, EndReason, Instant, LockId, Mode, OpTag, Plan, ProcessId, Slot, Span, TenureId, Token,
};
use std::collections::{BTreeMap, BTreeSet};

/// The setting of a service that holds the length of its leases.
pub(crate) const TTL: &str = "ttl";

/// The state of a run that only a service has.
pub(crate) struct ServiceState {
    ttl: Span,
    has_tokens: bool,
    /// Whether each server has a vote. If not, all of them speak of the same grant.
    counts_votes: bool,
    /// The last report for each lock and voter.
    holders: BTreeMap<(LockId, Option<ProcessId>), Holder>,
    /// The tenures that owners have got, and have not given up. Those of dead owners stay.
    relied_on: BTreeSet<TenureId>,
}

#[derive(Clone, Copy)]
struct Holder {
    /// The number that the server gave, made positive.
    entry: u64,
    node: ProcessId,
    acquire: OpTag,
    /// The end of the lease. It only decides how the end of the grant is worded.
    until: Instant,
}

impl ServiceState {
    pub fn of(rules: &Rules, plan: &Plan) -> Option<Box<ServiceState>> {
        let state = || ServiceState {
            ttl: plan.variant.settings.span(TTL),
            has_tokens: rules.features.tokens,
            counts_votes: rules.quorum > 1,
            holders: BTreeMap::new(),
            relied_on: BTreeSet::new(),
        };
        rules.is_service.then(|| Box::new(state()))
    }

    pub fn belief_ended(&mut self, tenure: TenureId, why: BeliefEnd) {
        if why != BeliefEnd::Died {
            self.relied_on.remove(&tenure);
        }
    }
}

impl WorldState {
    pub fn change_holder(
        &mut self,
        node: ProcessId,
        name: &str,
        entry: Option<u64>,
        caller: Option<OpTag>,
    ) -> Result<(), &'static str> {
        let service = self.service.as_mut().ok_or("only a `Service` can call `report_holder`")?;
        let lock = self.roster.locks.iter().position(|lock| *lock.name == *name);
        let lock = LockId(lock.ok_or("`report_holder` needs the name that `acquire` was given")? as u16);
        // Its report may be about an earlier tenure. A client that relies on it breaks `exclusive-belief`.
        if !service.counts_votes && self.reports.is_deposed(node) {
            return Ok(());
        }
        let (place, promised) = ((lock, service.counts_votes.then_some(node)), Some(service.ttl));
        let until = self.now + service.ttl;
        if let Some(kept) = service.holders.get_mut(&place).filter(|old| Some(old.entry) == entry) {
            kept.until = until;
            let (extended, entry) =
                (TenureChange::Extended { node: kept.node, created_by: kept.acquire, promised }, kept.entry);
            self.report_change(extended, entry);
            return Ok(());
        }
        let new =
            entry.map(|entry| caller.map(|tag| Holder { entry, node, acquire: tag.of_attempt(), until }));
        let new = new.map(|new| new.ok_or(UNKNOWN_CALLER)).transpose()?;
        let old = match new {
            Some(new) => service.holders.insert(place, new),
            None => service.holders.remove(&place),
        };
        if let Some(old) = old {
            let reason = self.end_of(old, new.is_some());
            let gone = TenureChange::Gone { node: old.node, created_by: old.acquire, reason };
            self.report_change(gone, old.entry);
        }
        if let Some(Holder { entry, node, acquire: created_by, .. }) = new {
            let (slot, mode) = (Slot(0), Mode::Exclusive);
            let granted = TenureChange::Granted { node, created_by, lock, slot, mode, promised, token: None };
            self.report_change(granted, entry);
        }
        Ok(())
    }

    /// Whether the last grant of the lock that counts for this server is this one. An unknown lock has every holder, so that
    /// `change_holder` gets to name the mistake.
    pub fn is_holder(&self, node: ProcessId, name: &str, entry: u64) -> bool {
        let lock = self.roster.locks.iter().position(|lock| *lock.name == *name);
        self.service.as_ref().zip(lock).is_none_or(|(service, lock)| {
            service
                .holders
                .get(&(LockId(lock as u16), service.counts_votes.then_some(node)))
                .is_some_and(|it| it.entry == entry)
        })
    }

    /// The reason why a grant is gone. Unless it was released, it counts to the end of its lease.
    ///
    /// A crash can come between a release and its report. So what the owner has done decides, and not the reports.
    fn end_of(&mut self, old: Holder, is_replaced: bool) -> EndReason {
        let tenure = self.observer.tenures.tenure_stored(old.acquire, old.node, Some(old.entry));
        let is_relied_on = self.service.as_ref().is_some_and(|it| it.relied_on.contains(&tenure));
        match is_replaced {
            _ if self.now >= old.until => EndReason::Expired,
            true if is_relied_on => EndReason::Overwritten,
            // A server may free the lock of a holder that it knows to be dead.
            false if self.observer.tenures.belief(tenure).is_some() => EndReason::Deleted,
            _ => EndReason::Released,
        }
    }

    fn report_change(&mut self, change: TenureChange, entry: u64) {
        self.observe(|observer, moment| observer.tenure_changed(moment, change, Some(entry)));
    }

    /// Notes that an owner has got a grant. Makes the run unclear if its token would go unchecked, or is missing.
    #[inline]
    pub fn note_grant(&mut self, tenure: TenureId, token: Option<Token>) {
        let Some(service) = &mut self.service else { return };
        service.relied_on.insert(tenure);
        match (service.has_tokens, token) {
            (false, Some(_)) => self.doubt("a grant has a token, so the service needs `with_tokens()`"),
            (true, None) => self.doubt("the service says `with_tokens()`, but a grant has no token"),
            _ => {}
        }
    }
}

const UNKNOWN_CALLER: &str = "`report_holder` cannot tell whose grant this is. On tokio, the holder has to be an \
                              `attempt_id()` from `acquire` itself; otherwise call `on_behalf_of` first";
