//! Measures how old a lease gets while its holder relies on it. The older it is, the less a further fault has to do.

use crate::LockState;
use crate::state::Boundary;
use fencepost_model::{Event, EventKind, Instant, Span, TenureEvent, TenureId};

#[derive(Debug, Default)]
pub(super) struct LeaseAge {
    /// The tenure that a server has extended last, and the time of that.
    extended: Option<(TenureId, Instant)>,
}

impl LeaseAge {
    /// The age of the lease that this event renews, or on which its holder stops relying. `None` for other events.
    pub fn note(&mut self, event: &Event, state: &LockState) -> Option<Span> {
        if let EventKind::Tenure(TenureEvent::Extended { tenure, .. }) = event.kind {
            let is_relied_on = state.tenure(tenure)?.belief.is_open();
            let age = self.age(tenure, state).filter(|_| is_relied_on);
            self.extended = Some((tenure, event.at));
            return age;
        }
        let Some((tenure, Boundary::End)) = state.changes().belief else { return None };
        self.age(tenure, state)
    }

    /// A minority of the servers can extend a lease in vain. So it counts as renewed only if a holder with a deadline
    /// has been told.
    fn age(&self, id: TenureId, state: &LockState) -> Option<Span> {
        let tenure = state.tenure(id)?;
        let belief = &tenure.belief;
        let extended = self.extended.filter(|(same, _)| *same == id).map(|(_, at)| at);
        let stored = extended.or(tenure.promised).or(belief.since)?;
        let confirmed = belief.extended.or(belief.since).filter(|_| belief.has_deadline);
        Some(state.now().since(confirmed.map_or(stored, |at| at.min(stored))))
    }
}
