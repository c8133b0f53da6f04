//! Holds the pause margins of locks on sessions against arithmetic. A session is renewed at its own pace, whenever the
//! work begins.

use super::answer::{Answer, TOLERANCE};
use fencepost_sweep::Harm;

/// Checks the margin for the data. The longest pause is only a little longer, so a search that misses it finds no harm.
fn assert_margin(lock: &str, work: &str, expected: f64) {
    let longest = (expected * 1_100.0).round();
    let text = format!(
        "title = 'a pause'
        seeds = 1
        length = '10s'
        clients = {{ count = 3 }}
        workload = {{ hold = {{ min = '10ms', max = '{work}' }}, obeys-deadline = false }}
        variant.it = {{ {lock} }}
        [[fault]]
        at = {{ min = '500ms', max = '3s' }}
        pause = {{ who = 'holder', hold = {{ min = '10ms', max = '{longest}ms' }} }}"
    );
    let answer = Answer::of("session", &text);
    let safe = answer.margin(Harm::Data).and_then(|margin| margin.safe_up_to());
    let is_right = safe.is_some_and(|safe| (safe / expected - 1.0).abs() <= TOLERANCE);
    assert!(is_right, "{lock} with work of {work} survives {expected} s, but the grid says {answer:?}");
}

/// etcd's client renews after a third of the TTL, and looks at its clock every 500 ms.
#[test]
#[ignore = "needs the gate"]
fn short_work_can_end_just_before_an_older_session_is_renewed() {
    for (preset, ttl, work) in
        [("etcd-mutex", 60.0, "500ms"), ("etcd-mutex", 600.0, "5s"), ("etcd-election", 30.0, "20ms")]
    {
        assert_margin(
            &format!("lock = {{ preset = '{preset}', WithTTL = '{ttl}s' }}"),
            work,
            ttl - ttl / 3.0 - 0.5,
        );
    }
}

/// Consul keeps a session for two TTLs, and its lock for 15 s more. The client renews after half a TTL, and
/// stops its work when it hears that the session is over.
#[test]
#[ignore = "needs the gate"]
fn the_lock_delay_of_consul_counts_once() {
    assert_margin("lock = 'consul', settings.ttl = '30s'", "20s", 2.0 * 30.0 + 15.0 - 30.0 / 2.0);
}

/// Consul's client opens its session before it waits. So even short work can end just before a renewal.
#[test]
#[ignore = "needs the gate"]
fn a_long_wait_uses_up_the_session_of_consul() {
    assert_margin("lock = 'consul', settings.ttl = '30s'", "500ms", 2.0 * 30.0 + 15.0 - 30.0 / 2.0);
}
