//! Judges semaphores whose permits have owners, in one pass.
//!
//! **Rule.** A permit is out from the return of its acquire to the call of its release. No more
//! permits are out than exist, and no successful release comes from an owner without a permit.
//! Acquires of unknown outcome are ignored. Releases of unknown outcome take effect when they are
//! called.
//!
//! **Proof.** Place acquires just before their return, and releases just after their call. Then
//! every owner's count is, at every moment, as small as any legal order can make it. If these
//! counts fit, this order is legal; if not, none is. The assumptions are those of
//! [`tenures`](super::tenures).
//!
//! **Streaming.** A release is assumed to succeed as soon as it is called. The peak number of held permits is
//! tracked until it returns. If it is refused, its permit was held all along, so the true peak was one
//! higher.
//!
//! **Late lines.** If only the return of a release is logged, its permit may have been back for `log_delay`. So
//! one permit too many counts only when that time has passed without such a line.
//!
//! Source: our own argument. Tests compare it with a complete search.

use super::flaw::{Flaw, FlawChoice};
use super::owner_table::OwnerTable;
use super::tenure_state::{cited_end, is_before_late_line};
use crate::{
    Action, CitedEvent, CounterExample, HistoryEvent, HistoryOwnerId, HistoryRules, HistoryVerdict, Phase,
    PropertyVerdict, Stamp, Uncertainty, ViolationKind,
};
use fencepost_model::property_name;
use std::collections::{BTreeMap, VecDeque};
use std::marker::PhantomData;

#[derive(Clone, Debug, Default)]
struct Owner {
    permits: u32,
    open: u32,
    unknown: bool,
    has_overlapping_calls: bool,
}

/// The highest number of permits held at once while a release is in flight. If the release is then refused,
/// the true peak was one higher.
#[derive(Clone, Debug)]
struct Peak {
    /// The number of the event at which the release was called.
    asked: u64,
    count: u32,
    at: Option<CitedEvent>,
}

/// A moment at which too many permits were out, unless late lines follow.
struct Excess {
    at: Stamp,
    /// The number of late lines from which on they explain it.
    explained_at: u64,
    example: CounterExample,
}

pub(super) struct Semaphore<F> {
    permits: u32,
    rules: HistoryRules,
    excesses: VecDeque<Excess>,
    late_lines: u64,
    owners: OwnerTable<Owner>,
    out: u32,
    /// The last acquire of each owner that has a permit.
    holders: BTreeMap<HistoryOwnerId, CitedEvent>,
    /// Releases that are in flight, by owner. Their permits count as returned unless the release is refused.
    releasing: BTreeMap<HistoryOwnerId, Peak>,
    /// Whether an owner made further calls after one with an unknown outcome. If so, the number of held
    /// permits may be overestimated.
    has_overlapping_calls: bool,
    capacity: HistoryVerdict,
    ownership: HistoryVerdict,
    flaw: PhantomData<F>,
}

impl<F: FlawChoice> Semaphore<F> {
    pub fn new(permits: u32, rules: HistoryRules) -> Semaphore<F> {
        Semaphore {
            permits: permits + u32::from(F::has(Flaw::OnePermitTooMany)),
            rules,
            excesses: VecDeque::new(),
            late_lines: 0,
            owners: OwnerTable::default(),
            out: 0,
            holders: BTreeMap::new(),
            releasing: BTreeMap::new(),
            has_overlapping_calls: false,
            capacity: HistoryVerdict::Holds,
            ownership: HistoryVerdict::Holds,
            flaw: PhantomData,
        }
    }

    pub fn shrink(&mut self) {
        let is_new = |it: &Owner| it.permits == 0 && it.open == 0 && !it.unknown && !it.has_overlapping_calls;
        if self.holders.is_empty() && self.releasing.is_empty() {
            (self.holders, self.releasing) = Default::default();
            if self.owners.values().all(is_new) {
                self.owners = OwnerTable::default();
            }
        }
    }

    pub fn take(&mut self, event: &HistoryEvent) {
        while self.excesses.front().is_some_and(|it| is_before_late_line(it.at, event.stamp, &self.rules))
            && let Some(excess) = self.excesses.pop_front()
        {
            self.report(excess.example);
        }
        let owner = self.owners.of(event.who);
        match (event.phase, event.invoked) {
            (Phase::Invoke, _) => {
                owner.has_overlapping_calls |= owner.open > 0 || owner.unknown;
                owner.open += 1;
            }
            (_, Some(_)) => owner.open = owner.open.saturating_sub(1),
            (_, None) => {}
        }
        owner.unknown |= event.phase == Phase::Info;
        self.has_overlapping_calls |= owner.has_overlapping_calls;
        match (event.action, event.phase) {
            (Action::Acquire, Phase::Ok) => self.acquired(event),
            (Action::Release, Phase::Invoke) => self.releasing(event),
            (Action::Release, Phase::Ok) => self.released(event),
            (Action::Release, Phase::Info) => drop(self.releasing.remove(&event.who)),
            (Action::Release, Phase::Fail) if !F::has(Flaw::RefusedReleaseGivesBack) => self.refused(event),
            _ => {}
        }
    }

    fn acquired(&mut self, event: &HistoryEvent) {
        self.owners.of(event.who).permits += 1;
        self.out += 1;
        let cited = CitedEvent::of(event);
        self.holders.insert(event.who, cited);
        for peak in self.releasing.values_mut().filter(|peak| peak.count < self.out) {
            (peak.count, peak.at) = (self.out, Some(cited));
        }
        if self.out > self.permits {
            self.too_many(event, cited);
        }
    }

    fn releasing(&mut self, event: &HistoryEvent) {
        let owner = self.owners.of(event.who);
        // The one-pass algorithm cannot handle two concurrent releases by one owner, so that case is left to
        // the full search.
        if owner.permits == 0 || self.releasing.contains_key(&event.who) {
            return;
        }
        owner.permits -= 1;
        if owner.permits == 0 {
            self.holders.remove(&event.who);
        }
        self.out -= 1;
        self.releasing.insert(event.who, Peak { asked: event.stamp.n, count: self.out, at: None });
    }

    fn released(&mut self, event: &HistoryEvent) {
        if self.releasing.remove(&event.who).is_some() {
            return;
        }
        if event.invoked.is_none() && self.owners.of(event.who).permits > 0 {
            // The start of this release was not logged, so treat it as starting and finishing now.
            self.releasing(event);
            self.releasing.remove(&event.who);
            self.late_lines += 1;
            while self.excesses.front().is_some_and(|it| it.explained_at <= self.late_lines)
                && let Some(mut excess) = self.excesses.pop_front()
            {
                excess.example.events.push(cited_end(event.who, event.stamp, Action::Release, Phase::Ok));
                self.capacity.keep_worse(HistoryVerdict::Unclear(Uncertainty::Possible(excess.example)));
            }
            return;
        }
        if F::has(Flaw::ForgivesPermits) {
            return;
        }
        let is_in_doubt = self.owners.of(event.who).has_overlapping_calls;
        self.ownership
            .keep_worse(CounterExample::not_held(event).verdict(is_in_doubt, Uncertainty::NeedsSearch));
    }

    /// Corrects the counts after a release that was assumed to succeed was refused.
    fn refused(&mut self, event: &HistoryEvent) {
        let Some(mine) = self.releasing.remove(&event.who) else { return };
        self.owners.of(event.who).permits += 1;
        self.out += 1;
        for peak in self.releasing.values_mut() {
            if peak.asked > mine.asked {
                peak.count += 1;
            } else if peak.count < mine.count + 1 {
                (peak.count, peak.at) = (mine.count + 1, mine.at);
            }
        }
        self.holders.insert(event.who, CitedEvent::of(event));
        if mine.count + 1 > self.permits {
            self.too_many(event, mine.at.unwrap_or(CitedEvent::of(event)));
        }
    }

    fn too_many(&mut self, event: &HistoryEvent, last: CitedEvent) {
        if matches!(self.capacity, HistoryVerdict::Violated(_)) && self.rules.log_delay.is_some() {
            return;
        }
        let mut events: Vec<CitedEvent> =
            self.holders.values().filter(|holder| **holder != last).copied().collect();
        events.push(last);
        events.sort_by_key(|event| event.stamp.n);
        let story = ViolationKind::TooMany { permits: self.permits };
        let example = CounterExample { key: event.key, story, events };
        if self.rules.log_delay.is_none() || last.stamp.at.is_none() || !event.action.is_acquire() {
            return self.report(example);
        }
        let explained_at = self.late_lines + u64::from(self.out - self.permits);
        self.excesses.push_back(Excess { at: last.stamp, explained_at, example });
    }

    fn report(&mut self, example: CounterExample) {
        self.capacity.keep_worse(example.verdict(self.has_overlapping_calls, Uncertainty::NeedsSearch));
    }

    pub fn finish(mut self) -> Vec<PropertyVerdict> {
        for excess in std::mem::take(&mut self.excesses) {
            self.report(excess.example);
        }
        vec![
            PropertyVerdict { property: property_name::CAPACITY, opinion: self.capacity },
            PropertyVerdict { property: property_name::OWNERSHIP, opinion: self.ownership },
        ]
    }
}
