//! Tests that the exit code, JUnit, JSON, annotations, job summary and page agree, for every kind of outcome.

use crate::cli::stopping::{ENDLESS, stopped};
use crate::support::{CommandOutput, TempProject};
use serde_json::Value;

/// A holder that pauses past its lease. Clients are mostly idle, so the scenario's own run misses the holder.
const PAUSE: &str = "format = 3\ntitle = 't'\nseeds = 1\nlength = '3s'\nclients.count = 2\n\
                     workload = { hold = '5ms', think = { min = '0ms', max = '400ms' }, obeys-deadline = false }\n\
                     variant.ours = { lock = 'redis', settings.ttl = '500ms' }\n\
                     fault = [{ at = { min = '100ms', max = '1s' }, pause = { who = 'client', hold = '1500ms' } }]\n";
const ALLOWED: &str = "expect.may-break.ours = ['exclusive-belief', 'exclusive-effect', 'no-lost-update']\n";
const CALM: &str = "format = 3\ntitle = 't'\nseeds = 2\nlength = '1s'\nvariant.ours.lock = 'redis'\n";

fn project() -> TempProject {
    TempProject::with_planted_locks("s.toml", CALM)
}

#[track_caller]
fn assert_result(project: &TempProject, scenario: &str, args: &str, code: i32, reason: &str) {
    let run = |more: &str| {
        project.write("s.toml", scenario);
        project.run(&format!("run s.toml --no-store {args} {more}"))
    };
    assert_outputs(project, run, code, reason);
}

/// Checks that each output has the result `code`, and gives the `reason` for it.
#[track_caller]
fn assert_outputs(project: &TempProject, run: impl Fn(&str) -> CommandOutput, code: i32, reason: &str) {
    project.write("summary.md", "");
    let log = run("--format github --junit junit.xml --html page.html").expect(code, &[]);
    let json = run("--format json");
    let events =
        Vec::from_iter(json.stdout.lines().map(|line| serde_json::from_str::<Value>(line).expect(line)));
    let finished = events.last().unwrap();
    assert_eq!((json.code, &finished["exit"]), (code, &code.into()));
    assert_eq!(events.iter().any(|it| it["status"] == "unexpected"), code == 1, "{}", json.stdout);
    let annotations: String = log.lines().filter(|line| line.starts_with("::")).collect();
    let [junit, summary, page] = ["junit.xml", "summary.md", "page.html"].map(|file| project.read(file));
    assert_eq!(junit.contains("<failure"), code == 1, "{junit}");
    assert_eq!(annotations.contains("::error"), matches!(code, 1 | 3 | 255), "{annotations}");
    for (output, mark) in [
        (&finished.to_string(), "\"findings\""),
        (&annotations, "::"),
        (&junit, if code == 1 { "<failure" } else { "<error" }),
        (&summary, "\n### "),
        (&page, &format!("does not pass (exit code {}", code.to_string().trim_start_matches('0'))),
    ] {
        assert_eq!(output.contains(mark), code != 0, "{mark} in {output}");
        assert!(output.contains(reason), "{reason} in {output}");
    }
}

#[test]
fn random_runs_have_one_result() {
    let (project, broken) = (project(), CALM.replace("redis", "none"));
    assert_result(&project, CALM, "", 0, "");
    assert_result(&project, &broken, "", 1, "breaks");
    assert_result(&project, &broken, "--ask", 0, "");
    assert_result(&project, &broken, "--accept-weaker", 0, "");
    let never = format!("{CALM}expect.broken.ours = ['ownership']");
    assert_result(&project, &never, "", 1, "never breaks");
    assert_result(&project, &never, "--seeds 1", 0, "");
    assert_result(&project, &format!("{CALM}expect.sometimes = ['lease-expiry']"), "", 2, "no run saw");
    assert_result(&project, &(CALM.replace("redis", "fickle") + ALLOWED), "", 3, "did not repeat");
    assert_result(&project, &CALM.replace("redis", "no-projection"), "", 255, "a mistake of fencepost");
}

#[test]
#[ignore = "needs the gate"]
fn the_search_is_held_to_what_the_file_requires() {
    let project = project();
    assert_result(&project, PAUSE, "", 0, "");
    assert_result(&project, PAUSE, "--grid", 1, "an update was lost");
    assert_result(&project, &format!("{PAUSE}{ALLOWED}"), "--grid", 0, "");
    assert_result(&project, PAUSE, "--grid --ask", 0, "");
    assert_result(&project, PAUSE, "--grid --accept-weaker", 0, "");
    for args in ["run s.toml", "run s.toml --grid"] {
        project.run(args).expect(0, &[]);
    }
}

#[test]
fn an_unclear_search_is_no_pass() {
    let project = project();
    project.run("run s.toml --grid --partition 1/1 --out part").expect(0, &[]);
    project.run("merge part --out clear").expect(0, &[]);
    let mut stored: Value = serde_json::from_str(&project.read("part/search.json")).unwrap();
    stored["searches"][0]["unclear"] = "no rival was left".into();
    project.write("part/search.json", stored.to_string());
    project
        .run("merge part --out whole --format github --junit junit.xml")
        .expect(2, &["::warning", "no rival"]);
    assert!(project.read("junit.xml").contains("<error message=\"the search is unclear"));
    project.run("report whole --out -").expect(0, &["(exit code 2)"]);
}

#[test]
fn a_comparison_has_one_result() {
    let project = project();
    project.run("run s.toml --out main").expect(0, &[]);
    assert_result(&project, CALM, "--against main", 0, "");
    assert_result(&project, &CALM.replace("ours", "renamed"), "--against main", 0, "");
    assert_result(&project, CALM, "--against main --seeds 2..4", 2, "nothing was compared");
    project.write("s.toml", format!("{CALM}{ALLOWED}"));
    project.run("run s.toml --out lax").expect(0, &[]);
    assert_result(&project, &(CALM.replace("redis", "none") + ALLOWED), "--against lax", 1, "got worse");
}

#[test]
fn a_stopped_run_has_one_result() {
    let project = project();
    project.write("s.toml", ENDLESS);
    let run = |more: &str| stopped(&project, &format!("run s.toml --grid --no-store {more}"), 15);
    assert_outputs(&project, run, 130, "stopped early");
}
