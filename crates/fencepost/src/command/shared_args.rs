//! The arguments that several commands have in common.

use clap::{Args, ValueEnum};
use fencepost_advise::advise::{AdviseOptions, PlaceSample};
use fencepost_sim::Runtime;
use fencepost_sweep::Refused;
use std::num::NonZero;

#[derive(Clone, Debug, Args)]
pub(crate) struct ExecutionArgs {
    /// Number of threads [default: one per processor]
    #[arg(long, short, value_name = "N")]
    pub jobs: Option<NonZero<usize>>,
    /// Runtime under the simulator [default: the best in this build]
    #[arg(long, value_enum, alias = fencepost_model::compat::RUNTIME_FLAG)]
    pub runtime: Option<RuntimeArg>,
}

#[derive(Debug, Args)]
pub(crate) struct Common {
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Pretty)]
    pub format: Format,
    /// Runtime under the simulator [default: the best in this build]
    #[arg(long, value_enum, alias = fencepost_model::compat::RUNTIME_FLAG)]
    pub runtime: Option<RuntimeArg>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    Pretty,
    Json,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum RuntimeArg {
    /// A madsim runtime, which also controls clocks and random numbers that libraries read directly
    Madsim,
    /// No runtime. Your own code still gets madsim, if the build has it
    Bare,
}

impl ExecutionArgs {
    pub fn advise_options(&self) -> Result<AdviseOptions, Refused> {
        Ok(AdviseOptions { runtime: runtime(self.runtime)?, jobs: self.jobs, places: PlaceSample::All })
    }
}

impl Common {
    pub fn runtime(&self) -> Result<Runtime, Refused> {
        runtime(self.runtime)
    }
}

/// Returns the runtime for the simulator. Fails if this build does not include it.
pub(crate) fn runtime(word: Option<RuntimeArg>) -> Result<Runtime, Refused> {
    let runtime = match word {
        None => Runtime::best(),
        Some(RuntimeArg::Madsim) => Runtime::Madsim,
        Some(RuntimeArg::Bare) => Runtime::Bare,
    };
    if runtime.is_available() {
        return Ok(runtime);
    }
    Err(Refused::bad(
        format!("this build has no {} runtime", runtime.word()),
        "build in the checkout, whose .cargo/config.toml sets `--cfg madsim`, with RUSTFLAGS unset",
    ))
}
