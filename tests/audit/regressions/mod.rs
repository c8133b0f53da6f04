//! Settings whose answers are hard to find. Each is a file in this folder, so it does not depend on how the audit draws.
//!
//! The audit prints such a file for each setting that it finds wrong. `SEARCH_SEED` gives the search other random values.

use super::agreement;
use super::answer::{self, Answer, Safe};
use super::setting::{Column, Setting};
use crate::support::{ROOT, TempProject, env_number};
use fencepost_sweep::Harm;

fn saved(name: &str) -> Setting {
    let text = std::fs::read_to_string(format!("{ROOT}/tests/audit/regressions/{name}.toml")).unwrap();
    let setting: Setting = toml::from_str(&text).unwrap();
    Setting { search_seed: env_number("SEARCH_SEED").unwrap_or(setting.search_seed), ..setting }
}

fn answer(name: &str) -> Answer {
    Answer::of("drawn", &saved(name).text())
}

/// Each of these failures is so rare that plain runs take long to show it.
#[test]
#[ignore = "needs the gate"]
fn the_search_finds_failures_that_need_exact_times() {
    assert_eq!(
        answer("work-ends-before-renewal").worst,
        Some(Harm::Data),
        "the work ends just before a renewal"
    );
    assert_eq!(
        answer("short-tenure-after-long").worst,
        Some(Harm::Data),
        "a short tenure follows a long one"
    );
    let outlasted = answer("rival-counts-the-lease");
    assert_eq!(outlasted.worst, Some(Harm::Data), "a rival counts the lease from its very beginning");
    let needs_no_fault = outlasted.margins.iter().any(|margin| margin.count == 0);
    assert!(needs_no_fault, "slow links are enough: {outlasted:?}");
    assert!(answer("splits-in-a-row").worst.is_some(), "splits follow each other at their shortest gap");
    assert!(
        answer("split-shorter-than-lease").worst.is_some(),
        "only a split that is shorter than the lease does harm"
    );
}

/// `margin` has lost an update with a pause of 936 ms.
#[test]
#[ignore = "needs the gate"]
fn no_size_is_safe_for_the_data_at_which_a_failover_grants_the_lock_twice() {
    let answer = answer("failover-grants-twice");
    assert!(matches!(answer.margin(Harm::Data).unwrap().safe, Some(Safe::UpTo(0.8..0.936))), "{answer:?}");
}

/// A plain run has a false reply after a partition of 8.5 s, if the holder releases just after the failover.
#[test]
#[ignore = "needs the gate"]
fn no_size_is_safe_for_the_replies_at_which_a_failover_grants_the_lock_twice() {
    let answer = answer("false-reply-after-failover");
    assert!(matches!(answer.margin(Harm::Other).unwrap().safe, Some(Safe::UpTo(7.5..8.5))), "{answer:?}");
}

/// A plain run has two holders after a jump of 15.2 s, because a long partition holds up a renewal.
#[test]
#[ignore = "needs the gate"]
fn a_margin_holds_beside_the_largest_fault_of_another_kind() {
    let answer = answer("jump-beside-partition");
    assert!(
        matches!(answer.margin(Harm::Exclusion).unwrap().safe, Some(Safe::UpTo(13.0..15.2))),
        "{answer:?}"
    );
}

/// If the partition begins just before the write, it outlasts the write's last retransmission.
#[test]
fn a_fault_of_a_fixed_size_may_have_to_begin_early_in_the_work() {
    assert_eq!(answer("early-partition").worst, Some(Harm::Data));
}

/// A partition that ends 40 s after the write lets the release overtake that write. The shortest one lasts 144 s.
#[test]
fn a_long_fault_may_have_to_end_soon_after_a_step() {
    assert_eq!(answer("partition-ends-soon-after-write").worst, Some(Harm::Data));
}

/// An election holds up a grant, so the holder reaches its deadline between two writes. 2 of 1,000 plain runs show that.
#[test]
#[ignore = "needs the gate"]
fn a_delayed_grant_can_leave_a_job_half_done() {
    assert_eq!(answer("election-uses-up-lease").worst, Some(Harm::Data));
}

/// These splits are too short for a failover. They do harm only if they hold up a renewal, or its answer.
#[test]
#[ignore = "needs the gate"]
fn a_split_is_also_tried_with_the_holder_away_from_the_leader() {
    for name in ["holder-away-from-leader-1", "holder-away-from-leader-2"] {
        assert_eq!(answer(name).worst, Some(Harm::Data), "{name}");
    }
}

/// A plain run has an outage after a partition of 3.9 s, which begins over a second before the write.
#[test]
fn the_shortest_harmful_fault_may_begin_long_before_a_message() {
    let answer = answer("partition-long-before-write");
    assert!(matches!(answer.margin(Harm::Progress).unwrap().safe, Some(Safe::UpTo(..3.9))), "{answer:?}");
}

/// Two commands also agree if both miss a harm, so the grid has to find it with a fault of at most so many seconds.
fn assert_commands_agree(setting: &Setting, harm: Harm, seconds: f64) {
    let answer = Answer::of("drawn", &setting.text());
    let breaks = answer.margin(harm).and_then(|margin| margin.breaks);
    assert!(breaks.is_some_and(|breaks| breaks <= seconds), "{answer:?}");
    assert_eq!(agreement::check(setting, &answer), []);
}

/// A cut of 1 ms gives two holders if rivals then outbid the renewal. None of 2,000 plain runs shows that.
#[test]
#[ignore = "needs the gate"]
fn margin_finds_the_rare_failure_that_the_grid_finds() {
    assert_commands_agree(&saved("outbid-renewal"), Harm::Exclusion, 0.01);
}

/// The grid loses an update if etcd's leader is without power for 14 s.
#[test]
#[ignore = "needs the gate"]
fn the_headroom_for_a_failover_is_limited_if_the_client_waits_for_the_dead_server() {
    let answer = answer("client-waits-for-dead-leader");
    let breaks = answer.margin(Harm::Data).and_then(|margin| margin.breaks);
    assert!(breaks.is_some_and(|breaks| breaks <= 14.0), "{answer:?}");
}

/// Each new leader starts the lease again. A longer partition would let it run out.
#[test]
#[ignore = "needs the gate"]
fn partitions_that_end_just_before_the_lease_keep_a_dead_lock_alive() {
    assert_eq!(answer("dead-lock-kept-alive").worst, Some(Harm::Progress));
}

/// Plain runs have shown each of these harms, at these sizes.
#[test]
#[ignore = "needs the gate"]
fn the_search_finds_failures_that_need_a_quick_rival_or_an_odd_start() {
    let margin = |name, harm| answer(name).margin(harm).cloned();
    let safe = |name, harm| margin(name, harm).unwrap().safe.unwrap();
    assert!(
        margin("poll-after-expiry", Harm::Exclusion).is_some(),
        "the rival polls just after the lease has ended"
    );
    assert!(
        margin("retransmission-delays-work", Harm::Data).is_some(),
        "a retransmission delays the end of the work"
    );
    assert!(
        matches!(safe("rival-before-late-write", Harm::Data), Safe::UpTo(..2.9)),
        "a rival comes just before a delayed write"
    );
    assert!(
        matches!(safe("partition-between-steps", Harm::Exclusion), Safe::UpTo(..2.4)),
        "the partition begins between two steps"
    );
    let longest_crash = margin("longer-crash-begins-earlier", Harm::Data).unwrap();
    assert!(matches!(longest_crash.breaks, Some(0.04..)), "a longer crash begins earlier: {longest_crash:?}");
    assert_eq!(
        answer("holder-parted-from-server").worst,
        Some(Harm::Data),
        "a split parts the holder from the only server"
    );
    let is_small = answer("server-wakes-after-expiry").safe_up_to().is_some_and(|safe| safe < 4.6);
    assert!(is_small, "the server wakes just after the lease has ended");
}

/// A rival sees the holder's version on one node, and times it before slow links have brought it to a majority.
#[test]
#[ignore = "needs the gate"]
fn quorum_is_not_blamed_for_a_grant_that_reaches_its_nodes_at_different_times() {
    let project = TempProject::new();
    let scenario = "format = 10
        title = 'Split brain'
        seeds = 3
        length = '15s 580ms'
        clients.count = 3
        network.latency = { min = '5ms', mean = '10ms', max = '100ms' }
        workload = { hold = { min = '553ms 500us', max = '3s 690ms' }, use = 'repeatable', obeys-deadline = false }
        variant.quorum = { lock = 'paxos', settings = { nodes = 7, renew = '1s 500ms', ttl = '3s' } }
        [[fault]]
        at = { min = '1s 300ms', max = '6s 290ms' }
        partition = { who = 'leader-side', shape = 'two-sides', hold = { min = '10ms', max = '16s' } }";
    project.write("split.toml", scenario);
    project.run("run split.toml --grid --ask --no-store").expect(0, &["quorum    no harm"]);
}

/// The holder in a plan of format 3 backs off like its eight rivals, and loses its lease without a fault.
#[test]
fn a_crowd_does_not_outbid_the_renewals_of_quorum() {
    let scenario = crate::support::parse_scenario(
        "crowd",
        &saved("crowd-of-quorum").text().replace("250000us", "400ms"),
    );
    let losses = |format| {
        let runs = (0..10).map(|seed| {
            let rules = fencepost_model::SimulationRules::of_format(format);
            let plan = fencepost_model::Plan { rules, faults: Vec::new(), ..scenario.plan("it", seed) };
            crate::support::run_plan(&plan)
        });
        runs.filter(|run| run.judgement.seen.iter().any(|event| event == "loss-notice")).count()
    };
    assert!(losses(3) > 0);
    assert_eq!(losses(4), 0);
}

/// A plain lock reuses the runs of its fenced twin. It also tries that twin's failing runs, which can move a margin a little.
#[test]
#[ignore = "needs the gate"]
fn a_lock_has_the_same_cell_with_and_without_its_fenced_twin() {
    for column in [Column::Pause, Column::Partition] {
        let plain = Setting {
            lock: "quorum",
            column,
            checks_versions: false,
            size: (0.01, 2.0),
            ..saved("poll-after-expiry")
        };
        let fenced = Setting { lock: "quorum-fenced", ..plain.clone() };
        let twin = format!("[variant.twin]\n{}[[fault]]", fenced.lock_keys());
        let [alone, together] = [plain.text(), plain.text().replace("[[fault]]", &twin)].map(|text| {
            let grid = answer::event("run FILE --grid --ask --no-store", "drawn", &text, "grid");
            grid["cells"].as_array().unwrap().iter().find(|cell| cell["variant"] == "it").unwrap().clone()
        });
        assert_eq!(alone["searched"], together["searched"]);
        let [alone, together] = [alone, together].map(|cell| Answer::of_cell(&cell));
        assert_eq!(alone.worst, Some(Harm::Data));
        assert!(!agreement::differ(&alone, &together), "{alone:?} and {together:?}");
    }
}

/// The first file has a partition that does the harm alone while a crash is narrowed. The others have an attack on one
/// harm that meets a milder one.
#[test]
#[ignore = "needs the gate"]
fn a_harm_that_the_search_meets_in_passing_gets_a_margin() {
    for name in ["either-fault-alone", "slow-election", "outage-in-passing"] {
        let answer = answer(name);
        assert!(answer.unclear.is_none() && answer.margins.len() > 1, "{name}: {answer:?}");
    }
}

/// Only one of the scenario's own runs has the false reply. A plain run has it too, after a restart of 3.33 s.
#[test]
#[ignore = "needs the gate"]
fn a_harm_that_was_found_by_chance_gets_a_long_attack() {
    let answer = answer("false-reply-by-chance");
    assert!(matches!(answer.margin(Harm::Other).unwrap().breaks, Some(..3.33)), "{answer:?}");
}
