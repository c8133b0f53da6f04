//! Tests the search of a holder that cannot renew, and what `compare` and the guard make of it.
//!
//! The lease is 10 s, it is renewed every 3 s, and the work takes up to 15 s. So 10 ms are left at the deadline.

use crate::support::TempProject;
use crate::support::job::{job, margin, row, safe_seconds, what_if};
use fencepost::StopFlag;
use fencepost_job::{JobScenario, Tolerated};
use fencepost_model::Span;
use fencepost_scenario::Job;
use fencepost_sweep::Harm;
use serde_json::Value;

fn renewed() -> Job {
    Job { renew: Some(Span::from_secs(3)), ..job("10s", "15s") }
}

/// The margin of the data in a file with this lock, network and faults.
fn margin_of_file(keys: &str, seed: u64) -> Value {
    let project = TempProject::new();
    let text = format!(
        "format = 8\ntitle = 'Renewed'\nseeds = 3\nlength = '42s'\nsearch.seed = {seed}\n\
         settings = {{ ttl = '10s', renew = '3s' }}\n\
         workload = {{ hold = {{ min = '2s', max = '15s' }}, obeys-deadline = false }}\n{keys}\n\
         [[fault]]\nat = {{ min = '1s', max = '16s' }}\npause = {{ who = 'holder', hold = {{ min = '10ms', max = '5s' }} }}"
    );
    project.write("renewed.toml", text);
    let output = project.run("run renewed.toml --grid --ask --no-store --format json");
    let mut events = output.stdout.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let grid = events.find(|event| event["event"] == "grid").unwrap();
    let mut margins = grid["cells"][0]["margins"].as_array().unwrap().iter();
    margins.find(|it| it["harm"] == "data").unwrap_or_else(|| panic!("no damage with seed {seed}")).clone()
}

/// A write takes up to 20 ms, so it can arrive after the lease has ended. The lease of 30 s leaves 30 ms.
#[test]
#[ignore = "needs the gate"]
fn a_partition_loses_an_update_only_if_a_write_can_outlast_the_lease() {
    assert!(safe_seconds(&margin(&row("redis", renewed()), JobScenario::ServersLost)) < 7.0);
    let longer = row("redis", Job { renew: Some(Span::from_secs(10)), ..job("30s", "45s") });
    let tolerated = what_if(&StopFlag::new()).tolerated(&longer, JobScenario::ServersLost, Harm::Data);
    assert_eq!(tolerated, Tolerated::All);
}

#[test]
#[ignore = "needs the gate"]
fn each_seed_finds_the_short_pause_beside_a_partition() {
    let cut =
        "lock = 'raft'\n[[fault]]\nat = '5s'\npartition = { who = 'c1', from = 'servers', hold = '25s' }";
    for seed in 0..2 {
        let margin = margin_of_file(cut, seed);
        assert!(margin["fault"] == "pause" && margin["breaks"].as_u64() < Some(50_000_000), "{margin}");
        assert_eq!(margin["beside"][0]["fault"], "partition");
    }
}

/// A round trip of 60 ms outlasts the time-out of 50 ms. Only the first renewal gets through, so 3 s are left.
#[test]
#[ignore = "needs the gate"]
fn a_slow_network_costs_a_holder_its_renewals_like_a_fault() {
    let slow = "lock = 'redlock'\nnetwork.latency = { min = '1ms', mean = '3ms', max = '30ms' }";
    let margin = margin_of_file(slow, 2);
    assert!(margin["breaks"].as_u64() < Some(3_300_000_000), "{margin}");
}

#[test]
#[ignore = "needs the gate"]
fn a_comparison_shows_the_pairs_and_their_cure() {
    let command = "compare redis raft --workload repeatable --lease 10s --renew 3s --work 15s";
    let output =
        TempProject::new().run(command).expect(0, &["Faults add up", "reserve 0s → 1s gives pause > 1 s"]);
    let cells = |label: &str| {
        let line = output.lines().find_map(|line| line.trim().strip_prefix(label)).unwrap();
        Vec::from_iter(line.split("  ").map(str::trim).filter(|cell| !cell.is_empty()))
    };
    assert_eq!(cells("a partition"), ["safe alone", "safe alone"]);
    assert_eq!(cells("+ GC pause"), ["any pause", "any pause"]);
    assert_eq!(cells("+ clock jump"), ["any jump", "safe"]);
    assert!(cells("+ clock drift").iter().all(|cell| cell.starts_with("drift > 0.")), "{output}");
}

#[test]
#[ignore = "needs the gate"]
fn the_guard_records_the_margin_that_a_reserve_gives_and_notices_its_removal() {
    let project = TempProject::new();
    let file = "lock = 'redis'\nsettings = { ttl = '10s', renew = '3s', reserve = '2s' }\nworkload = 'repeatable'\n\
                [job]\nwork = '15s'\n";
    project.write("lock.toml", file);
    project.run("compare lock.toml --accept").expect(0, &[]);
    let accepted = project.read("lock.toml");
    assert!(
        accepted.contains("pause-in-a-partition = \"2s\"") && accepted.contains("format = 6"),
        "{accepted}"
    );

    project.write("lock.toml", accepted.replace(", reserve = '2s'", ""));
    project
        .run("compare lock.toml")
        .expect(1, &["pause in a partition, mutual exclusion: any pause now (floor: 2s)"]);
}

/// The grant's answer arrives after the lease has ended. The next renewal saves the lock, unless a rival polls before it.
#[test]
#[ignore = "needs the gate"]
fn a_late_grant_gives_two_leaders_although_a_renewal_would_save_it() {
    let leader = row("client-go", Job { workload: Some("repeatable"), ..job("20s", "60s") });
    let tolerated = what_if(&StopFlag::new()).tolerated(&leader, JobScenario::ServersLost, Harm::Exclusion);
    assert!(matches!(&tolerated, Tolerated::Margin(margin) if !margin.approximate), "{tolerated:?}");
}

/// A session lasts for two leases, and is renewed after half of one. Then come 15 s of lock-delay.
#[test]
#[ignore = "needs the gate"]
fn the_margin_of_consul_holds_for_a_client_that_has_waited() {
    let safe = safe_seconds(&margin(&row("consul", job("20s", "300ms")), JobScenario::HolderPauses));
    assert!((44.0..=45.5).contains(&safe), "{safe}");
}
