//! Holds each preset against its real library, in the same worlds.

use crate::support::{ROOT, TempProject};
use serde_json::Value;
use std::collections::BTreeSet;

/// The promises that are judged alike for both.
const PROMISES: [&str; 3] = ["exclusive-belief", "progress", "well-behaved"];

fn breaks_the_same_promises(name: &str, options: &str) {
    let (project, mut differences, mut broken_worlds) = (TempProject::new(), Vec::new(), 0);
    for (world, text) in
        include_str!("presets.toml").split("\n[").skip(1).filter_map(|it| it.split_once("]\n"))
    {
        let compare = |seeds: u32| {
            project.write(
            "world.toml",
            format!(
                "format = 3\ntitle = 'A world'\nseeds = {seeds}\nlength = '30s'\nclients.count = 2\n{text}\n\
                 [variant.preset]\nlock = {{ preset = '{name}', {options} }}\n[variant.library]\nlock = 'real-{name}'"
            ),
        );
            let output = project.run(&format!(
                "run world.toml --format json --lock preset,{ROOT}/systems/libraries/{name}.toml"
            ));
            ["preset", "library"].map(|variant| broken(&output.stdout, variant))
        };
        // Their dice differ, so a rare violation may show in only one of them at first.
        let agreed = [3, 30].into_iter().map(compare).find(|[preset, library]| preset == library);
        let [preset, library] = agreed.unwrap_or_else(|| compare(300));
        broken_worlds += usize::from(!library.is_empty());
        differences
            .extend((preset != library).then(|| format!("{world}: preset {preset:?}, library {library:?}")));
    }
    assert!(differences.is_empty() && broken_worlds > 0, "{differences:#?}");
}

fn broken(lines: &str, variant: &str) -> BTreeSet<&'static str> {
    let mut events = lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let row = events.find(|it| it["event"] == "row" && it["variant"] == variant).unwrap();
    let is_broken = |promise: &&str| {
        let counts = row["tally"]["properties"]
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["property"] == *promise)
            .unwrap();
        assert_ne!(counts["unclear"], row["tally"]["runs"], "{row}");
        counts["broken"].as_u64().unwrap() > 0
    };
    PROMISES.into_iter().filter(is_broken).collect()
}

#[test]
#[ignore = "needs --long, tracing, examples, redis-server"]
fn presets_on_redis_behave_like_their_libraries() {
    for (name, lease) in [
        ("redis-py", "timeout"),
        ("python-redis-lock", "expire"),
        ("node-redlock", "duration"),
        ("redisson-rlock", "lockWatchdogTimeout"),
    ] {
        breaks_the_same_promises(name, &format!("{lease} = '10s'"));
    }
}

#[test]
#[ignore = "needs tracing, examples, redis-server"]
fn the_preset_of_redsync_behaves_like_its_library() {
    breaks_the_same_promises("redsync", "WithExpiry = '10s'");
}

#[test]
#[ignore = "needs --long, tracing, examples, etcd"]
fn the_preset_of_etcd_behaves_like_its_library() {
    breaks_the_same_promises("etcd-mutex", "WithTTL = '10s', members = 1, watches-done = true");
}
