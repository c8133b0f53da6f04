//! The passes of shrinking: each one proposes smaller scenarios to try.

use super::attempts::Attempts;
use super::numbers::{is_empty, simpler_times, step_of, times_of};
use super::scenario_draft::ScenarioDraft;
use crate::search::names_any_client;
use fencepost_model::{Fault, FaultParameter, Instant, Placement, Plan, PlannedFault, Span, Split, Target};
use fencepost_sim::{FaultOutcome, RunResult};
use toml::Value;

/// The maximum number of rounds through all passes. One pass may enable further steps in the others.
const MAX_ROUNDS: usize = 8;

/// Derives smaller scenarios from a draft, smallest first.
type Pass = fn(&ScenarioDraft, &LastRun<'_>) -> Vec<ScenarioDraft>;

/// The shrinking passes, in the order in which they run. Passes that help readability most come first.
const PASSES: &[Pass] = &[
    ends_early,
    without_idle_faults,
    fewer_faults,
    named_targets,
    two_sides,
    fewer_clients,
    fewer_owners,
    fewer_operations,
    without_optional_calls,
    exact_clocks,
    constants,
    shorter_times,
    smaller_steps,
    renumbered_clients,
];

/// The result of the last run of the smallest scenario so far. Shrinking passes use it to choose what to
/// remove.
struct LastRun<'a> {
    fault_outcomes: &'a [FaultOutcome],
    /// The time of the last violation that has to be kept.
    at: Span,
    plan: &'a Plan,
}

/// Shrinks a draft scenario until no pass can make it smaller. Returns it with its run.
pub(super) fn smallest(
    mut draft: ScenarioDraft,
    mut run: RunResult,
    attempts: &mut Attempts<'_>,
) -> (ScenarioDraft, RunResult) {
    for _ in 0..MAX_ROUNDS {
        let before = attempts.succeeded;
        for pass in PASSES {
            exhaust(*pass, &mut draft, &mut run, attempts);
        }
        if attempts.succeeded == before || attempts.must_stop() {
            break;
        }
    }
    // The last steps may have made a fault needless, so this is never cut short for its steps.
    let steps_left = attempts.steps_left;
    attempts.steps_left = steps_left.map(|_| u64::MAX);
    for pass in [named_targets, two_sides, without_idle_faults, fewer_faults] {
        exhaust(pass, &mut draft, &mut run, attempts);
    }
    attempts.steps_left = steps_left;
    (draft, run)
}

/// Repeats one pass as long as it makes the scenario smaller.
fn exhaust(pass: Pass, draft: &mut ScenarioDraft, run: &mut RunResult, attempts: &mut Attempts<'_>) {
    while let Some(plan) = attempts.plan_of(draft) {
        let at = attempts.last_violation(run).map_or(draft.length, |at| at.since(Instant::START));
        let mut candidates =
            pass(draft, &LastRun { fault_outcomes: &run.fault_outcomes, at, plan: &plan }).into_iter();
        let Some(smaller) =
            candidates.find_map(|candidate| Some((attempts.attempt(&candidate, run)?, candidate)))
        else {
            return;
        };
        (*run, *draft) = smaller;
    }
}

/// Proposes shorter runs that end soon after the violation.
fn ends_early(draft: &ScenarioDraft, last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    let ends = simpler_times(draft.length).into_iter().filter(|end| *end > Span::ZERO && *end < draft.length);
    let unit = 100_000_000;
    let soon = Span((last.at.0 / unit + 1) * unit);
    let soon = (soon < draft.length).then_some(soon);
    let with = |length| ScenarioDraft { length, faults: only_before(&draft.faults, length), ..draft.clone() };
    ends.filter(|end| *end >= last.at).chain(soon).map(with).collect()
}

/// Drops faults that are scheduled later than `length`, because a scenario must not have a fault after the
/// end of its run.
fn only_before(faults: &[PlannedFault], length: Span) -> Vec<PlannedFault> {
    let in_time = |fault: &&PlannedFault| !matches!(fault.place, Placement::At(at) if at > length);
    faults.iter().filter(in_time).cloned().collect()
}

/// Removes the faults that did not fire, or fired only after the violation.
fn without_idle_faults(draft: &ScenarioDraft, last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    let matters = |outcome: &FaultOutcome| matches!(outcome, FaultOutcome::Fired { at, .. } if at.since(Instant::START) <= last.at);
    let kept = draft.faults.iter().zip(last.fault_outcomes).filter(|(_, outcome)| matters(outcome));
    let faults: Vec<_> = kept.map(|(fault, _)| fault.clone()).collect();
    Vec::from_iter((faults.len() < draft.faults.len()).then(|| ScenarioDraft { faults, ..draft.clone() }))
}

fn fewer_faults(draft: &ScenarioDraft, _last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    let fewer = without_some(&draft.faults).into_iter();
    fewer.map(|faults| ScenarioDraft { faults, ..draft.clone() }).collect()
}

/// Replaces a fault's target `holder` or `leader` with the name of the process that it hit in the last run.
fn named_targets(draft: &ScenarioDraft, last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    let mut named = Vec::new();
    for (index, outcome) in last.fault_outcomes.iter().enumerate() {
        let FaultOutcome::Fired { target, .. } = outcome else { continue };
        let mut faults = draft.faults.clone();
        if let Some(FaultParameter::Who(who)) =
            faults.get_mut(index).and_then(|fault| fault.what.parameter_mut("who"))
            && who.members().iter().any(|it| *it == Target::Holder || it.is_chosen_in_run())
        {
            let mut all: Vec<Target> =
                target.split(", ").map(|name| Target::Named(name.to_owned())).collect();
            *who = if all.len() == 1 { all.remove(0) } else { Target::Group(all) };
            named.push(ScenarioDraft { faults, ..draft.clone() });
        }
    }
    named
}

/// Removes the machines on one side of a partition from its other side.
fn two_sides(draft: &ScenarioDraft, _last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    let mut clearer = Vec::new();
    for (index, fault) in draft.faults.iter().enumerate() {
        let Fault::Partition { who, split: Split::Between(peers), direction, hold } = &fault.what else {
            continue;
        };
        let others = Vec::from_iter(peers.members().iter().filter(|it| !who.members().contains(it)).cloned());
        let other_side = match &others[..] {
            _ if others.len() == peers.members().len() => continue,
            [] => continue,
            [only] => only.clone(),
            _ => Target::Group(others),
        };
        let mut draft = draft.clone();
        let split = Split::Between(other_side);
        draft.faults[index].what =
            Fault::Partition { who: who.clone(), split, direction: *direction, hold: *hold };
        clearer.push(draft);
    }
    clearer
}

/// Removes clients, together with the faults that name them.
fn fewer_clients(draft: &ScenarioDraft, _last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    let fewer = without_some(&draft.clients).into_iter().filter(|clients| !clients.is_empty());
    let with = |clients: Vec<String>| {
        let removed: Vec<String> =
            draft.clients.iter().filter(|name| !clients.contains(name)).cloned().collect();
        let faults =
            draft.faults.iter().filter(|fault| !names_any_client(fault, &removed)).cloned().collect();
        ScenarioDraft { clients, faults, ..draft.clone() }
    };
    fewer.map(with).collect()
}

fn fewer_owners(draft: &ScenarioDraft, _last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    (1..draft.owners).map(|owners| ScenarioDraft { owners, ..draft.clone() }).collect()
}

fn fewer_operations(draft: &ScenarioDraft, _last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    const MAX_OPERATIONS: i64 = 20;
    let now = draft.get("workload", "per-owner").and_then(Value::as_integer).unwrap_or(i64::MAX);
    let tried = (1..=MAX_OPERATIONS).take_while(|count| *count < now);
    tried.map(|count| draft.with("workload", "per-owner", Some(Value::Integer(count)))).collect()
}

/// Removes optional behaviour from the workload, such as extending the lock or asking for its status.
fn without_optional_calls(draft: &ScenarioDraft, _last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    let optional =
        ["extend-every", "ask-status", "takes", "locks", "ordered", "readers", "transport", "obeys-deadline"];
    let present = optional.into_iter().filter(|key| draft.get("workload", key).is_some());
    present.map(|key| draft.with("workload", key, None)).collect()
}

fn exact_clocks(draft: &ScenarioDraft, _last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    let present = ["drift", "skew"].into_iter().filter(|key| draft.get("clock", key).is_some());
    present.map(|key| draft.with("clock", key, None)).collect()
}

/// Replaces distributions with constants, so that the run draws fewer random numbers. No constant exceeds the
/// old maximum: a longer time could cause a different failure, such as work that outlives the lease.
fn constants(draft: &ScenarioDraft, last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    const CANDIDATES: [(&str, &str, &[&str]); 4] = [
        ("network", "latency", &["1ms", "2ms", "5ms", "10ms"]),
        ("workload", "think", &["0s", "1ms", "10ms", "100ms", "1s"]),
        ("workload", "hold", &["10ms", "20ms", "50ms", "100ms", "200ms", "500ms", "1s", "2s"]),
        ("disk", "sync", &["1ms"]),
    ];
    let mut simpler = Vec::new();
    let Plan { network, workload, disk, .. } = last.plan;
    let distributions = [&network.latency, &workload.think, &workload.hold, &disk.sync];
    for ((table, key, times), distribution) in CANDIDATES.into_iter().zip(distributions) {
        let now = draft.get(table, key);
        // Skip a duration that is already constant. Also skip the disk's sync time unless the scenario sets
        // it, because few violations depend on disks.
        if now.is_some_and(Value::is_str) || (table == "disk" && now.is_none()) {
            continue;
        }
        let ends = ["min", "mean", "max"].into_iter().filter_map(|end| now?.get(end)?.as_str());
        for time in times
            .iter()
            .copied()
            .chain(ends)
            .filter(|time| time.parse().is_ok_and(|time: Span| time <= distribution.max()))
        {
            simpler.push(draft.with(table, key, Some(Value::String(time.to_owned()))));
        }
    }
    simpler
}

/// Shortens one duration of one fault at a time, trying the smallest value first.
fn shorter_times(draft: &ScenarioDraft, _last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    let mut shorter = Vec::new();
    for index in 0..draft.faults.len() {
        let mut fault = draft.faults[index].clone();
        let times: Vec<Span> = times_of(&mut fault).iter().map(|time| **time).collect();
        for (which, time) in times.into_iter().enumerate() {
            for tried in simpler_times(time) {
                let mut smaller = draft.clone();
                *times_of(&mut smaller.faults[index])[which] = tried;
                shorter.push(without_empty_faults(smaller));
            }
        }
        if let Placement::On(trigger) = &draft.faults[index].place {
            for nth in (1..trigger.nth).take(20) {
                let mut smaller = draft.clone();
                if let Placement::On(trigger) = &mut smaller.faults[index].place {
                    trigger.nth = nth;
                }
                shorter.push(smaller);
            }
        }
    }
    shorter
}

/// A fault that has shrunk to nothing has to go, because a story would name it as a cause.
fn without_empty_faults(mut draft: ScenarioDraft) -> ScenarioDraft {
    draft.faults.retain(|fault| !is_empty(fault));
    draft
}

fn smaller_steps(draft: &ScenarioDraft, _last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    let mut smaller = Vec::new();
    for index in 0..draft.faults.len() {
        let Some(by) = step_of(&mut draft.faults[index].clone()).copied() else { continue };
        for tried in simpler_times(Span(by.unsigned_abs())) {
            let mut draft = draft.clone();
            if let Some(step) = step_of(&mut draft.faults[index]) {
                *step = tried.0 as i64 * by.signum();
            }
            smaller.push(without_empty_faults(draft));
        }
    }
    smaller
}

/// Renumbers the clients, starting at `c1`. This also changes the random draws, which depend on names.
fn renumbered_clients(draft: &ScenarioDraft, _last: &LastRun<'_>) -> Vec<ScenarioDraft> {
    let names: Vec<String> = (1..=draft.clients.len()).map(|number| format!("c{number}")).collect();
    if names == draft.clients {
        return Vec::new();
    }
    let mut draft = draft.clone();
    // Rename clients in ascending order, so that a client's new name never collides with an old name that has
    // yet to be replaced.
    for (old, new) in draft.clients.iter().zip(&names) {
        draft.faults.iter_mut().for_each(|fault| rename(fault, old, new));
    }
    draft.clients = names;
    vec![draft]
}

/// Renames a client and its owners in a fault: with `c3` as `old` and `c1` as `new`, `c3.2` becomes `c1.2`.
fn rename(fault: &mut PlannedFault, old: &str, new: &str) {
    for name in fault.names_mut() {
        if let Some(owner) = name.strip_prefix(old).filter(|rest| rest.is_empty() || rest.starts_with('.')) {
            *name = format!("{new}{owner}");
        }
    }
}

/// Shorter versions of a list: empty, then without each half, each quarter, and so on.
fn without_some<T: Clone>(entries: &[T]) -> Vec<Vec<T>> {
    let mut fewer = Vec::new();
    let mut chunk = entries.len();
    while chunk > 0 {
        for start in (0..entries.len()).step_by(chunk) {
            let end = (start + chunk).min(entries.len());
            fewer.push([&entries[..start], &entries[end..]].concat());
        }
        chunk /= 2;
    }
    fewer
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_removals_are_tried_first() {
        let fewer = without_some(&[1, 2, 3, 4]);
        assert_eq!(fewer[0], [0; 0]);
        assert_eq!(fewer[1..3], [vec![3, 4], vec![1, 2]]);
        assert_eq!(fewer[3..], [vec![2, 3, 4], vec![1, 3, 4], vec![1, 2, 4], vec![1, 2, 3]]);
        assert!(without_some::<u8>(&[]).is_empty());
    }
}
