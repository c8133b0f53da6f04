//! Draws ordinary `compare` commands. A sound lock is never blamed, and gets a recommendation.
//!
//! The only job without one has work that fills a lease which is not renewed. Its answer has to name that reason.

use super::answer::program;
use super::locks::PRESETS;
use crate::support::{CATALOGUE, CommandOutput, INDEX, TempProject, command_in, env_number};
use fencepost_job::{Request, named_variants};
use fencepost_model::Span;
use fencepost_scenario::Job;
use fencepost_sweep::{each_in_parallel, threads};
use proptest::option;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::Value;

const LOCKS: [&str; 4] = ["redis", "redlock", "quorum", "raft"];
const SQL_LOCKS: [&str; 5] =
    ["sql-lease", "sql-row", "sql-for-update", "postgres-advisory", "mysql-get-lock"];
/// All kinds but `pool`, which needs a semaphore.
const KINDS: [&str; 7] = ["row", "repeatable", "create", "steps", "call", "tick", "leader"];
/// The objections that lie in the job's own numbers.
const OBJECTIONS_TO_THE_JOB: [&str; 3] = ["contradiction", "fails-by-itself", "not-safe"];
const USUAL_LATENCY: u64 = 20;
/// The most messages that a holder waits for, one after the other, from its request to its last write.
const MESSAGES_OF_A_TENURE: u64 = 20;

/// The options of one command. All times are milliseconds.
#[derive(Clone, Debug)]
pub struct OrdinaryJob {
    pub lock: &'static str,
    kind: &'static str,
    lease: u64,
    work: u64,
    renew: Option<u64>,
    servers: Option<u64>,
    latency: Option<u64>,
}

/// Jobs whose options their lock takes.
pub fn ordinary_jobs() -> impl Strategy<Value = OrdinaryJob> {
    any_job().prop_filter("the lock lacks one of these options", |job| {
        let locks = named_variants(&CATALOGUE, &INDEX, &[job.lock]).unwrap();
        Request::of_locks(&CATALOGUE, &locks, job.as_job()).is_ok()
    })
}

fn locks() -> impl Strategy<Value = &'static str> {
    let presets = select(&PRESETS[..]).prop_map(|(name, _)| name);
    prop_oneof![2 => select(&LOCKS[..]), 1 => select(&SQL_LOCKS[..]), 3 => presets]
}

prop_compose! {
    fn any_job()(
        (lock, kind) in (locks(), select(&KINDS[..])),
        lease in select(&[2_000_u64, 3_000, 5_000, 10_000, 15_000, 30_000][..]),
        (is_renewed, renewals_per_lease) in (any::<bool>(), 2..=4_u64),
        percent_of_lease in prop_oneof![9 => 2..100_u64, 1 => Just(100)],
        servers in option::of(select(&[3_u64, 5, 7][..])),
        latency in option::of(select(&[1_u64, 5, 50, 100][..])),
    ) -> OrdinaryJob {
        let is_renewed = is_renewed || kind == "leader";
        let leases_of_work = if is_renewed { 3 } else { 1 };
        OrdinaryJob {
            lock,
            kind,
            lease,
            work: lease * leases_of_work * percent_of_lease / 100,
            renew: is_renewed.then_some(lease / renewals_per_lease),
            servers: servers.filter(|_| LOCKS[1..].contains(&lock)),
            latency,
        }
    }
}

impl OrdinaryJob {
    fn command(&self) -> String {
        let OrdinaryJob { lock, kind, lease, work, .. } = self;
        let mut command = format!("compare {lock} --workload {kind} --lease {lease}ms --work {work}ms");
        command.extend(self.renew.map(|renew| format!(" --renew {renew}ms")));
        command.extend(self.servers.map(|servers| format!(" --servers {servers}")));
        command.extend(self.latency.map(|latency| format!(" --latency {latency}ms")));
        command.extend(self.node_timeout().map(|timeout| format!(" --set node-timeout={timeout}ms")));
        command
    }

    /// A time-out for Redlock that fits the network; `None` if its own of 50 ms outlasts a round trip.
    fn node_timeout(&self) -> Option<u64> {
        self.latency.filter(|latency| self.lock == "redlock" && *latency > 25).map(|latency| 5 * latency)
    }

    /// Whether the lease can end during the work without any fault.
    fn fills_its_lease(&self) -> bool {
        let messages = MESSAGES_OF_A_TENURE * self.latency.unwrap_or(USUAL_LATENCY);
        let drift_allowance = self.lease / 100;
        self.renew.is_none() && self.work + messages + drift_allowance >= self.lease
    }

    pub fn as_job(&self) -> Job {
        Job {
            lease: Some(Span::from_millis(self.lease)),
            work: Some(Span::from_millis(self.work)),
            renew: self.renew.map(Span::from_millis),
            servers: self.servers,
            latency: self.latency.map(Span::from_millis),
            workload: Some(self.kind),
            ..Job::default()
        }
    }

    /// The reason why the answer is wrong; `None` if it is right.
    fn flaw(&self) -> Option<String> {
        let project = TempProject::new();
        let arguments = format!("{} --jobs 1 --format json", self.command());
        let output = CommandOutput::of(&mut command_in(&project.folder, &program(), &arguments));
        let events =
            Vec::from_iter(output.stdout.lines().map(|line| serde_json::from_str::<Value>(line).unwrap()));
        let event = |kind: &str| events.iter().find(|event| event["event"] == kind);
        let (Some(answer), Some(finished)) = (event("answer"), event("finished")) else {
            return Some(format!("no answer: {}", output.stderr));
        };
        let mut findings = finished["findings"].as_array().into_iter().flatten();
        let is_about_job = |finding: &&Value| {
            let is_blame = finding["title"].as_str().unwrap().contains("within its assumptions");
            self.fills_its_lease() && finding["status"] == "unexpected" && !is_blame
        };
        if let Some(finding) = findings.find(|finding| !is_about_job(finding)) {
            return Some(format!("{} in {}: {}", finding["title"], finding["scenario"], finding["text"]));
        }
        let rows = answer["rows"].as_array().unwrap();
        if rows.iter().any(|row| row["mixed"]["has_bug"] == true) {
            return Some("the lock is blamed under mixed faults".to_owned());
        }
        let objects_to_job = |row: &Value| OBJECTIONS_TO_THE_JOB.iter().any(|it| row["objection"] == *it);
        let is_rightly_refused = self.fills_its_lease() && rows.iter().all(objects_to_job);
        let is_answered = !answer["recommended"].is_null() || is_rightly_refused;
        (!is_answered).then(|| format!("no recommendation: {}", answer["reason"]))
    }
}

/// Checks the first `count` jobs of the seed.
fn audit(seed: u64, count: u64) {
    let numbers = Vec::from_iter(super::numbers(count));
    assert!(!numbers.is_empty());
    let flaws = each_in_parallel(&numbers, threads(None), |number| {
        let job = super::draw(ordinary_jobs(), seed, *number);
        let flaw = job.flaw();
        println!("{seed}/{number} `{}`: {}", job.command(), flaw.as_deref().unwrap_or("right"));
        flaw
    });
    let wrong = flaws.iter().flatten().count();
    assert_eq!(wrong, 0, "seed {seed}: {wrong} of {} jobs have a wrong answer", numbers.len());
}

#[test]
#[ignore = "needs the gate"]
fn a_sample_of_jobs_gets_a_recommendation() {
    audit(4, 2);
}

#[test]
#[ignore = "needs --long"]
fn new_jobs_get_a_recommendation() {
    audit(env_number("AUDIT_SEED").expect("AUDIT_SEED names the seed"), 200);
}
