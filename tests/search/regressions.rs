//! Tests that a shrunk scenario is a regression test: it fails before the fix, and passes after it.

use crate::support::{CATALOGUE, CommandOutput, INDEX, TempProject, parse_scenario, run_plan};
use fencepost::{Exit, Selection, StopFlag, SweepOptions, shrink, sweep};
use fencepost_explore::detection::{PlantedDefect, planted};
use fencepost_model::Plan;
use fencepost_model::property_name::{EXCLUSIVE_EFFECT, NO_LOST_UPDATE};
use fencepost_report::shrunk;
use fencepost_sim::Runtime;

fn breaks(plan: &Plan, property: &str) -> bool {
    run_plan(plan).judgement.of(property).is_some_and(|verdict| verdict.is_violated())
}

/// The exit code of `fencepost run` for one variant of a scenario file.
fn exit_of(text: &str, variant: &str) -> Exit {
    let selection = Selection::of(parse_scenario("regression", text), variant).expect("the variant is kept");
    sweep(&CATALOGUE, &selection, SweepOptions::default(), &StopFlag::new(), &mut |_| {}).exit
}

/// Shrinks the first run that shows a planted bug. Describes what is wrong with the result; `None` if nothing is.
fn flaw_of_regression(defect: &PlantedDefect) -> Option<String> {
    let (scenario, variant) = defect.place.as_ref().expect("a scenario has the bug");
    let mut plans = (0..scenario.seeds).map(|seed| scenario.plan(variant, seed));
    let shows_bug =
        |plan: &Plan| scenario.expect.broken[variant].iter().any(|property| breaks(plan, property));
    let plan = plans.find(shows_bug).expect("a declared seed shows the bug");
    let case = plan.case.to_string();
    let smaller = shrink(&CATALOGUE, &INDEX, &case, None, Runtime::best(), &StopFlag::new()).expect(&case);
    let text = shrunk::scenario_file(&smaller);
    let small_plan = parse_scenario("regression", &text).plan(variant, 0);
    let exits =
        [text.clone(), text.replace("\ndefects = ", "\n# defects = ")].map(|it| exit_of(&it, variant));
    let is_lost = |damage: &&str| breaks(&plan, damage) && !breaks(&small_plan, damage);
    let lost = [NO_LOST_UPDATE, EXCLUSIVE_EFFECT].into_iter().find(is_lost);
    let is_right = exits == [Exit::Unexpected, Exit::AsExpected]
        && lost.is_none()
        && small_plan.variant.settings == plan.variant.settings;
    (!is_right).then(|| format!("{case}: with and without the bug {exits:?}, shrunk away: {lost:?}\n{text}"))
}

/// Checks the regression of every `step`th planted bug.
fn assert_regressions_of_planted_bugs(step: usize) {
    let defects = planted(&CATALOGUE, &INDEX).unwrap();
    assert!(defects.len() >= 90, "only {} planted bugs", defects.len());
    let flaws: Vec<String> = defects.iter().step_by(step).filter_map(flaw_of_regression).collect();
    assert!(flaws.is_empty(), "{} regressions are wrong:\n{}", flaws.len(), flaws.join("\n"));
}

#[test]
#[ignore = "needs the gate"]
fn regressions_of_some_planted_bugs_fail_with_the_bug_only() {
    assert_regressions_of_planted_bugs(21);
}

#[test]
#[ignore = "needs --long"]
fn long_sweep_regressions_of_all_planted_bugs_fail_with_the_bug_only() {
    assert_regressions_of_planted_bugs(1);
}

/// A pause that is longer than the lease, for a variant `v1.2` that the tests complete.
const PAUSE: &str = r#"
format = 2
title = "A holder pauses"
length = "8s"
workload = { hold = "300ms", obeys-deadline = false }
fault = [{ at = "2s", pause = { who = "holder", hold = "4s" } }]
[variant."v1.2"]
"#;

/// Returns the first case of `PAUSE` that loses an update.
fn lost_update(project: &TempProject) -> String {
    let breaks =
        |case: &String| project.run(&format!("shrink {case} --keep no-lost-update --out -")).code == 0;
    (0..20).map(|seed| format!("pause.toml/v1.2@{seed}")).find(breaks).expect("a seed loses an update")
}

/// Checks that a file fails with a lost update, and passes once `old` is replaced with `new` in its variant.
#[track_caller]
fn assert_fixed_by(project: &TempProject, file: &str, old: &str, new: &str) {
    project.run(&format!("run {file}")).expect(1, &["no-lost-update"]);
    let with_variant = if project.read(file).contains("\nfollows = ") { "pause.toml" } else { file };
    let text = project.read(with_variant);
    assert!(text.contains(old), "{text}");
    project.write(with_variant, text.replace(old, new));
    project.run(&format!("run {file}")).expect(0, &[]);
    project.write(with_variant, text);
}

#[test]
fn a_gate_or_a_setting_fixes_a_regression() {
    let project = TempProject::new();
    let variant = "lock = 'redis'\nsettings = { ttl = '2s', fencing = true }\n";
    let two_holders = "[expect]\nsometimes = ['fired:pause']\nbroken.'v1.2' = ['exclusive-belief']";
    for (expect, file) in [(two_holders, "expected.toml"), ("", "asked.toml")] {
        project.write("pause.toml", format!("{PAUSE}{variant}{expect}"));
        project
            .run(&format!("shrink {} --out {file}", lost_update(&project)))
            .expect(0, &["the gate `token`"]);
        assert_fixed_by(&project, file, "lock = 'redis'", "lock = 'redis'\ngate = 'token'");
        assert_fixed_by(&project, file, "ttl = '2s'", "ttl = '20s'");
    }
}

#[test]
fn redlock_keeps_its_nodes() {
    let project = TempProject::new();
    project.write("pause.toml", format!("{PAUSE}lock = 'redlock'\nsettings = {{ ttl = '2s', nodes = 7 }}"));
    project.run(&format!("shrink {} --out small.toml", lost_update(&project))).expect(0, &[]);
    project.run("replay small.toml").expect(1, &["node-7"]);
    assert_fixed_by(&project, "small.toml", "ttl = '2s'", "ttl = '20s'");
}

#[test]
#[ignore = "needs the gate"]
fn a_violation_that_the_scenario_expects_becomes_a_regression_too() {
    let project = TempProject::new();
    project.run("shrink pause-past-lease/plain@0").expect(0, &["fails until the cause is fixed"]);
    let file = "scenarios/regressions/pause-past-lease-plain-0.toml";
    assert_fixed_by(&project, file, "ttl = \"2s\" }", "ttl = \"2s\", fencing = true }\ngate = \"token\"");
    for args in ["run --seeds 1", "run regressions", "run scenarios"] {
        project.run(args).expect(1, &["UNEXPECTED pause-past-lease-plain-0/plain@0"]);
    }
    project.run("shrink pause-past-lease/plain@0 --expect-broken --out example.toml").expect(0, &[]);
    project.run("run example.toml").expect(0, &["lost update"]);
}

#[test]
fn a_cure_in_the_workload_fixes_a_regression() {
    let project = TempProject::new();
    project.run("shrink abba-lock-order/redis@0 --out small.toml").expect(0, &["with the variant"]);
    project.run("run small.toml").expect(1, &["deadlock-free"]);
    project
        .write("small.toml", project.read("small.toml").replace("[workload]", "[workload]\nordered = true"));
    project.run("run small.toml").expect(0, &[]);
}

/// The lock `mine` releases the keys of others if `MINE=worse`, and its data sheet does not tell.
#[test]
#[ignore = "needs the gate"]
fn new_code_fixes_a_regression_of_a_users_lock() {
    let project = TempProject::with_planted_locks("sleep.toml", crate::reports::ci::SCENARIO);
    let run = |version: &str, args: &str| CommandOutput::of(project.command(args).env("MINE", version));
    let after = |text: &str, start: &str| {
        let rest = text.lines().find_map(|line| Some(line.split_once(start)?.1));
        rest.unwrap_or_else(|| panic!("no `{start}` in {text}")).to_owned()
    };
    let mut files =
        vec![after(&run("worse", "explore sleep.toml --runs 100").expect(1, &[]), "Next  fencepost replay ")];
    for (index, variant) in
        ["sleep.toml", "pause-past-lease/mine", "pause-past-lease/mine-as-plain"].iter().enumerate()
    {
        let case =
            after(&run("worse", &format!("run {variant} --seeds 10")).expect(1, &[]), "fencepost replay ");
        files.push(format!("small-{index}.toml"));
        run("worse", &format!("shrink {case} --out small-{index}.toml")).expect(0, &[]);
    }
    for file in files {
        run("worse", &format!("run {file}")).expect(1, &["UNEXPECTED"]);
        run("fixed", &format!("run {file}")).expect(0, &[]);
    }
}

/// The lock `panics` derives from no lock that ships, so shrinking cannot try a correct one.
#[test]
#[ignore = "needs the gate"]
fn new_code_fixes_a_regression_of_a_lock_without_a_model() {
    let project = crate::locks::crashing_locks::project_with(&["panics"]);
    let shrinks = |seed: &u64| project.run(&format!("shrink planted.toml@{seed} --out small.toml")).code == 0;
    (0..40).find(shrinks).expect("a seed panics");
    project.run("run small.toml").expect(1, &["well-behaved"]);
    project.write("planted.toml", "title = 'Mended'\nvariant.panics.lock = 'nothing'");
    project.run("run small.toml").expect(0, &[]);
}
