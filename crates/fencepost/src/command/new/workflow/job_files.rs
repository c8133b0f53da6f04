//! `fencepost new workflow job`: writes a workflow that guards the job files of a repository.

use super::super::CreatedFiles;
use super::super::github_runner::install_step;
use super::BASELINE;
use crate::command::job_files::{check_names, find};
use fencepost_sweep::Refused;
use fencepost_sweep::store::quoted;
use std::path::Path;

/// Writes the workflow, and returns the command that checks the first file here.
pub(super) fn write(
    path: &Path,
    binary: Option<&str>,
    created: &mut CreatedFiles,
) -> Result<String, Refused> {
    let files = find();
    let Some(first) = files.first() else {
        let help = "`fencepost compare LOCK --out job` writes one; copy `job/lock.toml` to this folder";
        return Err(Refused::bad("there is no job file here", help));
    };
    check_names(&files)?;
    let text = include_str!("job.yml").replace("{{baseline}}\n", BASELINE);
    let install = install_step(binary, created)?;
    created.write(path, text.replace("{{install}}\n", &install))?;
    Ok(format!("fencepost compare {}", quoted(first)))
}
