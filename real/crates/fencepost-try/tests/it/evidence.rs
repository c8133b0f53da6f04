//! Tests that damage is detected however a program writes, and that a program whose work is not observable
//! never passes.

use crate::harness::{Test, damage};
use crate::shell;
use fencepost_findings::TryReport;

/// Tests a shell script that runs `work` under a lock, with pauses.
/// Like most libraries, the script fails if it has lost its lock.
fn paused(lease: u32, work: &str) -> TryReport {
    let test = Test::on_model(shell(&format!(
        r#"
until [ "$(ask "SET lock $$ NX EX {lease}")" = "+OK" ]; do sleep $(({lease} / 4)); done
{work}
[ "$(ask "GET lock")" = $$ ] && ask "DEL lock"
"#
    )));
    test.search()
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn an_update_of_a_hash_is_lost() {
    let work = r#"n=$(ask "HGET item n"); sleep 0.1; ask "HSET item n $((n + 1))""#;
    assert_eq!(damage(&paused(4, work)), Some("item.n is 1 instead of 2: an update was lost"));
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_transaction_loses_an_update_unless_it_watches() {
    let work = r#"n=$(ask "GET n"); sleep 0.1; ask MULTI; ask "SET n $((n + 1))"; ask EXEC"#;
    assert_eq!(damage(&paused(4, work)), Some("n is 1 instead of 2: an update was lost"));
    let watched = paused(4, &format!("ask 'WATCH n'; {work}"));
    assert_eq!((damage(&watched), watched.unclear.len()), (None, 0));
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_counter_goes_below_its_limit_after_a_stale_check() {
    let work = r#"n=$(ask "GET n"); sleep 0.1; [ $n = 0 ] && ask "DECR n""#;
    assert_eq!(damage(&paused(4, work)), Some("n is -2 instead of -1"));
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn two_holders_whose_work_is_not_visible_are_no_clean_result() {
    let program = paused(4, "ask PING; sleep 0.1");
    assert!(program.unclear.concat().contains("their work is not visible"), "{:?}", program.unclear);
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_lease_of_ten_minutes_is_outlasted() {
    let work = r#"n=$(ask "GET n"); sleep 0.1; ask "SET n $((n + 1))""#;
    assert_eq!(damage(&paused(600, work)), Some("n is 1 instead of 2: an update was lost"));
}
