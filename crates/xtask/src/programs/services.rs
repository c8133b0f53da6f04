//! Selects, installs and lints the example services in `real/examples/services`.

use std::io;
use std::path::Path;

use serde::Serialize;

use super::ProgramSelection;
use super::project::ExampleProject;
use crate::outcome::TaskOutcome;
use crate::tools::Tools;

/// The folder of the services, relative to the root of the repository.
pub const FOLDER: &str = "real/examples/services/";

/// The services that only `--all` prepares, because they are large.
const LARGE: &[&str] = &["spring"];

/// An entry of `target/services.json`.
#[derive(Debug, Serialize)]
pub struct Service {
    pub name: String,
    pub folder: String,
    /// The folders to put in front of `PATH` for the commands in the service's `cases.toml`.
    pub path: Vec<String>,
    /// The reason why the service cannot be started; `null` if it can.
    pub problem: Option<String>,
}

pub(super) fn selected(root: &Path, selection: ProgramSelection) -> io::Result<Vec<ExampleProject>> {
    let mut projects = ExampleProject::all(&root.join(FOLDER))?;
    projects.retain(|project| selection == ProgramSelection::All || !LARGE.contains(&project.name.as_str()));
    Ok(projects)
}

/// Installs one service and the tools of its language, if necessary.
pub fn install(root: &Path, name: &str) -> io::Result<Service> {
    let mut projects = ExampleProject::all(&root.join(FOLDER))?;
    projects.retain(|project| project.name == name);
    let project = projects.first().ok_or_else(|| io::Error::other(format!("{FOLDER}{name} is missing")))?;
    let tools = Tools::find_or_install(project.language.tools.iter());
    match super::install(&projects, &tools).remove(0) {
        Some(problem) => Err(io::Error::other(format!("{name}: {problem}"))),
        None => Ok(project.service(None)),
    }
}

/// Runs the linters and type checkers of the selected services, the plug-ins and the programs in `real/tests/packages`.
/// Installs the services first if necessary.
pub fn lint(root: &Path, selection: ProgramSelection) -> TaskOutcome {
    let mut projects = match selected(root, selection) {
        Ok(projects) => projects,
        Err(error) => return TaskOutcome::NotRun(format!("{FOLDER} could not be read: {error}")),
    };
    projects.sort_by_key(|project| project.language.name);
    let tools = Tools::find_or_install(
        projects.iter().flat_map(|project| project.language.tools).chain(super::systems::TOOLS),
    );
    let (mut failures, mut problems) = (Vec::new(), Vec::from_iter(tools.problem(super::systems::TOOLS)));
    for (project, problem) in projects.iter().zip(super::install(&projects, &tools)) {
        match problem {
            None => failures.extend(project.lint()),
            Some(problem) => problems.push(format!("{}: {problem}", project.name)),
        }
    }
    if problems.is_empty() {
        failures.extend(super::plugins::lint(root));
        failures.extend(super::systems::lint(root));
        failures.extend(crate::packages::lints::lint(root));
    }
    problems.iter().for_each(|problem| println!("not ready: {problem}"));
    if !failures.is_empty() {
        TaskOutcome::Failed(failures.join("; "))
    } else if !problems.is_empty() {
        TaskOutcome::NotRun(problems.join("; "))
    } else {
        TaskOutcome::Passed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_services_are_selected_only_on_request() {
        let names = |selection| -> Vec<String> {
            let projects = selected(&crate::root(), selection).expect("the folder can be read");
            projects.into_iter().map(|project| project.name).collect()
        };
        let (tested, all) = (names(ProgramSelection::Tested), names(ProgramSelection::All));
        let left_out: Vec<&String> = all.iter().filter(|name| !tested.contains(name)).collect();
        assert_eq!(left_out, LARGE);
    }
}
