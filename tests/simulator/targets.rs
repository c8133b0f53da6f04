//! Tests that the words for targets mean the same for every lock, and that a fault which strikes nothing is no pass.

use crate::support::{TempProject, parse_scenario, record_plan, run_plan};
use fencepost_model::{EventKind, LogChange, Plan, StoreEvent};
use fencepost_sim::FaultOutcome;

fn file(locks: &str, fault: &str) -> String {
    format!(
        "format = 2\ntitle = 'A test'\nseeds = 2\nlength = '20s'\nclients.count = 3\n{locks}\n[[fault]]\n{fault}\n"
    )
}

fn plans(lock: &str, settings: &str, fault: &str) -> impl Iterator<Item = Plan> + use<> {
    let variant = format!("variant.it = {{ lock = '{lock}', settings = {{ ttl = '2s', {settings} }} }}");
    let scenario = parse_scenario("test", &file(&variant, fault));
    (0..5).map(move |seed| scenario.plan("it", seed))
}

#[test]
fn a_leader_that_is_cut_off_from_the_others_is_replaced() {
    for sides in [
        "who = 'leader', from = 'store'",
        "who = 'server', from = 'nodes'",
        "who = 'leader', from = 'majority'",
        "who = 'leader-side', from = 'majority'",
        "who = 'followers', from = 'leader'",
        "who = 'leader-side', shape = 'two-sides'",
    ] {
        for plan in
            plans("raft", "members = 5", &format!("at = '2s'\npartition = {{ {sides}, hold = '6s' }}"))
        {
            let history = record_plan(&plan).history;
            let mut during = history.iter().filter(|event| (2..8).contains(&(event.at.0 / 1_000_000_000)));
            let is_election = |kind: &EventKind| {
                matches!(kind, EventKind::Store(StoreEvent::Log { change: LogChange::Elected { .. }, .. }))
            };
            assert!(during.any(|event| is_election(&event.kind)), "{sides}, {}", plan.case);
        }
    }
}

#[test]
fn a_split_brain_gives_wrong_tokens_after_a_failover_and_not_on_a_log() {
    let fault = "at = '1s'\npartition = { who = 'leader', from = 'store', hold = '15s' }";
    let wrong = |lock, settings| {
        plans(lock, settings, fault)
            .filter(|plan| run_plan(plan).judgement.of("fencing").unwrap().is_violated())
            .count()
    };
    assert_eq!((wrong("redis-failover", "fencing = true"), wrong("raft", "members = 3")), (5, 0));
}

#[test]
fn the_words_for_a_server_strike_every_lock() {
    for lock in ["redis", "redis-failover", "redlock", "quorum", "raft", "sql-lease"] {
        for word in ["store", "node", "server", "server-1", "node-1", "any-server", "majority", "leader-side"]
        {
            let fault = format!("at = '1s'\nrestart = {{ who = '{word}' }}");
            let outcomes = run_plan(&plans(lock, "", &fault).next().unwrap()).fault_outcomes;
            assert!(matches!(outcomes[..], [FaultOutcome::Fired { .. }]), "{word} of {lock}");
        }
    }
}

#[test]
fn each_clock_of_a_group_gets_a_skew_of_its_own() {
    let plan = plans("raft", "", "skew = { who = ['servers', 'clients'], by = { min = '1s', max = '5s' } }")
        .next()
        .unwrap();
    let offsets =
        run_plan(&plan).roster.machines.iter().map(|it| it.wall_offset).filter(|by| *by > 0).collect();
    assert_eq!(std::collections::BTreeSet::len(&offsets), 6);
}

#[test]
fn a_fault_that_strikes_no_variant_makes_the_result_unclear() {
    let project = TempProject::new();
    for (fault, cause, fitting) in [
        ("at = '1s'\nrestart = { who = 'replica' }", "`replica`", Some("redis-failover")),
        ("at = '1s'\npause = { who = ['c1', 'followers'], hold = '1ms' }", "`follower`", Some("raft")),
        ("at = '1s'\npartition = { who = 'leader', from = 'store', hold = '1ms' }", "strike", Some("raft")),
        ("at-point = { kind = 'sync' }\nkill = { who = 'c1' }", "no run", Some("raft")),
        ("at = '20s'\nkill = { who = 'c1' }", "`length`", None),
    ] {
        project.write("s.toml", file("locks = ['redis', 'redlock']", fault));
        project.run("run s.toml --ask").expect(2, &["UNCLEAR", cause]);
        for part in 1..=2 {
            project.run(&format!(
                "run s.toml --ask --partition {part}/2 --out {}/{part}",
                cause.len() + fault.len()
            ));
        }
        project.run(&format!("merge {0} --out merged-{0}", cause.len() + fault.len())).expect(2, &[]);
        if let Some(lock) = fitting {
            project.write("s.toml", file(&format!("locks = ['redis', '{lock}']"), fault));
            project.run("run s.toml --ask").expect(0, &["hit nothing"]);
        }
    }
}

#[test]
fn a_title_and_a_lock_are_a_scenario() {
    let project = TempProject::new();
    for (lock, name) in [("'quorum'", "quorum"), ("{ preset = 'redis-py' }", "redis-py")] {
        project.write("s.toml", format!("title = 'Short'\nlock = {lock}\nsettings.ttl = '3s'"));
        let text = project.run("run s.toml --seeds 1").expect(0, &[name, "nothing broke"]);
        // A preset always names the gaps of its model.
        assert!(!text.replace("note: redis-py:", "").contains("note:"), "{text}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn a_split_brain_shrinks_to_a_file_that_fails() {
    let project = TempProject::new();
    project.run("shrink split/redis-failover-fenced@fencing --out small.toml").expect(0, &[]);
    project.run("run small.toml").expect(1, &[]);
}

#[test]
fn mistakes_in_sides_are_named() {
    let project = TempProject::new();
    for (sides, message) in [
        ("who = []", "names nobody"),
        ("who = ['leader', 'folowers']", "did you mean"),
        ("who = 'server-4'", "unknown"),
        ("who = 'leader', shape = 'ring'", "`bridge`"),
        ("who = 'leader', shape = 'bridge', from = 'c1'", "not both"),
    ] {
        project.write(
            "s.toml",
            file("lock = 'raft'", &format!("at = '1s'\npartition = {{ {sides}, hold = '1s' }}")),
        );
        project.run("run s.toml").expect(254, &[message]);
    }
}

#[test]
fn a_rare_fault_can_strike_although_no_run_has_drawn_it() {
    let project = TempProject::new();
    let fault = "every = { min = '19s', max = '1h' }\npause = { who = 'holder', hold = '1ms' }";
    project.write("s.toml", file("lock = 'redis'", fault));
    project.run("run s.toml").expect(0, &["hit nothing"]);
}

#[test]
fn the_list_four_locks_keeps_its_variants() {
    let project = TempProject::new();
    let text = file("lock-list = 'four-locks'", "at = '1s'\npause = { who = 'client', hold = '1ms' }");
    project.write("s.toml", text);
    project.run("run s.toml").expect(0, &["14 runs"]);
}
