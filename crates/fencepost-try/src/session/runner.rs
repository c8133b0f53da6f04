//! Runs the races of a session one after the other, on services that stay up: all orders, and then all faults.

use super::races::{Race, Start};
use super::record::Recording;
use crate::fault::FaultType;
use crate::search::result::Findings;
use crate::search::{Later, Pool, SearchHooks, TryOptions};
use crate::testbed::{PreparedData, Work};
use fencepost_model::StopFlag;
use fencepost_report::program::facts::Ending;
use fencepost_report::program::obstacles::Obstacle;
use fencepost_report::program::races::{Partner, RaceOutcome, Untested};
use std::io;
use std::sync::Arc;

/// The faults that are tried on two different requests. Each has met all others in its race with itself.
const PAIR_FAULTS: [FaultType; 3] = [FaultType::Pause, FaultType::SlowWork, FaultType::Silence];

pub(super) struct Runner<'a> {
    pub options: &'a TryOptions,
    /// The state before the session.
    pub prepared: &'a Arc<PreparedData>,
    pub recording: &'a Recording,
    /// The testbeds, and one with a third copy.
    pub pools: [Pool; 2],
    pub is_over: &'a (dyn Fn() -> bool + Sync),
    /// Whether each race gets its whole search, also after a finding.
    pub is_whole: bool,
}

/// A race that can be judged, with its results so far.
struct Begun {
    options: TryOptions,
    prepared: Arc<PreparedData>,
    findings: Findings,
}

/// Gets the index of a race and its latest result.
type OnResult<'a> = &'a mut dyn FnMut(usize, RaceOutcome);

impl Runner<'_> {
    /// Returns the runs of the last race.
    pub fn run(&self, races: &[Race], on_result: OnResult<'_>) -> io::Result<Option<Findings>> {
        let (mut waiting, mut last, mut has_sample) = (Vec::new(), None, false);
        for (index, race) in races.iter().enumerate().filter(|(_, race)| !race.starts.is_empty()) {
            if self.has_ended() {
                break;
            }
            let begun = match self.begin(race) {
                Ok(Ok(begun)) => begun,
                Ok(Err(outcome)) => {
                    on_result(index, outcome);
                    continue;
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => break,
                Err(error) if error.kind() == io::ErrorKind::ReadOnlyFilesystem => return Err(error),
                Err(error) => {
                    on_result(index, RaceOutcome::Untested(Untested::BrokeDown(error.to_string())));
                    continue;
                }
            };
            let (mut begun, mut later) = self.search(begun, None)?;
            if let Some(later) = later.as_mut().filter(|_| !self.is_whole) {
                // A cold start takes long, so one race is the sample for all.
                later.sample.take_if(|_| std::mem::replace(&mut has_sample, true));
            }
            let has_all_orders = later.is_some();
            if let Some(rest) = later.take_if(|later| later.runs() == 0) {
                begun = self.search(begun, Some(rest))?.0;
            }
            on_result(index, begun.outcome(has_all_orders));
            match later {
                Some(later) => waiting.push((index, begun, later)),
                None => last = Some(begun.findings),
            }
        }
        for (index, mut begun, later) in waiting {
            if !self.has_ended() {
                begun = self.search(begun, Some(later))?.0;
                on_result(index, begun.outcome(true));
            }
            last = Some(begun.findings);
        }
        Ok(last)
    }

    fn has_ended(&self) -> bool {
        (self.is_over)() || self.options.subject.setup.stop.is_raised()
    }

    /// Runs the requests without overlap, from the first state in which both do their work.
    fn begin(&self, race: &Race) -> io::Result<Result<Begun, RaceOutcome>> {
        let mut refusals = Vec::new();
        for start in &race.starts {
            let learn = |has_prelude| -> io::Result<_> {
                let (options, prepared) = self.search_of(race, start, has_prelude);
                let learned =
                    options.learn_work(&self.pools[0].with(options.subject.clone(), prepared.clone()))?;
                Ok(learned.map(|findings| Begun { options, prepared, findings }))
            };
            let learned = match learn(false)? {
                // The service may keep its logins in memory.
                Err(reason) if matches!(reason.obstacle, Obstacle::NotRepeated { .. }) => learn(true)?,
                learned => learned,
            };
            let reason = match learned {
                Ok(begun) => return Ok(Ok(begun)),
                Err(reason) => reason,
            };
            match reason.obstacle {
                Obstacle::NeverAccepted(ending) => refusals.push(ending),
                obstacle => {
                    return Ok(Err(RaceOutcome::Untested(Untested::Obstacle(obstacle, reason.trouble))));
                }
            }
        }
        // The later request of a pair may need what the earlier one has created, but neither may just lack its login.
        let lacks_login = |ending: &Ending| matches!(ending, Ending::Status(300..=399 | 401 | 403));
        let is_doubtful = |(index, ending): &(usize, Ending)| {
            race.row.partner == Partner::Itself || lacks_login(ending) && (*index == 0 || race.alters)
        };
        let doubtful = refusals.into_iter().enumerate().find(is_doubtful);
        Ok(Err(doubtful.map_or(RaceOutcome::Apart, |(_, ending)| {
            RaceOutcome::Untested(Untested::NeverAccepted(ending))
        })))
    }

    /// The search of a race, and the state from which its services start.
    fn search_of(&self, race: &Race, start: &Start, has_prelude: bool) -> (TryOptions, Arc<PreparedData>) {
        let (whole, home) = (self.options, &self.recording.kinds[start.home]);
        let copies = whole.subject.setup.copies.clone();
        let work = start.requests.iter().map(Work::of).cycle().take(copies.len()).collect();
        let deeds = start.deeds.iter().cloned().cycle().take(copies.len()).collect();
        let mut subject = whole.subject.with(copies, work);
        subject.prelude = has_prelude.then(|| self.recording.exchanges[..home.request].into());
        subject.keeps_set_up = Arc::default();
        let mut kinds = whole.kinds.clone();
        kinds.retain(|kind| {
            !has_prelude && (race.row.partner == Partner::Itself || PAIR_FAULTS.contains(kind))
        });
        let is_brief = !race.has_one_form && !self.is_whole;
        let prepared = home.state.as_ref().filter(|_| !has_prelude).unwrap_or(self.prepared).clone();
        (TryOptions { subject: Arc::new(subject), kinds, deeds, is_brief, ..whole.clone() }, prepared)
    }

    /// Tries the orders of a race, or else these later runs. Returns the runs that are left after harmless orders.
    fn search(&self, begun: Begun, later: Option<Later>) -> io::Result<(Begun, Option<Later>)> {
        let (Begun { options, prepared, findings }, is_broken) = (begun, StopFlag::new());
        let pool = self.pools[0].with(options.subject.clone(), prepared.clone());
        let larger =
            options.subject.with_third_copy().map(|it| self.pools[1].with(Arc::new(it), prepared.clone()));
        let hooks = &mut SearchHooks {
            is_over: &|| (self.is_over)() || is_broken.is_raised(),
            is_own: &|_| true,
            on_progress: &mut |findings| {
                if !self.is_whole && findings.has_leading_finding() {
                    is_broken.raise();
                }
            },
        };
        let (findings, mut later) = match later {
            Some(later) => (options.try_faults(findings, later, (&pool, larger.as_ref()), hooks)?, None),
            None => options.try_orders(findings, (&pool, larger.as_ref()), hooks)?,
        };
        later.take_if(|later| is_broken.is_raised() || findings.left() > later.runs());
        Ok((Begun { options, prepared, findings }, later))
    }
}

impl Begun {
    fn outcome(&self, has_all_orders: bool) -> RaceOutcome {
        RaceOutcome::Searched { searched: Box::new(self.findings.summary()), has_all_orders }
    }
}
