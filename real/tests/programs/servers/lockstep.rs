//! Sends the same random command sequences to a real etcd or ZooKeeper and to its simulated model, and
//! compares the answers.
//!
//! The sequences run as a client inside the simulator, so they test the complete simulated server, including
//! its timers and disk. Commands are sent in rounds, and both servers' clocks advance equally between rounds.
//! Both servers are restarted once along the way.

use crate::real_server::RealServer;
use crate::sequences::{Choices, batches};
use fencepost_catalogue::stores::Purpose;
use fencepost_catalogue::stores::log::{LogClient, SimMembers, StateMachine};
use fencepost_lock::{Env, LocalBoxFuture, Owner, Reply, Workload};
use fencepost_model::{Mono, ProcessId, Span, WorkloadSpec};
use fencepost_sim::{RunOptions, Runtime, SimEnv};
use fencepost_try::store::{ServerKind, StoreLink};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::marker::PhantomData;
use std::ops::Range;
use std::sync::mpsc::{Sender, channel};

const ROUNDS: u64 = 8;
/// The delay before the first command, which lets the simulated server elect itself leader.
const START: Span = Span::from_secs(5);
/// The time-out of a request to the simulated server.
const TIMEOUT: Span = Span::from_secs(10);

/// `Ok` if the real server and the model agree; otherwise a description of the difference.
pub type Agreed = Result<(), String>;

/// A random command sequence to send to a real server and its model. Each sequence uses its own keys and
/// sessions.
pub trait Sequence: 'static {
    type Machine: StateMachine;
    const SERVER: ServerKind;
    /// The name of the built-in lock whose simulated server is compared with the real one.
    const LOCK: &str;
    /// The time between rounds of commands. No lease may expire just before a round, because the real server
    /// notices expiry only at its next tick.
    const ROUND: Span;

    fn new(number: u64) -> Self;
    /// A read-only query, used to wait until the simulated server is back after a restart.
    fn probe() -> <Self::Machine as StateMachine>::Query;
    async fn step(&mut self, both: &mut Servers<Self::Machine>, choices: &mut Choices) -> Agreed;
    async fn compare_state(&mut self, both: &mut Servers<Self::Machine>) -> Agreed;
}

/// A real server, and a client of the simulated server that it is compared with.
pub struct Servers<M> {
    pub real: RealServer,
    /// A connection to the real server that all sequences may use.
    pub shared: Option<StoreLink>,
    env: SimEnv,
    model: LogClient<SimEnv, SimMembers, M>,
    /// The number of times each kind of answer was compared.
    seen: BTreeMap<String, u64>,
}

fn answered<T>(reply: Reply<T>) -> Result<T, String> {
    if let Reply::Done(answer) = reply { Ok(answer) } else { Err("the model does not answer".to_owned()) }
}

impl<M: StateMachine> Servers<M> {
    pub async fn model_command(&self, command: M::Command) -> Result<M::Answer, String> {
        answered(self.model.send(Purpose::Acquire, command, self.env.mono() + TIMEOUT).await)
    }

    pub async fn model_query(&self, query: M::Query) -> Result<M::View, String> {
        answered(self.model.query(Purpose::Status, query, self.env.mono() + TIMEOUT).await)
    }

    /// Checks that the model's watch has fired if and only if the real server's has (`has_fired`).
    pub async fn same_watch(&mut self, watch: M::Watch, has_fired: bool) -> Agreed
    where
        M::Watch: Debug,
    {
        let reply = self.model.watch_once(Purpose::Listen, &watch, self.env.mono() + Span(10_000)).await;
        let word = |has_fired| if has_fired { "fired" } else { "waits" };
        self.same(&watch, word(has_fired), word(matches!(reply, Reply::Done(Some(_)))))
    }

    pub fn same<T: PartialEq + Debug>(&mut self, asked: &dyn Debug, real: T, model: T) -> Agreed {
        if real != model {
            return Err(format!("{asked:?}\n  real:  {real:?}\n  model: {model:?}"));
        }
        let kind =
            format!("{real:?}").trim_matches('"').chars().take_while(char::is_ascii_alphabetic).collect();
        *self.seen.entry(kind).or_default() += 1;
        Ok(())
    }
}

/// Runs `count` command sequences on the real server and the model. Fails if their answers differ, or if one
/// of the answer `kinds` never occurs. A non-zero `ppm` speeds up the model's clock, to test that differences
/// are detected.
pub fn compare<S: Sequence>(count: u64, ppm: u64, kinds: &[&str]) -> Agreed {
    let (catalogue, mut seen) = (fencepost::catalogue(), BTreeMap::<String, u64>::new());
    for (index, numbers) in batches(count).enumerate() {
        let restart_after = 2 + index as u64 % 3;
        let text = format!(
            "title = 'Lockstep'\nlength = '50s'\nclients.count = 1\nnetwork.latency = '1us'\ndisk.sync = '1us'\n\
             variant.model = {{ lock = '{}', settings = {{ members = 1 }} }}\n\
             fault = [{{ at = '{}', restart.who = 'store' }}, {{ at = '0s', drift = {{ who = 'store', ppm = {ppm} }} }}]",
            S::LOCK,
            START + S::ROUND.saturating_mul(restart_after) + Span::from_millis(50),
        );
        let scenario = fencepost_scenario::parse("lockstep", "lockstep.toml", &text, &catalogue.vocabulary());
        let plan =
            scenario.unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false))).plan("model", 0);
        let server =
            plan.machines.iter().position(|machine| machine.role == "store").expect("the plan has a server");
        let (result, results) = channel();
        let batch =
            Batch::<S> { numbers, restart_after, server: ProcessId(server as u32), result, of: PhantomData };
        let options = RunOptions { runtime: Runtime::Bare, ..RunOptions::default() };
        let run = fencepost_sim::run(&plan, catalogue.system(S::LOCK).unwrap(), &batch, options);
        let counts =
            results.try_recv().unwrap_or_else(|_| panic!("{:?}", run.judgement.of("well-behaved")))?;
        counts.into_iter().for_each(|(kind, times)| *seen.entry(kind).or_default() += times);
    }
    println!("{}: {count} sequences, equal answers: {seen:?}", S::LOCK);
    kinds
        .iter()
        .find(|kind| !seen.contains_key(**kind))
        .map_or(Ok(()), |kind| Err(format!("{kind} never came up")))
}

/// A workload that runs a range of command sequences, and sends the result of the comparison to the test.
struct Batch<S> {
    numbers: Range<u64>,
    restart_after: u64,
    server: ProcessId,
    result: Sender<Result<BTreeMap<String, u64>, String>>,
    of: PhantomData<fn() -> S>,
}

impl<S: Sequence> Workload<SimEnv> for Batch<S> {
    fn spec(&self) -> WorkloadSpec {
        WorkloadSpec { name: "register", about: "the same commands for a real server and for its model" }
    }

    fn owner(&self, owner: Owner<SimEnv>) -> LocalBoxFuture<()> {
        let (env, result) = (owner.env().clone(), self.result.clone());
        let (numbers, restart_after) = (self.numbers.clone(), self.restart_after);
        let members = SimMembers::new(env.clone(), [self.server].into());
        Box::pin(async move {
            let model = LogClient::new(env.clone(), members, TIMEOUT, Span::from_millis(5));
            let real = RealServer::start(S::SERVER);
            let mut both = Servers { real, shared: None, env, model, seen: BTreeMap::new() };
            let comparison = rounds::<S>(&mut both, numbers, restart_after).await;
            result.send(comparison.map(|()| both.seen)).expect("the receiver is alive");
        })
    }
}

async fn rounds<S: Sequence>(
    both: &mut Servers<S::Machine>,
    numbers: Range<u64>,
    restart_after: u64,
) -> Agreed {
    let mut sequences: Vec<_> =
        numbers.map(|number| (number, S::new(number), Choices::new(number))).collect();
    let (mut model_time, mut real_time): (Mono, _) = (both.env.mono() + START, both.real.now());
    for round in 0..=ROUNDS {
        both.env.sleep_until(model_time).await;
        both.real.pass(real_time.since(both.real.now()));
        for (number, sequence, choices) in &mut sequences {
            let place = |difference| format!("sequence {number}, round {round}: {difference}");
            if round == ROUNDS {
                sequence.compare_state(both).await.map_err(place)?;
                continue;
            }
            for _ in 0..choices.below(5) {
                sequence.step(both, choices).await.map_err(place)?;
            }
        }
        if round == restart_after {
            both.real.restart(true);
            both.shared = None;
            both.env.sleep(Span::from_millis(60)).await;
            both.model_query(S::probe()).await?;
            // After a restart, the real server and the model both restart their lease timers, so measure time
            // from here.
            (model_time, real_time) = (both.env.mono(), both.real.now());
        }
        (model_time, real_time) = (model_time + S::ROUND, real_time + S::ROUND);
    }
    Ok(())
}
