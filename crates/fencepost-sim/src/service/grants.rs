//! The grants of a service: those that its servers report, and the tokens that its clients get.

use crate::world::WorldState;
use crate::{ServerContext, TenureChange};
use fencepost_check::Rules;
use fencepost_model::{EndReason, LockId, Mode, OpTag, Plan, ProcessId, Slot, Span, Token};
use std::collections::BTreeMap;

/// The state of a run that only a service has.
pub(crate) struct ServiceState {
    ttl: Span,
    has_tokens: bool,
    /// Whether each server has a vote. If not, all of them speak of the same grant.
    counts_votes: bool,
    /// The last report for each lock and voter.
    holders: BTreeMap<(LockId, Option<ProcessId>), Holder>,
}

#[derive(Clone, Copy)]
struct Holder {
    /// The number that the server gave, made positive.
    entry: u64,
    node: ProcessId,
    acquire: OpTag,
}

impl ServiceState {
    pub fn of(rules: &Rules, plan: &Plan) -> Option<Box<ServiceState>> {
        let state = || ServiceState {
            ttl: plan.variant.settings.span(super::descriptor::TTL),
            has_tokens: rules.features.tokens,
            counts_votes: rules.quorum > 1,
            holders: BTreeMap::new(),
        };
        rules.is_service.then(|| Box::new(state()))
    }
}

impl ServerContext<'_> {
    /// Reports that this server of a [`Service`](crate::Service) has just granted or extended a lock for one `ttl`,
    /// or has freed it (`None`). `holder` is any number that identifies the attempt. An expiry needs no report.
    ///
    /// This is optional, and adds the property `exclusive-grant`. With a leader, only the leader reports. Otherwise
    /// a grant counts once a majority has reported it.
    pub fn report_holder(&mut self, lock: &str, holder: Option<u64>) {
        let (node, caller) = (self.me(), self.cause().and_then(|cause| cause.tag));
        let entry = holder.map(|number| number.saturating_add(1));
        if let Err(doubt) = self.state.change_holder(node, lock, entry, caller) {
            self.state.doubt(doubt);
        }
    }
}

impl WorldState {
    fn change_holder(
        &mut self,
        node: ProcessId,
        name: &str,
        entry: Option<u64>,
        caller: Option<OpTag>,
    ) -> Result<(), &'static str> {
        let service = self.service.as_mut().ok_or("only a `Service` can call `report_holder`")?;
        let lock = self.roster.locks.iter().position(|lock| *lock.name == *name);
        let lock = LockId(lock.ok_or("`report_holder` needs the name that `acquire` was given")? as u16);
        let (place, promised) = ((lock, service.counts_votes.then_some(node)), Some(service.ttl));
        let old = service.holders.get(&place).copied();
        if let Some(Holder { entry, node, acquire }) = old.filter(|old| Some(old.entry) == entry) {
            self.report_change(TenureChange::Extended { node, created_by: acquire, promised }, entry);
            return Ok(());
        }
        let new = entry.map(|entry| caller.map(|tag| Holder { entry, node, acquire: tag.of_attempt() }));
        let new = new.map(|new| new.ok_or(UNKNOWN_CALLER)).transpose()?;
        match new {
            Some(new) => service.holders.insert(place, new),
            None => service.holders.remove(&place),
        };
        if let Some(old) = old {
            let reason = if self.has_given_up(old, new) { EndReason::Released } else { EndReason::Expired };
            let gone = TenureChange::Gone { node: old.node, created_by: old.acquire, reason };
            self.report_change(gone, old.entry);
        }
        if let Some(Holder { entry, node, acquire: created_by }) = new {
            let (slot, mode) = (Slot(0), Mode::Exclusive);
            let granted = TenureChange::Granted { node, created_by, lock, slot, mode, promised, token: None };
            self.report_change(granted, entry);
        }
        Ok(())
    }

    /// Whether the old holder's owner no longer relies on its grant. If it may, the grant counts to the end of its
    /// lease.
    fn has_given_up(&mut self, old: Holder, new: Option<Holder>) -> bool {
        let tenure = self.observer.tenures.tenure_stored(old.acquire, old.node, Some(old.entry));
        self.observer.tenures.belief(tenure).is_none()
            && new.is_none_or(|new| new.acquire.owner == old.acquire.owner)
    }

    fn report_change(&mut self, change: TenureChange, entry: u64) {
        self.observe(|observer, moment| observer.tenure_changed(moment, change, Some(entry)));
    }

    /// Makes the run unclear if tokens would go unchecked, or if one is missing.
    #[inline]
    pub fn check_token(&mut self, token: Option<Token>) {
        match (self.service.as_ref().map(|service| service.has_tokens), token) {
            (Some(false), Some(_)) => self.doubt("a grant has a token, so the service needs `with_tokens()`"),
            (Some(true), None) => self.doubt("the service says `with_tokens()`, but a grant has no token"),
            _ => {}
        }
    }
}

const UNKNOWN_CALLER: &str = "`report_holder` cannot tell whose grant this is. On tokio, the holder has to be an \
                              `attempt_id()` from `acquire` itself; otherwise call `on_behalf_of` first";
