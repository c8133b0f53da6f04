//! Lets a test write the behaviour of a simulated client as an async closure, called its script.

use fencepost_lock::{Env, Guard, LocalBoxFuture, ObservedEnv, Owner, Reply, Workload};
use fencepost_model::{LockId, Mode, OpTag, Plan, ProcessId, Span, WorkloadSpec};
use fencepost_sim::{DedicatedConnection, MessageLabel, SimEnv};
use std::collections::BTreeMap;
use std::future::Future;
use std::sync::{Arc, Mutex};

/// The code of a client, which runs again after each restart.
pub type ClientScript = Arc<dyn Fn(ScriptedClient) -> LocalBoxFuture<()> + Send + Sync>;

/// The lines that scripts have written, in order.
pub type Lines = Arc<Mutex<Vec<String>>>;

/// The message kind of [`ScriptedClient::ask`], so that faults can select it.
pub const ASK: MessageLabel = MessageLabel { ask: "status", answer: "status-reply" };
/// Every test system has its server on the first machine.
const SERVER: ProcessId = ProcessId(0);
/// The reserved `attempt` number in an operation tag. It marks the event as a test script's log line, not a
/// real operation.
const LINE: u32 = u32::MAX;
/// One hour in nanoseconds. The uptimes of consecutive simulated machines differ by this much.
const HOUR: u64 = 3_600_000_000_000;

/// The handle through which a test script acts as a simulated client.
pub struct ScriptedClient {
    /// The only owner in this client.
    pub owner: Owner<SimEnv>,
    /// The number of times that this client has been restarted.
    pub life: u32,
    name: String,
    lines: Lines,
}

impl ScriptedClient {
    pub fn env(&self) -> &SimEnv {
        self.owner.env()
    }

    /// Logs a line in the run's history, without affecting time or random values.
    pub fn log(&self, what: impl std::fmt::Display) {
        log(self.env(), &self.lines, &self.name, what);
    }

    /// A function that does the same as [`ScriptedClient::log`], for tasks and destructors.
    pub fn logger(&self) -> impl Fn(&str) + 'static {
        let (env, lines, name) = (self.env().clone(), self.lines.clone(), self.name.clone());
        move |what| log(&env, &lines, &name, what)
    }

    /// Sleeps by the client's own clock, which may drift.
    pub fn sleep(&self, span: &str) -> impl Future<Output = ()> + 'static {
        self.env().sleep(span_of(span))
    }

    /// Sends a request to the server and waits for the reply, at most for `patience`.
    pub fn ask(&self, body: &str, patience: &str) -> impl Future<Output = Reply<String>> + 'static {
        let deadline = self.env().mono() + span_of(patience);
        self.env().request(SERVER, ASK, body.to_owned(), deadline)
    }

    /// Sends a request and logs the result.
    pub async fn ask_and_log(&self, body: &str, patience: &str) {
        self.log_reply(body, self.ask(body, patience).await);
    }

    /// Creates a connection that other requests do not share.
    pub fn dedicated_connection(&self) -> DedicatedConnection {
        self.env().dedicated_connection(SERVER)
    }

    /// Sends a request over this connection and logs the result.
    pub async fn ask_on_connection(&self, connection: &DedicatedConnection, body: &str, patience: &str) {
        let deadline = self.env().mono() + span_of(patience);
        self.log_reply(body, connection.request(ASK, body.to_owned(), deadline).await);
    }

    fn log_reply(&self, body: &str, reply: Reply<String>) {
        self.log(match reply {
            Reply::Done(answer) => format!("answered {answer}"),
            Reply::Refused => format!("{body} refused"),
            Reply::Unknown => format!("{body} unknown"),
        });
    }

    /// Asks for the lock and logs the result.
    pub async fn acquire(&self) -> Option<Guard<'_, SimEnv>> {
        match self.owner.acquire(LockId(0), Mode::Exclusive).await {
            Ok(guard) => {
                self.log("has it");
                Some(guard)
            }
            Err(denied) => {
                self.log(format!("{denied:?}"));
                None
            }
        }
    }

    /// Like `acquire`, but panics if the lock is not granted.
    pub async fn must_acquire(&self) -> Guard<'_, SimEnv> {
        self.acquire().await.expect("the lock is granted at the first attempt")
    }

    /// Asks for the lock until it is granted.
    pub async fn acquire_with_retry(&self) -> Guard<'_, SimEnv> {
        loop {
            if let Some(guard) = self.acquire().await {
                return guard;
            }
        }
    }

    /// Asks for the lock once. If it is granted, holds it for this time and releases it.
    pub async fn try_to_hold(&self, span: &str) {
        if let Some(guard) = self.acquire().await {
            self.sleep(span).await;
            self.release(guard).await;
        }
    }

    /// Like `try_to_hold`, but panics if the lock is not granted.
    pub async fn must_hold(&self, span: &str) {
        let guard = self.must_acquire().await;
        self.sleep(span).await;
        self.release(guard).await;
    }

    /// Waits for the lock, holds it for this time and releases it.
    pub async fn hold(&self, span: &str) {
        let guard = self.acquire_with_retry().await;
        self.sleep(span).await;
        self.release(guard).await;
    }

    /// Extends the lock and logs the result.
    pub async fn extend(&self, guard: &mut Guard<'_, SimEnv>) {
        self.log(format!("{:?}", guard.extend().await));
    }

    /// Asks who holds the lock and logs the result.
    pub async fn status(&self) {
        self.log(format!("{:?}", self.owner.status(LockId(0)).await));
    }

    /// Releases the lock and logs the result.
    pub async fn release(&self, guard: Guard<'_, SimEnv>) {
        self.log(format!("{:?}", guard.release().await));
    }
}

/// A script that asks for the lock once, and ends without a release.
pub async fn acquire_once(me: ScriptedClient) {
    me.acquire().await;
}

/// A script that waits for the lock, and releases it at once.
pub async fn wait_and_release(me: ScriptedClient) {
    me.release(me.acquire_with_retry().await).await;
}

fn log(env: &SimEnv, lines: &Lines, name: &str, what: impl std::fmt::Display) {
    let mut lines = lines.lock().expect("the mutex is not poisoned");
    let line = lines.len() as u32;
    lines.push(format!("{name}: {what}"));
    drop(lines);
    env.report_held_back(OpTag { attempt: LINE, op: line, ..OpTag::default() });
}

/// If this tag marks a log line of a test script, returns the line's index; `None` for a real operation.
pub fn line_of(tag: &OpTag) -> Option<usize> {
    (tag.attempt == LINE).then_some(tag.op as usize)
}

/// Parses a time such as `1s 500ms`.
pub fn span_of(text: &str) -> Span {
    text.parse().unwrap_or_else(|error| panic!("`{text}`: {error}"))
}

/// The workload that runs the scripts. A client without a script does nothing.
pub struct ScriptWorkload {
    machines: Vec<String>,
    scripts: BTreeMap<String, ClientScript>,
    /// The latest value of [`ScriptedClient::life`] for each client.
    lives: Mutex<BTreeMap<String, u32>>,
    lines: Lines,
}

impl ScriptWorkload {
    pub const SPEC: WorkloadSpec = WorkloadSpec { name: "script", about: "what a test says" };

    pub fn new(plan: &Plan, scripts: BTreeMap<String, ClientScript>, lines: Lines) -> ScriptWorkload {
        let machines: Vec<String> = plan.machines.iter().map(|machine| machine.name.clone()).collect();
        for name in scripts.keys() {
            assert!(machines.contains(name), "no client is called `{name}`: {machines:?}");
        }
        ScriptWorkload { machines, scripts, lives: Mutex::default(), lines }
    }
}

impl Workload<SimEnv> for ScriptWorkload {
    fn spec(&self) -> WorkloadSpec {
        ScriptWorkload::SPEC
    }

    fn owner(&self, owner: Owner<SimEnv>) -> LocalBoxFuture<()> {
        let name = self.machines[machine_of(owner.env())].clone();
        let mut lives = self.lives.lock().expect("the mutex is not poisoned");
        let life = *lives.entry(name.clone()).and_modify(|life| *life += 1).or_insert(0);
        match self.scripts.get(&name) {
            Some(script) => script(ScriptedClient { owner, life, name, lines: self.lines.clone() }),
            None => Box::pin(std::future::ready(())),
        }
    }
}

/// The index of the client's machine. The simulator starts machine `n` with an uptime of `n + 1` hours.
pub fn machine_of(env: &SimEnv) -> usize {
    (env.mono().0 / HOUR) as usize - 1
}
