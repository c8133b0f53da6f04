//! The answer for one lock, and its exit code.

use super::promise::PromiseReport;
use crate::formatting::list;
use crate::sentence;
use fencepost_explore::harm_rank;
use fencepost_sweep::{Exit, Partition};
use fencepost_verify::{BrokenPromise, Coverage, Situation, Subject, Tally};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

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
}

impl LockAnswer {
    pub fn of(subject: &Subject, tally: &Tally, broken: &[BrokenPromise]) -> LockAnswer {
        let unused = subject.variant.unused.iter().filter(|it| it.matters);
        let mut doubts: BTreeSet<String> =
            unused.map(|it| format!("{} is not used as given: {}", it.key, it.why)).collect();
        if let Some((case, reason)) = &tally.unjudged {
            doubts.insert(format!("in {case}, {}", sentence::why(reason)));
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
        }
    }

    /// Adds another part's answer for the same lock. Of each broken promise, the run with the fewest faults stays.
    pub fn merge(&mut self, other: LockAnswer) {
        self.coverage.merge(other.coverage);
        self.doubts.extend(other.doubts);
        (self.repeats, self.stopped) = (self.repeats && other.repeats, self.stopped || other.stopped);
        self.broken.extend(other.broken);
        self.broken.sort_by_key(|it| (harm_rank(&it.property), it.property.clone(), it.needs.len()));
        let mut shown = BTreeSet::new();
        self.broken.retain(|it| {
            let is_new = shown.insert(it.property.clone());
            shown.extend(it.also.iter().filter(|_| is_new).cloned());
            is_new
        });
    }

    /// The reasons why the lock has not earned a pass. A part leaves the situations to the whole.
    pub fn unclear(&self) -> Vec<String> {
        let untried = self.tolerates.iter().flat_map(|all| all.difference(&self.coverage.survived));
        let missing = self.required.difference(&self.coverage.reached).map(|it| it.meaning().to_owned());
        let missing = Vec::from_iter(missing.chain(untried.map(|fault| format!("a tolerated `{fault}`"))));
        let own = [
            (!self.repeats)
                .then(|| "a run did not repeat: the lock depends on something outside its plan".to_owned()),
            (self.coverage.cut_short * MOST_CUT_SHORT > self.coverage.runs && self.broken.is_empty()).then(
                || {
                    "too many runs were too long to judge to their end; try a shorter lease and time-outs"
                        .to_owned()
                },
            ),
            self.stopped.then(|| "the search was stopped before its end".to_owned()),
            (!missing.is_empty() && self.partition.is_none() && self.broken.is_empty())
                .then(|| format!("no run reached {}", list(missing))),
        ];
        own.into_iter().flatten().chain(self.doubts.iter().cloned()).collect()
    }

    pub fn exit(&self) -> Exit {
        let reasons = [
            (self.stopped, Exit::Stopped),
            (!self.repeats, Exit::NotRepeated),
            (!self.broken.is_empty(), Exit::Unexpected),
            (!self.unclear().is_empty(), Exit::Unclear),
        ];
        reasons.into_iter().find(|(applies, _)| *applies).map_or(Exit::AsExpected, |(_, exit)| exit)
    }

    /// The answer as one line of JSON, without its pictures.
    pub fn line(&self) -> String {
        let mut plain = self.clone();
        plain.broken.iter_mut().for_each(|it| it.picture.clear());
        let mut value = serde_json::json!(crate::json::Numbered::new(plain));
        (value["exit"], value["unclear"]) = (self.exit().code().into(), self.unclear().into());
        format!("{value}\n")
    }
}
