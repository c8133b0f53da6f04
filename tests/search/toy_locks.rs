//! Tests the search on toy locks, whose margins are known from their code.

use fencepost::StopFlag;
use fencepost::lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lock, Released, Reply};
use fencepost::model::{Refusal, Span};
use fencepost::redis;
use fencepost::stores::Purpose;
use fencepost::stores::kv::{Answer, Command, KeyValue};
use fencepost_explore::grid::{Harm, RowSearch};
use fencepost_explore::search::SearchTarget;
use fencepost_explore::tolerance::Search;
use fencepost_sim::Runtime;
use fencepost_sweep::store::StoredMargin;
use std::sync::Arc;

const RELEASE: &str = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end return 1";

/// A key that expires after 1 s. One in so many acquires asks for only 600 ms.
#[derive(Clone)]
struct Toy<E, P> {
    env: E,
    redis: P,
    short_lease_in: Option<u64>,
}

impl<E: Env, P: KeyValue> Lock for Toy<E, P> {
    /// The key and its value.
    type Proof = (Arc<str>, String);

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Self::Proof> {
        let value = self.env.random().to_string();
        let is_short = self.short_lease_in.is_some_and(|cases| self.env.random().is_multiple_of(cases));
        while self.env.mono() < ask.wait_until {
            let set = Command::redis(&[
                "SET",
                &ask.name,
                &value,
                "NX",
                "PX",
                if is_short { "600" } else { "1000" },
            ]);
            let deadline = self.env.mono() + Span::from_millis(600);
            if let Reply::Done(Answer::Ok) = self.redis.run(Purpose::Acquire, set, ask.wait_until).await {
                return Acquired::Granted(Grant::until(deadline, (ask.name, value)));
            }
            self.env.sleep_until(self.env.mono() + Span::from_millis(10)).await;
        }
        Acquired::Refused(Refusal::TimedOut)
    }

    async fn extend(&self, _: &Self::Proof) -> Extended {
        Extended::NotHeld
    }

    async fn release(&self, (key, value): &Self::Proof) -> Released {
        let release = Command::script(RELEASE, &[key], &[value]);
        self.redis.run(Purpose::Release, release, self.env.mono() + Span::from_secs(1)).await;
        Released::Unknown
    }
}

/// The margin of two holders, for work of up to 300 ms. `search` has the keys of that table.
fn margin(short_lease_in: Option<u64>, search: &str, faults: &str) -> StoredMargin {
    let system = redis::system(move |env, redis, _| Toy { env, redis, short_lease_in });
    let catalogue = fencepost::catalogue().with("toy", system);
    let text = format!(
        "title = 'A toy'\nseeds = 1\nlength = '2s'\nclients.count = 2\nnetwork.latency = '1ms'\nsearch = {{ {search} }}\n\
         workload = {{ hold = {{ min = '50ms', max = '300ms' }}, obeys-deadline = false }}\n\
         lock = 'toy'\nsettings.ttl = '1s'\nfault = [{faults}]"
    );
    let scenario = fencepost_scenario::parse("toy", "toy.toml", &text, &catalogue.vocabulary()).unwrap();
    let (target, stop) =
        (SearchTarget::new(&catalogue, &scenario, "toy", Runtime::best()).unwrap(), StopFlag::new());
    let mut row = RowSearch::run(&target, Search::of_scenario(&target, &stop));
    row.limit(Harm::Exclusion, []).and_then(|limit| limit.margin).expect("the faults give two holders")
}

fn safe_millis(margin: &StoredMargin) -> u64 {
    Span(margin.safe.expect("some size is safe")).as_millis()
}

const PAUSE: &str = "{ at = '100ms', pause = { who = 'holder', hold = { min = '10ms', max = '2s' } } }";

#[test]
#[ignore = "needs the gate"]
fn a_pause_has_to_use_up_the_rest_of_the_lease() {
    for seed in 0..3 {
        let margin = margin(None, &format!("seed = {seed}"), PAUSE);
        assert!((680..=700).contains(&safe_millis(&margin)), "{margin:?}");
        assert!(margin.survived > Some(30) && !margin.approximate && margin.beside.is_empty(), "{margin:?}");
    }
}

/// The recorded tenures are too few to have the short lease, so only drawn runs can show it.
#[test]
#[ignore = "needs the gate"]
fn an_attack_refutes_a_margin_that_holds_for_most_tenures() {
    let margin = margin(Some(100), "", PAUSE);
    assert!((280..=300).contains(&safe_millis(&margin)), "{margin:?}");
}

#[test]
#[ignore = "needs the gate"]
fn more_effort_buys_more_runs_for_the_same_margin() {
    let [usual, thorough] = ["effort = 1", "effort = 8"].map(|search| margin(None, search, PAUSE));
    assert!((680..=700).contains(&safe_millis(&thorough)), "{thorough:?}");
    assert!(thorough.survived > usual.survived.map(|runs| 2 * runs), "{usual:?} and {thorough:?}");
}

/// A jump of 400 ms leaves 300 ms for the pause.
#[test]
fn a_margin_for_two_kinds_of_fault_names_both() {
    let pause = PAUSE.replace("2s", "500ms");
    let margin =
        margin(None, "", &format!("{pause}, {{ at = '1s', jump = {{ who = 'server', by = '400ms' }} }}"));
    assert!((280..=300).contains(&safe_millis(&margin)), "{margin:?}");
    let beside = Vec::from_iter(margin.beside.iter().map(|it| (&*it.fault, it.size)));
    assert_eq!((margin.fault.as_deref(), beside), (Some("pause"), vec![("jump", Some(400_000_000))]));
}
