//! Tests that each floor directly under `[floor]` fails for a lock that is too weak, and passes for its twin.

use crate::support::TempProject;
use crate::support::hazards::{broken_property, floor, verdict};
use fencepost_job::MissingFigure;
use fencepost_job::guard::FloorVerdict::{Broken, Kept, Lacks, NotMeasured, StopsSooner, TooSlow};
use fencepost_model::property_name::{NO_LOST_UPDATE, NO_SKIPPED_JOB};
use fencepost_sweep::Harm;

const DURABLE: &str =
    "lock = 'redis'\nsettings.persistence = 'aof-always'\njob = { lease = '2s', work = '300ms' }";

#[test]
#[ignore = "needs the gate"]
fn a_floor_above_the_printed_cell_fails_with_that_cell_and_its_run() {
    let project = TempProject::new();
    let file = |floor| {
        format!(
            "lock = 'coordinator'\nworkload = 'call'\njob = {{ lease = '6s', work = '1s' }}\nfloor.pause = '{floor}'"
        )
    };
    project.write("lock.toml", file("2s"));
    let text =
        project.run("compare lock.toml --out failed").expect(1, &["`pause = 2s` is not kept: pause > "]);
    let replay = text.lines().find_map(|line| line.trim().strip_prefix("Next  fencepost ")).unwrap();
    project.run(replay).expect(0, &["✗", "paus"]);
    project.write("lock.toml", file("500ms"));
    project.run("compare lock.toml").expect(0, &["Passed", "pause = 500ms: pause > "]);
}

#[test]
fn a_floor_is_kept_up_to_the_safe_size_of_its_cell() {
    for hazard in ["pause", "clock-step"] {
        let with = |size| verdict(&format!("{DURABLE}\nfloor.{hazard} = '{size}'"));
        assert_eq!(["1500ms", "1800ms", "hold"].map(with), [Kept, Broken, Broken], "{hazard}");
    }
}

/// A pause of the primary causes a failover, which loses the lock long before its lease ends.
#[test]
#[ignore = "needs the gate"]
fn a_floor_covers_the_whole_column_that_has_its_name() {
    let with = |servers| {
        floor(&format!(
            "lock.preset = 'shedlock'\njob = {{ lease = '12s', work = '2s', servers = {servers} }}\nfloor.pause = '8s'"
        ))
    };
    let (single, replicated) = (with(1), with(2));
    assert_eq!([single.verdict, replicated.verdict], [Kept, Broken]);
    assert_eq!(replicated.cell.unwrap().scenario, "job-pause-leader");
}

#[test]
fn faults_reach_a_floor_that_is_far_longer_than_the_lease() {
    let kept = floor(&format!("{DURABLE}\nobeys-deadline = true\nfloor.unreachable = '60s'"));
    assert_eq!((kept.verdict, kept.cell.unwrap().tried), (Kept, Some(60_000_000_000)));
}

/// Without retries, the first failed renewal ends the thread that renews. A silent server only delays it.
#[test]
#[ignore = "needs the gate"]
fn refused_connections_count_as_unreachable() {
    let lock =
        "lock = { preset = 'python-redis-lock', expire = '6s', auto_renewal = true }\njob.work = '12s'";
    let failed = floor(&format!("{lock}\nfloor.unreachable = '500ms'"));
    assert_eq!((failed.verdict, &*failed.cell.unwrap().scenario), (Broken, "job-refused"));
}

#[test]
#[ignore = "needs the gate"]
fn a_store_that_forgets_fails_the_floor_of_a_failover() {
    let with = |keys: &str| {
        verdict(&format!("lock = {{ preset = 'redsync'{keys} }}\njob.work = '1s'\nfloor.failover = 'hold'"))
    };
    assert_eq!(with(", replicas = 0, persistence = 'aof-always'"), Kept);
    assert_eq!(with(", replicas = 0, persistence = 'none'"), Broken);
    assert_eq!(with(", replicas = 1, persistence = 'aof-always'"), Broken);
    assert_eq!(with(", persistence = 'aof-always'"), Lacks(MissingFigure::Deployment));
}

/// No owner knows about the key whose reply was lost, so it stays for ever.
#[test]
#[ignore = "needs the gate"]
fn a_lock_without_an_expiry_gets_stuck_even_behind_a_check() {
    for floor in ["lost-reply = 'hold'", "death = 'hold'", "unreachable = '1s'"] {
        let with = |keys: &str| {
            broken_property(&format!(
                "lock = {{ preset = 'redis-py'{keys} }}\ngate = 'if-version'\njob.work = '1s'\nfloor.{floor}"
            ))
            .map(|property| Harm::of_property(&property))
        };
        assert_eq!([with(""), with(", timeout = '10s'")], [Some(Harm::Progress), None], "{floor}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn lost_replies_in_a_row_end_the_renewals_of_a_lock() {
    let with = |work| {
        verdict(&format!(
            "lock = 'redis'\njob = {{ lease = '3s', renew = '1s', work = '{work}' }}\nsettings.loss-notice = false\nfloor.lost-reply = 'hold'"
        ))
    };
    assert_eq!(["300ms", "8s"].map(with), [Kept, Broken]);
}

#[test]
fn the_floor_of_a_death_limits_the_outage() {
    let with = |size| verdict(&format!("{DURABLE}\nfloor.death = '{size}'"));
    assert_eq!(["hold", "4s", "1s"].map(with), [Kept, Kept, TooSlow]);
}

/// The next holder repeats the call of one that has died before recording it.
#[test]
fn a_death_does_harm_at_a_provider_without_keys() {
    let with = |provider| {
        broken_property(&format!(
            "{DURABLE}\ngate = 'once-per-key'\nprovider = '{provider}'\nfloor.death = 'hold'"
        ))
    };
    assert_eq!(["none", "once-per-key"].map(with), [Some(NO_LOST_UPDATE.to_owned()), None]);
}

/// A fencing token makes every outage safe, but the lease still ends.
#[test]
#[ignore = "needs the gate"]
fn a_token_does_not_keep_the_lock() {
    let file = |work: &str, floor: &str| {
        format!(
            "lock = 'redis'\nsettings = {{ ttl = '3s', renew = '1s', fencing = true }}\ngate = 'token-seq'\njob.work = '{work}'\nfloor.{floor}"
        )
    };
    assert_eq!(verdict(&file("6s", "unreachable = 'hold'")), Kept);
    assert_eq!(verdict(&file("6s", "keeps-lock = '200ms'")), Kept);
    assert_eq!(verdict(&file("6s", "keeps-lock = '2s'")), Broken);
    assert_eq!(verdict(&file("100ms", "keeps-lock = '2s'")), Kept);
}

/// A leader of client-go gives up at its renew deadline. That is safe, but it ends the leader.
#[test]
#[ignore = "needs the gate"]
fn a_leader_that_gives_up_is_safe_and_loses_its_lock() {
    let lock = "lock = { preset = 'client-go', NewFromKubeconfig = true }\nsettings.members = 1";
    assert_eq!(verdict(&format!("{lock}\nfloor.unreachable = '15s'")), Kept);
    assert_eq!(verdict(&format!("{lock}\nfloor.keeps-lock = '3s'")), Kept);
    assert_eq!(broken_property(&format!("{lock}\nfloor.keeps-lock = '15s'")).unwrap(), NO_SKIPPED_JOB);
}

#[test]
#[ignore = "needs the gate"]
fn a_semaphore_keeps_its_permit_only_for_its_lease() {
    let with = |size| {
        verdict(&format!(
            "lock = 'redis-semaphore'\njob = {{ lease = '3s', renew = '1s', work = '6s' }}\nfloor.keeps-lock = '{size}'"
        ))
    };
    assert_eq!(["200ms", "3s"].map(with), [Kept, Broken]);
}

/// Curator reports SUSPENDED as soon as a connection breaks.
#[test]
#[ignore = "needs the gate"]
fn a_client_that_stops_sooner_than_its_model_is_not_said_to_keep_its_lock() {
    let with = |state| {
        verdict(&format!(
            "lock = {{ preset = 'curator-leader-latch', members = 1, stops-at = '{state}' }}\njob.work = '1s'\nfloor.keeps-lock = '1s'"
        ))
    };
    assert_eq!(["LOST", "SUSPENDED"].map(with), [Kept, StopsSooner]);
}

#[test]
fn a_drift_is_known_up_to_a_tenth_unless_the_data_is_checked() {
    let with = |more: &str| verdict(&format!("{DURABLE}\n{more}"));
    assert_eq!(with("floor.drift = '50000ppm'"), Kept);
    assert_eq!(with("floor.drift = 'hold'"), NotMeasured);
    assert_eq!(with("gate = 'if-version'\nfloor.drift = 'hold'"), Kept);
    let long_work = DURABLE.replace("300ms", "1800ms");
    assert_eq!(verdict(&format!("{long_work}\nfloor.drift = '90000ppm'")), Broken);
}

#[test]
#[ignore = "needs the gate"]
fn work_of_unknown_length_is_never_taken_to_be_short() {
    let with = |more: &str| verdict(&format!("lock = 'redis'\njob.lease = '3s'\n{more}"));
    assert_eq!(with("floor.pause = '1s'"), Lacks(MissingFigure::Holds));
    assert_eq!(with("gate = 'if-version'\nfloor.pause = '1s'"), Kept);
    // Just before a renewal, two seconds of the lease are left.
    assert_eq!(with("job.renew = '1s'\nfloor.pause = '1s'"), Kept);
    assert_eq!(with("job.renew = '1s'\nfloor.pause = '2200ms'"), Broken);
}

#[test]
#[ignore = "needs the gate"]
fn only_a_sound_check_and_a_timely_commit_cure_a_pause() {
    for (keys, expected) in [
        ("", Broken),
        ("gate = 'token-seq'\nsettings.fencing = true", Kept),
        ("gate = 'once-per-key'", Kept),
        ("gate = 'if-version'", Kept),
        ("gate = 'if-version'\ncommit = 'after-release'", Kept),
        ("gate = 'token-writes-only'\nsettings.fencing = true", Broken),
        ("gate = 'token-strict'\nsettings.fencing = true", Broken),
    ] {
        assert_eq!(verdict(&format!("{DURABLE}\n{keys}\nfloor.pause = 'hold'")), expected, "{keys}");
    }
    let with = |commit| verdict(&format!("{DURABLE}\ncommit = '{commit}'\nfloor.pause = '200ms'"));
    assert_eq!(["before-release", "after-release"].map(with), [Kept, Broken]);
}

/// The library retries a renewal until its lease has ended, and only then tells the holder.
#[test]
#[ignore = "needs the gate"]
fn a_floor_for_lost_replies_covers_the_loss_of_every_renewal() {
    let options =
        "duration = '20s', using = true, automaticExtensionThreshold = '4s', commandTimeout = '300ms'";
    let with = |work| {
        verdict(&format!(
            "lock = {{ preset = 'node-redlock', {options} }}\njob.work = '{work}'\nfloor.lost-reply = 'hold'"
        ))
    };
    assert_eq!(["1s", "25s"].map(with), [Kept, Broken]);
}

#[test]
fn a_lock_without_servers_cannot_lose_them() {
    let project = TempProject::new();
    project.write(
        "lock.toml",
        "lock = { preset = 'go-lockfile', mount = 'local' }\njob.work = '1s'\nfloor.unreachable = '8s'",
    );
    project.run("compare lock.toml").expect(0, &["unreachable = 8s: no target"]);
}

/// One acquire then waits for the lookups of three clients of Sentinel at once.
#[test]
fn redlock_with_sentinels_is_not_blamed_for_a_loop_when_all_servers_refuse() {
    let project = TempProject::new();
    project.write(
        "s.toml",
        "title = 'Refused'\nseeds = 3\nlength = '6s'\n[[fault]]\nat = '1s'\nkill = { who = 'servers', restart-after = '4s' }\n\
         [variant.it]\nlock = { preset = 'node-redlock', servers = 3, replicas = 1, persistence = 'aof-always' }",
    );
    let output = project.run("run s.toml -v");
    assert!(
        output.stdout.contains("kill 3 fired") && !output.stdout.contains("well-behaved"),
        "{}",
        output.stdout
    );
}
