//! Holds the margins beside a partition against those that follow from the protocol of a renewed lock.
//!
//! The holder is cut off, and so relies on its last lease until its deadline, or until its work ends. Some
//! questions are asked as a job's scenario, and the others as a user's file that names both faults.

use super::answer::{Answer, Flaw, TOLERANCE};
use super::protocols::{Design, Protocol};
use super::setting::time;
use crate::support::env_number;
use fencepost_sweep::{Harm, each_in_parallel, threads};
use proptest::prelude::*;
use proptest::sample::select;

const LARGEST_DRIFT: f64 = 0.1;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Second {
    Pause,
    Jump,
    Drift,
}

#[derive(Clone, Copy, Debug)]
struct Pair {
    design: Design,
    reserve: f64,
    second: Second,
    is_of_job: bool,
}

prop_compose! {
    fn pairs()(
        protocol in select(vec![Protocol::Redis, Protocol::Redlock, Protocol::Quorum, Protocol::Raft]),
        (lease, renewals_per_lease) in (select(vec![3.0, 5.0, 10.0, 15.0, 30.0, 60.0]), select(vec![2.0, 3.0, 4.0])),
        leases_of_work in prop_oneof![1 => 0.5..1.0, 3 => 1.0..3.0],
        reserved in select(vec![0.0, 0.0, 0.05, 0.2]),
        servers in select(vec![3, 3, 5]),
        latency in select(vec![0.002, 0.005, 0.01, 0.02, 0.02, 0.05]),
        (second, is_of_job) in (select(vec![Second::Pause, Second::Jump, Second::Drift]), any::<bool>()),
    ) -> Pair {
        let whole_millis = |time: f64| (time * 1e3).round() / 1e3;
        let design = Design {
            protocol,
            lease,
            work: whole_millis(lease * leases_of_work),
            renew: Some(whole_millis(lease / renewals_per_lease)),
            servers: (protocol != Protocol::Redis).then_some(servers),
            // On a slower network, Redlock may grant nothing.
            latency: if protocol == Protocol::Redlock { f64::min(latency, 0.02) } else { latency },
        };
        // A file cannot give a drift a range, so its margin would be about the partition.
        let is_of_job = is_of_job || second == Second::Drift;
        Pair { design, reserve: whole_millis(lease * reserved), second, is_of_job }
    }
}

impl Pair {
    /// Any jump lets a server grant the lock before its promise has ended, so only the data shows the margin.
    fn harm(&self) -> Harm {
        if self.second == Second::Jump { Harm::Data } else { Harm::Exclusion }
    }

    fn text(&self) -> String {
        let Design { protocol, lease, work, renew, servers, latency } = self.design;
        let range = |least: f64, most: f64| format!("{{ min = {}, max = {} }}", time(least), time(most));
        let (lock, key) = match protocol {
            Protocol::Redis => ("redis", "nodes"),
            Protocol::Redlock => ("redlock", "nodes"),
            Protocol::Quorum => ("quorum", "nodes"),
            Protocol::Raft => ("raft", "members"),
        };
        let servers = servers.map(|count| format!(", {key} = {count}")).unwrap_or_default();
        let workload = if self.harm() == Harm::Data { "register" } else { "repeatable" };
        let second = match self.second {
            Second::Pause => format!("pause = {{ who = 'holder', hold = {} }}", range(0.01, lease)),
            Second::Jump => format!("jump = {{ who = 'server', by = {} }}", range(0.01, lease)),
            Second::Drift => "drift = { who = 'holder', ppm = '-100000ppm', opposed = true }".to_owned(),
        };
        format!(
            "format = 8\ntitle = 'Drawn'\nseeds = 3\nlength = {length}\nclients.count = 3\n\
             network.latency = {{ min = {}, mean = {}, max = {} }}\n\
             workload = {{ use = '{workload}', hold = {}, obeys-deadline = false }}\n\
             [variant.it]\nlock = '{lock}'\nsettings = {{ ttl = {}, renew = {}, reserve = {}{servers} }}\n\
             [[fault]]\nat = {at}\npartition = {{ who = 'holder', from = 'servers', hold = {} }}\n\
             [[fault]]\nat = {at}\n{second}\n",
            time(latency / 20.0),
            time(latency / 10.0),
            time(latency),
            range(0.15 * work, work),
            time(lease),
            time(renew.unwrap()),
            time(self.reserve),
            time(2.5 * lease),
            length = time(2.0 + 2.0 * work + lease),
            at = range(0.5, 1.0 + work),
        )
    }

    /// The size from which the second fault does the harm, if the times are off by `error`. `None` if no size does.
    fn threshold(&self, error: f64) -> Option<f64> {
        let spare = |drift: f64| self.design.spare_when_cut_off(self.reserve, drift) + error;
        match self.second {
            Second::Pause => Some(spare(0.0)),
            Second::Jump => {
                let spare = self.design.spare_for_data_when_cut_off(self.reserve) + error;
                (self.design.is_on_redis() || spare < 0.0).then_some(spare)
            }
            Second::Drift => (0..200_000).map(|ppm| f64::from(ppm) / 1e6).find(|drift| spare(*drift) < 0.0),
        }
    }

    fn flaw(&self) -> Option<(Flaw, String)> {
        let second = format!("{:?}", self.second).to_lowercase();
        let search = if self.is_of_job { format!("search.measures = '{second}'\n") } else { String::new() };
        let answer = Answer::of("drawn", &(search + &self.text()));
        let error = self.design.precision();
        let [least, exact, with_latency] =
            [-error, error, error + self.design.latency].map(|it| self.threshold(it));
        let is_tried = |size: f64| self.second != Second::Drift || size < LARGEST_DRIFT;
        // A drift is in parts per million, where times are in nanoseconds.
        let unit = if self.second == Second::Drift { 1e3 } else { 1.0 };

        let flaw = match answer.margin(self.harm()) {
            _ if answer.unclear.is_some() => Some(Flaw::Unclear),
            None => with_latency.is_some_and(is_tried).then_some(Flaw::WrongHeld),
            Some(margin) if margin.fault.as_ref() != Some(&second) || margin.breaks.is_none() => {
                let is_partition_enough = least.is_some_and(|least| least <= 0.0);
                (!is_partition_enough).then_some(Flaw::FalseAlarm)
            }
            Some(margin) if margin.count > 1 => Some(Flaw::WrongCount),
            Some(margin) => {
                let (safe, breaks) = (margin.tolerated() * unit, margin.breaks.unwrap_or(0.0) * unit);
                let most = exact.zip(with_latency).map(|(exact, late)| late.max(exact * (1.0 + TOLERANCE)));
                match least.is_none_or(|least| breaks < least) {
                    true => Some(Flaw::FalseAlarm),
                    false => most.is_some_and(|most| safe > most.max(0.0)).then_some(Flaw::MarginTooLarge),
                }
            }
        };
        Some((flaw?, format!("{self:?} has {exact:?}, but {answer:?}")))
    }
}

/// No pair may have a wrong `safe` or a false alarm. One in sixty may have a margin that is too large.
fn audit(seed: u64, count: u64) {
    let numbers = Vec::from_iter(super::numbers(count));
    let flaws = each_in_parallel(&numbers, threads(None), |number| {
        let (flaw, why) = super::draw(pairs(), seed, *number).flaw()?;
        println!("{seed}/{number} {flaw:?}: {why}");
        Some(flaw)
    });
    let flaws = Vec::from_iter(flaws.into_iter().flatten());
    println!("seed {seed}: {} of {} pairs are wrong: {flaws:?}", flaws.len(), numbers.len());
    assert!(flaws.iter().all(|flaw| *flaw == Flaw::MarginTooLarge));
    assert!(flaws.len() * 60 <= numbers.len());
}

#[test]
#[ignore = "needs the gate"]
fn the_margins_are_exact_for_a_sample_of_pairs() {
    audit(env_number("AUDIT_SEED").unwrap_or(1), 8);
}

#[test]
#[ignore = "needs --long"]
fn the_margins_are_exact_for_new_pairs() {
    audit(env_number("AUDIT_SEED").expect("AUDIT_SEED names the seed"), 60);
}
