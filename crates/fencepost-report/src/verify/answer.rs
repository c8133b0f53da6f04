//! The answer for one lock.

use super::limit::{LimitReport, worst_first};
use super::promise::PromiseReport;
use crate::formatting::{as_set, counted, list};
use crate::sentence;
use fencepost_explore::harm_rank;
use fencepost_job::Safety;
use fencepost_model::property_name::{EXCLUSIVE_BELIEF, PROGRESS, SEEN_BY_CALLERS};
use fencepost_model::{Assumption, FaultKind, Gate, Offer, ServerReport, Span};
use fencepost_scenario::{FENCED, Variant};
use fencepost_sweep::{Exit, Harm, Partition};
use fencepost_verify::{BrokenPromise, Coverage, Limit, Routines, Situation, Subject, Tally};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The answer is unclear if more than one in this many runs used up its steps.
const MOST_CUT_SHORT: u64 = 20;

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct LockAnswer {
    pub name: String,
    /// The lock with its settings and its gate, as a table of a scenario file.
    pub variant: String,
    /// Whether the lock was held to the usual promises, because it states none about exclusion.
    pub usual_promises: bool,
    /// Whether those promises also count when servers crash.
    #[serde(default)]
    pub counts_crashes: bool,
    /// The faults under which the file of a real system makes its promises; `None` if it lists none.
    #[serde(default)]
    pub tolerates: Option<BTreeSet<String>>,
    /// `None` if all worlds were run.
    pub partition: Option<Partition>,
    pub broken: Vec<PromiseReport>,
    pub coverage: Coverage,
    pub required: BTreeSet<Situation>,
    /// Runs that could not be judged, and settings that were not used as given.
    pub doubts: BTreeSet<String>,
    /// Whether every repeated run went as before.
    pub repeats: bool,
    pub stopped: bool,
    /// The lease, the renewal, the servers, and the work and latency if they are given. Format 1 lacks this field and the next.
    #[serde(default)]
    pub settings: String,
    #[serde(default)]
    pub gate: Gate,
    /// The assumptions under which the lock protects data; `None` if it does not promise that.
    #[serde(default)]
    pub assumed_for_data: Option<Vec<Assumption>>,
    /// The ways in which the settings defeat themselves.
    #[serde(default)]
    pub contradictions: Vec<String>,
    /// The harms that are no bugs, the worst first.
    #[serde(default)]
    pub limits: Vec<LimitReport>,
    /// The optional reports that a service could make.
    #[serde(default)]
    pub possible_reports: BTreeSet<ServerReport>,
    /// A service's own invariants. Some run has to check each.
    #[serde(default)]
    pub invariants: BTreeSet<String>,
    /// The damage to disks that a service says it tolerates. Some run has to inject each.
    #[serde(default)]
    pub tolerated_damage: BTreeSet<String>,
    /// The reason for each finding that a system file accepts, by its name.
    #[serde(default)]
    pub accepted: BTreeMap<String, String>,
    /// The uses and checks that a system file leaves out.
    #[serde(default)]
    pub not_tried: Vec<String>,
}

fn not_tried(Subject { client, promises, .. }: &Subject) -> Vec<String> {
    let is_lacking = |offer: &Offer| match offer {
        Offer::Reentry => false,
        Offer::SecondAcquire => !client.can_enter(),
        _ => !client.offers(*offer),
    };
    let uses = list(Offer::ALL.iter().map(|(offer, ..)| *offer).filter(is_lacking).map(Offer::meaning));
    let unpromised =
        list([EXCLUSIVE_BELIEF, PROGRESS].iter().chain(SEEN_BY_CALLERS).filter(|it| !promises.contains(it)));
    let all = [
        (!uses.is_empty()).then(|| format!("{uses}: not in `offers`")),
        (!unpromised.is_empty()).then(|| format!("{unpromised}: not in `promises`")),
        (!client.is_strict).then(|| {
            "the length of waits, and loss notices after a release: they need `format = 3`".to_owned()
        }),
    ];
    all.into_iter().flatten().collect()
}

/// Whether a user's service hands out tokens that the resource ignores.
fn has_unchecked_tokens(variant: &Variant) -> bool {
    variant.kind.is_service() && variant.features().tokens && variant.gate == Gate::None
}

fn settings_of(Subject { variant, job, .. }: &Subject) -> String {
    let time = |words: &str, time: Option<Span>| time.map(|time| format!("{words} {}", as_set(time)));
    let all = [
        time("lease", variant.lease()).or(Some("no lease".to_owned())),
        time("renewed every", variant.configured_renewal()),
        time("work up to", job.work),
        time("latency up to", job.latency),
        Some(counted(variant.server_count(), "server")),
        Some(if has_unchecked_tokens(variant) {
            format!("no fencing (`{}{FENCED}` checks the tokens)", variant.descriptor.name)
        } else if variant.gate == Gate::None {
            "no fencing".to_owned()
        } else {
            format!("gate {}", variant.gate.word())
        }),
    ];
    Vec::from_iter(all.into_iter().flatten()).join(", ")
}

impl LockAnswer {
    pub fn of(subject: &Subject, tally: &Tally, broken: &[BrokenPromise], limits: &[Limit]) -> LockAnswer {
        let unused = subject.variant.unused.iter().filter(|it| it.matters);
        let mut doubts: BTreeSet<String> =
            unused.map(|it| format!("{} is not used as given: {}", it.key, it.why)).collect();
        if let Some((case, reason)) = &tally.unjudged {
            doubts.insert(format!("in {case}, {}", sentence::why(reason)));
        }
        doubts.extend(subject.not_taken.iter().cloned());
        let mut limits = worst_first(limits.iter().map(LimitReport::of).collect());
        for limit in limits
            .iter_mut()
            .filter(|it| has_unchecked_tokens(&subject.variant) && it.harm() <= Harm::Exclusion)
        {
            "check the tokens".clone_into(&mut limit.cure);
        }
        let is_lost = broken.is_empty() && tally.broken_count() > 0;
        LockAnswer {
            name: subject.variant.name.clone(),
            variant: subject.table.trim().to_owned(),
            usual_promises: subject.has_usual_promises,
            counts_crashes: subject.is_service(),
            tolerates: subject
                .tolerates
                .as_ref()
                .map(|all| all.iter().map(|it| it.word().to_owned()).collect()),
            partition: None,
            broken: broken.iter().map(PromiseReport::of).collect(),
            coverage: tally.coverage.clone(),
            required: Situation::required_of(subject),
            doubts,
            repeats: !is_lost && !tally.has_diverged,
            stopped: false,
            settings: settings_of(subject),
            tolerated_damage: subject
                .file_faults
                .iter()
                .filter(|it| **it != FaultKind::DiskError)
                .map(|it| it.word().to_owned())
                .collect(),
            accepted: subject.accepted.clone(),
            not_tried: if subject.variant.kind.is_real() { not_tried(subject) } else { Vec::new() },
            possible_reports: subject.possible_reports(),
            invariants: subject.invariants.iter().map(|it| (*it).to_owned()).collect(),
            gate: subject.variant.gate,
            assumed_for_data: subject.assumed_for_data(),
            contradictions: subject.contradictions.clone(),
            limits,
        }
    }

    /// Fills in what an answer of format 1 has only in its variant and its coverage.
    pub fn migrate(&mut self) {
        if self.settings.is_empty() && self.broken.is_empty() {
            let gate = self.variant.lines().find_map(|line| line.strip_prefix("gate = "));
            self.gate = gate.and_then(|word| Gate::of(word.trim_matches('"'))).unwrap_or_default();
            self.limits = worst_first(LimitReport::of_coverage(&self.coverage));
        }
    }

    pub fn has_failed(&self) -> bool {
        !self.broken.is_empty() || !self.contradictions.is_empty()
    }

    /// Adds another part's answer for the same lock. Of each cause, the run with the fewest faults stays.
    pub fn merge(&mut self, other: LockAnswer) {
        self.coverage.merge(other.coverage);
        self.doubts.extend(other.doubts);
        (self.repeats, self.stopped) = (self.repeats && other.repeats, self.stopped || other.stopped);
        self.broken.extend(other.broken);
        let limits = self.limits.drain(..).chain(other.limits).filter(|_| self.broken.is_empty());
        self.limits = worst_first(limits.collect());
        self.broken.sort_by_key(|it| (harm_rank(&it.property), it.property.clone(), it.needs.len()));
        for found in std::mem::take(&mut self.broken) {
            if !self.broken.iter().any(|known| known.covers(&found)) {
                self.broken.push(found);
            }
        }
    }

    /// The reasons why the lock has not earned a pass. A part leaves the situations to the whole.
    pub fn unclear(&self) -> Vec<String> {
        let untried = self.tolerates.iter().flat_map(|all| all.difference(&self.coverage.survived));
        let untried = untried.chain(self.tolerated_damage.difference(&self.coverage.inside.faults));
        let missing = self.required.difference(&self.coverage.reached).map(|it| it.meaning().to_owned());
        let missing = Vec::from_iter(missing.chain(untried.map(|fault| format!("a tolerated `{fault}`"))));
        // A longer search does not help if no run could start.
        let is_blocked = self.coverage.simulated_millis == 0 && !self.doubts.is_empty();
        let Routines { planned, runs, .. } = self.coverage.routines;
        let needs_all = !is_blocked && self.partition.is_none() && self.broken.is_empty();
        let own = [
            (!self.repeats)
                .then(|| "a run did not repeat: the lock depends on something outside its plan".to_owned()),
            (self.coverage.cut_short * MOST_CUT_SHORT > self.coverage.runs && self.broken.is_empty()).then(
                || match self.coverage.accepted.is_empty() {
                    true => {
                        "too many runs were too long to judge to their end; try a shorter lease and time-outs"
                            .to_owned()
                    }
                    false => {
                        "too many runs were cut short, by an accepted failure or by their length".to_owned()
                    }
                },
            ),
            self.stopped.then(|| "the search was stopped before its end".to_owned()),
            (runs < planned && needs_all).then(|| {
                format!(
                    "only {runs} of {planned} fixed scenarios were run; search longer with `--effort` or `--for`"
                )
            }),
            (!missing.is_empty() && needs_all).then(|| {
                format!("no run reached {}; search longer with `--effort` or `--for`", list(missing))
            }),
        ];
        let unchecked = self
            .invariants
            .difference(&self.coverage.promises)
            .filter(|_| self.partition.is_none() && self.broken.is_empty());
        let unchecked = unchecked.map(|name| {
            format!("the invariant `{name}` was never checked; pass a value of its type to `report_state`")
        });
        own.into_iter().flatten().chain(unchecked).chain(self.doubts.iter().cloned()).collect()
    }

    /// The answer as one line of JSON, without its pictures.
    pub fn line(&self, exit: Exit) -> String {
        let mut plain = self.clone();
        plain.broken.iter_mut().for_each(|it| it.picture.clear());
        plain.limits.iter_mut().for_each(|it| (it.run, it.picture) = Default::default());
        let mut value = serde_json::json!(crate::json::Numbered::new(plain));
        (value["exit"], value["unclear"]) = (exit.code().into(), self.unclear().into());
        value["data"] = match self.data_safety().0 {
            Safety::Safe => "safe",
            Safety::NotSafe(_) => "unsafe",
            Safety::NotKnown => "unknown",
        }
        .into();
        format!("{value}\n")
    }
}
