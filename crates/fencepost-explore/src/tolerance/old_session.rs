//! A holder whose session is older than its tenure. However short its work is, it can then end just before a renewal.
//! Long work can begin there, so that one fault holds up both the news of the grant and that renewal.

use super::ends::exchange;
use super::recipe::{Recipe, Rivals, Work};
use super::recording::{record, record_with_run};
use super::runner::Runner;
use super::stage::Speed;
use super::starts::Turn;
use super::tenure::Tenure;
use crate::search::named_in_order;
use fencepost_model::Span;
use fencepost_sim::{FaultPlaceKind, RunResult};

/// The number of halvings that find the renewal, to a thousandth of the lease.
const HALVINGS: u32 = 10;
/// The calls from opening a session to the end of the work, with the previous holder's release, and some to spare.
const CALLS_OF_A_TURN: u64 = 6;
/// The calls from the end of the previous holder's work to the grant.
const CALLS_OF_A_HAND_OVER: u64 = 2;
/// Work is long if it takes at least the interval of the renewals, divided by this.
const LONG_WORK: u64 = 2;

/// The tenures that end, or begin, just before their session is renewed.
pub(super) fn before_renewal(runner: &mut Runner<'_>) -> Result<Vec<Tenure>, String> {
    if !runner.target.variant.features().keep_alive || runner.stage.written.workload.is_scheduled() {
        return Ok(Vec::new());
    }
    let mut tenures = Vec::from_iter(after_absence(runner)?);
    tenures.extend(after_wait(runner)?);
    Ok(tenures)
}

fn short_work(rivals: Rivals) -> Recipe {
    Recipe { speed: Speed::Fastest, work: Work::Shortest, rivals }
}

/// The tenures of a client that has opened its session, and has then waited until just before a renewal.
fn after_wait(runner: &mut Runner<'_>) -> Result<Vec<Tenure>, String> {
    let interval = runner.target.variant.configured_renewal();
    // A fault that waits for an event would strike the long work that only stands for a queue.
    let Some(interval) = interval.filter(|_| !runner.faults.has_fixed() && !runner.is_over()) else {
        return Ok(Vec::new());
    };
    // All clients open their sessions just before the first grant.
    let prompt = record(runner, 0, short_work(Rivals::Racing(2)))?;
    let Some(opened) = prompt.first_grant else { return Ok(Vec::new()) };
    let plan = &prompt.world.plan;
    let mut all = Vec::new();

    let turn = plan.workload.hold.max() + exchange(plan).saturating_mul(CALLS_OF_A_TURN);
    if turn < interval {
        let until = opened + interval.saturating_sub(turn);
        all.push(record(runner, 0, short_work(Rivals::Waiting(until)))?);
    }

    let longest_work = runner.stage.written.workload.hold.max();
    if longest_work.saturating_mul(LONG_WORK) >= interval {
        let hand_over = exchange(plan).saturating_mul(CALLS_OF_A_HAND_OVER);
        let renewal = Span((longest_work + hand_over).0.next_multiple_of(interval.0));
        let rivals = Rivals::Waiting(opened + renewal.saturating_sub(hand_over));
        all.push(record(runner, 0, Recipe { speed: Speed::Fastest, work: Work::Longest, rivals })?);
    }
    Ok(all)
}

/// The tenure of a client that comes back as late as it can without renewing its session.
///
/// No event says how much of a session's lease is left. But a client that renews its session, or replaces it, sends more
/// messages than one that comes back sooner.
fn after_absence(runner: &mut Runner<'_>) -> Result<Option<Tenure>, String> {
    let plan = &runner.stage.written;
    if plan.workload.per_owner == Some(1) {
        return Ok(None);
    }
    // A client that came back sooner would wait for its rival, which takes messages too.
    let mut absence = plan.workload.hold.min() + exchange(plan);
    let lease = runner.target.lease();
    let Some(soonest) = Comeback::after(runner, absence)? else { return Ok(None) };
    let is_unrenewed = |it: &Comeback| it.messages <= soonest.messages;
    if Comeback::after(runner, absence + lease)?.as_ref().is_some_and(is_unrenewed) {
        return Ok(None);
    }
    let mut latest = None;
    for halving in 1..=HALVINGS {
        let longer = absence + Span(lease.0 >> halving);
        if let Some(comeback) = Comeback::after(runner, longer)?.filter(is_unrenewed) {
            absence = longer;
            latest = Some(comeback.tenure);
        }
    }
    Ok(latest)
}

/// A client's second tenure.
struct Comeback {
    tenure: Tenure,
    /// The number of messages that it has sent from its first release to its second.
    messages: usize,
}

impl Comeback {
    /// `None` if the client did not get the lock twice, or if the search is over.
    fn after(runner: &mut Runner<'_>, absence: Span) -> Result<Option<Comeback>, String> {
        if runner.is_over() {
            return Ok(None);
        }
        let (tenure, run) = record_with_run(runner, 0, short_work(Rivals::Returning(absence)))?;
        let messages = messages_between_releases(&run, &tenure.client);
        Ok(messages.map(|messages| Comeback { tenure, messages }))
    }
}

fn messages_between_releases(run: &RunResult, client: &str) -> Option<usize> {
    let mut turns = Turn::all_in(run).into_iter().filter(|turn| turn.client(run) == client);
    let period = turns.next()?.released..turns.next()?.released;
    let own = named_in_order(&run.places, &run.roster).filter(|it| it.process == client);
    let sent = own.filter(|it| matches!(it.place.what, FaultPlaceKind::Sent { .. }));
    Some(sent.filter(|it| period.contains(&it.place.at)).count())
}
