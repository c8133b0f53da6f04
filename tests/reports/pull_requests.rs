//! Tests the verdict of `run --against` on a change to a suite and to its designs.

use super::suites::replace;
use crate::support::TempProject;

const DESIGNS: &str = "suite/designs.toml";
const PAUSE: &str = "suite/pause.toml";
const AGAINST: &str = "run suite --grid --no-store --against before";

const DESIGN: &str =
    "[variant.mail]\nlock = 'redis'\nsettings = { ttl = '4s', fencing = true }\ngate = 'token'\n";
const SCENARIO: &str = "title = 'A pause'\nseeds = 4\nlength = '10s'\nlock-list = 'designs.toml'\nclients.count = 2\n\
    workload = { hold = '500ms', obeys-deadline = false }\n\
    fault = [{ at = '2s', pause = { who = 'holder', hold = { min = '1s', max = '6s' } } }]\n\
    [expect]\nalways = ['lease-expires']\nmay-break = ['exclusive-belief']\n";

/// A project whose suite has the stored run `before`.
fn guarded(scenario: &str) -> TempProject {
    let project = TempProject::new();
    project.write(DESIGNS, DESIGN);
    project.write(PAUSE, scenario);
    project.write(
        "suite/calm.toml",
        "title = 'Calm'\nseeds = 1\nlength = '1s'\nlock-list = 'designs.toml'\nclients.count = 2",
    );
    project.run("run suite --grid --accept --out before").expect(0, &[]);
    project
}

#[test]
#[ignore = "needs the gate"]
fn one_bad_edit_is_told_once_at_its_line_between_two_verdicts() {
    let project = guarded(SCENARIO);
    replace(&project, DESIGNS, "gate = 'token'", "gate = 'none'");
    let output = project.run(&format!("{AGAINST} --format github --junit junit.xml"));
    let (opening, _) = output.stdout.split_once("\nDetails\n").unwrap();
    let lines = Vec::from_iter(output.stdout.lines());
    assert_eq!(
        (output.code, lines[0], lines[lines.len() - 1]),
        (1, "Failed: 1 edit weakens a lock", lines[0])
    );
    assert!(opening.lines().count() <= 25, "{opening}");
    let edit = "suite/designs.toml:4: mail: gate token → none";
    for part in [edit, "In pause: ", "replay ", "set `gate` back to token", "`--accept-weaker`"] {
        assert!(opening.contains(part), "{part}: {opening}");
    }
    let errors = Vec::from_iter(lines.iter().filter(|line| line.starts_with("::error")));
    assert!(
        matches!(errors[..], [error] if error.starts_with("::error file=suite/designs.toml,line=4,")),
        "{errors:?}"
    );
    assert!(project.read("junit.xml").contains("gate token → none"));
}

#[test]
#[ignore = "needs the gate"]
fn the_scenario_of_the_baseline_decides_until_the_change_is_accepted() {
    let project = guarded(SCENARIO);
    replace(&project, DESIGNS, "gate = 'token'\n", "");
    replace(&project, PAUSE, "max = '6s'", "max = '2s'");
    project.run("run suite --grid --no-store").expect(0, &[]);
    let text = project.run(AGAINST).expect(1, &["as the baseline ran it", "was 1s to 6s, and is 1s to 2s"]);
    assert!(!text.contains("better"), "{text}");
    let replay = text.split_once("Next  ").unwrap().1.lines().next().unwrap();
    project.run(&replay[replay.find("replay").unwrap()..]).expect(1, &["lost"]);

    for part in 1..=2 {
        project.run(&format!("run suite --grid --partition {part}/2 --out parts/{part}")).expect(0, &[]);
    }
    project.run("merge parts --against before --out merged").expect(1, &["as the baseline ran it"]);
    project.run("report merged --against before --out page.html").expect(0, &[]);
    assert!(project.read("page.html").contains("the lock and the scenario have both changed"));

    for _ in 0..2 {
        project.run(&format!("{AGAINST} --accept-weaker")).expect(0, &[]);
        project.run(AGAINST).expect(0, &["Passed with 2 warnings"]);
    }
    assert!(!project.read(PAUSE).contains("mail"));
}

#[test]
#[ignore = "needs the gate"]
fn a_deleted_scenario_decides_too_but_not_one_that_is_only_left_out() {
    let project = guarded(SCENARIO);
    replace(&project, DESIGNS, "'4s'", "'2s'");
    project
        .run("run suite/calm.toml --grid --no-store --against before")
        .expect(0, &["no longer checks pause/mail"]);
    std::fs::remove_file(project.path(PAUSE)).unwrap();
    project.run(&format!("{AGAINST} --junit junit.xml")).expect(1, &["ttl 4s → 2s", "Keep pause"]);
    assert!(project.read("junit.xml").contains("<failure"));
}

#[test]
#[ignore = "needs the gate"]
fn a_suite_that_asks_less_gets_a_warning_and_one_that_asks_more_does_not() {
    let project = guarded(&format!("{SCENARIO}[floor]\noutage = '1m'\n"));
    let accepted = project.read(PAUSE);
    for (old, new, expected) in [
        ("fault = ", "# ", "the fault `pause` of holder is gone"),
        ("'holder'", "'c1'", "`fault.pause.who` was holder, and is c1"),
        ("seeds = 4", "seeds = 2", "the seeds fall from 4 to 2"),
        ("always = ", "# ", "`lease-expires` is no longer checked"),
        ("-belief'", "-belief', 'progress'", "`progress` may now break"),
        ("title = 'A pause'", "# A comment.\ntitle = 'Another title'", "Passed: "),
        ("min = '1s'", "min = '5s'", "Passed: "),
    ] {
        project.write(PAUSE, accepted.replace(old, new));
        let text = project.run(AGAINST).expect(0, &[expected]);
        assert!(!text.contains("better  ") && !text.contains("WORSE"), "{text}");
    }
}

#[test]
fn a_design_that_a_fault_no_longer_strikes_is_not_called_better() {
    let project = TempProject::new();
    project.write(DESIGNS, "[variant.orders]\nlock = 'raft'\n[variant.mail]\nlock = 'raft'\n");
    let fault = "fault = [{ at = '1s', power-cut = { who = 'leader', restart-after = '100ms' } }]";
    project
        .write(PAUSE, format!("title = 't'\nseeds = 3\nlength = '3s'\nlock-list = 'designs.toml'\n{fault}"));
    project.run("run suite --out before").expect(0, &[]);
    replace(&project, DESIGNS, "mail]\nlock = 'raft'", "mail]\nlock = 'redlock'");
    let text = project
        .run("run suite --against before")
        .expect(0, &["mail: the fault `power-cut` no longer has a target"]);
    assert!(!text.contains("better  "), "{text}");
}

#[test]
#[ignore = "needs the gate"]
fn a_smaller_margin_is_accepted_in_the_design_which_can_then_get_another_name() {
    let project = guarded(&format!("{SCENARIO}[floor]\n"));
    replace(&project, DESIGNS, "'4s'", "'3s'");
    replace(&project, DESIGNS, "mail", "newsletter");
    project.run(AGAINST).expect(1, &["newsletter: ttl 4s → 3s", "margin of exclusion"]);
    project
        .run("run suite --grid --against before --accept-weaker --out after")
        .expect(0, &["may shrink to"]);
    project.run(AGAINST).expect(0, &["`accept-margin` allows that"]);
    assert_eq!(project.read(DESIGNS).matches("newsletter").count(), 1);
    replace(&project, DESIGNS, "newsletter", "digest");
    project.run("run suite --grid --against after").expect(0, &["Passed: ", "newsletter → digest"]);
}

#[test]
#[ignore = "needs the gate"]
fn a_violation_that_the_files_allow_already_can_be_accepted() {
    let allowed = "['exclusive-belief', 'exclusive-effect', 'no-lost-update']";
    for expect in [format!("may-break = {allowed}"), format!("may-break.mail = {allowed}")] {
        let project = TempProject::new();
        project.write(DESIGNS, DESIGN);
        project.write(PAUSE, SCENARIO.replace("may-break = ['exclusive-belief']", &expect));
        project.run("run suite --grid --out before").expect(0, &[]);
        replace(&project, DESIGNS, "gate = 'token'\n", "");
        project.run(AGAINST).expect(1, &["gate token → not set"]);
        project.run(&format!("{AGAINST} --accept-weaker"));
        project.run(AGAINST).expect(0, &["Passed with 1 warning"]);
    }
}

#[test]
fn a_baseline_of_some_rows_gets_a_warning_and_a_new_design_does_not() {
    let project = TempProject::new();
    project.write(DESIGNS, DESIGN);
    project.write(PAUSE, SCENARIO);
    project.run("run suite --out whole").expect(0, &[]);
    project.write(DESIGNS, format!("{DESIGN}{}", DESIGN.replace("mail", "stock")));
    project.run("run suite --lock stock --out part").expect(0, &[]);
    project.run("run suite --against whole").expect(0, &["Passed: "]);
    project.run("run suite --against part").expect(0, &["the baseline lacks pause/mail", "--lock stock"]);
}

#[test]
fn each_key_of_the_designs_that_no_scenario_uses_is_named() {
    let project = TempProject::new();
    project.write(PAUSE, SCENARIO);
    project.write(DESIGNS, DESIGN);
    assert!(!project.run("run suite").expect(0, &[]).contains("does not use"));
    let own =
        "floor.outage = '1s'\nscenario.gone.may-break = ['progress']\nscenario.pause.floor.outage = '1ms'\n";
    project.write(
        DESIGNS,
        format!("workload = 'call'\nmistake = 'never-releases'\njob.work = '20s'\n{DESIGN}{own}"),
    );
    let keys = [
        "1: `run` does not use `workload`",
        "`mistake`",
        "`job.work`",
        "`variant.mail.floor`",
        "scenario.gone`",
    ];
    let text = project.run("run suite --format github").expect(1, &keys);
    assert!(
        text.contains("::error file=suite/designs.toml,line=10,") && !text.contains("scenario.pause`"),
        "{text}"
    );

    std::fs::remove_file(project.path(PAUSE)).unwrap();
    project.run("run suite").expect(254, &["no scenario lists it"]);
}

#[test]
fn times_in_leases_are_those_of_each_variant() {
    let text = "title = 't'\nlength = '3 leases'\nworkload.hold = '0.5 lease'\n\
        fault = [{ at = '1 lease', jump = { who = 'server', by = '-0.25 leases' } }]\n\
        variant = { short = { lock = 'redis', settings.ttl = '2s' }, long = { lock = 'redis', settings.ttl = '60s' } }";
    let parsed =
        |text: &str| fencepost_scenario::parse("s", "s.toml", text, &crate::support::CATALOGUE.vocabulary());
    for (variant, [length, hold, at, by]) in
        [("short", ["6s", "1s", "2s", "-500ms"]), ("long", ["3m", "30s", "1m", "-15s"])]
    {
        let fixed = [("3 leases", length), ("0.5 lease", hold), ("1 lease", at), ("-0.25 leases", by)];
        let fixed = fixed.iter().fold(text.to_owned(), |text, (leases, time)| text.replace(leases, time));
        assert_eq!(parsed(text).unwrap().plan(variant, 1), parsed(&fixed).unwrap().plan(variant, 1));
    }
    let empty_for_one = text.replace("'0.5 lease'", "{ min = '2s', max = '0.5 leases' }");
    assert!(parsed(&empty_for_one).is_err_and(|errors| errors.to_string().contains("`min` above its `max`")));
}

#[test]
fn a_run_that_is_too_large_for_its_budget_blames_no_lock() {
    let project = TempProject::new();
    for (clients, steps) in [(3, 300), (1_000, 100_000)] {
        let scenario = format!(
            "title = 't'\nseeds = 1\nlocks = ['redis']\nclients.count = {clients}\nbudget.steps = {steps}"
        );
        project.write("crowd.toml", scenario);
        project.run("run crowd.toml").expect(2, &["raise `budget.steps`"]);
    }
}

#[test]
fn a_page_that_somebody_has_edited_is_not_replaced() {
    let project = TempProject::new();
    project.run("run trivial --seeds 1 --out stored");
    (0..2).for_each(|_| _ = project.run("report stored").expect(0, &[]));
    project.write("stored/index.html", project.read("stored/index.html") + "<p>Ours.</p>");
    project.run("report stored").expect(254, &["has been edited"]);
    assert!(project.read("stored/index.html").ends_with("<p>Ours.</p>"));
}

/// The sooner renewal lets one random run meet the harm, and leaves its margin as it is.
#[test]
fn a_harm_that_the_search_of_the_baseline_had_found_is_not_new_in_a_random_run() {
    let project = TempProject::new();
    let (_, cut_off) =
        fencepost_catalogue::team_suite().into_iter().find(|it| it.0.ends_with("cut-off.toml")).unwrap();
    project.write("suite/cut-off.toml", cut_off);
    let settings = "ttl = '23s', renew = '5750ms', reserve = '4140ms', fencing = true";
    project.write(
        DESIGNS,
        format!("[variant.ours]\nlock = 'redis'\nsettings = {{ {settings} }}\ngate = 'token'\n"),
    );
    project.run("run suite --grid --out before").expect(0, &["exclusion*"]);
    replace(&project, DESIGNS, "5750ms", "5463ms");
    project.run(AGAINST).expect(0, &["0 of 20 runs before, 1 of 20 now"]);
    replace(&project, DESIGNS, "4140ms", "2s");
    project.run(AGAINST).expect(1, &["margin of exclusion"]);
}
