//! Runs whose clients follow the script of a test.

use super::TestSystem;
use super::run::Run;
use super::script::{ClientScript, Lines, ScriptWorkload, ScriptedClient};
use fencepost_catalogue::{redis, trivial};
use fencepost_model::{Plan, property_name};
use fencepost_scenario::{Vocabulary, parse};
use fencepost_sim::{RunOptions, SimSystem, run};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Builds a test run. The default is ten seconds, one client, no faults, and a latency of exactly 1 ms.
pub struct ScriptedRun {
    system: Box<dyn SimSystem>,
    seed: u64,
    clients: u32,
    /// The scenario file without its faults, as dotted keys with their values.
    keys: BTreeMap<String, String>,
    faults: String,
    scripts: BTreeMap<String, ClientScript>,
    options: RunOptions,
}

impl ScriptedRun {
    /// Uses a lock with these settings, such as `ttl = '2s'`.
    pub fn with(system: impl SimSystem + 'static, settings: &str) -> ScriptedRun {
        let lock = system.descriptor().name;
        let builder = ScriptedRun {
            system: Box::new(system),
            seed: 0,
            clients: 1,
            keys: BTreeMap::new(),
            faults: String::new(),
            scripts: BTreeMap::new(),
            options: RunOptions { record: true, ..RunOptions::default() },
        };
        builder
            .set("length = '10s'")
            .set("network.latency = '1ms'")
            .variant(&format!("lock = '{lock}'"))
            .variant(&format!("settings = {{ {settings} }}"))
    }

    pub fn with_echo() -> ScriptedRun {
        ScriptedRun::with(TestSystem::Echo, "")
    }

    pub fn with_redis(settings: &str) -> ScriptedRun {
        ScriptedRun::with(redis::shipped(), settings)
    }

    /// Adds or replaces a line of the scenario file, such as `workload.patience = '2s'`.
    pub fn set(mut self, line: &str) -> ScriptedRun {
        let (key, value) = line.split_once(" = ").expect("the line has a key and a value");
        self.keys.insert(key.to_owned(), value.to_owned());
        self
    }

    /// Adds or replaces a line of the scenario's only variant, such as `gate = 'token'`.
    pub fn variant(self, line: &str) -> ScriptedRun {
        self.set(&format!("variant.it.{line}"))
    }

    pub fn seed(self, seed: u64) -> ScriptedRun {
        ScriptedRun { seed, ..self }
    }

    /// Sets the number of clients. Only needed for clients that are not named in [`ScriptedRun::client`].
    pub fn clients(self, clients: u32) -> ScriptedRun {
        ScriptedRun { clients, ..self }
    }

    /// Adds a `[[fault]]` with these lines.
    pub fn fault(mut self, lines: &str) -> ScriptedRun {
        self.faults += &format!("[[fault]]\n{lines}\n");
        self
    }

    /// Sets the script of one client, such as `c2`, and adds clients up to that one.
    pub fn client(
        mut self,
        name: &str,
        script: impl AsyncFn(ScriptedClient) + Send + Sync + 'static,
    ) -> Self {
        self.clients = self.clients.max(name[1..].parse().expect("a client is called c1, c2, ..."));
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

    /// Ends the faults as soon as the clients are done.
    pub fn with_early_tail(mut self) -> ScriptedRun {
        self.options.early_tail = true;
        self
    }

    /// Neither judges the run nor keeps its history.
    pub fn unobserved(mut self) -> ScriptedRun {
        self.options = RunOptions { record: false, judge: false, ..self.options };
        self
    }

    pub fn plan(&self) -> Plan {
        let keys: String = self.keys.iter().map(|(key, value)| format!("{key} = {value}\n")).collect();
        let text = format!(
            "title = 'A test'\nprogress-bound = '5s'\nclients.count = {}\n{keys}{}",
            self.clients, self.faults
        );
        let vocabulary = Vocabulary {
            systems: vec![self.system.descriptor(), trivial::none().descriptor()],
            workloads: vec![ScriptWorkload::SPEC],
            properties: property_name::PROPERTIES.iter().map(|(name, _)| *name).collect(),
            ..Vocabulary::default()
        };
        let scenario = parse("test", "test.toml", &text, &vocabulary);
        scenario.unwrap_or_else(|diagnostics| panic!("{}", diagnostics.render(false))).plan("it", self.seed)
    }

    pub fn run(self) -> Run {
        let plan = self.plan();
        self.run_plan(&plan)
    }

    /// Runs the clients' scripts under `plan`, instead of the plan that this builder would generate.
    pub fn run_plan(self, plan: &Plan) -> Run {
        let lines = Lines::default();
        let workload = ScriptWorkload::new(plan, self.scripts, lines.clone());
        let result = run(plan, &*self.system, &workload, self.options);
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
