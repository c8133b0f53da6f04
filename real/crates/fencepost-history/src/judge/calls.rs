//! Pairs the start and the end of each call, for algorithms that need the whole history at once.

use crate::{Action, CallValue, CitedEvent, HistoryEvent, HistoryOwnerId, Phase, Stamp};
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
    /// All calls so far, in the order in which they began. A refused call is replaced by `None` instead of
    /// being removed, so that indices stay valid.
    calls: Vec<Option<Call>>,
    /// The index of each open call, by the event number of its invocation.
    open: BTreeMap<u64, usize>,
}

impl Calls {
    pub fn take(&mut self, event: &HistoryEvent) {
        let HistoryEvent { stamp, who, action, token, .. } = *event;
        let call =
            |invoked, returned| Call { invoked, returned, who, action, token, value: event.value.clone() };
        match (event.phase, event.invoked) {
            (Phase::Invoke, _) => {
                self.open.insert(stamp.n, self.calls.len());
                self.calls.push(Some(call(stamp, None)));
            }
            (phase, Some(invoked)) => match (phase, self.open.remove(&invoked.n)) {
                (Phase::Ok, Some(place)) => self.calls[place] = Some(call(invoked, Some(stamp))),
                (Phase::Fail, Some(place)) => self.calls[place] = None,
                _ => {}
            },
            (Phase::Ok, None) => self.calls.push(Some(call(stamp, Some(stamp)))),
            (Phase::Fail | Phase::Info, None) => {}
        }
    }

    pub fn shrink(&mut self) {
        // A long list is likely to grow again.
        if self.open.is_empty() && self.calls.len() < 16 {
            self.open = BTreeMap::new();
            self.calls.shrink_to_fit();
        }
    }

    /// The calls, ordered by their invocations.
    pub fn finish(self) -> Vec<Call> {
        self.calls.into_iter().flatten().collect()
    }
}

/// Lists the start and the return of every call in history order, as (event number, is a return, index of the
/// call). A call that was logged only when it returned starts and returns at the same event.
pub(super) fn invocations_and_returns(calls: &[Call]) -> Vec<(u64, bool, usize)> {
    let mut all = Vec::new();
    for (place, call) in calls.iter().enumerate() {
        all.push((call.invoked.n, false, place));
        all.extend(call.returned.map(|returned| (returned.n, true, place)));
    }
    all.sort_unstable();
    all
}

impl Call {
    pub fn cited_events(&self) -> Vec<CitedEvent> {
        let Call { who, action, token, .. } = *self;
        let asked = CitedEvent { stamp: self.invoked, who, action, phase: Phase::Invoke, token: None };
        let returned = self.returned.map(|stamp| CitedEvent { stamp, who, action, phase: Phase::Ok, token });
        std::iter::once(asked).chain(returned).collect()
    }
}
