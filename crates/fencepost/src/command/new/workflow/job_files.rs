//! `fencepost new workflow job`: writes a workflow that guards the job files of a repository.

use super::super::github_runner::install_step;
use super::super::{CreatedFiles, advice};
use super::with_margins;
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
    write_workflow(path, binary, &files, created)?;
    Ok(format!("fencepost compare {}", quoted(first)))
}

/// Like [`write()`], with an advice file to start from.
pub(super) fn write_with_template(
    path: &Path,
    binary: Option<&str>,
    created: &mut CreatedFiles,
) -> Result<String, Refused> {
    write_workflow(path, binary, &find(), created)?;
    let file = advice::FILE;
    created.write_if_missing(Path::new(file), advice::TEMPLATE)?;
    Ok(format!("put your own settings and figures into {file}, then:\n       fencepost compare {file}"))
}

fn write_workflow(
    path: &Path,
    binary: Option<&str>,
    files: &[String],
    created: &mut CreatedFiles,
) -> Result<(), Refused> {
    check_names(files)?;
    let text = with_margins(include_str!("job.yml"), "fencepost");
    let install = install_step(binary, created)?;
    created.write(path, text.replace("{{install}}\n", &install))
}
