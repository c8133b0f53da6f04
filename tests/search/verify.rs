//! Tests `fencepost verify`.

use crate::support::{CATALOGUE, CommandOutput, INDEX, ROOT, TempProject};
use fencepost::Exit;
use fencepost::model::FaultKind;
use fencepost::redis::{self, RedisLock, RedisSettings};
use fencepost_catalogue::EnabledDefects;
use fencepost_verify::{Situation, Subject};
use serde_json::Value;

const LOCKS: &str = "title = 'Mine'\nlock = 'redis'\nsettings = { ttl = '1s' }\n\
                     [variant.careless]\ndefects = ['release-no-owner-check']\n[variant.sound]\n";

fn project() -> TempProject {
    TempProject::with_planted_locks("locks.toml", LOCKS)
}

fn answers(output: &CommandOutput) -> Vec<Value> {
    output.stdout.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[test]
#[ignore = "needs the gate"]
fn a_kept_scenario_fails_until_the_lock_is_mended() {
    let project = project();
    let worse = |args| CommandOutput::of(project.command(args).env("MINE", "worse"));
    let file = "scenarios/regressions/mine-no-lost-update.toml";
    worse("verify mine --effort 0.01")
        .expect(1, &["BROKEN    an update was lost", "Needs ", "ownership", file]);
    worse("run regressions").expect(1, &["no-lost-update"]);
    project.run("run regressions").expect(0, &[]);

    project.write(file, "# edited");
    worse("verify mine --effort 0.01").expect(1, &["mine-no-lost-update-2.toml"]);
    assert_eq!(project.read(file), "# edited");
}

#[test]
#[ignore = "needs the gate"]
fn a_pass_needs_every_situation_and_comes_with_its_limits() {
    let project = project();
    project.run("verify redis --effort 0.001").expect(2, &["no run reached", "UNCLEAR"]);
    let text = project
        .run("verify locks.toml/sound --effort 0.04")
        .expect(0, &["PASSED", "a server's restart", "a pause past the"]);
    let faults = text.split_once("Faults").unwrap().1.split_once("Reached").unwrap().0;
    FaultKind::ALL
        .iter()
        .filter(|(kind, ..)| !FaultKind::OF_FILES.contains(kind) && !kind.is_operation())
        // This Redis never evicts.
        .for_each(|(_, word, _)| assert_eq!(faults.contains(word), *word != "evict", "{word}: {faults}"));
    assert!(!project.path("scenarios").exists());
}

#[test]
#[ignore = "needs the gate"]
fn threads_and_parts_do_not_change_the_answer() {
    let project = project();
    let verify = |more: &str| project.run(&format!("verify locks.toml --effort 0.01 --format json {more}"));
    let whole = verify("--jobs 1");
    assert_eq!(whole.stdout, verify("--jobs 3").stdout);
    verify("--partition 1/2 --out parts/1").expect(1, &[]);
    project.run("merge parts --out all").expect(254, &["parts are missing: 2/2"]);
    project.run("verify redis --effort 0.01 --partition 2/2 --out other").expect(0, &["PART"]);
    project.run("merge parts other --out all").expect(254, &["differ in their locks"]);
    verify("--partition 2/2 --out parts/2").expect(1, &[]);
    project
        .run("merge parts --out all --junit junit.xml --format github")
        .expect(1, &["::error title=careless"]);
    let merged: Value = serde_json::from_str(&project.read("all/verify.json")).unwrap();
    for index in 0..2 {
        assert_eq!(merged["answers"][index]["coverage"], answers(&whole)[index]["coverage"]);
    }
    assert!(project.read("junit.xml").contains("<failure message=\"an update was lost"));
    assert!(project.read("all/index.html").contains("<svg"));
    project.run("run all/regressions").expect(1, &["careless"]);
    project.write(
        "parts/1/verify.json",
        project.read("parts/1/verify.json").replace("\"format\":2", "\"format\":3"),
    );
    project.run("merge parts --out again").expect(254, &["format 3"]);
}

#[test]
#[ignore = "needs the gate"]
fn a_lock_that_promises_nothing_is_held_to_the_usual_promises() {
    let project = project();
    for (lock, property) in
        [("none", "exclusive-belief"), ("always", "exclusive-grant"), ("never", "progress")]
    {
        project.run(&format!("verify {lock} --first")).expect(1, &["Assumed", property]);
        project.run(&format!("run {lock}-{property}")).expect(1, &[property]);
    }
}

#[test]
#[ignore = "needs the gate"]
fn code_that_misbehaves_is_a_finding() {
    for lock in ["panics", "spins", "floods", "never-returns", "overflows", "exits"] {
        let output = project().run(&format!("verify {lock} --effort 0.001 --format json"));
        output.expect(1, &[]);
        let [answer] = &answers(&output)[..] else { panic!("{}", output.stdout) };
        assert!(answer["broken"].to_string().contains("\"well-behaved\""), "{answer}");
    }
}

/// The systematic search puts faults at these packets, so the file of a finding has to name them.
#[test]
fn a_scenario_can_delay_the_packets_of_a_connection() {
    for kind in ["open", "accept", "close"] {
        let project = TempProject::new();
        let file = |nth: u32| {
            format!(
                "title = 'Late'\nlock = 'redis'\nlength = '5s'\nseeds = 1\nexpect.sometimes = ['fired:message']\n\
                 [[fault]]\nmessage = {{ kind = '{kind}', nth = {nth}, delay = '1s' }}\n\
                 [[fault]]\nat = '2s'\nkill = {{ who = 'client' }}\n"
            )
        };
        project.write("first.toml", file(1));
        project.run("run first.toml").expect(0, &[]);
        project.write("never.toml", file(999));
        project.run("run never.toml").expect(2, &[]);
    }
}

#[test]
fn wrong_input_is_refused() {
    let project = TempProject::new();
    project.write("bad.toml", "title = 'Bad'\nlock = 'redis'\nsettings = { tll = '1s' }");
    for (args, message) in [
        ("", "no lock is named"),
        ("redlok", "did you mean `redlock`?"),
        ("missing.toml", "missing.toml"),
        ("bad.toml", "did you mean `ttl`?"),
        ("redis --effort 0", "from 0.001"),
        ("redis --out .", "is not empty"),
    ] {
        project.run(&format!("verify {args}")).expect(254, &[message]);
    }
}

#[test]
fn a_rust_test_gets_the_story_and_the_scenario() {
    let careless = redis::system(|env, store, settings: RedisSettings| {
        let defects =
            EnabledDefects::named(redis::DESCRIPTOR.defects, &["release-no-owner-check".to_owned()]);
        RedisLock::new(env, store, settings.with(defects))
    });
    let result = fencepost::verify("mine", careless).setting("ttl", "1s").run().unwrap();
    assert_eq!(result.exit, Exit::Unexpected);
    assert!(result.message.contains("settings = { ttl = \"1s\" }"), "{}", result.message);
}

#[test]
fn a_lock_that_does_not_repeat_cannot_pass() {
    let starts = std::sync::atomic::AtomicU64::new(0);
    let fickle = redis::system(move |env, store, mut settings: RedisSettings| {
        settings.ttl.0 += starts.fetch_add(1_000_000, std::sync::atomic::Ordering::Relaxed);
        RedisLock::new(env, store, settings)
    });
    assert_eq!(fencepost::verify("mine", fickle).run().unwrap().exit, Exit::NotRepeated);
}

/// `cargo xtask shipped verify` has the full effort.
const SAMPLE_EFFORT: f64 = 0.0025;

#[test]
#[ignore = "needs the gate"]
fn no_shipped_lock_is_blamed() {
    let locks =
        CATALOGUE.descriptors().map(|lock| lock.name).filter(|it| !["none", "always", "never"].contains(it));
    assert_none_is_blamed(&Vec::from_iter(locks), SAMPLE_EFFORT);
}

/// redsync and go-lockfile can give two holders, and their presets warn of that.
#[test]
#[ignore = "needs the gate"]
fn no_preset_of_a_sound_library_is_blamed() {
    let presets =
        CATALOGUE.presets().iter().map(|it| it.name).filter(|it| !["redsync", "go-lockfile"].contains(it));
    assert_none_is_blamed(&Vec::from_iter(crate::support::sample(4, presets)), SAMPLE_EFFORT);
}

fn assert_none_is_blamed(locks: &[&str], effort: f64) {
    let output =
        TempProject::new().run(&format!("verify {} --effort {effort} --format json", locks.join(" ")));
    assert_eq!(answers(&output).len(), locks.len(), "{}", output.stderr);
    for answer in answers(&output) {
        assert!(answer["broken"][0].is_null() && answer["repeats"] == true, "{answer}");
        assert_ne!(answer["exit"], 1, "{answer}");
    }
}

/// Each file is a run in which a correct lock was once blamed.
#[test]
fn mended_findings_stay_mended() {
    let output =
        CommandOutput::of(TempProject::new().command("run").arg(format!("{ROOT}/tests/search/mended")));
    output.expect(0, &[]);
}

/// Each bug needs another kind of world: two owners, readers, re-entry, two locks, a crowd, drift, a lost message or a power cut.
#[test]
#[ignore = "needs the gate"]
fn bugs_of_every_kind_are_found_without_their_scenarios() {
    for (lock, bug) in [
        ("consul", "identity-per-session"),
        ("redis-rwlock", "rw-zombie-renewal"),
        ("redis", "reentry-double-count"),
        ("postgres-advisory", "name-hash-collision"),
        ("redlock", "synchronised-retry-livelock"),
        ("redlock", "no-drift-margin"),
        ("redis", "setnx-then-expire"),
        ("paxos", "accepted-not-durable"),
        ("raft", "no-sync-at-start"),
    ] {
        let args = format!("detection --lock {lock} --defect {bug} --effort 0.2 --starts 0 --twin-runs 0");
        TempProject::new().run(&args).expect(0, &["1 of 1 defects found without a scenario"]);
    }
}

#[test]
fn a_lock_that_sends_no_release_need_not_lose_its_answer() {
    let is_required = |lock: &str| {
        let subjects = Subject::resolve(&CATALOGUE, &INDEX, lock).unwrap();
        Situation::required_of(&subjects[0]).contains(&Situation::LostRelease)
    };
    assert!(is_required("kubernetes"));
    assert!(!is_required("client-go"));
}

#[test]
fn a_shrunk_story_names_a_partition_of_all_machines_and_has_no_empty_fault() {
    let project = TempProject::new();
    project.write(
        "all.toml",
        "format = 5\ntitle = 'All'\nseeds = 1\nlength = '3s'\nlock = 'redis'\nclients.count = 2\n\
         settings = { ttl = '220ms', command-timeout = '1s', deadline = false }\n\
         workload = { hold = '100ms', think = '0s', per-owner = 1 }\n\
         [[fault]]\nat-point = { kind = 'deliver', message = 'acquire-reply', who = 'c1', nth = 1 }\n\
         partition = { who = ['clients', 'store'], from = ['clients', 'store'], hold = '1ms' }\n",
    );
    let story = project.run("replay all.toml@0").stdout;
    assert!(story.contains("cut off redis, c1 and c2 from each other"), "{story}");
    project.run("shrink all.toml@0").expect(0, &[]);
    let shrunk = project.read("scenarios/regressions/all-redis-0.toml");
    assert!(shrunk.contains("partition") && !shrunk.contains("hold = \"0s\""), "{shrunk}");
}
