//! Tests metrics, alert rules and the page about contention. Prometheus' own `promtool` reads the files.

use crate::support::{TempProject, command_in, succeed};
use serde_json::json;

/// A project in which a command has written the files `metrics` and `rules`.
struct Exported(TempProject);

impl Exported {
    /// Runs fencepost in a new folder, and has it write metrics and alerts.
    fn of(args: &str) -> Exported {
        let project = TempProject::new();
        project.run(&format!("{args} --metrics metrics --alerts rules"));
        Exported(project)
    }

    /// Runs `promtool`, which `apt-get install prometheus` installs.
    fn promtool(&self, args: &str, input: &str) {
        self.0.write("input", input);
        succeed(&mut command_in(&self.0.folder, "promtool", args));
    }

    /// The first sample of a metric.
    fn value(&self, name: &str) -> f64 {
        let text = self.0.read("metrics");
        let line = text.lines().find(|line| line.starts_with(name)).expect("the file has this metric");
        line.rsplit(' ').next().and_then(|value| value.parse().ok()).expect("a number")
    }

    /// Checks with `promtool` that the metrics parse. Then lets each metric rise from zero to its exported
    /// value, and checks that exactly the `expected` alerts fire.
    fn assert_alerts(&self, expected: &[&str]) {
        let text = self.0.read("metrics");
        let timed =
            |line: &str| if line.starts_with('#') { format!("{line}\n") } else { format!("{line} 1\n") };
        self.promtool(
            "tsdb create-blocks-from openmetrics input data",
            &text.lines().map(timed).collect::<String>(),
        );
        let samples =
            text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.rsplit_once(' '));
        let series: Vec<_> =
            samples.map(|(name, value)| json!({"series": name, "values": format!("0 {value}")})).collect();
        let firing: Vec<_> = expected
            .iter()
            .map(|name| json!({"labels": format!("{{alertname=\"{name}\"}}"), "value": 1}))
            .collect();
        let query =
            json!({"expr": "group by (alertname) (ALERTS)", "eval_time": "1m", "exp_samples": firing});
        let test = json!({"interval": "1m", "input_series": series, "promql_expr_test": [query]});
        self.promtool("test rules input", &json!({"rule_files": ["rules"], "tests": [test]}).to_string());
    }
}

#[test]
#[ignore = "needs shell, promtool"]
fn alerts_fire_for_each_bug_and_not_for_its_cure() {
    for (case, alerts) in [
        ("contention", &[][..]),
        ("outage-ends-renewal/etcd", &[]),
        ("outage-ends-renewal/consul", &[]),
        ("hung-worker/renews", &["LockHeldTooLong"]),
        ("acquire-reply-lost/forgets", &["LockBlocked"]),
        ("acquire-reply-lost/cleans-up", &[]),
        ("outage-ends-renewal/stops", &["LockLeaseRunningOut", "LockLost"]),
        ("outage-ends-renewal/goes-on", &[]),
    ] {
        Exported::of(&format!("run {case} --seeds 3")).assert_alerts(alerts);
    }
}

#[test]
fn the_wait_for_the_first_election_is_not_measured() {
    let files = Exported::of("run fair-queue-drops-live-waiter/heartbeats --seeds 1");
    assert!((29.0..29.8).contains(&files.value("lock_observed_seconds_total")));
}

/// `fencepost try` exports the right wait and hold times for its example, in which two workers each hold the
/// lock for 0.5 s and the waiter polls every 0.2 s.
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
#[ignore = "needs tracing, promtool"]
fn a_real_program_is_measured() {
    let files = Exported::of("try");
    assert_eq!(files.0.read("metrics"), Exported::of("try").0.read("metrics"), "the metrics repeat");
    assert_eq!((files.value("lock_wait_seconds_count"), files.value("lock_timeouts_total")), (2.0, 0.0));
    assert!((0.5..0.7).contains(&files.value("lock_wait_seconds_sum")));
    assert!((1.0..1.1).contains(&files.value("lock_hold_seconds_sum")));
    files.assert_alerts(&["LockHeldTooLong", "LockLeaseRunningOut", "LockLost"]);
    // The lock is free and unused while its only waiter is paused for longer than a lease.
    Exported::of("try --pause w2:5:40s").assert_alerts(&["LockBlocked", "LockStuck"]);
}

#[test]
fn the_page_goes_up_to_ten_thousand_clients() {
    let project = TempProject::new();
    let scenario =
        "title = 'Few'\nseeds = 1\nlocks = ['redis']\nworkload = { think = '1s', patience = '10ms' }";
    project.write("few.toml", scenario);
    project.run("run few.toml --contention page").expect(0, &[]);
    let page = project.read("page");
    assert!(page.contains("succeed with up to 1 client;"), "{page}");
    assert!(page.contains("<td>9\u{202f}999</td>"), "all others wait when the last one asks: {page}");
    project.run("run classics --contention page").expect(254, &["needs one scenario"]);
}

#[test]
#[ignore = "needs shell, promtool"]
fn control_characters_in_a_name_leave_the_rules_valid() {
    let project = TempProject::new();
    let name = "a\x1b[31m\x7f'\u{9b}.toml";
    project.write(name, "title = 't'\nlength = '1s'\nseeds = 1\nlocks = ['redis']");
    succeed(project.command("run --alerts rules").arg(name));
    Exported(project).promtool("check rules rules", "");
}
