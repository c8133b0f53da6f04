//! Generates small random histories that are almost correct. Both the lock and its owners occasionally
//! misbehave. Then some tokens are swapped or repeated, and some outcomes are lost.

use super::random::Rng;
use super::{belief_oracle, effect_oracle, set_oracle};
use fencepost_history::{
    Action, Atom, CallValue, HistoryEvent, HistoryOwnerId, HistoryRules, LeaseTerm, Model, ObjectId, Phase,
    Stamp,
};
use fencepost_model::Span;

#[derive(Clone, Copy, Debug)]
pub struct Family {
    pub name: &'static str,
    pub model: &'static str,
    /// The lease. For scale, generated events are 10 ns apart.
    pub lease: LeaseTerm,
    /// Largest difference between two clocks, in nanoseconds.
    pub error: Option<u64>,
    /// Whether owners make further calls after an unknown outcome.
    pub continues_after_unknown: bool,
    pub view: View,
}

/// The aspect of a history that a test checks. Each aspect has its own brute-force oracle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum View {
    /// Is there a legal order of the calls?
    Calls,
    /// Did two owners think at the same time that they held the lock?
    Belief,
    /// Did the resource accept a write of an older tenure after an operation of a newer one?
    Effect,
    /// Did a set lose an element, or show it late?
    Set,
}

const fn family(name: &'static str, model: &'static str) -> Family {
    Family {
        name,
        model,
        lease: LeaseTerm::Never,
        error: None,
        continues_after_unknown: false,
        view: View::Calls,
    }
}

const fn continuing(name: &'static str, model: &'static str) -> Family {
    Family { continues_after_unknown: true, ..family(name, model) }
}

const fn leased(name: &'static str, model: &'static str, lease: LeaseTerm, error: Option<u64>) -> Family {
    Family { lease, error, ..family(name, model) }
}

const fn of(nanos: u64) -> LeaseTerm {
    LeaseTerm::Of(Span(nanos))
}

pub const FAMILIES: &[Family] = &[
    family("mutex", "mutex"),
    family("owned-mutex", "owned-mutex"),
    family("fenced", "fenced"),
    family("reentrant", "reentrant:2"),
    family("reentrant-fenced", "reentrant-fenced:2"),
    family("semaphore", "semaphore:2"),
    family("ownerless-semaphore", "ownerless-semaphore:2"),
    family("rw", "rw"),
    family("cas-register", "cas-register"),
    leased("fenced, lease", "fenced", of(60), None),
    leased("owned-mutex, lease", "owned-mutex", of(45), None),
    leased("fenced, lease unknown", "fenced", LeaseTerm::Unknown, None),
    leased("owned-mutex, lease unknown", "owned-mutex", LeaseTerm::Unknown, None),
    leased("fenced, clocks off", "fenced", LeaseTerm::Never, Some(25)),
    leased("owned-mutex, clocks off", "owned-mutex", LeaseTerm::Never, Some(25)),
    leased("rw, clocks off", "rw", LeaseTerm::Never, Some(25)),
    leased("owned-mutex, lease, clocks off", "owned-mutex", of(65), Some(25)),
    continuing("fenced, owners go on", "fenced"),
    continuing("reentrant, owners go on", "reentrant-fenced:2"),
    continuing("semaphore, owners go on", "semaphore:2"),
    continuing("rw, owners go on", "rw"),
    Family { lease: LeaseTerm::Unknown, ..continuing("fenced, lease unknown, go on", "fenced") },
    Family { view: View::Belief, ..family("belief", "owned-mutex") },
    Family { view: View::Belief, ..family("belief, rw", "rw") },
    Family { view: View::Belief, ..leased("belief, lease", "fenced", of(60), None) },
    Family { view: View::Belief, ..leased("belief, lease unknown", "fenced", LeaseTerm::Unknown, None) },
    Family { view: View::Effect, ..family("effect", "fenced") },
    Family { view: View::Set, ..family("set-full", "set-full") },
];

impl Family {
    pub fn rules(&self) -> HistoryRules {
        HistoryRules {
            lease: self.lease,
            clock_error: self.error.map(Span),
            order_shows_beliefs: self.view == View::Belief,
            search: self.continues_after_unknown,
            ..HistoryRules::of(self.model.parse().unwrap())
        }
    }
}

struct Open {
    asked: Stamp,
    action: Action,
    value: CallValue,
    outcome: Option<(Phase, Option<u64>, CallValue)>,
}

#[derive(Default)]
struct Service {
    /// Each owner's current hold count; negative if it holds it in shared mode.
    has: [i64; 4],
    token: u64,
    given: [u64; 4],
    register: Atom,
}

pub fn history(family: &Family, number: u64) -> Vec<HistoryEvent> {
    let model: Model = family.model.parse().unwrap();
    let mut rng = Rng(number.wrapping_mul(0xD134_2543_DE82_EF95) ^ family.name.len() as u64);
    match family.view {
        View::Calls => calls(model, family, &mut rng),
        View::Belief => belief_oracle::with_losses(calls(model, family, &mut rng), &mut rng),
        View::Effect => effect_oracle::history(&mut rng),
        View::Set => set_oracle::history(&mut rng),
    }
}

fn calls(model: Model, family: &Family, rng: &mut Rng) -> Vec<HistoryEvent> {
    let owners = 2 + rng.below(2) as usize;
    let mut service = Service::default();
    let mut open: Vec<Option<Open>> = (0..owners).map(|_| None).collect();
    let mut silent = vec![false; owners];
    let mut events: Vec<HistoryEvent> = Vec::new();
    let calls = 3 + rng.below(6);
    let mut made = 0;
    for _ in 0..80 {
        let who = rng.below(owners as u64) as usize;
        // Occasionally expire a lease without logging it.
        if family.lease != LeaseTerm::Never && rng.percent(3) {
            service.has[who] = 0;
        }
        if silent[who] {
            continue;
        }
        match &mut open[who] {
            None if made == calls => {}
            None => {
                made += 1;
                let action = choose_action(model, family, &service, who, rng);
                let value = argument(action, rng);
                let asked = push(&mut events, who, action, Phase::Invoke, None, None, value.clone());
                open[who] = Some(Open { asked, action, value, outcome: None });
            }
            Some(call) if call.outcome.is_none() => {
                let outcome = service.serve(model, who, call.action, &call.value, rng);
                if outcome.0 == Phase::Ok || rng.percent(40) {
                    call.outcome = Some(outcome);
                }
            }
            Some(_) => {
                let Open { asked, action, value, outcome } = open[who].take().unwrap();
                let (mut phase, mut token, mut result) = outcome.unwrap();
                if rng.percent(15) {
                    (phase, token, result) = (Phase::Info, None, value);
                    silent[who] = !family.continues_after_unknown;
                    // Sometimes omit the call's completion, as if the process had crashed.
                    if rng.percent(30) && !family.continues_after_unknown {
                        continue;
                    }
                }
                push(&mut events, who, action, phase, token, Some(asked), result);
            }
        }
    }
    corrupt_tokens(&mut events, rng);
    events
}

fn choose_action(model: Model, family: &Family, service: &Service, who: usize, rng: &mut Rng) -> Action {
    if model == Model::CasRegister {
        return [Action::Read, Action::Write, Action::Cas][rng.below(3) as usize];
    }
    let acquire = match model {
        Model::Rw if rng.percent(50) => Action::AcquireShared,
        _ => Action::Acquire,
    };
    if family.lease != LeaseTerm::Never && service.has[who] != 0 && rng.percent(25) {
        return Action::Extend;
    }
    let sensible = if service.has[who] != 0 { Action::Release } else { acquire };
    let other = if sensible == Action::Release { acquire } else { Action::Release };
    if rng.percent(80) { sensible } else { other }
}

fn argument(action: Action, rng: &mut Rng) -> CallValue {
    let mut number = || Atom::Int(rng.below(3) as i64);
    match action {
        Action::Write => CallValue::One(number()),
        Action::Cas => CallValue::Pair(number(), number()),
        _ => CallValue::None,
    }
}

/// Appends an event, 10 ns after the previous one, and returns its stamp.
pub fn push(
    events: &mut Vec<HistoryEvent>,
    who: usize,
    action: Action,
    phase: Phase,
    token: Option<u64>,
    invoked: Option<Stamp>,
    value: CallValue,
) -> Stamp {
    let n = events.len() as u64;
    let stamp = Stamp { n, line: n + 1, at: Some(n as i64 * 10) };
    let (key, who) = (ObjectId(0), HistoryOwnerId(who as u32));
    events.push(HistoryEvent { stamp, invoked, key, who, action, phase, token, tenure: None, value });
    stamp
}

impl Service {
    fn serve(
        &mut self,
        model: Model,
        who: usize,
        action: Action,
        value: &CallValue,
        rng: &mut Rng,
    ) -> (Phase, Option<u64>, CallValue) {
        let misbehaves = rng.percent(8);
        let done = |token| (Phase::Ok, token, value.clone());
        let refused = (Phase::Fail, None, value.clone());
        let others = |wanted: i64| {
            let others = self.has.iter().enumerate().filter(|(other, _)| *other != who);
            others.map(|(_, has)| if wanted < 0 && *has < 0 { 0 } else { has.abs() }).sum::<i64>()
        };
        match action {
            Action::Acquire | Action::AcquireShared => {
                let sign = if action == Action::AcquireShared { -1 } else { 1 };
                let (room, mine) = match model {
                    Model::Semaphore(_) | Model::OwnerlessSemaphore(_) => {
                        (others(1) + self.has[who] < 2, true)
                    }
                    Model::Reentrant(_) | Model::ReentrantFenced(_) => (others(1) == 0, self.has[who] < 2),
                    _ => (others(sign) == 0, self.has[who] == 0),
                };
                if !(misbehaves || room && mine) {
                    return refused;
                }
                if self.has[who] == 0 {
                    self.token += 1;
                    self.given[who] = self.token;
                }
                self.has[who] += sign;
                let fenced = matches!(model, Model::Fenced | Model::ReentrantFenced(_)) && rng.percent(95);
                done(fenced.then_some(self.given[who]))
            }
            Action::Release => {
                let ownerless = matches!(model, Model::Mutex | Model::OwnerlessSemaphore(_));
                let holder = if self.has[who] == 0 && ownerless {
                    (0..self.has.len()).find(|other| self.has[*other] != 0).unwrap_or(who)
                } else {
                    who
                };
                if self.has[holder] == 0 && !misbehaves || rng.percent(5) {
                    return refused;
                }
                self.has[holder] -= self.has[holder].signum();
                done(None)
            }
            Action::Extend if self.has[who] != 0 || misbehaves => done(None),
            Action::Read if misbehaves => (Phase::Ok, None, CallValue::One(Atom::Int(rng.below(3) as i64))),
            Action::Read => (Phase::Ok, None, CallValue::One(self.register)),
            Action::Write => {
                let CallValue::One(new) = value else { return refused };
                self.register = *new;
                done(None)
            }
            Action::Cas => {
                let CallValue::Pair(old, new) = value else { return refused };
                if self.register != *old && !misbehaves {
                    return refused;
                }
                self.register = *new;
                done(None)
            }
            _ => refused,
        }
    }
}

/// Sometimes swaps two tokens, or repeats one.
fn corrupt_tokens(events: &mut [HistoryEvent], rng: &mut Rng) {
    let tokens: Vec<usize> = (0..events.len()).filter(|place| events[*place].token.is_some()).collect();
    if tokens.len() < 2 || !rng.percent(25) {
        return;
    }
    let first = tokens[rng.below(tokens.len() as u64) as usize];
    let second = tokens[rng.below(tokens.len() as u64) as usize];
    if rng.percent(50) {
        let token = events[first].token;
        events[first].token = std::mem::replace(&mut events[second].token, token);
    } else {
        events[first].token = events[second].token;
    }
}
