//! The baseline for the aims of times: random runs without a search, which show how fast the machine is right now.
//!
//! An aim is a multiple of the baseline, about 1.5 times the measured one. The cost of the random runs themselves
//! has a limit in the benchmark `instructions`.

use std::io;
use std::path::Path;

use crate::cost::MeasuredCommand;

/// One thread, so that the number of cores does not matter.
const ARGUMENTS: &str = "run four-locks --seeds 50 --ask --jobs 1";

/// Measures the baseline's processor time. `program` has to be a release build, or else the aims do not fit.
pub fn seconds(program: &Path) -> io::Result<f64> {
    let cost = measure(program, tempfile::tempdir()?.path(), ARGUMENTS)?;
    println!("{:<58}{}", "baseline", cost.figures());
    assert!(cost.processor_seconds > 0.0, "a baseline of zero has no multiples");
    Ok(cost.processor_seconds)
}

pub fn measure(program: &Path, folder: &Path, arguments: &str) -> io::Result<MeasuredCommand> {
    let result = MeasuredCommand::run(program, folder, arguments)?;
    if result.code != 0 {
        return Err(io::Error::other(format!("`{arguments}` ended with {}", result.code)));
    }
    Ok(result)
}
