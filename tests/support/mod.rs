//! Helpers for these tests. Most tests begin with a [`ScriptedRun`], a run whose clients follow a script.

mod cargo;
pub mod drawn_job_files;
mod echo;
mod github;
pub mod hazards;
pub mod job;
mod misbehaving;
mod pair;
mod project;
mod run;
mod script;
mod scripted_run;
mod shipped;
mod system;

pub use cargo::{cargo_without_madsim, type_errors};
pub use github::{GitHubEvent, run_workflow, run_workflow_on};
pub use misbehaving::Misbehaviour;
pub use project::{
    CommandOutput, TempProject, command_in, env_number, is_long, sample, seeds, sleep_millis, succeed,
};
pub use run::Run;
pub use script::{ASK, ScriptedClient, acquire_once, wait_and_release};
pub use scripted_run::ScriptedRun;
pub use shipped::{
    CATALOGUE, INDEX, parse_scenario, plan_of_case, quick_plans, quick_scenarios, record_plan, run_plan,
    run_plan_in, run_plan_with, sampled_plans, shipped, shipped_scenarios,
};
pub use system::TestSystem;

pub const BINARY: &str = env!("CARGO_BIN_EXE_fencepost-under-test");
/// The root of the checkout.
pub const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

impl TempProject {
    /// A project with one scenario file, and the locks of `cli/planted.rs`.
    pub fn with_planted_locks(file: &str, scenario: &str) -> TempProject {
        let project = TempProject { binary: env!("CARGO_BIN_EXE_fencepost-planted"), ..TempProject::new() };
        project.write(file, scenario);
        project
    }
}
