//! `fencepost verify`: finds a lock's bugs without a scenario.

pub(super) mod results;

use super::own_values::OwnValue;
use super::run::args::RunFormat;
use super::shared_args::{ExecutionArgs, JobArgs, runtime};
use super::{Outcome, index};
use crate::output::print_stderr;
use crate::output_file::check_writable;
use crate::output_kind::OutputKind;
use crate::progress::Progress;
use crate::scheduler::PartitionArg;
use crate::stopwatch::{Stopwatch, seconds};
use crate::supervisor::Supervision;
use crate::time_limit::TimeLimit;
use clap::Args;
use fencepost_model::Span;
use fencepost_model::number_text::counted;
use fencepost_report::sentence;
use fencepost_report::verify::LockAnswer;
use fencepost_sweep::{Catalogue, Exit, Partition, Refused, ReplayError, StopFlag};
use fencepost_verify::{Effort, SearchLimits, Subject, Tally, Verifier};
use results::{Outputs, Verification};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Mutex;

#[derive(Debug, Args)]
pub(crate) struct VerifyArgs {
    /// Locks, library presets, system files, or scenarios whose variants to take [default: your own locks]
    pub what: Vec<String>,
    #[command(flatten)]
    pub job: JobArgs,
    /// An option of the library or a setting of the lock, such as `persistence=aof-always`
    #[arg(long = "set", value_name = "NAME=VALUE")]
    pub own_values: Vec<OwnValue>,
    /// Time for each lock, such as `10m`
    #[arg(long = "for", value_name = "TIME", conflicts_with = "effort")]
    pub time: Option<Span>,
    /// Amount of work, such as 0.2, with the same result on any machine; 1 takes 10 to 30 s on 2 cores
    #[arg(long, value_name = "N", default_value = "1")]
    pub effort: Effort,
    /// Stop at a lock's first broken promise
    #[arg(long)]
    pub first: bool,
    /// Output format
    #[arg(long, value_enum, default_value_t = RunFormat::Pretty)]
    pub format: RunFormat,
    /// Also write the results as JUnit
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Also write a page
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
    /// Store the results, the page and the failing scenarios in this new folder [default: only the scenarios, in
    /// `scenarios/regressions`]
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Run only part K of N; `fencepost merge` joins the parts. With `auto` or `auto/N`, a Slurm array, Kubernetes
    /// or the CI server decides which part
    #[arg(long, value_name = "K/N", requires = "out")]
    pub partition: Option<PartitionArg>,
    #[command(flatten)]
    pub execution: ExecutionArgs,
}

pub(crate) fn verify(catalogue: &Catalogue, args: &VerifyArgs, supervision: &Supervision) -> Outcome {
    let (runtime, subjects) = (runtime(args.execution.runtime)?, subjects(catalogue, &args.what)?);
    let mut locks = Vec::from_iter(subjects.iter().map(|subject| subject.variant.clone()));
    args.own_values.iter().try_for_each(|it| it.apply(&mut locks, &catalogue.vocabulary()))?;
    let subjects =
        subjects.into_iter().zip(&locks).map(|(subject, lock)| subject.with_variant(catalogue, lock));
    let subjects = Subject::for_job(catalogue, subjects.collect::<Result<_, _>>()?, args.job.job())?;
    let partition = args.partition.map(PartitionArg::resolve).transpose()?;
    let limits = SearchLimits {
        effort: args.time.is_none().then_some(args.effort),
        partition,
        jobs: args.execution.jobs,
    };
    let outputs = Outputs {
        format: args.format,
        junit: args.junit.as_deref(),
        html: args.html.as_deref(),
        out: args.out.as_deref(),
    };
    let mut verification = before_any_run(args, &subjects, partition);
    outputs.out.map(|out| verification.prepare_folder(out)).transpose()?;
    check_writable(OutputKind::Junit, outputs.junit)?;
    check_writable(OutputKind::Page, outputs.html)?;
    let stop = supervision.stop_on_ctrl_c();
    for (subject, result) in subjects.iter().zip(&mut verification.answers) {
        if stop.is_raised() {
            break;
        }
        let verifier = Verifier::new(catalogue, subject, runtime);
        let found = answer(&verifier, args, limits, &stop).map_err(ReplayError::Internal)?;
        *result = LockAnswer { partition, stopped: stop.is_raised(), ..found };
    }
    // A process that only looks for the run that ended its predecessor leaves the results to the next one.
    if supervision.suspects().is_some() {
        return Ok(Exit::AsExpected);
    }
    Ok(verification.publish(&outputs)?)
}

/// The results of a command that is stopped at once.
fn before_any_run(args: &VerifyArgs, subjects: &[Subject], partition: Option<Partition>) -> Verification {
    let without_runs = subjects.iter().map(|subject| LockAnswer::of(subject, &Tally::default(), &[], &[]));
    Verification {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        effort: args.time.map_or(args.effort.to_string(), |time| time.to_string()),
        answers: without_runs.map(|answer| LockAnswer { partition, stopped: true, ..answer }).collect(),
    }
}

/// Finds the locks, each once. Without a name, they are the user's own.
fn subjects(catalogue: &Catalogue, what: &[String]) -> Result<Vec<Subject>, Refused> {
    let own: Vec<String> = catalogue.external_locks().map(str::to_owned).collect();
    let (index, mut all) = (index(catalogue)?, Vec::new());
    for name in if what.is_empty() { &own } else { what } {
        all.extend(Subject::resolve(catalogue, &index, name)?);
    }
    let mut seen = BTreeSet::new();
    all.retain(|subject| seen.insert(subject.table.clone()));
    if all.is_empty() {
        return Err(Refused::bad(
            "no lock is named",
            "try `fencepost verify redlock`; `fencepost list locks` shows the others",
        ));
    }
    Ok(all)
}

fn answer(
    verifier: &Verifier<'_>,
    args: &VerifyArgs,
    limits: SearchLimits,
    stop: &StopFlag,
) -> Result<LockAnswer, String> {
    let (name, watch, progress) =
        (&verifier.subject.variant.name, Stopwatch::start(), Progress::with_message());
    let limit = TimeLimit::start(args.time, stop, verifier.subject.variant.kind.is_real());
    let printed = Mutex::new(BTreeSet::new());
    let is_enough = |tally: &Tally, batches, end: &StopFlag| {
        let (done, all) = match args.time {
            Some(time) => (watch.elapsed().as_millis() as u64, time.as_millis()),
            None => (batches, verifier.batches(limits).unwrap_or(u64::MAX)),
        };
        let broken = tally.broken_count() as u64;
        progress.set_position(done, all);
        progress.set_message(&format!(
            "{name} · {} · {}",
            counted(tally.coverage.runs, "run"),
            counted(broken, "broken guarantee")
        ));
        for (cause, property, violation, roster) in tally.named_findings() {
            if printed.lock().is_ok_and(|mut all| all.insert(cause.to_owned())) {
                let (time, what) =
                    (seconds(watch.elapsed()), sentence::violation(property, violation, roster));
                progress.suspend(|| print_stderr(&format!("{name}: found `{cause}` after {time}: {what}\n")));
            }
        }
        if broken > 0 && (args.first || limit.is_time_to_shrink()) {
            end.raise();
        }
        args.first && broken > 0
    };
    let tally =
        limit.search(|end| verifier.search(limits, &|tally, batches| is_enough(tally, batches, end)))?;
    let searched = watch.elapsed();
    progress.set_message(&format!("{name} · shrinking"));
    let broken = limit.shrink_findings(&progress, |end| verifier.broken_promises(&tally, end))?;
    let lock_limits = limit.shrink(|end| verifier.limits(&tally, end));
    let shrinking = format!(", shrunk in {}", seconds(progress.finish().saturating_sub(searched)));
    print_stderr(&format!(
        "{name}: searched in {}{}\n",
        seconds(searched),
        if broken.is_empty() { "" } else { &shrinking }
    ));
    Ok(LockAnswer::of(verifier.subject, &tally, &broken, &lock_limits))
}
