//! A second place that sets the lease is checked, and so is a change of the place that the job file names.

use super::{annotations, edit};
use crate::support::{CATALOGUE, TempProject};
use fencepost_jobfile::LoadedJob;

const FILE: &str = "lock.toml";
const REFERENCE: &str = "{ from = 'app.yml', key = 'export.leaseTime' }";

/// A lease of 3 s leaves 2 s for a pause, and one of 2 s leaves less than the floor.
fn project() -> TempProject {
    let project = TempProject::new();
    project.write("app.yml", "export:\n  leaseTime: 3s\n");
    let job =
        format!("lock = 'coordinator'\nfloor.data.pause = '1.5s'\n[job]\nwork = '1s'\nlease = {REFERENCE}\n");
    project.write(FILE, job);
    project
}

fn has_second_place(files: &[(&str, &str)], more_keys: &str, value: &str) -> bool {
    let project = project();
    edit(&project, FILE, "leaseTime' }", &format!("leaseTime'{more_keys} }}"));
    files.iter().for_each(|(name, text)| project.write(name, text.replace("VALUE", value)));
    let job = LoadedJob::read(&CATALOGUE.vocabulary(), &project.path(FILE)).unwrap();
    job.placed_locks().iter().any(|it| it.overridden.is_some()) || !job.unchecked.is_empty()
}

#[test]
fn the_key_is_found_in_any_spelling_in_other_documents_and_in_the_files_beside() {
    for files in [
        &[("app-prod.yml", "export:\n  lease-time: VALUE")][..],
        &[("app.yml", "export.leaseTime: 3s\n---\nexport.lease_time: VALUE")],
        &[("app.yml", "export.leaseTime: 3s\nexport.lease-time: VALUE")],
        &[("app.properties", "%prod.export.lease-time=VALUE")],
        &[(".env.production", "EXPORT_LEASE_TIME=VALUE")],
        &[("prod.toml", "[lock]\nname = 'a'\n[export]\nlease_time = 'VALUE'")],
        &[("compose.yaml", "services.app.environment: [EXPORT_LEASETIME=VALUE]")],
        &[("app.yml", "export.leaseTime: ${TTL:3s}"), ("pod.yaml", "env: [{ name: TTL, value: VALUE }]")],
        &[("app-prod.yml", "export.leaseTime: ${PROD:3s}"), ("a.env", "PROD=VALUE")],
    ] {
        assert_eq!(
            ["2s", "PT3S"].map(|value| has_second_place(files, "", value)),
            [true, false],
            "{files:?}"
        );
    }
}

#[test]
fn only_the_places_that_may_set_the_key_count() {
    let prod = ("app-prod.yml", "export.leaseTime: VALUE");
    let elsewhere = ("deploy/values.yml", "export.leaseTime: VALUE");
    for (file, more_keys, counts) in [
        (("other.yml", "import.leaseTime: VALUE\nexport.other: 1s"), "", false),
        (("template.yml", "{{ if .Values.port }}: ["), "", false),
        (("second.toml", "lock = 'redis'\njob.export.lease-time = 'VALUE'"), "", false),
        (("template.yml", "{{ if .Values.export.leaseTime }}: ["), "", true),
        (prod, ", overrides = []", false),
        (prod, ", overrides = ['app-prod.yml']", true),
        (prod, ", overrides = ['misspelt.yml']", true),
        (prod, ", overrides = ['app-*.yml']", true),
        (prod, ", overrides = ['*', '!app-prod.yml']", false),
        (prod, ", overrides = ['!app-prod.yml']", false),
        (prod, ", overrides = ['!app-dev.yml']", true),
        (elsewhere, ", overrides = ['*/values.yml']", true),
        (elsewhere, ", overrides = ['*']", false),
        (elsewhere, "", false),
        (elsewhere, ", overrides = ['deploy/values.yml']", true),
    ] {
        assert_eq!(has_second_place(&[file], more_keys, "2s"), counts, "{file:?}{more_keys}");
    }
}

#[test]
fn listed_places_count_for_a_value_in_source_code() {
    let read = |reference: &str, seconds: u32| {
        let project = project();
        edit(&project, FILE, REFERENCE, &format!("{{ from = 'app/base.py', unit = 's', {reference} }}"));
        project.write("app/base.py", "TTL = 3\nLEASE = os.environ.get('EXPORT_MS', 3)");
        project.write("app/production.py", format!("from .base import *\nTTL = {seconds}"));
        project.write("deploy/values.yaml", format!("env:\n  TTL: {seconds}\n  millis: {seconds}000"));
        project.write("deploy/prod.env", format!("EXPORT_MS={seconds}"));
        let job = LoadedJob::read(&CATALOGUE.vocabulary(), &project.path(FILE)).ok()?;
        Some((job.placed_locks().len() - 1, job.unchecked.len()))
    };
    for reference in [
        "key = 'TTL', overrides = ['app/production.py']",
        "key = 'TTL', overrides = ['app/*']",
        "key = 'TTL', overrides = ['deploy/values.yaml']",
        "key = 'LEASE', overrides = ['deploy/*']",
        "pattern = 'TTL = (.*)', overrides = ['app/production.py']",
        "pattern = 'TTL = (.*)', overrides = [{ from = 'deploy/values.yaml', key = 'env.millis', unit = 'ms' }]",
    ] {
        assert_eq!(
            [2, 3].map(|seconds| read(reference, seconds)),
            [Some((1, 0)), Some((0, 0))],
            "{reference}"
        );
    }
    for (reference, expected) in [
        ("key = 'TTL'", Some((0, 0))),
        ("key = 'TTL', overrides = ['app/misspelt.py']", Some((0, 1))),
        ("pattern = 'TTL = (.*)', overrides = ['deploy/values.yaml']", Some((0, 1))),
        ("key = 'TTL', overrides = ['misspelt/*']", None),
        ("key = 'TTL', overrides = [{ from = 'deploy/values.yaml', key = 'misspelt' }]", None),
    ] {
        assert_eq!(read(reference, 2), expected, "{reference}");
    }
}

/// Both checks start from one baseline, because each `compare` takes seconds.
#[test]
#[ignore = "needs the gate"]
fn the_guard_follows_the_application() {
    let project = project();
    project.run("compare lock.toml --out before").expect(0, &["Passed"]);
    assert_a_change_that_stops_following_gets_a_warning(&project);
    assert_a_shorter_lease_in_a_profile_fails_at_its_line_and_sets_the_floors(&project);
}

fn assert_a_change_that_stops_following_gets_a_warning(project: &TempProject) {
    let original = project.read(FILE);
    for (now, warning) in [
        ("'3s'", "no longer reads `job.lease`"),
        ("{ from = 'app.yml', key = 'export.leaseTime', overrides = [] }", "overrides = []"),
    ] {
        project.write(FILE, original.replace(REFERENCE, now));
        let text = project.run("compare lock.toml --against before --format github").expect(0, &[]);
        let [found] = annotations(&text, "warning")[..] else { panic!("{text}") };
        assert!(found.contains(warning), "{found}");
    }
    project.write(FILE, original);
}

fn assert_a_shorter_lease_in_a_profile_fails_at_its_line_and_sets_the_floors(project: &TempProject) {
    project.write("app-prod.yml", "password: hunter2\nexport:\n  lease-time: 2s\n");
    for baseline in ["", "--against before"] {
        let text = project.run(&format!("compare lock.toml {baseline} --format github")).expect(1, &[]);
        let [error] = annotations(&text, "error")[..] else { panic!("{text}") };
        assert!(error.contains("file=app-prod.yml,line=3,") && error.contains("coordinator-prod"), "{error}");
        assert!(!text.contains("hunter2") && !text.contains("no longer"), "{text}");
    }
    let accepted = project.run("compare lock.toml --accept-weaker").expect(0, &["Passed"]);
    assert!(!accepted.contains("Improved"), "{accepted}");
    let file: toml::Table = project.read(FILE).parse().unwrap();
    let floor: fencepost_model::Span = file["floor"]["data"]["pause"].as_str().unwrap().parse().unwrap();
    assert!((860..=900).contains(&floor.as_millis()), "{floor}");
}

#[test]
#[ignore = "needs the gate"]
fn a_value_that_cannot_be_read_is_never_a_pass() {
    let project = project();
    project.write("app-prod.yml", "\nexport.leaseTime: ${LEASE}\n");
    project.run("compare lock.toml --format github").expect(2, &["::warning file=app-prod.yml,line=2,"]);
    project.write("app.yml", "export.leaseTime: soon\n");
    project.run("compare lock.toml --format github").expect(254, &["::error file=lock.toml,line=5,"]);
}

#[test]
fn a_reference_is_the_same_however_it_is_typed() {
    let references = |reference: &str| {
        let project = project();
        edit(&project, FILE, REFERENCE, reference);
        LoadedJob::read(&CATALOGUE.vocabulary(), &project.path(FILE)).unwrap().references
    };
    assert_eq!(references("{key=\"export.leaseTime\",from='app.yml'}"), references(REFERENCE));
    assert_ne!(
        references("{ from = 'app.yml', key = 'export.leaseTime', overrides = [] }"),
        references(REFERENCE)
    );
}
