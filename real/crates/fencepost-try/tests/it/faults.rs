//! Tests what single faults do to a program, and what they leave alone.

use crate::harness::{Test, loses_update};
use crate::shell;
use fencepost_try::record::{Happening, RunRecord};

/// Takes a lock and renews it every ten seconds in another process, until the work is done.
const RENEWED: &str = r#"
until [ "$(ask "SET lock:stock me NX PX 30000")" = "+OK" ]; do sleep 0.2; done
(
    exec 4<>/dev/tcp/127.0.0.1/6379
    while sleep 10; do printf "PEXPIRE lock:stock 30000\r\n" >&4; read -r answer <&4; done
) &
ask "INCR stock"
ask "SET done yes"
kill $!
ask "DEL lock:stock"
"#;

/// The statements of the first copy, each with the number of its place.
fn sent(run: &RunRecord) -> Vec<(u64, &str)> {
    let own = run.events.iter().filter(|event| event.attempt == 0);
    own.filter_map(|it| Some((run.place_of(it, true)?.place.number, it.step()?.statement.text.as_str())))
        .collect()
}

/// The number of the place just before this command, in a run without faults.
fn place_of(test: &Test, command: &str) -> u64 {
    test.place(|step| step.statement.text == command).number
}

#[test]
#[ignore = "needs tracing, redis-server"]
fn slow_work_lets_the_rest_of_a_program_renew_its_lock() {
    let test = Test::on_model(shell(RENEWED));
    let place = place_of(&test, "SET done yes");
    let renewals = |fault| {
        let run = test.run(&[&format!("w1:{place}:{fault}:41s")]);
        sent(&run).iter().filter(|(_, sent)| sent.starts_with("PEXPIRE")).count()
    };
    assert_eq!(renewals("slow-work"), 4);
    // A paused program cannot renew its lease. At most one renewal follows when it resumes.
    assert!(renewals("pause") <= 1);
}

/// A reply counts as a single place even if a pause delays it, so later places keep their numbers.
#[test]
#[ignore = "needs tracing, redis-server"]
fn an_answer_that_is_seen_after_a_pause_is_one_place() {
    let test = Test::on_model(shell(RENEWED));
    let (calm, paused) = (test.run(&[]), test.run(&["w1:4:pause:1s"]));
    assert_eq!(sent(&calm)[1..], [(3, "INCR stock"), (5, "SET done yes"), (7, "DEL lock:stock")]);
    assert!(paused.is_reached);
    assert_eq!(sent(&paused), sent(&calm));
}

/// Data lost during a network outage arrives with TCP's next retransmission: after 0.2, 0.6, 1.4, 3 or 6.2
/// seconds.
#[test]
#[ignore = "needs tracing, redis-server"]
fn a_silent_connection_loses_nothing_and_delivers_it_late() {
    let test = Test::on_model(shell(RENEWED));
    let place = place_of(&test, "SET done yes");
    let delay = |seconds| {
        let run = test.run(&[&format!("w1:{place}:silence:{seconds}s")]);
        let mut later = run
            .events
            .iter()
            .filter(|it| it.attempt == 0)
            .skip_while(|it| !matches!(it.what, Happening::Fault(_)));
        let injected = later.next().expect("the fault was injected").at;
        let executed =
            later.find(|it| it.step().is_some()).expect("the command is executed after the silence");
        executed.at.since(injected).0 / 1_000_000
    };
    assert_eq!([delay(2), delay(4)], [3_000, 6_200]);
}

/// Takes the lock if it is free, and leaves otherwise, as many jobs do.
const WITHOUT_WAITING: &str = r#"
try=0
until [ "$(ask "SET lock:stock $$ NX PX 30000")" = "+OK" ]; do
    [ $((try += 1)) -lt $1 ] || exit 0
    sleep 0.5
done
stock=$(ask "GET stock")
sleep 0.2
ask "SET stock $((stock + 1))"
ask "DEL lock:stock"
"#;

/// A pause loses an update even if waiters give up early, because a later job takes the lock, as in
/// production.
#[test]
#[ignore = "needs tracing, redis-server"]
fn a_pause_does_harm_to_programs_that_wait_for_a_short_time_only() {
    for tries in ["1", "10"] {
        let test = Test::on_model(shell(&WITHOUT_WAITING.replace("$1", tries)));
        assert!(loses_update(&test.search()), "{tries}");
        assert!(loses_update(&test.pause_before_write()), "{tries}");
    }
}
