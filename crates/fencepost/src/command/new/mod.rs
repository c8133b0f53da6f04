//! `fencepost new`: creates files and projects to start from.

mod created;
mod github_runner;
mod job;
mod lock;
#[cfg(feature = "full")]
mod regression_test;
mod scenario;
mod source;
mod sweep;
#[cfg(feature = "full")]
mod system;
#[cfg(feature = "full")]
mod try_program;
mod workflow;

#[cfg(feature = "full")]
pub(super) use regression_test::TestFile;
pub(super) use scenario::schema_line;

use clap::{Args, ValueEnum};
use created::CreatedFiles;
use fencepost_sweep::whole_file;
use fencepost_sweep::{Catalogue, Refused};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

#[derive(Debug, Args)]
pub(crate) struct NewArgs {
    /// `NAME` for a scenario in `scenarios/NAME.toml`; `lock NAME` for a project with your own
    /// lock; `system NAME` for a real lock service with a client; `job` for a job file; `try` for a try file that fits the project here;
    /// `workflow` for the check on GitHub Actions that fits the repository, or `workflow job`, `workflow scenarios`,
    /// `workflow try` or `workflow lock`; `sweep
    /// slurm`, `sweep kubernetes` or `sweep github` to split a run between machines
    #[arg(required = true, num_args = 1..=2, value_name = "WHAT")]
    pub what: Vec<String>,
    /// Write to this file or folder instead
    #[arg(long, value_name = "PATH")]
    pub out: Option<PathBuf>,
    /// For `lock`: the fencepost checkout that the project depends on [default: the checkout around
    /// here, or else the source that this program was installed from]
    #[arg(long, value_name = "FOLDER")]
    pub checkout: Option<PathBuf>,
    /// For `lock`: the lock to start from [default: redis]
    #[arg(long, value_enum)]
    pub template: Option<lock::LockTemplate>,
    /// For `system`: the language of the client [default: python]
    #[arg(long, value_enum)]
    pub language: Option<ClientLanguage>,
    /// For GitHub: address of a release archive or wheel for the runner to install [default: the runner
    /// builds fencepost once, from the source of this program]
    #[arg(long, value_name = "URL")]
    pub binary: Option<String>,
    /// For `sweep` and `workflow try`: number of parts [default: 8 for a sweep]
    #[arg(long, value_name = "N")]
    pub parts: Option<u64>,
    /// For `try` and `workflow try`: the program to test. For `sweep`: the arguments of `fencepost
    /// run`
    #[arg(last = true)]
    pub words: Vec<String>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum ClientLanguage {
    Python,
    Node,
    Go,
    Java,
    Rust,
}

pub(crate) fn new(catalogue: &Catalogue, args: &NewArgs) -> Result<String, Refused> {
    check_options(args)?;
    let words: Vec<&str> = args.what.iter().map(String::as_str).collect();
    let (out, binary) = (args.out.as_deref(), args.binary.as_deref());
    match words.as_slice() {
        ["lock", name] => {
            let template = args.template.unwrap_or(lock::LockTemplate::Redis);
            lock::new(catalogue, name, template, out, args.checkout.as_deref())
        }
        ["lock"] => Err(Refused::bad("the lock has no name", "type one: `fencepost new lock mine`")),
        ["workflow", kind @ ..] => workflow::new(kind.first().copied(), out, binary, args.parts, &args.words),
        ["sweep", scheduler @ ..] => {
            sweep::new(scheduler.first().copied(), out, binary, args.parts, &args.words)
        }
        #[cfg(feature = "full")]
        ["system", name] => system::new(name, out, args.language),
        #[cfg(not(feature = "full"))]
        ["system", _] => Err(crate::left_out::refusal("new system")),
        ["job" | "advice"] => job::new(out),
        #[cfg(feature = "full")]
        ["try"] => try_program::new(out, &args.words),
        #[cfg(not(feature = "full"))]
        ["try"] => Err(crate::left_out::refusal("new try")),
        ["system"] if args.language.is_some() => {
            Err(Refused::bad("the system has no name", "type one: `fencepost new system mine`"))
        }
        ["system"] => Ok(scenario::new("system", out)?
            + "Note   For a real lock service, type `fencepost new system NAME`\n"),
        ["scenario", name] | [name] => scenario::new(name, out),
        words => {
            let message = format!("`new` cannot create `{}`", words.join(" "));
            let help = "type `fencepost new NAME` for a scenario, `fencepost new lock NAME` for a lock";
            Err(Refused::bad(message, help))
        }
    }
}

/// Rejects options that do not apply to the kind of file being created, such as `--parts` without `sweep`.
fn check_options(args: &NewArgs) -> Result<(), Refused> {
    let kind = args.what.first().map_or("", String::as_str);
    for (is_given, option, kinds) in [
        (args.checkout.is_some(), "`--checkout`", ["lock"].as_slice()),
        (args.template.is_some(), "`--template`", &["lock"]),
        (args.language.is_some(), "`--language`", &["system"]),
        (args.binary.is_some(), "`--binary`", &["workflow", "sweep"]),
        (args.parts.is_some(), "`--parts`", &["sweep", "workflow"]),
        (!args.words.is_empty(), "what comes after `--`", &["try", "workflow", "sweep"]),
    ] {
        if is_given && !kinds.contains(&kind) {
            let help = format!("leave it out; it belongs to `fencepost new {}`", kinds.join("|"));
            return Err(Refused::bad(format!("{option} has no effect here"), help));
        }
    }
    Ok(())
}

fn unwritable(path: &Path, error: &std::io::Error) -> Refused {
    let help = match error.kind() {
        ErrorKind::AlreadyExists => "take another name: nothing is overwritten",
        _ => "name another place with `--out`",
    };
    Refused::unwritable(path, error, help)
}

/// Fails if the file or folder exists. Call this before writing anything.
fn check_free(path: &Path) -> Result<(), Refused> {
    if path.exists() { Err(unwritable(path, &ErrorKind::AlreadyExists.into())) } else { Ok(()) }
}

/// Writes a new file. Fails if there is one already.
fn write(path: &Path, text: impl AsRef<[u8]>) -> Result<(), Refused> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder).map_err(|error| unwritable(path, &error))?;
    }
    whole_file::create(path, text.as_ref()).map_err(|error| unwritable(path, &error))
}
