//! A project of example programs: lists the programs and installs what they need.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::Program;
use super::languages::Language;
use super::services::Service;
use crate::process;
use crate::tools::Tools;

/// The file that describes a project's programs to `fencepost survey`.
pub const DESCRIPTION: &str = "library.toml";

/// Files and folders that do not affect an installation.
const NOT_INPUTS: [&str; 3] = [DESCRIPTION, "cases.toml", "__pycache__"];

/// A folder with example programs and the manifest of their package manager.
pub struct ExampleProject {
    pub name: String,
    folder: PathBuf,
    pub language: &'static Language,
}

impl ExampleProject {
    /// The projects in a folder, sorted by name. Fails if a subfolder has no known manifest.
    pub fn all(folder: &Path) -> io::Result<Vec<ExampleProject>> {
        let folders =
            names(folder)?.into_iter().filter(|name| !name.starts_with('.') && folder.join(name).is_dir());
        folders.map(|name| ExampleProject::open(folder.join(&name), name)).collect()
    }

    pub fn open(folder: PathBuf, name: String) -> io::Result<ExampleProject> {
        let language = Language::ALL.iter().find(|language| folder.join(language.manifest).is_file());
        let unknown = || {
            let manifests: Vec<_> = Language::ALL.iter().map(|language| language.manifest).collect();
            io::Error::other(format!("{} has none of {}", folder.display(), manifests.join(", ")))
        };
        let language = language.ok_or_else(unknown)?;
        Ok(ExampleProject { name, folder, language })
    }

    /// Installs and builds the project, unless this was done before with the same files and tools.
    ///
    /// If a command fails, its output has been shown already, and the error names the command.
    pub fn install(&self, tools: &Tools) -> Result<(), String> {
        let unreadable = |error| format!("{} could not be read or written: {error}", self.folder.display());
        let mut inputs = self.inputs(&self.folder).map_err(unreadable)?;
        for tool in self.language.tools {
            inputs.extend_from_slice(tools.version(tool).unwrap_or_default().as_bytes());
        }
        let built = self.folder.join(self.language.built);
        let stamp = built.join(".built-from");
        if fs::read(&stamp).is_ok_and(|before| before == inputs) {
            return Ok(());
        }
        // Delete the stamp file that records the last successful installation. Otherwise, if this one fails
        // and the project's files are then reverted, the broken installation would look up to date.
        let _ = fs::remove_file(&stamp);
        for command in self.language.install {
            self.run(command)?;
        }
        fs::create_dir_all(&built).and_then(|()| fs::write(stamp, inputs)).map_err(unreadable)
    }

    /// Runs all linters of the installed project. Returns a message for each one that failed.
    pub fn lint(&self) -> Vec<String> {
        let errors = self.language.lints.iter().filter_map(|command| self.run(command).err());
        errors.map(|error| format!("{}: {error}", self.name)).collect()
    }

    fn run(&self, command: &[&str]) -> Result<(), String> {
        let shown = command.join(" ");
        println!("{}: {shown}", self.name);
        let mut process = Command::new(self.path_of(command[0]));
        process.args(&command[1..]).current_dir(&self.folder);
        // Keep fencepost's own cargo settings from leaking into the build of an example program.
        for variable in ["CARGO_TARGET_DIR", "RUSTFLAGS"] {
            process.env_remove(variable);
        }
        process::run(process).map_err(|error| format!("`{shown}`: {error}"))
    }

    /// The names and contents of the project's files, except [`NOT_INPUTS`] and build output.
    fn inputs(&self, folder: &Path) -> io::Result<Vec<u8>> {
        let mut inputs = Vec::new();
        for name in names(folder)? {
            let path = folder.join(&name);
            if path == self.folder.join(self.language.built) || NOT_INPUTS.contains(&name.as_str()) {
                continue;
            }
            inputs.extend_from_slice(name.as_bytes());
            inputs.extend(if path.is_dir() { self.inputs(&path)? } else { fs::read(&path)? });
        }
        Ok(inputs)
    }

    /// The project's programs, sorted by name. `problem` is the reason why they cannot be started.
    pub fn programs(&self, problem: Option<&str>) -> io::Result<Vec<Program>> {
        let (folder, ending) = self.language.sources;
        let files = names(&self.folder.join(folder))?;
        let sources = files.iter().filter_map(|file| file.strip_suffix(ending));
        Ok(sources.map(|source| self.program(source, problem)).collect())
    }

    fn program(&self, source: &str, problem: Option<&str>) -> Program {
        let command = self.language.command.iter().map(|part| part.replace("{}", source));
        let mut command: Vec<String> = command.collect();
        command[0] = self.path_of(&command[0]).to_string_lossy().into_owned();
        let short = source.to_lowercase();
        Program {
            name: format!("{}/{short}", self.name),
            language: self.language.name,
            fenced: short == "fenced",
            folder: self.folder.to_string_lossy().into_owned(),
            command,
            problem: problem.map(str::to_owned),
        }
    }

    /// The project as an example service. `problem` is the reason why it cannot be started.
    pub fn service(&self, problem: Option<&str>) -> Service {
        let text = |path: &Path| path.to_string_lossy().into_owned();
        Service {
            name: self.name.clone(),
            folder: text(&self.folder),
            path: self.language.path.iter().map(|folder| text(&self.folder.join(folder))).collect(),
            problem: problem.map(str::to_owned),
        }
    }

    /// Whether the project lies in this folder.
    pub fn is_in(&self, folder: &Path) -> bool {
        self.folder.starts_with(folder)
    }

    /// Resolves a path relative to the project's folder. Bare command names are returned unchanged.
    fn path_of(&self, program: &str) -> PathBuf {
        if program.contains('/') { self.folder.join(program) } else { program.into() }
    }
}

fn names(folder: &Path) -> io::Result<Vec<String>> {
    let entries = fs::read_dir(folder)?;
    let names = entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()));
    let mut names: Vec<String> = names.collect::<io::Result<_>>()?;
    names.sort();
    Ok(names)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A fake language for tests. Installing a project appends a line to `built/count` and runs the manifest
    /// as a shell script, which may fail.
    const SHELL: Language = Language {
        name: "Shell",
        manifest: "manifest",
        tools: &[],
        install: &[&["sh", "-c", "mkdir -p built && echo x >> built/count && . ./manifest"]],
        built: "built",
        sources: ("src", ".sh"),
        command: &["src/{}.sh", "{}"],
        path: &["built"],
        lints: &[&["false"], &["true"], &["sh", "-c", "exit 2"]],
    };

    fn project(folder: &Path) -> ExampleProject {
        fs::create_dir(folder.join("src")).expect("a new folder");
        fs::write(folder.join("src/Fenced.sh"), "").expect("written");
        fs::write(folder.join("manifest"), "true").expect("written");
        ExampleProject { name: "shell".into(), folder: folder.to_owned(), language: &SHELL }
    }

    #[test]
    #[ignore = "needs shell"]
    fn a_project_is_installed_again_only_when_something_changed() {
        let folder = tempfile::tempdir().expect("a folder");
        let project = project(folder.path());
        let tools = Tools::find_or_install([].iter());
        let installed_after = |manifest: &str| {
            fs::write(folder.path().join("manifest"), manifest).expect("written");
            let result = project.install(&tools);
            (result.is_ok(), fs::read(folder.path().join("built/count")).expect("installed").len() / 2)
        };
        assert_eq!(installed_after("true"), (true, 1));
        fs::write(folder.path().join("cases.toml"), "").expect("written");
        assert_eq!(installed_after("true"), (true, 1));
        assert_eq!(installed_after("exit 3"), (false, 2));
        assert_eq!(installed_after("true"), (true, 3), "a failed installation is repeated");
    }

    #[test]
    fn a_program_is_listed_with_all_that_starts_it() {
        let folder = tempfile::tempdir().expect("a folder");
        let programs = project(folder.path()).programs(Some("no shell")).expect("readable");
        let path = folder.path().to_string_lossy().into_owned();
        let expected = Program {
            name: "shell/fenced".into(),
            language: "Shell",
            fenced: true,
            command: vec![format!("{path}/src/Fenced.sh"), "Fenced".into()],
            folder: path,
            problem: Some("no shell".into()),
        };
        assert_eq!(programs, [expected]);
    }

    #[test]
    fn a_service_is_listed_with_the_folder_of_its_executables() {
        let folder = tempfile::tempdir().expect("a folder");
        let service = project(folder.path()).service(None);
        assert_eq!(service.path, [format!("{}/built", service.folder)]);
    }

    #[test]
    #[ignore = "needs shell"]
    fn linting_goes_on_after_a_failure() {
        let folder = tempfile::tempdir().expect("a folder");
        let failures = project(folder.path()).lint();
        assert_eq!(failures.len(), 2, "{failures:?}");
        assert!(failures[0].starts_with("shell: `false`"), "{failures:?}");
    }

    #[test]
    fn a_folder_without_a_manifest_is_an_error() {
        let folder = tempfile::tempdir().expect("a folder");
        fs::create_dir(folder.path().join("cobol")).expect("a new folder");
        let error = ExampleProject::all(folder.path()).err().expect("no manifest").to_string();
        assert!(error.contains("cobol has none of requirements.txt, "), "{error}");
    }
}
