//! The changes of one scenario variant between two sweeps, beside its verdicts: settings, margins and figures.

use super::{RowHead, StoredMargin, StoredRow};
use crate::{FigureShift, Harm, RowStatus};
use fencepost_model::Span;
use fencepost_scenario::{Figure, WrittenDesign};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[non_exhaustive]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowChanges {
    pub scenario: String,
    pub variant: String,
    /// The edits of its design, in the words of their file if that is a file of designs.
    pub settings: Vec<SettingChange>,
    /// The file and the line of the first edit; `None` unless the lock comes from a file of designs.
    pub place: Option<(String, usize)>,
    /// Whether the row was as expected in the baseline.
    pub was_ok: bool,
    /// The worst harm comes first.
    pub margins: Vec<MarginChange>,
    pub figures: Vec<FigureChange>,
}

/// A figure that has moved by more than its noise, or whose floor asks less than before.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FigureChange {
    pub figure: Figure,
    pub trend: FigureTrend,
    /// `None` if only the floor has changed.
    pub shift: Option<FigureShift>,
    /// The run of the newer sweep that shows the shift best.
    pub case: Option<String>,
    pub floor_before: Option<u64>,
    pub floor_now: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FigureTrend {
    /// The figure got worse, and has a floor or an empty `[floor]`, which fails the comparison.
    Worse,
    /// It got worse, but no floor says that it matters.
    WorseWithoutFloor,
    /// The same change has moved or removed its floor.
    Accepted,
    Better,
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
    /// `None` if none of these has changed. Unless the rows `are_comparable`, only their files are compared.
    pub(super) fn of(before: &StoredRow, now: &StoredRow, are_comparable: bool) -> Option<RowChanges> {
        let known = before.search.iter().filter(|_| are_comparable).flat_map(|search| &search.margins);
        let of_safety = known.filter(|margin| margin.harm() <= Harm::Exclusion);
        let margins = Vec::from_iter(of_safety.filter_map(|margin| margin_change(margin, before, now)));
        let figures =
            Vec::from_iter(Figure::all().filter_map(|it| figure_change(it, before, now, are_comparable)));
        let settings = edits(&before.head, &now.head);
        (!settings.is_empty() || !margins.is_empty() || !figures.is_empty()).then(|| RowChanges {
            scenario: now.head.scenario.clone(),
            variant: now.head.variant.clone(),
            place: now.head.design.as_ref().map(|design| place_of(design, &settings)),
            was_ok: before.status <= RowStatus::Deferred,
            settings,
            margins,
            figures,
        })
    }
}

fn figure_change(
    figure: Figure,
    before: &StoredRow,
    now: &StoredRow,
    are_comparable: bool,
) -> Option<FigureChange> {
    let [floor_before, floor_now] = [before, now].map(|row| Some(row.head.expect.floors.get(&figure)?.limit));
    let asks_less = floor_before.is_some_and(|old| floor_now.is_none_or(|new| figure.is_worse(new, old)));
    let shift = |worse: &StoredRow, better: &StoredRow| {
        worse.figures.worse_than(&better.figures, figure).filter(|_| are_comparable)
    };
    let is_guarded = floor_now.is_some() || now.head.expect.guards_figures;
    let (trend, shift) = match shift(now, before) {
        Some(shift) if floor_before != floor_now => (FigureTrend::Accepted, Some(shift)),
        Some(shift) if is_guarded => (FigureTrend::Worse, Some(shift)),
        Some(shift) => (FigureTrend::WorseWithoutFloor, Some(shift)),
        None if asks_less => (FigureTrend::Accepted, None),
        None => (FigureTrend::Better, Some(shift(before, now)?)),
    };
    let case = shift.map(|shift| now.typed(shift.seed));
    Some(FigureChange { figure, trend, shift, case, floor_before, floor_now })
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

/// The changed keys as the user has written them, or else the changed settings of the model.
fn edits(before: &RowHead, now: &RowHead) -> Vec<SettingChange> {
    let settings = setting_changes(before, now);
    let written = |head: &RowHead| {
        let values = head.design.as_ref()?.values.iter();
        Some(BTreeMap::from_iter(values.map(|(key, it)| (key.clone(), it.value.clone()))))
    };
    let both = written(before).zip(written(now)).filter(|_| !settings.is_empty());
    let edits = both.map(|(old, new)| SettingChange::between(&old, &new));
    edits.filter(|edits| !edits.is_empty()).unwrap_or(settings)
}

/// The place of the first edit that has a line, or else that of the design.
fn place_of(design: &WrittenDesign, edits: &[SettingChange]) -> (String, usize) {
    let value = edits.iter().find_map(|edit| design.values.get(&edit.key));
    value.map_or((design.file.clone(), design.line), |it| (it.file.clone(), it.line))
}

/// Leaves out the keys that one of the two lacks, because another lock or another release has other settings.
pub(super) fn setting_changes(before: &RowHead, now: &RowHead) -> Vec<SettingChange> {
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
    // A row without its question tells only this much about its scenario.
    if let Some(job) = head.job.filter(|_| head.question.is_none()) {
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
