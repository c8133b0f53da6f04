//! Tests that blame follows from the faults that bear on a violation: each fault with a sound lock, and with a bug.

use super::blame::standings;
use crate::support::{parse_scenario, run_plan};
use fencepost_model::property_name::{AVAILABLE, EXCLUSIVE_BELIEF, EXCLUSIVE_GRANT, KEEPS_RENEWING};
use fencepost_model::{Instant, Plan, Span, Standing};
use std::collections::BTreeSet;

/// The properties that some runs violate inside the claims, and those that they violate outside.
#[derive(Debug, Default)]
struct Blame {
    inside: BTreeSet<&'static str>,
    outside: BTreeSet<&'static str>,
}

fn blame(text: &str, seeds: u64) -> Blame {
    let scenario = parse_scenario("blame", &format!("title = 'x'\n{text}"));
    let mut blame = Blame::default();
    for seed in 0..seeds {
        for (property, standing) in standings(&scenario, &scenario.variants[0].name, seed) {
            match standing {
                Standing::Inside => _ = blame.inside.insert(property),
                Standing::Outside(_) => _ = blame.outside.insert(property),
                Standing::NotClaimed => {}
            }
        }
    }
    blame
}

#[test]
fn a_pause_that_catches_a_renewal_is_no_bug() {
    for lock in ["raft", "quorum", "redlock"] {
        let text = format!(
            "lock = '{lock}'\nlength = '8s'\nsettings = {{ ttl = '2s', renew = '600ms' }}\nclients.count = 2\n\
             network.latency = '1ms'\ndisk.sync = '200us'\n\
             workload = {{ hold = '6s', per-owner = 1, think = '0s', patience = '1m', obeys-deadline = false }}\n\
             [[fault]]\non = {{ event = 'acquired', after = {{ min = '1200ms', max = '1215ms' }} }}\n\
             pause = {{ who = 'holder', hold = '5s' }}"
        );
        let blame = blame(&text, 20);
        assert!(blame.inside.is_empty() && blame.outside.contains(EXCLUSIVE_BELIEF), "{lock}: {blame:?}");
    }
}

#[test]
fn a_renewal_that_slow_messages_time_out_is_no_bug() {
    let text = "lock = 'redlock'\nlength = '20s'\nclients.count = 1\nworkload.hold = '10s'\n\
                settings = { ttl = '2s', renew = '1s' }\nnetwork.latency = { min = '1ms', mean = '10ms', max = '100ms' }";
    let blame = blame(text, 20);
    assert!(blame.inside.is_empty() && blame.outside.contains(KEEPS_RENEWING), "{blame:?}");
}

#[test]
fn a_renewal_that_contenders_outbid_on_a_slow_network_is_no_bug() {
    let text = "lock = 'quorum'\nlength = '30s'\nclients.count = 3\nworkload.hold = '2500ms'\n\
                settings = { ttl = '2s', renew = '500ms' }\nnetwork.latency = '100ms'\ndisk.sync = '20ms'";
    let blame = blame(text, 40);
    assert!(blame.inside.is_empty() && blame.outside.contains(KEEPS_RENEWING), "{blame:?}");
}

/// Two of three servers lose their data at the first grant.
const FORGETFUL_QUORUM: &str = "lock = 'quorum'\nlength = '12s'\nclients.count = 3\n\
    settings = { ttl = '2s', durability = 'none' }\n\
    [[fault]]\non.event = 'acquired'\npower-cut = { who = ['server-1', 'server-2'], restart-after = '50ms' }";

#[test]
fn forgotten_ballots_excuse_later_tenures_until_the_servers_agree_again() {
    let sound = blame(&format!("workload.hold = '1s'\n{FORGETFUL_QUORUM}"), 30);
    assert!(sound.inside.is_empty() && sound.outside.contains(EXCLUSIVE_GRANT), "{sound:?}");
    let faulty = blame(&format!("variant.bug.defects = ['stale-ballot-accepted']\n{FORGETFUL_QUORUM}"), 30);
    assert!(faulty.inside.contains(EXCLUSIVE_GRANT), "{faulty:?}");
}

#[test]
fn votes_that_a_crowd_splits_are_no_bug() {
    let text = "lock = 'redlock'\nlength = '3s'\nclients.count = 150\n\
                settings = { nodes = 9, node-timeout = '25ms', retry-min = '1ms', retry-max = '10ms' }";
    let blame = blame(text, 1);
    assert!(blame.inside.is_empty() && blame.outside.contains(AVAILABLE), "{blame:?}");
}

#[test]
fn a_run_outlasts_the_last_job_that_was_claimed() {
    let text = "title = 'x'\nlock = 'redis'\nlength = '5s'\nsettings = { ttl = '1s', renew = '300ms' }\n\
                variant.it = { gate = 'if-version', provider = 'none' }\n\
                workload = { use = 'claim-first', hold = '30s' }";
    let scenario = parse_scenario("long-job", text);
    let finishes_work = |format| {
        let rules = fencepost_model::SimulationRules::of_format(format);
        let run = run_plan(&Plan { rules, ..scenario.plan("it", 0) });
        run.ended_at.since(Instant::START) > Span::from_secs(30)
    };
    assert_eq!([5, 6].map(finishes_work), [false, true], "older plans keep their length");
}

/// The write takes 200 ms, and a pause has left 10 ms of its time-out.
#[test]
fn a_pause_that_uses_up_the_time_out_of_a_write_is_no_bug() {
    let run = |early_timer: bool| {
        let project = crate::support::TempProject::new();
        project.write(
            "s.toml",
            format!(
                "title = 't'\nseeds = 5\nlength = '5s'\nlock = 'redis'\nsettings = {{ ttl = '30s', renew = '10s' }}\n\
                 workload = {{ hold = '100ms', early-timer = {early_timer}, obeys-deadline = false }}\n\
                 network.links = [{{ from = 'c1', to = 'resource', latency = '200ms' }}]\n[[fault]]\n\
                 at-point = {{ kind = 'send', message = 'write', who = 'c1' }}\npause = {{ who = 'c1', hold = '990ms' }}"
            ),
        );
        project.run("run s.toml --ask")
    };
    run(false).expect(0, &["nothing broke"]);
    run(true).expect(0, &["lost updates"]);
}
