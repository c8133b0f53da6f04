//! Tests the reports by which servers are judged together. Three servers on tokio act out a script.

use super::Trial;
use super::on_tokio::Idle;
use super::protocol_only::{SOUND, lease};
use fencepost::model::{Standing, Verdict};
use fencepost::sim::{FaultOutcome, ReportedState, Service};
use fencepost::{Exit, ViolationSignature};
use fencepost_io::*;
use std::time::Duration;

/// The index of a server, and what it does. Steps are 10 ms apart.
type Step = (usize, fn());

fn acting(script: &[Step]) -> Service {
    let script = script.to_vec();
    let serve = move |_, me, _| {
        let script = script.clone();
        async move {
            for (server, step) in script {
                tokio::time::sleep(Duration::from_millis(10)).await;
                (server == me).then(step);
            }
            std::future::pending::<std::io::Result<()>>().await
        }
    };
    service(3, serve, |_| Asking).with_leader()
}

const SHORT: &str = "length = '1s'\nprogress-bound = '1s'\nclients.count = 1\n";

/// The promises that a run breaks, each with its symptom.
fn broken(service: Service, faults: &str) -> Vec<String> {
    let run = Trial::of(service, &[SHORT, faults].concat()).run(0, false);
    let all = run
        .judgement
        .properties
        .iter()
        .flat_map(|it| it.verdict.violations().iter().map(|found| (it.property, found)));
    let blamed = all.filter(|(_, found)| found.standing == Standing::Inside);
    blamed
        .map(|(name, found)| {
            format!("{name}: {}", ViolationSignature::of(name, found, &run.roster).symptom())
        })
        .collect()
}

#[track_caller]
fn tells_apart(before: &[Step], bug: &[Step], twin: &[Step], expected: &str) {
    assert_eq!(broken(acting(&[before, bug].concat()), ""), [expected]);
    assert_eq!(broken(acting(&[before, twin].concat()), ""), [""; 0]);
}

#[test]
fn each_rule_of_elections_has_a_bug_and_a_twin() {
    tells_apart(
        &[(0, || report_leader(1))],
        &[(1, || report_leader(1))],
        &[(1, || report_leader(2))],
        "election-safety: disagreement",
    );
    let after_vote = |bug: Step, twin: Step, flaw| {
        tells_apart(
            &[(1, || report_vote(2, Some(0)))],
            &[bug],
            &[twin],
            &format!("election-safety: protocol {flaw}"),
        );
    };
    after_vote((1, || report_vote(2, Some(2))), (1, || report_vote(3, Some(2))), "voted-twice");
    after_vote((1, || report_ack(1, 1)), (1, || report_ack(2, 1)), "went-back");
    after_vote((1, || report_recovered(2, None, 0)), (1, || report_recovered(2, Some(0), 0)), "forgot-vote");
    after_vote((1, || report_recovered(1, Some(0), 0)), (1, || report_recovered(3, None, 0)), "forgot-vote");
    after_vote((0, || report_leader(3)), (0, || report_leader(2)), "led-without-majority");
    after_vote((2, || report_leader(2)), (2, || report_leader(0)), "led-without-majority");
}

#[test]
fn each_rule_of_commits_has_a_bug_and_a_twin() {
    let before: &[Step] = &[
        (0, || report_leader(1)),
        (0, || report_ack(1, 3)),
        (1, || report_ack(1, 2)),
        (0, || report_applied(1, "a")),
    ];
    tells_apart(
        before,
        &[(2, || report_applied(1, "b"))],
        &[(2, || report_applied(1, "a"))],
        "state-machine-safety: disagreement",
    );
    let at_risk = |bug: Step, twin: Step, flaw| {
        tells_apart(before, &[bug], &[twin], &format!("leader-completeness: protocol {flaw}"))
    };
    at_risk((0, || report_applied(3, "c")), (0, || report_applied(2, "b")), "applied-without-majority");
    at_risk((1, || report_recovered(1, None, 1)), (1, || report_recovered(1, None, 2)), "forgot-entry");
    // A later leader may remove entry 2, which is not committed.
    at_risk((1, || report_recovered(2, None, 0)), (1, || report_recovered(2, None, 1)), "forgot-entry");
}

/// Figure 8 of Ongaro and Ousterhout (2014): a majority has entry 2, but the third server has one of a later term.
#[test]
fn an_old_entry_is_safe_only_behind_one_of_the_current_term() {
    let before: &[Step] = &[
        (0, || report_log((0, 0), [1, 2, 4])),
        (1, || report_log((0, 0), [1, 2])),
        (2, || report_log((0, 0), [1, 3])),
    ];
    let (copy, commit): (Step, Step) = ((1, || report_log((2, 2), [4])), (0, || report_applied(2, "a")));
    let at_risk = "leader-completeness: protocol could-lead-without";
    tells_apart(before, &[commit], &[copy, commit], at_risk);
    let committed = [before, &[copy, commit]].concat();
    tells_apart(&committed, &[(1, || report_log((1, 1), []))], &[(2, || report_log((3, 4), []))], at_risk);
    tells_apart(
        before,
        &[(2, || report_log((2, 3), [4]))],
        &[(2, || report_log((1, 1), [2, 4]))],
        "log-matching: disagreement",
    );
}

#[test]
fn a_property_without_reports_is_not_offered_and_a_pass_says_so() {
    let judgement = Trial::of(acting(&[(0, || report_leader(1))]), SHORT).run(0, false).judgement;
    assert_eq!(judgement.of("election-safety"), Some(&Verdict::Holds));
    assert_eq!(judgement.of("state-machine-safety"), Some(&Verdict::NotOffered));
    let answer = fencepost::verify("mine", one_serves(lease(SOUND))).effort(0.005).run().unwrap();
    assert_eq!(answer.exit, Exit::Unclear);
    for part in ["Unseen", "grants (`report_holder`)", "`one-serves` was never checked"] {
        assert!(answer.message.contains(part), "{part}: {}", answer.message);
    }
}

fn one_serves(service: Service) -> Service {
    service.with_invariant("one-serves", |servers: &[ReportedState<bool>]| {
        let count = servers.iter().filter(|it| it.is_alive && *it.state).count();
        if count > 1 { Err(format!("{count} servers serve")) } else { Ok(()) }
    })
}

#[test]
fn an_own_invariant_sees_the_last_state_of_each_server() {
    let (serves, rests): (fn(), fn()) = (|| report_state(|| true), || report_state(|| false));
    let both = || one_serves(acting(&[(0, serves), (1, serves)]));
    assert_eq!(broken(both(), ""), ["one-serves: invariant"]);
    assert_eq!(broken(one_serves(acting(&[(0, serves), (0, rests), (1, serves)])), ""), [""; 0]);
    let kills = "fault = [{ at = '15ms', kill.who = 'node-1' }]";
    let first = Trial::of(both(), &[SHORT, kills].concat())
        .run(0, false)
        .judgement
        .of("one-serves")
        .unwrap()
        .violations()[0]
        .at;
    assert!(first.0 > 1_000_000_000, "a dead server counted at {first:?}");
    let answer = super::blame(both(), 0.001);
    assert!(
        answer.contains("its own invariant (one-serves)") && answer.contains("2 servers serve"),
        "{answer}"
    );
}

#[test]
fn a_fault_hits_the_server_whose_step_it_waits_for() {
    let script: &[Step] = &[
        (1, || report_vote(1, None)),
        (0, || report_leader(1)),
        (2, || report_applied(1, "a")),
        (1, report_snapshot),
        (2, || report_leader(2)),
    ];
    for (event, who, expected) in [
        ("voted", "that-server", "node-2 at 0.010s"),
        ("elected", "that-server", "node-1 at 0.020s"),
        ("committed", "that-server", "node-3 at 0.030s"),
        ("snapshot", "that-server", "node-2 at 0.040s"),
        ("failover", "leader", "node-3 at 0.050s"),
    ] {
        let fault = format!("{SHORT}fault = [{{ on.event = '{event}', kill.who = '{who}' }}]");
        let FaultOutcome::Fired { at, target } =
            &Trial::of(acting(script), &fault).run(0, false).fault_outcomes[0]
        else {
            panic!("{event}")
        };
        assert_eq!(format!("{target} at {}", at.in_seconds()), expected);
    }
    let stored = format!(
        "{SHORT}seeds = 1\ndrawn-as = 'old@0'\nfault = [{{ on.event = 'failover', kill.who = 'leader' }}]"
    );
    assert_eq!(Trial::of(acting(script), &stored).run(0, false).fault_outcomes, [FaultOutcome::NotFired]);
}

#[test]
fn a_fault_that_could_never_find_its_server_is_refused() {
    for (fault, help) in [
        ("at = '1s', kill.who = 'that-server'", "no server sets"),
        ("on = { event = 'voted', owner = 'c1.1' }, kill.who = 'leader'", "remove `owner`"),
    ] {
        let text = format!("title = 'A test'\nlock = 'raft'\nfault = [{{ {fault} }}]");
        let mistakes =
            fencepost::scenario::parse("test", "test", &text, &fencepost::catalogue().vocabulary())
                .err()
                .unwrap();
        assert!(mistakes.render(false).contains(help));
    }
}

thread_local! {
    /// The attempt of the only client. Each run has a thread of its own.
    static ATTEMPT: std::cell::Cell<u64> = const { std::cell::Cell::new(0) };
}

/// Never learns of its grant.
struct Asking;

impl Lock for Asking {
    type Proof = ();

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<()> {
        ATTEMPT.set(attempt_id());
        Idle.acquire(ask).await
    }

    async fn extend(&self, (): &()) -> Extended {
        Extended::NotHeld
    }

    async fn release(&self, (): &()) -> Released {
        Released::NotHeld
    }
}

#[test]
fn a_report_about_an_earlier_tenure_does_not_end_the_current_one() {
    use fencepost::model::{EventKind::Tenure, TenureEvent::Gone};
    let ends_it = |last: Step| {
        let script: &[Step] = &[
            (0, || report_leader(1)),
            (1, || report_leader(2)),
            (1, || report_holder("orders", Some(ATTEMPT.get()))),
            last,
        ];
        let run = Trial::of(acting(script), &format!("{SHORT}workload.think = '0s'")).run(0, true);
        run.history.iter().any(|event| matches!(event.kind, Tenure(Gone { .. })))
    };
    assert!(
        ends_it((1, || report_holder("orders", None))) && !ends_it((0, || report_holder("orders", None)))
    );
    assert!(
        ends_it((1, || report_freed("orders", ATTEMPT.get()))) && !ends_it((1, || report_freed("orders", 7)))
    );
}
