//! Finds today's row for each row of a baseline, also after a design has got another name.

use super::old_runs::current_id;
use super::row_changes::setting_changes;
use super::{RowHead, StoredRow};
use fencepost_model::lock_name;
use std::collections::{BTreeMap, BTreeSet};

/// The rows of two sweeps that have runs.
pub(super) struct Pairing<'a> {
    /// Each of today's rows with its earlier one; `None` if it is new.
    pub pairs: Vec<(Option<&'a StoredRow>, &'a StoredRow)>,
    pub gone: Vec<GoneRow<'a>>,
}

/// A row that only the baseline has.
pub(super) struct GoneRow<'a> {
    pub before: &'a StoredRow,
    /// A row of another scenario that has its design as it is today; `None` if that is gone too.
    pub design: Option<&'a StoredRow>,
}

impl<'a> Pairing<'a> {
    pub fn of(before: &'a [StoredRow], now: &'a [StoredRow]) -> Pairing<'a> {
        let (before, now) = (with_runs(before), with_runs(now));
        let exact = BTreeMap::from_iter(before.iter().enumerate().map(|(index, it)| (name(it), index)));
        let former =
            BTreeMap::from_iter(before.iter().enumerate().map(|(index, it)| (current_name(it), index)));
        let find =
            |row: &&StoredRow| exact.get(&name(row)).or_else(|| former.get(&current_name(row))).copied();
        let mut partners = Vec::from_iter(now.iter().map(find));
        let taken = BTreeSet::from_iter(partners.iter().flatten().copied());
        let mut left = Vec::from_iter((0..before.len()).filter(|index| !taken.contains(index)));
        for likeness in [is_same_design, is_same_lock, |_: &RowHead, _: &RowHead| true] {
            pair_renamed((&before, &mut left), (&now, &mut partners), likeness);
        }
        let pairs =
            Vec::from_iter(partners.iter().zip(&now).map(|(it, row)| (it.map(|index| before[index]), *row)));
        let designs = BTreeMap::from_iter(
            pairs.iter().filter_map(|(old, row)| Some((design(old.unwrap_or(row))?, *row))),
        );
        let gone = |index: &usize| {
            let before = before[*index];
            GoneRow { before, design: design(before).and_then(|it| designs.get(&it).copied()) }
        };
        Pairing { gone: left.iter().map(gone).collect(), pairs }
    }
}

/// Pairs each new row with a row of its scenario that has vanished, if both are alike and no other row is.
/// Of equal designs, any will do.
fn pair_renamed(
    (before, left): (&[&StoredRow], &mut Vec<usize>),
    (now, partners): (&[&StoredRow], &mut [Option<usize>]),
    is_alike: fn(&RowHead, &RowHead) -> bool,
) {
    let fits = |old: usize, new: usize| {
        before[old].head.scenario == now[new].head.scenario && is_alike(&before[old].head, &now[new].head)
    };
    for new in 0..now.len() {
        let Some(old) = left.iter().copied().find(|old| partners[new].is_none() && fits(*old, new)) else {
            continue;
        };
        let has_rival = left.iter().any(|other| *other != old && fits(*other, new))
            || (0..now.len()).any(|other| other != new && partners[other].is_none() && fits(old, other));
        if is_same_design(&before[old].head, &now[new].head) || !has_rival {
            partners[new] = Some(old);
            left.retain(|other| *other != old);
        }
    }
}

pub(super) fn is_same_design(before: &RowHead, now: &RowHead) -> bool {
    setting_changes(before, now).is_empty()
}

fn is_same_lock(before: &RowHead, now: &RowHead) -> bool {
    before.lock == now.lock
}

fn with_runs(rows: &[StoredRow]) -> Vec<&StoredRow> {
    rows.iter().filter(|row| row.runs + row.crashes > 0 || row.lost.is_some()).collect()
}

pub(super) fn name(row: &StoredRow) -> (&str, &str) {
    (&row.head.scenario, &row.head.variant)
}

/// The names that today's release has for a row of an older one.
fn current_name(row: &StoredRow) -> (&str, &str) {
    (current_id(&row.head.scenario), lock_name::stored(&row.head.variant))
}

/// The file and the name of a row's design; `None` if it comes from no file of designs.
fn design(row: &StoredRow) -> Option<(&str, &str)> {
    Some((&row.head.design.as_ref()?.file, &row.head.variant))
}
