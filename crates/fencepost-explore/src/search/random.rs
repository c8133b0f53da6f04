//! The random strategy: runs the plans of many seeds, each with a randomly reduced configuration.
//!
//! Before a plan runs, a coin toss decides for each fault of the file whether it stays. The number
//! of clients and the length are drawn as well. Most failures need few kinds of faults at once, and
//! further faults only hide them (swarm testing: Groce and others, 2012).

use super::{SearchFindings, SearchTarget, Strategy};
use fencepost_model::{Cause, Digest, DrawPurpose, Origin, Placement, Plan, Span};
use fencepost_sweep::StopFlag;
use std::hash::Hasher;
use std::sync::Arc;

/// The number of runs in one unit of work.
const RUNS_PER_UNIT: u64 = 4;

/// Tries one plan per seed, each with a random subset of the scenario's faults and clients.
#[derive(Clone, Copy, Debug, Default)]
pub struct RandomStrategy {
    pub from: u64,
    /// Runs the scenario's plans unchanged, without randomly reducing them.
    pub as_written: bool,
}

impl Strategy for RandomStrategy {
    fn word(&self) -> &'static str {
        "random"
    }

    fn bounds(&self) -> Vec<String> {
        let drawn = "each fault of the file left or taken out, 2 clients to all, sometimes two owners in each, \
                     a quarter of the length to all";
        let drawn = if self.as_written { "as the file draws them" } else { drawn };
        vec![format!("plans from seed {} on, {drawn}", self.from)]
    }

    fn options(&self) -> Vec<(&'static str, String)> {
        vec![("from", self.from.to_string()), ("as-written", self.as_written.to_string())]
    }

    fn layout(&self) -> Vec<u64> {
        vec![RUNS_PER_UNIT]
    }

    fn units(&self) -> Option<u64> {
        None
    }

    fn work(&self, target: &SearchTarget<'_>, unit: u64, stop: &StopFlag) -> Option<SearchFindings> {
        let mut findings = SearchFindings::default();
        for seed in (0..RUNS_PER_UNIT).map(|run| self.from + unit * RUNS_PER_UNIT + run) {
            if stop.is_raised() {
                return None;
            }
            if findings.has_fatal_run() {
                break;
            }
            let mut plan = target.plan(seed);
            if !self.as_written {
                draw_configuration(&mut plan, !target.variant.kind.is_real());
            }
            let plan = Arc::new(plan);
            findings.count(&plan, target.run(&plan, false), target);
        }
        Some(findings)
    }
}

/// Reduces a plan at random: its faults, its clients and its length. Some plans get a second owner
/// in each client, to find state that a lock wrongly keeps for the whole process.
fn draw_configuration(plan: &mut Plan, may_add_owners: bool) {
    let key = plan.key;
    let drawn = |name: &str, bound: u64| {
        let mut digest = Digest::default();
        digest.write(b"swarm/");
        digest.write(name.as_bytes());
        key.below(Cause { purpose: DrawPurpose::Plan, origin: Origin::Plan(digest.value()), n: 0 }, bound)
    };
    plan.length = Span(plan.length.0 / [1, 2, 4][drawn("length", 3) as usize]);
    let most = plan.clients.len();
    if most > 2 {
        let clients = 2 + drawn("clients", most as u64 - 1) as usize;
        let removed: Vec<String> = plan.clients.drain(clients..).map(|client| client.name).collect();
        plan.machines.retain(|machine| !removed.contains(&machine.name));
        plan.faults.retain(|fault| !names_any_client(fault, &removed));
    }
    if may_add_owners && drawn("owners", 4) == 0 {
        for client in plan.clients.iter_mut().filter(|client| client.owners.len() == 1) {
            client.owners.push(format!("{}.2", client.name));
        }
    }
    let group = |name: &str| name.split('.').next().unwrap_or(name).to_owned();
    plan.faults.retain(|fault| drawn(&group(&fault.name), 2) == 0);
    let length = plan.length;
    plan.faults.retain(|fault| !matches!(fault.place, Placement::At(at) if at >= length));
}

/// Whether a fault is aimed at one of these clients or an owner in it, or waits for one of them.
pub(crate) fn names_any_client(fault: &fencepost_model::PlannedFault, clients: &[String]) -> bool {
    let is_one = |name: &String| {
        clients.iter().any(|client| {
            name.strip_prefix(client.as_str()).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        })
    };
    fault.clone().names_mut().into_iter().any(|name| is_one(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_model::Target;
    use fencepost_sweep::testing::{plan, plan_of};
    use std::collections::BTreeSet;

    const SEEDS: u64 = 600;

    /// All lengths and client counts are drawn about equally often, and each reduced plan stays consistent.
    #[test]
    fn every_part_of_the_configuration_is_drawn() {
        let (mut lengths, mut clients) = ([0; 3], [0; 4]);
        let mut kept = 0;
        for seed in 0..SEEDS {
            let mut drawn = plan(seed);
            let full = drawn.clone();
            draw_configuration(&mut drawn, true);
            let part = (full.length.0 / drawn.length.0) as usize;
            assert_eq!(drawn.length.0 * part as u64, full.length.0);
            lengths[part / 2] += 1;
            clients[drawn.clients.len() - 2] += 1;
            let names: BTreeSet<&str> = drawn.machines.iter().map(|machine| &*machine.name).collect();
            assert!(drawn.clients.iter().all(|client| names.contains(&*client.name)));
            assert_eq!(names.iter().filter(|name| name.starts_with('c')).count(), drawn.clients.len());
            for fault in &drawn.faults {
                assert!(matches!(fault.place, Placement::At(at) if at < drawn.length), "{fault:?}");
                assert!(matches!(fault.what.target(), Some(Target::Named(name)) if names.contains(&**name)));
            }
            // The scenario's first fault recurs. Reducing the plan must keep all its occurrences, or drop
            // them all.
            let repeated = |plan: &Plan| {
                let early = |fault: &&fencepost_model::PlannedFault| {
                    fault.name.starts_with("1.")
                        && matches!(fault.place, Placement::At(at) if at < drawn.length)
                };
                plan.faults.iter().filter(early).count()
            };
            let left = repeated(&drawn);
            assert!(left == 0 || left == repeated(&full), "{left} of {}", repeated(&full));
            kept += u64::from(left > 0);
        }
        assert!((SEEDS * 2 / 5..SEEDS * 3 / 5).contains(&kept), "{kept} of {SEEDS}");
        assert!(lengths.iter().all(|runs| *runs > SEEDS / 4), "{lengths:?}");
        assert!(clients.iter().all(|runs| *runs > SEEDS / 6), "{clients:?}");
    }

    #[test]
    fn faults_that_need_a_missing_client_go_with_it() {
        let removed = ["c1".to_owned()];
        let fault = |text: &str| plan_of(text, 0).faults.remove(0);
        for (text, is_named) in [
            ("at = '1s'\npause = { who = 'c1', hold = '1s' }", true),
            ("at = '1s'\npause = { who = 'c10', hold = '1s' }", false),
            ("on = { event = 'acquired', owner = 'c1.1' }\npause = { who = 'c2', hold = '1s' }", true),
            ("on = { event = 'acquired', owner = 'c2.1' }\npause = { who = 'c2', hold = '1s' }", false),
            ("message = { kind = 'acquire', client = 'c1', lose = true }", true),
            ("at = '1s'\npartition = { who = 'c2', from = 'c1', hold = '1s' }", true),
        ] {
            assert_eq!(names_any_client(&fault(text), &removed), is_named, "{text}");
        }
    }
}
