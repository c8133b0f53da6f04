//! Runs a workflow of GitHub Actions on this machine, as far as the workflows of fencepost need it.

use super::{CommandOutput, TempProject, succeed};
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use yaml_rust2::{Yaml, YamlLoader};

/// The event that starts a workflow.
#[derive(Clone, Copy)]
pub enum GitHubEvent<'a> {
    /// A push, with the commit at which the branch was before.
    Push { before: &'a str },
    /// A pull request, with the branch that it goes into.
    PullRequest { base: &'a str },
    /// A merge queue, with the commit on which its changes stand.
    MergeGroup { base: &'a str },
}

impl GitHubEvent<'_> {
    /// The push that creates a branch.
    pub const FIRST_PUSH: Self = GitHubEvent::Push { before: "0000000000000000000000000000000000000000" };
}

/// Runs all jobs of a workflow in order, each in a fresh copy of the repository, as a runner does.
///
/// Returns the output of the last job. Panics if a step fails, or is of an unknown kind.
pub fn run_workflow(repository: &Path, workflow: &str) -> String {
    run_workflow_on(GitHubEvent::FIRST_PUSH, repository, workflow).0.expect(0, &[])
}

/// Like [`run_workflow`], but ends at the first job that fails. Returns its exit code and output, and the artifacts.
pub fn run_workflow_on(
    event: GitHubEvent<'_>,
    repository: &Path,
    workflow: &str,
) -> (CommandOutput, TempProject) {
    let text = fs::read_to_string(repository.join(workflow)).expect("the workflow was written");
    let documents = YamlLoader::load_from_str(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let (artifacts, mut last) = (TempProject::new(), None);
    for job in documents[0]["jobs"].as_hash().expect("there are jobs").values() {
        let parts = job["strategy"]["matrix"]["part"].as_vec().cloned().unwrap_or(vec![Yaml::Integer(0)]);
        for part in parts {
            let part = part.as_i64().expect("parts have numbers").to_string();
            let output = Runner::new(event, repository, artifacts.folder.path(), part).run(job);
            if output.code != 0 {
                return (output, artifacts);
            }
            last = Some(output);
        }
    }
    (last.expect("there is a job"), artifacts)
}

/// Runs one job of a workflow, in a temporary folder that stands for its machine.
struct Runner<'a> {
    machine: TempProject,
    event: GitHubEvent<'a>,
    artifacts: &'a Path,
    /// The value of `matrix.part` for this job.
    part: String,
}

impl Runner<'_> {
    fn new<'a>(event: GitHubEvent<'a>, repository: &Path, artifacts: &'a Path, part: String) -> Runner<'a> {
        let runner = Runner { machine: TempProject::new(), event, artifacts, part };
        fs::create_dir_all(runner.machine.path("home")).unwrap();
        fs::create_dir_all(runner.machine.path("work")).unwrap();
        succeed(Command::new("cp").arg("-r").arg(repository).arg(runner.machine.path("work/repository")));
        runner
    }

    fn run(&self, job: &Yaml) -> CommandOutput {
        let mut whole = CommandOutput { code: 0, stdout: String::new(), stderr: String::new() };
        for step in job["steps"].as_vec().expect("a job has steps") {
            let is_due = whole.code == 0 || step["if"].as_str() == Some("always()");
            let Some(script) = self.script_of(step).filter(|_| is_due) else { continue };
            let output = self.execute(&script, &step["env"]);
            whole.stdout += &(output.stdout + &output.stderr);
            whole.code = if whole.code == 0 { output.code } else { whole.code };
        }
        whole
    }

    /// The shell commands that do the work of a step; `None` if there is nothing to do.
    fn script_of(&self, step: &Yaml) -> Option<String> {
        let with = |name: &str| self.expand(step["with"][name].as_str().unwrap_or_default());
        let action = step["uses"].as_str().unwrap_or_default();
        let (artifacts, name, path) = (self.artifacts.display(), with("name"), with("path"));
        match action.split('@').next().unwrap_or_default() {
            "" => Some(self.expand(step["run"].as_str().expect("a step runs or uses something"))),
            // Nothing to do: the repository is already copied, and there is no cache.
            "actions/checkout" | "actions/cache/restore" => None,
            "actions/cache/save" => Some("echo The cache is saved.".to_owned()),
            // This machine has the languages already.
            setup if setup.starts_with("actions/setup-") => None,
            "actions/upload-artifact" => {
                // If the path is a single folder, upload only its contents.
                let is_folder = self.machine.path("work/repository").join(&path).is_dir();
                let paths = if is_folder { format!("{path}/.") } else { path.replace('\n', " ") };
                Some(format!("mkdir -p {artifacts}/{name}; cp -r $(ls -d {paths}) {artifacts}/{name}"))
            }
            "actions/download-artifact" => {
                Some(format!("mkdir -p {path}; cp -r {artifacts}/{} {path}", with("pattern")))
            }
            other => panic!("this runner knows no action `{other}`"),
        }
    }

    /// Substitutes `${{ matrix.part }}` and the commit before the event, the only supported expressions.
    fn expand(&self, text: &str) -> String {
        let before = match self.event {
            GitHubEvent::Push { before } | GitHubEvent::MergeGroup { base: before } => before,
            GitHubEvent::PullRequest { .. } => "",
        };
        let text = text.replace("${{ matrix.part }}", &self.part);
        let text = text.replace("${{ github.event.merge_group.base_sha || github.event.before }}", before);
        assert!(!text.contains("${{"), "this runner knows no such expression: {text}");
        text
    }

    fn execute(&self, script: &str, variables: &Yaml) -> CommandOutput {
        let path_file = self.machine.path("path");
        let added = fs::read_to_string(&path_file).unwrap_or_default().replace('\n', ":");
        let path = added + &std::env::var("PATH").expect("there is a PATH");
        let mut bash = Command::new("bash");
        // A workflow must not change this machine, so `sudo` and `rustup` only print their commands.
        bash.args([
            "-e",
            "-c",
            &format!("sudo() {{ echo \"sudo $*\"; }}\nrustup() {{ echo \"rustup $*\"; }}\n{script}"),
        ])
        .current_dir(self.machine.path("work/repository"))
        .stdin(Stdio::null());
        bash.env("PATH", path).env("HOME", self.machine.path("home")).env("GITHUB_PATH", path_file);
        bash.env("GITHUB_STEP_SUMMARY", self.machine.path("summary")).env("NO_COLOR", "1");
        let base = if let GitHubEvent::PullRequest { base } = self.event { base } else { "" };
        bash.env("GITHUB_BASE_REF", base).env("GITHUB_OUTPUT", self.machine.path("output"));
        for (name, value) in variables.as_hash().into_iter().flatten() {
            bash.env(name.as_str().expect("a name"), self.expand(value.as_str().expect("text")));
        }
        CommandOutput::of(bash.env_remove("GITHUB_WORKSPACE").env_remove("FENCEPOST_STORE"))
    }
}
