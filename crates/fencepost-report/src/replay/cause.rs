//! Opens the story of a failure with its cause: who held the lock, what the faults did, and how the next client got it.

use super::fault_text;
use super::focus::Focus;
use super::late_requests::LateRequest;
use super::recorded_run::RecordedRun;
use crate::formatting::{distinct, in_words, list};
use fencepost_check::{BeliefPeriod, PromisePeriod, Timeline};
use fencepost_model::{
    BeliefEnd, EndReason, Event, EventKind, Evidence, Fault, NodeId, Site, Span, TenureId, WorldEvent,
};
use fencepost_sweep::FaultRole;

/// The most faults that the cause names. The story has the others.
const MAX_FAULTS: usize = 3;

/// The turns of the two clients in the main violation of a run.
struct Conflict<'a> {
    run: RecordedRun<'a>,
    timeline: &'a Timeline,
    evidence: &'a Evidence,
    first: &'a BeliefPeriod,
    second: &'a BeliefPeriod,
}

/// Empty unless two holders take part in the main violation.
pub(super) fn sentences(run: &RecordedRun<'_>) -> Vec<String> {
    let focus = Focus::of(run, 0);
    let Some(conflict) = Conflict::of(run, &focus.timeline) else { return Vec::new() };
    let late = focus.late.iter().filter(|request| request.index <= conflict.second.from);
    [conflict.first_holder(), conflict.faults()]
        .into_iter()
        .chain(late.map(|request| late_arrival(run, request)))
        .chain(conflict.losses())
        .chain(conflict.stop())
        .chain([conflict.second_holder()])
        .collect()
}

fn late_arrival(run: &RecordedRun<'_>, request: &LateRequest) -> String {
    let (owner, server) = (run.roster.owner_label(request.owner), run.roster.process(request.server));
    let delay = in_words(run.history[request.index].at.since(request.sent));
    format!("A request of {owner}'s {} took {delay} to reach {server}.", request.label)
}

/// The faults that the main violation needs, in words, each with its position in the history.
fn needed_faults(run: &RecordedRun<'_>) -> Vec<(usize, String)> {
    let Some((_, violation)) = run.main_violation() else { return Vec::new() };
    let before = run.history.iter().take_while(|event| event.at <= violation.at);
    Vec::from_iter(before.enumerate().filter_map(|(index, event)| {
        let EventKind::World(WorldEvent::Fired { fault, struck, .. }) = &event.kind else { return None };
        let is_needed = run.fault_roles.get(fault.index()).is_none_or(|role| *role == FaultRole::Cause);
        let fault = &run.faults[fault.index()].what;
        let who = || list(struck.processes.iter().map(|process| run.roster.process(*process)));
        let words =
            || common_fault(fault, who).unwrap_or_else(|| fault_text::sentence(fault, struck, run.roster));
        is_needed.then(|| (index, words()))
    }))
}

/// Says what the faults did that the main violation needs; `None` if it needs none.
pub(super) fn faults(run: &RecordedRun<'_>) -> Option<String> {
    let all = Vec::from_iter(needed_faults(run).into_iter().map(|(_, words)| words));
    let left_out = all.len().saturating_sub(MAX_FAULTS);
    let latest = list(&all[left_out..]);
    match left_out {
        _ if all.is_empty() => None,
        0 => Some(latest),
        _ => Some(format!("{latest}, after {left_out} more")),
    }
}

/// Words a crash, a pause or a jump; `None` for another kind of fault.
fn common_fault(fault: &Fault, who: impl Fn() -> String) -> Option<String> {
    Some(match fault {
        Fault::Kill { restart_after, .. } | Fault::PowerCut { restart_after, .. } => match restart_after {
            Some(after) => format!("{} crashed, and restarted after {}", who(), in_words(*after)),
            None => format!("{} crashed", who()),
        },
        Fault::Pause { hold, .. } => format!("{} paused for {}", who(), in_words(*hold)),
        Fault::Jump { by, .. } => {
            let way = if *by < 0 { "back" } else { "forward" };
            format!("the wall clock of {} jumped {way} by {}", who(), in_words(Span(by.unsigned_abs())))
        }
        _ => return None,
    })
}

impl<'a> Conflict<'a> {
    fn of(run: &RecordedRun<'a>, timeline: &'a Timeline) -> Option<Conflict<'a>> {
        let evidence = &run.main_violation().filter(|_| run.imported.is_none())?.1.evidence;
        let tenures = match *evidence {
            Evidence::Overlap { first, second, .. } => [first, second],
            Evidence::Inversion { older, newer, .. } => [older, newer],
            Evidence::LostUpdate { first_tenure, second_tenure, .. } => [first_tenure, second_tenure],
            Evidence::Token { before, tenure, .. } => [before, tenure],
            _ => return None,
        };
        let belief = |tenure: TenureId| timeline.beliefs.iter().find(|belief| belief.tenure == tenure);
        let mut beliefs = [belief(tenures[0])?, belief(tenures[1])?];
        beliefs.sort_by_key(|belief| belief.from);
        let [first, second] = beliefs;
        (first.tenure != second.tenure).then_some(Conflict { run: *run, timeline, evidence, first, second })
    }

    fn name(&self, belief: &BeliefPeriod) -> &str {
        self.run.roster.owner_label(belief.owner)
    }

    fn nodes(&self, nodes: impl Iterator<Item = NodeId>) -> String {
        let mut nodes = distinct(nodes);
        nodes.sort_unstable();
        list(nodes.into_iter().map(|node| self.run.roster.process(node)))
    }

    /// The grants on which a client has relied, up to the second client's grant.
    fn grants(&self, belief: &BeliefPeriod) -> impl Iterator<Item = &PromisePeriod> {
        self.timeline.promises_of(belief.tenure).filter(|grant| grant.from <= self.second.from)
    }

    /// Names the granting servers, as in ` on node-1 and node-2`. The text is empty unless the lock needs a majority.
    fn place(&self, belief: &BeliefPeriod) -> String {
        let nodes = self.nodes(self.grants(belief).map(|grant| grant.node));
        if self.run.judgement.quorum > 1 && !nodes.is_empty() {
            format!(" on {nodes}")
        } else {
            String::new()
        }
    }

    fn first_holder(&self) -> String {
        let token = self.first.token.filter(|_| matches!(self.evidence, Evidence::Token { .. }));
        let token = token.map(|token| format!(", with fencing token {token}")).unwrap_or_default();
        format!("{} held the lock{}{token}.", self.name(self.first), self.place(self.first))
    }

    fn faults(&self) -> String {
        let Some(faults) = faults(&self.run) else { return "No fault was needed.".to_owned() };
        let positions = Vec::from_iter(needed_faults(&self.run).into_iter().map(|(index, _)| index));
        let granted = self.grants(self.first).map(|grant| grant.from).min().unwrap_or(self.first.from);
        let is_before_grant = |index: &usize| self.run.history[*index].at < self.run.history[granted].at;
        if positions.iter().all(is_before_grant) {
            format!("Before it got the lock, {faults}.")
        } else if positions.iter().any(is_before_grant) {
            format!("Before and after it got the lock, {faults}.")
        } else if positions.iter().all(|index| *index < self.first.from) {
            format!("While the grant was still on its way to {}, {faults}.", self.name(self.first))
        } else {
            format!("Then {faults}.")
        }
    }

    /// One sentence for each way in which servers stopped keeping the first client's lock.
    fn losses(&self) -> Vec<String> {
        let holder = self.name(self.first);
        // Ignore losses after the holder has stopped relying on the lock, because they cannot be the cause.
        let until = self.first.until.map_or(self.second.from, |end| end.min(self.second.from));
        let end = |grant: &PromisePeriod| match (grant.gone.filter(|(at, _)| *at <= until), grant.ended) {
            (None | Some((_, EndReason::Expired)), Some(ended)) if ended <= until => Some(None),
            (Some((gone, _)), Some(ended)) if ended <= gone => Some(None),
            (gone, _) => gone.map(|(_, reason)| Some(reason)),
        };
        let ends =
            Vec::from_iter(self.grants(self.first).filter_map(|grant| Some((end(grant)?, grant.node))));
        let sentence = |reason: Option<EndReason>| {
            let nodes = self.nodes(ends.iter().filter(|(other, _)| *other == reason).map(|(_, node)| *node));
            let Some(reason) = reason else {
                return Some(format!("The lease of {holder} ran out before it was done."));
            };
            Some(match reason {
                EndReason::LostInRestart if matches!(self.evidence, Evidence::Token { .. }) => {
                    format!("The restart made {nodes} forget the lock and the counter for its tokens.")
                }
                EndReason::LostInRestart => format!("The restart made {nodes} forget the lock."),
                EndReason::Expired => format!("The lease expired too early on {nodes}."),
                EndReason::LostInFailover | EndReason::RolledBack => {
                    "A replica took over that did not have the lock.".to_owned()
                }
                EndReason::Evicted => format!("The key of the lock was evicted on {nodes}."),
                EndReason::SessionEnded => format!("The session of {holder} ended."),
                EndReason::Forced => "An operator removed the lock.".to_owned(),
                EndReason::Deleted | EndReason::RemovedByOther | EndReason::Overwritten => {
                    format!("A request of another turn with the lock removed it on {nodes}.")
                }
                EndReason::Released if self.is_overlap() => {
                    format!("A request of {holder} itself removed the lock on {nodes}.")
                }
                EndReason::Released
                | EndReason::ReleasedElsewhere
                | EndReason::ExpiredElsewhere
                | EndReason::NeverPromised => return None,
            })
        };
        distinct(distinct(ends.iter().map(|(reason, _)| *reason)).into_iter().filter_map(sentence))
    }

    /// `None` if the first client still relied on the lock when the second got it.
    fn stop(&self) -> Option<String> {
        let how = match self.timeline.tenures[&self.first.tenure].belief_end.filter(|_| !self.is_overlap())? {
            BeliefEnd::Released => "released the lock",
            BeliefEnd::Lost | BeliefEnd::DeadlinePassed => "noticed that it had lost the lock",
            BeliefEnd::TaskEnded | BeliefEnd::Died => "stopped",
        };
        let is_about_data = self.evidence.site() == Site::Resource;
        let has_late_write = is_about_data
            && self.run.history[self.first.until?..]
                .iter()
                .filter_map(Event::accepted)
                .any(|(_, tenure, _, access)| tenure == self.first.tenure && access.is_write());
        let write = if has_late_write { " before its write had taken effect" } else { "" };
        Some(format!("{} {how}{write}.", self.name(self.first)))
    }

    fn is_overlap(&self) -> bool {
        self.first.includes(self.second.from)
    }

    fn second_holder(&self) -> String {
        let (first, second, place) = (self.name(self.first), self.name(self.second), self.place(self.second));
        let majority = if place.is_empty() { "" } else { ", which is a majority too" };
        let got = match first == second {
            true => format!("{second} then got the lock a second time{place}{majority}"),
            false => format!("{second} then got the lock{place}{majority}"),
        };
        match self.evidence {
            Evidence::Token { token, before_token, .. } => {
                format!(
                    "{got}, with token {token}. That is not larger than {before_token}, so the database cannot tell which holder is newer."
                )
            }
            Evidence::LostUpdate { site: Site::Provider, .. } => {
                format!("{got}, and both called the outside service for the same job.")
            }
            Evidence::Overlap { .. } if self.is_overlap() => {
                format!("{got}, while {first} still thought that it held it.")
            }
            Evidence::Overlap { .. } => format!("{got}, before the lease of {first} was over."),
            _ if self.is_overlap() => {
                format!("{got}, while {first} still thought that it held it. Both used the data.")
            }
            Evidence::Inversion { .. } => format!("{got}, and a write of {first} took effect after that."),
            _ => format!("{got}, and both changed the same version of the data."),
        }
    }
}
