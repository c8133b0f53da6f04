//! Tests the steps and bands of constructed runs.

use super::*;
use crate::testing::{TestRun, ms};
use fencepost_model::{Judgement, LogChange, ProcessRole, Roster, StoreEvent, WorldEvent};

const N1: ProcessId = ProcessId(0);
const N2: ProcessId = ProcessId(1);

/// A run of two servers, with each event at its millisecond.
fn servers(events: impl IntoIterator<Item = (u64, EventKind)>) -> TestRun {
    let roster =
        Roster::of_processes(&[("n1", ProcessRole::Server), ("n2", ProcessRole::Server)], &["orders"]);
    let history = (0..).zip(events).map(|(n, (at, kind))| Event { n, at: ms(at), kind }).collect();
    TestRun { roster, judgement: Judgement::default(), history }
}

fn elected(node: ProcessId, term: u64) -> EventKind {
    EventKind::Store(StoreEvent::Log { node, change: LogChange::Elected { term } })
}

fn sent(source: ProcessId, target: ProcessId) -> EventKind {
    EventKind::Trace(TraceEvent::Sent { source, target, label: "data" })
}

fn delivered(source: ProcessId, target: ProcessId, sent: u64) -> EventKind {
    EventKind::Trace(TraceEvent::Delivered { source, target, label: "data", sent: ms(sent) })
}

/// The texts of the bands that are open at each step.
fn states(run: &TestRun, limits: StepLimits) -> Vec<String> {
    let shown = RunSteps::of(&run.recorded(), limits);
    let state = |step| {
        let open = shown.bands.iter().filter(|band| (band.from..band.until).contains(&step));
        Vec::from_iter(open.map(|band| format!("{} {}", run.roster.process(band.process), band.text)))
            .join("; ")
    };
    (0..shown.steps.len()).map(state).collect()
}

#[test]
fn a_violation_follows_its_event_and_shows_both_holders() {
    let run = TestRun::default();
    let steps = RunSteps::of(&run.recorded(), StepLimits::NONE).steps;
    let first = steps.iter().position(|step| step.kind == StepKind::Violation).unwrap();
    assert_eq!(steps[first - 1].text, "c2 holds orders as #2, token 2");
    assert_eq!(
        states(&run, StepLimits::NONE)[first],
        "c1 paused; store has granted #2 to c2; c1 holds #1 of orders, token 1; c2 holds #2 of orders, token 2"
    );
    let worst = steps.iter().find(|step| step.kind == StepKind::Violation && step.is_proof).unwrap();
    assert!(worst.text.starts_with("exclusive-effect: "), "{worst:?}");
}

#[test]
fn leases_are_shown_without_grants() {
    let mut run = TestRun::default();
    run.history.retain(|event| !matches!(event.kind, EventKind::Tenure(_)));
    assert_eq!(states(&run, StepLimits::NONE)[0], "c1 holds #1 of orders, token 1");
}

#[test]
fn an_old_leader_remains_until_it_hears_from_the_new_one() {
    let run = servers([
        (1, elected(N1, 1)),
        (5, elected(N2, 2)),
        (6, delivered(N2, N1, 4)),
        (7, delivered(N2, N1, 6)),
    ]);
    let both = "n1 old leader, term 1; n2 leader, term 2";
    assert_eq!(states(&run, StepLimits::NONE), ["n1 leader, term 1", both, both, "n2 leader, term 2"]);
}

#[test]
fn two_leaders_of_one_term_both_lead() {
    let run = servers([(1, elected(N1, 1)), (2, elected(N2, 1)), (3, delivered(N2, N1, 2))]);
    assert_eq!(states(&run, StepLimits::NONE)[2], "n1 leader, term 1; n2 leader, term 1");
}

#[test]
fn a_promoted_server_leads_until_it_dies() {
    let promoted = |node| EventKind::Store(StoreEvent::Promoted { node });
    let killed = EventKind::World(WorldEvent::Killed { process: N1 });
    let started = EventKind::World(WorldEvent::Started { process: N1, incarnation: 1 });
    for first in [promoted(N1), EventKind::Trace(TraceEvent::LeadsAtFirst { process: N1 })] {
        let run = servers([(1, first), (2, killed.clone()), (3, promoted(N2)), (4, started.clone())]);
        assert_eq!(
            states(&run, StepLimits::NONE),
            ["n1 leader", "n1 dead", "n1 dead; n2 leader", "n2 leader"]
        );
    }
}

#[test]
fn a_message_has_a_step_at_its_start_only_if_it_is_late_or_lost() {
    let sends = [(1, sent(N1, N2)), (1, sent(N1, N2)), (1, sent(N2, N1))];
    let run = servers(sends.into_iter().chain([(2, delivered(N1, N2, 1)), (900, delivered(N2, N1, 1))]));
    let kinds =
        Vec::from_iter(RunSteps::of(&run.recorded(), StepLimits::NONE).steps.iter().map(|it| it.kind));
    assert_eq!(kinds, [StepKind::Lost, StepKind::Late, StepKind::Message, StepKind::Message]);
}

#[test]
fn an_excerpt_keeps_the_proof_and_counts_what_it_leaves_out() {
    let mut run = TestRun::default();
    let noise = |at| Event { n: 3, at: ms(at), kind: delivered(N1, N2, at) };
    run.history.splice(3..3, (8_000..9_000).map(noise));
    let [whole, part] = [StepLimits::NONE, StepLimits { main: 4, minor_bytes: 240 }]
        .map(|limits| RunSteps::of(&run.recorded(), limits));
    let proof =
        |it: &RunSteps| Vec::from_iter(it.steps.iter().filter(|it| it.is_proof).map(|it| it.text.clone()));
    assert_eq!(proof(&part), proof(&whole));
    let gaps = Vec::from_iter(part.steps.iter().filter(|it| it.kind == StepKind::Gap).map(|it| &*it.text));
    assert_eq!(gaps, ["990 minor steps left out"]);
    assert_eq!(
        (whole.left_out, part.total, part.left_out),
        (0, whole.total, whole.total + 1 - part.steps.len())
    );
}

#[test]
fn a_crowd_of_clients_shares_a_lane() {
    let names = Vec::from_iter((0..40).map(|number| format!("c{number}")));
    let mut run = servers((0..40).map(|client| (1, delivered(ProcessId(client), ProcessId(client), 1))));
    run.roster =
        Roster::of_processes(&Vec::from_iter(names.iter().map(|it| (&**it, ProcessRole::Client))), &[]);
    let lanes = RunSteps::of(&run.recorded(), StepLimits::NONE).lanes;
    assert_eq!(lanes.names(&run.roster)[lanes.of_process(ProcessId(39))..], ["other clients"]);
    assert_eq!(lanes.all.len(), lanes::MAX_CLIENTS + 1);
}

#[test]
fn a_client_without_a_part_in_the_violation_has_no_lane_of_its_own() {
    let lanes =
        |run: &TestRun| RunSteps::of(&run.recorded(), StepLimits::NONE).lanes.names(&run.roster).join(", ");
    let mut run = TestRun::default();
    assert_eq!(lanes(&run), "store, c1, c2, resource");
    let request = Event { n: 3, at: ms(8_000), kind: delivered(ProcessId(3), ProcessId(0), 7_999) };
    run.history.insert(3, request);
    assert_eq!(lanes(&run), "store, c1, c2, other clients, resource");
    run.judgement = Judgement::default();
    assert_eq!(lanes(&run), "store, c1, c2, c3, resource");
}
