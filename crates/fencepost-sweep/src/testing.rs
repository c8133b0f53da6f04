//! A catalogue for the unit tests of this crate and of the searches. Its locks have descriptors but cannot be run.

use crate::{Catalogue, Refused, RunRequest, ScenarioIndex, Selection};
use fencepost_lock::{AnyLock, LocalBoxFuture, Owner, Workload};
use fencepost_model::{Descriptor, Plan, Roster, WorkloadSpec};
use fencepost_sim::{ClientContext, Projection, Server, SimEnv, SimSystem};
use std::rc::Rc;

/// A lock that panics when it is run, as if fencepost had a bug.
pub struct Stub;

impl SimSystem for Stub {
    fn descriptor(&self) -> Descriptor {
        Descriptor { name: "stub", about: "a data sheet without a lock", ..Descriptor::EMPTY }
    }

    fn server(&self, _plan: &Plan, _index: usize) -> Box<dyn Server> {
        panic!("a stub has no server")
    }

    fn lock(&self, _client: ClientContext) -> Rc<dyn AnyLock> {
        panic!("a stub has no lock")
    }

    fn projection(&self, _plan: &Plan, _roster: &Roster) -> Box<dyn Projection> {
        panic!("a stub has no projection")
    }
}

struct Idle;

impl Workload<SimEnv> for Idle {
    fn spec(&self) -> WorkloadSpec {
        WorkloadSpec { name: "idle", about: "nothing" }
    }

    fn owner(&self, _owner: Owner<SimEnv>) -> LocalBoxFuture<()> {
        Box::pin(async {})
    }
}

const STEADY: &str = r#"
title = "Steady"
seeds = 20
[variant.left]
lock = "stub"
[variant.right]
lock = "other"
"#;

const PAUSE: &str = r#"
title = "Pause"
seeds = 10
locks = ["stub"]
"#;

/// Two locks, one workload and three scenarios in two folders.
pub fn catalogue() -> Catalogue {
    Catalogue::new()
        .with("stub", Stub)
        .with("other", Stub)
        .with_workload(Idle)
        .with_scenario("smoke/steady.toml", STEADY)
        .with_scenario("classics/pause.toml", PAUSE)
        .with_scenario("classics/long-pause.toml", PAUSE)
}

/// All scenarios of [`catalogue`].
pub fn selection() -> Selection {
    Selection::resolve(&catalogue(), &ScenarioIndex::built_in(&catalogue()), &RunRequest::default()).unwrap()
}

/// A plan with ten clients and one fault, which is written as in a scenario file.
pub fn plan_of(fault: &str, seed: u64) -> Plan {
    let text = format!(
        "title = 'Ten'\nlocks = ['stub']\nlength = '1m'\n[clients]\ncount = 10\n[[fault]]\n{fault}\n"
    );
    planned(&text, seed)
}

/// A plan with five clients, one recurring pause and one single pause.
pub fn plan(seed: u64) -> Plan {
    let text = "title = 'Five'\nlocks = ['stub']\nlength = '1m'\n[clients]\ncount = 5\n\
                [[fault]]\nevery = '2s'\npause = { who = 'c1', hold = '1s' }\n\
                [[fault]]\nat = '40s'\npause = { who = 'c5', hold = '1s' }\n";
    planned(text, seed)
}

fn planned(text: &str, seed: u64) -> Plan {
    let scenario = fencepost_scenario::parse("test", "test.toml", text, &catalogue().vocabulary());
    let scenario = scenario.unwrap_or_else(|diagnostics| panic!("{diagnostics:?}"));
    scenario.plan("stub", seed)
}

/// The selected variants, each as `scenario/variant`.
pub fn selected(
    catalogue: &Catalogue,
    what: &[&str],
    lock: Option<&str>,
    scenario: Option<&str>,
) -> Result<Vec<String>, Refused> {
    let index = ScenarioIndex::built_in(catalogue);
    let [lock, scenario] = [lock, scenario].map(|glob| glob.map(str::to_owned));
    let request = RunRequest { lock, scenario, ..RunRequest::of(what) };
    let selection = Selection::resolve(catalogue, &index, &request)?;
    Ok(selection.variants().map(|(scenario, variant)| format!("{}/{}", scenario.id, variant.name)).collect())
}
