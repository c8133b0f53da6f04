//! Updates the state of a run with each event.

use super::lock::set;
use super::owner::{AcquireAttempt, OwnerAttempts};
use super::{Boundary, ChangedLocks, Changes, LockState, Tenure};
use fencepost_model::{
    Access, BeliefEnd, Call, ClientEvent, EndReason, Event, EventKind, Instant, LockId, LogChange, MachineId,
    Mono, NodeId, OpTag, Outcome, OwnerId, ProcessId, ResourceEvent, Slot, Span, StoreEvent, TenureEvent,
    TenureId, Token, WorldEvent,
};

impl LockState {
    /// Applies one event, before any property sees it.
    #[inline(always)]
    pub(crate) fn take(&mut self, event: &Event) {
        self.now = event.at;
        self.event = event.n;
        self.changes = Changes::default();
        match &event.kind {
            EventKind::Client(event) => self.take_client(event),
            EventKind::Store(event) => self.take_store(event),
            EventKind::Tenure(event) => self.take_tenure(event),
            EventKind::Resource(event) => self.take_resource(event),
            EventKind::World(event) => self.take_world(event),
            EventKind::Trace(_) => {}
        }
        self.follow_upkeep(event);
    }

    /// Ends the run. Violations that are found afterwards get this time and the next event number.
    pub(crate) fn close(&mut self, at: Instant) {
        self.now = at;
        self.event += 1;
        self.changes = Changes::default();
    }

    fn take_client(&mut self, event: &ClientEvent) {
        match *event {
            ClientEvent::Invoked { tag, call: Call::Acquire, lock } => self.invoked(tag, lock),
            ClientEvent::Returned { tag, call: Call::Acquire, outcome, .. } => self.returned(tag, outcome),
            ClientEvent::Invoked { tag, call: Call::Status, .. } => {
                if let Some(attempt) = self.attempt_mut(tag) {
                    attempt.status = Some(tag);
                }
            }
            ClientEvent::Invoked { tag, call: Call::Release, .. } => {
                let at = self.now;
                if let Some(attempt) = self.attempt_mut(tag) {
                    attempt.release_invoked(at);
                }
            }
            ClientEvent::Returned { tag, call: Call::Release, .. } => {
                let at = self.now;
                if let Some(attempt) = self.attempt_mut(tag) {
                    attempt.release_returned(at);
                }
            }
            ClientEvent::BeliefStarted { tenure, tag, lock, slot, mode, deadline, token } => {
                self.known(tenure, tag, lock, slot, mode, token);
                self.belief_started(tenure, deadline.is_some());
                let promised = self.tenure(tenure).and_then(|tenure| tenure.promised).unwrap_or(self.now);
                if let Some(attempt) = self.attempt_mut(tag) {
                    attempt.believed(promised);
                    attempt.guards = Some(tenure);
                }
                self.stop_probing(tag.owner, Some(lock));
            }
            ClientEvent::BeliefExtended { tenure, deadline } => self.belief_extended(tenure, deadline),
            ClientEvent::DeadlineReached { tenure } => {
                let at = self.now;
                if let Some(tenure) = self.tenure_mut(tenure) {
                    tenure.belief.deadline_passed_at.get_or_insert(at);
                    tenure.belief.first_overdue.get_or_insert(at);
                }
            }
            ClientEvent::BeliefEnded { tenure, why } => self.belief_ended(tenure, why),
            ClientEvent::Finished { owner, incarnation } => self.stop_asking(owner, Some(incarnation)),
            _ => {}
        }
    }

    /// Applies a store event that no property subscribes to. This is cheaper than `take`, because it does not
    /// reset the `Changes` that properties read.
    #[inline]
    pub(crate) fn take_unobserved(&mut self, event: &Event, store: &StoreEvent) {
        (self.now, self.event) = (event.at, event.n);
        self.take_store(store);
    }

    #[inline(always)]
    fn take_store(&mut self, event: &StoreEvent) {
        let at = self.now;
        match event {
            StoreEvent::Row { node, tag, sent, .. } => {
                self.record_row_change(*node, *tag, *sent);
                if let (Some(tag), Some(sent)) = (tag, sent) {
                    self.record_delay(*tag, *sent, Some(*node));
                    self.note_stale(*tag, *node);
                }
            }
            StoreEvent::Answered { node, tag, sent } => {
                self.note_stale(*tag, *node);
                self.note_retransmission(*tag, *sent);
                if let Some(attempt) = self.attempt_mut(*tag).filter(|attempt| attempt.status != Some(*tag)) {
                    attempt.answered(*sent, at);
                }
            }
            StoreEvent::Promoted { node } => {
                self.roles.promote(*node);
                // No client's operation causes the changes that a promotion brings.
                self.with_process(*node, |it| it.last_row = None);
                // Count the time after a failover as faulty, up to the lock's hand-over limit, because
                // clients must find the new primary.
                self.health.disturb(at, self.rules.bounds_in_force().hand_over);
            }
            StoreEvent::Log { node, change: LogChange::Elected { .. } } => self.reach.leader = Some(*node),
            StoreEvent::Log { change: LogChange::Reconfigured { members }, .. } => self.reconfigure(*members),
            StoreEvent::NodeUp { node, lost_rows: true } => {
                if let Some(process) = self.processes.get_mut(node.index()) {
                    process.losses.push(at);
                }
            }
            _ => {}
        }
    }

    /// Extends a partition up to the answer to a dead client's request that it may have held back. The kernel
    /// retransmits such a request even after a kill, and the request can renew a lease or a session.
    #[inline]
    fn note_retransmission(&mut self, tag: OpTag, sent: Instant) {
        let (at, last) = (self.now, self.reach.last_retransmission(sent, &self.rules.needs));
        if last.is_some_and(|last| at <= last + self.rules.call_time) && self.death_of(tag).is_some() {
            self.reach.drained = self.reach.drained.max(at);
            self.reach.steady_since = self.reach.steady_since.max(at);
            self.health.disturb(at, Span::ZERO);
        }
    }

    /// Remembers a request that a replaced primary has processed or answered.
    #[inline]
    fn note_stale(&mut self, tag: OpTag, node: NodeId) {
        let at = self.now;
        if self.roles.is_replaced(node)
            && let Some(attempt) = self.attempt_mut(tag)
        {
            attempt.stale_answer = Some((at, node));
        }
    }

    fn take_tenure(&mut self, event: &TenureEvent) {
        let (roles, at, number) = (self.roles, self.now, self.event);
        match *event {
            TenureEvent::Granted { tenure, node, tag, lock, slot, mode, token, promised } => {
                let delay = self.process(node).map(|it| (it.last_delay, node));
                let known = self.known(tenure, tag, lock, slot, mode, token);
                if known.is_failed_try() && known.promises.nodes_promising() == 0 && !known.has_run_out {
                    (known.rank, known.promised, known.lapsed, known.was_granted) = (None, None, None, false);
                }
                known.slowest_vote = known.slowest_vote.max(delay);
                known.promises.granted(node).promised_until = promised.map(|lease| at + lease);
                known.promises.note_change(node, roles);
                known.promised.get_or_insert(at);
                self.locks[lock.index()].has_store = true;
                self.update_grant(tenure);
            }
            TenureEvent::Extended { tenure, node, promised } => {
                if let Some(known) = self.tenure_mut(tenure) {
                    known.promises.extended(node);
                    known.promises.note_lease(node, promised.map(|lease| at + lease));
                    known.promises.note_change(node, roles);
                    self.update_grant(tenure);
                }
            }
            TenureEvent::Gone { tenure, node, reason } => {
                let (rightful, by) = (self.rules.is_rightful(reason), self.operation_behind(node));
                if let Some(known) = self.tenure_mut(tenure) {
                    known.promises.note_change(node, roles);
                    known.was_removed |= !matches!(
                        reason,
                        EndReason::Expired | EndReason::ExpiredElsewhere | EndReason::SessionEnded
                    );
                    let was_owed = known.promises.is_owed_by(node, roles);
                    if was_owed && !rightful {
                        known.note_early_drop(reason);
                        known.taken_over_by = known.taken_over_by.or(by.map(|tag| tag.owner));
                    }
                    known.promises.note_removal(node, reason);
                    known.promises.note_drop(node, number);
                    known.promises.gone(node, rightful, roles);
                    self.update_grant(tenure);
                    self.note_lapse(tenure, was_owed && rightful);
                }
            }
            TenureEvent::Waits { .. } | TenureEvent::WaitsNoMore { .. } => {}
            TenureEvent::PromiseEnded { tenure, node } => {
                if let Some(known) = self.tenure_mut(tenure) {
                    let was_owed = known.promises.get(node).is_some_and(|promise| promise.is_valid);
                    known.has_run_out |= was_owed;
                    known.promises.ran_out(node);
                    self.update_grant(tenure);
                    self.note_lapse(tenure, was_owed);
                }
            }
        }
    }

    fn note_lapse(&mut self, id: TenureId, has_promise_ended: bool) {
        let at = self.now;
        if let Some(tenure) = self.tenure_mut(id).filter(|tenure| has_promise_ended && !tenure.granted) {
            tenure.lapsed.get_or_insert(at);
        }
    }

    fn take_resource(&mut self, event: &ResourceEvent) {
        let ResourceEvent::Decided { tag, tenure, access, sequence, sent, accepted, .. } = *event;
        let (at, event) = (self.now, self.event);
        self.record_delay(tag, sent, None);
        let release_called = self.attempt(tag).and_then(|attempt| attempt.release_called);
        let after_release = release_called.is_some_and(|called| sent >= called);
        if let Some(tenure) = self.tenure_mut(tenure) {
            tenure.decided(sequence, sent, (at, event));
            let is_commit = matches!(access, Access::Commit { .. });
            tenure.committed_late += u32::from(is_commit && after_release);
            match access {
                Access::Charge { .. } if accepted => tenure.unrecorded_job = Some(event),
                Access::Write { .. } | Access::Commit { .. } if accepted => tenure.unrecorded_job = None,
                _ => {}
            }
        }
    }

    #[inline(never)]
    fn take_world(&mut self, event: &WorldEvent) {
        let at = self.now;
        self.health.take(event, at, &self.roster);
        self.reach.take(event, at, &self.roster, &self.rules.needs);
        let lingers = self.reach.lingers_until().since(at);
        if lingers > Span::ZERO {
            self.health.disturb(at, lingers);
        }
        match *event {
            WorldEvent::Paused { process } => self.with_process(process, |it| it.stops.begin(at)),
            WorldEvent::Resumed { process } => self.with_process(process, |it| it.stops.end(at)),
            WorldEvent::Killed { process } => {
                self.with_process(process, |it| it.killed(at));
                self.end_calls_of_process(process);
            }
            WorldEvent::Started { process, incarnation } => {
                self.with_process(process, |it| it.started(incarnation, at));
            }
            WorldEvent::Suspended { machine } => self.with_machine(machine, |it| it.suspensions.begin(at)),
            WorldEvent::Woken { machine } => self.with_machine(machine, |it| it.suspensions.end(at)),
            WorldEvent::Stepped { machine, by } => self.with_machine(machine, |it| it.stepped(at, by)),
            WorldEvent::RateChanged { machine, ppm } => {
                self.with_machine(machine, |it| it.rate_changed(at, ppm));
            }
            WorldEvent::CalmTail => {
                self.tail.get_or_insert(at);
                self.changes.touched = ChangedLocks::All;
            }
            WorldEvent::Probing { owner, lock } => {
                self.stop_probing(owner, None);
                if let Some(prober) = self.owners.get_mut(owner.index()) {
                    prober.probing = Some(lock);
                    self.lock_mut(lock).probing += 1;
                }
            }
            WorldEvent::Hung { owner, background: true } => {
                self.owners[owner.index()].background_hangs.begin(at)
            }
            WorldEvent::Continued { owner, background: true } => {
                self.owners[owner.index()].background_hangs.end(at)
            }
            WorldEvent::Hung { .. } | WorldEvent::Continued { .. } | WorldEvent::Healed { .. } => {}
            WorldEvent::Fired { ref struck, .. } => {
                if let Some(assumption) = struck.exceeds {
                    self.intervene(assumption, struck.processes[0]);
                }
            }
            WorldEvent::PowerLost { machine } => {
                let all = self.processes.iter_mut().zip(&self.roster.processes);
                all.filter(|(_, entry)| entry.machine == machine)
                    .for_each(|(it, _)| it.lost_power = Some(at));
            }
        }
    }

    fn invoked(&mut self, tag: OpTag, lock: LockId) {
        let at = self.now;
        if let Some(owner) = self.owner_mut(tag) {
            owner.invoked(tag, lock, at);
            self.lock_mut(lock).open_acquires += 1;
        }
    }

    fn returned(&mut self, tag: OpTag, outcome: Outcome) {
        let (refused, at) = (matches!(outcome, Outcome::Refused { .. }), self.now);
        if let Some(lock) = self.owner_mut(tag).and_then(|owner| owner.returned(tag, refused, at)) {
            self.lock_mut(lock).open_acquires -= 1;
        }
    }

    fn belief_started(&mut self, id: TenureId, has_deadline: bool) {
        let at = self.now;
        let Some(tenure) = self.tenure_mut(id).filter(|tenure| !tenure.belief.is_open()) else { return };
        let stopped_before = tenure.belief.stopped_before;
        tenure.belief = super::Belief { since: Some(at), has_deadline, stopped_before, ..Default::default() };
        let lock = tenure.lock;
        set(&mut self.lock_mut(lock).believed, id, true);
        self.changes.belief = Some((id, Boundary::Start));
        self.rank(id);
    }

    /// Moves the deadline, and remembers how long the owner was paused past the old one.
    fn belief_extended(&mut self, id: TenureId, deadline: Option<Mono>) {
        let (stopped, at) = (self.longest_pause_past_deadline(id), self.now);
        if let Some(tenure) = self.tenure_mut(id).filter(|tenure| tenure.belief.is_open()) {
            tenure.belief.stopped_before = stopped;
            tenure.belief.extended = Some(at);
            tenure.belief.deadline_passed_at = None;
            tenure.belief.has_deadline = deadline.is_some();
        }
    }

    fn belief_ended(&mut self, id: TenureId, why: BeliefEnd) {
        let at = self.now;
        let Some(tenure) = self.tenure_mut(id).filter(|tenure| tenure.belief.is_open()) else { return };
        tenure.belief.ended = Some(at);
        tenure.belief.end_reason = Some(why);
        let lock = tenure.lock;
        set(&mut self.lock_mut(lock).believed, id, false);
        self.changes.belief = Some((id, Boundary::End));
    }

    fn update_grant(&mut self, id: TenureId) {
        let (quorum, roles) = (self.rules.quorum.max(1), self.roles);
        let Some(tenure) = self.tenure_mut(id) else { return };
        let (lock, has_grant) = (tenure.lock, tenure.promises.votes(roles, |it| it.is_valid) >= quorum);
        let had_grant = std::mem::replace(&mut tenure.granted, has_grant);
        if has_grant && !had_grant {
            tenure.rank = tenure.rank.filter(|_| !tenure.is_failed_try());
            tenure.was_revived |=
                tenure.was_granted || tenure.belief.since.is_some() && tenure.lapsed.is_some();
            (tenure.was_granted, tenure.lapsed) = (true, None);
        }
        let keepers = tenure.promises.votes(roles, |it| it.kept);
        self.lock_mut(lock);
        self.update_presence(id, lock, keepers > 0, keepers >= quorum);
        if has_grant != had_grant {
            set(&mut self.lock_mut(lock).granted, id, has_grant);
            self.changes.grant = Some((id, Boundary::to(has_grant)));
            if has_grant {
                self.rank(id);
            }
        }
    }

    fn update_presence(&mut self, id: TenureId, lock: LockId, is_kept: bool, is_present: bool) {
        let (now, event) = (self.now, self.event);
        let Some(tenure) = self.tenure_mut(id) else { return };
        let (kept_since, was_present) = (tenure.kept_since, tenure.presence.is_there());
        tenure.kept_since = is_kept.then(|| kept_since.unwrap_or(now));
        tenure.presence.set(is_present, event);
        tenure.vanished = if is_present { None } else { tenure.vanished.or(was_present.then_some(now)) };
        if is_kept != kept_since.is_some() {
            set(&mut self.lock_mut(lock).kept, id, is_kept);
            self.changes.kept = Some((id, Boundary::to(is_kept), kept_since.unwrap_or(now)));
        }
        if is_present != was_present {
            set(&mut self.lock_mut(lock).present, id, is_present);
            self.changes.present = Some((id, Boundary::to(is_present)));
        }
    }

    fn rank(&mut self, id: TenureId) {
        let next = self.ranked;
        let Some(tenure) = self.tenure_mut(id).filter(|tenure| tenure.rank.is_none()) else { return };
        tenure.rank = Some(next);
        let lock = tenure.lock;
        self.ranked += 1;
        let before = self.lock_mut(lock).newest.replace(id);
        self.changes.ranked = Some((id, before));
    }

    /// Returns a tenure, and creates it if it is new. The first token seen for it is kept.
    fn known(
        &mut self,
        id: TenureId,
        tag: OpTag,
        lock: LockId,
        slot: Slot,
        mode: fencepost_model::Mode,
        token: Option<Token>,
    ) -> &mut Tenure {
        self.lock_mut(lock);
        if self.tenures.len() <= id.index() {
            self.tenures.resize_with(id.index() + 1, || None);
        }
        let tenure = self.tenures[id.index()].get_or_insert_with(|| Tenure::new(tag, lock, slot, mode));
        tenure.token = tenure.token.or(token);
        tenure
    }

    fn record_delay(&mut self, tag: OpTag, sent: Instant, to: Option<ProcessId>) {
        let took: Span = self.now.since(sent);
        if let Some(attempt) = self.attempt_mut(tag) {
            attempt.record_delay(took, to);
            if attempt.open {
                attempt.asked = attempt.asked.max(Some(sent));
            }
        }
    }

    fn record_row_change(&mut self, node: NodeId, tag: Option<OpTag>, sent: Option<Instant>) {
        let at = self.now;
        self.with_process(node, |it| {
            (it.last_row, it.last_delay) = (tag.map(|tag| (at, tag)), at.since(sent.unwrap_or(at)))
        });
    }

    fn end_calls_of_process(&mut self, process: ProcessId) {
        for index in 0..self.owners.len() {
            if self.roster.owners[index].process == process {
                self.stop_asking(OwnerId(index as u32), None);
            }
        }
        self.changes.touched = ChangedLocks::All;
    }

    /// Ends the open acquires of an owner that is no longer running, for one incarnation or for all.
    fn stop_asking(&mut self, id: OwnerId, incarnation: Option<u16>) {
        self.changes.touched = ChangedLocks::All;
        self.stop_probing(id, None);
        let LockState { owners, locks, .. } = self;
        let Some(owner) = owners.get_mut(id.index()) else { return };
        for lock in owner.ended(incarnation) {
            locks[lock.index()].open_acquires -= 1;
        }
    }

    /// Records that an end-of-run probe has stopped requesting `lock`, or any lock if that is `None`.
    fn stop_probing(&mut self, id: OwnerId, lock: Option<LockId>) {
        let Some(owner) = self.owners.get_mut(id.index()) else { return };
        if owner.probing.is_some_and(|probed| lock.is_none_or(|lock| lock == probed))
            && let Some(probed) = owner.probing.take()
        {
            self.lock_mut(probed).probing -= 1;
        }
    }

    fn tenure_mut(&mut self, id: TenureId) -> Option<&mut Tenure> {
        self.tenures.get_mut(id.index())?.as_mut()
    }

    fn owner_mut(&mut self, tag: OpTag) -> Option<&mut OwnerAttempts> {
        self.owners.get_mut(tag.owner.index())
    }

    pub(super) fn attempt_mut(&mut self, tag: OpTag) -> Option<&mut AcquireAttempt> {
        self.owner_mut(tag)?.attempt_mut(tag)
    }

    /// Returns the state of a lock, and records that the current event may have changed it.
    #[inline(always)]
    fn lock_mut(&mut self, lock: LockId) -> &mut super::LockTenures {
        self.changes.touched = match self.changes.touched {
            ChangedLocks::Nothing => ChangedLocks::One(lock),
            ChangedLocks::One(touched) if touched == lock => ChangedLocks::One(lock),
            _ => ChangedLocks::All,
        };
        if self.locks.len() <= lock.index() {
            self.add_locks_up_to(lock);
        }
        &mut self.locks[lock.index()]
    }

    #[cold]
    fn add_locks_up_to(&mut self, lock: LockId) {
        self.locks.resize_with(lock.index() + 1, Default::default);
    }

    fn with_process(&mut self, process: ProcessId, change: impl FnOnce(&mut super::ProcessState)) {
        if let Some(process) = self.processes.get_mut(process.index()) {
            change(process);
        }
    }

    fn with_machine(&mut self, machine: MachineId, change: impl FnOnce(&mut super::MachineClocks)) {
        if let Some(machine) = self.machines.get_mut(machine.index()) {
            change(machine);
        }
    }
}
