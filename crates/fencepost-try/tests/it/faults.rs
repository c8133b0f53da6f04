//! Tests what single faults do to a program, and what they leave alone.

use crate::{loses_update, pause_search, shell};
use fencepost_model::Span;
use fencepost_try::fault::{FaultMoment, InjectedFault, PlacedFault};
use fencepost_try::lock_search::log::{LogEntry, Observation};
use fencepost_try::lock_search::search::{FaultRun, FaultSearch};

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

fn sent(log: &[LogEntry]) -> Vec<(u64, String)> {
    let of_first = log.iter().filter_map(|entry| match &entry.what {
        Observation::Sent { copy: 0, place, words, .. } => {
            Some((*place, String::from_utf8_lossy(&words.join(&b' ')).into_owned()))
        }
        _ => None,
    });
    of_first.collect()
}

fn run_with(search: &FaultSearch, number: u64, fault: InjectedFault) -> FaultRun {
    let baseline = search.baseline().expect("the run without faults succeeds");
    let planned = PlacedFault { place: FaultMoment { copy: 0, number }, fault };
    search.attempt(&baseline, &[planned]).expect("the run with faults succeeds")
}

/// The number of the injection point just before this command, in a fault-free run.
fn place_of(search: &FaultSearch, command: &str) -> u64 {
    let baseline = search.baseline().expect("the run without faults succeeds");
    sent(&baseline.outcome.log)
        .iter()
        .find(|(_, sent)| sent == command)
        .expect("the script sends the command")
        .0
}

#[test]
fn slow_work_lets_the_rest_of_a_program_renew_its_lock() {
    let search = pause_search(shell(RENEWED));
    let (place, long) = (place_of(&search, "SET done yes"), Span::from_secs(41));
    let renewals = |fault| {
        let log = run_with(&search, place, fault).outcome.log;
        sent(&log).iter().filter(|(_, sent)| sent.starts_with("PEXPIRE")).count()
    };
    assert_eq!(renewals(InjectedFault::SlowWork(long)), 4);
    // A paused program cannot renew its lease. At most one renewal follows when it resumes.
    assert!(renewals(InjectedFault::Pause(long)) <= 1);
}

/// A reply counts as a single injection point even if a pause delays it, so later points keep their numbers.
#[test]
fn an_answer_that_is_seen_after_a_pause_is_one_place() {
    let search = pause_search(shell(RENEWED));
    let baseline = search.baseline().expect("the run without faults succeeds");
    let answer = place_of(&search, "INCR stock") + 1;
    let paused = run_with(&search, answer, InjectedFault::Pause(Span::from_secs(1)));
    assert!(paused.was_injected());
    assert_eq!(sent(&paused.outcome.log), sent(&baseline.outcome.log));
}

/// Data lost during a network outage arrives with TCP's next retransmission: after 0.2, 0.6, 1.4, 3 or 6.2
/// seconds.
#[test]
fn a_silent_connection_loses_nothing_and_delivers_it_late() {
    let search = pause_search(shell(RENEWED));
    let place = place_of(&search, "SET done yes");
    let delay = |seconds| {
        let outcome = run_with(&search, place, InjectedFault::Silence(Span::from_secs(seconds))).outcome;
        let injected = outcome.fault_at().expect("the fault was injected");
        let executed = outcome.log.iter().find(|entry| {
            entry.at > injected && matches!(&entry.what, Observation::Executed { copy: 0, .. })
        });
        executed.expect("the command is executed after the silence").at.since(injected).0 / 1_000_000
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
fn a_pause_does_harm_to_programs_that_wait_for_a_short_time_only() {
    for tries in ["1", "10"] {
        let search = pause_search(shell(&WITHOUT_WAITING.replace("$1", tries)));
        let baseline = search.baseline().expect("the run without faults succeeds");
        assert_eq!((baseline.is_staggered, baseline.judged.findings.len()), (tries == "1", 0));
        let paused =
            search.attempt(&baseline, &[search.plan(&baseline)[0]]).expect("the run with faults succeeds");
        assert!(loses_update(&paused), "{tries}: {:?}", paused.judged.findings);
    }
}
