//! The changes of one scenario variant between two sweeps, beside its verdicts: settings, margins and outages.

use super::{RowHead, StoredMargin, StoredRow};
use crate::Harm;
use fencepost_model::Span;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[non_exhaustive]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowChanges {
    pub scenario: String,
    pub variant: String,
    pub settings: Vec<SettingChange>,
    /// The worst harm comes first.
    pub margins: Vec<MarginChange>,
    /// The longest outage before and now; `None` unless it has grown.
    pub outage: Option<[Span; 2]>,
}

/// A key of a file whose value has changed. A value is `None` if the key is absent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingChange {
    pub key: String,
    pub before: Option<String>,
    pub now: Option<String>,
}

#[non_exhaustive]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MarginChange {
    pub trend: MarginTrend,
    pub before: StoredMargin,
    /// `None` if the harm is still done, but its margin is not known.
    pub now: Option<StoredMargin>,
    /// The run that fails just beyond the margin.
    pub case: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarginTrend {
    Smaller,
    /// It is smaller, but not below the file's `accept-margin`.
    Accepted,
    Larger,
    Unknown,
}

/// Whether an outage has grown by more than chance explains: by a tenth, and by a second.
pub fn is_longer_outage(before: Span, now: Span) -> bool {
    now > before + Span(before.0 / 10).max(Span::from_secs(1))
}

impl RowChanges {
    /// `None` if none of these has changed.
    pub(super) fn of(before: &StoredRow, now: &StoredRow) -> Option<RowChanges> {
        let known = before.search.iter().flat_map(|search| &search.margins);
        let of_safety = known.filter(|margin| margin.harm() <= Harm::Exclusion);
        let margins = Vec::from_iter(of_safety.filter_map(|margin| margin_change(margin, before, now)));
        let longest = |row: &StoredRow| row.search.as_ref()?.longest_outage;
        let outage = longest(before).zip(longest(now)).filter(|(old, new)| is_longer_outage(*old, *new));
        let settings = setting_changes(&before.head, &now.head);
        (!settings.is_empty() || !margins.is_empty() || outage.is_some()).then(|| RowChanges {
            scenario: now.head.scenario.clone(),
            variant: now.head.variant.clone(),
            settings,
            margins,
            outage: outage.map(Into::into),
        })
    }
}

fn margin_change(old: &StoredMargin, before: &StoredRow, now: &StoredRow) -> Option<MarginChange> {
    let (search, harm) = (now.search.as_ref()?, old.harm());
    let tried = |row: &StoredRow| row.head.job.map_or(Span::ZERO, |job| job.largest_fault);
    let is_accepted =
        |it: &StoredMargin| now.head.expect.accepted_margin.is_some_and(|least| !it.falls_short_of(least.0));
    let is_done = search.found.iter().any(|found| Harm::of_property(&found.property) == harm);
    let new = search.margins.iter().find(|margin| margin.harm() == harm);
    let trend = match new {
        None if is_done && old.tolerated() > 0 => MarginTrend::Unknown,
        Some(new) if new.is_below(old, tried(before)) && is_accepted(new) => MarginTrend::Accepted,
        Some(new) if new.is_below(old, tried(before)) => MarginTrend::Smaller,
        Some(new) if old.is_below(new, tried(now)) => MarginTrend::Larger,
        _ => return None,
    };
    Some(MarginChange { trend, before: old.clone(), now: new.cloned(), case: now.story(harm) })
}

/// Leaves out the keys that one of the two lacks, because another lock or another release has other settings.
fn setting_changes(before: &RowHead, now: &RowHead) -> Vec<SettingChange> {
    let mut changes = SettingChange::between(&values(before), &values(now));
    changes.retain(|change| change.before.is_some() && change.now.is_some());
    changes
}

fn values(head: &RowHead) -> BTreeMap<String, String> {
    let mut all = Vec::from_iter(head.settings.iter().map(|(name, value)| (name, value.to_string())));
    all.push(("lock", fencepost_model::lock_name::stored(&head.lock).to_owned()));
    all.push(("gate", head.gate.clone()));
    all.push(("commit", head.commit.word().to_owned()));
    all.push(("provider", head.provider.map_or("absent", |it| it.word()).to_owned()));
    all.push(("defects", format!("[{}]", head.defects.join(", "))));
    if let Some(job) = head.job {
        all.extend([("hold", job.work.to_string()), ("latency", job.latency.to_string())]);
        all.extend(job.write_timeout.map(|time| ("resource-timeout", time.to_string())));
    }
    all.into_iter().map(|(key, value)| (key.to_owned(), value)).collect()
}

impl SettingChange {
    pub fn between(before: &BTreeMap<String, String>, now: &BTreeMap<String, String>) -> Vec<SettingChange> {
        let keys = BTreeSet::from_iter(before.keys().chain(now.keys()));
        let change = |key: &String| SettingChange {
            key: key.clone(),
            before: before.get(key).cloned(),
            now: now.get(key).cloned(),
        };
        keys.into_iter().map(change).filter(|it| it.before != it.now).collect()
    }
}
