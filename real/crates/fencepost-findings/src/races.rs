//! The races of a session, and the report with one row for each.

pub use super::report::{RaceRow, RaceVerdict};

use super::facts::{Ending, Omission, Searched, Setting};
use super::obstacles::Obstacle;
use super::troubles::{Served, Trouble};
use super::words::{list, runs_of, shorten, some_of};
use super::{TryFinding, TryReport};
use fencepost_model::number_text::{counted, thousands};
use fencepost_model::shell::quoted;
use std::collections::{BTreeMap, BTreeSet};

/// The cure for a request that is answered otherwise than in its recording.
const SAME_STATE: &str = "the file has to have its cookies (in Chrome, export it \"with sensitive data\"), and \
                          `--before COMMAND` has to prepare the same users and data";

/// Everything that a session has shown so far.
#[derive(Debug, Default)]
pub struct SessionFacts {
    pub copies: usize,
    pub has_workers: bool,
    /// The number of requests, of those that write, and of the pairs that share no data.
    pub requests: usize,
    pub writing: usize,
    pub unrelated: usize,
    pub races: Vec<Raced>,
    /// The last line of a command that has failed.
    pub failure: Option<String>,
    /// The ports of the service.
    pub ports: Vec<u16>,
    pub servers: Vec<Served>,
    pub troubles: Vec<Trouble>,
    pub contacts: Vec<String>,
    pub files: Vec<String>,
    /// The patterns of `--skip`.
    pub skipped: Vec<String>,
}

#[derive(Clone, Debug)]
pub struct Raced {
    /// The method and the shape of the path, such as `POST /orders/?/cancel`.
    pub request: String,
    pub partner: Partner,
    pub outcome: RaceOutcome,
    /// The reason why a search without damage proves nothing; `None` if there is none.
    pub doubt: Option<Untested>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Partner {
    Itself,
    /// A request of the same kind with other values.
    Variant,
    Other(String),
}

#[derive(Clone, Debug)]
pub enum RaceOutcome {
    Waiting,
    /// The request got this status, and changed nothing.
    NoWrites(u16),
    /// No state of the session accepts both requests.
    Apart,
    Untested(Untested),
    Searched {
        searched: Box<Searched>,
        has_all_orders: bool,
    },
}

/// The reason why a race has no verdict.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Untested {
    /// The request fails in the session itself.
    Fails(Ending),
    /// The HAR file has another status.
    Differs {
        then: u16,
        now: u16,
    },
    /// The HAR file has a redirect to another page.
    Redirected {
        then: String,
        now: String,
    },
    /// The HAR file has another kind of answer with this status.
    OtherAnswer(u16),
    /// The recording lacks the body of the request, or a part of it.
    NoBody,
    /// The request opens a WebSocket or a stream of events, and was not sent.
    Endless,
    /// The request got this status each time, and changed nothing.
    Refused(u16),
    /// The request, or one of the two, was refused from each state that was tried.
    NeverAccepted(Ending),
    NoState,
    Obstacle(Obstacle, Option<Trouble>),
    BrokeDown(String),
}

impl Untested {
    fn sentence(&self) -> String {
        match self {
            Untested::Fails(ending) => format!("it {} in the session, without any race", ending.words(true)),
            Untested::Differs { then, now } => format!("it got {then} when it was recorded, and {now} now; {SAME_STATE}"),
            Untested::Redirected { then, now } => {
                let [then, now] = [then, now].map(|it| shorten(it, 60));
                format!("it was sent on to {then} when it was recorded, and to {now} now; {SAME_STATE}")
            }
            Untested::OtherAnswer(status) => {
                format!("it got {status} with another kind of body than when it was recorded; {SAME_STATE}")
            }
            Untested::NoBody => {
                "the file lacks its body, or a part of it such as an upload; send it from a script with `--session COMMAND`, or leave it out with `--skip`".to_owned()
            }
            Untested::Endless => {
                "it opens a WebSocket or a stream of events, which is not repeated; if that changes no data, leave it out with `--skip`".to_owned()
            }
            Untested::Refused(status) => {
                format!(
                    "it got {status} and changed nothing; let it succeed in the session, or leave it out with `--skip`"
                )
            }
            Untested::NeverAccepted(ending) => format!(
                "no state of the session lets {}; stay logged in during the session, or leave it out with `--skip`",
                format_args!("the work succeed: a request {}", ending.words(true))
            ),
            Untested::NoState => "it took a new path after many requests like it; send it earlier".to_owned(),
            Untested::Obstacle(obstacle, trouble) => {
                let (message, help) = obstacle.explain(trouble.as_ref());
                format!("{message}; {help}")
            }
            Untested::BrokeDown(error) => format!("a run broke down: {error}"),
        }
    }
}

impl Raced {
    /// The value for `--race`.
    pub fn name(&self) -> String {
        match self.partner {
            Partner::Itself => self.request.clone(),
            _ => self.title(),
        }
    }

    pub fn requests(&self) -> impl Iterator<Item = &str> {
        let other = if let Partner::Other(other) = &self.partner { Some(other.as_str()) } else { None };
        [self.request.as_str()].into_iter().chain(other)
    }

    fn with(&self) -> &str {
        match &self.partner {
            Partner::Itself => "itself",
            Partner::Variant => "another of its kind",
            Partner::Other(other) => other,
        }
    }

    fn title(&self) -> String {
        format!("{} with {}", self.request, self.with())
    }

    /// The report of this race alone; `None` if it was not searched.
    pub fn report(&self, setting: &Setting) -> Option<TryReport> {
        let RaceOutcome::Searched { searched, .. } = &self.outcome else { return None };
        let options = format!("{}--race {} ", setting.options, quoted(&self.name()));
        let mut report = searched.report(&Setting { options, time_per_run: None, ..setting.clone() });
        report.findings.extend(searched.harmless_replay().filter(|_| searched.found.is_empty()));
        report.findings.iter_mut().for_each(|finding| finding.race = Some(self.name()));
        // The table says how many runs are missing.
        if searched.done < searched.planned {
            report.unclear.remove(searched.doubts.len());
        }
        report.unclear.extend(self.doubt.iter().map(Untested::sentence));
        Some(report)
    }

    /// The row of the table, and the reasons why it is unclear.
    fn row(&self, report: Option<&TryReport>) -> (RaceRow, Vec<String>) {
        let finding = |is_wanted: fn(&&TryFinding) -> bool| {
            report?.findings.iter().find(is_wanted).map(|it| it.what.clone())
        };
        let mut unclear = report.map(|it| it.unclear.clone()).unwrap_or_default();
        let (verdict, detail) = match &self.outcome {
            RaceOutcome::Waiting => (RaceVerdict::NotReached, None),
            RaceOutcome::NoWrites(status) => (RaceVerdict::NoWrites, Some(format!("it got {status}"))),
            RaceOutcome::Apart => (RaceVerdict::Apart, None),
            RaceOutcome::Untested(reason) => {
                unclear.push(reason.sentence());
                (RaceVerdict::Unclear, None)
            }
            RaceOutcome::Searched { searched, has_all_orders } => {
                let orders = if *has_all_orders { "all orders are harmless; " } else { "" };
                let rest = format!("{orders}{} of {} runs done", searched.done, searched.planned);
                match (finding(|it| it.is_harm), finding(|it| it.is_accepted)) {
                    (harm @ Some(_), _) => (RaceVerdict::Broken, harm),
                    _ if !unclear.is_empty() => (RaceVerdict::Unclear, None),
                    _ if searched.done < searched.planned => (RaceVerdict::NotReached, Some(rest)),
                    (_, known @ Some(_)) => (RaceVerdict::Known, known),
                    _ => (RaceVerdict::Ok, None),
                }
            }
        };
        unclear.retain(|_| verdict == RaceVerdict::Unclear);
        let row = RaceRow {
            name: self.name(),
            request: self.request.clone(),
            with: self.with().to_owned(),
            verdict,
            detail,
        };
        (row, unclear)
    }
}

impl SessionFacts {
    pub fn report(&self, setting: &Setting) -> TryReport {
        let reports = Vec::from_iter(self.races.iter().map(|race| race.report(setting)));
        let searched = || reports.iter().flatten();
        let (mut races, mut reasons) = (Vec::new(), Vec::<(String, Vec<String>)>::new());
        for (race, report) in self.races.iter().zip(&reports) {
            let (row, unclear) = race.row(report.as_ref());
            for reason in unclear {
                match reasons.iter_mut().find(|(known, _)| *known == reason) {
                    Some((_, names)) => names.push(race.name()),
                    None => reasons.push((reason, vec![race.name()])),
                }
            }
            races.push(row);
        }
        races.sort_by_key(|row| row.verdict);
        let mut unclear = self.doubts();
        reasons.retain(|(reason, _)| !unclear.contains(reason));
        unclear.extend(reasons.into_iter().map(|(reason, names)| format!("{}: {reason}", some_of(names))));
        let is_idle = unclear.is_empty()
            && setting.partition.is_none()
            && races.iter().all(|it| it.verdict > RaceVerdict::Ok);
        unclear.extend(
            is_idle.then(|| "no race was run; leave out less with `--skip`, or name another".to_owned()),
        );
        let missing = races.iter().filter(|row| row.verdict == RaceVerdict::NotReached).count();
        unclear.extend((missing > 0).then(|| {
            format!(
                "{missing} of {} races were not finished in time; `--for TIME` sets the limit",
                races.len()
            )
        }));
        let mut findings = Vec::from_iter(searched().flat_map(|it| it.findings.iter().cloned()));
        findings.sort_by_key(|it| (!it.is_harm, !it.is_accepted, it.faults != ["none"]));
        let mut tried_counts = BTreeMap::new();
        searched()
            .flat_map(|it| &it.tried_counts)
            .for_each(|(kind, count)| *tried_counts.entry(*kind).or_default() += count);
        let union = |own: &[String], of: fn(&TryReport) -> &Vec<String>| {
            Vec::from_iter(searched().flat_map(of).cloned().chain(own.to_vec()).collect::<BTreeSet<_>>())
        };
        let mut roles = Vec::from_iter(searched().flat_map(|it| it.roles.iter().cloned()));
        roles.sort_by(|one, other| one.name.cmp(&other.name));
        roles.dedup();
        let part = setting.partition.map(|part| format!(", part {part} of the races")).unwrap_or_default();
        TryReport {
            command: setting.command.clone(),
            setting: self.setting(setting, &part),
            whole_setting: setting.partition.map(|_| self.setting(setting, "")),
            calm: self.calm(),
            findings,
            tried: tried_counts.iter().map(|(kind, count)| runs_of(*kind, *count)).collect(),
            tried_counts,
            untried: self.untried(),
            unclear,
            is_complete: missing == 0,
            masked: union(&[], |it| &it.masked),
            roles,
            runs: searched().map(|it| it.runs).sum(),
            contacts: union(&self.contacts, |it| &it.contacts),
            files: union(&self.files, |it| &it.files),
            races,
            ..TryReport::default()
        }
    }

    fn setting(&self, setting: &Setting, part: &str) -> String {
        let servers = list(self.servers.iter().map(ToString::to_string));
        let servers = if servers.is_empty() { servers } else { format!(", with {servers}") };
        format!(
            "{} copies of `{}` that get the requests of your session{part}{servers}",
            self.copies, setting.command
        )
    }

    fn calm(&self) -> String {
        let workers = if self.has_workers { " Workers run beside the copies." } else { "" };
        let pairs = match self.unrelated {
            0 => String::new(),
            1 => " One pair shares no data.".to_owned(),
            count => format!(" {count} pairs share no data."),
        };
        let verb = if self.writing == 1 { "writes" } else { "write" };
        format!(
            "The session has {}, {} of which {verb}.{pairs}{workers}",
            counted(self.requests as u64, "request"),
            thousands(self.writing as u64)
        )
    }

    /// The reasons why the session itself allows no `ok`.
    fn doubts(&self) -> Vec<String> {
        let failure = self.failure.iter().map(|line| format!("the session failed without any race: {line}"));
        let idle = match (self.requests, self.writing) {
            (0, _) => Some(format!(
                "no request of the session reached the service, which listens on port {}; use that port, or `$FENCEPOST_URL`",
                list(self.ports.iter().map(u16::to_string))
            )),
            (_, 0) => Some("no request of the session changed a table or key or called anybody".to_owned()),
            _ => None,
        };
        failure.chain(idle).chain(self.troubles.iter().map(Trouble::to_string)).collect()
    }

    /// The omissions of all races, each once.
    fn untried(&self) -> Option<String> {
        let searched = Vec::from_iter(self.races.iter().filter_map(|race| match &race.outcome {
            RaceOutcome::Searched { searched, .. } if searched.replayed.is_none() => {
                Some(&searched.omissions)
            }
            _ => None,
        }));
        let mut all: Vec<Omission> = Vec::new();
        for omission in searched.iter().copied().flatten() {
            let known =
                all.iter_mut().find(|it| std::mem::discriminant(*it) == std::mem::discriminant(omission));
            match (known, omission) {
                (Some(Omission::Stamps(known)), Omission::Stamps(new)) => join(known, new),
                (Some(Omission::Statements(known)), Omission::Statements(new)) => join(known, new),
                // A name that one race has used is not missing.
                (_, Omission::Accepted(_) | Omission::Roles(_) | Omission::OneProcess)
                    if !searched.iter().all(|it| it.contains(omission)) => {}
                (None, _) => all.push(omission.clone()),
                _ => {}
            }
        }
        let has = |is_wanted: fn(&Raced) -> bool| self.races.iter().any(is_wanted);
        let skipped = list(self.skipped.iter().map(|pattern| format!("`{}`", shorten(pattern, 60))));
        let own = [
            (has(|it| matches!(it.outcome, RaceOutcome::Apart)))
                .then(|| "Requests are apart if no state of the session accepts both.".to_owned()),
            (!all.contains(&Omission::OneProcess)
                && searched.iter().any(|it| it.contains(&Omission::OneProcess)))
            .then(|| "Not all pairs were also sent to one process; `--race` does that.".to_owned()),
            (!skipped.is_empty()).then(|| format!("Skipped: {skipped}.")),
            (!searched.is_empty())
                .then(|| "Requests that the session lacks, or that only read, were not raced.".to_owned()),
        ];
        let sentences = Vec::from_iter(own.into_iter().flatten().chain(all.iter().map(Omission::sentence)));
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }
}

fn join<T: Clone + Ord>(known: &mut Vec<T>, new: &[T]) {
    *known = Vec::from_iter(known.iter().chain(new).cloned().collect::<BTreeSet<T>>());
}
