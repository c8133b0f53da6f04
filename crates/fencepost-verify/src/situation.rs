//! The situations that some run has to reach before a lock passes.

use crate::subject::Subject;
use fencepost_model::UnclearReason::{NoContention, NoHandOver};
use fencepost_model::{
    BeliefEnd, Call, ClientEvent, EndReason, EventKind, Fault, LockId, LogChange, Offer, OpTag, Outcome,
    PacketFault, Plan, ProcessId, ProcessRole, PropertyReport, StoreEvent, TenureEvent, TenureId, Verdict,
    WorldEvent,
};
use fencepost_sim::{FaultOutcome, RunResult};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

fencepost_model::named! {
    /// A situation in which locks are known to fail. Each comment is printed.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Situation {
        /// contention
        Contention = "contention",
        /// a hand-over
        HandOver = "hand-over",
        /// a holder's death
        Death = "death",
        /// a hand-over after a death
        TakeOver = "take-over",
        /// expiry under a holder
        Expiry = "expiry",
        /// an extension
        Extension = "extension",
        /// a holder that enters again
        Reentry = "reentry",
        /// several holders at once
        Sharing = "sharing",
        /// a server's crash under a holder
        ServerCrash = "server-crash",
        /// a server's crash between grant and answer
        CrashBeforeAnswer = "crash-before-answer",
        /// a new leader under a holder
        NewLeader = "new-leader",
        /// a lost answer to an acquire
        LostAcquire = "lost-acquire",
        /// a lost answer to an extension
        LostExtend = "lost-extend",
        /// a lost answer to a release
        LostRelease = "lost-release",
        /// a lost answer to a status request
        LostStatus = "lost-status",
    }
}

impl Situation {
    /// The situations that the lock's features call for.
    pub fn required_of(subject: &Subject) -> BTreeSet<Situation> {
        let (features, has_servers) = (subject.features, !subject.servers.is_empty());
        let is_observed = has_servers && !subject.is_real() && !subject.is_service();
        let has_lease = subject.variant.lease().is_some();
        let extends = has_lease && (features.extend || features.keep_alive);
        let is_required = |situation: &Situation| match situation {
            Situation::Contention | Situation::HandOver | Situation::Death => true,
            Situation::TakeOver => {
                has_lease || (subject.variant.descriptor.bounds)(&subject.variant.settings).is_some()
            }
            Situation::Expiry => has_lease,
            Situation::Extension => extends,
            Situation::Reentry => features.reentrant || subject.client.offers(Offer::Reentry),
            Situation::Sharing => features.shared || features.permits > Some(1),
            Situation::ServerCrash => has_servers,
            Situation::NewLeader => subject.has_leader(),
            Situation::CrashBeforeAnswer | Situation::LostAcquire => is_observed,
            Situation::LostRelease => is_observed && features.service_level.is_none_or(|it| it.sends_release),
            Situation::LostExtend => is_observed && extends,
            Situation::LostStatus => is_observed && features.status,
        };
        Situation::ALL.iter().map(|(situation, ..)| *situation).filter(is_required).collect()
    }

    /// Whether only a recorded run can show this situation.
    pub(crate) fn needs_history(&self) -> bool {
        !self.word().starts_with("lost-")
    }

    /// The situations in a run.
    pub(crate) fn reached_in(subject: &Subject, plan: &Plan, run: &RunResult) -> BTreeSet<Situation> {
        let mut watch = Watch::default();
        let is_empty =
            |it: &PropertyReport| matches!(it.verdict, Verdict::Unclear(NoContention | NoHandOver));
        if run.judgement.properties.iter().any(is_empty) {
            return watch.reached;
        }
        watch.reached.extend(run.judgement.seen.iter().filter_map(|word| Situation::of(word)));
        watch.reached.extend(fired(plan, run).filter_map(lost_answer));
        for event in &run.history {
            match &event.kind {
                EventKind::Client(event) => watch.client(event),
                EventKind::Tenure(event) => watch.tenure(event),
                EventKind::Store(
                    StoreEvent::Promoted { .. } | StoreEvent::Log { change: LogChange::Elected { .. }, .. },
                ) => {
                    watch.note(Situation::NewLeader, !watch.holders.is_empty());
                }
                EventKind::World(WorldEvent::Killed { process })
                    if run.roster.processes[process.index()].role == ProcessRole::Server =>
                {
                    watch.note(Situation::ServerCrash, !watch.holders.is_empty());
                    watch.note(
                        Situation::CrashBeforeAnswer,
                        watch.votes.values().any(|it| it.contains(process)),
                    );
                }
                _ => {}
            }
        }
        // A library that never tells of an expiry shows one by a second holder.
        watch.note(Situation::Expiry, subject.is_real() && watch.reached.contains(&Situation::Sharing));
        watch.note(Situation::Extension, subject.is_real() && watch.has_extended);
        watch.reached
    }
}

/// The faults that took effect.
pub(crate) fn fired<'a>(plan: &'a Plan, run: &'a RunResult) -> impl Iterator<Item = &'a Fault> {
    let all = plan.faults.iter().zip(&run.fault_outcomes);
    all.filter(|(_, outcome)| matches!(outcome, FaultOutcome::Fired { .. })).map(|(fault, _)| &fault.what)
}

/// The plan without the faults that took no effect.
pub(crate) fn with_fired_faults(plan: &Plan, run: &RunResult) -> Plan {
    let (mut plan, mut outcomes) = (plan.clone(), run.fault_outcomes.iter());
    plan.faults.retain(|_| matches!(outcomes.next(), Some(FaultOutcome::Fired { .. })));
    plan
}

fn lost_answer(fault: &Fault) -> Option<Situation> {
    let Fault::Message { kind, effect: PacketFault::Lose, .. } = fault else { return None };
    Situation::of(&format!("lost-{}", kind.strip_suffix("-reply")?))
}

#[derive(Default)]
struct Watch {
    has_extended: bool,
    reached: BTreeSet<Situation>,
    /// The tenures whose owners think that they hold the lock.
    holders: BTreeMap<TenureId, LockId>,
    /// The locks whose holder has died.
    orphans: BTreeSet<LockId>,
    /// The servers that have granted each open acquire.
    votes: BTreeMap<OpTag, Vec<ProcessId>>,
}

impl Watch {
    fn note(&mut self, situation: Situation, is_reached: bool) {
        self.reached.extend(is_reached.then_some(situation));
    }

    fn client(&mut self, event: &ClientEvent) {
        match *event {
            ClientEvent::Invoked { tag, call: Call::Acquire, .. } => _ = self.votes.insert(tag, Vec::new()),
            ClientEvent::Returned { tag, call: Call::Acquire, .. } => _ = self.votes.remove(&tag),
            ClientEvent::Returned { call: Call::Enter, outcome, .. } => {
                self.note(
                    Situation::Reentry,
                    matches!(outcome, Outcome::Counted { .. } | Outcome::CountedWithToken { .. }),
                );
            }
            ClientEvent::BeliefStarted { tenure, lock, .. } => {
                self.note(Situation::TakeOver, self.orphans.contains(&lock));
                self.note(Situation::Sharing, self.holders.values().any(|held| *held == lock));
                self.holders.insert(tenure, lock);
            }
            ClientEvent::Returned { outcome: Outcome::Extended { .. }, .. } => self.has_extended = true,
            ClientEvent::DeadlineReached { .. } => self.note(Situation::Expiry, true),
            ClientEvent::BeliefEnded { tenure, why } => {
                self.orphans.extend(self.holders.remove(&tenure).filter(|_| why == BeliefEnd::Died));
                self.note(Situation::Death, why == BeliefEnd::Died);
                self.note(Situation::Expiry, why == BeliefEnd::Lost);
            }
            _ => {}
        }
    }

    fn tenure(&mut self, event: &TenureEvent) {
        match *event {
            TenureEvent::Granted { tag, node, .. } => {
                _ = self.votes.entry(tag).and_modify(|votes| votes.push(node))
            }
            TenureEvent::PromiseEnded { tenure, .. }
            | TenureEvent::Gone { tenure, reason: EndReason::Expired | EndReason::SessionEnded, .. } => {
                self.note(Situation::Expiry, self.holders.contains_key(&tenure));
            }
            _ => {}
        }
    }
}
