//! Measures how long a lock stays unavailable after its holder dies.

use fencepost_check::Timeline;
use fencepost_explore::margin::{FailingRun, numbered};
use fencepost_explore::search::{NamedPlaces, SearchTarget};
use fencepost_explore::tolerance::{PlaceSample, first_holder};
use fencepost_model::{
    ClientEvent, Event, EventKind, Fault, OwnerId, Plan, PlannedFault, ProcessRole, Span, Target, WorldEvent,
    property_name,
};
use fencepost_sim::RunResult;
use fencepost_sweep::{StopFlag, in_parallel};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The results of killing the lock's holder at each point of a run in turn.
#[derive(Clone, Debug)]
pub struct TakeOver {
    pub placements: usize,
    /// The longest time until the next grant; `None` if nobody got the lock in some run.
    pub longest: Option<Span>,
    /// A run in which nobody else got the lock, with its violation of `progress`.
    pub failing_run: Option<FailingRun>,
    /// The properties that broke, each with the first run that shows it.
    pub harm: BTreeMap<&'static str, FailingRun>,
}

/// Kills the first holder at each point of the fault-free run in turn. Measures how long the others wait, and
/// checks the properties in `harm`.
pub(crate) fn take_over(
    target: &SearchTarget<'_>,
    harm: &'static [&'static str],
    places: PlaceSample,
    threads: usize,
    stop: &StopFlag,
) -> Result<TakeOver, String> {
    let baseline = Arc::new(target.fault_free_plan(0));
    let recorded = target.history_with_places(&baseline)?;
    let client = first_holder(&recorded);
    let deaths: Vec<Vec<PlannedFault>> = places.of(deaths(&recorded, &client)).collect();
    let parts = in_parallel(&deaths, target.threads(threads), |part| {
        let mut found = TakeOver::none();
        for faults in part.iter().take_while(|_| !stop.is_raised()) {
            let plan = Arc::new(Plan { faults: faults.clone(), ..Plan::clone(&baseline) });
            found.add(&target.history(&plan)?, &plan, &client, harm);
        }
        Ok(found)
    })?;
    Ok(parts.into_iter().fold(TakeOver::none(), TakeOver::merge))
}

impl TakeOver {
    fn none() -> TakeOver {
        TakeOver { placements: 0, longest: Some(Span::ZERO), failing_run: None, harm: BTreeMap::new() }
    }

    /// Adds the result of one run in which `client` was killed. Violations of the properties in `harm` are
    /// recorded.
    fn add(&mut self, run: &RunResult, plan: &Arc<Plan>, client: &str, harm: &'static [&'static str]) {
        self.placements += 1;
        for property in harm {
            if !self.harm.contains_key(property)
                && let Some(failing_run) = failing_run_of(run, plan, property)
            {
                self.harm.insert(property, failing_run);
            }
        }
        let waited = waited(run, client);
        match waited {
            Waited::NotLeftBehind => {}
            Waited::For(span) => self.longest = self.longest.map(|longest| longest.max(span)),
            Waited::Forever => {
                self.longest = None;
                self.failing_run =
                    self.failing_run.take().or_else(|| failing_run_of(run, plan, property_name::PROGRESS));
            }
        }
    }

    /// Combines two sets of results: keeps the longer wait, and the earlier failing run for each property.
    fn merge(mut self, later: TakeOver) -> TakeOver {
        self.placements += later.placements;
        self.longest = self.longest.zip(later.longest).map(|(one, other)| one.max(other));
        self.failing_run = self.failing_run.or(later.failing_run);
        for (property, failing_run) in later.harm {
            self.harm.entry(property).or_insert(failing_run);
        }
        self
    }
}

/// Plans the death of `client` at each of its injection points in a recorded run. Returns one fault list per
/// point; the client never restarts.
fn deaths(recorded: &RunResult, client: &str) -> Vec<Vec<PlannedFault>> {
    let places = NamedPlaces::of(recorded).involving(client).after_first_election(recorded);
    let own = places.points().filter(|place| place.role == ProcessRole::Client);
    let kill = Fault::Kill { who: Target::Named(client.to_owned()), restart_after: None };
    own.map(|place| numbered(1, &place.placement(), [kill.clone()])).collect()
}

/// The first violation of a property in a run.
pub(crate) fn failing_run_of(run: &RunResult, plan: &Arc<Plan>, property: &str) -> Option<FailingRun> {
    let violation = run.judgement.of(property)?.violations().first()?.clone();
    Some(FailingRun { plan: plan.clone(), violation, roster: run.roster.clone() })
}

/// The time that other clients waited for a dead client's lock.
enum Waited {
    /// The client did not hold the lock when it died.
    NotLeftBehind,
    For(Span),
    Forever,
}

fn waited(run: &RunResult, client: &str) -> Waited {
    let of_client = |owner: OwnerId| run.roster.process(run.roster.process_of(owner)) == client;
    let is_death = |event: &Event| matches!(event.kind, EventKind::World(WorldEvent::Killed { process }) if run.roster.process(process) == client);
    let Some(death) = run.history.iter().position(is_death) else { return Waited::NotLeftBehind };
    let beliefs = Timeline::of(&run.roster, &run.history).beliefs;
    let (before, after) = beliefs.split_at(beliefs.partition_point(|belief| belief.from < death));
    if before.is_empty() || !before.iter().all(|belief| of_client(belief.owner)) {
        return Waited::NotLeftBehind;
    }
    let Some(next) = after.iter().find(|belief| !of_client(belief.owner)) else { return Waited::Forever };
    // Measure the wait from the old holder's death or the next holder's request, whichever came later.
    let request = run.history[death..next.from].iter().rfind(|event| matches!(event.kind, EventKind::Client(ClientEvent::Invoked { tag, .. }) if tag.owner == next.owner));
    Waited::For(run.history[next.from].at.since(request.unwrap_or(&run.history[death]).at))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Merging keeps the longest wait, and a wait that never ends outranks all others.
    #[test]
    fn the_worst_death_counts() {
        let waited = |seconds: Option<u64>| TakeOver {
            placements: 2,
            longest: seconds.map(Span::from_secs),
            ..TakeOver::none()
        };
        for order in [[3, 5, 4], [5, 3, 4]] {
            let all = order
                .into_iter()
                .map(|seconds| waited(Some(seconds)))
                .fold(TakeOver::none(), TakeOver::merge);
            assert_eq!((all.placements, all.longest), (6, Some(Span::from_secs(5))));
        }
        assert_eq!(waited(Some(3)).merge(waited(None)).longest, None);
        assert_eq!(waited(None).merge(waited(Some(3))).longest, None);
    }
}
