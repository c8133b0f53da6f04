//! Tells the events that change a run from those that only repeat, such as a refused poll.

use fencepost_model::{
    Call, ClientEvent, EndReason, Event, EventKind, Instant, LogChange, NodeId, OwnerId, SimulationRules,
    StoreEvent, TenureEvent,
};
use std::mem::{Discriminant, discriminant};

/// A change of a grant, without the tenure that it is about.
type GrantChange = (Discriminant<TenureEvent>, Option<NodeId>, Option<EndReason>);

#[derive(Default)]
pub(crate) struct News {
    /// The time of the last event that was news.
    pub last: Instant,
    /// The time at which a fault last began or ended, or a process stopped or started.
    pub last_fault: Instant,
    /// The owners that have got a lock, and have not yet called release.
    pub holders: Vec<OwnerId>,
    /// Whether the last news was a renewal, while somebody works under the lock.
    pub is_steady: bool,
    /// The number of events that renewed the lock in a run that was steady already.
    pub steady_renewals: u64,
    can_be_steady: bool,
    /// The changes of grants since the last other news. A poll can win and give back a minority again and again.
    grant_changes: Vec<GrantChange>,
}

impl News {
    pub fn under(rules: SimulationRules) -> News {
        News { can_be_steady: rules.sleeps_between_renewals, ..News::default() }
    }

    /// Returns whether the event is news.
    pub fn observe(&mut self, event: &Event) -> bool {
        self.follow_holders(&event.kind);
        // A late renewal of a holder that has left only prolongs an orphan.
        let is_steady = self.can_be_steady && is_renewal(&event.kind) && !self.holders.is_empty();
        let is_news = match &event.kind {
            // The changes of grants are kept, or each poll that wins a minority would end the steady state.
            _ if is_steady => true,
            EventKind::Tenure(TenureEvent::PromiseEnded { .. }) if self.is_steady => true,
            EventKind::Tenure(change) if !matches!(change, TenureEvent::Extended { .. }) => {
                self.is_first(change)
            }
            EventKind::Store(change) if !changes_role(change) => false,
            _ => {
                self.grant_changes.clear();
                true
            }
        };
        if is_news {
            self.last = event.at;
            self.steady_renewals += u64::from(is_steady && self.is_steady);
            self.is_steady = is_steady;
        }
        if let EventKind::World(_) = event.kind {
            self.last_fault = event.at;
        }
        is_news
    }

    fn is_first(&mut self, change: &TenureEvent) -> bool {
        let reason = if let TenureEvent::Gone { reason, .. } = change { Some(*reason) } else { None };
        let key = (discriminant(change), change.promise().map(|(_, node)| node), reason);
        let is_first = !self.grant_changes.contains(&key);
        if is_first {
            self.grant_changes.push(key);
        }
        is_first
    }

    fn follow_holders(&mut self, event: &EventKind) {
        match event {
            EventKind::Client(ClientEvent::BeliefStarted { tag, .. }) => self.holders.push(tag.owner),
            EventKind::Client(ClientEvent::Invoked { tag, call: Call::Release, .. }) => {
                if let Some(index) = self.holders.iter().position(|holder| *holder == tag.owner) {
                    self.holders.remove(index);
                }
            }
            _ => {}
        }
    }
}

fn is_renewal(event: &EventKind) -> bool {
    matches!(
        event,
        EventKind::Tenure(TenureEvent::Extended { .. })
            | EventKind::Client(ClientEvent::BeliefExtended { .. })
    )
}

fn changes_role(event: &StoreEvent) -> bool {
    matches!(
        event,
        StoreEvent::NodeUp { .. }
            | StoreEvent::NodeDown { .. }
            | StoreEvent::Promoted { .. }
            | StoreEvent::Demoted { .. }
            | StoreEvent::Log { change: LogChange::Elected { .. }, .. }
    )
}
