//! `fencepost new workflow job`: writes a workflow that guards the job files of a repository.

use super::super::github_runner::install_step;
use super::super::{CreatedFiles, job};
use super::with_margins;
use crate::command::job_files::{check_names, find};
use fencepost_jobfile::FILE;
use fencepost_sweep::Refused;
use fencepost_sweep::store::quoted;
use std::path::Path;

/// Writes the workflow, and a first job file if there is none. Returns the next step.
pub(super) fn write(
    path: &Path,
    binary: Option<&str>,
    created: &mut CreatedFiles,
) -> Result<String, Refused> {
    let files = find();
    check_names(&files)?;
    let text = with_margins(&super::with_triggers(include_str!("job.yml")), "fencepost");
    let install = install_step(binary, created)?;
    created.write(path, text.replace("{{install}}\n", &install))?;
    if let Some(first) = files.first() {
        return Ok(format!("fencepost compare {}", quoted(first)));
    }
    created.write_if_missing(Path::new(FILE), job::TEMPLATE)?;
    Ok(format!("put your own settings and figures into {FILE}, then:\n       fencepost compare {FILE}"))
}
