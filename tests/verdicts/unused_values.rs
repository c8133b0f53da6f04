//! Tests that a value is used as given, or that the result says so and is no pass. `every_key` tries all keys;
//! these tests check the answers.

use crate::support::headroom::Searched;
use crate::support::{TempProject, parse_scenario};
use fencepost_job::guard::FloorFailure;
use fencepost_model::Hazard;

/// Searches a lock in a mild environment, with these figures for a failover.
fn searched(lock: &str, failover: &str) -> Searched {
    let environment = "pause.max = '200ms'\nunreachable.max = '200ms'\nclock.step = '50ms'\nholds.max = '1s'";
    let file = format!(
        "{lock}\n[environment]\n{environment}\nfailover = {{ {failover} }}\n[floor]\npause = '300ms'"
    );
    Searched::sampled(8, &file)
}

const RESTART: &str = "detect = '1s'";
const LAG: &str = "detect = '1s', lag = '50ms'";

#[test]
#[ignore = "needs the gate"]
fn a_late_keep_alive_of_etcd_leaves_little_room_for_a_pause() {
    let with = |settings: &str| {
        let rest = "environment.holds.max = '24h'\nfloor.pause = '1s'";
        Searched::of(&format!("lock = 'etcd'\nsettings = {{ members = 1, {settings} }}\n{rest}"))
    };
    let (late, early) = (with("ttl = '5s', renew = '4500ms'"), with("ttl = '10s', renew = '7s'"));
    assert_eq!([&late, &early].map(|it| it.safe_millis(Hazard::Pause)), [494, 2_994]);
    assert_eq!([&late, &early].map(|it| it.failures().len()), [1, 0]);
}

#[test]
#[ignore = "needs the gate"]
fn a_stated_lag_gives_the_store_a_replica_unless_the_file_denies_it() {
    for (lock, denial) in [
        ("{ preset = 'redsync', servers = 3, persistence = 'aof-always'_ }", ", replicas = 0"),
        ("{ preset = 'redis-py', timeout = 10, persistence = 'aof-always'_ }", ", replicas = 0"),
        ("'redlock'\nsettings = { persistence = 'silent'_ }", ", replicas = 0"),
        ("{ preset = 'shedlock', lockAtMostFor = '30s'_ }", ", replication = 'none'"),
    ] {
        let [implied, denied] =
            ["", denial].map(|it| searched(&format!("lock = {}", lock.replace('_', it)), LAG));
        assert_eq!((implied.is_safe(), denied.is_safe()), (Some(false), Some(true)), "{lock}");
    }
}

#[test]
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
        ("eviction", (redis("eviction = 'volatile-random'"), RESTART), redis("eviction = 'noeviction'")),
        ("socket_timeout", (python("socket_timeout = '2h'"), RESTART), python("socket_timeout = '1h'")),
    ] {
        let (dropped, twin) = (searched(&lock, failover), searched(&twin, RESTART));
        assert!(matches!(&dropped.failures()[..], [FloorFailure::ValueNotUsed(value)] if value.key == key));
        assert_eq!(dropped.is_safe(), None, "{key}");
        assert_eq!((twin.is_safe(), twin.failures()), (Some(true), Vec::new()), "{key}");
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
fn redlock_stops_renewing_after_its_extensions() {
    let is_safe = |extensions: u64| {
        let settings = format!("renew = '2s', loss-notice = false, extensions = {extensions}");
        let file = format!("lock = 'redlock'\nsettings = {{ {settings} }}\nenvironment.holds.max = '5m'");
        Searched::sampled(32, &file).safe_millis(Hazard::Pause) > 0
    };
    assert!(is_safe(150) && !is_safe(100));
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
