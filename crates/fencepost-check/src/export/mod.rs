//! Writes a simulated run as a history, so that other tools can judge it, and `fencepost check`
//! as well.
//!
//! Owners are written as clients, and later incarnations of an owner have names of their own. After
//! an unknown outcome an owner goes on under a new process number, as in Jepsen. Status calls are
//! left out, because no model has them.
//!
//! The file also records what only the simulator knows: when grants began and ended, when an owner lost the
//! lock without a release, and what the resource accepted. So mutual exclusion can be checked from the file
//! just as in the run. In EDN these records have non-numeric process names, which other tools skip. Tenures
//! are numbered in the order of their grants.

mod edn;
mod lines;

use crate::state::Boundary;
use crate::{LockState, Rules};
use fencepost_model::{
    Access, BeliefEnd, Call, ClientEvent, EndReason, Event, EventKind, Instant, LockId, Mode, OpTag, Outcome,
    OwnerId, ResourceEvent, Roster, TenureEvent, TenureId,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Writes the events of a run as Jepsen's EDN, with one map in each line.
pub fn edn(roster: &Arc<Roster>, rules: &Arc<Rules>, events: &[Event]) -> String {
    edn::write(roster, &lines_of(roster, rules, events))
}

/// Writes the events of a run as our own JSON Lines.
pub fn lines(roster: &Arc<Roster>, rules: &Arc<Rules>, events: &[Event]) -> String {
    lines::write(roster, &lines_of(roster, rules, events))
}

type OwnerIncarnation = (OwnerId, u16);

#[derive(Clone, Copy, Debug)]
struct Line {
    at: Instant,
    who: OwnerIncarnation,
    lock: LockId,
    what: LineContent,
    shared: bool,
    /// Whether the resource or the provider refused the operation.
    is_refused: bool,
    token: Option<u64>,
    /// The tenure's position in the order of grants.
    tenure: Option<u32>,
    /// The version that a gate has checked before a write.
    if_version: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LineContent {
    Asks(CallNames),
    Done(CallNames),
    Refused(CallNames),
    Unknown(CallNames),
    /// An event that is not an owner's call, such as a grant. Holds who observed it, such as `service`, and
    /// the event's name.
    Observed(&'static str, &'static str),
}

const GRANTED: LineContent = LineContent::Observed("service", "granted");
const ENDED: LineContent = LineContent::Observed("service", "ended");

/// The names under which one kind of call is exported: `name` in EDN; `begun` and `done` in JSON Lines, for
/// its start and its success.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct CallNames {
    name: &'static str,
    begun: &'static str,
    done: &'static str,
}

const ACQUIRE: CallNames = CallNames { name: "acquire", begun: "acquiring", done: "acquired" };

fn who(tag: OpTag) -> OwnerIncarnation {
    (tag.owner, tag.incarnation)
}

fn lines_of(roster: &Arc<Roster>, rules: &Arc<Rules>, events: &[Event]) -> Vec<Line> {
    let mut lines = Vec::new();
    let known = TenureFacts::of(roster, rules, events);
    let mut state = LockState::new(roster.clone(), rules.clone());
    let mut open: BTreeMap<OwnerIncarnation, (OpTag, CallNames, LockId)> = BTreeMap::new();
    for event in events {
        state.take(event);
        if let EventKind::Client(ClientEvent::Invoked { tag, .. }) = &event.kind
            && let Some((dropped, call, lock)) = open.remove(&who(*tag))
        {
            // A new call means that the owner cancelled its pending one. Export that one with an unknown
            // outcome, because it may still take effect.
            lines.push(known.call(event, dropped, lock, LineContent::Unknown(call)));
        }
        match &event.kind {
            EventKind::Client(ClientEvent::Invoked { tag, call, lock }) => {
                let Some(call) = words(*call) else { continue };
                open.insert(who(*tag), (*tag, call, *lock));
                lines.push(known.call(event, *tag, *lock, LineContent::Asks(call)));
            }
            EventKind::Client(ClientEvent::Returned { tag, outcome, .. }) => {
                let Some((_, call, lock)) = open.get(&who(*tag)).copied().filter(|(of, ..)| of == tag) else {
                    continue;
                };
                open.remove(&who(*tag));
                lines.push(known.call(event, *tag, lock, ended(call, outcome)));
            }
            EventKind::Client(ClientEvent::BeliefEnded { tenure, why }) if *why != BeliefEnd::Released => {
                lines.extend(known.observed(event, *tenure, LineContent::Observed("owner", "lost")));
            }
            EventKind::Resource(ResourceEvent::Decided { tenure, access, .. }) => {
                let what = match access {
                    Access::Read { .. } => Some(LineContent::Observed("resource", "read")),
                    Access::Write { .. } | Access::Stage { .. } => {
                        Some(LineContent::Observed("resource", "write"))
                    }
                    Access::Charge { .. } => Some(LineContent::Observed("provider", "charge")),
                    // Do not export commits: they only make visible the writes that were already exported.
                    Access::Commit { .. } => None,
                };
                let if_version = match *access {
                    _ if !rules.checks_versions.contains(&access.site()) => None,
                    Access::Stage { parent, .. } => Some(parent),
                    _ => access.completed_from(),
                };
                let line = what.and_then(|what| known.observed(event, *tenure, what));
                lines.extend(line.map(|line| Line { if_version, ..line }));
            }
            _ => {}
        }
        if let Some((tenure, edge)) = state.changes().grant {
            let what = if edge == Boundary::Start { GRANTED } else { ENDED };
            lines.extend(known.observed(event, tenure, what));
        }
    }
    lines
}

/// `None` for calls that are not exported: status calls, and the nested calls of a re-entrant lock.
fn words(call: Call) -> Option<CallNames> {
    match call {
        Call::Acquire => Some(ACQUIRE),
        Call::Extend => Some(CallNames { name: "extend", begun: "extending", done: "extended" }),
        Call::Release => Some(CallNames { name: "release", begun: "releasing", done: "released" }),
        Call::Status | Call::Enter | Call::Leave => None,
    }
}

fn ended(call: CallNames, outcome: &Outcome) -> LineContent {
    match outcome {
        Outcome::Granted { .. } | Outcome::Extended { .. } | Outcome::Released => LineContent::Done(call),
        Outcome::Unknown => LineContent::Unknown(call),
        _ => LineContent::Refused(call),
    }
}

/// Facts about tenures that are known only at the end of a run.
struct TenureFacts {
    state: LockState,
    /// The tenure that each acquire created.
    of: BTreeMap<OpTag, TenureId>,
    tokens: BTreeMap<OpTag, u64>,
    /// The token that the service issued for each tenure.
    issued_tokens: BTreeMap<TenureId, u64>,
}

impl TenureFacts {
    fn of(roster: &Arc<Roster>, rules: &Arc<Rules>, events: &[Event]) -> TenureFacts {
        let mut state = LockState::new(roster.clone(), rules.clone());
        let (mut of, mut tokens, mut issued_tokens) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        let mut never_received = BTreeSet::new();
        for event in events {
            state.take(event);
            match &event.kind {
                EventKind::Client(ClientEvent::BeliefStarted { tag, tenure, .. }) => {
                    of.insert(*tag, *tenure);
                }
                EventKind::Client(ClientEvent::Returned {
                    tag,
                    outcome: Outcome::Granted { token: Some(token), .. },
                    ..
                }) => drop(tokens.insert(*tag, token.0)),
                EventKind::Tenure(TenureEvent::Granted { tenure, token: Some(token), .. }) => {
                    issued_tokens.entry(*tenure).or_insert(token.0);
                }
                EventKind::Tenure(TenureEvent::Gone { tenure, reason: EndReason::NeverPromised, .. }) => {
                    never_received.insert(*tenure);
                }
                _ => {}
            }
        }
        // Do not export tokens that no owner received, because the service may legitimately issue them again.
        issued_tokens.retain(|tenure, _| !never_received.contains(tenure));
        TenureFacts { state, of, tokens, issued_tokens }
    }

    fn call(&self, event: &Event, tag: OpTag, lock: LockId, what: LineContent) -> Line {
        let id = self.of.get(&tag.of_attempt());
        let tenure = id.and_then(|id| self.state.tenure(*id));
        let is_grant = what == LineContent::Done(ACQUIRE);
        Line {
            at: event.at,
            who: who(tag),
            lock,
            what,
            shared: tenure.is_some_and(|tenure| tenure.mode == Mode::Shared),
            is_refused: false,
            token: self.tokens.get(&tag).copied().filter(|_| is_grant),
            tenure: tenure.filter(|_| is_grant).and_then(|tenure| tenure.rank),
            if_version: None,
        }
    }

    /// Exports an event that is not a call. Grants of semaphore permits are skipped, because the history
    /// format cannot say which permit was granted.
    fn observed(&self, event: &Event, id: TenureId, what: LineContent) -> Option<Line> {
        let tenure = self.state.tenure(id)?;
        if tenure.mode == Mode::Permit && matches!(what, GRANTED | ENDED) {
            return None;
        }
        let token = match &event.kind {
            EventKind::Resource(ResourceEvent::Decided { token, .. }) => token.map(|token| token.0),
            _ => self.issued_tokens.get(&id).copied().filter(|_| what == GRANTED),
        };
        let (who, shared) = (who(tenure.attempt), tenure.mode == Mode::Shared);
        let is_refused =
            matches!(event.kind, EventKind::Resource(ResourceEvent::Decided { accepted: false, .. }));
        Some(Line {
            at: event.at,
            who,
            lock: tenure.lock,
            what,
            shared,
            is_refused,
            token,
            tenure: tenure.rank,
            if_version: None,
        })
    }
}

/// The name of an owner. After its first restart, `c1.1` is called `c1.1~2`.
fn name(roster: &Roster, (owner, restarts): OwnerIncarnation) -> String {
    let again = if restarts > 0 { format!("~{}", restarts + 1) } else { String::new() };
    format!("{}{again}", roster.owner(owner))
}
