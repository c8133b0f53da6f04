//! Pairs the start and the end of each call, for algorithms that need the whole history at once.

use super::super::event::{Action, CallValue, HistoryEvent, Phase, Stamp};
use super::super::names::HistoryOwnerId;
use super::super::verdict::CitedEvent;
use std::collections::BTreeMap;

/// A call that succeeded, or whose outcome is unknown.
#[derive(Clone, Debug)]
pub(super) struct Call {
    pub invoked: Stamp,
    /// `None` if the outcome is unknown.
    pub returned: Option<Stamp>,
    pub who: HistoryOwnerId,
    pub action: Action,
    pub token: Option<u64>,
    pub value: CallValue,
}

#[derive(Debug, Default)]
pub(super) struct Calls {
    calls: Vec<Call>,
    /// The index of each open call, by the event number of its invocation.
    open: BTreeMap<u64, usize>,
}

impl Calls {
    pub fn take(&mut self, event: &HistoryEvent) {
        match (event.phase, event.invoked) {
            (Phase::Invoke, _) => {
                self.open.insert(event.stamp.n, self.calls.len());
                self.calls.push(call(event, event.stamp, None));
            }
            (Phase::Ok, Some(invoked)) => {
                if let Some(place) = self.open.remove(&invoked.n) {
                    self.calls[place] = call(event, invoked, Some(event.stamp));
                }
            }
            (Phase::Fail, Some(invoked)) => {
                if let Some(place) = self.open.remove(&invoked.n) {
                    // Mark the refused call instead of removing it, so that other indices stay valid.
                    // `finish` removes it.
                    self.calls[place].returned = Some(REFUSED);
                }
            }
            (Phase::Info, Some(invoked)) => drop(self.open.remove(&invoked.n)),
            (Phase::Ok, None) => self.calls.push(call(event, event.stamp, Some(event.stamp))),
            (Phase::Fail | Phase::Info, None) => {}
        }
    }

    /// The calls, ordered by their invocations.
    pub fn finish(self) -> Vec<Call> {
        let mut calls = self.calls;
        calls.retain(|call| call.returned != Some(REFUSED));
        calls
    }
}

/// A sentinel value that marks a call as refused.
const REFUSED: Stamp = Stamp { n: u64::MAX, line: 0, at: None };

fn call(event: &HistoryEvent, invoked: Stamp, returned: Option<Stamp>) -> Call {
    let HistoryEvent { who, action, token, .. } = *event;
    Call { invoked, returned, who, action, token, value: event.value.clone() }
}

impl Call {
    pub fn cited_events(&self) -> Vec<CitedEvent> {
        let Call { who, action, token, .. } = *self;
        let asked = CitedEvent { stamp: self.invoked, who, action, phase: Phase::Invoke, token: None };
        let returned = self.returned.map(|stamp| CitedEvent { stamp, who, action, phase: Phase::Ok, token });
        std::iter::once(asked).chain(returned).collect()
    }
}
