//! Tests that `fencepost try` names each defect of a lock, and is silent on the correct twin.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::support::CommandOutput;
use crate::try_program::jobs::{ADD, job, unwrapped};

/// A correct lock with a lease of 1 s. Each test replaces one of its functions.
pub const LOCK: &str = r#"
me=$SRANDOM
script() { ask "EVAL \"local c, k, me = redis.call, KEYS[1], ARGV[1] $1\" 1 lock $me $2"; }
owned() { [ "$(script "if c('get', k) ~= me then return 0 end return $1" $2)" = :1 ]; }
take() { [ "$(ask "SET lock $me NX PX 1000")" = +OK ]; }
acquire() { until take; do sleep 0.5; done; }
renew() { owned "c('pexpire', k, ARGV[2])" 1000; }
release() { owned "c('del', k)"; true; }
"#;

fn try_lock(functions: &str, work: &str, faults: &str) -> CommandOutput {
    let project = job(&format!("{LOCK}{functions}\n{work}"));
    let options = ["--faults", faults, "--server", "model", "--", "bash", "job.sh"];
    unwrapped(project.command("try").args(options))
}

/// Checks that only the broken functions give a finding with this name, and returns their report. The correct ones apply
/// its first cure.
fn tell_apart([broken, correct]: [&str; 2], work: &str, faults: &str, name: &str) -> CommandOutput {
    let twin = try_lock(correct, work, faults);
    assert!(
        twin.code < 2 && !twin.stdout.contains(name) && !twin.stdout.contains("UNCLEAR"),
        "{}",
        twin.stdout
    );
    let found = try_lock(broken, work, faults);
    found.expect(1, &[name]);
    found
}

/// Work that lasts longer than the lease, and calls `step` twice meanwhile.
fn long_work(step: &str) -> String {
    format!(
        r#"acquire; n=$(ask "GET n"); for _ in 1 2; do sleep 0.6; {step}; done; ask "SET n $((n + 1))"; release"#
    )
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_waiter_that_gives_up_and_goes_on_sets_the_margin() {
    let acquire =
        |end: &str| format!("acquire() {{ for _ in 1 2 3; do take && return; sleep 0.2; done; {end}; }}");
    let work = format!("acquire; {ADD}; release");
    tell_apart([&acquire("true"), &acquire("exit 1")], &work, "pause", "result-ignored:n")
        .expect(1, &["lease-ran-out:n", "Safe up to a pause of 58", "Check the result of taking"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_foreign_release_lets_a_third_attempt_in() {
    let work = format!("acquire; {ADD}; release");
    tell_apart(["release() { ask 'DEL lock'; }", ""], &work, "pause", "foreign-release:n")
        .expect(1, &["Release the lock only if you got it"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_late_renewal_must_not_take_the_lock_again() {
    let broken = r#"renew() { [ "$(script "if (c('get', k) or me) == me then return c('set', k, me, 'px', 1000) end")" = +OK ]; }"#;
    let work = r#"acquire; n=$(ask "GET n"); sleep 0.01; renew || exit 1; ask "SET n $((n + 1))"; release"#;
    tell_apart([broken, ""], work, "pause", "silent-reacquire:n")
        .expect(1, &["Renew the lock only if it still has this owner"]);
    let ignores = r#"renew() { owned "c('pexpire', k, ARGV[2])" 1000; true; }"#;
    tell_apart([ignores, ""], work, "pause", "result-ignored:n");
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn renewals_must_go_on_after_an_error() {
    let steps = ["step() { [ $stopped ] || renew || stopped=1; }", "step() { renew || renew || exit 1; }"];
    tell_apart(steps, &long_work("step"), "error", "renewal-stopped:n")
        .expect(1, &["Renew until the release"]);
    try_lock("", &long_work("true"), "term").expect(1, &["lease-too-short:n", "Needs no fault"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_renewal_that_removes_the_lock_is_told_from_a_crash() {
    let broken = r#"renew() { owned "c('del', k)" 1000; }"#;
    try_lock(broken, &long_work("renew || { echo lock lost; exit 1; }"), "term")
        .expect(1, &["renewal-drops-lock:lock"]);
    try_lock(broken, &long_work("renew"), "term").expect(1, &["renewal-drops-lock:n"]);
    // This release names the lease too, as that of a reentrant lock does.
    let crash = r#"acquire; owned "c('del', k)" 1000; echo no such table; exit 1"#;
    try_lock("", crash, "term").expect(2, &["although it ran alone"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_renewal_that_fails_must_keep_the_lock() {
    // The client retries at once. The copy goes on after a failed renewal, unless the one before has failed too.
    let step = |on_error: &str| {
        format!("step() {{ renew || renew && return; [ $failed ] && exit 1; failed=1; {on_error}; }}")
    };
    let work = long_work("step").replace("0.6", "0.3");
    tell_apart([&step("release"), &step("true")], &work, "error", "renewal-drops-lock:n")
        .expect(1, &["Correct the renewal: check"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_signal_for_waiters_must_outlast_the_release() {
    let lock = |end: &str| {
        format!(
            r#"acquire() {{ until take; do ask "BLPOP signal 0"; for _ in 1 2 3 4; do read -r <&3; done; done; }}
release() {{ script "c('del', k, 'signal') c('lpush', 'signal', 1) c('pexpire', 'signal', 1000)"; {end}; }}"#
        )
    };
    let work = format!("acquire; {ADD}; release");
    tell_apart([&lock("ask 'DEL signal'"), &lock("true")], &work, "none", "lost-wakeup:hang")
        .expect(1, &["Listen first and try the lock afterwards, or keep the signal"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_reentrant_lock_needs_an_owner_for_each_copy() {
    let lock = r#"
take() { [ "$(script "if c('exists', k) > c('hexists', k, me) then return 0 end c('hincrby', k, me, 1) return c('pexpire', k, 1000)")" = :1 ]; }
release() { script "if c('hincrby', k, me, -1) < 1 then c('hdel', k, me) end"; }"#;
    tell_apart(
        [&format!("{lock}; me=thread-1"), lock],
        &format!("acquire; {ADD}; release"),
        "term",
        "two-holders:n",
    )
    .expect(1, &["Give each attempt an owner of its own"]);
}

/// The waiters stand in a list. A place in it ends after 10 s, or never.
#[test]
#[ignore = "needs tracing, redis-server"]
fn a_waiter_that_dies_must_not_block_the_queue() {
    let lock = |lease: &str| {
        format!(
            r#"take() {{ [ "$(script "if (c('lindex', 'queue', 0) or me) == me and c('set', k, me, 'nx', 'px', 1000) then c('lpop', 'queue') return 1 end")" = :1 ]; }}
acquire() {{ take && return; ask "RPUSH queue $me"; {lease}; until take; do sleep 3; done; }}"#
        )
    };
    let work = "acquire; ask 'INCR n'; release";
    tell_apart([&lock("true"), &lock("ask 'EXPIRE queue 10'")], work, "kill", "stuck-lock:")
        .expect(1, &["killed while it waits", "w3"]);
}

/// These locks are known only by the lines that the copies print.
#[test]
#[ignore = "needs tracing, redis-server"]
fn printed_lines_show_waiters_that_block_each_other() {
    let run = |enter: &str| {
        let project = job(&format!("{enter}; echo in; sleep 0.1; echo out; ask 'DECR holders'"));
        let options =
            "--permits 1 --copies 3 --inside ^in --outside ^out --limit 10s --server model --no-fault";
        unwrapped(project.command("try").args(options.split(' ')).args(["--", "bash", "job.sh"]))
    };
    let enter =
        "until [ $(ask 'INCR holders') = :1 ]; do ask 'DECR holders'; sleep 0.0$((RANDOM % 9 + 1)); done";
    run(enter).expect(0, &["nothing went wrong"]);
    run("[ $(ask 'INCR holders') = :1 ] || until [ $(ask 'GET holders') = 1 ]; do sleep 1; done")
        .expect(1, &["deadlock:hang"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_transaction_that_watch_aborts_has_to_be_tried_again() {
    let add = r#"add() { ask "WATCH n"; n=$(ask "GET n"); ask MULTI; ask "SET n $((n + 1))"; [ "$(ask EXEC)" = "*1" ]; }"#;
    let twins = [format!("{add}; work() {{ add; }}"), format!("{add}; work() {{ add || add; }}")];
    tell_apart([&twins[0], &twins[1]], "work", "none", "unhandled-conflict")
        .expect(1, &["Begin again with WATCH"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn an_order_does_not_deliver_a_write_that_its_copy_has_timed_out_and_sent_again() {
    let write = r#"write() { printf "SET n $1\r\n" >&3; read -rt 0.1 <&3 || { exec 3<>/dev/tcp/cache.test/6379; ask "SET n $1"; }; }"#;
    let work = r#"until take; do sleep 0.1; done; n=$(ask "GET n"); sleep 0.3; write $((n + 1)); release"#;
    try_lock(write, work, "none").expect(0, &[]);
    try_lock(&write.replace(r#"ask "SET n $1""#, "release; exit 1"), work, "none").expect(0, &[]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_write_counts_although_its_copy_has_timed_out_and_ended() {
    let add = r#"add() { printf "INCR n\r\n" >&3; read -rt 0.1 <&3 || exit 1; }"#;
    try_lock(add, "add; sleep 0.3; add", "none").expect(0, &["Tried"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_waiter_must_take_the_lock_once_it_is_free() {
    let only_waits = r#"acquire() { take || until [ "$(ask "EXISTS lock")" = :0 ]; do sleep 0.5; done; }"#;
    tell_apart([only_waits, ""], &format!("acquire; {ADD}; release"), "none", "result-ignored:n")
        .expect(1, &["three attempts"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn an_error_is_no_grant() {
    let fails_open = r#"take() { [[ "$(ask "SET lock $me NX PX 1000")" = [+-]* ]]; }"#;
    let work = format!("for _ in 1 2; do acquire; {ADD}; release; done");
    let found = tell_apart([fails_open, ""], &work, "error", "result-ignored:n");
    assert!(!found.stdout.contains("-before-"), "{}", found.stdout);
}

#[test]
#[ignore = "needs --long, tracing, redis-server"]
fn long_sweep_a_waiter_that_never_sleeps_outlasts_the_lease_of_a_dead_holder() {
    let spin = |lease| {
        format!(
            r#"acquire() {{ until ask "SET lock $me NX {lease}" >/dev/null; [[ $answer = +* ]]; do :; done; }}"#
        )
    };
    tell_apart([&spin(""), &spin("EX 20")], &format!("acquire; {ADD}; release"), "kill", "stuck-lock");
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_waiter_that_polls_every_two_milliseconds_fits_into_the_record() {
    let poll = r#"acquire() { until ask "SET lock $me NX EX 59" >/dev/null; [[ $answer = +* ]]; do ask "GET other" >/dev/null; ask "GET more" >/dev/null; read -rt 0.002 <&3; done; }"#;
    let text = try_lock(poll, r#"acquire; ask "INCR n"; release"#, "pause").expect(0, &["Tried"]);
    assert!(!text.contains("ended early"), "{text}");
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_write_goes_on_although_a_renewal_was_held_after_it() {
    let renewals = "(exec 3<>/dev/tcp/cache.test/6379; while sleep 0.012 && renew; do :; done) &";
    let text = try_lock("", &format!("acquire; {renewals} {ADD}; kill $!; release"), "clock")
        .expect(1, &["lock-lost:n"]);
    assert!(!text.contains(":hang") && !text.contains("no-answer"), "{text}");
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_waiter_that_only_counts_has_done_no_work() {
    let work = r#"until [ "$(ask "INCR calls")" = :1 ]; do sleep 0.6; done; ask "EXPIRE calls 1"; ask "RPUSH outbox 1""#;
    let text = try_lock("", work, "kill").expect(1, &["stuck-lock:hang"]);
    assert!(!text.contains("two-holders"), "{text}");
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_mutex_is_judged_by_its_printed_lines() {
    let run = |functions: &str| {
        let project = job(&format!("{LOCK}{functions}\nacquire; echo in; sleep 0.1; echo out; release"));
        let options =
            "try --inside ^in --outside ^out --stagger 10ms --server model --faults none -- bash job.sh";
        unwrapped(&mut project.command(options))
    };
    run("").expect(0, &["only the lock was judged"]);
    run(r#"take() { [ "$(ask "GET lock")" = 0 ] && ask "SET lock $me PX 1000"; }"#)
        .expect(1, &["2 copies held the lock at once", "two-holders:holders"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn each_copy_of_an_endless_loop_gets_one_turn() {
    let run = |work: &str| {
        let project = job(&format!("{LOCK}\nwhile :; do acquire; {work}; release; sleep 1; done"));
        unwrapped(&mut project.command("try --lock lock --faults pause --server model -- bash job.sh"))
    };
    run(ADD).expect(1, &["lease-ran-out:n"]);
    run("ask 'INCR n'").expect(0, &["stopped when it asked for the lock again"]);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn an_output_option_does_not_change_the_search() {
    let project = job(&format!("{LOCK}\nacquire; {ADD}; release"));
    let run = |options: &str| {
        project.run(&format!("try --faults pause --server model {options} -- bash job.sh")).stdout
    };
    assert_eq!(run("--metrics metrics --alerts alerts"), run(""));
    assert!(project.read("metrics").contains(r#"faults="injected""#));
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_numbered_place_has_to_be_reached() {
    let project = job(&format!("{LOCK}\nacquire; {ADD}; release"));
    let run =
        |fault: &str| unwrapped(&mut project.command(&format!("try --server model {fault} -- bash job.sh")));
    run("--pause w1:5:2s").expect(1, &["is paused for 2 s before: SET n 1", "--replay w1:5:pause:2000ms"]);
    run("--replay w1:5:pause:2000ms").expect(1, &["lease-ran-out:n"]);
    run("--cut w1:99").expect(254, &["did not get to w1:99"]);
}
