//! Runs the races of a session on services that stay up: all orders, and then all faults.

use super::lanes::in_lanes;
use super::races::{Race, Start};
use super::record::Recording;
use crate::fault::FaultType;
use crate::search::result::Findings;
use crate::search::{Later, Pool, SearchHooks, TryOptions, Unjudgeable};
use crate::testbed::{PreparedData, Work};
use fencepost_findings::causes::Cause;
use fencepost_findings::facts::Ending;
use fencepost_findings::obstacles::Obstacle;
use fencepost_findings::races::{Partner, RaceOutcome, Untested};
use fencepost_model::StopFlag;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

/// The faults that are tried on two different requests. Each has met all others in its race with itself.
const PAIR_FAULTS: [FaultType; 3] = [FaultType::Pause, FaultType::SlowWork, FaultType::Silence];

pub(super) struct Runner<'a> {
    pub options: &'a TryOptions,
    /// The state before the session.
    pub prepared: &'a Arc<PreparedData>,
    pub recording: &'a Recording,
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

/// Testbeds that run one race after the other, with what these races have left.
struct Lane {
    /// The testbeds, and those with a third copy.
    pools: [Pool; 2],
    /// The causes that were confirmed from a cold start.
    confirmed: BTreeSet<Cause>,
    /// Whether a race still has to repeat a harmless run from a cold start. That takes long, so one is the sample for all.
    needs_sample: bool,
    /// The races with harmless orders by their index, each with the runs that are left.
    waiting: BTreeMap<usize, (Begun, Later)>,
    /// The runs of the last race.
    last: Option<Findings>,
}

impl Runner<'_> {
    /// Gives `on_result` the index of each race that has a new result. Returns the runs of the last race.
    pub fn run(
        &self,
        races: &[Race],
        pools: &[Pool; 2],
        on_result: &mut dyn FnMut(usize, RaceOutcome),
    ) -> io::Result<Option<Findings>> {
        let indices = Vec::from_iter((0..races.len()).filter(|index| !races[*index].starts.is_empty()));
        let count = indices.len().clamp(1, self.options.jobs);
        let lane = |(number, (pool, larger))| Lane {
            pools: [pool, larger],
            confirmed: BTreeSet::new(),
            needs_sample: number == 0,
            waiting: BTreeMap::new(),
            last: None,
        };
        let mut lanes =
            Vec::from_iter(pools[0].split(count).zip(pools[1].split(count)).enumerate().map(lane));
        in_lanes(&mut lanes, &indices, |lane, index| self.try_orders(lane, index, &races[index]), on_result)?;
        in_lanes(&mut lanes, &indices, |lane, index| self.try_faults(lane, index), on_result)?;
        Ok(lanes.into_iter().find_map(|lane| lane.last))
    }

    /// Returns `None` if the time is over.
    fn try_orders(&self, lane: &mut Lane, index: usize, race: &Race) -> io::Result<Option<RaceOutcome>> {
        if self.has_ended() {
            return Ok(None);
        }
        let begun = match self.begin(race, &lane.pools[0]) {
            Ok(Ok(begun)) => begun,
            Ok(Err(outcome)) => return Ok(Some(outcome)),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => return Ok(None),
            Err(error) if error.kind() == io::ErrorKind::ReadOnlyFilesystem => return Err(error),
            Err(error) => return Ok(Some(RaceOutcome::Untested(Untested::BrokeDown(error.to_string())))),
        };
        let (mut begun, mut later) = self.search(lane, begun, None)?;
        if let Some(later) = later.as_mut().filter(|_| !self.is_whole) {
            later.sample.take_if(|_| !std::mem::take(&mut lane.needs_sample));
        }
        let has_all_orders = later.is_some();
        if let Some(rest) = later.take_if(|later| later.runs() == 0) {
            begun = self.search(lane, begun, Some(rest))?.0;
        }
        let outcome = begun.outcome(has_all_orders);
        match later {
            Some(later) => _ = lane.waiting.insert(index, (begun, later)),
            None => lane.last = Some(begun.findings),
        }
        Ok(Some(outcome))
    }

    /// Returns `None` if the race has no runs left, or the time is over.
    fn try_faults(&self, lane: &mut Lane, index: usize) -> io::Result<Option<RaceOutcome>> {
        let Some((mut begun, later)) = lane.waiting.remove(&index) else { return Ok(None) };
        let mut outcome = None;
        if !self.has_ended() {
            begun = self.search(lane, begun, Some(later))?.0;
            outcome = Some(begun.outcome(true));
        }
        lane.last = Some(begun.findings);
        Ok(outcome)
    }

    fn has_ended(&self) -> bool {
        (self.is_over)() || self.options.subject.setup.stop.is_raised()
    }

    /// Runs the requests without overlap, from the first state in which both do their work.
    fn begin(&self, race: &Race, pool: &Pool) -> io::Result<Result<Begun, RaceOutcome>> {
        let untested = |reason: Unjudgeable| match reason.obstacle {
            Obstacle::NeverAccepted(ending) => Untested::NeverAccepted(ending),
            obstacle => Untested::Obstacle(obstacle, reason.trouble),
        };
        let mut refusals = Vec::new();
        for start in &race.starts {
            match self.learn(race, start, pool)?.map_err(untested) {
                Ok(begun) => return Ok(Ok(begun)),
                Err(Untested::NeverAccepted(ending)) => refusals.push(ending),
                Err(reason) => return Ok(Err(RaceOutcome::Untested(reason))),
            }
        }
        // A request that succeeds may do less than in the session, as a second login does.
        let mut lesser = race.starts[0].clone();
        if race.row.partner != Partner::Itself && refusals[0] == Ending::Status(lesser.deeds[1].status) {
            lesser.deeds[1].written.clear();
            if let Ok(begun) = self.learn(race, &lesser, pool)? {
                return Ok(Ok(begun));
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

    fn learn(&self, race: &Race, start: &Start, pool: &Pool) -> io::Result<Result<Begun, Unjudgeable>> {
        let learn = |has_prelude| -> io::Result<_> {
            let (options, prepared) = self.search_of(race, start, has_prelude);
            let learned = options.learn_work(&pool.with(options.subject.clone(), prepared.clone()))?;
            Ok(learned.map(|findings| Begun { options, prepared, findings }))
        };
        match learn(false)? {
            // The service may keep its logins in memory.
            Err(reason) if matches!(reason.obstacle, Obstacle::NotRepeated { .. }) => learn(true),
            learned => Ok(learned),
        }
    }

    /// The search of a race, and the state from which its services start.
    fn search_of(&self, race: &Race, start: &Start, has_prelude: bool) -> (TryOptions, Arc<PreparedData>) {
        let (whole, home) = (self.options, &self.recording.kinds[start.home]);
        let copies = whole.subject.setup.copies.clone();
        let work = start.requests.iter().map(Work::of).cycle().take(copies.len()).collect();
        let deeds = start.deeds.iter().cloned().cycle().take(copies.len()).collect();
        let mut subject = whole.subject.with(copies, work);
        subject.prelude = has_prelude.then(|| self.recording.exchanges[..home.request].into());
        (subject.keeps_set_up, subject.key_names) = Default::default();
        let mut kinds = whole.kinds.clone();
        kinds.retain(|kind| {
            !has_prelude && (race.row.partner == Partner::Itself || PAIR_FAULTS.contains(kind))
        });
        let is_brief = !race.has_one_form && !self.is_whole;
        let prepared = home.state.as_ref().filter(|_| !has_prelude).unwrap_or(self.prepared).clone();
        (TryOptions { subject: Arc::new(subject), kinds, deeds, is_brief, ..whole.clone() }, prepared)
    }

    /// Tries the orders of a race, or else these later runs. Returns the runs that are left after harmless orders.
    fn search(
        &self,
        lane: &mut Lane,
        begun: Begun,
        later: Option<Later>,
    ) -> io::Result<(Begun, Option<Later>)> {
        let (Begun { mut options, prepared, findings }, is_broken) = (begun, StopFlag::new());
        options.confirmed.clone_from(&lane.confirmed);
        let pool = lane.pools[0].with(options.subject.clone(), prepared.clone());
        let larger =
            options.subject.with_third_copy().map(|it| lane.pools[1].with(Arc::new(it), prepared.clone()));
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
        lane.confirmed
            .extend(findings.sorted().iter().filter_map(|it| it.cause()).filter(|_| !self.is_whole));
        later.take_if(|later| is_broken.is_raised() || findings.left() > later.runs());
        Ok((Begun { options, prepared, findings }, later))
    }
}

impl Begun {
    fn outcome(&self, has_all_orders: bool) -> RaceOutcome {
        RaceOutcome::Searched { searched: Box::new(self.findings.summary()), has_all_orders }
    }
}
