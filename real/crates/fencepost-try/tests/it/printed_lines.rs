//! Tests programs without a database: what they do outside of Redis shows only in their output.

use crate::harness::{Test, assert_ok, damage};
use crate::shell;
use fencepost_findings::TryReport;
use fencepost_model::Span;
use fencepost_try::contention::measure;
use fencepost_try::fault::FaultType;
use fencepost_try::history::History;
use fencepost_try::history::roles::Roles;
use fencepost_try::output_lines::LinePatterns;

/// A script that sends an order's invoice under a lock, unless it was already sent. It prints its first
/// argument when it sends the invoice.
const MAILER: &str = r#"
until [ "$(ask "SET lock:mail $$ NX PX 30000")" = "+OK" ]; do sleep 0.2; done
echo "looking at order 17"
if [ "$(ask "GET sent:17")" = 0 ]; then
    sleep 0.5
    echo "$1"
    ask "SET sent:17 yes"
fi
ask "DEL lock:mail"
"#;

fn mailer(prints: &str, effect: &str) -> TryReport {
    let mut test = Test::on_model(shell(&MAILER.replace("$1", prints)));
    test.setup.lines =
        LinePatterns::new(Some("^looking at"), None, Some(effect)).expect("the patterns are valid");
    test.search()
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_job_that_is_done_twice_is_damage() {
    let report = mailer("sent the invoice of order 17", r"sent the invoice of order (\d+)");
    assert_eq!(damage(&report), Some("`17` was done twice"));
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn late_work_without_the_name_of_a_job_is_counted() {
    assert_eq!(damage(&mailer("sent an invoice", "^sent")), Some("the work was done twice instead of once"));
}

/// Three copies that work between `acquire` and `release`.
fn semaphore(permits: usize, acquire: &str, release: &str) -> Test {
    let program = shell(&format!("{acquire}\necho entered; sleep 1; echo left\n{release}"));
    let mut test = Test::on_model(program.clone());
    test.setup.copies.push(program);
    test.setup.lines =
        LinePatterns::new(Some("^entered"), Some("^left"), None).expect("the patterns are valid");
    (test.setup.permits, test.hints.lease, test.kinds, test.depth) =
        (Some(permits), Some(Span::from_secs(4)), Vec::new(), 1);
    test
}

fn with_two_keys(permits: usize) -> Test {
    let acquire =
        r#"until [ "$(ask "SET permit:$((n % 2)) $$ NX EX 4")" = "+OK" ]; do n=$((n + 1)); sleep 0.1; done"#;
    semaphore(permits, acquire, r#"ask "DEL permit:$((n % 2))""#)
}

/// Three copies share a semaphore with two permits, so one has to wait about a second. Two holders at once
/// are a finding only if the user declares a single permit.
#[test]
#[ignore = "needs tracing, redis-server"]
fn a_semaphore_may_have_as_many_holders_as_permits() {
    assert_ok(&with_two_keys(2).search());
    assert_eq!(
        damage(&with_two_keys(1).search()),
        Some("2 copies worked at once, but the semaphore allows 1")
    );
    let waits = measure(&History::of(&with_two_keys(2).run(&[]), &Roles::default())).waits;
    assert_eq!((waits.count, waits.max / 1_000_000), (3, 1));
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_pause_lets_one_copy_too_many_into_a_semaphore() {
    let report = Test { kinds: vec![FaultType::Pause], ..with_two_keys(2) }.search();
    assert_eq!(damage(&report), Some("3 copies worked at once, but the semaphore allows 2"));
}

/// With starts that are 10 ms apart, only another order shows the race.
#[test]
#[ignore = "needs tracing, redis-server"]
fn a_semaphore_gets_orders() {
    let search = |acquire| {
        let mut test = semaphore(2, acquire, "ask 'DECR holders'");
        test.setup.stagger = Span::from_millis(10);
        test.search()
    };
    assert_ok(&search("until [[ $(ask 'INCR holders') = :[12] ]]; do ask 'DECR holders'; sleep 0.3; done"));
    let racy = search("until [ $(ask 'GET holders') -lt 2 ]; do sleep 0.3; done; ask 'INCR holders'");
    assert_eq!(damage(&racy), Some("3 copies worked at once, but the semaphore allows 2"));
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn a_permit_of_a_killed_copy_has_to_come_back() {
    let search = |expiry| {
        let acquire = format!(r#"[ "$(ask "SET permit $$ NX {expiry}")" = +OK ] || exit 0"#);
        Test { kinds: vec![FaultType::Kill], ..semaphore(1, &acquire, "ask 'DEL permit'") }.search()
    };
    assert_ok(&search("EX 4"));
    assert_eq!(damage(&search("")), Some("nobody can get the critical section any more"));
}
