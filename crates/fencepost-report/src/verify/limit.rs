//! A limit of a sound lock in words: its fault, harm, size and cure.

use super::promise::ORDINARY_TIME;
use crate::assumption_cure::fault_and_cure;
use crate::formatting::{distinct, in_words, list};
use crate::replay::{StepLimits, fault_size, story_in_a_page};
use fencepost_explore::harm_rank;
use fencepost_model::property_name::{BOUNDED_HOLD, plain_description};
use fencepost_model::{Exceeded, Quantity, Span};
use fencepost_sweep::Harm;
use fencepost_verify::{Coverage, Limit};
use serde::{Deserialize, Serialize};

pub(super) const LIMITS: &str = "these are no bugs, because the lock gives no guarantee against them. A size says where the guarantee ends, and what the saved run has; `compare` measures margins";
const NOT_KNOWN: &str = "not stored";

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct LimitReport {
    /// The exceeded assumption, or else the harm that is not promised. It tells the limits of a lock apart.
    pub name: String,
    pub fault: String,
    pub property: String,
    /// The size from which the lock promises nothing, and that in the run.
    pub size: String,
    pub cure: String,
    /// The measured excess; `None` if the lock does not promise the property.
    pub exceeded: Option<Exceeded>,
    /// The text of the file that repeats the run: a scenario, or else a plan in JSON. Empty if it is not stored.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub run: String,
    /// The story as a part of a page. Only the worst limit has one.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub picture: String,
    /// The path of that file; `None` if it was not written.
    pub kept: Option<String>,
}

impl LimitReport {
    pub(super) fn of(Limit { property, exceeded, plan, text, story }: &Limit) -> LimitReport {
        let run = text.clone().unwrap_or_else(|| serde_json::json!(plan).to_string());
        let picture = story.as_ref().map(|it| story_in_a_page(it, StepLimits::STORY)).unwrap_or_default();
        if *property == BOUNDED_HOLD && exceeded.is_none() {
            let [name, size, cure] =
                ["hung-holder", "until it wakes", "limit the time of the work"].map(str::to_owned);
            let limit = LimitReport::not_promised(property, "a hung holder".to_owned());
            return LimitReport { name, run, picture, size, cure, ..limit };
        }
        let Some(exceeded) = exceeded else {
            let (work, latency) =
                (in_words(plan.workload.hold.max()), in_words(plan.network.longest_latency()));
            let sizes = plan.faults.iter().filter_map(|fault| fault_size(&fault.what));
            let size = match sizes.max() {
                _ if plan.faults.is_empty() => "-".to_owned(),
                Some(size) => format!("here {}", in_words(size)),
                None => Quantity::Times(plan.faults.len() as u64).to_string(),
            };
            let faults = match plan.faults.is_empty() {
                true if plan.disk.sync.max() > ORDINARY_TIME => {
                    format!("disk syncs of {}", in_words(plan.disk.sync.max()))
                }
                true => format!("work of {work} with a latency of {latency}"),
                false => list(distinct(plan.faults.iter().map(|fault| fault.what.facts().noun))),
            };
            let faults = if plan.workload.obeys_deadline {
                faults
            } else {
                faults + ", with owners that ignore their deadline"
            };
            return LimitReport { run, picture, size, ..LimitReport::not_promised(property, faults) };
        };
        let size = match (exceeded.limit, exceeded.measured) {
            (Quantity::Span(Span::ZERO), Quantity::Span(here)) => format!("any, here {}", in_words(here)),
            (Quantity::Span(limit), Quantity::Span(here)) => {
                format!("over {}, here {}", in_words(limit), in_words(here))
            }
            (Quantity::Times(0), _) => "any".to_owned(),
            (limit, here) => format!("over {limit}, here {here}"),
        };
        LimitReport { run, picture, size, ..LimitReport::outside(property, exceeded) }
    }

    /// The limits in a result of format 1, which has no run for them.
    pub(super) fn of_coverage(coverage: &Coverage) -> Vec<LimitReport> {
        let outside = coverage.outside.values().filter_map(|excess| {
            let limit = LimitReport::outside(
                excess.properties.iter().min_by_key(|it| harm_rank(it))?,
                &excess.smallest,
            );
            Some(LimitReport { size: format!("{} or more", excess.smallest.measured), ..limit })
        });
        let others = coverage.unpromised.iter().map(|(property, faults)| LimitReport {
            name: property.clone(),
            ..LimitReport::not_promised(property, list(faults))
        });
        outside.chain(others).collect()
    }

    fn outside(property: &str, exceeded: &Exceeded) -> LimitReport {
        let (fault, cure) = fault_and_cure(exceeded.assumption);
        LimitReport {
            name: exceeded.assumption.word().replace(' ', "-"),
            cure: cure.to_owned(),
            exceeded: Some(exceeded.clone()),
            ..LimitReport::not_promised(property, fault.to_owned())
        }
    }

    fn not_promised(property: &str, faults: String) -> LimitReport {
        let harm = Harm::of_property(property);
        let cure = if harm <= Harm::Exclusion { "a fenced lock on consensus" } else { "another lock" };
        LimitReport {
            name: harm.word().to_owned(),
            fault: if faults.is_empty() { "ordinary use".to_owned() } else { faults },
            property: property.to_owned(),
            size: NOT_KNOWN.to_owned(),
            cure: cure.to_owned(),
            exceeded: None,
            run: String::new(),
            picture: String::new(),
            kept: None,
        }
    }

    pub(super) fn harm(&self) -> Harm {
        Harm::of_property(&self.property)
    }

    pub(super) const HEADINGS: [&str; 4] = ["fault", "harm", "size", "cure"];

    /// The cells of its row. `is_stopped` says that the gate has kept this harm from the data.
    pub(super) fn cells(&self, is_stopped: bool) -> [&str; 4] {
        let cure = if is_stopped { "the gate stops the write" } else { &self.cure };
        [&self.fault, plain_description(&self.property), &self.size, cure]
    }

    /// The command that tells its story; `None` if its run has no file.
    pub(super) fn next(&self) -> Option<String> {
        Some(format!("fencepost replay {}", fencepost_model::shell::quoted(self.kept.as_ref()?)))
    }
}

/// Puts the worst harm first, and keeps of each limit the run with the worst harm and the smallest excess.
pub(super) fn worst_first(mut limits: Vec<LimitReport>) -> Vec<LimitReport> {
    limits.sort_by_key(|it| (it.harm(), harm_rank(&it.property), it.exceeded.clone()));
    let mut names = std::collections::BTreeSet::new();
    limits.retain(|it| names.insert(it.name.clone()));
    limits
}

/// The labels of a lock's limits, in its table and in the names of their files. There are more than assumptions and harms.
pub fn limit_letters() -> impl Iterator<Item = char> {
    ('a'..='z').chain('0'..='9')
}
