//! Tests programs without a database: what they do outside of Redis shows only in their output.

use crate::{pause_search, shell};
use fencepost_try::lock_search::finding::ProgramFinding;
use fencepost_try::lock_search::places::CandidatePlace;
use fencepost_try::lock_search::search::{FaultRun, FaultSearch};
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

fn mailer(prints: &str, effect: &str) -> FaultSearch {
    let mut search = pause_search(shell(&MAILER.replace("$1", prints)));
    search.setup.lines =
        LinePatterns::new(Some("^looking at"), None, Some(effect)).expect("the patterns are valid");
    search
}

/// Pauses the first program copy just before it learns that the invoice has not been sent.
fn paused(search: &FaultSearch) -> FaultRun {
    let baseline = search.baseline().expect("the run without faults succeeds");
    assert_eq!(baseline.judged.findings, [], "without faults");
    assert!(baseline.locks.has_inside_lines);
    let plan = search.plan(&baseline);
    let is_asked = |candidate: &&CandidatePlace| {
        candidate.place.copy == 0 && !candidate.is_send && !candidate.role.takes_lock
    };
    let asked = baseline.candidates.iter().find(is_asked).expect("the script reads the flag").place;
    let planned = plan.into_iter().find(|planned| planned.place == asked).expect("a pause is planned there");
    search.attempt(&baseline, &[planned]).expect("the run with faults succeeds")
}

#[test]
fn a_job_that_is_done_twice_is_damage() {
    let paused = paused(&mailer("sent the invoice of order 17", r"sent the invoice of order (\d+)"));
    let again = ProgramFinding::DoneAgain { job: "17".to_owned(), times: 2 };
    assert_eq!(paused.judged.findings.first(), Some(&again));
}

/// If a former lock holder prints that it did some work but names no job, this is reported but is not harm.
/// The next holder may have done a different job.
#[test]
fn late_work_without_the_name_of_a_job_is_a_question() {
    let paused = paused(&mailer("sent an invoice", "^sent"));
    assert!(!paused.judged.is_harmed(), "{:?}", paused.judged.findings);
    let late = ProgramFinding::LateWork("sent an invoice".to_owned());
    assert!(paused.judged.findings.contains(&late), "{:?}", paused.judged.findings);
}

/// Three copies share a semaphore with two permits, so one has to wait about a second. Two holders at once
/// are a finding only if the user declares a single permit.
#[test]
fn a_semaphore_may_have_as_many_holders_as_permits() {
    let program = shell(
        r#"
until [ "$(ask "SET permit:$((n % 2)) $$ NX EX 4")" = "+OK" ]; do n=$((n + 1)); sleep 0.1; done
echo entered; ask "GET stock"; sleep 1; echo left
ask "DEL permit:$((n % 2))"
"#,
    );
    let mut search = pause_search(program.clone());
    search.setup.copies.push(program);
    search.setup.lines =
        LinePatterns::new(Some("^entered"), Some("^left"), None).expect("the patterns are valid");
    let too_many = ProgramFinding::OverCapacity { holders: 2, permits: 1 };
    for (permits, findings) in [(2, vec![]), (1, vec![too_many])] {
        search.setup.permits = Some(permits);
        let baseline = search.baseline().expect("the run without faults succeeds");
        assert_eq!(baseline.judged.findings, findings);
        let waits =
            fencepost_try::contention::measure(&baseline.outcome, &baseline.judged.history, &baseline.locks)
                .waits;
        assert_eq!((waits.count, waits.max / 1_000_000), (3, 1));
    }
}
