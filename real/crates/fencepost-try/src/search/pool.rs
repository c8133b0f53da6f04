//! Runs schedules on several testbeds at once, each in a thread of its own.
//!
//! The schedules are dealt out by a fixed rule and not by speed, so each testbed sees the same runs every time. A run of
//! workers owes nothing to earlier ones, and goes to the first testbed that is free.

use super::drive::{Profile, drive};
use crate::fault::InjectedFault;
use crate::record::{Attempt, RunRecord};
use crate::schedule::{Schedule, Serial, Variant};
use crate::testbed::{PreparedData, Subject, Testbed};
use fencepost_findings::facts::Ending;
use fencepost_model::Span;
use std::io;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex, Weak};
use std::thread::Scope;

/// The number of runs that a service gets to recover from a fault, before it is started again.
const RECOVERY_RUNS: usize = 4;

/// One run to do.
#[derive(Clone, Debug)]
pub(super) struct Task {
    pub schedule: Schedule,
    /// Whether servers and services are started anew for this run.
    pub is_cold: bool,
    /// Whether the run is left out if the time is over.
    pub is_optional: bool,
}

/// The result of a task; `None` if it was left out.
pub(super) type TaskResult = Option<io::Result<RunRecord>>;

/// A task for the first of its receivers that takes it, and the way back for its result.
type Assignment = Weak<Mutex<Option<(Task, Program, Sender<TaskResult>)>>>;

/// A message to the thread of a testbed.
enum Order {
    /// Starts the servers and services before they are needed.
    Start,
    Run(Assignment),
}

/// The work of the copies, the state from which it starts, and what is known about it.
#[derive(Clone)]
struct Program {
    subject: Arc<Subject>,
    prepared: Arc<PreparedData>,
    profile: Arc<Profile>,
}

pub(crate) struct Pool {
    workers: Vec<Sender<Order>>,
    program: Program,
}

struct Worker {
    number: usize,
    /// The program of the last run.
    program: Program,
    testbed: Option<Testbed>,
    /// Whether the last run may have left broken connections or locks in a service.
    may_be_hurt: bool,
}

impl Task {
    /// A guess at the effort, in ordinary runs. A service that was ended has to start again.
    fn cost(&self) -> usize {
        match self.schedule.fault() {
            _ if self.is_cold => 40,
            Some(InjectedFault::Kill | InjectedFault::Terminate) => 20,
            Some(_) => 2,
            None => 1,
        }
    }
}

impl Pool {
    /// Creates the threads. Each starts its testbed with its first task.
    pub fn start<'scope>(
        scope: &'scope Scope<'scope, '_>,
        size: usize,
        (subject, prepared): (&Arc<Subject>, &Arc<PreparedData>),
        is_over: &'scope (dyn Fn() -> bool + Sync),
    ) -> Pool {
        let program =
            Program { subject: subject.clone(), prepared: prepared.clone(), profile: Arc::default() };
        let start = |number| {
            let ((to_worker, orders), program) = (channel(), program.clone());
            scope.spawn(move || {
                let mut worker = Worker { number, program, testbed: None, may_be_hurt: false };
                for order in orders {
                    let Order::Run(assignment) = order else {
                        // The first task starts it again after a failure, and reports that.
                        worker.testbed = worker.start(&Schedule::Together).ok();
                        continue;
                    };
                    let Some((task, program, results)) =
                        assignment.upgrade().and_then(|it| it.lock().ok()?.take())
                    else {
                        continue;
                    };
                    let result = (!(task.is_optional && is_over())).then(|| worker.run(&task, program));
                    if let Some(Err(_)) = result {
                        worker.testbed = None;
                    }
                    let _ = results.send(result);
                }
            });
            to_worker
        };
        Pool { workers: (0..size).map(start).collect(), program }
    }

    /// The same testbeds, whose services get other work from another state.
    pub fn with(&self, subject: Arc<Subject>, prepared: Arc<PreparedData>) -> Pool {
        // The data after a prelude would differ from testbed to testbed.
        let size = if subject.prelude.is_some() { 1 } else { self.size() };
        Pool {
            workers: self.workers[..size].to_vec(),
            program: Program { subject, prepared, profile: Arc::default() },
        }
    }

    /// Deals the testbeds out to this many pools.
    pub fn split(&self, count: usize) -> impl Iterator<Item = Pool> {
        (0..count).map(move |first| Pool {
            workers: self.workers[first..].iter().step_by(count).cloned().collect(),
            program: self.program.clone(),
        })
    }

    /// Starts all testbeds but the last, whose processor is in use.
    pub fn start_early(&self) {
        for worker in &self.workers[..self.size() - 1] {
            worker.send(Order::Start).expect("a worker lives as long as its pool");
        }
    }

    pub fn size(&self) -> usize {
        self.workers.len()
    }

    /// Deals the tasks out to the first `workers` testbeds, and yields the results in the order of the tasks. Dropping
    /// the iterator cancels those that have not begun.
    pub(super) fn run(
        &self,
        tasks: Vec<Task>,
        workers: usize,
        profile: &Arc<Profile>,
    ) -> impl Iterator<Item = TaskResult> + use<> {
        let (mut loads, mut results) = (vec![0; workers], Vec::new());
        for task in tasks {
            let worker = (0..workers).min_by_key(|worker| loads[*worker]).expect("there is a worker");
            loads[worker] += task.cost();
            let takers =
                if matches!(task.schedule, Schedule::Watched(_)) { 0..workers } else { worker..worker + 1 };
            let (sender, result) = channel();
            let assignment = Arc::new(Mutex::new(Some((
                task,
                Program { profile: profile.clone(), ..self.program.clone() },
                sender,
            ))));
            for taker in &self.workers[takers] {
                taker
                    .send(Order::Run(Arc::downgrade(&assignment)))
                    .expect("a worker lives as long as its pool");
            }
            results.push((assignment, result));
        }
        results.into_iter().map(|(_kept, result)| result.recv().expect("a worker answers each task"))
    }
}

impl Worker {
    fn run(&mut self, task: &Task, program: Program) -> io::Result<RunRecord> {
        // A sentinel promotes no replica for a while after its clock has been set, as earlier runs may have done.
        if task.is_cold || task.schedule.fault() == Some(InjectedFault::Failover) {
            self.testbed = None;
        }
        let profile = &*program.profile.clone();
        self.switch_to(program)?;
        self.recover()?;
        let was_warm = self.testbed.is_some() && self.program.subject.is_service();
        let mut record = self.run_once(&task.schedule, profile)?;
        let has_one_place =
            task.schedule.overlap().is_some_and(|it| !matches!(it.variant, Variant::SecondHold(_)));
        if was_warm
            && (!record.is_reached && has_one_place || profile.fewest_names > 0 && is_turned_away(&record))
        {
            // Something in the service, such as a rate limit, has outlived the earlier runs.
            self.testbed = None;
            record = self.run_once(&task.schedule, profile)?;
        }
        let is_whole = !matches!(&task.schedule, Schedule::Serial(serial) if !serial.is_whole());
        let has_crash = record.attempts.iter().any(|it| it.answer().is_none_or(|answer| answer.is_crash()));
        self.may_be_hurt =
            !is_whole || has_crash || task.schedule.fault().is_some_and(|fault| !fault.is_delay());
        Ok(record)
    }

    /// Gives the services their next work and its data, or gives their testbed up if they cannot take them.
    fn switch_to(&mut self, next: Program) -> io::Result<()> {
        let is_moved = !Arc::ptr_eq(&next.prepared, &self.program.prepared);
        if !Arc::ptr_eq(&next.subject, &self.program.subject) {
            let [prelude, next_prelude] =
                [&self.program, &next].map(|it| it.subject.prelude.as_ref().map(|it| it.len()));
            self.testbed.take_if(|_| prelude != next_prelude);
            self.recover()?;
        }
        self.program = next;
        let Some(testbed) = &mut self.testbed else { return Ok(()) };
        testbed.set_subject(self.program.subject.clone());
        if !is_moved {
            return Ok(());
        }
        let runs = if testbed.move_to(&self.program.prepared)? { RECOVERY_RUNS } else { 0 };
        let schedule = Schedule::Serial(Serial::whole(0..self.program.subject.work.len()));
        for _ in 0..runs {
            // A service may notice only with a request that its connections are broken.
            let record = self.run_once(&schedule, &Profile::unknown(Span::from_secs(10)))?;
            if record.troubles.is_empty()
                && record.attempts.iter().all(|it| it.answer().is_some_and(|it| !it.is_crash()))
            {
                return Ok(());
            }
        }
        self.testbed = None;
        Ok(())
    }

    fn start(&self, schedule: &Schedule) -> io::Result<Testbed> {
        let Program { subject, prepared, .. } = &self.program;
        Testbed::start(subject.clone(), subject.setup.host()?, prepared, schedule, self.number)
    }

    fn run_once(&mut self, schedule: &Schedule, profile: &Profile) -> io::Result<RunRecord> {
        let is_ready = self.testbed.as_mut().map(|testbed| testbed.reset(schedule)).transpose()?;
        if is_ready != Some(true) {
            // A thread can trace for only one testbed at a time.
            self.testbed = None;
            self.testbed = Some(self.start(schedule)?);
        }
        let record =
            drive(self.testbed.as_mut().expect("it has just been started"), &self.program.subject, profile);
        // In real time, the next testbed needs the port. Workers always start cold.
        self.testbed.take_if(|it| self.program.subject.setup.is_real_time || it.has_workers);
        record
    }

    /// Lets services work without faults until they answer as usual, or else gives their testbed up.
    fn recover(&mut self) -> io::Result<()> {
        let profile = &*self.program.profile.clone();
        if !std::mem::take(&mut self.may_be_hurt)
            || !self.program.subject.is_service()
            || profile.answers.is_empty()
        {
            return Ok(());
        }
        let schedule = Schedule::Serial(Serial::whole(0..profile.answers.len()));
        for _ in 0..RECOVERY_RUNS {
            let Some(testbed) = &mut self.testbed else { return Ok(()) };
            // Pools test a connection only after it has been idle for a moment.
            testbed.wait(Span::from_secs(1))?;
            let record = self.run_once(&schedule, profile)?;
            if record.attempts.iter().map(Attempt::ending).eq(profile.answers.iter().copied()) {
                return Ok(());
            }
            if record.attempts.iter().any(|attempt| attempt.answer.is_none()) {
                break;
            }
        }
        self.testbed = None;
        Ok(())
    }
}

/// Whether a service has refused a request without a statement. Then the other process cannot be the reason.
fn is_turned_away(run: &RunRecord) -> bool {
    run.attempts.iter().enumerate().any(|(index, attempt)| {
        matches!(attempt.ending(), Ending::Status(400..500))
            && run.steps(index).next().is_none()
            && run.attempts.iter().all(|it| !it.shares_process)
    })
}
