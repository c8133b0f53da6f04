//! Tests that a regression follows the variant that it came from.

use crate::support::TempProject;

const PAUSE: &str = "format = 3\ntitle = 't'\nlength = '4s'\nworkload = { hold = '300ms', obeys-deadline = false }\n\
                     fault = [{ on = { event = 'acquired', after = '50ms' }, pause = { who = 'holder', hold = '2s' } }]\n\
                     [variant.'v1.2']\nlock = 'redis'\nsettings = { ttl = '1s', fencing = true }\n";
const FILE: &str = "scenarios/regressions/gc-v1.2-0.toml";

fn project() -> TempProject {
    let project = TempProject::new();
    project.write("scenarios/gc.toml", PAUSE);
    project.run("shrink gc/v1.2@0").expect(0, &[FILE]);
    project
}

#[test]
fn mending_the_variant_turns_its_regressions_green() {
    let project = project();
    project.run(&format!("shrink {FILE} --out again.toml")).expect(0, &[]);
    project.run("explore gc --runs 1 --as-written").expect(1, &[]);
    let line = 1 + project.read(FILE).lines().position(|line| line.starts_with("always")).unwrap();
    project.run("run regressions --format github --out red").expect(1, &[&format!("{FILE},line={line},")]);
    for (gate, code) in [("none", 1), ("token", 0)] {
        project.write("scenarios/gc.toml", format!("{PAUSE}gate = '{gate}'"));
        for what in ["regressions --grid", "again.toml", ".fencepost/found"] {
            project.run(&format!("run {what}")).expect(code, &[]);
        }
    }
    project.run("replay red/cases/gc-v1.2-0.v1.2.0").expect(1, &["an update was lost"]);
}

#[test]
fn mending_a_verified_file_turns_its_regressions_green() {
    let (project, locks) =
        (TempProject::new(), "title = 't'\n[variant.ours]\nlock = 'redis'\nsettings.ttl = '1s'\n");
    project.write("locks.toml", format!("{locks}defects = ['release-no-owner-check']"));
    project.run("verify locks.toml --effort 0.005").expect(1, &[]);
    project.run("run regressions").expect(1, &[]);
    project.write("locks.toml", locks);
    project.run("run regressions").expect(0, &[]);
}

#[test]
fn a_variant_that_is_gone_is_an_error_at_its_name() {
    let project = project();
    project.run("run regressions --accept-weaker").expect(0, &[]);
    let regression = project.read(FILE);
    assert!(regression.contains("follows = \"scenarios/gc.toml/v1.2\""), "{regression}");
    project.write("scenarios/gc.toml", PAUSE.replace("v1.2", "v2"));
    project.run("run regressions").expect(254, &["has no variant `v1.2`", FILE]);
    project.write("scenarios/gc.toml", regression);
    project.run("run regressions").expect(254, &["`follows` cannot be used here"]);
    std::fs::remove_file(project.path("scenarios/gc.toml")).unwrap();
    project.run("run regressions").expect(254, &["cannot be read", FILE]);
}
