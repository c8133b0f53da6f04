//! Turns the state of a search into a report.

use super::causes::Cause;
use super::facts::{
    Doubt, Ending, Found, Item, ItemKind, KEY_COLUMN, Omission, Searched, Setting, Symptom, Trigger, Wrong,
};
use super::figures::{Time, WorkerFigures, WorkerFinding};
use super::jobs::{JobFacts, JobFault};
use super::symptoms::answers;
use super::words::{MAX_SENTENCE_CHARS, list, runs_of, shorten, some_of, time, unfinished};
use super::{TryFinding, TryReport};
use fencepost_model::{Span, property_name};
use std::collections::BTreeMap;

const CHECK_STORE: &str = "the data in the store cannot be compared, so check them with `--after COMMAND`";

impl Searched {
    pub fn report(&self, setting: &Setting) -> TryReport {
        let Searched { done, planned, missed, copies, .. } = *self;
        let mut tried_counts = BTreeMap::new();
        self.tried.iter().for_each(|kind| *tried_counts.entry(*kind).or_default() += 1);
        let omissions: Vec<String> = self.omissions.iter().map(Omission::sentence).collect();
        let rest = setting.time_per_run.map(|each| each.saturating_mul(planned.saturating_sub(done) as u64));
        let reason = "the program does not repeat its statements";
        let missing = [
            (done < planned)
                .then(|| unfinished(done, planned, self.found.iter().any(|found| found.fails), rest)),
            (missed > 0)
                .then(|| format!("{missed} of {planned} runs did not get to their place, because {reason}")),
        ];
        let doubts = self.doubts.iter().map(|doubt| shorten(&doubt.sentence(), MAX_SENTENCE_CHARS));
        let servers = if self.servers.is_empty() {
            String::new()
        } else {
            format!(", with {}", list(self.servers.iter().map(ToString::to_string)))
        };
        let calm = self.job.as_ref().map_or_else(|| self.without_overlap(), JobFacts::without_faults);
        let noun = if copies == 1 { "copy" } else { "copies" };
        let program = format!("{copies} {noun} of `{}`{}", setting.command, setting.work);
        let part = setting.partition.map(|part| format!(", part {part} of the runs")).unwrap_or_default();
        TryReport {
            command: setting.command.clone(),
            setting: format!("{program}{part}{servers}"),
            whole_setting: setting.partition.map(|_| format!("{program}{servers}")),
            calm: shorten(&calm, MAX_SENTENCE_CHARS),
            findings: self.found.iter().map(|found| found.entry(setting)).collect(),
            tolerance: self
                .job
                .as_ref()
                .map_or_else(|| self.tolerance(done >= planned), |job| job.times(self.floor)),
            advised: None,
            tried: tried_counts.iter().map(|(kind, count)| runs_of(*kind, *count)).collect(),
            tried_counts,
            workers: self.job.as_ref().map(|job| WorkerFigures {
                takeover: job.takeover.map(Time::from),
                recovery: job.recovery.map(Time::from),
                times_vary: job.is_slow,
                deployment_is_kill: self.omissions.contains(&Omission::Deployments),
            }),
            untried: (!omissions.is_empty() && self.replayed.is_none()).then(|| omissions.join(" ")),
            unclear: doubts.chain(missing.into_iter().flatten()).collect(),
            is_complete: done >= planned,
            masked: self.masked.iter().map(column_name).collect(),
            roles: self.roles.clone(),
            runs: done - missed,
            contacts: self.contacts.clone(),
            files: self.files.clone(),
            races: Vec::new(),
        }
    }

    /// The entry for the run that `--replay` has named, if it has no finding; `None` in a search.
    pub fn harmless_replay(&self) -> Option<TryFinding> {
        let story = self.replayed.as_ref()?.iter().map(|line| line.step()).collect();
        Some(TryFinding { what: "nothing went wrong in this run".to_owned(), story, ..TryFinding::default() })
    }

    fn without_overlap(&self) -> String {
        let ends = match self.endings.first() {
            Some(Ending::Code(_) | Ending::Signal(_)) => {
                let label = |ending: &Ending| match ending {
                    Ending::Code(code) => format!("code {code}"),
                    other => other.label(),
                };
                format!("end with {}", list(self.endings.iter().map(label)))
            }
            _ => format!("answer {}", answers(&self.endings)),
        };
        let mut text = format!("One after the other, they {ends}");
        for (verb, is_sent) in [("change", false), ("send", true)] {
            let names = some_of(
                self.changed.iter().filter(|it| it.kind.is_sent() == is_sent).map(|it| it.name.clone()),
            );
            text.extend((!names.is_empty()).then(|| format!("; they {verb} {names}")));
        }
        text.push('.');
        if !self.masked.is_empty() {
            text += &format!(
                " Not compared, because they vary: {}.",
                some_of(self.masked.iter().map(column_name))
            );
        }
        text.extend(
            self.is_cold
                .then_some(" Each run starts the service anew, so that it remembers no earlier request."),
        );
        text
    }

    fn tolerance(&self, is_complete: bool) -> Option<String> {
        let (safe, harmful) = self.margin?;
        let place =
            if is_complete && self.replayed.is_none() { "at any place" } else { "at the places tried" };
        let floor = self.floor.map(|floor| format!(" The floor is {}.", time(floor))).unwrap_or_default();
        let safe = time(Span::from_millis(safe.as_millis()));
        Some(format!("Safe up to a pause of {safe} {place}; broken from {} on.{floor}", time(harmful)))
    }
}

fn column_name((item, column): &(Item, String)) -> String {
    let name = &item.name;
    match column.as_str() {
        "" => name.clone(),
        KEY_COLUMN => format!("the name of {name}"),
        column if name.contains(' ') => format!("{column} of {name}"),
        column => format!("{name}.{column}"),
    }
}

impl Found {
    fn entry(&self, setting: &Setting) -> TryFinding {
        let mut what = shorten(&self.symptom.sentence(), MAX_SENTENCE_CHARS);
        let is_lost = match self.symptom.difference() {
            Some(difference) => match difference.wrong {
                Wrong::Value { is_lost, .. } => is_lost,
                Wrong::Count { found, expected } => {
                    found > expected && !matches!(difference.item.kind, ItemKind::Table | ItemKind::Keys)
                }
                _ => false,
            },
            None => matches!(self.symptom, Symptom::RepeatedJob(_)),
        };
        if let Some(loss) =
            setting.use_case.and_then(|it| it.loss(property_name::NO_LOST_UPDATE)).filter(|_| is_lost)
        {
            let seen =
                self.symptom.difference().map_or(what, |it| shorten(&it.observation(), MAX_SENTENCE_CHARS));
            what = format!("{seen}: {}", loss.sentence);
        }
        let faults =
            self.faults.iter().map(|kind| kind.name()).chain(self.faults.is_empty().then_some("none"));
        let why = |cause: Cause| {
            cause.in_workers().filter(|_| self.situation.has_workers).map_or(cause.meaning(), |it| it[0])
        };
        TryFinding {
            is_harm: self.fails,
            is_notable: !matches!(self.symptom, Symptom::Noted(super::causes::Note::LeftHalfDone, _)),
            is_accepted: self.cause.is_some() && !self.fails,
            what,
            after: vec![self.trigger.sentence()],
            faults: faults.map(str::to_owned).collect(),
            repeat: format!("fencepost try {}--replay {} -- {}", setting.options, self.run, setting.command),
            story: self.story.iter().map(|line| line.step()).collect(),
            picture: String::new(),
            cure: matches!(self.cause, Some(Cause::LeaseRanOut | Cause::LockLost) if !self.situation.has_workers).then_some("fencing"),
            names: self.names.clone(),
            needs: Some(self.trigger.sentence()),
            why: self.cause.map(|cause| why(cause).to_owned()),
            remedy: self.cause.map(|cause| cause.cure(&self.situation)),
            workers: self.in_workers(),
            race: None,
        }
    }

    fn in_workers(&self) -> Option<WorkerFinding> {
        let Trigger::Job(trigger) = &self.trigger else { return None };
        Some(WorkerFinding {
            effect: match &self.symptom {
                Symptom::Job { damage, watched, .. } => damage.effect(*watched),
                other => shorten(&other.sentence(), MAX_SENTENCE_CHARS),
            },
            fault: trigger.as_ref().map_or_else(|| self.trigger.sentence(), |it| it.fault_words()),
            pause: trigger.as_ref().and_then(|it| match it.fault {
                JobFault::Pause { length, lease } => Some(lease.unwrap_or(length).into()),
                _ => None,
            }),
            places: trigger.as_ref().and_then(|it| it.places),
        })
    }
}

impl Omission {
    pub(super) fn sentence(&self) -> String {
        let quoted = |names: &[String]| some_of(names.iter().map(|name| format!("`{}`", shorten(name, 50))));
        match self {
            Omission::Stamps(columns) => format!(
                "Not compared, because timing decides whether they are set, without overlap too: {}.",
                list(columns.iter().map(column_name))
            ),
            Omission::StoreFaults => {
                "The store never restarted, and only `--after COMMAND` can check its data.".to_owned()
            }
            Omission::JobRepeats(count) => format!("Of a repeated step, only the first {count} were places."),
            Omission::Repeats(count) => {
                format!("Of a statement in a loop, only the first {count} repeats and the last were places.")
            }
            Omission::Statements(names) => {
                format!("Never held or struck, because not every run sends them: {}.", quoted(names))
            }
            Omission::DataLoss => {
                "Redis never lost its data, because no lock protects what is stored there.".to_owned()
            }
            Omission::ServerData => "The data in the lock's server were not compared.".to_owned(),
            Omission::Work => "No work was seen, so only the lock was judged.".to_owned(),
            Omission::Lease(lease) => format!(
                "Pauses were chosen for a lease of {}. If the lease or session lasts longer, say so with `--lease TIME`.",
                time(*lease)
            ),
            Omission::LaterTurns => {
                "The program does not end, so each copy was stopped when it asked for the lock again."
                    .to_owned()
            }
            Omission::OneProcess => "Races between two requests in one process were not tried.".to_owned(),
            Omission::SetUp => {
                "The first request creates tables, and the runs started with them; `--cold` searches that step too.".to_owned()
            }
            Omission::TwoProcesses => {
                "The service keeps logins in its memory, so one process got all requests, and no fault was tried.".to_owned()
            }
            Omission::Jobs => "Jobs met no fault but pauses, and jobs that are due later were not waited for.".to_owned(),
            Omission::WorkerFaults => {
                "Errors, server faults and clock steps are not tried on workers.".to_owned()
            }
            Omission::Deployments => "SIGTERM ends a copy at once, so each deployment is a kill.".to_owned(),
            Omission::SingleWorker => "A single worker ran, so nobody could take over in a pause.".to_owned(),
            Omission::Accepted(names) => format!("Accepted, but not found: {}.", quoted(names)),
            Omission::Roles(names) => format!("Given a role, but not seen: {}.", quoted(names)),
        }
    }
}

impl Doubt {
    pub fn sentence(&self) -> String {
        match self {
            Doubt::Trouble(trouble) => trouble.to_string(),
            Doubt::Overfull(count) => {
                format!("a run ended early, after {count} statements; let it poll less for the test")
            }
            Doubt::Opaque(name) => {
                format!("it is not known what `{name}` wrote; check the data with `--after COMMAND`")
            }
            Doubt::FailsAlone => {
                "no order and no fault can be judged while a copy fails by itself".to_owned()
            }
            Doubt::GuessedLock(name) => format!(
                "{name} looks like a lock, and a run leaves it as no run without overlap does; say what it is with \
                 `--role '{name}=lock'` or `=data`"
            ),
            Doubt::Unstable(name) => format!(
                "{name} differs from every run without overlap, but these differ too; `--role '{name}=noise'` leaves it out"
            ),
            Doubt::ExpiredKey(name) => format!(
                "{name} was written after a stale read, but expires too soon or varies too much to be compared; give it a \
                 longer expiry in the test, or leave it out with `--role '{name}=noise'`"
            ),
            Doubt::RefusedCall(name) => format!(
                "{name} was sent too often, but the test always refuses it; let `--stub` or `--mock` accept it, or leave \
                 it out with `--role '{name}=noise'`"
            ),
            Doubt::StoreData(None) => CHECK_STORE.to_owned(),
            Doubt::StoreData(Some(name)) => {
                format!(
                    "the message `{name}` depends on what an earlier copy has left in the store; {CHECK_STORE}"
                )
            }
            Doubt::Unconfirmed => {
                "damage in a quick run could not be confirmed with time running normally".to_owned()
            }
            Doubt::HiddenRerun => {
                "after a kill the job stayed in the queue, and skipped time may have hidden its second run"
                    .to_owned()
            }
            Doubt::NoFault => {
                "no fault was tried; workers get the faults `term`, `kill`, `cut` and `pause`".to_owned()
            }
            Doubt::UnseenWork => "two copies thought at once that they had the lock; their work is not visible here, so check it with \
                 `--after COMMAND`, or name the line that means that it is done with `--effect REGEX`".to_owned(),
            Doubt::BrokeDown(error) => format!("a run broke down: {error}"),
            Doubt::EndedEarly => {
                "the search ended before its last checks; `--for TIME` sets the limit".to_owned()
            }
        }
    }
}
