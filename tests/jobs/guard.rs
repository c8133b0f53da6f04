//! `fencepost compare` with a job file.

use super::{annotations, edit, event};
use crate::support::TempProject;

const FILE: &str = "lock.toml";

/// A project whose job has today's margins as floors, with a stored run `before`.
fn guarded(text: &str) -> TempProject {
    let project = TempProject::new();
    project.write(FILE, text);
    project.run("compare lock.toml --accept --out before").expect(0, &["Passed"]);
    project
}

#[test]
#[ignore = "needs the gate"]
fn of_several_changes_only_the_cause_is_blamed_and_the_named_lease_restores_the_margin() {
    let project = guarded(
        "lock = 'coordinator'\n[job]\nlease = '6s'\nwork = '2s'  # the export\nwrite-timeout = '1s'\n",
    );
    edit(&project, FILE, "work = '2s'", "work = '3s'");
    edit(&project, FILE, "timeout = '1s'", "timeout = '1100ms'");
    let text = project.run("compare lock.toml --against before --format github").expect(1, &[]);
    let [error] = annotations(&text, "error")[..] else { panic!("{text}") };
    for part in [
        "file=lock.toml,line=5,",
        "job.work 2s → 3s::",
        "pause > 3.8 s before, pause > 2.8 s now",
        "was lost",
        "a lease of 7s",
    ] {
        assert!(error.contains(part), "{part}: {error}");
    }
    let weakened = project.read(FILE);
    edit(&project, FILE, "lease = '6s'", "lease = '7s'");
    project.run("compare lock.toml --against before").expect(0, &["Passed"]);

    project.write(FILE, weakened);
    project.run("compare lock.toml --accept").expect(1, &["(floor: 3.8s)"]);
    let text =
        project.run("compare lock.toml --accept-weaker --against before --format github").expect(0, &[]);
    assert!(
        annotations(&text, "warning").iter().any(|it| it.contains("`floor.data.pause` from 3.8s to 2.8s")),
        "{text}"
    );
    assert!(project.read(FILE).contains("work = '3s'  # the export"));
}

#[test]
#[ignore = "needs the gate"]
fn a_longer_outage_fails_only_beyond_the_limit_and_an_improvement_never_does() {
    let project = guarded("lock = 'coordinator'\n[job]\nlease = '3s'\nwork = '1s'\n[floor]\noutage = '8s'\n");
    edit(&project, FILE, "lease = '3s'", "lease = '6s'");
    let output = project.run("compare lock.toml --against before");
    output.expect(0, &["the longest outage grows from 3.", "fencepost compare lock.toml --accept`"]);
    edit(&project, FILE, "lease = '6s'", "lease = '9s'");
    project.run("compare lock.toml").expect(1, &["`floor.outage` allows 7s"]);
}

#[test]
#[ignore = "needs the gate"]
fn measurements_stand_beside_the_margins_and_no_floor_goes_unchecked() {
    let project = TempProject::new();
    let job =
        "lock = 'coordinator'\njob.lease = '3s'\nenvironment = { holds.max = '1s', pause.max = '4s' }\n";
    project.write(FILE, format!("{job}floor = {{ pause = '5s', data.other-faults = 'safe' }}"));
    let output = project.run("compare lock.toml --format json --out job");
    let findings = event(&output, "finished")["findings"].clone();
    assert_eq!(
        (output.code, &findings[0]["what"], &findings[1]["status"]),
        (1, &"floor.pause".into(), &"unclear".into())
    );
    let page = project.read("job/index.html");
    assert!(
        page.contains("you have measured")
            && page.contains("Your measured pause of 4 s is beyond the margin")
    );
}

#[test]
fn a_wrong_job_is_refused_before_any_run() {
    for (text, args, message) in [
        ("lock = 'redis'\nsettings.ttl = '5s'\njob.lease = '9s'", "", "`[job]` contradicts `ttl`"),
        ("lock = 'sql-row'\njob.lease = '9s'", "", "cannot take `job.lease 9s`"),
        ("lock = 'redis'\njob.leese = '9s'", "", "did you mean `lease`?"),
        ("lock = 'redis'\nfloor.data.pause = 'save'", "", "did you mean `safe`?"),
        ("gate = 'token'\nvariant.a.lock = 'raft'", "", "`gate` belongs to no variant"),
        ("lock = 'redis'\njob.latency = '1h'", "", "too long, so check latency 1h"),
        ("format = 99\nlock = 'redis'\n[job]", "", "format 99"),
        ("lock = 'redis'\n[job]", "--lease 3s", "names all locks and numbers itself"),
        ("lock = 'redis'\n[job]", "--against lock.toml", "not a whole run of a job file"),
    ] {
        let project = TempProject::new();
        project.write(FILE, text);
        project.run(&format!("compare lock.toml --out job {args}")).expect(254, &[message]);
        assert_eq!(project.file_count(), 1);
    }
}

#[test]
#[ignore = "needs the gate"]
fn no_headroom_is_promised_beside_a_value_that_was_not_used() {
    let run = |more: &str| {
        let project = TempProject::new();
        project.write(FILE, format!("lock = 'coordinator'\njob = {{ lease = '3s', work = '1s', write-timeout = '1m' }}\n[environment]\npause.max = '1s'\n{more}"));
        project.run("compare lock.toml --accept")
    };
    run("").expect(0, &["pause (1s): 800ms left"]);
    run("failover.lag = '1s'").expect(0, &["pause (1s): not guaranteed", "has no replicas"]);
}

/// A pause of the primary causes a failover, which loses the lock long before its lease ends.
#[test]
#[ignore = "needs the gate"]
fn a_measured_pause_is_held_against_pauses_of_a_client_and_not_of_a_server() {
    let project = TempProject::new();
    project.write(FILE, "lock.preset = 'shedlock'\njob = { lease = '12s', work = '2s', servers = 2 }\nenvironment.pause.max = '6s'");
    let text = project
        .run("compare lock.toml --accept")
        .expect(0, &["pause (6s): 3.8s left at a client, but not at a server"]);
    assert!(!text.contains("beyond the margin"), "{text}");
}

#[test]
#[ignore = "needs the gate"]
fn shorter_work_gets_a_warning_and_does_not_hide_a_shorter_lease() {
    let project = guarded("lock = 'coordinator'\n[job]\nlease = '6s'\nwork = '2s'\n");
    edit(&project, FILE, "work = '2s'", "work = '500ms'");
    project.run("compare lock.toml --against before").expect(0, &["asks less", "`job.work` was 2s"]);
    edit(&project, FILE, "lease = '6s'", "lease = '5s'");
    project.run("compare lock.toml").expect(0, &[]);
    project.run("compare lock.toml --against before").expect(1, &["job.lease 6s → 5s", "pause > 2.8 s now"]);
    project.run("compare lock.toml --against before --accept-weaker").expect(0, &["Passed with"]);
}
