//! Finds the events that a violation's evidence rests on. No diagram or story leaves them out.

use super::recorded_run::RecordedRun;
use fencepost_check::Timeline;
use fencepost_model::{
    Access, Call, ClientEvent, Event, EventKind, Evidence, LogChange, NodeId, OpTag, OwnerId, ProtocolFlaw,
    Site, StoreEvent, TenureEvent, TenureId, Token, Violation, property_name,
};
use std::collections::BTreeMap;

/// The events that prove a violation, by their number. Each has a remark on its part, which may be empty.
#[derive(Default)]
pub(super) struct Proof(BTreeMap<u64, String>);

impl Proof {
    /// Collects the proof of a violation of `property`, in which `tenures` take part.
    pub fn of(
        run: &RecordedRun<'_>,
        timeline: &Timeline,
        (property, violation): (&str, &Violation),
        tenures: &[TenureId],
    ) -> Proof {
        let end = run.history.partition_point(|event| event.n <= violation.event);
        let mut search = Search { history: &run.history[..end], proof: Proof::default() };
        for tenure in tenures {
            let belief = timeline.beliefs.iter().find(|belief| belief.tenure == *tenure);
            let needs_grant =
                belief.is_none_or(|it| it.from >= end) || property == property_name::EXCLUSIVE_GRANT;
            let grant = timeline.promises_of(*tenure).next().filter(|_| needs_grant);
            // Keep the end of a lone holding too: its death or release is what the lock got wrong.
            let belief_end =
                belief.and_then(|it| it.until).filter(|until| tenures.len() == 1 && *until < end);
            for index in [grant.map(|it| it.from), belief.map(|it| it.from), belief_end].into_iter().flatten()
            {
                search.proof.0.entry(run.history[index].n).or_default();
            }
        }
        if let Evidence::Overlap { until: Some(until), .. } = violation.evidence {
            let is_end = |event: &&Event| match event.kind {
                EventKind::Client(ClientEvent::BeliefEnded { tenure, .. })
                | EventKind::Tenure(
                    TenureEvent::Gone { tenure, .. } | TenureEvent::PromiseEnded { tenure, .. },
                ) => event.at == until && tenures.contains(&tenure),
                _ => false,
            };
            search
                .proof
                .0
                .extend(run.history[end..].iter().find(is_end).map(|event| (event.n, String::new())));
        }
        search.evidence(&violation.evidence);
        search.proof
    }

    /// Adds an event of a fault that the violation needs.
    pub fn add_cause(&mut self, event: &Event) {
        self.0.entry(event.n).or_default();
    }

    /// Whether the event lies between two of the proof.
    pub fn spans(&self, event: &Event) -> bool {
        self.0.range(..event.n).next().is_some() && self.0.range(event.n..).next().is_some()
    }

    pub fn contains(&self, event: &Event) -> bool {
        self.0.contains_key(&event.n)
    }

    /// What an event contributes to the violation; `None` if its usual text says that.
    pub fn remark(&self, event: &Event) -> Option<&str> {
        self.0.get(&event.n).map(String::as_str).filter(|remark| !remark.is_empty())
    }
}

/// Keeps the items that belong to the proof, and the earliest others up to `most` in all. Also returns how many
/// it left out.
pub(super) fn keep_proof_and_earliest<T>(
    mut items: Vec<T>,
    most: usize,
    is_proof: fn(&T) -> bool,
) -> (Vec<T>, usize) {
    let all = items.len();
    let mut room = 0..most.saturating_sub(items.iter().filter(|item| is_proof(item)).count());
    items.retain(|item| is_proof(item) || room.next().is_some());
    let left_out = all - items.len();
    (items, left_out)
}

struct Search<'a> {
    /// The events up to and including the one that showed the violation.
    history: &'a [Event],
    proof: Proof,
}

impl Search<'_> {
    /// Adds the last event before the index `end` that fits, and returns its index.
    fn add(&mut self, end: usize, remark: &str, fits: impl Fn(&Event) -> bool) -> Option<usize> {
        let index = self.history[..end].iter().rposition(fits)?;
        self.proof.0.entry(self.history[index].n).or_default().push_str(remark);
        Some(index)
    }

    fn evidence(&mut self, evidence: &Evidence) {
        let (all, earlier) = (self.history.len(), self.history.len().saturating_sub(1));
        match *evidence {
            Evidence::LostUpdate { site, parent, first, .. } => self.lost_update(site, parent, first),
            Evidence::Inversion { newer, early_at, .. } => {
                self.add(earlier, "", |it| it.at == early_at && access_of(it, newer).is_some());
            }
            Evidence::ChangedRead { tenures: [reader, writer], .. } => {
                self.add(earlier, "", |it| matches!(access_of(it, reader), Some(Access::Read { .. })));
                self.add(earlier, "", |it| access_of(it, writer).is_some_and(is_update));
            }
            Evidence::HalfDone { tenure, at, .. } => {
                self.add(all, "", |it| it.at == at && access_of(it, tenure).is_some());
                return;
            }
            Evidence::Token { tenure, token, before, before_token, .. } => {
                self.token(before, before_token);
                self.token(tenure, token);
            }
            Evidence::Foreign { by: call, .. } | Evidence::FalseReply { tag: call, .. } => {
                self.add(all, "", |it| invoked(it).is_some_and(|(tag, _)| tag == call));
            }
            Evidence::Overtaken { overtaken, .. } => {
                self.add(all, "", |it| match it.kind {
                    EventKind::Tenure(TenureEvent::Waits { tag, .. }) => tag == overtaken,
                    _ => false,
                });
            }
            Evidence::Disagreement { first, at, .. } => self.disagreement(first, at),
            Evidence::Protocol { node, flaw } => self.protocol(node, flaw),
            Evidence::Cycle { ref owners, .. } => return self.acquires(owners),
            // These are time limits. The event that showed them only moved the time on.
            Evidence::Orphan { .. }
            | Evidence::DeadHolder { .. }
            | Evidence::NoHandOver { .. }
            | Evidence::Blocked { .. }
            | Evidence::Outage { .. }
            | Evidence::MissedJob { .. } => return,
            _ => {}
        }
        self.add(all, "", |_| true);
    }

    /// Adds both updates of the version `parent`, and the operations from which their owners knew it.
    fn lost_update(&mut self, site: Site, parent: u64, first: OpTag) {
        let all = self.history.len();
        let remarks = match site {
            Site::Resource => [format!("based on {parent}, and lost"), format!("also based on {parent}")],
            Site::Provider => [String::new(), "done again".to_owned()],
        };
        let is_first = |(tag, .., access): (OpTag, _, _, Access)| {
            tag == first && access.site() == site && access.completed_from() == Some(parent)
        };
        let first = self.add(all.saturating_sub(1), &remarks[0], |it| it.accepted().is_some_and(is_first));
        let second = self.add(all, &remarks[1], |it| it.accepted().is_some());
        for update in [first, second].into_iter().flatten() {
            let Some((by, _, of, _)) = self.history[update].accepted() else { continue };
            let told_parent = |(tag, _, lock, access): (OpTag, _, _, Access)| {
                let version = match access {
                    Access::Read { version }
                    | Access::Write { version, .. }
                    | Access::Commit { version, .. } => version,
                    Access::Stage { .. } | Access::Charge { .. } => return false,
                };
                (tag.owner, lock, version) == (by.owner, of, parent)
            };
            self.add(update, "", |it| it.accepted().is_some_and(told_parent));
        }
    }

    /// Adds the event that gave a tenure this token: its grant, or else the answer to its acquire.
    fn token(&mut self, of: TenureId, wanted: Token) {
        let (all, fits) = (self.history.len(), |tenure, token| (tenure, token) == (of, Some(wanted)));
        let granted = self.add(all, "", |it| match it.kind {
            EventKind::Tenure(TenureEvent::Granted { tenure, token, .. }) => fits(tenure, token),
            _ => false,
        });
        if granted.is_none() {
            self.add(all, &format!("token {wanted}"), |it| match it.kind {
                EventKind::Client(ClientEvent::BeliefStarted { tenure, token, .. }) => fits(tenure, token),
                _ => false,
            });
        }
    }

    /// Adds the last acquire of each owner.
    fn acquires(&mut self, owners: &[OwnerId]) {
        for owner in owners {
            let is_theirs = |(tag, call): (OpTag, Call)| tag.owner == *owner && call == Call::Acquire;
            self.add(self.history.len(), "", |it| invoked(it).is_some_and(is_theirs));
        }
    }

    /// Adds the last earlier report that a flaw of this server contradicts.
    fn protocol(&mut self, server: NodeId, flaw: ProtocolFlaw) {
        use LogChange::{Acknowledged, Appended, Voted};
        use ProtocolFlaw::*;
        let voted = |wanted, change| matches!(change, Voted { term, .. } if term == wanted);
        let is_contradicted = |node, change| match (flaw, change) {
            (LedWithoutMajority { .. }, Voted { candidate, .. }) => {
                node != server && candidate.is_none_or(|it| it == server)
            }
            (AppliedWithoutMajority { .. }, Acknowledged { .. }) => true,
            _ if node != server => false,
            (VotedTwice { term } | ForgotVote { term } | WentBack { promised: term, .. }, _) => {
                voted(term, change)
            }
            (ForgotEntry { index: lost }, Acknowledged { index, .. }) => index >= lost,
            (CouldLeadWithout { .. }, Appended { .. }) => true,
            _ => false,
        };
        self.add(self.history.len().saturating_sub(1), "", |it| {
matches!(it.kind, EventKind::Store(StoreEvent::Log { node, change }) if is_contradicted(node, change))
});
    }

    /// Adds what the server `first` did in the term, or at the log index, that another one contradicts.
    fn disagreement(&mut self, first: NodeId, at: u64) {
        let change = |event: &Event| match event.kind {
            EventKind::Store(StoreEvent::Log { node, change }) => Some((node, change)),
            _ => None,
        };
        let Some((last, before)) = self.history.split_last() else { return };
        let is_election = matches!(change(last), Some((_, LogChange::Elected { term })) if term == at);
        self.add(before.len(), "", |it| match change(it).filter(|(node, _)| *node == first) {
            Some((_, LogChange::Elected { term })) => is_election && term == at,
            Some((_, LogChange::Appended { index, .. } | LogChange::Applied { index, .. })) => index == at,
            _ => false,
        });
    }
}

/// The operation that the resource accepted from this tenure; `None` for every other event.
fn access_of(event: &Event, of: TenureId) -> Option<Access> {
    event.accepted().filter(|(_, tenure, ..)| *tenure == of).map(|(.., access)| access)
}

fn is_update(access: Access) -> bool {
    matches!(access, Access::Write { .. } | Access::Commit { .. })
}

fn invoked(event: &Event) -> Option<(OpTag, Call)> {
    match event.kind {
        EventKind::Client(ClientEvent::Invoked { tag, call, .. }) => Some((tag, call)),
        _ => None,
    }
}
