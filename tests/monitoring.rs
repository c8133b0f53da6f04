//! Tests metrics, alert rules and the page about contention. Prometheus' own `promtool` reads the files.

use std::fs;
use std::process::Command;

struct Folder(tempfile::TempDir);

impl Folder {
    /// Runs fencepost in a new folder, and has it write metrics and alerts.
    fn of(args: &str) -> Folder {
        let folder = Folder(tempfile::tempdir().expect("a folder"));
        folder.run(FENCEPOST, &format!("{args} --metrics metrics --alerts rules"));
        folder
    }

    fn run(&self, program: &str, args: &str) -> (bool, String) {
        let output = Command::new(program).args(args.split(' ')).current_dir(&self.0).output();
        let output = output.expect("it starts; `apt-get install prometheus` installs promtool");
        (
            output.status.success(),
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned(),
        )
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).expect("it was written")
    }

    fn promtool(&self, args: &str, input: &str) {
        fs::write(self.0.path().join("input"), input).expect("a file");
        let (is_accepted, output) = self.run("promtool", args);
        assert!(is_accepted, "{output}");
    }

    /// The first sample of a metric.
    fn value(&self, name: &str) -> f64 {
        let text = self.read("metrics");
        let line = text.lines().find(|line| line.starts_with(name)).expect("the metric is there");
        line.rsplit(' ').next().and_then(|value| value.parse().ok()).expect("a number")
    }

    /// Checks with `promtool` that the metrics parse, and that the `expected` alerts fire as all values rise
    /// from zero.
    fn assert_alerts(&self, expected: &[&str]) {
        let text = self.read("metrics");
        let dated =
            |line: &str| if line.starts_with('#') { format!("{line}\n") } else { format!("{line} 1\n") };
        self.promtool(
            "tsdb create-blocks-from openmetrics input data",
            &text.lines().map(dated).collect::<String>(),
        );
        let samples =
            text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.rsplit_once(' '));
        let series: Vec<_> = samples
            .map(|(name, value)| serde_json::json!({"series": name, "values": format!("0 {value}")}))
            .collect();
        let firing: Vec<_> = expected
            .iter()
            .map(|name| serde_json::json!({"labels": format!("{{alertname=\"{name}\"}}"), "value": 1}))
            .collect();
        let query = serde_json::json!({"expr": "group by (alertname) (ALERTS)", "eval_time": "1m", "exp_samples": firing});
        let test = serde_json::json!({"interval": "1m", "input_series": series, "promql_expr_test": [query]});
        self.promtool(
            "test rules input",
            &serde_json::json!({"rule_files": ["rules"], "tests": [test]}).to_string(),
        );
    }
}

const FENCEPOST: &str = env!("CARGO_BIN_EXE_fencepost-under-test");

#[test]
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
        Folder::of(&format!("run {case} --seeds 3")).assert_alerts(alerts);
    }
}

#[test]
fn the_wait_for_the_first_election_is_not_measured() {
    let folder = Folder::of("run fair-queue-drops-live-waiter/heartbeats --seeds 1");
    assert!((29.0..29.8).contains(&folder.value("lock_observed_seconds_total")));
}

/// `fencepost try` exports the right wait and hold times for its example, in which two workers each hold the
/// lock for 0.5 s and the waiter polls every 0.2 s.
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn a_real_program_is_measured() {
    let folder = Folder::of("try");
    assert_eq!((folder.value("lock_wait_seconds_count"), folder.value("lock_timeouts_total")), (2.0, 0.0));
    assert!((0.5..0.7).contains(&folder.value("lock_wait_seconds_sum")));
    assert!((1.0..1.1).contains(&folder.value("lock_hold_seconds_sum")));
    folder.assert_alerts(&["LockBlocked", "LockHeldTooLong", "LockLeaseRunningOut", "LockLost"]);
}

#[test]
fn the_page_goes_up_to_ten_thousand_clients() {
    let folder = Folder(tempfile::tempdir().expect("a folder"));
    let scenario =
        "title = 'Few'\nseeds = 1\nlocks = ['redis']\nworkload = { think = '1s', patience = '10ms' }";
    fs::write(folder.0.path().join("few.toml"), scenario).expect("a file");
    let (is_ok, output) = folder.run(FENCEPOST, "run few.toml --contention page");
    assert!(is_ok, "{output}");
    let page = folder.read("page");
    assert!(page.contains("acquires of 1 client."), "{page}");
    assert!(page.contains("<td>9\u{202f}999</td>"), "all others wait when the last one asks: {page}");
    assert!(folder.run(FENCEPOST, "run classics --contention page").1.contains("needs one scenario"));
}
