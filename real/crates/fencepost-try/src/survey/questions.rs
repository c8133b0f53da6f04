//! The runs that answer each question of the survey.

use super::LibrarySurvey;
use super::experiment::InjectionPoint::{Reply, Request};
use super::experiment::{Experiment, InjectionPoint, Step, Trial};
use super::observed::{
    Consequence, ERROR, LOST, RELEASE_FAILED, WORKING, WRITTEN, fault_at, format_tenths, has_crashed,
    is_harmed, kept_lock, printed, resumed_at, written_lines,
};
use crate::fault::{InjectedFault, OUTAGE};
use crate::words::time;
use fencepost_findings::survey::SurveyGrade::{Broken, Disrupted, Fine, NotTried};
use fencepost_findings::survey::{LibraryDefect, SurveyGrade, SurveyQuestion, SurveyedStore};
use fencepost_model::Span;
use std::io;
use std::rc::Rc;

const SHORT_WORK: Span = Span::from_millis(500);

/// One cell of the survey's table: a library's answer to a question, and the runs that support it, worst
/// first.
pub(super) struct Cell {
    pub grade: SurveyGrade,
    pub text: String,
    pub trials: Vec<Trial>,
}

impl Cell {
    fn of(grade: SurveyGrade, text: impl Into<String>, trials: impl Into<Vec<Trial>>) -> Cell {
        Cell { grade, text: text.into(), trials: trials.into() }
    }

    fn worst(trials: impl Into<Vec<Trial>>) -> Cell {
        let mut trials = trials.into();
        trials.sort_by_key(|trial| std::cmp::Reverse(trial.consequence));
        let worst = trials[0].consequence;
        Cell::of(worst.grade(), worst.descriptions().0, trials)
    }
}

/// Runs two copies that work equally long, without any fault. The verdict comes from what they print, because
/// a lock that fails here may not be recognised as one.
pub(super) fn no_fault(survey: &LibrarySurvey<'_>) -> io::Result<Cell> {
    let work = survey.worker.work.unwrap_or(SHORT_WORK);
    let experiment = Experiment::unchecked(&[work], survey, &survey.worker.command, work, "")?;
    if experiment.baseline.events.iter().all(|event| event.step().is_none()) {
        return Err(io::Error::other("the program sent no command to Redis"));
    }
    let what = format!("Each copy works for {}, without any fault", time(work));
    let mut trial = experiment.without_fault(&what)?;
    let (grade, (text, result)) = match written_lines(&trial.run)[..] {
        [] => (Broken, ("nobody gets the lock".to_owned(), "No copy could do its work.")),
        [first, second] if first == second => (Broken, Consequence::LostUpdate.descriptions()),
        _ if trial.consequence == Consequence::Recovers => return Ok(Cell::of(Fine, "works", [trial])),
        _ => (trial.consequence.grade(), trial.consequence.descriptions()),
    };
    trial.reported.summary = format!("{what}. {result}");
    trial.defects = vec![LibraryDefect::WithoutFault];
    Ok(Cell::of(grade, text, [trial]))
}

/// The library being surveyed, with the fault-free runs of its worker program.
pub(super) struct SurveyedLibrary<'a> {
    survey: &'a LibrarySurvey<'a>,
    short: Rc<Experiment>,
    /// The experiment in which the work takes longer than the lease.
    long: Rc<Experiment>,
    /// The experiment in which the work takes half a lease, but at most ten seconds.
    steady: Rc<Experiment>,
    /// A duration that is long enough for the server to expire any lease that is not renewed.
    beyond_lease: Span,
}

impl<'a> SurveyedLibrary<'a> {
    pub fn new(survey: &'a LibrarySurvey<'a>) -> io::Result<SurveyedLibrary<'a>> {
        let with_work = |work| Experiment::new(survey, &survey.worker.command, work, "");
        let short = with_work(SHORT_WORK)?;
        let baseline = short.without_fault("The run without faults is not clean")?;
        if baseline.consequence != Consequence::Recovers {
            return Err(io::Error::other(format!(
                "{} See `{}`",
                baseline.reported.summary, baseline.reported.command
            )));
        }
        let beyond_lease = short.long_pause();
        let long = with_work(Span(beyond_lease.0 / 2 * 3))?;
        let steady = with_work(Span(beyond_lease.0 / 2).min(Span::from_secs(10)))?;
        Ok(SurveyedLibrary { survey, short, long, steady, beyond_lease })
    }

    pub fn ask(&self, question: SurveyQuestion) -> io::Result<Cell> {
        let restart = |keeps_data, how| {
            let (at, server) = self.lock_server();
            let what = format!("{server} restarts {how} its data while w1 works");
            Ok(Cell::worst([self.steady.with(InjectedFault::Restart { keeps_data }, at, &what)?]))
        };
        match question {
            SurveyQuestion::LongWork => self.long_work(),
            SurveyQuestion::Pause => self.pause(),
            SurveyQuestion::Told => self.notice_of_loss(),
            SurveyQuestion::DeadHolder => self.dead_holder(),
            SurveyQuestion::Token => self.token(),
            SurveyQuestion::LateGrant => self.late_grant(),
            SurveyQuestion::LateRelease => self.late_release(),
            SurveyQuestion::LostReply => {
                self.at_each_request(InjectedFault::Cut, Reply, "The connection breaks before the reply to")
            }
            SurveyQuestion::ErrorReply if !self.short.has_lock_key() => {
                Ok(Cell::of(NotTried, "not tried", []))
            }
            SurveyQuestion::ErrorReply => {
                self.at_each_request(InjectedFault::Error, Request, "Redis answers `READONLY` to")
            }
            SurveyQuestion::Outage => self.outage(),
            SurveyQuestion::Restart => restart(true, "with"),
            SurveyQuestion::DataLoss => restart(false, "without"),
            SurveyQuestion::Failover => self.failover(),
            SurveyQuestion::Clock => self.clock(),
            SurveyQuestion::NoFault => no_fault(self.survey),
        }
    }

    /// The time from the start of the work to the first renewal; `None` if no lease is renewed.
    fn renews_after(&self) -> Option<Span> {
        self.short.lease().filter(|_| !is_harmed(&self.long.baseline))?;
        Some(self.long.place(Request(Step::Renewal))?.at.since(printed(&self.long.baseline, 0, WORKING)?))
    }

    /// The place at which a fault hits a server that keeps the lock, and the name of that server in a
    /// sentence. With Redlock, the server that is read keeps no lock.
    fn lock_server(&self) -> (InjectionPoint, &'static str) {
        match self.survey.worker.store {
            SurveyedStore::Redlock => (Reply(Step::Acquire), "One server"),
            _ => (Reply(Step::Read), "The server"),
        }
    }

    fn at_renewal(&self, fault: InjectedFault, at: InjectionPoint, what: &str) -> io::Result<Option<Trial>> {
        if self.renews_after().is_none() {
            return Ok(None);
        }
        let mut trial = self.long.with(fault, at, &format!("{what} a renewal"))?;
        let is_silent =
            trial.consequence >= Consequence::TwoHolders && printed(&trial.run, 0, LOST).is_none();
        trial.defects.extend(is_silent.then_some(LibraryDefect::RenewalEnds));
        Ok(Some(trial))
    }

    fn long_work(&self) -> io::Result<Cell> {
        let mut trial =
            self.long.without_fault(&format!("w1 works for {}, without any fault", time(self.long.work)))?;
        if printed(&trial.run, 1, LOST).is_some() {
            trial.defects.push(LibraryDefect::LateStart);
            trial.reported.summary += " But w2 was told that its lock was lost as soon as it had got it.";
            return Ok(Cell::of(Disrupted, "renewed, but the waiter is aborted", [trial]));
        }
        let text = match trial.consequence {
            Consequence::Recovers if self.renews_after().is_some() => "lease is renewed",
            Consequence::Recovers => "no lease",
            Consequence::LostUpdate if printed(&trial.run, 0, RELEASE_FAILED).is_some() => {
                "update lost, error at release"
            }
            Consequence::LostUpdate => "update lost, no error",
            _ => return Ok(Cell::worst([trial])),
        };
        Ok(Cell::of(trial.consequence.grade(), text, [trial]))
    }

    fn pause(&self) -> io::Result<Cell> {
        // Inject the fault just before a renewal, when the remaining lease is shortest.
        let experiment = match self.renews_after().map(|after| after.saturating_sub(Span::from_millis(20))) {
            Some(work) => Experiment::new(self.survey, &self.survey.worker.command, work, "")?,
            None => self.short.clone(),
        };
        let what = |length| {
            format!(
                "w1 works for {}, and is then paused for {} before it writes",
                time(experiment.work),
                time(length)
            )
        };
        let paused =
            |length| experiment.with(InjectedFault::Pause(length), Request(Step::Write), &what(length));
        let mut long = paused(self.beyond_lease)?;
        if !is_harmed(&long.run) {
            return Ok(if kept_lock(&long.run) {
                Cell::of(Fine, format!("at least {}", time(self.beyond_lease)), [long])
            } else {
                Cell::worst([long])
            });
        }
        let (safe, harmful) = long.margin(self.beyond_lease)?;
        long.reported.summary +=
            &format!(" A pause of {} did no damage, and one of {} did.", time(safe), time(harmful));
        Ok(Cell::of(Fine, format_tenths(safe), [long]))
    }

    fn notice_of_loss(&self) -> io::Result<Cell> {
        let length = Span(self.beyond_lease.0 / 10 * 13);
        let what = format!(
            "While w1 works, nothing gets through between it and the lock's server for {}",
            time(length)
        );
        let at = if self.renews_after().is_some() { Request(Step::Renewal) } else { Reply(Step::Read) };
        let trial = match is_harmed(&self.long.baseline) {
            true => self.long.without_fault("The lease ends while w1 works, without any fault")?,
            false => self.long.with(InjectedFault::Silence(length), at, &what)?,
        };
        let first = |line| printed(&trial.run, 0, line);
        let lost = first(LOST).filter(|lost| first(WRITTEN).is_none_or(|written| *lost < written));
        let (grade, text) = match (lost, printed(&trial.run, 1, WORKING)) {
            (Some(lost), Some(next)) if lost > next => {
                (Disrupted, format!("{} late", format_tenths(lost.since(next))))
            }
            (Some(lost), Some(next)) => (Fine, format!("{} ahead", format_tenths(next.since(lost)))),
            (None, _) if has_crashed(&trial.run) => (Disrupted, "by a crash".to_owned()),
            (None, _) if kept_lock(&trial.run) => (Fine, "keeps the lock".to_owned()),
            _ if trial.consequence < Consequence::TwoHolders => return Ok(Cell::worst([trial])),
            _ if first(RELEASE_FAILED).or(first(LOST)).is_some() => (Broken, "after the work".to_owned()),
            _ => (Broken, "never".to_owned()),
        };
        Ok(Cell::of(grade, text, [trial]))
    }

    fn dead_holder(&self) -> io::Result<Cell> {
        let mut trial =
            self.short.with(InjectedFault::Kill, Request(Step::Write), "w1 is killed before it writes")?;
        let outcome = &trial.run;
        let after =
            printed(outcome, 1, WORKING).zip(fault_at(outcome)).map(|(next, killed)| next.since(killed));
        Ok(match after {
            Some(after) => Cell::of(Fine, format_tenths(after), [trial]),
            None if trial.consequence != Consequence::Stuck => Cell::worst([trial]),
            None if self.short.lease().is_some() => {
                trial.defects.push(LibraryDefect::NeverFree);
                Cell::of(Broken, "waiter is not woken", [trial])
            }
            // The user has asked for a lock that does not expire.
            None => Cell::of(Fine, "never: no expiry", [trial]),
        })
    }

    fn token(&self) -> io::Result<Cell> {
        let worker = self.survey.worker;
        let (Some(command), Some(token)) = (&worker.fenced, &worker.token) else {
            return Ok(Cell::of(NotTried, "not tried", []));
        };
        let what =
            format!("The token is {token}. w1 is paused for {} before it writes", time(self.beyond_lease));
        let fenced = Experiment::new(self.survey, command, SHORT_WORK, "")?;
        let trial = fenced.with(InjectedFault::Pause(self.beyond_lease), Request(Step::Write), &what)?;
        // The fencing token has proved itself only if two workers held the lock at once without doing damage.
        Ok(if trial.consequence == Consequence::TwoHolders {
            Cell::of(Fine, "yes", [trial])
        } else {
            Cell::worst([trial])
        })
    }

    fn late_grant(&self) -> io::Result<Cell> {
        if self.short.lease().is_none() {
            return Ok(Cell::of(NotTried, "no lease", []));
        }
        let what =
            format!("w1 is paused for {} before it sees that it got the lock", time(self.beyond_lease));
        let mut trial =
            self.short.with(InjectedFault::Pause(self.beyond_lease), Reply(Step::Acquire), &what)?;
        let outcome = &trial.run;
        // A worker that starts working the instant it resumes is using the expired grant, because reacquiring
        // takes at least a round trip.
        let is_at_once = resumed_at(outcome) == printed(outcome, 0, WORKING);
        let is_told = printed(outcome, 0, LOST).is_some() && printed(outcome, 0, WRITTEN).is_none();
        if is_told {
            return Ok(Cell::of(Disrupted, Consequence::HolderStops.descriptions().0, [trial]));
        }
        if !is_at_once && trial.consequence < Consequence::TwoHolders {
            return Ok(Cell::worst([trial]));
        }
        trial.defects.push(LibraryDefect::ExpiredGrant);
        trial.reported.summary = format!("{what}. It began to work although its lease had ended.");
        Ok(Cell::of(Broken, "accepted", [trial]))
    }

    /// Tests whether a release sent after the lease has expired frees the next holder's lock. If it does, a
    /// third worker gets the lock too early.
    fn late_release(&self) -> io::Result<Cell> {
        let Some(lease) = self.short.lease() else {
            return Ok(Cell::of(NotTried, "no lease", []));
        };
        // Make the waiters work long enough that the next holder still has the lock when the late release
        // arrives.
        let waiters = [self.beyond_lease.saturating_sub(lease) + Span::from_secs(3); 2];
        let three =
            Experiment::with_waiters(&waiters, self.survey, &self.survey.worker.command, SHORT_WORK, "")?;
        let what = format!(
            "While two copies wait, w1 is paused for {} before it releases the lock",
            time(self.beyond_lease)
        );
        // Redlock sends its releases at the same time, so a pause at one of them would let the others through.
        // It is paused a step earlier, where w1 has not yet printed that its work is done.
        let (at, expected) = match self.survey.worker.store {
            SurveyedStore::Redlock => (Reply(Step::Write), Some(Consequence::TwoHolders)),
            _ => (Request(Step::Release), None),
        };
        let mut trial = three.with(InjectedFault::Pause(self.beyond_lease), at, &what)?;
        let outcome = &trial.run;
        let [second, third] =
            [1, 2].map(|copy| Some(printed(outcome, copy, WORKING)?..printed(outcome, copy, WRITTEN)?));
        let resumed = resumed_at(outcome);
        let holder =
            [&second, &third].into_iter().flatten().find(|work| resumed.is_some_and(|at| work.contains(&at)));
        let last_start = printed(outcome, 1, WORKING).max(printed(outcome, 2, WORKING));
        let has_two_holders = holder
            .zip(last_start)
            .is_some_and(|(work, at)| Some(at) >= resumed && at > work.start && at < work.end);
        let (grade, text, result) = if has_two_holders
            || trial.defects.contains(&LibraryDefect::ForeignRelease)
        {
            trial.defects.push(LibraryDefect::ForeignRelease);
            (Broken, "frees another's lock", "The release removed the lock of the copy that held it by then.")
        } else if holder.is_none() {
            (NotTried, "not reached", "No other copy held the lock by then, so the run shows nothing.")
        } else if trial.consequence < Consequence::Crash || Some(trial.consequence) == expected {
            (Fine, "harmless", "The copy that held the lock by then finished its work alone.")
        } else {
            return Ok(Cell::worst([trial]));
        };
        trial.reported.summary = format!("{what}. {result}");
        Ok(Cell::of(grade, text, [trial]))
    }

    fn at_each_request(
        &self,
        fault: InjectedFault,
        at: fn(Step) -> InjectionPoint,
        what: &str,
    ) -> io::Result<Cell> {
        let mut acquire = self.short.with(fault, at(Step::Acquire), &format!("{what} the acquire"))?;
        let is_blocked = matches!(acquire.consequence, Consequence::Blocked(_) | Consequence::Stuck);
        let is_own = fault == InjectedFault::Cut && is_blocked && printed(&acquire.run, 0, ERROR).is_none();
        acquire.defects.extend(is_own.then_some(LibraryDefect::OwnKey));
        let mut trials = vec![acquire];
        trials.extend(self.at_renewal(fault, at(Step::Renewal), what)?);
        if self.short.place(at(Step::Release)).is_some() {
            trials.push(self.short.with(fault, at(Step::Release), &format!("{what} the release"))?);
        }
        Ok(Cell::worst(trials))
    }

    fn outage(&self) -> io::Result<Cell> {
        let fault = InjectedFault::Refuse(OUTAGE);
        let mut trials =
            vec![self.steady.with(fault, Reply(Step::Read), "The outage begins while w1 works")?];
        trials.extend(self.at_renewal(fault, Request(Step::Renewal), "The outage begins just before")?);
        Ok(Cell::worst(trials))
    }

    fn failover(&self) -> io::Result<Cell> {
        let experiment = match self.survey.worker.store {
            SurveyedStore::Sentinel => self.steady.clone(),
            SurveyedStore::Redis => {
                Experiment::new(self.survey, &self.survey.worker.command, self.steady.work, "--replica")?
            }
            _ => return Ok(Cell::of(NotTried, "not tried", [])),
        };
        let what = "The primary grants the lock, and dies before its replica has it";
        Ok(Cell::worst([experiment.with(InjectedFault::Failover, Request(Step::Acquire), what)?]))
    }

    fn clock(&self) -> io::Result<Cell> {
        // If the library renews its lease, use work that outlasts the lease, because setting the clock back
        // may delay a renewal.
        let renewing = if self.renews_after().is_some() { &self.long } else { &self.steady };
        let (nanos, by) = (self.beyond_lease.0 as i64, time(self.beyond_lease));
        let step = |experiment: &Rc<Experiment>, fault, whose, way| {
            experiment.with(
                fault,
                Reply(Step::Read),
                &format!("The {whose} clock jumps {by} {way} while w1 works"),
            )
        };
        let mut trials = vec![
            step(&self.steady, InjectedFault::SetClock(nanos), "holder's", "ahead")?,
            step(renewing, InjectedFault::SetClock(-nanos), "holder's", "back")?,
        ];
        // Also step the waiter's clock: a database does not expire rows, so the waiter may decide when a
        // lease has ended.
        if self.survey.worker.lease.is_some()
            && matches!(self.survey.worker.store, SurveyedStore::Mysql | SurveyedStore::Postgres)
        {
            trials.push(self.steady.with(
                InjectedFault::SetClock(nanos),
                InjectionPoint::Waiter,
                &format!("The waiter's clock is {by} ahead"),
            )?);
        }
        // Skip Consul: under the tracer, the timers of Consul 1.7 (Go 1.13) follow the wall clock, unlike in
        // production.
        if self.survey.worker.store != SurveyedStore::Consul {
            let (at, server) = self.lock_server();
            let what = format!("{server}'s clock jumps {by} ahead while w1 works");
            trials.push(self.steady.with(InjectedFault::SetStoreClock(nanos), at, &what)?);
        }
        Ok(Cell::worst(trials))
    }
}
