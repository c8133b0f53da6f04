//! Tests the grid: what its cells say, the search behind `held`, and the options that choose locks and ask a question.

use crate::support::{CATALOGUE, INDEX, ROOT, TempProject};
use fencepost::sim::Runtime;
use fencepost_report::failure_pictures;
use serde_json::Value;
use std::collections::BTreeMap;

/// One scenario in which two clients work for up to 300 ms under a lease of 1 s.
fn scenario(variants: &str, fault: &str) -> String {
    let work =
        "clients.count = 2\nworkload = { hold = { min = '50ms', max = '300ms' }, obeys-deadline = false }";
    format!(
        "format = 2\ntitle = 'A test'\nseeds = 3\nlength = '6s'\n{work}\n{variants}\n[[fault]]\n{fault}\n"
    )
}

const REDIS: &str = "[variant.redis]\nsettings.ttl = '1s'";
const LONG_PAUSE: &str = "at = '500ms'\npause = { who = 'holder', hold = '3s' }";

fn project(variants: &str, fault: &str) -> TempProject {
    let project = TempProject::new();
    project.write("s.toml", scenario(variants, fault));
    project
}

/// Runs the grid, and returns each cell by variant: its verdict or else its harms, with `*` if only the search found one.
pub(super) fn cells(project: &TempProject, args: &str) -> BTreeMap<String, String> {
    let output = project.run(&format!("run {args} --grid --ask --no-store --format json"));
    let line = output.stdout.lines().find(|line| line.contains("\"event\":\"grid\"")).expect(&output.stderr);
    let grid: Value = serde_json::from_str(line).unwrap();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let cell = |cell: &Value| {
        let harm = |it: &Value| text(&it["harm"]) + if it["runs"] == 0 { "*" } else { "" };
        let harms: Vec<String> = cell["failures"].as_array().unwrap().iter().map(harm).collect();
        (text(&cell["variant"]), if harms.is_empty() { text(&cell["verdict"]) } else { harms.join(" ") })
    };
    grid["cells"].as_array().unwrap().iter().map(cell).collect()
}

fn readme() -> String {
    std::fs::read_to_string(format!("{ROOT}/README.md")).unwrap()
}

#[test]
fn the_first_command_prints_the_grid_of_the_readme_and_writes_its_page() {
    let project = TempProject::new();
    let output = project.run("compare");
    output.expect(0, &["index.html"]);
    let readme = readme();
    let shown = readme.split("```text\n").nth(1).and_then(|rest| rest.split("```").next()).unwrap();
    assert!(
        shown.contains("Mutual exclusion breaks on") && output.stdout.contains(shown),
        "the README needs:\n{}",
        output.stdout
    );
    let is_command = |line: &&str| line.contains(" replay ");
    let mut prose = output.stdout.lines().filter(|line| !is_command(line));
    assert!(prose.all(|line| line.chars().count() <= 80), "{}", output.stdout);
    let page = project.read("reports/latest/index.html");
    let order = [
        "<h1>For correctness, take quorum or raft with fencing tokens. For efficiency, take redis",
        "<table class=\"short locks\"",
        "The safe range of each lock",
        "The time without a grant after a server is lost",
        "Which faults can damage the data?",
        "UPDATE orders",
        "<table class=\"settings\"",
        "id=\"grid\"",
        "<figure class=\"stepper\"",
        "<figure class=\"run\"",
        "id=\"edge\"",
    ];
    assert!(order.map(|mark| page.find(mark).expect(mark)).is_sorted());
    assert!(
        ["MySQL", "DynamoDB", "an object store"].iter().all(|store| page.contains(&format!("For {store}")))
    );
    for form in ["--decision", "--summary"] {
        let text = project.run(&format!("report {form}")).expect(0, &[]);
        let order = [
            "# For correctness, take quorum",
            "Mutual exclusion breaks on",
            "| lock | crash",
            "UPDATE orders",
        ];
        assert!(
            text.starts_with(order[0]) && order.map(|mark| text.find(mark).expect(mark)).is_sorted(),
            "{text}"
        );
    }
    assert!(!page.contains("size unclear"));
    assert!(!page.to_lowercase().contains("not measured"));
    for link in page.split("href=\"#").skip(1).filter_map(|rest| rest.split('"').next()) {
        assert!(page.contains(&format!("id=\"{link}\"")), "{link} leads nowhere");
    }
}

#[test]
#[ignore = "needs the gate"]
fn the_second_answer_of_the_readme_is_current() {
    let readme = readme();
    let command = readme.lines().find_map(|line| line.strip_prefix("fencepost compare ")).unwrap();
    let shown = readme.split("```text\n").nth(2).and_then(|rest| rest.split("```").next()).unwrap();
    let output = TempProject::new().run(&format!("compare {command}"));
    assert!(output.stdout.contains(shown), "the README needs:\n{}", output.stdout);
}

#[test]
fn the_picture_of_the_readme_is_current() {
    let case = "pause/redis@data";
    assert!(readme().contains(case) && readme().contains("docs/failure.svg"));
    let replayed = fencepost::replay(&CATALOGUE, &INDEX, case, Runtime::best()).unwrap();
    for (picture, file) in failure_pictures(&replayed).into_iter().zip(["failure.svg", "failure-phone.svg"]) {
        let path = std::path::Path::new(ROOT).join("docs").join(file);
        snapbox::assert_data_eq!(picture.svg, snapbox::Data::read_from(&path, None).raw());
    }
}

#[test]
#[ignore = "needs shell, git"]
fn the_guide_works_from_top_to_bottom() {
    let project = TempProject::new();
    let page = std::fs::read_to_string(format!("{ROOT}/docs/scenarios.md")).unwrap();
    let (guide, _) = page.split_once("\n## The scenario file\n").expect("the reference begins there");
    let blocks = |language: &str| {
        guide.split(language).skip(1).map(|rest| rest.split("```").next().unwrap()).collect::<Vec<_>>()
    };
    let (designs, design) = ("scenarios/team/designs.toml", blocks("```toml\n")[0]);
    for line in blocks("```sh\n").into_iter().flat_map(str::lines) {
        let Some(command) = line.split('#').next().unwrap().strip_prefix("fencepost ") else {
            assert!(line.starts_with("# remove the line `gate"), "{line}");
            project.write(designs, design.replace("gate =", "# gate ="));
            continue;
        };
        // Other tests run these commands at their full size.
        let command = command
            .replace("four-locks --grid", "four-locks --grid --scenario pause")
            .replace("team --grid", "team --grid --scenario gc-pause");
        let effort = if command.starts_with("verify") { " --effort 0.1" } else { "" };
        project.run(&format!("{command}{effort}")).expect(i32::from(command.contains("--against")), &[]);
        if command.starts_with("new workflow") {
            project.write(designs, design);
            project.write("scenarios/team/slow-gc.toml", blocks("```toml\n")[1]);
        }
    }
    project.run("shrink gc-pause/orders@data").expect(0, &[]);
    project.run("run regressions").expect(1, &["no-lost-update"]);
    project.write(designs, design);
    project.run("run regressions").expect(0, &[]);
}

#[test]
#[ignore = "needs the gate"]
fn the_search_finds_redlocks_failure_at_a_restart_and_spares_its_cures() {
    let crash = |downtime| {
        format!(
            "every = {{ min = '1s', max = '2s' }}\npower-cut = {{ who = 'server', restart-after = '{downtime}' }}"
        )
    };
    let variants = "lock = 'redlock'\nsettings = { ttl = '1s', nodes = 5 }\n[variant.forgetful]\n\
                    [variant.durable]\nsettings.persistence = 'aof-always'";
    let quick = project(variants, &crash("20ms"));
    assert_eq!(cells(&quick, "s.toml").into_values().collect::<Vec<_>>(), ["held", "data* exclusion*"]);
    let plain = quick.run("run s.toml --out out").expect(0, &["nothing broke"]);
    assert!(
        !plain.contains("no harm") && !quick.run("report out --summary").stdout.contains("| no harm"),
        "{plain}"
    );
    quick
        .run("replay s.toml/forgetful@data")
        .expect(1, &["s/forgetful@data", "lost power", "an update was lost"]);
    quick.run("shrink s.toml/forgetful@data --out small.toml").expect(0, &[]);
    quick.run("run small.toml").expect(1, &["no-lost-update"]);
    quick.run("replay s.toml/durable@data").expect(254, &["no run of `s.toml/durable` breaks `data`"]);
    // A node that stays away for longer than a lease has forgotten nothing that still counts.
    assert_eq!(cells(&project(variants, &crash("1500ms")), "s.toml")["forgetful"], "held");
}

#[test]
fn the_search_keeps_the_sizes_and_the_number_of_the_faults() {
    let pause = |hold| {
        format!("at = '500ms'\npause = {{ who = 'holder', hold = {{ min = '1ms', max = '{hold}' }} }}")
    };
    assert_eq!(cells(&project(REDIS, &pause("500ms")), "s.toml")["redis"], "held");
    assert!(cells(&project(REDIS, &pause("1200ms")), "s.toml")["redis"].starts_with("data"));
}

#[test]
#[ignore = "needs the gate"]
fn the_search_tries_the_ends_of_a_range_and_a_narrow_majority() {
    let crash = "at = '2s'\npower-cut = { who = 'server', restart-after = { min = '10ms', max = '1h' } }";
    let project = TempProject::new();
    let text = scenario("[variant.redis]\n[variant.redlock]", crash).replace("count = 2", "count = 5");
    for id in ["one", "two", "three", "four"] {
        project.write(&format!("{id}.toml"), &text);
        let cells = cells(&project, &format!("{id}.toml"));
        assert!(cells.values().all(|cell| cell.starts_with("data")), "{id}: {cells:?}");
    }
}

#[test]
fn a_clock_that_jumps_during_the_acquire_is_blamed_and_told() {
    let project = project(
        "[variant.sql-lease]\nsettings.ttl = '1s'",
        "at = '2s'\njump = { who = 'server', by = '3s' }",
    );
    project.run("run s.toml --grid --ask").expect(0, &["data"]);
    project
        .run("replay s.toml/sql-lease@data")
        .expect(1, &["had its clock changed", "a wall clock jumped, at least that of database"]);
}

#[test]
fn unequal_leases_are_pointed_out() {
    let project = project(&format!("{REDIS}\n[variant.redlock]\nsettings.ttl = '10s'"), LONG_PAUSE);
    project.run("run s.toml --grid --ask").expect(0, &["The leases differ", "1s for redis; 10s"]);
    project.run("report --summary").expect(0, &["a longer fault can still damage it"]);
}

#[test]
fn a_cell_says_held_only_if_its_faults_struck_and_clients_competed() {
    let unreached = "on = { event = 'acquired', nth = 900 }\npause = { who = 'holder', hold = '3s' }";
    project(REDIS, unreached).run("run s.toml --grid").expect(2, &["unclear", "struck in no run"]);
    let replica = "at = '1s'\nkill = { who = 'replica' }";
    assert_eq!(cells(&project(REDIS, replica), "s.toml")["redis"], "unclear");
    assert_eq!(
        cells(&project(&format!("{REDIS}\n[variant.redis-failover]"), replica), "s.toml")["redis"],
        "no-target"
    );
    let alone = TempProject::new();
    alone.write("s.toml", "title = 'Alone'\nseeds = 2\nlength = '1s'\nlocks = ['redis']\nclients.count = 1");
    assert_eq!(cells(&alone, "s.toml")["redis"], "unclear");
}

#[test]
fn asking_needs_no_expectations_and_files_keep_their_exit_codes() {
    let project = project(REDIS, LONG_PAUSE);
    // Format 2 has an expectation built in: it allows outages.
    project.write("s.toml", project.read("s.toml").replace("format = 2\n", ""));
    for grid in ["", "--grid"] {
        project.run(&format!("run s.toml {grid}")).expect(1, &["UNEXPECTED", "add `--ask`"]);
        let text = project.run(&format!("run s.toml --ask {grid}")).expect(0, &["answered"]);
        assert!(!text.contains("as expected"), "{text}");
    }
}

#[test]
#[ignore = "needs the gate"]
fn a_broken_promise_fails_a_question_too() {
    let project = TempProject::with_planted_locks("s.toml", &scenario(REDIS, LONG_PAUSE));
    let run = |mine| {
        let mut command = project.command("run s.toml --grid --ask --lock mine --junit junit.xml");
        crate::support::CommandOutput::of(command.env("MINE", mine))
    };
    run("same").expect(0, &["mine"]);
    run("worse").expect(1, &["within the lock's assumptions"]);
    assert!(project.read("junit.xml").contains("<failure"));
}

#[test]
#[ignore = "needs the gate"]
fn locks_are_picked_with_a_list() {
    let project = TempProject::new();
    let picked = |list: &str| {
        cells(&project, &format!("pause --seeds 1 --lock {list}")).into_keys().collect::<Vec<_>>()
    };
    assert_eq!(picked("quorum,redlock"), ["quorum", "quorum-fenced", "redlock"]);
    assert_eq!(picked("redis-fenced --lock etcd"), ["etcd", "etcd-fenced", "redis-fenced"]);
    project.run("replay pause/etcd@data").expect(0, &["an update was lost"]);
    project.run("run pause --lock redis,etcd").expect(4, &["`--lock etcd` selects nothing"]);
    project.run("run pause --grid --lock redis,rafft").expect(254, &["did you mean `raft`?"]);
    assert_eq!(project.file_count(), 0, "nothing is stored");
}

#[test]
#[ignore = "needs the gate"]
fn a_file_with_the_id_of_a_built_in_scenario_leaves_its_suite_whole() {
    let project = TempProject::new();
    project.write("scenarios/pause.toml", scenario(REDIS, LONG_PAUSE));
    project.run("run four-locks --grid --seeds 2 --lock redis").expect(0, &[]);
    project.run("report --summary").expect(0, &["replay four-locks/pause/redis@data"]);
    project.run("replay four-locks/pause/redlock@data").expect(0, &["an update was lost"]);
    project.run("run pause --ask").expect(0, &["A test"]);
}

#[test]
#[ignore = "needs the gate"]
fn merged_parts_have_the_grid_of_the_whole() {
    let project = TempProject::new();
    let run = "run crash pause --grid --seeds 4 --lock redis,redlock";
    project.run(&format!("{run} --out whole")).expect(0, &[]);
    for part in 1..=2 {
        project.run(&format!("{run} --out part-{part} --partition {part}/2 --jobs 1")).expect(0, &[]);
    }
    project.run("merge part-1 part-2 --out merged").expect(0, &["data*"]);
    assert_eq!(project.read("whole/search.json"), project.read("merged/search.json"));
    assert_eq!(project.run("report whole --summary").stdout, project.run("report merged --summary").stdout);
}

#[test]
#[ignore = "needs the gate"]
fn a_failure_that_only_the_search_finds_is_a_regression() {
    let crash = "every = { min = '1s', max = '2s' }\npower-cut = { who = 'server', restart-after = '20ms' }";
    let redlock =
        |disk| format!("[variant.redlock]\nsettings = {{ ttl = '1s', nodes = 5, persistence = '{disk}' }}");
    let project = project(&redlock("aof-always"), crash);
    project.run("run s.toml --grid --out main").expect(0, &[]);
    project.run("run s.toml --grid --against main").expect(0, &[]);
    project.write("s.toml", scenario(&redlock("none"), crash));
    project.run("run s.toml --against main").expect(0, &[]);
    project.run("run s.toml --grid --against main").expect(1, &["s.toml/redlock@data"]);
}

#[test]
fn a_lock_that_ends_the_process_is_a_cell() {
    let project = crate::locks::crashing_locks::project_with(&["overflows", "nothing"]);
    let cells = cells(&project, "planted.toml");
    assert_eq!((&*cells["overflows"], &*cells["nothing"]), ("other", "unclear"));
}

#[test]
fn a_dead_holder_stops_a_lock_without_a_lease() {
    let cells = cells(&TempProject::new(), "crash-holder --seeds 2 --lock sql-row,sql-lease");
    assert_eq!((&*cells["sql-row"], &*cells["sql-lease"]), ("progress", "held"));
}
