//! Tests locks that users write themselves.

use crate::simulator::determinism::DIGESTS;
use crate::support::{
    CommandOutput, ROOT, TempProject, cargo_without_madsim, command_in, succeed, type_errors,
};
use fencepost::lock::{AcquireRequest, Acquired, Extended, Lock, Released, Status};
use fencepost::model::Descriptor;
use fencepost::redis::{self, Keys, RedisLock, RedisSettings};
use fencepost::sim::{NoProjection, SimEnv, SimSystem};
use fencepost::stores::kv::SimKeyValue;
use fencepost::{PropertyResult, Trial, scenario};
use fencepost_catalogue::EnabledDefects;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

/// The built-in Redis lock, with a prefix on its keys.
struct Prefixed(RedisLock<SimEnv, SimKeyValue>);

impl Prefixed {
    fn new(env: SimEnv, store: SimKeyValue, settings: RedisSettings) -> Prefixed {
        Prefixed(RedisLock::new(env, store, settings))
    }
}

fn prefixed(name: &str) -> Arc<str> {
    format!("lock:{name}").into()
}

impl Lock for Prefixed {
    type Proof = <RedisLock<SimEnv, SimKeyValue> as Lock>::Proof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Self::Proof> {
        self.0.acquire(AcquireRequest { name: prefixed(&ask.name), ..ask }).await
    }

    async fn extend(&self, proof: &Self::Proof) -> Extended {
        self.0.extend(proof).await
    }

    async fn release(&self, proof: &Self::Proof) -> Released {
        self.0.release(proof).await
    }

    async fn status(&self, name: Arc<str>, proof: Option<&Self::Proof>) -> Status {
        self.0.status(prefixed(&name), proof).await
    }
}

fn fenced(system: impl SimSystem + 'static) -> Trial {
    scenario("pause-past-lease").variant("mine", system).like("fenced").seeds(0..30)
}

const KEYS: Keys = Keys { lock: |lock| format!("lock:{lock}"), counter: |lock| format!("fence:lock:{lock}") };

#[test]
fn a_lock_can_declare_the_names_of_its_keys() {
    fenced(redis::system(Prefixed::new).with_settings(&["fencing"]).keyed(KEYS)).assert_expected();
}

/// If a lock's grants are not recognised in the store's events, it violates `truthful` instead of looking
/// safe.
#[test]
fn unrecognised_grants_violate_truthful() {
    let system = redis::system(RedisLock::new).with_settings(&["fencing"]);
    let unseen = [
        fenced(redis::system(Prefixed::new).with_settings(&["fencing"])).run().unwrap(),
        fenced(system.with_projection(|_, _| Box::new(NoProjection))).run().unwrap(),
    ];
    for result in unseen {
        let truthful = result.row.properties().find(|(property, _)| property.property == "truthful");
        let (tally, opinion) = truthful.expect("`truthful` is judged");
        assert_eq!((tally.broken, opinion), (30, PropertyResult::BrokeInsideClaims), "{}", result.message());
    }
}

/// A lock's author can replace its claims, here with none.
#[test]
fn a_data_sheet_can_be_replaced() {
    let modest = redis::system(Prefixed::new).keyed(KEYS).with_descriptor(|shipped| Descriptor {
        about: "it guarantees nothing",
        claims: |_| Vec::new(),
        ..shipped
    });
    assert_eq!(modest.descriptor().defects.len(), 0, "a user's lock inherits no planted defects");
    let result = scenario("pause-past-lease").variant("mine", modest).seeds(0..10).run().unwrap();
    assert!(result.message().contains("this lock gives no guarantee against that"), "{}", result.message());
    assert!(result.row.properties().all(|(_, opinion)| opinion != PropertyResult::BrokeInsideClaims));
}

#[test]
fn verify_finds_a_release_that_checks_no_owner() {
    let careless = redis::system(|env, store, settings: RedisSettings| {
        let bug = ["release-no-owner-check".to_owned()];
        let defects = EnabledDefects::named(redis::DESCRIPTOR.defects, &bug);
        RedisLock::new(env, store, settings.with(defects))
    });
    let result = fencepost::verify("mine", careless).setting("ttl", "2s").effort(0.1).run().unwrap();
    assert_eq!(result.exit, fencepost::Exit::Unexpected, "{}", result.message);
    assert!(result.message.contains("ownership"), "{}", result.message);
}

/// The first steps of a newcomer: create a project from the template, outside the checkout, and run
/// its tests and its command line.
///
/// This is the tests' only release build without madsim, so it also checks that such a build produces the
/// same runs.
#[test]
#[ignore = "needs --long"]
fn long_sweep_in_the_project_of_the_template_without_madsim() {
    let project = TempProject::new();
    succeed(project.command("new lock mine --checkout").arg(ROOT));
    let mine = project.path("mine");

    let compared = "title = 'Compared'\nseeds = 10\nlength = '5s'\nlocks = ['redis', 'raft']\n";
    project.write("mine/scenarios/comparison/calm.toml", compared);

    let tests = cargo(&mine, "test --offline --release");
    assert!(tests.contains("test result: ok. 2 passed"), "{tests}");
    let run = |args: &str| cargo(&mine, &format!("run --offline --release --quiet -- {args}"));
    let compared = run("compare --seeds 2");
    assert!(compared.contains("\nNo difference"), "{compared}");
    let locks = run("list locks");
    let is_mine = |line: &str| line.starts_with("  mine ") && line.ends_with("your own lock on one Redis");
    assert!(locks.lines().any(is_mine), "{locks}");
    let table = run("run scenarios/comparison -v");
    assert!(table.contains("bare runtime"), "{table}");
    for row in ["redis", "raft", "mine"] {
        assert!(table.contains(&format!("\n  {row:<6} nothing broke in 10 runs")), "{table}");
    }
    let story = run("replay pause-past-lease/mine-as-plain@0");
    assert!(story.contains("repeats exactly"), "{story}");

    let example = cargo(&mine, "run --offline --release --quiet --example tokio --features tokio");
    assert!(example.ends_with(END_OF_EXAMPLE), "{example}");

    run("run classics variations zoo claims smoke --seeds 3 --out digests");
    compare_digests(&project.read("mine/digests/runs.jsonl"));
}

/// Compares stored runs with the digests that are checked in.
fn compare_digests(runs: &str) {
    let mut compared = 0;
    for run in runs.lines().skip(1) {
        let run: serde_json::Value = serde_json::from_str(run).expect("a run is JSON");
        let text = |key: &str| run[key].as_str().expect("text").to_owned();
        let case = format!("{}/{}@{}", text("scenario"), text("variant"), run["seed"]);
        let Some(known) = DIGESTS.lines().find_map(|line| line.strip_prefix(&format!("{case} "))) else {
            continue;
        };
        assert_eq!(text("digest"), known, "{case} differs in a release build without madsim");
        compared += 1;
    }
    assert!(compared > 1_000, "only {compared} digests were compared");
}

#[test]
fn the_project_of_the_template_compiles() {
    let project = TempProject::new();
    succeed(project.command("new lock checked --checkout").arg(ROOT));
    assert_eq!(type_errors(&project.path("checked")), None);
}

const END_OF_EXAMPLE: &str = "renewed
worked for longer than one lease
a second acquire was refused
release: Released
acquired; this lock issues no fencing token
without renewal: the lease of the lock has ended
";

#[test]
#[ignore = "needs shell, redis-server"]
fn the_lock_of_the_template_runs_on_a_real_redis() {
    let example = || Command::new(env!("CARGO_BIN_EXE_tokio-example"));
    CommandOutput::of(&mut example()).expect(0, &[END_OF_EXAMPLE]);
    let failed = CommandOutput::of(example().env("PATH", "/no/such/folder"));
    assert!(failed.code == 1 && failed.stderr.contains("install it, or pass the URL"), "{}", failed.stderr);
}

#[test]
fn the_project_of_the_template_has_madsim_and_only_the_simulator() {
    let project = TempProject::new();
    succeed(project.command("new lock mine --checkout").arg(ROOT));
    let mut tree = command_in(project.path("mine"), "cargo", "tree --offline --prefix none");
    tree.env_remove("RUSTFLAGS").env_remove("CARGO_ENCODED_RUSTFLAGS");
    let crates = CommandOutput::of(&mut tree).expect(0, &["\nmadsim v", "\nfencepost-sim v"]);
    for name in [
        "fencepost-try",
        "fencepost-machine",
        "fencepost-wire",
        "fencepost-findings",
        "fencepost-history",
        "rustls",
        "redis",
    ] {
        assert!(!crates.contains(&format!("\n{name} v")), "{name} is in:\n{crates}");
    }
}

/// Each piece of Rust in the manual's sections about lock clients is a part of the template, which is compiled.
#[test]
fn the_code_in_the_manual_is_that_of_the_template() {
    let project = TempProject::new();
    succeed(project.command("new lock mine --checkout").arg(ROOT));
    succeed(project.command("new lock other --template redis-crate --checkout").arg(ROOT));
    let words = |code: &str| code.split_whitespace().collect::<Vec<_>>().join(" ");
    let files = ["mine/src/lib.rs", "mine/tests/safe.rs", "other/src/lib.rs"];
    let template = words(&files.map(|file| project.read(file)).concat());
    let page = include_str!("../../docs/own-lock.md");
    let (clients, _) = page.split_once("\n## Your own servers\n").expect("the page has this section");
    let blocks: Vec<&str> = clients.split("```rust").skip(1).collect();
    assert!(!blocks.is_empty(), "the page has no code");
    for code in blocks.iter().map(|block| block.split("```").next().unwrap()) {
        assert!(template.contains(&words(code)), "not in the template: {code}");
    }
}

/// Runs cargo in a project, without the flags that enable madsim. Returns its standard output.
fn cargo(project: &Path, args: &str) -> String {
    let output = CommandOutput::of(&mut cargo_without_madsim(project, args));
    output.expect(0, &[]);
    output.stdout
}
