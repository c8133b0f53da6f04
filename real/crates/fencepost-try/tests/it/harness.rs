//! Searches a program, or runs it once.

use fencepost_findings::TryReport;
use fencepost_findings::facts::Setting;
use fencepost_machine::host::ProgramCommand;
use fencepost_model::Span;
use fencepost_try::fault::{FaultMoment, FaultType};
use fencepost_try::history::roles::{Hints, Roles};
use fencepost_try::record::{Happening, RunEvent, RunRecord, Step};
use fencepost_try::schedule::Numbered;
use fencepost_try::search::numbered::run_alone;
use fencepost_try::search::policy::Policy;
use fencepost_try::search::result::Findings;
use fencepost_try::search::{SearchHooks, TryOptions, Unjudgeable};
use fencepost_try::setup::Setup;
use fencepost_try::testbed::{Certificates, Subject, Work};
use std::io;
use std::sync::Arc;

#[derive(Clone)]
pub struct Test {
    pub setup: Setup,
    pub hints: Hints,
    pub kinds: Vec<FaultType>,
    pub depth: usize,
}

impl Test {
    /// Two copies of a program on the model of Redis, with pauses as the only faults.
    pub fn on_model(program: ProgramCommand) -> Test {
        if let Err(error) = fencepost_machine::seal::show_counter_frequency() {
            println!("without the right to mount, runs of Node may differ: {error}");
        }
        let setup = Setup { uses_model: true, ..Setup::new(vec![program; 2]) };
        Test { setup, hints: Hints::default(), kinds: vec![FaultType::Pause], depth: 0 }
    }

    pub fn on_real_redis(program: ProgramCommand) -> Test {
        let mut test = Test::on_model(program);
        test.setup.uses_model = false;
        test
    }

    fn subject(&self) -> Arc<Subject> {
        Arc::new(Subject {
            setup: self.setup.clone(),
            work: vec![Work::Run; self.setup.copies.len()],
            stubs: Vec::new(),
            mock: None,
            certificates: Certificates::new().expect("a temporary folder can be created"),
            offers_tls: Arc::default(),
            prelude: None,
            keeps_set_up: Arc::default(),
            key_names: Default::default(),
            logins: Default::default(),
            is_cold: false,
        })
    }

    pub fn try_search(&self, replay: Option<&str>) -> io::Result<Result<Findings, Unjudgeable>> {
        let search = TryOptions {
            subject: self.subject(),
            hints: Hints {
                permits: self.setup.permits,
                is_checked: self.setup.after.is_some(),
                ..self.hints.clone()
            },
            policy: Policy::default(),
            kinds: self.kinds.clone(),
            depth: self.depth,
            jobs: 1,
            replay: replay.map(str::to_owned),
            keeps_runs: false,
            grace: None,
            deeds: Vec::new(),
            is_brief: false,
            confirmed: Default::default(),
        };
        search.run(&mut SearchHooks { is_over: &|| false, is_own: &|_| true, on_progress: &mut |_| {} })
    }

    fn report(&self, replay: Option<&str>) -> TryReport {
        let findings = self.try_search(replay).expect("the runs succeed").expect("the program can be judged");
        findings.summary().report(&Setting::default())
    }

    pub fn search(&self) -> TryReport {
        self.report(None)
    }

    /// Judges the run with this name, such as `w1:8:pause:31s`.
    pub fn replay(&self, name: &str) -> TryReport {
        self.report(Some(name))
    }

    /// Lets all copies work at once with these faults, and judges nothing.
    pub fn run(&self, faults: &[&str]) -> RunRecord {
        let faults = faults.iter().map(|fault| fault.parse().expect("the fault is valid")).collect();
        let plan = Numbered { faults, stagger: None };
        run_alone(&self.subject(), &Roles::default(), plan, Span::from_secs(300)).expect("the run succeeds")
    }

    /// The place at which the first such statement of a run without faults is sent.
    pub fn place(&self, is_wanted: impl Fn(&Step) -> bool) -> FaultMoment {
        let run = self.run(&[]);
        let event = run.events.iter().find(|event| event.step().is_some_and(&is_wanted));
        run.place_of(event.expect("the program sends the statement"), true).expect("it has a place").place
    }

    /// Pauses the first holder for 45 s, just before it writes `stock`.
    pub fn pause_before_write(&self) -> TryReport {
        let writes = |step: &Step| step.keys.iter().any(|key| key.name == "stock" && key.is_written);
        self.replay(&format!("{}:pause:45s", self.place(writes)))
    }
}

/// The first finding that fails the test.
pub fn damage(report: &TryReport) -> Option<&str> {
    report.findings.first().filter(|found| found.is_harm).map(|found| found.what.as_str())
}

pub fn loses_update(report: &TryReport) -> bool {
    damage(report).is_some_and(|what| what.ends_with("an update was lost"))
}

#[track_caller]
pub fn assert_ok(report: &TryReport) {
    assert_eq!((damage(report), &report.unclear[..]), (None, &[][..]), "{:#?}", report.findings.first());
}

/// The statements of a run with the values of their keys, and the ends of the copies.
pub fn transcript(run: &RunRecord) -> Vec<String> {
    let line = |event: &RunEvent| match &event.what {
        Happening::Step(step) => {
            let values: Vec<_> = step.keys.iter().map(|key| key.after.as_ref().map(|it| &it.text)).collect();
            Some(format!("w{} sends {} {values:?}", event.attempt + 1, step.statement.text))
        }
        Happening::Answered => {
            Some(format!("w{} {:?}", event.attempt + 1, run.attempts[event.attempt].answer()))
        }
        _ => None,
    };
    run.events.iter().filter_map(line).collect()
}
