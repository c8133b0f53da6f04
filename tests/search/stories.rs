//! Tests that a story has the faults that its violation needs, and no others.

use crate::support::TempProject;

fn story(lock: &str, faults: &[&str]) -> String {
    let project = TempProject::new();
    let faults = String::from_iter(faults.iter().map(|fault| format!("[[fault]]\n{fault}\n")));
    let work = "clients.count = 2\nworkload = { hold = '300ms', obeys-deadline = false }";
    project.write("s.toml", format!("title = 'A run'\nseeds = 1\nlength = '9s'\n{work}\n{lock}\n{faults}"));
    project.run("replay s.toml").expect(1, &["✗"])
}

#[test]
fn a_partition_that_has_healed_before_the_harm_is_told() {
    let text =
        TempProject::new().run("replay split/redis-failover@0").expect(0, &["a partition cut off redis-1"]);
    assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
}

#[test]
fn a_refused_release_is_told_as_a_failure() {
    let told = ["c1 wrote at 2.064s, then failed to release the lock", "c5 released the lock"];
    TempProject::new().run("replay store-refuses-release/incident@0").expect(0, &told);
}

#[test]
fn a_release_without_an_answer_is_told_as_an_attempt() {
    let told = ["c3 wrote at 0.651s, then tried to release the lock"];
    TempProject::new().run("replay release-not-retried/gives-up@0").expect(0, &told);
}

#[test]
fn a_wrong_clock_is_told_although_it_has_no_event() {
    let lock = "lock = 'sql-lease'\nsettings = { ttl = '2s', clock = 'client' }";
    let text = story(lock, &["skew = { who = 'c2', by = '5s' }"]);
    assert!(text.contains("the clock of c2 was wrong by +5.000s"), "{text}");
}

#[test]
fn faults_that_make_no_difference_are_left_out() {
    let faults = [
        "at = '100ms'\ndelay = { who = 'store', by = '5ms', hold = '200ms' }",
        "at = '3s'\npause = { who = 'holder', hold = '3s' }",
        "at = '3500ms'\nevict = { who = 'store' }",
        "at = '3600ms'\nstall = { who = 'store', hold = '100ms' }",
    ];
    let text = story("lock = 'redis'\nsettings.ttl = '2s'", &faults);
    assert!(text.contains("3 took effect") && text.contains("was paused at 3."), "{text}");
    assert!(["delay", "evict", "memory", "stall"].iter().all(|word| !text.contains(word)), "{text}");
}

fn opening(case: &str) -> String {
    let text = TempProject::new().run(&format!("replay {case}")).stdout;
    Vec::from_iter(text.split("\n\n").nth(1).unwrap().split_whitespace()).join(" ")
}

#[test]
fn a_story_opens_with_the_holder_the_fault_and_the_second_client() {
    let text = opening("crash/redlock@exclusion");
    let parts =
        ["held the lock on node-", "crashed, and restarted", "forget the lock", "which is a majority too"];
    assert!(parts.map(|part| text.find(part).expect(&text)).is_sorted(), "{text}");
    let text = opening("pause/raft@exclusion");
    let parts = ["held the lock", "paused for", "ran out", "then got the lock"];
    assert!(parts.map(|part| text.find(part).expect(&text)).is_sorted(), "{text}");
}

#[test]
fn a_story_keeps_the_restart_that_its_file_states() {
    let project = TempProject::new();
    let lock = "lock = 'redis'\nsettings = { ttl = '3s', renew = '1s', persistence = 'aof-always', failed-renewal = 'stop' }";
    let work = "clients.count = 2\nworkload = { hold = '5s', per-owner = 1, patience = '1m', obeys-deadline = false }";
    let fault = "at = { min = '700ms', max = '1200ms' }\nkill = { who = 'server', restart-after = '300ms' }";
    project.write(
        "s.toml",
        format!("title = 'A run'\nseeds = 20\nlength = '6s'\n{lock}\n{work}\n[[fault]]\n{fault}"),
    );
    let plan: serde_json::Value =
        serde_json::from_str(&project.run("replay s.toml/redis@data --plan").stdout).unwrap();
    let down = plan["faults"][0]["what"]["kill"]["restart_after"].as_str().expect("a restart");
    assert!(
        down.parse::<fencepost_model::Span>().unwrap() <= fencepost_model::Span::from_millis(300),
        "{down}"
    );
}
