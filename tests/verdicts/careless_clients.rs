//! Tests the settings that make a client on Redis as careless as real ones: their harm, and their claims.

use super::blame::standings;
use crate::support::{CATALOGUE, parse_scenario};
use fencepost_model::property_name::{EXCLUSIVE_BELIEF, EXCLUSIVE_GRANT, NO_LOST_UPDATE};
use fencepost_model::{Preset, Standing};
use fencepost_report::sentence;

/// The violations of ten runs. The lock must not be blamed for any.
fn violations(lock: &str, world: &str) -> Vec<(&'static str, Standing)> {
    let scenario = parse_scenario("careless", &format!("title = 'x'\n{world}\n[variant.it]\n{lock}"));
    let found = Vec::from_iter((0..10).flat_map(|seed| standings(&scenario, "it", seed)));
    assert!(found.iter().all(|(_, standing)| *standing != Standing::Inside), "{lock}: {found:?}");
    found
}

fn breaks(property: &str, lock: &str, world: &str) -> bool {
    violations(lock, world).iter().any(|(it, _)| *it == property)
}

#[test]
fn a_late_grant_loses_updates_only_if_the_library_passes_it_on() {
    let world = "length = '30s'\nclients.count = 3\nworkload = { hold = '1500ms', obeys-deadline = false }\n\
                 [[fault]]\non = { event = 'granted' }\npartition = { who = 'c1', from = 'servers', hold = '8s' }";
    for (preset, passes_on) in [
        ("'node-redlock', duration = '10s'", true),
        ("'node-redlock', duration = '10s', servers = 3", true),
        ("'node-redlock', duration = '10s', replicas = 1", true),
        ("'redis-py', timeout = '10s', version = '7.2'", true),
        ("'python-redis-lock', expire = '10s', version = '7.2'", true),
        ("'redisson-rlock', leaseTime = '10s', timeout = '60s'", true),
        ("'node-redlock', duration = '10s', version = '4'", false),
        ("'node-redlock', duration = '10s', version = '4', servers = 3", false),
        ("'redsync', WithExpiry = '10s', ReadTimeout = '0s'", false),
    ] {
        assert_eq!(
            breaks(NO_LOST_UPDATE, &format!("lock = {{ preset = {preset} }}"), world),
            passes_on,
            "{preset}"
        );
    }
}

#[test]
fn one_silent_node_makes_no_grant_of_redlock_late() {
    let world = "length = '30s'\nclients.count = 3\nworkload = { hold = '1500ms', obeys-deadline = false }\n\
                 [[fault]]\nat = '1s'\npartition = { who = 'node-3', from = 'c1', hold = '20s' }";
    assert_eq!(violations("lock = { preset = 'node-redlock', duration = '10s', servers = 3 }", world), []);
}

#[test]
fn a_late_release_grants_twice_only_without_the_owner_check() {
    let world = "length = '6s'\nclients.count = 3\nworkload = { hold = '400ms', think = '10ms' }\n\
                 [[fault]]\non = { event = 'acquired', after = '10ms' }\npause = { who = 'holder', hold = '1200ms' }";
    for name in ["redis", "redis-failover", "redlock"] {
        let lock = |checks| format!("lock = '{name}'\nsettings = {{ ttl = '1s', owner-check = {checks} }}");
        let found = violations(&lock(false), world).into_iter().find(|(it, _)| *it == EXCLUSIVE_GRANT);
        let why = sentence::standing(&found.expect(name).1);
        assert!(why.contains("without an owner check deleted the key"), "{name}: {why}");
        assert!(!breaks(EXCLUSIVE_GRANT, &lock(true), world), "{name}");
    }
    let fenced =
        "lock = 'redis'\ngate = 'token'\nsettings = { ttl = '1s', owner-check = false, fencing = true }";
    assert!(!breaks(NO_LOST_UPDATE, fenced, world));
}

#[test]
fn a_renewal_that_stops_at_an_error_is_named_as_the_cause() {
    let why = |failed_renewal: &str, cut: &str| {
        let lock = format!(
            "lock = 'redis'\nsettings = {{ renew = '3s', deadline = false, loss-notice = false, \
             failed-renewal = '{failed_renewal}' }}"
        );
        let world = format!(
            "length = '20s'\nclients.count = 2\nworkload = {{ hold = '30s', patience = '60s', per-owner = 1 }}\n\
             [[fault]]\non = {{ event = 'acquired', after = '4s' }}\n\
             partition = {{ who = 'holder', from = 'servers', hold = '{cut}' }}"
        );
        let found = violations(&lock, &world).into_iter().find(|(it, _)| *it == EXCLUSIVE_BELIEF);
        found.map(|(_, standing)| sentence::standing(&standing)).unwrap_or_default()
    };
    let stopped = why("stop", "3s");
    assert!(
        stopped.contains("stopped at its first error") && !stopped.contains("did not reach"),
        "{stopped}"
    );
    assert_eq!(why("next", "3s"), "");
    for failed_renewal in ["stop", "next"] {
        assert!(why(failed_renewal, "15s").contains("did not reach the store"), "{failed_renewal}");
    }
}

#[test]
fn a_preset_states_at_most_two_lines_that_may_hide_harm() {
    for preset in CATALOGUE.presets() {
        let (lines, others) = (preset.may_hide_harm(), preset.other_differences());
        let fits = |line: &&str| {
            line.chars().count() <= 95 && !line.ends_with('.') && *line != Preset::MAY_HIDE_HARM
        };
        assert!(lines.len() <= 2 && lines.iter().all(fits), "{}: {lines:?}", preset.name);
        let heading = usize::from(!lines.is_empty());
        assert_eq!(others.len() + heading + lines.len(), preset.not_modelled.len(), "{}", preset.name);
    }
}
