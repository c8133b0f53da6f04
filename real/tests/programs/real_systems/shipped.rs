//! The systems in `systems`, and those that `new system` writes, against real servers.

use crate::support::{BINARY, CommandOutput, ROOT, TempProject, command_in, seeds};

/// Runs a scenario of `systems/scenarios`, which has to go as its file expects.
fn run(scenario: &str, locks: &str, seeds: &str) {
    let args = format!("run systems/scenarios/{scenario}.toml --no-store --lock {locks} --seeds {seeds}");
    CommandOutput::of(&mut command_in(ROOT, BINARY, &args)).expect(0, &["as expected"]);
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn redis_and_redlock_grant_twice_after_restarts_and_clock_jumps() {
    for scenario in ["redis-restarts", "redis-clock-jumps"] {
        run(scenario, "redis,redlock,real-redis,real-redlock", "5");
    }
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn sentinel_grants_twice_after_a_partition() {
    run("sentinel-partition", "redis-failover,real-sentinel", "5");
}

#[test]
#[ignore = "needs tracing, examples, redis-server, etcd, zookeeper"]
fn etcd_and_zookeeper_lose_no_update_with_a_token() {
    run("fenced-mixed-faults", "real-etcd,real-zookeeper", &seeds(2, 100).to_string());
}

#[test]
#[ignore = "needs tracing, examples, etcd"]
fn only_the_plain_mutex_of_etcd_has_two_holders_if_one_is_cut_off() {
    run("etcd-holder-cut-off", "real-etcd,real-etcd-plain", "2");
}

#[test]
#[ignore = "needs tracing, examples, redis-server, postgres"]
fn redis_cluster_and_postgres_grant_twice_in_a_split_brain() {
    run("split-brain", "real-redis-cluster,real-postgres", "5");
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn a_held_lock_moves_with_its_slot() {
    let args = "replay systems/scenarios/slot-moves.toml/real-redis-resharding@0 --log";
    // redis-cli prints a dot for each key that it moves.
    CommandOutput::of(&mut command_in(ROOT, BINARY, args))
        .expect(0, &["10.77.0.1:6379: .", "10.77.0.2:6379: ."]);
}

#[test]
#[ignore = "needs --long, tracing, examples, etcd, kube-apiserver"]
fn a_paused_leader_of_kubernetes_goes_on_leading() {
    run("session-pauses", "real-kubernetes", "2");
}

#[test]
#[ignore = "needs tracing, examples, etcd"]
fn a_shipped_system_runs_in_an_empty_folder() {
    let project = TempProject::new();
    for lock in ["systems/etcd.toml", "real-etcd"] {
        project
            .run(&format!("run without-faults --seeds 1 --lock raft,{lock}"))
            .expect(0, &["real-etcd-fenced"]);
    }
}

#[test]
fn each_system_of_the_clone_ships_unless_a_file_takes_its_name() {
    let project = TempProject::new();
    let listed = project.run("list locks").expect(0, &[]);
    for entry in std::fs::read_dir(format!("{ROOT}/systems")).unwrap() {
        let file = entry.unwrap().file_name().into_string().unwrap();
        if let Some(name) = file.strip_suffix(".toml").filter(|it| !it.starts_with("tokio-")) {
            assert!(listed.contains(&format!("real-{name} ")), "{name}: {listed}");
        }
    }
    assert!(!project.path(".fencepost/shipped").exists());
    project.write("systems/etcd.toml", "client = 'mine'");
    project.run("run pause --lock real-etcd").expect(254, &["systems/etcd.toml"]);
}

fn starter_works(language: &str) {
    let project = TempProject::new();
    let text =
        project.run(&format!("new system mine --language {language}")).expect(0, &["systems/mine.toml"]);
    assert!(text.contains("fencepost verify systems/mine.toml"), "{text}");
    project.run("run without-faults --seeds 1 --lock systems/mine.toml").expect(0, &["nothing broke"]);
    project.run("run crash --seeds 1 --lock real-mine").expect(0, &["real-mine"]);
    project.run("new system mine").expect(254, &["nothing is overwritten"]);
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn the_starter_works_in_python() {
    starter_works("python");
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn the_starter_works_in_node() {
    starter_works("node");
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn the_starter_works_in_go() {
    starter_works("go");
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn the_starter_works_in_java() {
    starter_works("java");
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn the_starter_works_in_rust() {
    starter_works("rust");
}
