//! Tests that a violation is blamed on what caused it: a planted bug on the lock, a fault on the fault.

use crate::support::{CATALOGUE, INDEX, TempProject, parse_scenario, run_plan};
use fencepost_explore::detection::planted;
use fencepost_model::{Standing, property_name};
use fencepost_scenario::Scenario;

/// The standings of a variant's violations in one run, each with its property.
pub(super) fn standings(scenario: &Scenario, variant: &str, seed: u64) -> Vec<(&'static str, Standing)> {
    let reports = run_plan(&scenario.plan(variant, seed)).judgement.properties;
    let of = |report: &fencepost_model::PropertyReport| {
        report
            .verdict
            .violations()
            .iter()
            .map(|it| (report.property, it.standing.clone()))
            .collect::<Vec<_>>()
    };
    reports.iter().flat_map(of).collect()
}

/// Every property that a scenario expects its planted bug to break is broken inside the claims in some run,
/// unless the lock does not claim it. At least one property is.
#[test]
#[ignore = "needs the gate"]
fn every_planted_bug_is_blamed_on_the_lock() {
    let (bugs, mut excused) = (planted(&CATALOGUE, &INDEX).unwrap(), Vec::new());
    assert!(bugs.len() >= 90, "only {} bugs", bugs.len());
    for bug in bugs {
        let (scenario, variant) = bug.place.expect("a scenario plants every bug");
        let (mut open, mut is_blamed) = (scenario.expect.broken[&variant].clone(), false);
        for seed in 0..scenario.seeds {
            for (property, standing) in standings(&scenario, &variant, seed) {
                is_blamed |= standing == Standing::Inside;
                open.retain(|it| *it != property || matches!(standing, Standing::Outside(_)));
            }
            if is_blamed && open.is_empty() {
                break;
            }
        }
        if !is_blamed || !open.is_empty() {
            excused.push(format!(
                "{} {} in {}/{variant}: {is_blamed} {open:?}",
                bug.lock, bug.defect, scenario.id
            ));
        }
    }
    assert!(excused.is_empty(), "{excused:#?}");
}

/// Faults that exceed an assumption, but cannot make two owners hold a lock whose lease is 2 s.
const BYSTANDERS: [&str; 7] = [
    "",
    "[network]\nlatency = { min = '5ms', max = '20ms' }",
    "[[fault]]\nevery = '300ms'\npause = { who = 'holder', hold = '50ms' }",
    "[[fault]]\nevery = '300ms'\nsuspend = { who = 'holder', hold = '50ms' }",
    "[[fault]]\nevery = '200ms'\njump = { who = 'store', by = '1ms' }",
    "[[fault]]\nat = '0s'\ndrift = { who = 'c1', ppm = 30000 }",
    "[[fault]]\nevery = '500ms'\ndelay = { who = 'client', by = '20ms', hold = '400ms' }",
];

#[test]
fn neither_latency_nor_an_unrelated_fault_excuses_a_bug() {
    for (lock, defect) in [("redlock", "majority-off-by-one"), ("coordinator", "read-then-write")] {
        for bystander in BYSTANDERS {
            let text = format!(
                "title = 'x'\nlength = '5s'\nlock = '{lock}'\nsettings = {{ ttl = '2s' }}\n\
                 [variant.bug]\ndefects = ['{defect}']\n{bystander}"
            );
            let scenario = parse_scenario("bystander", &text);
            let found: Vec<_> = (0..6).flat_map(|seed| standings(&scenario, "bug", seed)).collect();
            let is_lost_update =
                |(property, _): &(&str, Standing)| *property == property_name::NO_LOST_UPDATE;
            assert!(found.iter().any(is_lost_update), "{defect}, {bystander}: {found:?}");
            let excused: Vec<_> = found.iter().filter(|(_, it)| matches!(it, Standing::Outside(_))).collect();
            assert!(excused.is_empty(), "{defect}, {bystander}: {excused:?}");
        }
    }
}

const ELECTIONS: &str = include_str!("../../scenarios/variations/elections-renew-lease.toml");

#[test]
fn a_lock_that_outlasts_its_lease_is_reported_and_fails_only_a_file_that_asks() {
    let (project, run) = (TempProject::new(), "run mine.toml --seeds 1");
    let (unasked, _) = ELECTIONS.split_once("[expect.broken]").unwrap();
    project.write("mine.toml", format!("format = 2\n{unasked}"));
    project.run(run).expect(0, &["`orders` stayed taken for 70.4 s", "10.0 s"]);
    project.write("mine.toml", format!("{unasked}[expect]\nalways = ['lease-expires']\n"));
    project.run(run).expect(1, &["UNEXPECTED", "faults occurred"]);
    project.write("mine.toml", unasked.replace(r#"{ min = "6s", max = "7s" }"#, "'25s'"));
    project.run(run).expect(0, &["nothing broke"]);
}

/// Older releases reported a late write behind a version check, so older files expect it.
#[test]
fn a_file_that_expects_damage_behind_a_version_check_still_passes() {
    let text = include_str!("../../scenarios/classics/debate-pause-after-grant.toml");
    let old = text.replace("redlock-cas = [", "redlock-cas = ['exclusive-effect', ");
    let project = TempProject::new();
    project.write("mine.toml", old);
    project.run("run mine.toml/redlock-cas").expect(0, &["no damage"]);
}

#[test]
fn a_retry_without_a_pause_is_refused_with_the_reason() {
    let project = TempProject::new();
    project
        .write("mine.toml", "title = 'x'\nlock = 'redlock'\nsettings = { retry-min = '0s' }\n[variant.a]\n");
    project.run("run mine.toml").expect(254, &["a retry without a pause", "write \"1ms\""]);
}

fn is_blamed(text: &str, property: &str) -> bool {
    let all = standings(&parse_scenario("blame", text), "it", 0);
    let mut of_property = all.iter().filter(|(broken, _)| *broken == property).peekable();
    assert!(of_property.peek().is_some(), "`{property}` holds: {all:?}");
    of_property.any(|(_, standing)| *standing == Standing::Inside)
}

/// The server answers each attempt to renew, but the holder hears none of those answers.
#[test]
fn a_lock_is_not_blamed_for_answers_that_were_lost() {
    let mut text = "title = 't'\nlength = '50s'\nclients.count = 2\n\
        workload = { hold = '20s', obeys-deadline = false, patience = '60s' }\n\
        [variant.it.lock]\npreset = 'redisson-rlock'\nlockWatchdogTimeout = '10s'\nversion = '3.45.1'\ntimeout = '500ms'\n"
        .to_owned();
    text.extend(
        (1..=4).map(|nth| {
            format!("[[fault]]\nmessage = {{ kind = 'extend-reply', nth = {nth}, lose = true }}\n")
        }),
    );
    assert!(!is_blamed(&text, property_name::EXCLUSIVE_BELIEF));
}

/// Each round trip of the holder outlasts `node-timeout`, so it cannot get the lock again after its pause.
#[test]
fn a_lock_is_not_blamed_for_links_that_stay_slow() {
    let mut text = "title = 't'\nlength = '32s'\nclients.count = 2\nnetwork.latency = '1ms'\n\
        workload = { hold = '9950ms', think = '0s', per-owner = 1, patience = '32s', last-arrives = '1200ms', obeys-deadline = false }\n\
        [variant.it]\nlock = 'redlock'\nsettings = { ttl = '10s', renew = '3s' }\n\
        [[fault]]\nat-point = { kind = 'send', message = 'write', who = 'c1' }\npause = { who = 'c1', hold = '3300ms' }\n"
        .to_owned();
    for node in ["node-1", "node-2", "node-3"] {
        for (from, to) in [("c1", node), (node, "c1")] {
            text +=
                &format!("[[network.links]]\nfrom = '{from}'\nto = '{to}'\nlatency = '30ms'\nsince = '1s'\n");
        }
    }
    assert!(!is_blamed(&text, property_name::PROGRESS));
}
