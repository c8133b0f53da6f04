//! Describes the results of a search in words, for the report.

pub(crate) mod wording;

use crate::fault::{FaultType, PlacedFault};
use crate::footprint::Touched;
use crate::lock_search::finding::{JudgedRun, ProgramFinding, gave_up};
use crate::lock_search::log::{LogEntry, Observation};
use crate::lock_search::obstacle::{crash_without_fault, is_sent};
use crate::lock_search::run::{RunOutcome, StopReason};
use crate::lock_search::search::{FaultFreeRun, FaultRun};
use crate::lock_search::story::story;
use crate::lock_search::tolerance::{FaultTolerance, HarmfulFault};
use crate::obstacle::describe_trouble;
use crate::output_lines::LineMeaning;
use crate::words::{copy_name, kind_noun, time, timed_fault};
use fencepost_model::{Span, UseCase};
use fencepost_report::HistoryDiagram;
use fencepost_report::program::{TryFinding, TryReport};
use std::collections::{BTreeMap, BTreeSet};
use wording::{describe, describe_for, faults_by_kind, flags};

#[derive(Debug)]
pub struct Results<'a> {
    pub command: String,
    /// The command-line options that make `fencepost try` repeat this setup, each followed by a space.
    pub options: String,
    /// The store, such as `Redis 7.0.15`.
    pub store: String,
    /// Whether the user's own check examined the data after each run.
    pub is_checked: bool,
    /// The purpose of the lock, such as a flash sale. It determines the wording of findings.
    pub use_case: Option<UseCase>,
    /// The result of `fencepost advise` for the same lock; `None` if nothing is known about it.
    pub advised: Option<AdvisedLimit>,
    baseline: &'a FaultFreeRun,
    /// Maps each finding's description to the first run that showed it, and to all combinations of faults
    /// that caused it.
    found: BTreeMap<String, (FaultRun, Vec<Vec<PlacedFault>>)>,
    tried: Vec<PlacedFault>,
    pairs: usize,
    /// The pauses, outages and other timed faults that did harm. The search for the longest harmless duration
    /// starts from these.
    pub harmful: Vec<HarmfulFault>,
    /// Whether a copy of the program renewed its lock while its work took longer than usual.
    renews_if_slow: bool,
    unclear: BTreeSet<String>,
    touched: Touched,
}

/// The longest harmless fault, as `fencepost advise` computes it from the lock's settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdvisedLimit {
    /// The longest harmless duration of the fault; `None` if it is harmless however long it lasts.
    pub longest: Option<Span>,
    /// The settings, such as `redis-py with timeout = "30s"`.
    pub settings: String,
    /// How the library was identified, such as `recognised by its scripts`.
    pub reason: &'static str,
}

impl AdvisedLimit {
    /// Compares the computed limit with the tolerance that was measured for the program.
    pub fn compared(&self, kind: FaultType, safe: Span, harmful: Span) -> String {
        let AdvisedLimit { longest, settings, reason } = self;
        let computed = longest.map_or_else(|| "no limit".to_owned(), time);
        let text = format!("`fencepost advise` computes {computed} for {settings} ({reason})");
        let longest = longest.unwrap_or(Span::LONGEST);
        let distance = safe.saturating_sub(longest).max(longest.saturating_sub(harmful));
        if distance.0 <= safe.0 / 10 {
            return format!("{text}.");
        }
        if kind != FaultType::Pause && longest > harmful {
            return format!(
                "{text}. Trust the program: `advise` assumes that an outage delays no write of the work."
            );
        }
        format!("{text}. Trust the program: its options or its version may differ from this preset.")
    }
}

impl<'a> Results<'a> {
    pub fn new(command: String, options: String, store: String, baseline: &'a FaultFreeRun) -> Results<'a> {
        let mut results = Results {
            command,
            options,
            store,
            is_checked: false,
            use_case: None,
            advised: None,
            baseline,
            found: BTreeMap::new(),
            tried: Vec::new(),
            pairs: 0,
            harmful: Vec::new(),
            renews_if_slow: false,
            unclear: BTreeSet::new(),
            touched: Touched::default(),
        };
        results.note_troubles(&baseline.outcome);
        results.unclear.extend(crash_without_fault(baseline));
        results
    }

    /// Adds a run. Returns its most severe finding if that means damage and is new.
    pub fn add(&mut self, attempt: FaultRun) -> Option<TryFinding> {
        match attempt.faults[..] {
            [] => {}
            [planned] => {
                self.tried.push(planned);
                self.renews_if_slow |=
                    planned.fault.kind() == FaultType::SlowWork && attempt.judged.has_renewals();
            }
            _ => self.pairs += 1,
        }
        self.harmful.extend(HarmfulFault::of(&attempt));
        self.note_troubles(&attempt.outcome);
        let mut is_new = None;
        for (index, finding) in attempt.judged.findings.iter().enumerate() {
            let what = describe(finding);
            if let Some((_, faults)) = self.found.get_mut(&what) {
                faults.push(attempt.faults.clone());
                continue;
            }
            if index == 0 && finding.is_harm() {
                is_new = Some(self.found(finding, &attempt, std::slice::from_ref(&attempt.faults)));
            }
            self.found.insert(what, (attempt.clone(), vec![attempt.faults.clone()]));
        }
        is_new
    }

    /// Builds the report entry for a run in which nothing went wrong.
    pub fn to_report(&self, attempt: &FaultRun) -> TryFinding {
        let what = "nothing went wrong in this run".to_owned();
        TryFinding {
            what,
            ..self.found(&ProgramFinding::Overlap, attempt, std::slice::from_ref(&attempt.faults))
        }
    }

    /// The damage that the programs do without any fault; `None` if they do none.
    fn without_any_fault(&self) -> Option<TryFinding> {
        let finding = self.baseline.judged.findings.first().filter(|finding| finding.is_harm())?;
        Some(self.found(finding, &self.baseline.clone().into(), &[Vec::new()]))
    }

    pub fn is_harmed(&self) -> bool {
        self.found.values().any(|(run, _)| run.judged.is_harmed())
    }

    pub fn program(&self, tolerance: Option<FaultTolerance>, is_complete: bool) -> TryReport {
        let mut findings: Vec<(&ProgramFinding, TryFinding)> = Vec::new();
        for (what, (attempt, faults)) in &self.found {
            let finding = attempt.judged.findings.iter().find(|finding| describe(finding) == *what);
            findings.extend(finding.map(|finding| (finding, self.found(finding, attempt, faults))));
        }
        findings.sort_by_key(|(finding, _)| *finding);
        let hints = findings.iter().filter_map(|(finding, found)| self.unclear_hint(finding, &found.what));
        let unclear: Vec<String> = self.unclear.iter().cloned().chain(hints.take(1)).collect();
        let advised =
            tolerance.and_then(|it| Some(self.advised.as_ref()?.compared(it.kind, it.safe, it.harmful)));
        let tolerance = tolerance.map(|it| {
            let (safe, harmful) = (timed_fault(it.kind, it.safe), time(it.harmful));
            // Faults are tried kind by kind, so all faults of one kind have been tried once a later kind has
            // begun.
            let are_all_tried =
                is_complete || self.tried.iter().any(|planned| planned.fault.kind() > it.kind);
            let place = match are_all_tried {
                _ if self.tried.len() == 1 || !it.is_everywhere => format!("at {}", it.place),
                true => "at any place".to_owned(),
                false => "at the places tried".to_owned(),
            };
            format!("Safe up to {safe} {place}; broken from {harmful} on.")
        });
        let without_fault = self.without_any_fault();
        TryReport {
            roles: Vec::new(),
            command: self.command.clone(),
            setting: self.setting(),
            calm: self.without_faults(),
            findings: without_fault.into_iter().chain(findings.into_iter().map(|(_, found)| found)).collect(),
            tolerance,
            advised,
            tried: self.tried(),
            untried: self.untried(),
            unclear,
            is_complete,
            masked: Vec::new(),
            runs: self.tried.len() + self.pairs,
            contacts: self.touched.contacts.iter().cloned().collect(),
            files: self.touched.files.iter().cloned().collect(),
        }
    }

    /// If it is unclear whether this finding did damage, returns a hint that names the option needed to
    /// decide.
    fn unclear_hint(&self, finding: &ProgramFinding, what: &str) -> Option<String> {
        let ask = match finding {
            _ if self.is_checked || self.is_harmed() => return None,
            ProgramFinding::LateWrite(_) | ProgramFinding::LateStatement(_) => {
                "say with `--after COMMAND` how to tell whether the data are right"
            }
            ProgramFinding::LateWork(_) => {
                "put the name of the job into `--effect` as a group `(…)`, or check the result with `--after COMMAND`"
            }
            // If the program's work is not observable, it is unknown whether the overlap did damage.
            ProgramFinding::Overlap
                if self.baseline.locks.longest_lease().is_none() && !self.baseline.locks.is_by_lines() =>
            {
                "if it is a semaphore, say so with `--permits N`; otherwise check the data with `--after COMMAND`"
            }
            ProgramFinding::Overlap if !self.has_effects() => {
                "their work is not visible here, so check it with `--after COMMAND`, or name the line that means \
                 that it is done with `--effect REGEX`"
            }
            _ => return None,
        };
        Some(format!("{what}; {ask}"))
    }

    /// Whether the work of the program copies can be observed: in Redis, in a database or in their output.
    fn has_effects(&self) -> bool {
        let is_effect = |entry: &LogEntry| {
            matches!(entry.what, Observation::Printed { meaning: LineMeaning::Effect { .. }, .. })
        };
        let history = &self.baseline.judged.history;
        !history.writes.is_empty()
            || !history.statements.is_empty()
            || self.baseline.outcome.log.iter().any(is_effect)
    }

    fn setting(&self) -> String {
        format!("{} copies of `{}`, with {}", self.baseline.outcome.copies, self.command, self.store)
    }

    fn without_faults(&self) -> String {
        let leases = self.baseline.locks.leases.iter().map(|(key, lease)| match lease {
            None if self.baseline.locks.is_by_lines() => key.text(),
            Some(lease) => format!("{} for {}", key.text(), time(*lease)),
            None => format!("{} without a lease", key.text()),
        });
        let wrong = self.baseline.judged.findings.first().map(describe);
        let wrong = wrong.or(crash_without_fault(self.baseline).map(|_| "a copy failed".to_owned()));
        let wrong = wrong.map_or("and nothing went wrong".to_owned(), |wrong| format!("but {wrong}"));
        let leases = leases.collect::<Vec<_>>().join(", ");
        let staggered = " They do not wait for a lock that is taken, so each one started when the lease before it had ended.";
        let staggered = if self.baseline.is_staggered { staggered } else { "" };
        let stopped = match self.baseline.outcome.end {
            StopReason::Complete => String::new(),
            _ => {
                let seconds = (self.baseline.outcome.ended_at.0 + 500_000_000) / 1_000_000_000;
                format!(" They did not end, and were stopped after {seconds} s.")
            }
        };
        format!("Without faults they took {leases}, {wrong}.{staggered}{stopped}")
    }

    /// Builds the report entry for a finding in `run`. `faults` lists every combination of faults that caused
    /// the finding, starting with that of `run`.
    fn found(&self, finding: &ProgramFinding, run: &FaultRun, faults: &[Vec<PlacedFault>]) -> TryFinding {
        let (FaultRun { outcome, judged, .. }, fault) = (run, flags(&faults[0]));
        TryFinding {
            is_harm: finding.is_harm(),
            is_notable: matches!(finding, ProgramFinding::Blocked(_) | ProgramFinding::RemovedForeignLock),
            what: describe_for(self.use_case, finding),
            after: faults_by_kind(faults, self.baseline.locks.store),
            faults: faults[0].iter().map(|placed| placed.fault.kind().name().to_owned()).collect(),
            repeat: format!("fencepost try {}{fault} -- {}", self.options, self.command),
            story: story(outcome, &self.baseline.locks, judged),
            picture: picture(judged),
            cure: matches!(finding, ProgramFinding::LostUpdate { .. } | ProgramFinding::LateWrite(_))
                .then_some("fencing"),
            ..TryFinding::default()
        }
    }

    fn tried(&self) -> Vec<String> {
        let kinds = FaultType::ALL.into_iter().filter_map(|kind| {
            let count = self.tried.iter().filter(|planned| planned.fault.kind() == kind).count();
            (count > 0).then(|| format!("{count} {}", kind_noun(kind, count)))
        });
        kinds.chain((self.pairs > 0).then(|| format!("{} pairs of faults", self.pairs))).collect()
    }

    /// Describes the faults that could not be tried with this program or setup; `None` if there are none.
    fn untried(&self) -> Option<String> {
        let has_renewals = !self.renews_if_slow || self.baseline.judged.has_renewals();
        let renewal = "No fault was tried during a renewal of the lock, because the work ended before the first one. Let it \
                       take longer to include that: virtual time costs nothing.";
        let cluster = "This Redis Cluster has a single node, so no node failed alone.";
        let is_cluster = is_sent(&self.baseline.outcome, b"CLUSTER");
        let lease = "Pauses were chosen for a lease of 30 s. If the lease or session lasts longer, say so with `--lease TIME`.";
        let is_guessed = self.baseline.locks.is_by_lines() && self.baseline.locks.longest_lease().is_none();
        let untried =
            [is_guessed.then_some(lease), (!has_renewals).then_some(renewal), is_cluster.then_some(cluster)];
        let untried: Vec<&str> = untried.into_iter().flatten().collect();
        (!untried.is_empty()).then(|| untried.join(" "))
    }

    fn note_troubles(&mut self, outcome: &RunOutcome) {
        self.touched.merge(&outcome.touched);
        for (copy, trouble) in &outcome.troubles {
            self.unclear.insert(describe_trouble(&copy_name(*copy), trouble));
        }
        let locks = &self.baseline.locks;
        let is_left = |(key, lease): (_, &Option<Span>)| {
            lease.is_none() && (locks.permits.is_some() || outcome.data.contains_key(key))
        };
        if locks.leases.iter().any(is_left)
            && gave_up(outcome, locks)
            && !gave_up(&self.baseline.outcome, locks)
        {
            let text =
                "a copy gave up waiting for a lock without a known lease, which may stay taken for ever";
            self.unclear.insert(text.to_owned());
        }
        if outcome.end == StopReason::Busy {
            let text =
                "a program worked or printed without ever waiting, and was stopped; give it less to do";
            self.unclear.insert(text.to_owned());
        }
    }
}

/// Draws a run in the same way as `fencepost replay`.
fn picture(judged: &JudgedRun) -> String {
    let history = &judged.history;
    let diagram = HistoryDiagram {
        title: "Who had the lock, and who thought so",
        subtitle: "",
        roster: &history.roster,
        judgement: &judged.judgement,
        history: &history.events,
        positions: &[],
        captions: &[],
    };
    diagram.figure("run")
}
