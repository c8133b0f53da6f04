//! The part that a job file adds to `compare`: its floors, and the comparison with an earlier run.

use crate::output::print_stderr;
use crate::output_file::save;
use clap::Args;
use fencepost_job::advise::{AdviseOptions, PlaceSample, advise};
use fencepost_job::file::{LoadedJob, read_text};
use fencepost_job::guard::writing::{Accept, with_floors};
use fencepost_job::guard::{GuardResult, GuardedLock, Notice, NoticeLevel, headroom_losses};
use fencepost_job::{JobAnswer, RowAnswer, SearchedJob, WhatIf};
use fencepost_report::advice::shortfall_in_words;
use fencepost_scenario::Advice;
use fencepost_sweep::store::find;
use fencepost_sweep::{Catalogue, Refused};
use std::num::NonZero;
use std::path::Path;

#[derive(Debug, Args)]
pub(crate) struct GuardArgs {
    /// Stored run of the job file before a change. Exit with 1 if a margin has shrunk since
    #[arg(long, value_name = "RUN")]
    against: Option<String>,
    /// Raise the floors in the job file to today's margins
    #[arg(long)]
    accept: bool,
    /// Like `--accept`, but also lower them
    #[arg(long)]
    accept_weaker: bool,
}

impl GuardArgs {
    pub fn is_used(&self) -> bool {
        self.against.is_some() || self.accept || self.accept_weaker
    }
}

pub(super) struct Guard {
    pub job: LoadedJob,
    /// The file as it was read.
    text: String,
    baseline: Option<JobAnswer>,
    accept: Option<Accept>,
}

impl Guard {
    pub fn open(catalogue: &Catalogue, path: &Path, args: &GuardArgs) -> Result<Guard, Refused> {
        let text = read_text(path)?;
        Ok(Guard {
            job: LoadedJob::of_text(catalogue, path, &text)?,
            text,
            baseline: args.against.as_deref().map(baseline).transpose()?,
            accept: args.accept_weaker.then_some(Accept::Weaker).or(args.accept.then_some(Accept::Stronger)),
        })
    }

    /// Whether there is anything to hold the locks against.
    pub fn judges(&self) -> bool {
        let mut locks = self.job.file.locks.iter().map(|lock| self.job.guarded(lock));
        self.baseline.is_some()
            || self.accept.is_some()
            || locks.any(|it| it.floors.len() + it.other_floors.len() > 0)
    }

    pub fn judge(&self, searched: SearchedJob<'_>, answers: &[RowAnswer]) -> Result<GuardResult, Refused> {
        let WhatIf { catalogue, stop, .. } = searched.what_if;
        let accepted = self
            .accept
            .filter(|_| !stop.is_raised())
            .map(|it| self.write_floors(catalogue, answers, it))
            .transpose()?;
        let job = accepted.as_ref().unwrap_or(&self.job);
        let mut result = GuardResult {
            file: job.path.display().to_string(),
            is_judged: self.judges(),
            locks: job.file.locks.iter().map(|lock| job.guarded(lock)).collect(),
            regressions: Vec::new(),
            notices: Vec::new(),
        };
        if stop.is_raised() {
            return Ok(result);
        }
        result.judge(searched, answers, self.baseline.as_ref(), &|index, change| {
            job.reverted(catalogue, index, change)
        });
        for (lock, guarded) in job.file.locks.iter().zip(&result.locks) {
            result.notices.extend(other_floors(searched, &lock.advice, guarded));
        }
        Ok(result)
    }

    fn write_floors(
        &self,
        catalogue: &Catalogue,
        answers: &[RowAnswer],
        accept: Accept,
    ) -> Result<LoadedJob, Refused> {
        let (path, name) = (&self.job.path, self.job.path.display());
        if read_text(path)? != self.text {
            return Err(Refused::bad(format!("`{name}` was changed during the run"), "run it again"));
        }
        let text = with_floors(&self.text, &self.job, answers, accept);
        let text = text.ok_or_else(|| {
            Refused::bad(format!("the floors of `{name}` cannot be changed"), "edit them by hand")
        })?;
        let job = LoadedJob::of_text(catalogue, path, &text)?;
        if text != self.text {
            save(path, &text)?;
            print_stderr(&format!("Updated  {name}\n"));
        }
        Ok(job)
    }
}

fn baseline(run: &str) -> Result<JobAnswer, Refused> {
    let help = "store one before the change, with `fencepost compare lock.toml --out before`";
    let refusal = || Refused::bad(format!("`{run}` is not a whole run of a job file"), help);
    if Path::new(run).extension().is_some_and(|it| it == "toml") {
        return Err(refusal());
    }
    let stored = find(Some(run))?;
    let is_whole = stored.head.finished.as_ref().is_some_and(|end| !end.stopped);
    stored.answer::<JobAnswer>()?.filter(|answer| is_whole && answer.guard.is_some()).ok_or_else(refusal)
}

/// Checks the floors that stand directly under `[floor]`, as `advise --gate` does.
fn other_floors(searched: SearchedJob<'_>, advice: &Advice, lock: &GuardedLock) -> Vec<Notice> {
    if lock.other_floors.is_empty() {
        return Vec::new();
    }
    let WhatIf { catalogue, runtime, stop } = searched.what_if;
    let options = AdviseOptions { runtime, jobs: NonZero::new(searched.threads), places: PlaceSample::All };
    let Ok(advised) = advise(catalogue, advice, options, stop, &mut |_| {}) else {
        let text = "`[floor]` cannot be checked; `fencepost advise` says why".to_owned();
        return vec![lock.notice(NoticeLevel::Unclear, "floor", text)];
    };
    let failures = headroom_losses(advice, &advised, None).into_iter().filter(|_| !stop.is_raised());
    failures
        .map(|it| {
            lock.notice(
                NoticeLevel::Failure,
                &format!("floor.{}", it.hazard),
                shortfall_in_words(advice, None, &it),
            )
        })
        .collect()
}
