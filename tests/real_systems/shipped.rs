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

fn starter_works(language: &str) {
    let project = TempProject::new();
    let text =
        project.run(&format!("new system mine --language {language}")).expect(0, &["systems/mine.toml"]);
    assert!(text.contains("fencepost run four-locks --seeds 3 --lock systems/mine.toml"), "{text}");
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
