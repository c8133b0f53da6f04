//! Holds the margins of one lock against its floors, and against an earlier run.

use super::NoticeLevel::{Failure, Improvement, Unclear, Warning};
use super::{Measured, Notice, OUTAGE_FLOOR};
use crate::margins::limits::{ColumnLimit, GuardedHarm, LockLimits};
use crate::margins::what_if::Tolerated;
use fencepost_explore::grid::Outage;
use fencepost_model::{Gate, Span};
use fencepost_scenario::Figure;
use fencepost_sweep::store::{SettingChange, is_longer_outage};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The faults that must do no harm, from the weakest demand to the strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Floor {
    UpTo(Span),
    Safe,
}

/// A margin that is below its floor, or smaller than before.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Loss {
    pub now: ColumnLimit,
    /// `None` unless an earlier run had a larger margin.
    pub before: Option<ColumnLimit>,
    /// `None` unless the margin is below its floor.
    pub floor: Option<Floor>,
}

impl fmt::Display for Floor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Floor::UpTo(size)
                if size.as_millis() > 1_000 && size.0 % 100_000_000 == 0 && size.as_millis() % 1_000 > 0 =>
            {
                write!(f, "{}.{}s", size.as_millis() / 1_000, size.as_millis() % 1_000 / 100)
            }
            Floor::UpTo(size) => size.fmt(f),
            Floor::Safe => f.write_str("safe"),
        }
    }
}

impl Floor {
    pub(super) fn is_broken_by(self, tolerated: &Tolerated) -> bool {
        match (self, tolerated) {
            (Floor::UpTo(size), Tolerated::Margin(margin)) => {
                size > Span::ZERO && margin.falls_short_of(size.0)
            }
            (Floor::Safe, Tolerated::Margin(_)) => true,
            _ => false,
        }
    }
}

impl Loss {
    /// Whether a lock that tolerates this much would not have the loss.
    pub(super) fn is_undone_by(&self, tolerated: &Tolerated) -> bool {
        let is_smaller = self.before.as_ref().is_some_and(|it| tolerated.is_below(&it.tolerated, it.tried));
        let is_too_small = self.floor.is_some_and(|floor| floor.is_broken_by(tolerated));
        let is_known = !matches!(tolerated, Tolerated::Unknown(_)) && !tolerated.is_moving();
        is_known && !is_smaller && !is_too_small
    }

    /// The size by which the margin would have to grow; `None` if no size is enough.
    pub(super) fn deficit(&self) -> Option<Span> {
        let before = self.before.as_ref().and_then(ColumnLimit::safe_size).map(Floor::UpTo);
        let Floor::UpTo(wanted) = self.floor.max(before)? else { return None };
        Some(wanted.saturating_sub(self.now.safe_size()?))
    }
}

/// The floors that these margins just keep. A column without a safe size has none.
///
/// Only a gate makes the data safe at any size. Elsewhere the floor is the largest fault that was tried, because a longer
/// lease brings larger faults.
pub fn todays_floors(limits: &LockLimits, gate: Gate) -> Vec<(&ColumnLimit, Floor)> {
    let floor = |column: &ColumnLimit| match (column.harm, &column.tolerated) {
        (GuardedHarm::Data, Tolerated::All) if gate != Gate::None => Some(Floor::Safe),
        _ => column.safe_size().map(Floor::UpTo),
    };
    limits.guarded().filter_map(|column| Some((column, floor(column)?))).collect()
}

impl<'a> Measured<'a> {
    fn column(self, key: &str) -> Option<&'a ColumnLimit> {
        self.limits.columns.iter().find(|column| column.key() == key)
    }

    fn floor(self, key: &str) -> Option<Floor> {
        self.lock.floors.get(key).copied()
    }

    /// The earlier result of a column that has since got worse. Where the data is unsafe, two holders are no further news.
    fn better_before(self, column: &ColumnLimit, before: Option<Measured<'a>>) -> Option<&'a ColumnLimit> {
        let key = column.key();
        let is_undamaged = self.limits.of_data().all(|it| it.tolerated == Tolerated::All);
        let counts = column.harm == GuardedHarm::Data || is_undamaged || self.floor(&key).is_some();
        before?.column(&key).filter(|old| counts && column.tolerated.is_below(&old.tolerated, old.tried))
    }
}

pub(super) fn losses(now: Measured<'_>, before: Option<Measured<'_>>) -> Vec<Loss> {
    let loss = |column: &ColumnLimit| {
        let floor = now.floor(&column.key());
        let is_accepted = before.is_some_and(|it| it.floor(&column.key()) != floor);
        let floor = floor.filter(|floor| floor.is_broken_by(&column.tolerated));
        let before = now.better_before(column, before).cloned();
        (floor.is_some() || before.is_some() && !is_accepted).then(|| Loss {
            now: column.clone(),
            before,
            floor,
        })
    };
    let mut all = Vec::from_iter(now.limits.guarded().filter_map(loss));
    // A pair whose harm needs only one of its faults repeats the loss of that fault.
    let is_repeated = |it: &Loss| it.now.faults.is_pair() && it.now.tolerated.size_beside_another().is_none();
    if all.iter().any(|it| !it.now.faults.is_pair()) {
        all.retain(|it| !is_repeated(it));
    }
    all
}

pub(super) fn notices(now: Measured<'_>, before: Option<Measured<'_>>) -> Vec<Notice> {
    let mut all = Vec::from_iter(outage(now, before));
    for (key, floor) in now.lock.floors.iter().filter(|(key, _)| *key != OUTAGE_FLOOR) {
        let asks_nothing = *floor == Floor::UpTo(Span::ZERO);
        let (level, text) = match now.column(key).map(|it| (&it.tolerated, it.tried)) {
            Some((Tolerated::All, _)) if asks_nothing => {
                (Improvement, "allows a harm that no longer occurs".to_owned())
            }
            _ if asks_nothing => continue,
            None => (Unclear, "cannot be checked, because this lock has no such column".to_owned()),
            Some((Tolerated::Unknown(why), _)) => (Unclear, format!("cannot be checked, because {why}")),
            Some((Tolerated::All, tried)) if (Floor::UpTo(tried + Span(1))..Floor::Safe).contains(floor) => {
                (Unclear, format!("cannot be checked, because faults were only tried up to {tried}"))
            }
            Some((moving, _)) if moving.is_moving() && !floor.is_broken_by(moving) => {
                (Warning, "is not confirmed: no run breaks it, but the search found no safe size".to_owned())
            }
            Some((Tolerated::Margin(margin), _))
                if *floor < Floor::UpTo(Span(margin.tolerated() / 10 * 9)) =>
            {
                (Improvement, "is below today's margin".to_owned())
            }
            _ => continue,
        };
        all.push(now.lock.notice(level, key, format!("`{key}` {text}")));
    }
    for column in now.limits.of_data().filter(|it| now.floor(&it.key()).is_none()) {
        if let (Tolerated::Unknown(why), Some(_)) = (&column.tolerated, before) {
            let text = format!("the column `{}` cannot be compared, because {why}", column.faults.label());
            all.push(now.lock.notice(Unclear, &column.key(), text));
        }
    }
    all.extend(before.map(|before| weakened_floors(now, before)).unwrap_or_default());
    all
}

fn weakened_floors(now: Measured<'_>, before: Measured<'_>) -> Vec<Notice> {
    let values = |it: Measured<'_>| {
        let margins = it.lock.floors.iter().map(|(key, floor)| (key.clone(), floor.to_string()));
        margins.chain(it.lock.other_floors.clone()).collect()
    };
    let notice = |SettingChange { key, before: old, now: new }| {
        let has_shrunk = now.column(&key).is_some_and(|it| now.better_before(it, Some(before)).is_some());
        let is_weaker = match (before.floor(&key), now.floor(&key)) {
            (Some(old), Some(new)) if key == OUTAGE_FLOOR => new > old,
            (Some(old), Some(new)) => new < old,
            _ => old.is_some(),
        };
        let text = match (old, new) {
            (Some(old), None) => format!("this change removes `{key}`, which was {old}"),
            (Some(old), Some(new)) if is_weaker => format!("this change moves `{key}` from {old} to {new}"),
            (_, new) => {
                format!("this change accepts a smaller margin with `{key}` = {}", new.unwrap_or_default())
            }
        };
        (is_weaker || has_shrunk).then(|| now.lock.notice(Warning, &key, text))
    };
    SettingChange::between(&values(before), &values(now)).into_iter().filter_map(notice).collect()
}

fn outage(now: Measured<'_>, before: Option<Measured<'_>>) -> Option<Notice> {
    let (level, text) =
        match (now.limits.outage, now.floor(OUTAGE_FLOOR), before.and_then(|it| it.limits.outage)) {
            (None, Some(_), _) => {
                (Unclear, format!("`{OUTAGE_FLOOR}` cannot be checked, because no outage was measured"))
            }
            (Some(outage), Some(Floor::UpTo(most)), _) if outage > Outage::Lasts(most) => {
                (Failure, Figure::Outage.shortfall(outage, most.0))
            }
            (Some(Outage::Lasts(new)), _, Some(Outage::Lasts(old))) if !is_longer_outage(old, new) => {
                return None;
            }
            (Some(new), _, Some(old)) if new > old => {
                (Warning, format!("the longest outage grows from {old} to {new}"))
            }
            _ => return None,
        };
    Some(now.lock.notice(level, OUTAGE_FLOOR, text))
}
