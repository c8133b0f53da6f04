//! `fencepost new workflow`: writes a workflow for GitHub Actions, and the files that it needs.

mod fencepost_checkout;
mod job_files;
#[cfg(feature = "full")]
mod program_check;
mod scenario_suite;

use super::github_runner::{cargo_build, note_subfolder};
use super::{CreatedFiles, check_free};
use fencepost_sweep::{Refused, SCENARIO_FOLDER};
use std::path::{Path, PathBuf};
use std::process::Command;

const KINDS: [&str; 4] = ["job", "scenarios", "try", "lock"];

/// The start of a step whose script needs `$base`, the commit to compare with. That is empty if there is none.
const BASELINE: &str = r#"        # The baseline is the branch that a pull request goes into, the base of a merge queue, or this branch before the push.
        env:
          BEFORE: ${{ github.event.merge_group.base_sha || github.event.before }}
        run: |
          if test -n "$GITHUB_BASE_REF"; then
            base=$(git merge-base HEAD "origin/$GITHUB_BASE_REF")
          else
            base=$(git rev-parse --quiet --verify "$BEFORE^{commit}" || git rev-parse --quiet --verify HEAD^1 || true)
          fi
"#;

/// Writes a GitHub Actions workflow and returns the message for the user. `kind` is one of [`KINDS`];
/// by default the one that fits the repository.
/// Only `try` uses `parts` and `program`, the command line of the program under test.
pub(super) fn new(
    kind: Option<&str>,
    out: Option<&Path>,
    binary: Option<&str>,
    parts: Option<u64>,
    program: &[String],
) -> Result<String, Refused> {
    let kind = match kind {
        None => fitting_kind(),
        Some("advice") => "job",
        Some(kind) => kind,
    };
    let path = out.map_or(PathBuf::from(format!(".github/workflows/fencepost-{kind}.yml")), Path::to_owned);
    if kind != "try" && (!program.is_empty() || parts.is_some()) {
        return Err(Refused::bad(
            "only `new workflow try` takes a program or `--parts`",
            "leave out `--parts` and what comes after `--`",
        ));
    }
    let mut created = CreatedFiles::default();
    check_free(&path)?;
    let next: &str = match kind {
        "job" => &job_files::write(&path, binary, &mut created)?,
        "scenarios" => scenario_suite::write(&path, binary, &mut created)?,
        #[cfg(feature = "full")]
        "try" => {
            program_check::write(&path, binary, parts, program, &mut created)?;
            "fencepost try try.toml"
        }
        #[cfg(not(feature = "full"))]
        "try" => return Err(crate::left_out::refusal("new workflow try")),
        "lock" => {
            let build = "cargo test --no-run\n          cargo build --release";
            let step = fencepost_checkout::step(&mut created)? + &cargo_build("fencepost", build);
            let text = with_triggers(include_str!("lock.yml")).replace("{{fencepost}}\n", &step);
            created.write(&path, with_margins(&text, "cargo run --quiet --release --"))?;
            "cargo test"
        }
        other => {
            let help = "`job` guards your job files, `scenarios` runs your scenarios, \
                        `try` tests your program, `lock` tests a lock in Rust";
            return Err(Refused::no_such("workflow", other, KINDS, help));
        }
    };
    note_subfolder(&path, &mut created);
    Ok(created.describe(next))
}

/// Starts a workflow for pull requests, merge queues, and pushes to the default branch. Pull requests share only its cache.
fn with_triggers(workflow: &str) -> String {
    let remote_head =
        Command::new("git").args(["symbolic-ref", "--short", "refs/remotes/origin/HEAD"]).output();
    let remote_head =
        remote_head.map(|it| String::from_utf8_lossy(&it.stdout).into_owned()).unwrap_or_default();
    let branches = match remote_head.trim().strip_prefix("origin/") {
        Some(branch) => serde_json::Value::from(branch).to_string(),
        None => "main, master".to_owned(),
    };
    workflow.replace(
        "{{triggers}}",
        &format!("on:\n  push:\n    branches: [{branches}]\n  pull_request:\n  merge_group:"),
    )
}

/// Adds the steps that guard all job files. `program` starts fencepost.
fn with_margins(workflow: &str, program: &str) -> String {
    let steps =
        include_str!("margins.yml").replace("{{baseline}}\n", BASELINE).replace("{{program}}", program);
    workflow.replace("{{margins}}\n", &steps)
}

fn fitting_kind() -> &'static str {
    if fencepost_checkout::is_lock_project() {
        "lock"
    } else if crate::command::job_files::find()
        .iter()
        .any(|file| !Path::new(file).starts_with(SCENARIO_FOLDER))
    {
        "job"
    } else if scenario_suite::has_scenarios().is_ok_and(|has| has) {
        "scenarios"
    } else {
        "job"
    }
}
