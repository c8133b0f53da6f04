//! Tests that the search takes its times from the lock and the work, and vouches only for what it has reached.

use super::grid::cells;
use crate::support::{TempProject, parse_scenario, run_plan};

fn project(text: &str) -> TempProject {
    let project = TempProject::new();
    project.write("s.toml", format!("format = 3\ntitle = 'A test'\nseeds = 2\n{text}"));
    project
}

fn pause(lease: &str, work: &str, size: &str) -> String {
    format!(
        "locks = ['redis']\nsettings = {{ ttl = '{lease}', retry-min = '100ms', retry-max = '200ms' }}\n\
         workload.hold = {{ min = '1s', max = '{work}' }}\n[[fault]]\nat = '1s'\npause = {{ who = 'holder', hold = '{size}' }}\n"
    )
}

#[test]
fn a_lease_may_outlast_the_patience_and_the_length_of_the_file() {
    for (lease, work, safe, harmful) in [("30s", "20s", "9500ms", "10500ms"), ("10m", "20s", "560s", "600s")]
    {
        let cell = |size| cells(&project(&pause(lease, work, size)), "s.toml").remove("redis").unwrap();
        assert_eq!([cell(safe), cell(harmful)], ["held", "data* exclusion*"], "{lease}");
    }
}

#[test]
fn a_story_of_the_search_repeats_as_a_file() {
    let project = project(&pause("30s", "20s", "11s"));
    project.run("shrink s.toml/redis@data --out small.toml").expect(0, &[]);
    project.run("run small.toml").expect(1, &["no-lost-update"]);
    project.run("margin s.toml --axis pause.hold --steps 1 --resolution 1s").expect(0, &["breaks from 10s"]);
    project
        .run("run .fencepost/margin/s-redis-pause-hold-no-lost-update.toml")
        .expect(1, &["no-lost-update"]);
}

#[test]
fn a_named_client_dies_between_charge_and_write_under_any_file_name() {
    for (name, client, provider, cell) in
        [("z", "c1", "none", "data*"), ("a", "c3", "none", "data*"), ("z", "c1", "once-per-key", "held")]
    {
        let project = project(&format!(
            "length = '3s'\nclients.count = 3\n[variant.redis]\nsettings.ttl = '1s'\nprovider = '{provider}'\n\
             [[fault]]\nat = '0s'\npower-cut = {{ who = '{client}', restart-after = '2s' }}"
        ));
        project.write(&format!("{name}.toml"), project.read("s.toml"));
        assert_eq!(cells(&project, &format!("{name}.toml"))["redis"], cell, "{client}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn without_a_rival_nothing_is_called_safe() {
    let alone = project(&format!("clients.count = 1\n{}", pause("3s", "1s", "9s")));
    alone.run("margin s.toml --axis pause.hold --steps 1").expect(2, &["no other client waited"]);
    let at_turn = |nth, flags: &str| {
        let text = pause("3s", "1s", "100ms")
            .replace("at = '1s'", &format!("on = {{ event = 'acquired', nth = {nth} }}"));
        project(&format!("clients.count = 2\nworkload.per-owner = 1\n{text}"))
            .run(&format!("run s.toml {flags}"))
    };
    for flags in ["--grid", "--grid --ask"] {
        at_turn(1, flags).expect(0, &["no harm"]);
        at_turn(2, flags).expect(2, &["never struck while a"]);
    }
}

#[test]
fn the_clean_ups_for_a_silent_server_do_not_pile_up() {
    for lock in ["redis", "redlock"] {
        let steps = |seconds: u64| {
            let text = format!(
                "title = 'Silent'\nlength = '{seconds}s'\nlocks = ['{lock}']\nsettings.ttl = '2m'\nclients.count = 1\n\
                 [[fault]]\nat = '0s'\npartition = {{ who = 'c1', hold = '{seconds}s' }}"
            );
            run_plan(&parse_scenario("silent", &text).plan(lock, 0)).steps
        };
        // Both runs end before TCP gives up the first connect, which would be a step too.
        let (short, long) = (steps(30), steps(120));
        assert!(long < 4 * short, "{lock}: {short} and {long} steps");
    }
}

#[test]
fn a_slow_acquire_does_not_count_as_time_for_a_renewal() {
    let text = "lock = 'redis-failover'\nsettings = { ttl = '15s', renew = '3750ms' }\nclients.count = 1\n\
                network.latency = '30ms'\ndisk.sync = '200us'\nworkload = { hold = '20s', think = '0s', per-owner = 1 }\n\
                [[fault]]\nat-point = { kind = 'send', message = 'extend' }\npause = { who = 'holder', hold = '7100ms' }\n[floor]\njobs-per-second = 0";
    project(text).run("run s.toml").expect(0, &[]);
}

/// An acquire that misses its retransmission after 25.4 s arrives after 51 s, which is more than a lease late.
#[test]
#[ignore = "needs the gate"]
fn a_margin_does_not_rest_on_the_first_failure_alone() {
    let text = "length = '150s'\nclients.count = 3\nvariant.it = { lock = 'redlock', settings = { ttl = '30s', nodes = 5 } }\n\
                workload = { hold = { min = '1s', max = '20s' }, obeys-deadline = false }\n\
                [[fault]]\nat = { min = '7500ms', max = '15s' }\n\
                partition = { who = 'leader-side', shape = 'two-sides', hold = { min = '3s', max = '120s' } }";
    project(text).run("run s.toml --grid --ask --no-store").expect(0, &["over 25 s"]);
}

#[test]
fn a_pause_before_a_write_does_not_use_up_its_time_out() {
    let with = |fault: &str| {
        project(&format!(
            "length = '1s'\nclients.count = 3\nworkload.hold = '50ms'\nlocks = ['mysql-get-lock']\n\
             [[fault]]\nat-point = {{ kind = 'send', message = 'write', nth = 4 }}\n{fault}\n"
        ))
    };
    with("pause = { who = 'holder', hold = '1050ms' }").run("run s.toml --seeds 100").expect(0, &[]);
    with("delay = { who = 'holder', direction = 'from', by = '1050ms', hold = '1ms' }")
        .run("run s.toml --seeds 100")
        .expect(1, &["no-lost-update"]);
}

#[test]
fn a_lock_that_refuses_at_once_is_not_blamed_for_an_owner_who_never_thinks() {
    let text =
        "length = '1s'\nlocks = ['quorum']\nworkload = { hold = '10ms', think = '0s', patience = '20ms' }\n";
    project(text).run("run s.toml -v").expect(0, &["nothing broke"]);
}
