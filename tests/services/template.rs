//! Tests the project of `new lock --template quorum`, and the guide that is based on it.

use super::Trial;
use crate::support::{CommandOutput, ROOT, TempProject, command_in, succeed};
use fencepost::sim::Service;
use std::collections::BTreeSet;

#[path = "../../crates/fencepost/src/command/new/quorum"]
mod my_lock {
    pub mod client;
    pub mod protocol;
    pub mod server;
}

mod real {
    use super::my_lock;

    include!("../../crates/fencepost/src/command/new/quorum/real.rs");

    #[test]
    fn the_same_source_runs_on_real_sockets_and_files() {
        main().unwrap();
    }
}

pub fn system() -> Service {
    system_of(3)
}

pub fn system_of(servers: usize) -> Service {
    fencepost_io::service(servers, my_lock::server::serve, my_lock::client::Client::new).with_tokens()
}

#[test]
#[ignore = "needs the gate"]
fn it_passes_its_own_test() {
    let effort = if crate::support::is_long() { 0.1 } else { 0.05 };
    let result = fencepost::verify("mine", system()).effort(effort).run().unwrap();
    assert_eq!(result.exit, fencepost::Exit::AsExpected, "{}", result.message);
    assert!(
        result.message.contains("exclusive-grant") && result.message.contains("fencing"),
        "{}",
        result.message
    );
}

/// A server with an empty disk votes at once, and for old tokens.
#[test]
#[ignore = "needs the gate"]
fn it_is_blamed_for_an_empty_disk_only_if_it_says_that_it_tolerates_one() {
    let answer = super::blame(system().tolerating_wipe(), 0.2);
    assert!(answer.contains("lost all its files"), "{answer}");
    let untried = fencepost::verify("mine", system().tolerating_wipe()).effort(0.001).run().unwrap();
    assert!(
        untried.exit == fencepost::Exit::Unclear && untried.message.contains("`wipe`"),
        "{}",
        untried.message
    );
}

/// A vote for an attempt that has been given up would block its server for a whole lease.
#[test]
fn it_has_no_outage_without_a_fault() {
    let text = "length = '30s'\nsettings.ttl = '10s'\nclients.count = 3\nworkload.hold = { min = '1ms', max = '500ms' }";
    let trial = Trial::of(system(), text);
    for seed in 0..5 {
        let outage = trial.run(seed, false).judgement.longest_outage;
        assert!(outage < fencepost::model::Span::from_secs(2), "{outage} with seed {seed}");
    }
}

#[test]
fn its_runs_repeat_on_any_thread() {
    let faults = "[[fault]]\nevery = '700ms'\npower-cut = { who = 'minority', restart-after = '100ms' }\n\
                  [[fault]]\nevery = '900ms'\ncancel = { who = 'client' }";
    let trial = Trial::of(system(), &format!("length = '3s'\n[clients]\ncount = 3\n{faults}"));
    let digests = |record| Vec::from_iter((0..5).map(|seed| trial.run(seed, record).digest));
    let (first, second) = std::thread::scope(|scope| (scope.spawn(|| digests(true)).join(), digests(false)));
    assert_eq!(first.unwrap(), second);
    assert_eq!(BTreeSet::from_iter(second).len(), 5);
}

/// The manual's section about a lock with its own servers, up to the next heading of the same level.
fn guide() -> &'static str {
    let page = include_str!("../../docs/own-lock.md");
    let (_, rest) = page.split_once("\n## Your own servers\n").expect("the page has this section");
    rest.split("\n## ").next().unwrap()
}

#[test]
fn the_code_in_the_guide_is_compiled() {
    let project = TempProject::new();
    succeed(project.command("new lock mine --template quorum --checkout").arg(ROOT));
    let words = |code: &str| code.split_whitespace().collect::<String>();
    let files = ["lib", "server", "client"].map(|name| project.read(&format!("mine/src/{name}.rs")));
    let compiled = words(&(files.concat() + include_str!("together.rs")));
    let blocks =
        Vec::from_iter(guide().split("```rust").skip(1).map(|block| block.split("```").next().unwrap()));
    assert!(blocks.len() > 2);
    blocks.iter().for_each(|code| assert!(compiled.contains(&words(code)), "not compiled: {code}"));
}

/// Follows the guide: the template holds, its bug is found and kept, and the fix mends the regression.
#[test]
#[ignore = "needs --long"]
fn long_sweep_the_guide_from_the_template_to_the_regression() {
    let project = TempProject::new();
    succeed(project.command("new lock mine --template quorum --checkout").arg(ROOT));
    let cargo = |args: &str, flags: Option<&str>| {
        let mut cargo = command_in(project.path("mine"), "cargo", args);
        cargo
            .env_remove("RUSTFLAGS")
            .env_remove("CARGO_ENCODED_RUSTFLAGS")
            .envs(flags.map(|it| ("RUSTFLAGS", it)));
        CommandOutput::of(cargo.env("CARGO_TARGET_DIR", project.path("target")))
    };
    cargo("test --offline", None).expect(0, &["2 passed"]);
    let sound = project.read("mine/src/server.rs");
    project.write(
        "mine/src/server.rs",
        sound.replace("let until = Instant::now() + ttl;", "let until = Instant::now();"),
    );
    cargo("run --offline -- verify --first", None).expect(1, &["scenarios/regressions"]);
    cargo("run --offline -- run regressions", None).expect(1, &[]);
    project.write("mine/src/server.rs", sound);
    cargo("run --offline -- run regressions", None).expect(0, &[]);
    cargo("run --offline --example real --no-default-features", None)
        .expect(0, &["the second client has the lock"]);
    cargo("run --offline -- verify", Some("")).expect(2, &["tokio_unstable"]);
}
