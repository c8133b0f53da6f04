//! Runs the races of a session: all orders, and then all faults. The races that start from one state share a testbed.

use super::races::{Race, Start};
use super::record::Recording;
use crate::fault::FaultType;
use crate::parallel::in_parallel;
use crate::search::result::Findings;
use crate::search::{Later, Pool, SearchHooks, TryOptions, Unjudgeable};
use crate::testbed::{PreparedData, Work};
use fencepost_model::StopFlag;
use fencepost_report::program::facts::Ending;
use fencepost_report::program::obstacles::Obstacle;
use fencepost_report::program::races::{Partner, RaceOutcome, Untested};
use fencepost_wire::http::Exchange;
use std::io;
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The faults that are tried on two different requests. Each has met all others in its race with itself.
const PAIR_FAULTS: [FaultType; 3] = [FaultType::Pause, FaultType::SlowWork, FaultType::Silence];

/// A race with all that has been done about it.
pub(super) struct Entry {
    race: Race,
    next: Next,
    /// The answers of the request that was never accepted, for each start so far.
    refusals: Vec<Ending>,
    findings: Option<Findings>,
}

enum Next {
    /// The orders from the start with this index. `has_prelude` if the service keeps its logins in memory.
    Orders {
        start: usize,
        has_prelude: bool,
    },
    Faults {
        start: usize,
        later: Later,
    },
    Nothing,
}

/// The index of the kind before whose request a testbed starts, and whether it gets there by the earlier requests.
type Home = (usize, bool);

pub(super) struct Runner<'a> {
    pub options: &'a TryOptions,
    pub prepared: &'a PreparedData,
    pub recording: &'a Recording,
    pub is_over: &'a (dyn Fn() -> bool + Sync),
    /// Whether a race goes on after its first finding.
    pub is_whole: bool,
}

impl Entry {
    pub fn new(race: Race) -> Mutex<Entry> {
        let next = if race.starts.is_empty() {
            Next::Nothing
        } else {
            Next::Orders { start: 0, has_prelude: false }
        };
        Mutex::new(Entry { race, next, refusals: Vec::new(), findings: None })
    }

    fn home(&self, with_faults: bool) -> Option<Home> {
        match self.next {
            Next::Orders { start, has_prelude } => Some((self.race.starts[start].home, has_prelude)),
            Next::Faults { start, .. } if with_faults => Some((self.race.starts[start].home, false)),
            _ => None,
        }
    }

    /// Chooses another way to run a race that could not be judged; `None` if there is one, or else the result.
    fn fall_back(&mut self, (start, has_prelude): (usize, bool), reason: Unjudgeable) -> Option<RaceOutcome> {
        match reason.obstacle {
            Obstacle::NotRepeated { .. } if !has_prelude => {
                self.next = Next::Orders { start, has_prelude: true };
                return None;
            }
            Obstacle::NeverAccepted(ending) => self.refusals.push(ending),
            obstacle => return Some(RaceOutcome::Untested(Untested::Obstacle(obstacle, reason.trouble))),
        }
        if start + 1 < self.race.starts.len() {
            self.next = Next::Orders { start: start + 1, has_prelude };
            return None;
        }
        // The later request of a pair may need what the earlier one has created, but neither may just lack its login.
        let lacks_login = |ending: &Ending| matches!(ending, Ending::Status(300..=399 | 401 | 403));
        let is_doubtful =
            |(index, ending): &(usize, &Ending)| lacks_login(ending) && (*index == 0 || self.race.alters);
        Some(match (&self.race.row.partner, self.refusals.iter().enumerate().find(is_doubtful)) {
            (Partner::Itself, _) => RaceOutcome::Untested(Untested::NeverAccepted(self.refusals[0])),
            (_, Some((_, ending))) => RaceOutcome::Untested(Untested::NeverAccepted(*ending)),
            (_, None) => RaceOutcome::Apart,
        })
    }
}

fn lock(entry: &Mutex<Entry>) -> MutexGuard<'_, Entry> {
    entry.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Runner<'_> {
    /// Sends each new result with the index of its race. Returns the runs of the first race.
    pub fn run(
        &self,
        entries: Vec<Mutex<Entry>>,
        updates: Sender<(usize, RaceOutcome)>,
    ) -> io::Result<Option<Findings>> {
        let mut with_faults = false;
        while !self.has_ended() {
            let mut groups: Vec<(Home, Vec<usize>)> = Vec::new();
            for (index, entry) in entries.iter().enumerate() {
                let Some(home) = lock(entry).home(with_faults) else { continue };
                match groups.iter_mut().find(|group| group.0 == home) {
                    Some((_, members)) => members.push(index),
                    None => groups.push((home, vec![index])),
                }
            }
            if groups.is_empty() && std::mem::replace(&mut with_faults, true) {
                break;
            }
            let size = (self.options.jobs / groups.len().max(1)).max(1);
            let run = |(home, members): &(Home, Vec<usize>)| {
                self.run_group(*home, size, (members, &entries), &updates)
            };
            in_parallel(&groups, self.options.jobs, &StopFlag::new(), run, &mut |()| {})?;
        }
        Ok(entries.first().and_then(|entry| lock(entry).findings.take()))
    }

    fn has_ended(&self) -> bool {
        (self.is_over)() || self.options.subject.setup.stop.is_raised()
    }

    fn run_group(
        &self,
        (home, has_prelude): Home,
        size: usize,
        (members, entries): (&[usize], &[Mutex<Entry>]),
        updates: &Sender<(usize, RaceOutcome)>,
    ) -> io::Result<()> {
        let kind = &self.recording.kinds[home];
        let prepared = kind.state.as_deref().filter(|_| !has_prelude).unwrap_or(self.prepared);
        let prelude = has_prelude.then(|| self.recording.exchanges[..kind.request].into());
        let is_broken = Mutex::new(StopFlag::new());
        let is_over = || (self.is_over)() || is_broken.lock().is_ok_and(|flag| flag.is_raised());
        std::thread::scope(|scope| {
            // The data after a prelude differ from testbed to testbed.
            let pools = [if has_prelude { 1 } else { size }, 1]
                .map(|it| Pool::start(scope, it, (&self.options.subject, prepared), &is_over));
            for &index in members.iter().take_while(|_| !self.has_ended()) {
                let (entry, flag) = (&mut *lock(&entries[index]), StopFlag::new());
                *is_broken.lock().unwrap_or_else(PoisonError::into_inner) = flag.clone();
                let on_progress = &mut |findings: &Findings| {
                    if !self.is_whole && findings.has_leading_finding() {
                        flag.raise();
                    }
                };
                let hooks = &mut SearchHooks { is_over: &is_over, is_own: &|_| true, on_progress };
                let outcome = match self.advance(entry, &prelude, &pools, hooks) {
                    Err(error) if error.kind() == io::ErrorKind::Interrupted => None,
                    Err(error)
                        if error.kind() != io::ErrorKind::ReadOnlyFilesystem
                            && self.options.replay.is_none() =>
                    {
                        Some(RaceOutcome::Untested(Untested::BrokeDown(error.to_string())))
                    }
                    outcome => outcome?,
                };
                if flag.is_raised() {
                    entry.next = Next::Nothing;
                }
                entry.findings.take_if(|_| index > 0 && matches!(entry.next, Next::Nothing));
                outcome.into_iter().for_each(|outcome| _ = updates.send((index, outcome)));
            }
            Ok(())
        })
    }

    /// Does the next stage of a race; `None` if that gives no result yet.
    fn advance(
        &self,
        entry: &mut Entry,
        prelude: &Option<Arc<[Exchange]>>,
        [pool, larger]: &[Pool; 2],
        hooks: &mut SearchHooks<'_>,
    ) -> io::Result<Option<RaceOutcome>> {
        let next = std::mem::replace(&mut entry.next, Next::Nothing);
        let (Next::Orders { start, .. } | Next::Faults { start, .. }) = next else { return Ok(None) };
        let options = self.options_of(&entry.race, &entry.race.starts[start], prelude.clone());
        let pool = pool.with_subject(options.subject.clone());
        let larger = options.subject.with_third_copy().map(|it| larger.with_subject(Arc::new(it)));
        let (findings, has_all_orders) = match (next, entry.findings.take()) {
            (Next::Faults { later, .. }, Some(findings)) => {
                (options.try_faults(findings, later, (&pool, larger.as_ref()), hooks)?, true)
            }
            _ => {
                let findings = match options.learn_work(&pool)? {
                    Ok(findings) => findings,
                    Err(reason) => return Ok(entry.fall_back((start, prelude.is_some()), reason)),
                };
                let (findings, later) = options.try_orders(findings, (&pool, larger.as_ref()), hooks)?;
                let has_all_orders = later.as_ref().is_some_and(|it| findings.left() <= it.runs());
                match later.filter(|_| has_all_orders) {
                    Some(later) if later.runs() == 0 => {
                        (options.try_faults(findings, later, (&pool, None), hooks)?, true)
                    }
                    Some(later) => {
                        entry.next = Next::Faults { start, later };
                        (findings, true)
                    }
                    None => (findings, false),
                }
            }
        };
        let searched = Box::new(findings.summary());
        entry.findings = Some(findings);
        Ok(Some(RaceOutcome::Searched { searched, has_all_orders }))
    }

    fn options_of(&self, race: &Race, start: &Start, prelude: Option<Arc<[Exchange]>>) -> TryOptions {
        let (whole, copies) = (self.options, self.options.subject.work.len());
        let work = start.requests.iter().map(Work::of).cycle().take(copies).collect();
        let mut subject = whole.subject.with(whole.subject.setup.copies.clone(), work);
        let is_pair = matches!(race.row.partner, Partner::Other(_));
        let mut kinds = whole.kinds.clone();
        kinds.retain(|kind| {
            prelude.is_none() && (race.row.partner == Partner::Itself || PAIR_FAULTS.contains(kind))
        });
        (subject.prelude, subject.keeps_set_up) = (prelude, Arc::default());
        let deeds = start.deeds.iter().cloned().cycle().take(copies).collect();
        TryOptions {
            subject: Arc::new(subject),
            kinds,
            deeds,
            is_brief: is_pair && !self.is_whole,
            ..whole.clone()
        }
    }
}
