//! Turns what servers report about their logs and states into events, and sets off the faults that wait for them.

use super::WorldState;
use crate::invariant::ReportedState;
use fencepost_model::{LogChange, ProcessId, StoreEvent, TriggerEvent};
use std::any::{Any, TypeId};
use std::collections::BTreeMap;

#[derive(Default)]
pub(crate) struct Reports {
    /// The latest term that has had a leader.
    latest_term: Option<u64>,
    /// The last index that any server has applied.
    committed: Option<u64>,
    servers: BTreeMap<ProcessId, Reported>,
    /// The invariants that were checked, and whether each has failed.
    checked: BTreeMap<&'static str, bool>,
}

#[derive(Default)]
struct Reported {
    led_in: Option<u64>,
    /// The last vote or acknowledgement. Heartbeats repeat it.
    answer: Option<LogChange>,
    /// The index of the first of `terms`, which is the last entry of a snapshot.
    start: u64,
    terms: Vec<u64>,
    /// The last state of each type, with the incarnation that reported it.
    states: BTreeMap<TypeId, (u16, Box<dyn Any>)>,
}

impl Reports {
    /// Whether the server has led, and another leads in a later term.
    pub fn is_deposed(&self, node: ProcessId) -> bool {
        self.servers.get(&node).is_some_and(|it| it.led_in.is_some() && it.led_in < self.latest_term)
    }

    /// No entry can have been committed in a later term than this.
    pub fn latest_term(&self) -> u64 {
        self.latest_term.unwrap_or(0)
    }
}

impl WorldState {
    pub fn change_log(&mut self, node: ProcessId, change: LogChange) {
        use TriggerEvent::{Committed, Elected, Failover, Snapshot, Voted};
        let reports = &mut self.reports;
        let triggers: &[TriggerEvent] = match change {
            LogChange::Voted { .. } | LogChange::Acknowledged { .. }
                if reports.servers.entry(node).or_default().answer.replace(change) == Some(change) =>
            {
                return;
            }
            LogChange::Voted { .. } => &[Voted],
            LogChange::Elected { term } => {
                let is_failover = reports.latest_term.is_some() && self.plan.rules.election_is_failover;
                reports.servers.entry(node).or_default().led_in = Some(term);
                reports.latest_term = reports.latest_term.max(Some(term));
                if is_failover { &[Elected, Failover] } else { &[Elected] }
            }
            LogChange::Applied { index, .. } if Some(index) > reports.committed => {
                reports.committed = Some(index);
                &[Committed]
            }
            LogChange::Snapshotted | LogChange::Installed { .. } => &[Snapshot],
            _ => &[],
        };
        let needs_digest = self.observer.log.needs_digest;
        self.observer.log.needs_digest &= is_digested(change);
        self.emit_store(StoreEvent::Log { node, change });
        self.observer.log.needs_digest = needs_digest;
        triggers.iter().for_each(|event| self.trigger_at_server(*event, node));
    }

    /// Reports the changes that leave a server with entries of these terms after the entry `(index, term)`.
    pub fn store_log(&mut self, node: ProcessId, (index, term): (u64, u64), terms: &[u64]) {
        let log = self.reports.servers.entry(node).or_default();
        let mut changes = Vec::new();
        if index.checked_sub(log.start).and_then(|place| log.terms.get(place as usize)) != Some(&term) {
            changes.push(if index > log.start {
                LogChange::Installed { index, term }
            } else {
                LogChange::Found { index, term }
            });
            (log.start, log.terms) = (index, vec![term]);
        }
        let next = (index - log.start) as usize + 1;
        if changes.is_empty() && log.terms[next..] == *terms {
            return;
        }
        let kept = log.terms[next..].iter().zip(terms).take_while(|(old, new)| old == new).count();
        log.terms.splice(next.., terms.iter().copied());
        changes.extend((index + 1..).zip(terms).skip(kept).map(|(index, &term)| LogChange::Appended {
            index,
            term,
            digest: 0,
        }));
        changes.push(LogChange::Stored { last: index + terms.len() as u64 });
        changes.into_iter().for_each(|change| self.change_log(node, change));
    }

    /// Keeps the state of a server, and checks the invariants about its type.
    pub fn change_state(&mut self, node: ProcessId, state: Box<dyn Any>) {
        let (Reports { servers, checked, .. }, about) = (&mut self.reports, (*state).type_id());
        servers.entry(node).or_default().states.insert(about, (self.machines[node].incarnation, state));
        let states = Vec::from_iter(servers.iter().filter_map(|(server, reported)| {
            let ((incarnation, state), process) = (reported.states.get(&about)?, &self.machines[*server]);
            let is_alive = process.alive && process.incarnation == *incarnation;
            Some(ReportedState { server: server.index(), is_alive, state: &**state })
        }));
        let mut events = Vec::new();
        for invariant in self.promises.invariants.iter().filter(|it| it.about == about) {
            let (name, failure) = (invariant.name, (invariant.check)(&states).err());
            if checked.get(name) < Some(&failure.is_some()) {
                checked.insert(name, failure.is_some());
                events.push(StoreEvent::Invariant { node, name, failure: failure.map(Into::into) });
            }
        }
        events.into_iter().for_each(|event| self.emit_store(event));
    }
}

/// The other changes follow from these and from the messages. Stored digests do not include them.
const fn is_digested(change: LogChange) -> bool {
    use LogChange::{Appended, Applied, Elected, Found, Installed};
    matches!(change, Elected { .. } | Appended { .. } | Found { .. } | Installed { .. } | Applied { .. })
}
