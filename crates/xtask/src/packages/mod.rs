//! `cargo xtask packages` runs `fencepost try` on other people's packages, and writes the pages about known
//! bugs, new bugs and job queues.

mod case;
mod install;
pub mod lints;
mod pages;
mod result;
#[cfg(test)]
mod tests;

use std::io;
use std::path::{Path, PathBuf};

use crate::process;
use crate::tools::Tools;
use case::Case;
use install::Installation;
use result::{CaseResult, Run};

/// The cases that the gate repeats: one of each page, which takes only a few seconds.
const REPEATED: [&str; 3] = ["ratelimiter-6", "redis-collections-pop", "gocron-queue"];
/// The servers that the cases start.
const SERVERS: [&str; 4] = ["redis-server", "postgres", "mariadbd", "zookeeper"];

#[derive(Default, clap::Args)]
pub struct Options {
    /// Select this case; `ID/broken` or `ID/fixed` selects one version of a pair [default: all]
    #[arg(long, value_name = "ID")]
    only: Vec<String>,
    /// Only install the packages
    #[arg(long, group = "action")]
    install: bool,
    /// Delete the stored results, the first one included, after a mistake in the case itself
    #[arg(long, group = "action", requires = "only")]
    forget: bool,
    /// Only write the pages from the stored results
    #[arg(long, group = "action", conflicts_with = "only")]
    pages: bool,
    /// Store nothing, and fail if the verdict or the findings differ from the stored ones
    #[arg(long, group = "action")]
    check: bool,
    /// Run this shell command in the installed folder, such as the replay of a finding
    #[arg(long, group = "action", requires = "only", value_name = "COMMAND")]
    exec: Option<String>,
}

/// A version of a case, with its role.
type Selected<'a> = (&'a Case, &'static str, &'a str);

pub fn run(root: &Path, options: &Options) -> io::Result<()> {
    let (cases, problems) = case::all(root)?;
    if options.only.is_empty() && !problems.is_empty() {
        return Err(io::Error::other(problems.join("\n")));
    }
    problems.iter().for_each(|problem| eprintln!("warning: {problem}"));
    let selected = select(&cases, &options.only)?;
    if options.forget {
        let paths = selected.iter().map(|(case, ..)| CaseResult::path(root, case));
        return paths.filter(|path| path.exists()).try_for_each(std::fs::remove_file);
    }
    if options.pages {
        return pages::write(root, &cases);
    }
    let needed = selected.iter().flat_map(|(case, ..)| case.package.language.tools());
    let missing = Tools::find_or_install(needed.chain(&SERVERS)).problem(&SERVERS);
    // Without its server, a case would replace its stored result by a refusal.
    if let Some(missing) = missing.filter(|_| !options.check && !options.install && options.exec.is_none()) {
        return Err(io::Error::other(format!("a measurement {missing}")));
    }
    let fencepost = if options.install { PathBuf::new() } else { process::dev_program(root)? };
    run_versions(root, options, &fencepost, selected)?;
    let has_run_all = options.only.is_empty() && !options.install && !options.check;
    if has_run_all { pages::write(root, &cases) } else { Ok(()) }
}

/// Repeats a few cases with the program that the tests have built, and compares their results with the stored ones.
pub fn repeat(root: &Path) -> io::Result<()> {
    let (cases, _) = case::all(root)?;
    let options = Options { check: true, ..Options::default() };
    let selected = select(&cases, &REPEATED.map(str::to_owned))?;
    run_versions(root, &options, &process::program_of_tests(root), selected)
}

/// The command that does the same as [`repeat`].
pub fn repeat_command() -> String {
    format!("cargo xtask packages --check --only {}", REPEATED.join(" --only "))
}

/// Goes on after a failure, and reports all failures at the end.
fn run_versions(root: &Path, options: &Options, fencepost: &Path, selected: Vec<Selected>) -> io::Result<()> {
    let mut failures = Vec::new();
    for (case, role, version) in selected {
        if let Err(error) = run_version(root, options, fencepost, (case, role, version)) {
            failures.push(format!("{}/{role}: {error}", case.keys.id));
        }
    }
    if !failures.is_empty() {
        return Err(io::Error::other(failures.join("\n")));
    }
    Ok(())
}

fn select<'a>(cases: &'a [Case], only: &[String]) -> io::Result<Vec<Selected<'a>>> {
    let all = || cases.iter().flat_map(|case| case.versions().into_iter().map(move |it| (case, it.0, it.1)));
    let mut selected: Vec<Selected> = if only.is_empty() { all().collect() } else { Vec::new() };
    for name in only {
        let before = selected.len();
        let is_named = |id: &str, role| name == id || *name == format!("{id}/{role}");
        selected.extend(all().filter(|(case, role, _)| is_named(&case.keys.id, *role)));
        if selected.len() == before {
            return Err(io::Error::other(format!("no case in {} has the id `{name}`", case::FOLDER)));
        }
    }
    Ok(selected)
}

fn run_version(root: &Path, options: &Options, fencepost: &Path, selected: Selected) -> io::Result<()> {
    let (case, role, version) = selected;
    let installation = Installation::prepare(&process::target(root), case, version)?;
    if options.install {
        println!("{}/{role} is installed in {}", case.keys.id, installation.folder.display());
        return Ok(());
    }
    if let Some(command) = &options.exec {
        let mut shell = installation.shell(&format!("fencepost() {{ \"$FENCEPOST\" \"$@\"; }}; {command}"));
        shell.env("FENCEPOST", fencepost).env("FENCEPOST_STORE", "never");
        return process::run(shell);
    }
    let run = Run::measure(fencepost, &installation)?;
    if !options.check {
        run.print();
    }
    println!("== {}/{role} {version}: {} in {} s\n", case.keys.id, run.outline(), run.wall_seconds);
    if !options.check {
        return CaseResult::store(root, case, role, run);
    }
    let stored = CaseResult::load(root, case)?.latest.get(role).map_or("missing".to_owned(), Run::outline);
    if stored != run.outline() {
        run.print();
        return Err(io::Error::other(format!(
            "the result is {}, but the stored one is {stored}",
            run.outline()
        )));
    }
    Ok(())
}
