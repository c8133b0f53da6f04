//! The runs of a search as a file.

use crate::history::roles::Hints;
use crate::record::{Happening, RunRecord, Struck, Watch, time_since_1970};
use crate::schedule::{Cast, Pace, Schedule, Serial, Trial, Watched};
use fencepost_model::{Instant, Span};
use fencepost_wire::Statement;
use serde::{Deserialize, Serialize};

/// Version 1 has no verbs, and knows neither the servers of a run nor its time of day. Version 2 knows nothing about
/// the headers of answers.
pub(crate) const VERSION: u32 = 3;

/// The content of the file that `--log` writes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SavedRuns {
    pub(crate) version: u32,
    #[serde(default)]
    pub(crate) hints: Hints,
    /// Of workers, the runs without faults.
    pub without_overlap: Vec<RunRecord>,
    /// The run of each finding, and the run that was replayed. With `--verbose`, all runs.
    pub runs: Vec<RunRecord>,
}

/// The layout of the file for workers.
#[derive(Serialize, Deserialize)]
pub(crate) struct WorkerLog {
    version: u32,
    #[serde(default)]
    hints: Hints,
    /// The runs from which the job was learned. Version 1 lacks them.
    #[serde(default)]
    surveys: Vec<WorkerRun>,
    without_faults: WorkerRun,
    worker_runs: Vec<WorkerRun>,
}

/// A record with its [`Watched`] schedule and its [`Watch`] beside it.
#[derive(Serialize, Deserialize)]
struct WorkerRun {
    trial: Option<Trial>,
    pace: Pace,
    record: RunRecord,
    /// The index of the fault among the events; `None` if none was injected.
    fault: Option<usize>,
    resumed: Option<Instant>,
    first_leap: Option<Instant>,
    end: Instant,
    #[serde(deserialize_with = "time_since_1970")]
    wall_at_start: Span,
    waiting: Vec<Statement>,
    listens: bool,
}

impl SavedRuns {
    /// The text of the file. `source` is the run that shows the job of workers; `None` for other programs.
    pub(super) fn into_json(self, source: Option<RunRecord>) -> String {
        let convert = |runs: Vec<RunRecord>| runs.into_iter().map(WorkerRun::from).collect();
        let text = match source {
            None => serde_json::to_string(&self),
            Some(source) => serde_json::to_string(&WorkerLog {
                version: self.version,
                hints: self.hints,
                surveys: convert(self.without_overlap),
                without_faults: source.into(),
                worker_runs: convert(self.runs),
            }),
        };
        text.expect("plain data can be written as JSON") + "\n"
    }
}

impl From<WorkerLog> for SavedRuns {
    fn from(log: WorkerLog) -> SavedRuns {
        let convert = |runs: Vec<WorkerRun>| runs.into_iter().map(RunRecord::from).collect();
        let surveys = if log.surveys.is_empty() { vec![log.without_faults] } else { log.surveys };
        SavedRuns {
            version: log.version,
            hints: log.hints,
            without_overlap: convert(surveys),
            runs: convert(log.worker_runs),
        }
    }
}

impl From<RunRecord> for WorkerRun {
    fn from(mut record: RunRecord) -> WorkerRun {
        let Watch { struck, resumed, first_leap, end, waiting, listens } = std::mem::take(&mut record.watch);
        let serial = Schedule::Serial(Serial { variation: record.schedule.variation(), ..Serial::default() });
        let (trial, pace) = match std::mem::replace(&mut record.schedule, serial) {
            Schedule::Watched(watched) => (watched.trial, watched.pace),
            _ => Default::default(),
        };
        let (fault, wall_at_start) = (struck.map(|it| it.index), record.wall);
        WorkerRun { trial, pace, record, fault, resumed, first_leap, end, wall_at_start, waiting, listens }
    }
}

impl From<WorkerRun> for RunRecord {
    fn from(run: WorkerRun) -> RunRecord {
        let WorkerRun {
            trial,
            pace,
            record,
            fault,
            resumed,
            first_leap,
            end,
            wall_at_start,
            waiting,
            listens,
        } = run;
        let struck = fault.and_then(|index| {
            let event = record.events.get(index)?;
            let Happening::Fault(fault) = event.what else { return None };
            Some(Struck { index, at: event.at, attempt: event.attempt, fault })
        });
        let cast = if record.schedule.variation() == 1 { Cast::Alone } else { Cast::Together };
        RunRecord {
            schedule: Schedule::Watched(Watched { cast, trial, pace }),
            watch: Watch { struck, resumed, first_leap, end, waiting, listens },
            wall: wall_at_start,
            ..record
        }
    }
}
