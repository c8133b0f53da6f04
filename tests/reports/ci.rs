//! Tests that a lock that got worse fails the build, at the right line of the scenario, until it is
//! repaired.

use crate::support::{CommandOutput, TempProject};

/// A scenario for the Redis lock `mine`. With `MINE=worse`, that lock's release deletes any owner's key,
/// while its claims stay the same.
pub const SCENARIO: &str = r#"title = "A holder sleeps past its lease"
seeds = 30
length = "6s"
clients.count = 3

[workload]
hold = { min = "100ms", max = "400ms" }
think = { min = "0ms", max = "50ms" }

[variant.mine]
lock = "mine"
settings = { ttl = "1s", reserve = "100ms" }

[[fault]]
on = { event = "acquired", owner = "c1.1", nth = 2, after = { min = "10ms", max = "50ms" } }
pause = { who = "c1", hold = { min = "1200ms", max = "2500ms" } }

[expect]
sometimes = ["contention", "fired:pause"]
always = [
    "exclusive-grant",
    "ownership",
]

[expect.may-break]
mine = ["exclusive-belief"]  # a pause past the lease
"#;

fn line_of(entry: &str) -> usize {
    1 + SCENARIO.lines().position(|line| line.contains(entry)).expect("the scenario has this entry")
}

const FILE: &str = "scenarios/sleep.toml";

/// Runs `fencepost run` with this version of the lock `mine`.
fn run(project: &TempProject, version: &str, args: &str) -> CommandOutput {
    CommandOutput::of(project.command(&format!("run {args}")).env("MINE", version))
}

#[test]
fn a_regression_fails_at_the_right_line_until_it_is_repaired() {
    let project = TempProject::with_planted_locks(FILE, SCENARIO);
    project.run("run sleep --out before").expect(0, &[]);
    let github = "sleep --format github --junit junit.xml --against before";
    let text = run(&project, "worse", github).expect(1, &[]);
    for property in ["exclusive-grant", "ownership"] {
        let line = line_of(&format!("\"{property}\""));
        let place = format!("::error file={FILE},line={line},title=sleep/mine%3A {property}");
        assert!(text.lines().any(|message| message.starts_with(&place)), "{place}\n{text}");
        assert!(text.contains(&format!("WORSE  sleep/mine  {property}: passed before, broke now")), "{text}");
    }
    let junit = project.read("junit.xml");
    assert!(junit.contains("fencepost replay sleep/mine@"), "{junit}");
    let summary = project.read("summary.md");
    assert!(summary.contains("| sleep | mine | mine | 30 | **unexpected** |"), "{summary}");
    let text = run(&project, "good", github).expect(0, &[]);
    assert!(!text.contains("::error") && text.contains("nothing got better or worse"), "{text}");
}

/// A new violation fails the comparison with an earlier stored run, even if the scenario file was edited to
/// allow it.
#[test]
fn a_newly_allowed_violation_is_a_warning_against_the_baseline() {
    let project = TempProject::with_planted_locks(FILE, SCENARIO);
    project.run("run sleep --out before").expect(0, &[]);
    let allowed = "mine = [\"exclusive-belief\", \"exclusive-effect\", \"no-lost-update\"]";
    let wider = SCENARIO
        .replace("[workload]\n", "[workload]\nobeys-deadline = false\n")
        .replace("mine = [\"exclusive-belief\"]", allowed);
    project.write(FILE, wider);
    project.run("run sleep").expect(0, &[]);
    project
        .run("run sleep --against before")
        .expect(0, &["Passed with 1 warning", "`exclusive-effect` may now break"]);
}

#[test]
fn accepting_results_weakens_safety_only_on_request() {
    let strict = SCENARIO
        .replace("\n[expect.may-break]\nmine = [\"exclusive-belief\"]  # a pause past the lease\n", "");
    let project = TempProject::with_planted_locks(FILE, &strict);
    let text = || project.read(FILE);
    project.run("run sleep --accept").expect(1, &["add `--accept-weaker` to accept violations of safety"]);
    assert_eq!(text(), strict, "`--accept` must not weaken safety");
    project.run("run sleep --accept-weaker").expect(0, &[]);
    assert_eq!(text(), format!("{strict}\n[expect.broken]\nmine = [\"exclusive-belief\"]\n"));
    assert_eq!(project.run("run sleep").code, 0, "what was accepted is expected");
    run(&project, "worse", "sleep --accept-weaker").expect(1, &["this is never accepted"]);
    // `--accept` removes an expected violation that no longer occurs, because that only tightens the
    // expectations.
    let calm = text().replace("hold = { min = \"1200ms\", max = \"2500ms\" }", "hold = \"1ms\"");
    project.write(FILE, calm);
    assert_eq!(project.run("run sleep").code, 1, "a break is expected and does not come");
    project.run("run sleep --accept").expect(0, &[]);
    assert!(!text().contains("exclusive-belief"), "{}", text());
}

#[test]
fn a_profile_provides_the_options_of_a_run() {
    let project = TempProject::with_planted_locks(FILE, SCENARIO);
    let profile = "[profile.ci]\nseeds = 7\nformat = \"github\"\njunit = \"junit.xml\"\nstore = false\n";
    project.write(".config/fencepost.toml", profile);
    let text = project.run("run sleep --profile ci").expect(0, &["7 runs"]);
    assert!(!text.contains("Stored"), "{text}");
    assert!(project.path("junit.xml").is_file());
    project.run("run sleep --profile ci --seeds 3 --store").expect(0, &["3 runs", "Stored   reports/"]);
    project.write(".config/fencepost.toml", "[profile.ci]\nsedes = 7\n");
    project.run("run sleep --profile ci").expect(254, &[".config/fencepost.toml:2:1"]);
}

#[test]
fn regressions_run_first() {
    let project = TempProject::with_planted_locks(FILE, SCENARIO);
    project.write("scenarios/regressions/zzz.toml", SCENARIO);
    let text = project.run("run trivial sleep zzz --seeds 1 -v").stdout;
    let place = |word: &str| text.find(word).unwrap_or_else(|| panic!("{word}: {text}"));
    assert!(place("\nzzz:") < place("\ntrivial:") && place("\ntrivial:") < place("\nsleep:"), "{text}");
}

/// The JUnit output has the structure that CI servers expect: that of `junit-10.xsd` from Jenkins' xUnit
/// plugin.
#[test]
fn junit_has_the_shape_that_build_servers_read() {
    let project = TempProject::with_planted_locks(FILE, SCENARIO);
    run(&project, "worse", "sleep trivial --seeds 9 --junit junit.xml").expect(1, &[]);
    let junit = project.read("junit.xml");
    let document = roxmltree::Document::parse(&junit).expect("the file is valid XML");
    let root = document.root_element();
    assert_eq!(root.tag_name().name(), "testsuites");
    let (mut cases, mut failures) = (0, 0);
    for node in root.descendants().filter(roxmltree::Node::is_element) {
        let parent = node.parent_element().map_or("", |parent| parent.tag_name().name());
        let name = node.tag_name().name();
        let (parents, required, optional): (&[&str], &[&str], &[&str]) = match name {
            "testsuites" => (&[""], &[], &["name", "time", "tests", "failures", "errors"]),
            "testsuite" => (
                &["testsuites"],
                &["name", "tests", "failures", "errors"],
                &["skipped", "time", "timestamp", "hostname", "id", "package", "group", "file", "log", "url"],
            ),
            "testcase" => (&["testsuite"], &["name"], &["classname", "time", "group"]),
            "skipped" => (&["testcase"], &[], &["message", "type"]),
            "failure" | "error" => (&["testcase"], &["type", "message"], &[]),
            "system-out" | "system-err" => (&["testcase", "testsuite"], &[], &[]),
            other => panic!("`{other}` is no element of JUnit: {junit}"),
        };
        assert!(parents.contains(&parent), "{parent} > {name}");
        for attribute in required {
            assert!(node.has_attribute(*attribute), "{name} without {attribute}");
        }
        for key in node.attributes().map(|attribute| attribute.name()) {
            assert!(required.contains(&key) || optional.contains(&key), "{name} with {key}");
        }
        cases += usize::from(name == "testcase");
        failures += usize::from(name == "failure");
    }
    let counted = |attribute: &str| root.attribute(attribute).and_then(|count| count.parse().ok());
    assert_eq!((counted("tests"), counted("failures")), (Some(cases), Some(failures)));
    assert!(failures >= 2, "{junit}");
}
