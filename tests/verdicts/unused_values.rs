//! Tests that a value is used as given, or that the result says so and is no pass. `every_key` tries all keys;
//! these tests check the answers.

use crate::support::hazards::hazard_answer;
use crate::support::job::request_of_file;
use crate::support::{TempProject, parse_scenario};
use fencepost::Exit;
use fencepost_job::JobAnswer;

/// The answer for a lock that tolerates its measured pause and its floor.
fn answer(lock: &str, failover: &str) -> JobAnswer {
    let environment = format!("pause.max = '200ms'\nholds.max = '1s'\nfailover = {{ {failover} }}");
    hazard_answer(request_of_file(&format!("{lock}\n[environment]\n{environment}\n[floor]\npause = '300ms'")))
}

const RESTART: &str = "";
const LAG: &str = "lag = '50ms'";

#[test]
#[ignore = "needs the gate"]
fn a_value_that_is_not_used_as_given_is_no_yes_and_fails_the_gate() {
    let redis = |more: &str| format!("lock = 'redis'\nsettings = {{ persistence = 'aof-always', {more} }}");
    let python = |more| {
        format!(
            "lock = {{ preset = 'redis-py', timeout = 30, replicas = 0, persistence = 'aof-always', {more} }}"
        )
    };
    for (key, (lock, failover), twin) in [
        ("failover.lag", (redis("ttl = '5s'"), LAG), redis("ttl = '5s'")),
        ("retry-max", (redis("retry-max = '10ms'"), RESTART), redis("retry-max = '20ms'")),
        ("socket_timeout", (python("socket_timeout = '2h'"), RESTART), python("socket_timeout = '1h'")),
    ] {
        let (dropped, twin) = (answer(&lock, failover), answer(&twin, RESTART));
        let guard = dropped.guard.as_ref().unwrap();
        assert!(matches!(&guard.notices[..], [only] if only.text.contains(key)), "{:?}", guard.notices);
        let outcome =
            |it: &JobAnswer| (it.guard.as_ref().unwrap().exit(), it.rows[0].headroom[0].headroom.is_enough());
        assert_eq!(
            [&dropped, &twin].map(outcome),
            [(Exit::Unexpected, false), (Exit::AsExpected, true)],
            "{key}"
        );
    }
}

#[test]
fn an_option_without_an_effect_is_named_with_the_reason() {
    for (lock, sentence) in [
        ("{ preset = 'curator-mutex', sessionTimeoutMs = '60s' }", "limit it, so `ttl` is 40s"),
        (
            "{ preset = 'redisson-rlock', waitTime = '3s' }",
            "`waitTime` has no effect: the scenario says how long",
        ),
        ("{ preset = 'redsync', WithExpiry = '9s' }\nsettings.ttl = '5s'", "the setting `ttl` overrides it"),
        ("{ preset = 'redis-py', base = 1 }", "`base` has no effect: no command is retried"),
    ] {
        let scenario = parse_scenario("named", &format!("title = 'Named'\n[variant.it]\nlock = {lock}"));
        let [unused] = &scenario.variants[0].unused[..] else { panic!("{lock}") };
        assert!(unused.to_string().contains(sentence) && !unused.matters && unused.line == 3, "{unused}");
    }
}

#[test]
fn a_replaced_setting_makes_a_scenario_unclear_and_an_idle_key_is_only_named() {
    let project = TempProject::new();
    let file = |settings: &str| {
        format!(
            "title = 'Keys'\nlength = '1s'\nseeds = 2\nlocks = ['redis']\nsettings = {{ {settings} }}\n\
             [variant.own]\nlock = 'redlock'\n\
             [[fault]]\nat = '1ms'\npause = {{ who = 'minority', hold = '1ms' }}\n"
        )
    };
    project.write("keys.toml", file("loss-notice = false"));
    let notes = [
        "keys.toml:5, for redis\n  `loss-notice` has no effect: there is no `renew`",
        "keys.toml:5, for own\n  `loss-notice` has no effect: the `settings` at the top",
        "keys.toml:8, for redis\n  `pause` has no effect: it hit nothing",
    ];
    project.run("run keys.toml").expect(0, &notes);
    project.write("keys.toml", file("retry-max = '10ms'"));
    let unclear = ["UNCLEAR keys/redis", "retry-max", "is not used as given"];
    project.run("run keys.toml --out stored --junit junit.xml").expect(2, &unclear);
    assert!(project.read("junit.xml").contains("retry-max is not used as given"));
    project.run("report stored --summary").expect(0, &["retry-max", "is not used as given"]);
    project.run("explore keys.toml/redis --runs 2").expect(2, &unclear[1..]);
}
