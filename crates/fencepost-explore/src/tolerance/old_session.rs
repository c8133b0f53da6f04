//! A holder whose session is older than its tenure. However short its work is, it can then end just before a renewal.
//!
//! No event says how much of a session's lease is left. But a client that renews its session, or replaces it, sends more
//! messages than one whose session is younger.

use super::ends::exchange;
use super::runner::Runner;
use super::stage::Speed;
use super::starts::Turn;
use super::tenures::{Recipe, Rivals, Tenure, Work, record_with_run};
use crate::search::named_in_order;
use fencepost_model::{Instant, Span};
use fencepost_sim::{FaultPlaceKind, RunResult};

/// The number of halvings that find the renewal, to a thousandth of the lease.
const HALVINGS: u32 = 10;

/// The way in which a session gets old.
#[derive(Clone, Copy)]
enum Ageing {
    /// The client keeps it between two tenures.
    Absence,
    /// The client opens it, and then waits for its turn.
    Wait,
}

/// The tenure with the oldest session that has not been renewed. `None` if no session is older than its tenure.
pub(super) fn before_renewal(runner: &mut Runner<'_>) -> Result<Option<Tenure>, String> {
    let workload = &runner.stage.written.workload;
    if !runner.target.variant.features().keep_alive || workload.is_scheduled() {
        return Ok(None);
    }
    if workload.per_owner != Some(1)
        && let Some(tenure) = oldest(runner, Ageing::Absence)?
    {
        return Ok(Some(tenure));
    }
    // A fault that waits for an event would strike the long work that only stands for a queue.
    if runner.faults.has_fixed() { Ok(None) } else { oldest(runner, Ageing::Wait) }
}

fn oldest(runner: &mut Runner<'_>, ageing: Ageing) -> Result<Option<Tenure>, String> {
    let plan = &runner.stage.written;
    // A client that came back sooner would wait for its rival, which takes messages too.
    let mut age = plan.workload.hold.min() + exchange(plan);
    let lease = runner.target.lease();
    let Some(youngest) = Aged::by(runner, ageing, age)? else { return Ok(None) };
    let is_unrenewed = |it: &Aged| it.messages <= youngest.messages;
    if Aged::by(runner, ageing, age + lease)?.as_ref().is_some_and(is_unrenewed) {
        return Ok(None);
    }
    let mut oldest = None;
    for halving in 1..=HALVINGS {
        let older = age + Span(lease.0 >> halving);
        if let Some(aged) = Aged::by(runner, ageing, older)?.filter(is_unrenewed) {
            age = older;
            oldest = Some(aged.tenure);
        }
    }
    Ok(oldest)
}

/// A tenure with an old session.
struct Aged {
    tenure: Tenure,
    /// The number of messages that its client has sent until its release, as far as they can keep a session alive.
    messages: usize,
}

impl Aged {
    /// `None` if the client did not get the lock, or if the search is over.
    fn by(runner: &mut Runner<'_>, ageing: Ageing, time: Span) -> Result<Option<Aged>, String> {
        if runner.is_over() {
            return Ok(None);
        }
        let rivals = match ageing {
            Ageing::Absence => Rivals::Returning(time),
            Ageing::Wait => Rivals::Waiting(time),
        };
        let (tenure, run) =
            record_with_run(runner, 0, Recipe { speed: Speed::Fastest, work: Work::Shortest, rivals })?;
        let messages = ageing.messages(&run, &tenure.client);
        Ok(messages.map(|messages| Aged { tenure, messages }))
    }
}

impl Ageing {
    fn messages(self, run: &RunResult, client: &str) -> Option<usize> {
        let mut turns = Turn::all_in(run).into_iter().filter(|turn| turn.client(run) == client);
        let period = match self {
            Ageing::Absence => turns.next()?.released..turns.next()?.released,
            Ageing::Wait => Instant::START..turns.next()?.released,
        };
        let counts = |what: &FaultPlaceKind| match (self, what) {
            // A waiting client also asks for the lock again and again.
            (Ageing::Wait, FaultPlaceKind::Sent { label, .. }) => *label == "extend",
            _ => matches!(what, FaultPlaceKind::Sent { .. }),
        };
        let own = named_in_order(&run.places, &run.roster).filter(|it| it.process == client);
        Some(own.filter(|it| counts(&it.place.what) && period.contains(&it.place.at)).count())
    }
}
