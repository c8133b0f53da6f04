//! Turns the findings of a search into a report.

use super::cause::Cause;
use super::findings::{Findings, OutcomeFinding};
use super::parts::{ANSWERS, KEY_COLUMN, PartKind};
use super::plan::{MAX_REPEATS, keeps_data_in_redis};
use super::story::story;
use super::wording::{answers, cure, headline, list, needs, why_and_cure};
use crate::fault::FaultType;
use crate::record::{Answer, Attempt, RunRecord};
use crate::schedule::Schedule;
use crate::words::{in_words_of, kind_noun, shorten, time};
use fencepost_model::{Span, UseCase, property_name};
use fencepost_report::program::{TryFinding, TryReport};
use std::collections::BTreeSet;

/// The most masked columns that the first lines of a report name.
const MAX_NAMED: usize = 6;
pub(crate) const MAX_SENTENCE_CHARS: usize = 600;

/// The things that a report needs besides the findings.
#[derive(Clone, Debug, Default)]
pub struct ReportSetting {
    pub command: String,
    /// The command-line options that repeat this setup, each followed by a space.
    pub options: String,
    /// Says what each copy is given to do, such as ` that each get POST /buy`.
    pub work: String,
    pub use_case: Option<UseCase>,
    /// The real time that each run has taken so far; `None` before the first.
    pub time_per_run: Option<Span>,
}

impl Findings {
    pub fn report(&self, setting: &ReportSetting) -> TryReport {
        let mut groups: Vec<Vec<&OutcomeFinding>> = Vec::new();
        for finding in self.sorted() {
            let is_like = |it: &OutcomeFinding| {
                it.group() == finding.group() && self.policy.fails(it) == self.policy.fails(finding)
            };
            match groups.iter_mut().find(|group| is_like(group[0])) {
                Some(group) => group.push(finding),
                None => groups.push(vec![finding]),
            }
        }
        let first = self.reference.first().cloned().unwrap_or_default();
        let servers = self.reference.all().map(|run| &run.servers).max_by_key(|servers| servers.len());
        let servers = servers.filter(|it| !it.is_empty()).map(|it| format!(", with {}", list(it.clone())));
        let copies = if first.attempts.len() == 1 {
            "1 copy".to_owned()
        } else {
            format!("{} copies", first.attempts.len())
        };
        TryReport {
            command: setting.command.clone(),
            setting: format!(
                "{copies} of `{}`{}{}",
                setting.command,
                setting.work,
                servers.unwrap_or_default()
            ),
            calm: shorten(&self.without_overlap(&first), MAX_SENTENCE_CHARS),
            findings: groups.iter().map(|group| self.entry(group, setting)).collect(),
            tolerance: self.tolerance(),
            advised: None,
            tried: self.tried_kinds(),
            untried: self.untried(),
            unclear: self
                .unclear
                .iter()
                .map(|it| shorten(it, MAX_SENTENCE_CHARS))
                .chain(self.unfinished(setting))
                .collect(),
            is_complete: self.is_complete(),
            masked: self.masked(),
            runs: self.tried.len(),
            contacts: self.touched.contacts.iter().cloned().collect(),
            files: self.touched.files.iter().cloned().collect(),
        }
    }

    /// The entry for the run that `--replay` has named, if nothing went wrong in it.
    pub fn harmless_replay(&self) -> Option<TryFinding> {
        let story = story(self.replayed.as_ref()?, None, &self.reference);
        Some(TryFinding { what: "nothing went wrong in this run".to_owned(), story, ..TryFinding::default() })
    }

    /// The entry for findings with one cause. The first of them is shown.
    fn entry(&self, group: &[&OutcomeFinding], setting: &ReportSetting) -> TryFinding {
        let (finding, cause) = (group[0], group[0].cause());
        let is_harm = self.policy.fails(finding);
        let what = shorten(&headline(finding, &self.reference), MAX_SENTENCE_CHARS);
        let is_lost = what.ends_with("an update was lost") || what.contains("twice");
        let needs = needs(finding);
        TryFinding {
            is_harm,
            is_notable: true,
            is_accepted: cause.is_some() && !is_harm,
            what: if is_lost {
                in_words_of(setting.use_case, property_name::NO_LOST_UPDATE, what)
            } else {
                what
            },
            after: vec![needs.clone()],
            faults: vec![finding.run.schedule.fault().map_or("none", |it| it.kind().name()).to_owned()],
            repeat: format!(
                "fencepost try {}--replay {} -- {}",
                setting.options, finding.run.schedule, setting.command
            ),
            story: story(&finding.run, Some(finding), &self.reference),
            picture: String::new(),
            cure: matches!(cause, Some(Cause::LeaseRanOut | Cause::LockLost)).then_some("fencing"),
            names: group.iter().map(|finding| finding.name.clone()).collect(),
            needs: Some(needs),
            why: cause.map(|cause| why_and_cure(cause).0.to_owned()),
            remedy: cause.map(|cause| cure(cause, finding).to_owned()),
        }
    }

    fn without_overlap(&self, first: &RunRecord) -> String {
        let parts = self.reference.parts(first).into_iter().filter(|(_, part)| part.kind.is_data());
        let (calls, data): (Vec<_>, Vec<_>) = parts.partition(|(_, part)| part.kind == PartKind::Calls);
        let ends = match first.attempts.first().and_then(Attempt::answer) {
            Some(Answer::Exit(_)) => format!("end with {}", answers(first).replace("exit ", "code ")),
            _ => format!("answer {}", answers(first)),
        };
        let work = [("change", data), ("send", calls)].into_iter().filter(|(_, parts)| !parts.is_empty());
        let work = work.map(|(verb, parts)| {
            format!("; they {verb} {}", some_of(parts.into_iter().map(|it| it.0).collect()))
        });
        let work: String = work.collect();
        let masked = match self.masked() {
            masked if masked.is_empty() => String::new(),
            masked => format!(" Not compared, because they vary: {}.", some_of(masked)),
        };
        let cold = if self.is_cold {
            " Each run starts the service anew, so that it remembers no earlier request."
        } else {
            ""
        };
        format!("One after the other, they {ends}{work}.{masked}{cold}")
    }

    /// The columns of the outcome that are masked as noise.
    fn masked(&self) -> Vec<String> {
        let parts = self.reference.usual().flat_map(|run| self.reference.parts(run));
        let data: BTreeSet<String> =
            parts.filter(|(name, part)| part.kind.is_data() && name != ANSWERS).map(|it| it.0).collect();
        let columns = self.reference.noise.columns.iter().filter(|(part, _)| data.contains(part));
        let name = |(part, column): &(String, String)| match column.as_str() {
            KEY_COLUMN => format!("the name of {part}"),
            column if part.contains(' ') => format!("{column} of {part}"),
            column => format!("{part}.{column}"),
        };
        columns.map(name).collect()
    }

    /// The findings in which a lease ran out, or a waiter gave up.
    fn late(&self) -> impl Iterator<Item = &OutcomeFinding> {
        self.sorted().into_iter().filter(|finding| finding.shortest_delay.is_some())
    }

    /// The longest pause that does no damage and the shortest that does; `None` if no lease ran out.
    pub fn margin(&self) -> Option<(Span, Span)> {
        self.late().filter_map(|it| it.margin).min().zip(self.late().filter_map(|it| it.shortest_delay).min())
    }

    fn tolerance(&self) -> Option<String> {
        // A margin would be a false comfort if an order alone does damage.
        let is_broken = |it: &&OutcomeFinding| it.cause().is_some() && it.need() <= super::plan::Need::Order;
        let (safe, harmful) = self.margin().filter(|_| !self.sorted().iter().any(is_broken))?;
        let place = if self.is_complete() && self.replayed.is_none() {
            "at any place"
        } else {
            "at the places tried"
        };
        let floor =
            self.policy.floor.map(|floor| format!(" The floor is {}.", time(floor))).unwrap_or_default();
        let safe = Span::from_millis(safe.as_millis());
        Some(format!(
            "Safe up to a pause of {} {place}; broken from {} on.{floor}",
            time(safe),
            time(harmful)
        ))
    }

    fn tried_kinds(&self) -> Vec<String> {
        let count = |kind: Option<FaultType>| {
            self.tried.iter().filter(|it| it.fault().map(|fault| fault.kind()) == kind).count()
        };
        let orders = match count(None) {
            0 => None,
            1 => Some("1 order".to_owned()),
            orders => Some(format!("{orders} orders")),
        };
        let faults =
            FaultType::ALL.into_iter().map(|kind| (kind, count(Some(kind)))).filter(|(_, count)| *count > 0);
        orders
            .into_iter()
            .chain(faults.map(|(kind, count)| format!("{count} {}", kind_noun(kind, count))))
            .collect()
    }

    fn untried(&self) -> Option<String> {
        let has_loop = self.reference.pace().counts.values().any(|count| *count > MAX_REPEATS + 1);
        let is_emptied =
            |it: &Schedule| it.fault() == Some(crate::fault::InjectedFault::Restart { keeps_data: false });
        let keeps_data = self.reference.longest_lease().is_some() && keeps_data_in_redis(&self.reference);
        let unused: Vec<String> = self.unused_names().into_iter().map(|name| format!("`{name}`")).collect();
        let store = "The store never restarted, and only `--after COMMAND` can check its data.";
        let stamps: Vec<String> =
            self.reference.noise.stamps.iter().map(|(part, column)| format!("{part}.{column}")).collect();
        let sentences = [
            (!stamps.is_empty()).then(|| {
                format!("Not compared, because a late copy sets them without overlap too: {}.", list(stamps))
            }),
            self.reference.usual().any(super::stores::is_used).then(|| store.to_owned()),
            has_loop.then(|| {
                format!(
                    "Of a statement in a loop, only the first {MAX_REPEATS} repeats and the last were places."
                )
            }),
            (keeps_data && !self.tried.iter().any(is_emptied) && !self.has_damage()).then(|| {
                "Redis never lost its data, because no lock protects what is stored there.".to_owned()
            }),
            (!unused.is_empty() && self.is_complete())
                .then(|| format!("Accepted, but not found: {}.", list(unused))),
        ];
        let sentences: Vec<String> = sentences.into_iter().flatten().collect();
        (!sentences.is_empty() && self.replayed.is_none()).then(|| sentences.join(" "))
    }

    /// Says which of the planned runs are missing.
    fn unfinished(&self, setting: &ReportSetting) -> Vec<String> {
        let (tried, planned, missed) = (self.tried.len(), self.planned, self.missed);
        let is_broken = self.sorted().first().is_some_and(|finding| self.policy.fails(finding));
        let rest = setting
            .time_per_run
            .map(|each| each.saturating_mul(planned.saturating_sub(tried + missed) as u64));
        let sentences = [
            (!self.is_complete())
                .then(|| fencepost_report::program::unfinished(tried, planned, is_broken, rest)),
            missed_runs(missed, planned),
        ];
        sentences.into_iter().flatten().collect()
    }
}

/// Says that runs did not get to their place; `None` if all did.
pub(crate) fn missed_runs(missed: usize, planned: usize) -> Option<String> {
    let reason = "the program does not repeat its statements";
    (missed > 0).then(|| format!("{missed} of {planned} runs did not get to their place, because {reason}"))
}

/// Lists the first few names.
pub(crate) fn some_of(mut names: Vec<String>) -> String {
    if names.len() > MAX_NAMED {
        let more = names.split_off(MAX_NAMED - 1).len();
        names.push(format!("{more} more"));
    }
    list(names)
}
