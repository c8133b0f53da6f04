//! Tests that outages are measured, when they break a property, and who is blamed.

use crate::support::{TempProject, parse_scenario, run_plan};
use fencepost::StandingKind;
use fencepost::lock::AnyLock;
use fencepost::sim::{ClientContext, Projection, RunOptions, Server, SimSystem};
use fencepost_model::{Assumption, Descriptor, Judgement, Plan, Roster};
use std::rc::Rc;

fn file(lock: &str, settings: &str, rest: &str) -> String {
    format!(
        "title = 'A test'\nseeds = 2\nlength = '32s'\nclients.count = 2\n\
         variant.it = {{ lock = '{lock}', settings = {{ {settings} }} }}\n{rest}\n"
    )
}

fn plan(lock: &str, settings: &str, rest: &str) -> Plan {
    parse_scenario("test", &file(lock, settings, rest)).plan("it", 0)
}

fn silent(who: &str) -> String {
    format!("[[fault]]\nat = '2s'\npartition = {{ who = '{who}', hold = '30s' }}")
}

fn standing(judgement: &Judgement, property: &str) -> Option<StandingKind> {
    judgement.of(property).unwrap().violations().first().map(|it| StandingKind::of(&it.standing))
}

fn seconds(judgement: &Judgement) -> u64 {
    (judgement.longest_outage.as_millis() + 500) / 1_000
}

const PATIENT: &str = "nodes = 3, ttl = '2s', node-timeout = '3s'";

#[test]
fn an_outage_counts_while_a_healthy_client_waits_and_no_healthy_one_works() {
    for (rest, outage) in [
        (silent("server"), 30),
        (format!("workload.patience = '1ms'\n{}", silent("server")), 30),
        (silent("clients").replace("'2s'", "'0s'"), 0),
        ("workload.hold = '3500ms'".to_owned(), 0),
        ("[[fault]]\nat = '1s'\nkill = { who = 'holder' }".to_owned(), 4),
        ("[[fault]]\nat = '1s'\npause = { who = 'holder', hold = '20s' }".to_owned(), 4),
    ] {
        let judgement = run_plan(&plan("redis", "ttl = '4s'", &rest)).judgement;
        assert_eq!((seconds(&judgement), standing(&judgement, "keeps-serving")), (outage, None), "{rest}");
    }
}

#[test]
fn a_lock_has_to_serve_while_it_has_the_servers_that_it_needs() {
    let serving = |settings, who| {
        standing(&run_plan(&plan("redlock", settings, &silent(who))).judgement, "keeps-serving")
    };
    assert_eq!(serving(PATIENT, "minority"), Some(StandingKind::Outside(vec![Assumption::ShortTimeouts])));
    assert_eq!(serving(PATIENT, "majority"), None);
    assert_eq!(serving("nodes = 3, ttl = '2s'", "minority"), None);
}

#[test]
fn a_lock_without_a_lease_does_not_hold_while_its_holder_is_paused() {
    let plan =
        plan("postgres-advisory", "", "[[fault]]\nat = '1s'\npause = { who = 'holder', hold = '20s' }");
    assert_eq!(standing(&run_plan(&plan).judgement, "keeps-serving"), Some(StandingKind::NotClaimed));
}

/// Redlock with a planted bug: each client needs the first node, because it has that address for all but one.
struct NeedsFirstNode;

fn redlock() -> &'static dyn SimSystem {
    crate::support::CATALOGUE.system("redlock").unwrap()
}

impl SimSystem for NeedsFirstNode {
    fn descriptor(&self) -> Descriptor {
        redlock().descriptor()
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        redlock().server(plan, index)
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let servers = [0, 0, 1].map(|index| client.servers[index]).into();
        redlock().lock(ClientContext { servers, ..client })
    }

    fn projection(&self, plan: &Plan, roster: &Roster) -> Box<dyn Projection> {
        redlock().projection(plan, roster)
    }
}

#[test]
fn a_lock_that_needs_more_servers_than_it_says_is_blamed() {
    let plan = plan("redlock", "nodes = 3, ttl = '2s'", &silent("node-1"));
    let workload = crate::support::CATALOGUE.workload(&plan.workload.name).unwrap();
    let serving = |system| {
        standing(
            &fencepost::sim::run(&plan, system, workload, RunOptions::default()).judgement,
            "keeps-serving",
        )
    };
    assert_eq!([serving(redlock()), serving(&NeedsFirstNode)], [None, Some(StandingKind::Inside)]);
}

#[test]
fn a_network_that_is_slower_than_the_time_out_is_the_cause() {
    for (lock, latency) in [("redlock", "100ms"), ("redis", "400ms"), ("quorum", "400ms"), ("raft", "700ms")]
    {
        let judgement =
            run_plan(&plan(lock, "ttl = '2s'", &format!("network.latency = '{latency}'"))).judgement;
        let cause = Some(StandingKind::Outside(vec![Assumption::TimelyAnswers]));
        assert_eq!(
            [standing(&judgement, "keeps-serving"), standing(&judgement, "progress")],
            [cause.clone(), cause],
            "{lock}"
        );
    }
}

#[test]
#[ignore = "needs the gate"]
fn an_outage_is_shown_for_every_file_and_fails_those_that_do_not_state_an_older_format() {
    let project = TempProject::new();
    for (format, exit) in [("format = 1", 0), ("format = 2", 0), ("format = 3", 1), ("", 1)] {
        project.write("s.toml", format!("{format}\n{}", file("redlock", PATIENT, &silent("node-3"))));
        project.run("run s.toml").expect(exit, &["outages in 2 of 2 runs", "`node-timeout`"]);
    }
    assert!(!project.run("run s.toml --grid --ask").expect(0, &["progress 2", "outage"]).contains("no harm"));
}

#[test]
fn a_leader_that_only_its_followers_reach_is_the_cause() {
    let serving = |sides: &str| {
        let fault = format!("[[fault]]\nat = '2s'\npartition = {{ who = 'leader', {sides}, hold = '30s' }}");
        standing(&run_plan(&plan("raft", "ttl = '2s'", &fault)).judgement, "keeps-serving")
    };
    assert_eq!(serving("from = 'clients'"), Some(StandingKind::Outside(vec![Assumption::CleanFailures])));
    assert_eq!([serving("from = 'any-follower'"), serving("shape = 'two-sides'")], [None, None]);
}

#[test]
fn a_quorum_holds_while_one_disk_is_stuck_and_when_it_catches_up() {
    let rest = "workload.think = '0s'\n[[fault]]\nat = '1s'\nstall = { who = 'minority', hold = '30s' }";
    let judgement = run_plan(&plan("quorum", "ttl = '2s'", rest)).judgement;
    assert!(judgement.properties.iter().all(|it| !it.verdict.is_violated()), "{judgement:?}");
}

#[test]
fn a_partition_from_an_awaited_replica_lasts_until_the_next_retransmission() {
    let rest = "[[fault]]\nat = '1s'\npartition = { who = 'store', from = 'replica', hold = '14s' }";
    let judgement = run_plan(&plan("redis-failover", "ttl = '2s', replicas = 1, wait = 1", rest)).judgement;
    assert!(seconds(&judgement) > 20);
    assert_eq!(standing(&judgement, "available"), None);
    assert!(standing(&judgement, "keeps-serving").is_some(), "the outage is still reported");
}

#[test]
fn a_waiter_that_gives_up_stays_with_the_healthy_leader() {
    // One of these servers is the next after the leader.
    for server in ["raft-1", "raft-2", "raft-3"] {
        let rest = format!("workload = {{ hold = '1200ms', patience = '1s' }}\n{}", silent(server));
        let text = file("raft", "ttl = '5s'", &rest).replace("count = 2", "count = 3");
        let judgement = run_plan(&parse_scenario("test", &text).plan("it", 0)).judgement;
        assert!(seconds(&judgement) <= 2, "{server}: {}", judgement.longest_outage);
    }
}
