//! `fencepost advise`: checks a lock's settings against the user's own pauses, outages and clocks.

use super::new::schema_line;
use super::shared_args::ExecutionArgs;
use super::{Outcome, index, outcome};
use crate::numbered_file::save_working_file;
use crate::output::{print, print_data, print_stderr};
use crate::output_file::{check_writable, is_stdout, save_and_say};
use crate::progress::ProgressLine;
use crate::stopwatch::Stopwatch;
use crate::supervisor::Supervision;
use crate::typed_command::quoted_path;
use clap::{Args, ValueEnum};
use fencepost_explore::{ViolationSignature, replay, shrink_found};
use fencepost_job::advise::{
    AdviceResult, AdviseOptions, HazardResult, MeasuredTolerance, ToleranceMap, advise as compute_advice,
    sweep,
};
use fencepost_job::file::LoadedJob;
use fencepost_job::guard::{HeadroomLoss, headroom_losses};
use fencepost_model::Hazard;
use fencepost_report::advice::{self as report, PageExtras};
use fencepost_report::shrunk;
use fencepost_scenario::Advice;
use fencepost_scenario::keys::JOB_KEYS;
use fencepost_sweep::{Catalogue, Exit, Refused, ReplayError, StopFlag};
use std::path::{Path, PathBuf};

const OVERRIDDEN: &str = "values that a second place of the application may override";

#[derive(Debug, Args)]
pub(crate) struct AdviseArgs {
    /// Advice file with the settings of the lock and the figures of its environment; `fencepost new
    /// advice` writes one to start from
    pub file: PathBuf,
    /// Exit with 1 if the lock tolerates less than the `[floor]` in the file
    #[arg(long)]
    pub gate: bool,
    /// Earlier version of the file. With `--gate`, also fail if the tolerance is no longer enough
    #[arg(long, value_name = "OLD")]
    pub against: Option<PathBuf>,
    /// Show the tolerance for various values of one option or two, such as `ttl,renew`
    #[arg(long, value_name = "OPTION[,OPTION]", value_delimiter = ',')]
    pub sweep: Vec<String>,
    /// Hazard for `--sweep` [default: the one with the least headroom, or `pause`]
    #[arg(long, value_name = "HAZARD", requires = "sweep")]
    pub hazard: Option<String>,
    /// Also write an HTML page; `-` writes only the page, to standard output
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// Folder for runs that show a failure
    #[arg(long, value_name = "FOLDER", default_value = ".fencepost")]
    pub folder: PathBuf,
    /// Also show the formula and the search behind each figure
    #[arg(short, long)]
    pub verbose: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    pub format: AdviseFormat,
    #[command(flatten)]
    pub execution: ExecutionArgs,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum AdviseFormat {
    #[default]
    Pretty,
    Json,
    /// Like `pretty`, with annotations at the changed lines and a summary of the job
    Github,
    /// A table for pull requests
    Markdown,
}

pub(crate) fn advise(catalogue: &Catalogue, args: &AdviseArgs, supervision: &Supervision) -> Outcome {
    let watch = Stopwatch::start();
    let exit = AdviseCommand::prepare(catalogue, args, supervision)?.run()?;
    let has_more = !args.verbose && args.format == AdviseFormat::Pretty;
    let more = if has_more { ". Add -v to see where the figures come from." } else { "" };
    print_stderr(&format!("{watch}{more}\n"));
    Ok(exit)
}

struct AdviseCommand<'a> {
    catalogue: &'a Catalogue,
    args: &'a AdviseArgs,
    advice: Advice,
    old: Option<Advice>,
    options: AdviseOptions,
    stop: StopFlag,
}

impl<'a> AdviseCommand<'a> {
    /// Reads the advice files and checks the output path, so that mistakes are reported before any
    /// simulation.
    fn prepare(
        catalogue: &'a Catalogue,
        args: &'a AdviseArgs,
        supervision: &Supervision,
    ) -> Result<AdviseCommand<'a>, ReplayError> {
        check_writable(&[args.html.as_deref()])?;
        let mut job = read_job(catalogue, &args.file)?;
        if args.gate && job.has_overrides() {
            return Err(for_compare(&args.file, OVERRIDDEN).into());
        }
        let advice = job.file.locks.remove(0).advice;
        let has_margins =
            JOB_KEYS.iter().any(|key| key.starts_with("floor") && advice.line_of(key).is_some());
        if args.gate && has_margins {
            return Err(for_compare(&args.file, "floors that `advise --gate` does not check").into());
        }
        let old = args.against.as_deref().map(|old| read(catalogue, old)).transpose()?;
        let options = args.execution.advise_options()?;
        Ok(AdviseCommand { catalogue, args, advice, old, options, stop: supervision.stop_on_ctrl_c() })
    }

    fn run(&self) -> Result<Exit, ReplayError> {
        let advice = &self.advice;
        let status_line = ProgressLine::new();
        let show = &mut |hazard| status_line.show(&format!("trying: {hazard}"));
        let mut compute = |advice| compute_advice(self.catalogue, advice, self.options, &self.stop, show);
        let (advised, before) = (compute(advice)?, self.old.as_ref().map(compute).transpose()?);
        status_line.end();
        let before = self.old.as_ref().zip(before.as_ref());
        let shortfalls = headroom_losses(advice, &advised, before);
        let is_checked = self.args.gate || before.is_some();
        let map = self.map(&advised)?;
        let path = self.save_failing_run(&advised)?;
        let page =
            || self.page(&advised, path.as_deref(), map.as_ref(), is_checked.then_some(&shortfalls[..]));
        if self.args.html.as_deref().is_some_and(is_stdout) {
            print_data(&page()?);
            return Ok(self.exit(&shortfalls));
        }
        let old = self.old.as_ref();
        match self.args.format {
            AdviseFormat::Json => print_data(&format!("{}\n", report::to_json(advice, &advised))),
            AdviseFormat::Markdown => print_data(&report::markdown((advice, &advised), before, &shortfalls)),
            AdviseFormat::Pretty | AdviseFormat::Github => {
                print(&report::describe(advice, &advised));
                if self.args.verbose {
                    print(&report::derivation(&advised));
                }
                if let Some(map) = &map {
                    print(&format!("\n{}\n", report::map(map)));
                }
                if is_checked || !advice.floor.is_empty() || advice.keeps_lock_floor.is_some() {
                    print(&report::verdict(advice, old, &shortfalls));
                    if !self.args.gate && !shortfalls.is_empty() {
                        print("  The exit code shows this failure only with `--gate`.\n");
                    }
                }
                if let Some(path) = &path {
                    print(&format!("\nNext   fencepost replay {}\n", quoted_path(path)));
                }
            }
        }
        if self.args.format == AdviseFormat::Github {
            let file = outcome::file_in_repository(&advice.path);
            print_data(&report::annotations(advice, old, &shortfalls, file.as_deref()));
            outcome::append_to_job_summary(&report::markdown((advice, &advised), before, &shortfalls));
        }
        if let Some(html) = &self.args.html {
            save_and_say("Page   ", html, &page()?)?;
        }
        Ok(self.exit(&shortfalls))
    }

    fn exit(&self, shortfalls: &[HeadroomLoss]) -> Exit {
        if self.stop.is_raised() {
            Exit::Stopped
        } else if self.args.gate && !shortfalls.is_empty() {
            Exit::Unexpected
        } else {
            Exit::AsExpected
        }
    }

    fn map(&self, advised: &AdviceResult) -> Result<Option<ToleranceMap>, ReplayError> {
        if self.args.sweep.is_empty() {
            return Ok(None);
        }
        if self.args.sweep.len() > 2 {
            let message = "a map has two sides: one option or two".to_owned();
            return Err(Refused::bad(message, "write `--sweep ttl,renew`").into());
        }
        let is_number = |row: &&HazardResult| matches!(row.measured, MeasuredTolerance::UpTo { .. });
        let hazard = match &self.args.hazard {
            Some(word) => hazard_of(word)?,
            None => advised.worst().filter(is_number).map_or(Hazard::Pause, |row| row.hazard),
        };
        let options: Vec<&str> = self.args.sweep.iter().map(|option| option.trim()).collect();
        sweep(self.catalogue, &self.advice, (hazard, &options), self.options, &self.stop).map(Some)
    }

    /// Shrinks the failing run of the worst hazard, writes it to a file, and returns the path. `None` if that
    /// hazard has no failing run.
    fn save_failing_run(&self, advised: &AdviceResult) -> Result<Option<PathBuf>, ReplayError> {
        let Some(row) = advised.worst() else { return Ok(None) };
        let Some((property, failing_run)) = &row.failing_run else { return Ok(None) };
        let signature = ViolationSignature::of(property, &failing_run.violation, &failing_run.roster);
        let (catalogue, scenario) = (self.catalogue, &advised.scenario);
        let smaller = shrink_found(
            catalogue,
            scenario,
            &failing_run.plan,
            &signature,
            self.options.runtime,
            &self.stop,
        )?;
        let name = self.args.file.file_stem().map_or_else(|| "lock".into(), |stem| stem.to_string_lossy());
        let name = PathBuf::from(format!("advice/{name}-{}.toml", row.hazard));
        let text =
            format!("{}\n{}", schema_line(&self.args.folder.join(&name)), shrunk::example_file(&smaller));
        Ok(Some(save_working_file(&self.args.folder, &name, &text)?))
    }

    fn page(
        &self,
        advised: &AdviceResult,
        story: Option<&Path>,
        map: Option<&ToleranceMap>,
        shortfalls: Option<&[HeadroomLoss]>,
    ) -> Result<String, ReplayError> {
        let called = story.map(|path| path.display().to_string());
        let replay = |called| replay(self.catalogue, &index(self.catalogue)?, called, self.options.runtime);
        let run = called.as_deref().map(replay).transpose()?;
        let command = format!("fencepost advise {}", quoted_path(&self.args.file));
        let extras = PageExtras { story: run.as_ref().zip(called), map, shortfalls, command };
        Ok(report::page(&self.advice, advised, &extras))
    }
}

fn hazard_of(word: &str) -> Result<Hazard, Refused> {
    let names = Hazard::ALL.iter().map(|(_, name, _)| *name);
    Hazard::of(word).ok_or_else(|| Refused::not_among(["hazard", "hazards"], word, names))
}

/// Reads an advice file, or a job file that has one lock.
fn read(catalogue: &Catalogue, path: &Path) -> Result<Advice, Refused> {
    Ok(read_job(catalogue, path)?.file.locks.remove(0).advice)
}

/// Fails if the file has several locks.
pub(super) fn read_job(catalogue: &Catalogue, path: &Path) -> Result<LoadedJob, Refused> {
    let job = LoadedJob::read(catalogue, path)?;
    let LoadedJob { file, notes, .. } = &job;
    if file.locks.len() > 1 {
        return Err(for_compare(path, "several locks"));
    }
    let unused =
        file.job.write_timeout.map(|_| "only `fencepost compare` uses `job.write-timeout`".to_owned());
    let overridden = job.has_overrides().then(|| format!("only `fencepost compare` checks {OVERRIDDEN}"));
    notes.iter().chain(&unused).chain(&overridden).for_each(|note| print_stderr(&format!("note: {note}\n")));
    Ok(job)
}

fn for_compare(path: &Path, what: &str) -> Refused {
    Refused::bad(
        format!("`{}` has {what}", path.display()),
        format!("run `fencepost compare {}`", quoted_path(path)),
    )
}
