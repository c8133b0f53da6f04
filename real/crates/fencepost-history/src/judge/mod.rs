//! Judges recorded histories. Each model has its own algorithm:
//!
//! | model | algorithm | memory grows with |
//! | --- | --- | --- |
//! | `owned-mutex`, `fenced`, `reentrant`, `reentrant-fenced`, `rw` | `tenures`: one pass | owners |
//! | `semaphore` | `semaphore`: one pass | owners |
//! | `mutex`, `ownerless-semaphore` | `ownerless`: earliest deadline first | calls |
//! | `cas-register` | `search` | calls |
//! | `set-full` | `set_full`: one pass | elements |
//!
//! Each lock of a history is judged separately. In addition, `belief` judges what owners believed,
//! and `resource` what the resource accepted. If the recorder logged them, `service` judges the
//! service's own grants, and `tokens` the tokens of numbered tenures.

mod belief;
mod calls;
mod fencing;
pub mod flaw;
mod idle;
mod owner_table;
mod ownerless;
mod resource;
mod search;
mod semaphore;
mod service;
mod set_full;
mod spec;
mod tenure_state;
mod tenures;
mod tokens;

use crate::{
    Action, HistoryEvent, HistoryOwnerId, HistoryRules, HistoryVerdict, LeaseTerm, Model, ObjectId, Phase,
    PropertyVerdict, Report, Stamp, Uncertainty,
};
use belief::Beliefs;
use calls::Calls;
use fencepost_model::property_name;
use flaw::{Flaw, FlawChoice, NoFlaw};
use idle::IdleLock;
use resource::Resource;
use semaphore::Semaphore;
use service::ServiceGrants;
use set_full::SetFull;
use std::collections::BTreeMap;
use tenures::{TenureRules, Tenures};
use tokens::Tokens;

/// The property name for models that get a single linearizability verdict.
const LINEARIZABLE: &str = "linearizable";

/// The number of locks in use at which idle ones are first looked for.
const FIRST_SHRINK: usize = 256;

/// Judges a history, event by event. The type parameter is for tests only: see [`flaw`].
pub struct HistoryJudge<F: FlawChoice = NoFlaw> {
    rules: HistoryRules,
    keys: BTreeMap<ObjectId, LockJudge<F>>,
    /// The locks that were used since they were last shrunk.
    active: Vec<ObjectId>,
    /// The length of `active` at which locks are shrunk next.
    next_shrink: usize,
    report: Report,
}

struct LockJudge<F> {
    judge: Algorithm<F>,
    /// Checks whether two owners thought they held the lock at once; `None` if the history cannot show that.
    beliefs: Option<Box<Beliefs<F>>>,
    is_active: bool,
    first_owner: HistoryOwnerId,
    service: Option<Box<ServiceGrants>>,
    tokens: Option<Box<Tokens>>,
    resource: Option<Box<Resource>>,
    provider: Option<Box<Resource>>,
    /// All calls of the history, kept so that a linearization search can settle unclear verdicts. `None` if
    /// that search is not enabled.
    all_calls: Option<Box<Calls>>,
}

enum Algorithm<F> {
    Tenures(Box<Tenures<F>>),
    Semaphore(Box<Semaphore<F>>),
    Whole(Box<Calls>),
    Set(Box<SetFull>),
    /// The remains of `Tenures` and of the beliefs, while nobody uses the lock.
    Idle(Box<IdleLock>),
}

impl HistoryJudge<NoFlaw> {
    pub fn new(rules: HistoryRules) -> HistoryJudge<NoFlaw> {
        HistoryJudge::flawed(rules)
    }
}

impl<F: FlawChoice> HistoryJudge<F> {
    pub fn flawed(rules: HistoryRules) -> HistoryJudge<F> {
        let clock_error = rules.clock_error.filter(|_| !F::has(Flaw::TrustsClocks));
        let rules = HistoryRules { clock_error, ..rules };
        HistoryJudge {
            rules,
            keys: BTreeMap::new(),
            active: Vec::new(),
            next_shrink: FIRST_SHRINK,
            report: Report::default(),
        }
    }

    /// Processes the next event. Events must be passed in the order in which they happened.
    pub fn take(&mut self, event: &HistoryEvent) {
        self.count(event);
        let lock = self.keys.entry(event.key).or_insert_with(|| LockJudge::new(&self.rules, event.who));
        self.report.has_shared_lock |= event.who != lock.first_owner;
        if !std::mem::replace(&mut lock.is_active, true) {
            lock.wake(&self.rules);
            self.active.push(event.key);
        }
        lock.take(event, &self.rules);
        if self.active.len() >= self.next_shrink {
            self.shrink(event.stamp);
        }
    }

    fn shrink(&mut self, now: Stamp) {
        self.active.retain(|key| {
            let lock = self.keys.get_mut(key).expect("an active lock is known");
            lock.is_active = !lock.shrink(now);
            lock.is_active
        });
        self.next_shrink = FIRST_SHRINK.max(2 * self.active.len());
    }

    /// Judges a history that is already in memory.
    pub fn judge(mut self, events: &[HistoryEvent]) -> Report {
        events.iter().for_each(|event| self.take(event));
        self.finish()
    }

    fn count(&mut self, event: &HistoryEvent) {
        let report = &mut self.report;
        report.events += 1;
        match event.phase {
            // Count the outcome as unknown until the call returns, which may never happen.
            Phase::Invoke => report.unknown += 1,
            Phase::Ok | Phase::Fail => {
                report.unknown -= u64::from(event.invoked.is_some());
                report.ended += 1;
                report.refused += u64::from(event.phase == Phase::Fail);
            }
            Phase::Info => {}
        }
    }

    pub fn finish(self) -> Report {
        let HistoryJudge { rules, keys, mut report, .. } = self;
        for (key, lock) in keys {
            for row in lock.finish(&rules, key) {
                match report.rows.iter_mut().find(|known| known.property == row.property) {
                    Some(known) => known.opinion.keep_worse(row.opinion),
                    None => report.rows.push(row),
                }
            }
        }
        report
    }
}

impl<F: FlawChoice> LockJudge<F> {
    fn new(rules: &HistoryRules, first_owner: HistoryOwnerId) -> LockJudge<F> {
        let kind = tenure_rules(rules.model);
        let judge = match (rules.model, kind) {
            (_, Some(kind)) => Algorithm::Tenures(Box::new(Tenures::new(kind, *rules))),
            (Model::Semaphore(permits), _) => {
                Algorithm::Semaphore(Box::new(Semaphore::new(permits.get(), *rules)))
            }
            (Model::SetFull, _) => Algorithm::Set(Box::default()),
            _ => Algorithm::Whole(Box::default()),
        };
        let is_one_pass = matches!(judge, Algorithm::Tenures(_) | Algorithm::Semaphore(_));
        let belief_rules = kind.filter(|_| rules.judges_beliefs());
        LockJudge {
            judge,
            beliefs: belief_rules.map(|kind| Box::new(Beliefs::new(kind, *rules))),
            service: None,
            is_active: false,
            first_owner,
            tokens: None,
            resource: None,
            provider: None,
            all_calls: (rules.search && is_one_pass).then(Box::default),
        }
    }

    fn take(&mut self, event: &HistoryEvent, rules: &HistoryRules) {
        if event.tenure.is_some() {
            self.tokens.get_or_insert_default().take::<F>(event);
        }
        if let Some(beliefs) = &mut self.beliefs {
            beliefs.take(event);
        }
        match event.action {
            Action::GuardedRead | Action::GuardedWrite => {
                return self.resource.get_or_insert_default().take::<F>(event);
            }
            Action::Charge => return self.provider.get_or_insert_default().take::<F>(event),
            Action::Granted | Action::GrantedShared | Action::Ended => {
                return self.service.get_or_insert_with(|| Box::new(ServiceGrants::new(rules))).take(event);
            }
            _ => {}
        }
        match &mut self.judge {
            Algorithm::Tenures(tenures) => tenures.take(event),
            Algorithm::Semaphore(semaphore) => semaphore.take(event),
            Algorithm::Whole(calls) => calls.take(event),
            Algorithm::Set(set) => set.take::<F>(event),
            Algorithm::Idle(_) => unreachable!("the lock was woken"),
        }
        if let Some(all_calls) = &mut self.all_calls {
            all_calls.take(event);
        }
    }

    fn finish(mut self, rules: &HistoryRules, key: ObjectId) -> Vec<PropertyVerdict> {
        self.wake(rules);
        let mut rows = match self.judge {
            Algorithm::Tenures(tenures) => tenures.finish(key),
            Algorithm::Semaphore(semaphore) => semaphore.finish(),
            Algorithm::Whole(calls) => vec![PropertyVerdict {
                property: LINEARIZABLE,
                opinion: linearize::<F>(rules, key, &calls.finish()),
            }],
            Algorithm::Set(set) => set.finish(key),
            Algorithm::Idle(_) => unreachable!("the lock was woken"),
        };
        let service = self.service.filter(|_| rules.model.is_exclusive());
        set_verdict(&mut rows, 0, property_name::EXCLUSIVE_GRANT, service.map(|service| service.finish(key)));
        if rules.model.has_tenures() {
            // Logged ends alone cannot show that no two owners believed at once, so they only add bad news.
            let is_shown =
                |belief: &HistoryVerdict| rules.order_shows_beliefs || belief.rank() > rows[0].opinion.rank();
            let belief = self.beliefs.map(|beliefs| beliefs.finish(key)).filter(is_shown).unwrap_or_default();
            set_verdict(&mut rows, 1, property_name::EXCLUSIVE_BELIEF, Some(belief));
        }
        let fencing = self
            .tokens
            .and_then(|tokens| tokens.finish())
            .filter(|_| tenure_rules(rules.model).is_some_and(|kind| kind.fenced));
        set_verdict(&mut rows, 2, property_name::FENCING, fencing);
        if let Some(all_calls) = self.all_calls {
            decide_by_search(rules, key, &mut rows, *all_calls);
        }
        // This may add two verdicts for one property, from the resource and from the provider. The caller
        // keeps the worse verdict.
        rows.extend([self.resource, self.provider].into_iter().flatten().map(|it| it.finish()));
        rows
    }
}

/// Replaces the verdict on a property, or inserts it at index `place` if there is none.
fn set_verdict(
    rows: &mut Vec<PropertyVerdict>,
    place: usize,
    property: &'static str,
    opinion: Option<HistoryVerdict>,
) {
    let Some(opinion) = opinion else { return };
    match rows.iter_mut().find(|row| row.property == property) {
        Some(row) => row.opinion = opinion,
        None => rows.insert(place.min(rows.len()), PropertyVerdict { property, opinion }),
    }
}

/// The features of this lock model: re-entry depth, fencing tokens and shared mode. `None` if the model is
/// not a lock with an owner.
fn tenure_rules(model: Model) -> Option<TenureRules> {
    let kind = |depth, fenced, shared| Some(TenureRules { depth, fenced, shared });
    match model {
        Model::OwnedMutex => kind(1, false, false),
        Model::Fenced => kind(1, true, false),
        Model::Reentrant(depth) => kind(depth.get(), false, false),
        Model::ReentrantFenced(depth) => kind(depth.get(), true, false),
        Model::Rw => kind(1, false, true),
        _ => None,
    }
}

fn linearize<F: FlawChoice>(rules: &HistoryRules, key: ObjectId, calls: &[calls::Call]) -> HistoryVerdict {
    match rules.model {
        Model::Mutex => ownerless::judge::<F>(key, 1, calls),
        Model::OwnerlessSemaphore(permits) => ownerless::judge::<F>(key, permits.get(), calls),
        model => search::judge(key, model, calls, rules.max_search_steps),
    }
}

/// Tries to settle verdicts that the one-pass check left unclear, by searching for a linearization. The
/// search does not model expired or lost locks. So if it finds no legal order, the verdict stays unclear
/// whenever such a lock could be the reason.
fn decide_by_search(rules: &HistoryRules, key: ObjectId, rows: &mut [PropertyVerdict], all_calls: Calls) {
    let is_open =
        |row: &PropertyVerdict| matches!(row.opinion, HistoryVerdict::Unclear(Uncertainty::NeedsSearch(_)));
    if !rows.iter().any(is_open) {
        return;
    }
    let calls = all_calls.finish();
    let found = search::judge(key, rules.model, &calls, rules.max_search_steps);
    let other_doubts =
        rows.iter().any(|row| matches!(row.opinion, HistoryVerdict::Unclear(_)) && !is_open(row));
    let knows_all = !other_doubts
        && rules.lease == LeaseTerm::Never
        && rules.error() == 0
        && calls.iter().all(|call| call.action != Action::Lost);
    for row in rows {
        let HistoryVerdict::Unclear(Uncertainty::NeedsSearch(example)) = &row.opinion else { continue };
        row.opinion = match found {
            HistoryVerdict::Violated(_) if knows_all => HistoryVerdict::Violated(example.clone()),
            HistoryVerdict::Violated(_) => continue,
            _ => found.clone(),
        };
    }
}
