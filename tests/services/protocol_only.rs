//! A lease on one server, without a data sheet or a projection. Other tests put ordinary Rust into it.

use super::{Trial, blame};
use fencepost::lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lock, Released, Reply};
use fencepost::model::{Mono, ProcessId, Refusal, Span, Verdict};
use fencepost::sim::{DeathCause, MessageLabel, ReplyTo, Server, ServerContext, Service, SimEnv, StartKind};
use fencepost::{Exit, RunRequest, ScenarioIndex, Selection};
use std::any::Any;
use std::collections::BTreeMap;
use std::sync::Arc;

/// All that differs between the versions of the lock.
#[derive(Clone, Copy)]
pub struct Twist {
    /// The time by which the server ends leases, given the stamp of a request.
    pub server_time: fn(&mut ServerContext<'_>, u64) -> u64,
    pub stamp: fn() -> u64,
    /// The milliseconds between two attempts.
    pub pause: fn(&SimEnv) -> u64,
    pub timeout: Span,
    pub waits_after_restart: bool,
    pub checks_owner: bool,
    pub reports: bool,
    /// Whether the report of a release is left out, as if a crash had come before it.
    pub hides_releases: bool,
}

pub const SOUND: Twist = Twist {
    server_time: |world, _| world.mono().0,
    stamp: || 0,
    pause: |env| 20 + env.random() % 40,
    timeout: Span::from_millis(500),
    waits_after_restart: true,
    checks_owner: true,
    reports: false,
    hides_releases: false,
};

pub fn lease(twist: Twist) -> Service {
    Service::new(
        1,
        move |setup, _| LeaseServer { twist, ttl: setup.ttl, opens: Mono(0), leases: BTreeMap::new() },
        move |env, setup| LeaseClient { twist, env, ttl: setup.ttl, server: setup.servers[0] },
    )
}

type Ticket = (Arc<str>, u64);

struct LeaseServer {
    twist: Twist,
    ttl: Span,
    opens: Mono,
    leases: BTreeMap<Arc<str>, (u64, u64)>,
}

impl Server for LeaseServer {
    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind) {
        if boot == StartKind::Again && self.twist.waits_after_restart {
            self.opens = world.mono() + self.ttl;
        }
    }

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        let (verb, (lock, id), stamp): (&str, Ticket, u64) = *body.downcast().unwrap();
        let now = (self.twist.server_time)(world, stamp);
        let holder = self.leases.get(&lock).filter(|(_, until)| now < *until).map(|(holder, _)| *holder);
        let agrees = match verb {
            "acquire" => holder.is_none() && world.mono() >= self.opens,
            "release" if !self.twist.checks_owner => holder.is_some(),
            _ => holder == Some(id),
        };
        if agrees && self.twist.reports && !(verb == "release" && self.twist.hides_releases) {
            world.report_holder(&lock, (verb != "release").then_some(id));
        }
        if agrees {
            self.leases.insert(lock, (id, if verb == "release" { 0 } else { now + self.ttl.0 }));
        }
        world.reply(&from, agrees);
    }

    /// The leases are not cleared, because a service has to lose them without that.
    fn died(&mut self, _: &mut ServerContext<'_>, _: DeathCause) {}
}

struct LeaseClient {
    twist: Twist,
    env: SimEnv,
    ttl: Span,
    server: ProcessId,
}

impl LeaseClient {
    async fn send(&self, label: MessageLabel, ticket: &Ticket) -> Reply<bool> {
        let body = (label.ask, ticket.clone(), (self.twist.stamp)());
        self.env.request(self.server, label, body, self.env.mono() + self.twist.timeout).await
    }

    fn deadline(&self) -> Mono {
        self.env.mono() + self.ttl.millionths(900_000)
    }
}

impl Lock for LeaseClient {
    type Proof = Ticket;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Ticket> {
        while self.env.mono() < ask.wait_until {
            let (ticket, deadline) = ((ask.name.clone(), self.env.random()), self.deadline());
            if self.send(MessageLabel::ACQUIRE, &ticket).await == Reply::Done(true)
                && self.env.mono() < deadline
            {
                return Acquired::Granted(Grant::until(deadline, ticket));
            }
            self.env.sleep(Span::from_millis((self.twist.pause)(&self.env))).await;
        }
        Acquired::Refused(Refusal::TimedOut)
    }

    async fn extend(&self, ticket: &Ticket) -> Extended {
        let deadline = self.deadline();
        match self.send(MessageLabel::EXTEND, ticket).await {
            Reply::Done(true) => Extended::Until(Some(deadline)),
            Reply::Done(false) => Extended::NotHeld,
            _ => Extended::Unknown,
        }
    }

    async fn release(&self, ticket: &Ticket) -> Released {
        self.send(MessageLabel::RELEASE, ticket).await.released_if(|was_held| was_held)
    }
}

#[test]
#[ignore = "needs the gate"]
fn verify_passes_the_protocol_with_and_without_reports() {
    for reports in [false, true] {
        let result = fencepost::verify("mine", lease(Twist { reports, ..SOUND })).effort(0.03).run().unwrap();
        assert_eq!(result.exit, Exit::AsExpected, "{}", result.message);
        assert_eq!(result.message.contains("exclusive-grant"), reports, "{}", result.message);
    }
}

#[test]
fn verify_blames_a_server_that_forgets_in_a_crash_or_frees_for_anybody() {
    for twist in [Twist { waits_after_restart: false, ..SOUND }, Twist { checks_owner: false, ..SOUND }] {
        let answer = blame(lease(twist), 0.2);
        assert!(answer.contains("exclusive-belief"), "{answer}");
    }
}

/// The holder is dead, so only the reports show that its lease was cut short.
#[test]
fn reported_grants_are_checked_where_no_client_notices() {
    let scenario = "length = '3s'\n[workload]\nhold = '1s'\n\
        [[fault]]\nat = '300ms'\nkill = { who = 'holder' }\n[[fault]]\nat = '400ms'\nrestart = { who = 'server' }";
    let trial = |waits_after_restart, reports| {
        Trial::of(lease(Twist { waits_after_restart, reports, ..SOUND }), scenario)
    };
    assert_eq!(trial(false, true).violations("exclusive-grant", 5), 5);
    assert_eq!(trial(false, true).violations("exclusive-belief", 5), 0);
    assert_eq!(trial(true, true).violations("exclusive-grant", 5), 0);
    assert_eq!(trial(false, false).run(0, false).judgement.of("exclusive-grant"), Some(&Verdict::NotOffered));
}

#[test]
fn a_release_counts_even_if_its_report_is_lost() {
    let forgetful = lease(Twist { reports: true, hides_releases: true, ..SOUND });
    assert_eq!(Trial::of(forgetful, "length = '2s'").violations("exclusive-grant", 5), 0);
}

#[test]
fn a_token_that_is_missing_makes_the_run_unclear() {
    assert!(Trial::of(lease(SOUND).with_tokens(), "length = '1s'").doubt().contains("a grant has no token"));
}

#[test]
fn it_can_be_compared_even_under_the_name_of_a_variant() {
    let careless = lease(Twist { checks_owner: false, ..SOUND });
    let catalogue = fencepost::catalogue().with("lease", lease(SOUND)).with("careless", careless);
    let index = ScenarioIndex::built_in(&catalogue);
    let names = fencepost_job::named_variants(&catalogue, &index, &["lease", "careless", "quorum"]).unwrap();
    assert_eq!(Vec::from_iter(names.iter().map(|it| it.descriptor.name)), ["lease", "careless", "paxos"]);
}

#[test]
#[ignore = "needs the gate"]
fn verify_tells_a_careless_release_from_its_sound_twin() {
    let exit = |twist| fencepost::verify("mine", lease(twist)).effort(0.1).run().unwrap().exit;
    assert_eq!(
        [SOUND, Twist { checks_owner: false, ..SOUND }].map(exit),
        [Exit::AsExpected, Exit::Unexpected]
    );
}

#[test]
fn a_hunt_holds_it_only_to_its_claims() {
    let catalogue = fencepost::catalogue().with("mine", lease(SOUND));
    let may_violate = |case, property| {
        let index = ScenarioIndex::built_in(&catalogue);
        let selection = Selection::resolve(&catalogue, &index, &RunRequest::of(&[case])).unwrap();
        selection.scenarios[0].scenario.expect.may_violate("mine", property)
    };
    assert!(may_violate("cold-start/mine", "exclusive-belief"));
    assert!(!may_violate("cold-start/mine", "well-behaved"));
    assert!(!may_violate("pause-past-lease/mine", "exclusive-belief"));
}
