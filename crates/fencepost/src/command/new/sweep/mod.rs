//! `fencepost new sweep`: writes a file that splits a run between the machines of a scheduler.

mod image;

use super::github_runner::{install_step, job_word, note_subfolder};
use super::{CreatedFiles, check_free};
use crate::cli::Cli;
use crate::command::Command;
use crate::supervisor::CommandStart;
use crate::typed_command::quoted_path;
use clap::Parser;
use fencepost_sweep::store::{folder_name, quoted};
use fencepost_sweep::{Partition, Refused};
use std::fs;
use std::path::{Path, PathBuf};

const SCHEDULERS: [&str; 3] = ["slurm", "kubernetes", "github"];
/// The default number of parts into which a sweep is split.
const PARTS: u64 = 8;
const MAX_GITHUB_PARTS: u64 = 256;
/// The largest index of an array under Slurm's default `MaxArraySize`.
const USUAL_SLURM_PARTS: u64 = 1_000;
/// The default arguments for `fencepost run` in the generated job file.
const RUN: [&str; 3] = ["comparison", "--seeds", "10000"];

/// Writes a job file for Slurm, Kubernetes or GitHub Actions, and returns the message for the user. The job
/// passes the arguments in `run` to `fencepost run`.
pub(super) fn new(
    scheduler: Option<&str>,
    out: Option<&Path>,
    binary: Option<&str>,
    parts: Option<u64>,
    run: &[String],
) -> Result<String, Refused> {
    let parts = parts.unwrap_or(PARTS);
    let numbers = part_numbers(parts, scheduler == Some("github"))?;
    let mut arguments = arguments(run)?;
    if scheduler == Some("kubernetes") {
        // Kubernetes expands `$(NAME)` in the arguments of a container, and reads `$$` as `$`.
        arguments = arguments.replace('$', "$$");
    }
    let mut created = CreatedFiles::default();
    let (file, template, next) = match scheduler {
        Some("slurm") => ("sweep.sh", include_str!("slurm.sh"), "sbatch sweep.sh"),
        Some("kubernetes") => (
            "sweep.yaml",
            include_str!("kubernetes.yaml"),
            "put the program into an image, as the file says, then:\n       kubectl apply -f sweep.yaml",
        ),
        Some("github") => (
            ".github/workflows/fencepost-sweep.yml",
            include_str!("github.yml"),
            "commit these files, and press \"Run workflow\" on GitHub",
        ),
        other => {
            let help = format!("type `fencepost new sweep {}`", SCHEDULERS.join("|"));
            return Err(match other {
                None => Refused::bad("the sweep needs a scheduler", help),
                Some(other) => Refused::no_such("scheduler", other, SCHEDULERS, &help),
            });
        }
    };
    let path = out.map_or(PathBuf::from(file), Path::to_owned);
    check_free(&path)?;
    let install = match scheduler {
        Some("github") => install_step(binary, &mut created)?,
        _ => String::new(),
    };
    let dockerfile = path.with_extension("Dockerfile");
    if scheduler == Some("kubernetes") {
        image::write(&dockerfile, run, &mut created)?;
    }
    if scheduler == Some("slurm") && parts > USUAL_SLURM_PARTS {
        created.note(format!(
            "Slurm refuses more than {USUAL_SLURM_PARTS} parts, unless its `MaxArraySize` was raised."
        ));
    }
    // A Slurm job can call this executable by its path, which is the same on the cluster's nodes. Jobs for
    // other schedulers call plain `fencepost`.
    let program = own_path();
    let called = if scheduler == Some("slurm") { program.as_str() } else { "fencepost" };
    let text = template
        .replace("{{install}}\n", &install)
        .replace("{{run}}", &format!("{called} run {arguments}"))
        .replace("{{merge}}", &format!("{called} merge parts --out whole"))
        .replace("{{program}}", &program)
        .replace("{{dockerfile}}", &quoted_path(&dockerfile).replace('\n', " "))
        .replace("{{folder}}", &folder_name(&CommandStart::now().at(), &["sweep".to_owned()]))
        .replace("{{parts}}", &parts.to_string())
        .replace("{{numbers}}", &numbers);
    created.write(&path, &text)?;
    note_subfolder(&path, &mut created);
    Ok(created.describe(&next.replace(file, &quoted_path(&path))))
}

/// Lists the numbers from 1 to `parts`. Fails if a search cannot be split into so many.
pub(super) fn part_numbers(parts: u64, is_for_github: bool) -> Result<String, Refused> {
    let is_valid: Result<Partition, String> = format!("1/{parts}").parse();
    is_valid.map_err(|_| {
        Refused::bad(format!("{parts} is not a valid number of parts"), "type a number from 1 to 10000")
    })?;
    if is_for_github && parts > MAX_GITHUB_PARTS {
        let message = format!("GitHub allows at most {MAX_GITHUB_PARTS} jobs in a matrix, not {parts}");
        return Err(Refused::bad(message, format!("type `--parts {MAX_GITHUB_PARTS}`")));
    }
    Ok((1..=parts).map(|part| part.to_string()).collect::<Vec<_>>().join(", "))
}

/// Checks the arguments of `fencepost run`, and quotes them for a shell.
fn arguments(run: &[String]) -> Result<String, Refused> {
    let words: Vec<&str> =
        if run.is_empty() { RUN.to_vec() } else { run.iter().map(String::as_str).collect() };
    let parsed = Cli::try_parse_from(["fencepost", "run"].iter().chain(&words));
    let mistake = match parsed.map(|cli| cli.command) {
        Ok(Command::Run(args)) if args.partition.is_none() && args.out.is_none() => None,
        Ok(_) => Some("`--partition` and `--out` are different for each part".to_owned()),
        Err(error) => Some(error.to_string().lines().next().unwrap_or_default().replace("error: ", "")),
    };
    match mistake {
        None => Ok(words.iter().map(|word| job_word(word)).collect::<Result<Vec<_>, _>>()?.join(" ")),
        Some(mistake) => Err(Refused::bad(
            mistake,
            "after `--` come the arguments of `fencepost run`: `-- comparison --seeds 10000`",
        )),
    }
}

/// The path of this executable, or only its name if it is on `PATH`.
fn own_path() -> String {
    let Ok(program) = std::env::current_exe().and_then(fs::canonicalize) else {
        return "fencepost".to_owned();
    };
    let folders = std::env::var_os("PATH").unwrap_or_default();
    let found =
        std::env::split_paths(&folders).find_map(|folder| fs::canonicalize(folder.join("fencepost")).ok());
    if found.as_ref() == Some(&program) { "fencepost".to_owned() } else { quoted(&program.to_string_lossy()) }
}
