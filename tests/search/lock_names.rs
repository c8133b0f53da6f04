//! Tests that one name, and one option for each number of a job, work for every lock.

use crate::support::{CATALOGUE, TempProject, parse_scenario};
use fencepost::model::Span;
use fencepost_jobfile::apply_job;
use fencepost_scenario::{Adjustment, Job, Variant};
use fencepost_sweep::job::contradictions;

fn every_lock() -> Vec<Variant> {
    let vocabulary = CATALOGUE.vocabulary();
    let names =
        vocabulary.systems.iter().map(|it| it.name).chain(vocabulary.presets.iter().map(|it| it.name));
    let plain = names.map(|name| vocabulary.variant_named(name).expect(name));
    plain.flat_map(|lock| [lock.fenced(&vocabulary), Some(lock)]).flatten().collect()
}

#[test]
fn every_lock_with_a_lease_takes_another_and_keeps_it_in_its_file() {
    let (vocabulary, lease) = (CATALOGUE.vocabulary(), Span::from_secs(36));
    let (job, mut locks) = (Job { lease: Some(lease), servers: Some(4), ..Job::default() }, every_lock());
    let notes = apply_job(&job, &mut locks, &vocabulary).unwrap();
    for (index, (lock, before)) in locks.iter().zip(every_lock()).enumerate() {
        let is_named = |flag| notes.iter().any(|(whose, note)| *whose == index && note.contains(flag));
        let read = parse_scenario("lock", &format!("title = 'A lock'\n{}", lock.to_table(&vocabulary)))
            .variants
            .remove(0);
        assert_eq!((&read.settings, read.gate), (&lock.settings, lock.gate), "{}", lock.name);
        match is_named("--lease") {
            true => assert_eq!(before.lease(), None, "{}", lock.name),
            false => assert_eq!(read.settings.span("ttl"), lease, "{}", lock.name),
        }
        assert!(is_named("--servers") != (read.server_count() == 4), "{}", lock.name);
        assert_eq!(
            [contradictions(&job, &CATALOGUE, lock), contradictions(&job, &CATALOGUE, &before)].concat(),
            [""; 0],
            "{}",
            lock.name
        );
    }
    let settings = |name: &str| &locks.iter().find(|it| it.name == name).unwrap().settings;
    assert_eq!(settings("redisson-rlock").span("renew"), Span::from_secs(12));
    assert_eq!([settings("redsync").number("nodes"), settings("raft").number("members")], [4, 4]);
    let replicated =
        vocabulary.variant_named("redis-py").unwrap().adjusted(Adjustment::Servers(3), &vocabulary).unwrap();
    assert_eq!(replicated.settings.number("replicas"), 2);
}

#[test]
#[ignore = "needs the gate"]
fn rows_and_presets_are_known_to_every_command() {
    let project = TempProject::new();
    project.write("s.toml", "title = 'Calm'\nseeds = 1\nlength = '4s'\nlock = 'redis'\nsettings.ttl = '3s'");
    for name in ["redis-fenced", "quorum-fenced", "redisson-rlock", "etcd-mutex-fenced"] {
        project.run(&format!("explain {name}")).expect(0, &[name]);
        project.run(&format!("run s.toml --lock {name}")).expect(0, &[name]);
        project.run(&format!("replay s.toml/{name}@0 --plan")).expect(0, &["\"3s\""]);
    }
    project.run("margin redis-fenced --to 100ms --steps 1").expect(0, &["a lease of 10s", "redis-fenced"]);
    project.run("run s.toml --grid --lock redisson-rlock").expect(0, &["lease 3 s, renewed every 1 s"]);
}

#[test]
fn settings_beside_a_list_of_locks_apply_to_all_of_them() {
    let variants =
        parse_scenario("lock", "title = 'Long'\nlock-list = 'grid'\nsettings.ttl = '30s'").variants;
    assert_eq!(
        Vec::from_iter(variants.iter().map(|it| (it.lease(), it.unused.len()))),
        [(Some(Span::from_secs(30)), 0); 9]
    );
    let project = TempProject::new();
    project.write("s.toml", "title = 'Five'\nlock-list = 'grid'\nsettings.nodes = 5");
    project.run("run s.toml").expect(254, &["`redis` has no setting `nodes`"]);
}
