//! Tests margins against their formulas, and against the grid's search on both sides of them.

use crate::support::TempProject;
use serde_json::{Value, json};

/// Clients work for up to 300 ms, and those that wait ask every 5 ms.
fn project(settings: &str, fault: &str) -> TempProject {
    let project = TempProject::new();
    project.write(
        "s.toml",
        format!(
            "format = 3\ntitle = 'A test'\nseeds = 3\nlength = '6s'\nclients.count = 2\nnetwork.latency = '1ms'\n\
             workload = {{ hold = {{ min = '50ms', max = '300ms' }}, obeys-deadline = false }}\n\
             lock = 'redis'\nsettings = {{ retry-min = '4ms', retry-max = '5ms', {settings} }}\n[[fault]]\nat = '500ms'\n{fault}\n"
        ),
    );
    project
}

fn event(project: &TempProject, command: &str, name: &str) -> Value {
    let output = project.run(&format!("{command} --format json"));
    let mut events = output.stdout.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    events.find(|event| event["event"] == name).expect(&output.stderr)
}

fn cell(project: &TempProject) -> Value {
    event(project, "run s.toml --grid --ask --no-store", "grid")["cells"][0].clone()
}

fn millis(margin: &Value) -> [u64; 2] {
    ["safe", "breaks"].map(|key| margin[key].as_u64().unwrap_or_else(|| panic!("{margin}")) / 1_000_000)
}

const ANY: &str = "{ min = '10ms', max = '4s' }";

/// A pause or a jump has to use up what the work leaves of the lease. A server that forgets the lock has to be back
/// before the work is over.
#[test]
#[ignore = "needs the gate"]
fn margins_agree_with_their_formulas_and_with_searches_on_both_sides() {
    for (ttl, fault, axis, formula) in [
        ("1s", "pause = { who = 'holder', hold = SIZE }", "pause.hold", 700),
        ("600ms", "pause = { who = 'holder', hold = SIZE }", "pause.hold", 300),
        ("1s", "jump = { who = 'server', by = SIZE }", "jump.by", 700),
        ("1s", "kill = { who = 'server', restart-after = SIZE }", "down.hold", 300),
    ] {
        let with_size = |size: &str| project(&format!("ttl = '{ttl}'"), &fault.replace("SIZE", size));
        let ranged = with_size(ANY);
        let [safe, breaks] = millis(&cell(&ranged)["margin"]);
        assert!(
            safe.abs_diff(breaks) <= 10 && (axis == "down.hold" || safe.abs_diff(formula) <= 20),
            "{fault}: {safe}, {breaks}"
        );
        let verdict = |size: u64| cell(&with_size(&format!("'{size}ms'")))["verdict"].clone();
        assert_eq!([verdict(safe), verdict(breaks)], ["held", "broke"], "{fault}: {safe}, {breaks}");
        ranged
            .run("replay s.toml/redis@margin -v")
            .expect(1, &["s/redis@margin", &format!("{:.3}s", breaks as f64 / 1e3)]);
        let command = format!("margin s.toml --axis {axis} --property exclusive-belief");
        let [safe, breaks] = millis(&event(&ranged, &command, "margin")["edges"][0]["values"]);
        assert!(safe.abs_diff(breaks) == 1 && safe.abs_diff(formula) <= 20, "{command}: {safe}, {breaks}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn a_cell_says_if_no_size_is_safe_or_no_fault_is_needed() {
    let crash = format!("kill = {{ who = 'server', restart-after = {ANY} }}");
    let fenced = cell(&project("ttl = '1s', fencing = true", &crash));
    let harms = Vec::from_iter(
        fenced["margins"].as_array().unwrap().iter().map(|it| (&it["harm"], it["safe"].is_null())),
    );
    assert_eq!(json!(harms), json!([["data", false], ["fencing", true], ["exclusion", false]]));
    assert_eq!(fenced["margin"]["harm"], "fencing");
    project("ttl = '1s'", "kill = { who = 'server', restart-after = '1ms' }")
        .run("run s.toml --grid --ask")
        .expect(0, &["under"]);
    project("ttl = '100ms'", &crash).run("run s.toml --grid --ask").expect(0, &["no fault"]);
    let sound = project("ttl = '1s', persistence = 'aof-always'", &crash);
    assert!(cell(&sound)["margin"].is_null());
    sound.run("replay s.toml/redis@margin").expect(254, &["has no margin"]);
}

#[test]
#[ignore = "needs the gate"]
fn margin_tells_every_pattern_along_an_axis() {
    let project = TempProject::new();
    for (arguments, shape) in [
        ("margins/redis --axis pause.hold --to 40ms --property exclusive-belief", "safe"),
        ("margins/redis --axis pause.hold --from 1s --property exclusive-belief", "broken"),
        ("margins/redis --axis ttl --property exclusive-effect", "not-monotone"),
    ] {
        assert_eq!(
            event(&project, &format!("margin {arguments}"), "margin")["edges"][0]["shape"],
            shape,
            "{arguments}"
        );
    }
    let alias = event(&project, "margin margins/redis --axis partition.hold --to 5ms", "margin");
    assert_eq!(alias["axis"], "cut.hold");
}
