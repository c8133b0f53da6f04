//! Tests a suite that guards a team's designs: its file of designs, its floors, its baseline and its page.

use crate::support::{CATALOGUE, TempProject};

const DESIGNS: &str = "scenarios/ours/designs.toml";
const CRASH: &str = "scenarios/ours/holder-dies.toml";

/// A suite of one scenario and two designs. `floor` is the end of the scenario's file.
fn suite(floor: &str) -> TempProject {
    let project = TempProject::new();
    project.write(
        DESIGNS,
        "[variant.cache]\nlock = 'Redis'\nsettings = { ttl = '2s' }\n\
         [variant.spare]\nlock = 'redlock'\nsettings = { ttl = '1s' }\n",
    );
    let scenario = "title = 'The holder dies'\nseeds = 10\nlength = '10s'\nlock-list = 'designs.toml'\n\
        clients = { count = 3 }\nworkload = { hold = '200ms' }\nfault = [{ at = '1s', kill = { who = 'holder' } }]\n";
    project.write(CRASH, format!("{scenario}{floor}"));
    project
}

pub(super) fn replace(project: &TempProject, file: &str, old: &str, new: &str) {
    let text = project.read(file);
    assert!(text.contains(old), "{text}");
    project.write(file, text.replace(old, new));
}

#[test]
fn a_broken_floor_fails_until_it_is_accepted() {
    let project = suite("[floor]\n");
    project.run("run ours --accept").expect(0, &[]);
    let accepted = project.read(DESIGNS);
    assert!(
        ["outage = ", "wait = ", "jobs-per-second = "].iter().all(|key| accepted.contains(key)),
        "{accepted}"
    );
    project.run("run ours").expect(0, &["holder-dies/cache", "holder-dies/spare"]);

    replace(&project, DESIGNS, "'2s'", "'7s'");
    project
        .run("run ours")
        .expect(1, &["holder-dies/cache@", "the longest outage is", "`floor.outage` allows"]);
    project.run("run ours --accept").expect(1, &[]);
    project.run("run ours --accept-weaker");
    project.run("run ours").expect(0, &[]);
}

#[test]
fn a_figure_that_gets_worse_within_its_floor_fails_whole_and_merged() {
    let project = suite("[floor]\noutage = '1m'\n");
    project.run("run ours --out before").expect(0, &[]);
    let compared = |code: i32, words: &[&str], name: &str| {
        project.run(&format!("run ours --against before --out {name}")).expect(code, words);
        for part in 1..=2 {
            project.run(&format!("run ours --partition {part}/2 --out {name}-parts/{part}")).expect(0, &[]);
        }
        project.run(&format!("merge {name}-parts --against before --out {name}-merged")).expect(code, words);
    };
    replace(&project, DESIGNS, "ttl = '2s'", "ttl = '2s', reserve = '1ms'");
    compared(0, &[], "harmless");
    replace(&project, DESIGNS, "'2s'", "'3s'");
    compared(1, &["the longest outage grows from"], "worse");

    project.run("run ours --against before --accept-weaker");
    project.run("run ours --against before").expect(0, &["this change moves `floor.outage`"]);
    project.run("run ours --against worse-parts/1").expect(254, &["is only part 1/2"]);
}

#[test]
fn a_variant_that_finishes_no_job_is_unclear_unless_its_file_allows_that() {
    let project = suite("");
    replace(&project, CRASH, "hold = '200ms'", "hold = '1m'");
    project.run("run ours").expect(2, &["no job finished in 10 runs"]);
    project.write(CRASH, project.read(CRASH) + "[floor]\njobs-per-second = 0\n");
    project.run("run ours").expect(0, &["no job finished"]);
}

#[test]
fn a_clean_result_says_that_holders_checked_their_deadline() {
    let project = suite("");
    replace(&project, CRASH, "kill = { who = 'holder' }", "pause = { who = 'holder', hold = '4s' }");
    project.run("run ours --ask").expect(0, &["holders checked their deadline"]);
}

#[test]
fn a_try_lock_finishes_jobs_and_never_waits_for_the_holder() {
    let project = TempProject::new();
    let exclude_nobody = ["none", "always", "never", "optimistic"];
    let locks = Vec::from_iter(
        CATALOGUE.vocabulary().systems.iter().map(|it| it.name).filter(|it| !exclude_nobody.contains(it)),
    );
    let scenario = format!(
        "title = 'Try'\nseeds = 1\nlength = '30s'\nlocks = {locks:?}\nclients = {{ count = 5 }}\n\
         workload = {{ use = 'repeatable', hold = '500ms', think = '300ms', patience = '0s' }}\nfloor = {{ jobs-per-second = 0.3 }}\n"
    );
    project.write("try.toml", scenario);
    project.run("run try.toml --metrics metrics").expect(0, &[]);
    let metrics = project.read("metrics");
    let refused = Vec::from_iter(metrics.lines().filter(|it| it.starts_with("lock_timeouts_total")));
    assert_eq!(refused.len(), locks.len(), "{metrics}");
    assert!(refused.iter().all(|line| !line.ends_with(" 0")), "{refused:#?}");
}

#[test]
fn the_page_compares_shared_designs_and_lists_other_questions() {
    let project = suite("[floor]\noutage = '1m'\n");
    replace(&project, CRASH, "count = 3", "count = 3, crowds-up-to = 30");
    project.run("run ours --html shared.html").expect(0, &["With more clients", "of the acquires succeed"]);
    let page = project.read("shared.html");
    assert!(page.contains("id=\"floors\"") && page.contains("id=\"crowds\""));

    project.run("run pause-past-lease acquire-reply-lost --seeds 3 --html questions.html");
    let page = project.read("questions.html");
    assert!(page.contains("A holder pauses past its lease"));
    assert!(!page.contains("The data is") && !page.contains("The weakest design"));
}

#[test]
#[ignore = "needs the gate"]
fn the_outage_of_a_suite_counts_a_server_that_is_down() {
    let project = suite("");
    replace(&project, CRASH, "kill = { who = 'holder' }", "kill = { who = 'server', restart-after = '5s' }");
    project.run("run ours --grid --ask --html page.html").expect(0, &[]);
    let page = project.read("page.html");
    let (_, table) = page.split_once("<table class=\"short").unwrap();
    let (of_cache, _) = table.split_once("spare").unwrap();
    assert!(of_cache.contains(">5.") && !page.contains("leaves out faults"), "{of_cache}");
}

#[test]
#[ignore = "needs the gate"]
fn compare_reads_the_file_of_designs() {
    let project = suite("");
    replace(&project, DESIGNS, "lock = 'redlock'", "lock = 'redis'");
    project.run(&format!("compare {DESIGNS} --seeds 1")).expect(0, &["cache", "spare"]);
}

#[test]
fn verify_takes_settings() {
    let verify =
        |setting: &str| TempProject::new().run(&format!("verify redis --effort 0.01 --set {setting}"));
    assert!(verify("persistence=aof-always").code <= 2);
    verify("persistense=aof-always").expect(254, &["persistence"]);
}

#[test]
#[ignore = "needs the gate"]
fn the_shipped_suite_passes_and_notices_a_missing_gate() {
    let project = TempProject::new();
    for (name, text) in fencepost_catalogue::team_suite() {
        project.write(&format!("scenarios/team/{}", name.display()), text);
    }
    project.run("run team").expect(0, &["24 results as expected"]);
    replace(&project, "scenarios/team/designs.toml", "gate = \"if-version\"", "");
    project.run("run gc-pause").expect(1, &["gc-pause/stock"]);
}

#[test]
fn a_clean_result_counts_lost_locks_and_names_the_gaps_of_a_preset() {
    let project = TempProject::new();
    let scenario = "title = 't'\nseeds = 2\nlength = '10s'\nclients.count = 1\nlock = 'redis'\nsettings = { ttl = '4s', renew = '1s' }\n\
        workload = { hold = '5s', per-owner = 2, obeys-deadline = false }\n";
    project.write("s.toml", scenario);
    let calm = project.run("run s.toml").expect(0, &[]);
    assert!(!calm.contains("lost its lock") && !calm.contains("not modelled"), "{calm}");
    project.write("s.toml", format!("{scenario}fault = [{{ at = '2s', restart = {{ who = 'server' }} }}]"));
    project.run("run s.toml --ask").expect(0, &["a living holder lost its lock 2 times"]);
    project.write("s.toml", scenario.replace("'redis'", "{ preset = 'redisson-rlock', version = '3.10.3' }"));
    project.run("run s.toml").expect(0, &["not modelled: the next `lock` of a thread", "before 3.37"]);
}

#[test]
fn set_takes_a_version_as_a_file_does() {
    let verify = |version: &str| {
        TempProject::new().run(&format!("verify redisson --effort 0.01 --set version={version}"))
    };
    assert!(verify("3.10.3").code <= 2);
    verify("2.15").expect(254, &["cannot take"]);
}
