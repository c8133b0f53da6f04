//! Runs whose clients follow the script of a test.

use super::run::Run;
use super::script::{ClientScript, Lines, ScriptWorkload, ScriptedClient};
use super::{Echo, MisbehavingSystem, Misbehaviour};
use fencepost_catalogue::{raft, redis, redis_failover, redlock, trivial};
use fencepost_model::{Commit, Gate, Plan, property_name};
use fencepost_scenario::{Vocabulary, parse};
use fencepost_sim::{RunOptions, SimSystem, run};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Builds a test run. The default is ten seconds, one client, no faults, and a latency of exactly 1 ms.
pub struct ScriptedRun {
    system: Box<dyn SimSystem>,
    seed: u64,
    length: String,
    clients: u32,
    network: String,
    workload: String,
    budget: String,
    variant: String,
    faults: String,
    scripts: BTreeMap<String, ClientScript>,
    options: RunOptions,
}

impl ScriptedRun {
    pub fn with(system: impl SimSystem + 'static) -> ScriptedRun {
        ScriptedRun {
            system: Box::new(system),
            seed: 0,
            length: "10s".into(),
            clients: 1,
            network: "latency = '1ms'\n".into(),
            workload: String::new(),
            budget: String::new(),
            variant: String::new(),
            faults: String::new(),
            scripts: BTreeMap::new(),
            options: RunOptions { record: true, ..RunOptions::default() },
        }
    }

    pub fn with_echo() -> ScriptedRun {
        ScriptedRun::with(Echo)
    }

    pub fn with_redis(settings: &str) -> ScriptedRun {
        ScriptedRun::with(redis::shipped()).with_settings(settings)
    }

    pub fn with_redlock(settings: &str) -> ScriptedRun {
        ScriptedRun::with(redlock::shipped()).with_settings(settings)
    }

    pub fn with_raft(settings: &str) -> ScriptedRun {
        ScriptedRun::with(raft::shipped()).with_settings(settings)
    }

    /// Uses the Redis lock on a primary with replicas and failover.
    pub fn with_failover(settings: &str) -> ScriptedRun {
        ScriptedRun::with(redis_failover::shipped()).with_settings(settings)
    }

    pub fn with_misbehaving_lock(how: Misbehaviour) -> ScriptedRun {
        ScriptedRun::with(MisbehavingSystem(how))
    }

    /// Replaces the settings of the lock, such as `ttl = '2s'`.
    pub fn with_settings(self, settings: &str) -> ScriptedRun {
        ScriptedRun { variant: format!("settings = {{ {settings} }}\n"), ..self }
    }

    /// Adds a setting to those of the lock.
    pub fn setting(mut self, setting: &str) -> ScriptedRun {
        self.variant = self.variant.replace(" }\n", &format!(", {setting} }}\n"));
        self
    }

    pub fn gate(mut self, gate: Gate) -> ScriptedRun {
        self.variant += &format!("gate = '{}'\n", gate.word());
        self
    }

    pub fn commit(mut self, commit: Commit) -> ScriptedRun {
        self.variant += &format!("commit = '{}'\n", commit.word());
        self
    }

    /// Adds an outside provider with this check.
    pub fn provider(mut self, gate: Gate) -> ScriptedRun {
        self.variant += &format!("provider = '{}'\n", gate.word());
        self
    }

    pub fn seed(self, seed: u64) -> ScriptedRun {
        ScriptedRun { seed, ..self }
    }

    pub fn length(self, length: &str) -> ScriptedRun {
        ScriptedRun { length: length.into(), ..self }
    }

    pub fn clients(self, clients: u32) -> ScriptedRun {
        ScriptedRun { clients, ..self }
    }

    /// Sets the latency of every message, as in a scenario file.
    pub fn latency(mut self, distribution: &str) -> ScriptedRun {
        self.network = self.network.replace("latency = '1ms'", &format!("latency = {distribution}"));
        self
    }

    /// Adds a line to `[network]`.
    pub fn network(mut self, line: &str) -> ScriptedRun {
        self.network += &format!("{line}\n");
        self
    }

    /// Adds a line to `[workload]`.
    pub fn workload(mut self, line: &str) -> ScriptedRun {
        self.workload += &format!("{line}\n");
        self
    }

    pub fn budget(mut self, steps: u64) -> ScriptedRun {
        self.budget = format!("steps = {steps}\n");
        self
    }

    /// Adds a `[[fault]]` with these lines.
    pub fn fault(mut self, lines: &str) -> ScriptedRun {
        self.faults += &format!("[[fault]]\n{lines}\n");
        self
    }

    /// Sets the script of one client.
    pub fn client(
        mut self,
        name: &str,
        script: impl AsyncFn(ScriptedClient) + Send + Sync + 'static,
    ) -> Self {
        self.scripts.insert(name.to_owned(), boxed(script));
        self
    }

    /// Sets the script of a client that first sleeps for `delay`.
    pub fn client_after(
        self,
        delay: &'static str,
        name: &str,
        script: impl AsyncFn(ScriptedClient) + Send + Sync + 'static,
    ) -> Self {
        self.client(name, async move |me| {
            me.sleep(delay).await;
            script(me).await;
        })
    }

    /// Sets the script of all clients that have none yet.
    pub fn each_client(mut self, script: impl AsyncFn(ScriptedClient) + Send + Sync + 'static) -> Self {
        let script = boxed(script);
        for client in 1..=self.clients {
            self.scripts.entry(format!("c{client}")).or_insert_with(|| script.clone());
        }
        self
    }

    /// Judges the run but keeps no history.
    pub fn unrecorded(mut self) -> ScriptedRun {
        self.options.record = false;
        self
    }

    /// Neither judges the run nor keeps its history.
    pub fn unobserved(mut self) -> ScriptedRun {
        self.options = RunOptions { record: false, judge: false, ..self.options };
        self
    }

    pub fn plan(&self) -> Plan {
        let descriptor = self.system.descriptor();
        let text = format!(
            "title = 'A test'\nlength = '{}'\nprogress-bound = '5s'\n[clients]\ncount = {}\n\
             [network]\n{}[workload]\n{}[budget]\n{}[variant.it]\nlock = '{}'\n{}{}",
            self.length,
            self.clients,
            self.network,
            self.workload,
            self.budget,
            descriptor.name,
            self.variant,
            self.faults,
        );
        let vocabulary = Vocabulary {
            systems: vec![descriptor, trivial::none().descriptor()],
            lock_lists: Vec::new(),
            workloads: vec![ScriptWorkload::SPEC],
            presets: Vec::new(),
            properties: property_name::PROPERTIES.iter().map(|(name, _)| *name).collect(),
        };
        let scenario = parse("test", "test.toml", &text, &vocabulary);
        scenario.unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false))).plan("it", self.seed)
    }

    pub fn run(self) -> Run {
        let plan = self.plan();
        self.run_plan(&plan)
    }

    /// Runs another plan with the same scripts.
    pub fn run_plan(self, plan: &Plan) -> Run {
        let lines = Lines::default();
        let players = ScriptWorkload::new(plan, self.scripts, lines.clone());
        let result = run(plan, &*self.system, &players, self.options);
        let lines = std::mem::take(&mut *lines.lock().expect("the run is over"));
        Run::new(result, &lines)
    }
}

fn boxed(script: impl AsyncFn(ScriptedClient) + Send + Sync + 'static) -> ClientScript {
    let script = Arc::new(script);
    Arc::new(move |me| {
        let script = script.clone();
        Box::pin(async move { script(me).await })
    })
}
