//! Runs a workflow of GitHub Actions on this machine, as far as the workflows of fencepost need it.

use super::{TempProject, succeed};
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use yaml_rust2::{Yaml, YamlLoader};

/// Runs all jobs of a workflow in order, each in a fresh copy of the repository, as a runner does.
///
/// Returns the output of the last job. Panics if a step fails, or is of an unknown kind.
pub fn run_workflow(repository: &Path, workflow: &str) -> String {
    let text = fs::read_to_string(repository.join(workflow)).expect("the workflow was written");
    let documents = YamlLoader::load_from_str(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let (artifacts, mut output) = (tempfile::tempdir().unwrap(), String::new());
    for job in documents[0]["jobs"].as_hash().expect("there are jobs").values() {
        let parts = job["strategy"]["matrix"]["part"].as_vec().cloned().unwrap_or(vec![Yaml::Integer(0)]);
        for part in parts {
            let part = part.as_i64().expect("parts have numbers").to_string();
            output = Runner::new(repository, artifacts.path(), part).run(job);
        }
    }
    output
}

/// Runs one job of a workflow, in a temporary folder that stands for its machine.
struct Runner<'a> {
    machine: TempProject,
    artifacts: &'a Path,
    /// The value of `matrix.part` for this job.
    part: String,
}

impl Runner<'_> {
    fn new<'a>(repository: &Path, artifacts: &'a Path, part: String) -> Runner<'a> {
        let runner = Runner { machine: TempProject::new(), artifacts, part };
        fs::create_dir_all(runner.machine.path("home")).unwrap();
        fs::create_dir_all(runner.machine.path("work")).unwrap();
        succeed(Command::new("cp").arg("-r").arg(repository).arg(runner.machine.path("work/repository")));
        runner
    }

    fn run(&self, job: &Yaml) -> String {
        let mut output = String::new();
        for step in job["steps"].as_vec().expect("a job has steps") {
            let with = |name: &str| self.expand(step["with"][name].as_str().unwrap_or_default());
            let action = step["uses"].as_str().unwrap_or_default();
            let (artifacts, name, path) = (self.artifacts.display(), with("name"), with("path"));
            output += &match action.split('@').next().unwrap_or_default() {
                "" => self.script(&self.expand(step["run"].as_str().expect("a step runs or uses something"))),
                // Nothing to do: the repository is already copied, and there is no cache.
                "actions/checkout" | "actions/cache" => String::new(),
                // This machine has the languages already.
                setup if setup.starts_with("actions/setup-") => String::new(),
                "actions/upload-artifact" => {
                    // If the path is a single folder, upload only its contents.
                    let is_folder = self.machine.path("work/repository").join(&path).is_dir();
                    let paths = if is_folder { format!("{path}/.") } else { path.replace('\n', " ") };
                    self.script(&format!("mkdir -p {artifacts}/{name}; cp -r {paths} {artifacts}/{name}"))
                }
                "actions/download-artifact" => {
                    self.script(&format!("mkdir -p {path}; cp -r {artifacts}/{} {path}", with("pattern")))
                }
                other => panic!("this runner knows no action `{other}`"),
            };
        }
        output
    }

    /// Substitutes `${{ matrix.part }}`, the only supported expression.
    fn expand(&self, text: &str) -> String {
        let text = text.replace("${{ matrix.part }}", &self.part);
        assert!(!text.contains("${{"), "this runner knows no such expression: {text}");
        text
    }

    fn script(&self, script: &str) -> String {
        let path_file = self.machine.path("path");
        let added = fs::read_to_string(&path_file).unwrap_or_default().replace('\n', ":");
        let path = added + &std::env::var("PATH").expect("there is a PATH");
        let mut bash = Command::new("bash");
        // A workflow must not change this machine, so `sudo` only prints its command.
        bash.args(["-e", "-c", &format!("sudo() {{ echo \"sudo $*\"; }}\n{script}")])
            .current_dir(self.machine.path("work/repository"))
            .stdin(Stdio::null());
        bash.env("PATH", path).env("HOME", self.machine.path("home")).env("GITHUB_PATH", path_file);
        bash.env("GITHUB_STEP_SUMMARY", self.machine.path("summary")).env("NO_COLOR", "1");
        succeed(bash.env_remove("GITHUB_WORKSPACE").env_remove("FENCEPOST_STORE"))
    }
}
