//! The child's side of supervision: its instructions, its records, and a watch over its runs.

use super::progress_file::{Instructions, ProgressFile, Runs, WorkProgress};
use super::{PROGRESS_FILE, WorkStart};
use crate::output::print_stderr;
use fencepost_explore::{
    ActiveCall, ActivePlanCall, Exit, FatalRun, PlanMonitor, RunMonitor, Seeds, StopFlag,
};
use fencepost_model::{Finding, Plan};
use std::io::Read;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Interval at which the running code is checked.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// Number of checks in a row that may find the same call into code under test: ten seconds. Checks
/// are counted instead of reading a clock, so that a machine that was asleep causes no false alarm.
const MOST_CHECKS: u32 = 20;

/// The instructions from a supervising process. Empty if there is none.
#[derive(Clone, Default)]
pub(crate) struct Supervision {
    file: Option<Arc<Mutex<ProgressFile>>>,
    instructions: Option<Instructions>,
}

impl Supervision {
    /// Reads the instructions of the supervisor. `None` if there is none yet.
    pub fn from_environment() -> Option<Supervision> {
        let (file, instructions) =
            ProgressFile::open(Path::new(&std::env::var_os(PROGRESS_FILE)?)).ok().unzip();
        Some(Supervision { file: file.map(|file| Arc::new(Mutex::new(file))), instructions })
    }

    /// The start of the work: that of the supervisor, if there is one.
    pub fn began(&self) -> WorkStart {
        self.instructions.as_ref().map_or_else(WorkStart::now, |instructions| instructions.began)
    }

    fn fatal(&self) -> impl Iterator<Item = (Runs, Finding)> {
        self.instructions.iter().flat_map(|instructions| instructions.fatal.clone())
    }

    /// Runs of a sweep that are known to never return.
    pub fn lost(&self) -> Vec<FatalRun> {
        let of_sweep = |(runs, finding)| match runs {
            Runs::Seeds(row, seeds) => Some(FatalRun { row, seed: seeds.from, finding }),
            Runs::Plan(_) => None,
        };
        self.fatal().filter_map(of_sweep).collect()
    }

    /// The runs to try out, if that is all that this process has to do.
    pub fn suspects(&self) -> Option<&[(usize, Seeds)]> {
        self.instructions.as_ref()?.suspects.as_deref()
    }

    /// Starts watching the runs on this many threads.
    pub fn watch(&self, threads: usize) -> &'static RunMonitor {
        let (recorder, reporter) = (self.clone(), self.clone());
        let monitor = RunMonitor::new(threads, move |thread, row, seeds| {
            recorder.record(|progress| drop(progress.running.insert(thread, Runs::Seeds(row, seeds))));
        });
        // It lives until the process ends, because a watched thread may never end.
        let monitor: &'static RunMonitor = Box::leak(Box::new(monitor));
        let hung = move |ActiveCall { row, seed, .. }| {
            reporter.hung(
                Runs::Seeds(row, Seeds { from: seed, to: seed + 1 }),
                &format!("row {row} at seed {seed}"),
            )
        };
        spawn("watch", move || watch_for_hang(|| monitor.active_calls().collect(), ActiveCall::eq, hung));
        monitor
    }

    /// Starts watching work that edits plans and runs them.
    pub fn watch_plans(&self) -> Arc<PlanMonitor> {
        let (recorder, reporter) = (self.clone(), self.clone());
        let run_of = |plan: &Plan| Runs::Plan(Box::new(plan.clone()));
        let fatal = self.fatal().filter_map(|(runs, finding)| match runs {
            Runs::Plan(plan) => Some((*plan, finding)),
            Runs::Seeds(..) => None,
        });
        let mut monitor = PlanMonitor::new(fatal.collect());
        if self.suspects().is_some() {
            monitor = monitor.announcing(move |plan| {
                recorder
                    .record(|progress| progress.running = plan.map(run_of).into_iter().enumerate().collect());
            });
        }
        let monitor = Arc::new(monitor);
        let watched = monitor.clone();
        let hung = move |call: ActivePlanCall| {
            reporter.hung(run_of(&call.plan), &format!("a plan of {}", call.plan.case))
        };
        spawn("watch", move || watch_for_hang(|| watched.active_calls(), ActivePlanCall::is, hung));
        monitor
    }

    /// Whether an earlier child has already started this work.
    pub fn is_again(&self) -> bool {
        self.suspects().is_some() || self.fatal().next().is_some()
    }

    fn record(&self, change: impl FnOnce(&mut WorkProgress)) {
        if let Some(Ok(mut file)) = self.file.as_deref().map(Mutex::lock) {
            file.record(change);
        }
    }

    /// Reports a run that hangs, and ends the process, because its thread cannot be stopped.
    fn hung(&self, run: Runs, name: &str) {
        self.record(|progress| progress.hung = Some(run));
        if self.file.is_none() {
            print_stderr(&format!("error: the lock's code hangs, in {name}\n"));
        }
        std::process::exit(i32::from(Exit::Unexpected.code()))
    }

    /// Listens for requests to stop, from the supervisor or else from the terminal. After the first
    /// one no more runs are started; the second one ends the process at once.
    pub fn stop_on_ctrl_c(&self) -> StopFlag {
        let (stop, supervision) = (StopFlag::new(), self.clone());
        let heard = stop.clone();
        let request_stop = move || {
            if heard.raise() {
                supervision.leave();
            }
            print_stderr("\nstopping after the current runs; press Ctrl-C again to quit at once\n");
        };
        let handler = if self.file.is_some() {
            let supervision = self.clone();
            spawn("stop requests", move || {
                let mut byte = [0];
                while std::io::stdin().read_exact(&mut byte).is_ok() {
                    request_stop();
                }
                // The supervisor was killed, so nobody reads the results or removes its file.
                let _ = std::env::var_os(PROGRESS_FILE).map(std::fs::remove_file);
                supervision.leave();
            });
            ctrlc::set_handler(|| {})
        } else {
            ctrlc::set_handler(request_stop)
        };
        if let Err(error) = handler {
            // A program that embeds fencepost may have its own handler for Ctrl-C.
            print_stderr(&format!("note: Ctrl-C will not wait for the results: {error}\n"));
        }
        stop
    }

    fn leave(&self) -> ! {
        self.done();
        std::process::exit(i32::from(Exit::Stopped.code()))
    }

    /// Records that the work is done, so that the code under test is not blamed for the end.
    pub fn done(&self) {
        self.record(|progress| progress.is_done = true);
    }
}

/// Checks the running calls until one of them has lasted too long.
#[expect(clippy::disallowed_methods, reason = "wall time is what is watched, outside of every run")]
fn watch_for_hang<T>(calls: impl Fn() -> Vec<T>, is_same: fn(&T, &T) -> bool, hung: impl Fn(T)) {
    let mut seen: Vec<(T, u32)> = Vec::new();
    loop {
        std::thread::sleep(CHECK_INTERVAL);
        let before = std::mem::take(&mut seen);
        for call in calls() {
            let same = before.iter().find(|(other, _)| is_same(&call, other));
            let checks = same.map_or(0, |(_, checks)| checks + 1);
            if checks >= MOST_CHECKS {
                return hung(call);
            }
            seen.push((call, checks));
        }
    }
}

fn spawn(name: &str, work: impl FnOnce() + Send + 'static) {
    // Without this thread the runs continue, but a run that hangs is not noticed.
    let _ = std::thread::Builder::new().name(name.to_owned()).spawn(work);
}
