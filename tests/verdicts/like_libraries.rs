//! Tests that a preset is blamed for what its library does, and for nothing else.

use super::blame::standings;
use crate::support::parse_scenario;
use fencepost_model::Standing;
use fencepost_model::property_name::{EXCLUSIVE_BELIEF, TRUTHFUL};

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
