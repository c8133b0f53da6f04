//! Helpers for these tests. Most tests begin with a [`ScriptedRun`], a run whose clients follow a script.

pub mod advice;
pub mod advice_files;
mod echo;
mod github;
mod misbehaving;
mod pair;
mod project;
mod run;
mod script;
mod scripted_run;
mod shipped;

pub use echo::Echo;
pub use github::run_workflow;
pub use misbehaving::{MisbehavingSystem, Misbehaviour};
pub use pair::ServerPair;
pub use project::{BINARY, Ended, Project, ROOT, command_in, succeed};
pub use run::Run;
pub use script::ScriptedClient;
pub use scripted_run::ScriptedRun;
pub use shipped::{
    CATALOGUE, INDEX, parse_scenario, plan_of_case, quick_scenarios, run_plan, run_plan_in, shipped,
    shipped_scenarios,
};
