//! `cargo xtask programs` prepares the example programs in `real/examples/programs` and the example
//! services in `real/examples/services`, which tests run.
//!
//! It installs missing tools if it may, then the libraries of each project. Then it writes
//! `target/programs.json` and `target/services.json`, which tell tests how to start them.

pub mod browser;
mod languages;
mod plugins;
mod project;
pub mod services;
pub mod systems;

use std::fs;
use std::io;
use std::path::Path;
use std::thread;

use serde::Serialize;

use crate::outcome::TaskOutcome;
use crate::process;
use crate::tools::Tools;
use languages::Language;
use project::ExampleProject;
use services::Service;

/// The folder of the projects, relative to the root of the repository.
pub const FOLDER: &str = "real/examples/programs/";

/// The projects that tests use.
const TESTED: &[&str] = &["go", "node", "python", "python-redis-lock"];
/// The further projects that the long sweeps use.
const SWEPT: &[&str] = &[
    "etcd3gw",
    "java",
    "kazoo",
    "pals",
    "pymysqllock",
    "redis-lock",
    "redislock",
    "rust",
    "spring-integration",
    "symfony-lock",
];

/// The servers and tools that tests start, by their names in `tools/list.rs`.
const SERVERS: &[&str] = &[
    "shell",
    "git",
    "curl",
    "shellcheck",
    "promtool",
    "redis-server",
    "etcd",
    "zookeeper",
    "postgres",
    "mariadbd",
    "chromium",
];

/// The projects to prepare.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ProgramSelection {
    /// Only the projects that tests use.
    Tested,
    /// These, and the projects of the long sweeps.
    Swept,
    All,
}

/// An entry of `target/programs.json`.
#[derive(Debug, PartialEq, Serialize)]
struct Program {
    /// The name of the project and the program, such as `python/fenced`.
    name: String,
    language: &'static str,
    fenced: bool,
    folder: String,
    /// The executable and its arguments.
    command: Vec<String>,
    /// The reason why the program cannot be started; `null` if it can.
    problem: Option<String>,
}

/// The result of installing the selected projects.
#[derive(Default)]
struct Prepared {
    programs: Vec<Program>,
    services: Vec<Service>,
    /// A message for each missing tool or failed installation.
    problems: Vec<String>,
}

/// Prepares the projects and lists their programs and services. Nothing is installed or built twice.
pub fn run(root: &Path, selection: ProgramSelection) -> TaskOutcome {
    let outcome = install_examples(root, selection);
    let missing = Tools::find_or_install(SERVERS.iter()).problem(SERVERS);
    missing
        .inspect(|problem| println!("not ready: {problem}"))
        .map(TaskOutcome::NotRun)
        .into_iter()
        .fold(outcome, TaskOutcome::max)
}

/// Like [`run`], but passes without the servers, which only some tests need.
pub fn install_examples(root: &Path, selection: ProgramSelection) -> TaskOutcome {
    let prepared = prepare(root, selection).and_then(|Prepared { programs, services, problems }| {
        write_list(root, "programs", &programs)?;
        write_list(root, "services", &services)?;
        Ok(problems)
    });
    match prepared {
        Err(error) => TaskOutcome::NotRun(format!("the examples could not be prepared: {error}")),
        Ok(problems) => {
            problems.iter().for_each(|problem| println!("not ready: {problem}"));
            problems.into_iter().next().map_or(TaskOutcome::Passed, TaskOutcome::NotRun)
        }
    }
}

fn write_list(root: &Path, name: &str, entries: &[impl Serialize]) -> io::Result<()> {
    let list = process::target(root).join(format!("{name}.json"));
    fs::create_dir_all(process::target(root))?;
    fs::write(&list, serde_json::to_string_pretty(entries)?)?;
    println!("{} {name} are listed in {}", entries.len(), list.display());
    Ok(())
}

/// Installs the selected example programs and services.
fn prepare(root: &Path, selection: ProgramSelection) -> io::Result<Prepared> {
    let mut projects = ExampleProject::all(&root.join(FOLDER))?;
    projects.retain(|project| match selection {
        ProgramSelection::Tested => TESTED.contains(&project.name.as_str()),
        ProgramSelection::Swept => [TESTED, SWEPT].concat().contains(&project.name.as_str()),
        ProgramSelection::All => true,
    });
    projects.extend(services::selected(root, selection)?);
    projects.sort_by_key(|project| project.language.name);
    let needed = projects.iter().flat_map(|project| project.language.tools);
    let tools = Tools::find_or_install(needed.chain(SERVERS).chain(systems::TOOLS));

    let mut prepared = Prepared::default();
    prepared
        .problems
        .extend(tools.problem(systems::TOOLS).map_or_else(|| systems::install(root), |it| vec![it]));
    prepared.problems.extend(browser::install(root).err());
    for (project, problem) in projects.iter().zip(install(&projects, &tools)) {
        prepared.problems.extend(problem.iter().map(|problem| format!("{}: {problem}", project.name)));
        if project.is_in(&root.join(services::FOLDER)) {
            prepared.services.push(project.service(problem.as_deref()));
        } else {
            prepared.programs.extend(project.programs(problem.as_deref())?);
        }
    }
    Ok(prepared)
}

/// Installs the projects, which must be sorted by language. Returns an error message for each project, or
/// `None` if it is ready.
///
/// Languages run in parallel. The projects of one language run in turn, because they share a cache.
fn install(projects: &[ExampleProject], tools: &Tools) -> Vec<Option<String>> {
    let install_one = |project: &ExampleProject| {
        tools.problem(project.language.tools).or_else(|| project.install(tools).err())
    };
    thread::scope(|scope| {
        let threads: Vec<_> = projects
            .chunk_by(|first, second| first.language.name == second.language.name)
            .map(|group| scope.spawn(move || group.iter().map(install_one).collect::<Vec<_>>()))
            .collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("installing does not panic")).collect()
    })
}

/// Whether installing a project creates this folder. `path` is relative to the repository root.
pub fn is_built(path: &str) -> bool {
    let inside = path.strip_prefix(FOLDER).or_else(|| path.strip_prefix(services::FOLDER));
    let inside = inside.and_then(|path| path.split_once('/'));
    systems::BUILT.contains(&path)
        || path.strip_prefix(browser::FOLDER) == Some("/node_modules")
        || inside.is_some_and(|(_, folder)| Language::ALL.iter().any(|language| language.built == folder))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn built_folders_are_told_from_sources() {
        assert!(is_built("real/examples/programs/python/.venv"));
        assert!(is_built("real/examples/programs/rust/target"));
        assert!(is_built("real/examples/services/express/node_modules"));
        assert!(!is_built("real/examples/programs/rust/src/bin"));
        assert!(!is_built("real/examples/programs/go"));
    }

    #[test]
    fn each_tested_project_exists() {
        for name in [TESTED, SWEPT].concat() {
            assert!(crate::root().join(FOLDER).join(name).is_dir(), "{name}");
        }
    }

    /// Every program without fencing needs an entry in `library.toml`, or it would be missing from the
    /// library comparison.
    #[test]
    fn each_unfenced_program_is_described() {
        let folder = crate::root().join(FOLDER);
        for project in ExampleProject::all(&folder).expect("the folder can be read") {
            let programs = project.programs(None).expect("the project can be read");
            let unfenced = programs.iter().filter(|program| !program.fenced).count();
            let description = folder.join(&project.name).join(project::DESCRIPTION);
            let description = fs::read_to_string(description).unwrap_or_default();
            assert!(unfenced > 0, "{}", project.name);
            let sources = description.lines().filter(|line| line.starts_with("source = "));
            assert_eq!(
                sources.collect::<std::collections::BTreeSet<_>>().len(),
                unfenced,
                "{}",
                project.name
            );
        }
    }
}
