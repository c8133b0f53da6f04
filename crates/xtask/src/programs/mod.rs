//! `cargo xtask programs` prepares the example programs in `scenarios/programs`, which tests run.
//!
//! It installs missing tools if it may, then the libraries of each project. Then it writes
//! `target/programs.json`, which tells tests how to start each program.

mod languages;
mod project;
pub mod tools;

use std::fs;
use std::io;
use std::path::Path;
use std::thread;

use serde::Serialize;

use crate::outcome::TaskOutcome;
use crate::process;
use languages::Language;
use project::ExampleProject;
use tools::Tools;

/// The folder of the projects, relative to the root of the repository.
pub const FOLDER: &str = "scenarios/programs/";

/// The projects that tests use.
const TESTED: &[&str] = &[
    "etcd3gw",
    "go",
    "java",
    "kazoo",
    "node",
    "pals",
    "pymysqllock",
    "python",
    "python-redis-lock",
    "redis-lock",
    "redislock",
    "rust",
    "spring-integration",
    "symfony-lock",
];

/// The servers and tools that tests start, by their names in `tools.rs`.
const SERVERS: &[&str] = &["promtool", "redis-server", "etcd", "zookeeper", "postgres", "mariadbd"];

/// The projects to prepare.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ProgramSelection {
    /// Only the projects that tests use.
    Tested,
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

/// Prepares the projects and lists their programs. Nothing is installed or built twice.
pub fn run(root: &Path, selection: ProgramSelection) -> TaskOutcome {
    let list = process::target(root).join("programs.json");
    let prepared = prepare(&root.join(FOLDER), selection).and_then(|(programs, problems)| {
        fs::create_dir_all(process::target(root))?;
        fs::write(&list, serde_json::to_string_pretty(&programs)?)?;
        Ok((programs.len(), problems))
    });
    match prepared {
        Err(error) => TaskOutcome::NotRun(format!("{FOLDER} could not be prepared: {error}")),
        Ok((count, problems)) => {
            println!("{count} programs are listed in {}", list.display());
            problems.iter().for_each(|problem| println!("not ready: {problem}"));
            if problems.is_empty() { TaskOutcome::Passed } else { TaskOutcome::NotRun(problems.join("; ")) }
        }
    }
}

/// Installs the selected example projects. Returns their programs, and a message for each missing tool or
/// failed installation.
fn prepare(folder: &Path, selection: ProgramSelection) -> io::Result<(Vec<Program>, Vec<String>)> {
    let mut projects = ExampleProject::all(folder)?;
    projects.retain(|project| selection == ProgramSelection::All || TESTED.contains(&project.name.as_str()));
    projects.sort_by_key(|project| project.language.name);
    let needed = projects.iter().flat_map(|project| project.language.tools);
    let tools = Tools::find_or_install(needed.chain(SERVERS));

    let mut programs = Vec::new();
    let mut problems: Vec<String> = tools.problem(SERVERS).into_iter().collect();
    for (project, problem) in projects.iter().zip(install(&projects, &tools)) {
        problems.extend(problem.iter().map(|problem| format!("{}: {problem}", project.name)));
        programs.extend(project.programs(problem.as_deref())?);
    }
    Ok((programs, problems))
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
    let inside = path.strip_prefix(FOLDER).and_then(|path| path.split_once('/'));
    inside.is_some_and(|(_, folder)| Language::ALL.iter().any(|language| language.built == folder))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn built_folders_are_told_from_sources() {
        assert!(is_built("scenarios/programs/python/.venv"));
        assert!(is_built("scenarios/programs/rust/target"));
        assert!(!is_built("scenarios/programs/rust/src/bin"));
        assert!(!is_built("scenarios/programs/go"));
    }

    #[test]
    fn each_tested_project_exists() {
        for name in TESTED {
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
            assert_eq!(description.matches("[[worker]]").count(), unfenced, "{}", project.name);
        }
    }
}
