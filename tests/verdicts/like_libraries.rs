//! Tests that a preset is blamed for what its library does, and for nothing else.

use super::blame::standings;
use crate::support::{TempProject, parse_scenario, record_plan};
use fencepost_model::property_name::{EXCLUSIVE_BELIEF, TRUTHFUL};
use fencepost_model::{ClientEvent, EventKind, Instant, Span, Standing};

#[test]
fn a_late_release_gives_redsync_two_holders_unless_it_tries_only_once() {
    let scenario = parse_scenario("late-release", &super::excuses::read("verdicts/late-release.toml"));
    let found = |variant: &str| {
        Vec::from_iter((0..scenario.seeds).flat_map(|seed| standings(&scenario, variant, seed)))
    };
    for servers in ["one", "three"] {
        assert!(found(servers).contains(&(EXCLUSIVE_BELIEF, Standing::Inside)), "{servers}");
        assert_eq!(found(&format!("{servers}-once")), []);
    }
}

/// The key makes the bug an answer to `--ask`. It does not let a required property break.
#[test]
fn a_known_bug_fails_a_question_unless_the_file_allows_it() {
    let (project, text) = (TempProject::new(), super::excuses::read("verdicts/late-release.toml"));
    project.write("strict.toml", &text);
    project.write("lenient.toml", format!("{text}[expect]\nknown-bugs = true\n"));
    let codes = ["strict.toml --ask", "lenient.toml --ask", "lenient.toml"]
        .map(|words| project.run(&format!("run {words} --no-store")).code);
    assert_eq!(codes, [1, 0, 1]);
}

#[test]
fn a_key_without_an_expiry_is_not_called_extended_while_its_server_is_down() {
    for preset in ["redis-py", "python-redis-lock"] {
        let text = format!(
            "title = 'x'\nlength = '2s'\nworkload = {{ hold = '1s', think = '0s', extend-every = '50ms' }}\n\
             variant.it.lock.preset = '{preset}'\n\
             [[fault]]\nat = '300ms'\nkill = {{ who = 'server', restart-after = '500ms' }}"
        );
        let scenario = parse_scenario("no-expiry", &text);
        assert!(!scenario.variants[0].features().extend);
        assert!(standings(&scenario, "it", 0).iter().all(|(property, _)| *property != TRUTHFUL));
    }
}

/// Whether a fault, a second into work of a minute, gives two holders. The lock must not be blamed for anything.
fn has_two_holders(preset: &str, fault: &str) -> bool {
    let text = format!(
        "title = 'x'\nlength = '65s'\nclients.count = 2\nworkload = {{ hold = '60s', patience = '70s', per-owner = 1 }}\n\
         variant.it.lock = {{ preset = {preset} }}\n[[fault]]\non = {{ event = 'acquired', after = '1s' }}\n{fault}"
    );
    let found = standings(&parse_scenario("long-work", &text), "it", 0);
    assert!(found.iter().all(|(_, standing)| *standing != Standing::Inside), "{found:?}");
    found.iter().any(|(property, _)| *property == EXCLUSIVE_BELIEF)
}

#[test]
fn a_paused_program_does_not_fail_the_health_check_of_consul() {
    let long_session = "'consul-lock', SessionTTL = '60s'";
    assert!(!has_two_holders(long_session, "pause = { who = 'holder', hold = '30s' }"));
    assert!(has_two_holders(long_session, "suspend = { who = 'holder', hold = '30s' }"));
    assert!(has_two_holders("'consul-lock'", "pause = { who = 'holder', hold = '55s' }"));
}

#[test]
fn consul_reports_a_loss_too_late_if_the_agent_is_on_another_machine() {
    let cut = "partition = { who = 'holder', from = 'servers', hold = '60s' }";
    assert!(has_two_holders("'consul-lock', watches-channel = true, agent-fails-too = false", cut));
    assert!(!has_two_holders("'consul-lock', watches-channel = true, NodeChecks = false", cut));
}

/// The cut begins while the grant is on its way to one of the two clients.
#[test]
fn a_library_without_a_time_out_uses_a_late_grant() {
    let has_two_holders = |keys: &str, cut: &str| {
        ["c1", "c2"].iter().any(|client| {
            let text = format!(
                "title = 'x'\nlength = '80s'\nclients.count = 2\nvariant.it = {{ {keys} }}\n\
                 workload = {{ hold = '60s', patience = '120s', per-owner = 1 }}\n[[fault]]\n\
                 on = {{ event = 'granted' }}\npartition = {{ who = '{client}', from = 'servers', hold = '{cut}' }}"
            );
            let found = standings(&parse_scenario("late-grant", &text), "it", 0);
            assert!(found.iter().all(|(_, standing)| *standing != Standing::Inside), "{found:?}");
            found.iter().any(|(property, _)| *property == EXCLUSIVE_BELIEF)
        })
    };
    assert!(has_two_holders("lock.preset = 'client-go'", "25s"));
    assert!(!has_two_holders("lock = { preset = 'client-go', NewFromKubeconfig = true }", "25s"));
    let consul = "lock = { preset = 'consul-lock', agent-fails-too = false }";
    assert!(has_two_holders(consul, "58s"));
    assert!(!has_two_holders(consul, "10s"));
    assert!(!has_two_holders(&format!("{consul}, settings.acquire-timeout = '0s'"), "58s"));
    assert!(has_two_holders("lock = { preset = 'etcd-mutex', WithTTL = '10s' }", "20s"));
}

#[test]
fn node_redlock_5_goes_on_while_one_of_three_servers_is_silent() {
    let grants = |version: &str| {
        let text = format!(
            "title = 'x'\nlength = '10s'\nclients.count = 1\nworkload.hold = '50ms'\n\
             variant.it.lock = {{ preset = 'node-redlock', servers = 3, version = '{version}' }}\n\
             fault = [{{ at = '1s', power-cut = {{ who = 'server-3' }} }}]"
        );
        let run = record_plan(&parse_scenario("silent", &text).plan("it", 0));
        let is_later = |at: Instant| (2..10).contains(&(at.since(Instant::START).as_millis() / 1_000));
        let later = run.history.iter().filter(|it| is_later(it.at));
        later.filter(|it| matches!(it.kind, EventKind::Client(ClientEvent::BeliefStarted { .. }))).count()
    };
    assert!(grants("5") >= 20, "{}", grants("5"));
    assert_eq!(grants("4"), 0);
}

#[test]
fn shedlock_stops_renewing_after_a_jump_of_half_a_lease_even_with_the_time_of_the_database() {
    let preset = "'shedlock', lockAtMostFor = '30s', usingDbTime = true, KeepAliveLockProvider = true";
    assert!(has_two_holders(preset, "jump = { who = 'holder', by = '16s' }"));
    assert!(!has_two_holders(preset, "jump = { who = 'holder', by = '14s' }"));
}

#[test]
fn redisson_does_not_wait_for_a_replica_that_is_gone() {
    let is_granted = |settings: &str| {
        let text = format!(
            "title = 'x'\nlength = '3s'\nfault = [{{ at = '0s', kill = {{ who = 'replica', restart-after = '3s' }} }}]\n\
             [variant.it]\nlock = {{ preset = 'redisson-rlock', replicas = 1 }}\nsettings = {{ {settings} }}"
        );
        let run = record_plan(&parse_scenario("no-replica", &text).plan("it", 0));
        let mut early = run.history.iter().filter(|it| it.at.since(Instant::START) < Span::from_secs(3));
        early.any(|it| matches!(it.kind, EventKind::Client(ClientEvent::BeliefStarted { .. })))
    };
    assert!(is_granted(""));
    assert!(!is_granted("wait-if-alone = true"));
}

#[test]
fn presets_state_the_times_of_their_libraries() {
    let variant = |preset: &str| {
        parse_scenario("times", &format!("title = 'x'\nlock = {{ preset = {preset} }}")).variants.remove(0)
    };
    assert_eq!(variant("'client-go', LeaseDuration = '12900ms'").lease(), Some(Span::from_secs(12)));
    assert_eq!(variant("'consul-lock'").configured_renewal(), Some(Span::from_millis(7_500)));
    assert_eq!(variant("'etcd-mutex', WithTTL = '30s'").configured_renewal(), Some(Span::from_secs(10)));
}
