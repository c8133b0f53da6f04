//! Lists the changes of one setting that a user could make, the most promising first.

use super::cures::program_keys;
use super::{SuggestedChange, changed_lock, options, switches, time_options};
use crate::rows::JobRow;
use crate::scenarios::times::{whole_seconds, work_under, write_timeout};
use crate::settings::span_of;
use fencepost_model::{SettingValue, Span};
use fencepost_scenario::{Adjustment, Job, Variant, Vocabulary};
use fencepost_sweep::store::SettingChange;
use std::collections::BTreeMap;

/// TCP doubles its pauses, so a time-out has to grow by more than that to let another attempt through.
const WRITE_TIMEOUT_FACTOR: u64 = 4;
/// The value for a time that is switched off, or that is longer than [`LONG_TIME`].
const SHORT_TIME: Span = Span::from_secs(30);
const RENEWED_LEASE: Span = Span::from_secs(60);
const LONG_TIME: Span = Span::from_secs(600);
/// The lease is raised by these halves of what a margin lacks. A renewed lease adds only a part of itself to a margin.
const RAISES: [u64; 3] = [2, 3, 6];

const RESERVE: &str = "reserve";
/// A reserve takes this share of the time between a renewal and the end of its lease. The rest is left for retries.
const RESERVES_PER_SPARE: u64 = 4;
const DRIFT_ALLOWANCE: &str = "drift-allowance";
const DRIFT_FACTOR: u64 = 10;

pub(crate) struct Steps<'a> {
    /// Its work is stated, so that it does not follow a changed lease.
    row: JobRow,
    vocabulary: &'a Vocabulary,
}

impl<'a> Steps<'a> {
    pub fn of(row: &JobRow, vocabulary: &'a Vocabulary) -> Steps<'a> {
        let job = Job { work: Some(work_under(&row.job, &row.lock)), ..row.job };
        Steps { row: JobRow { job, ..row.clone() }, vocabulary }
    }

    /// The changes that may widen a margin of this size. If no size is safe, a switch is more likely to help than a time.
    pub fn for_margin(&self, size: Span) -> Vec<JobRow> {
        let write_timeout = Some(write_timeout(&self.row.job).saturating_mul(WRITE_TIMEOUT_FACTOR));
        let patient = JobRow { job: Job { write_timeout, ..self.row.job }, ..self.row.clone() };
        let longer_lease = self.row.lock.lease().and_then(|lease| self.with_lease(lease + lease));
        let others = self.with_times(size, |time| vec![time + time, Span(time.0 / 2)]);
        let times = Vec::from_iter(longer_lease.into_iter().chain([patient]).chain(others));
        let switches = switches(&self.row.lock).into_iter().filter_map(|it| self.with(&it)).collect();
        self.distinct(if size == Span::ZERO { [switches, times] } else { [times, switches] }.concat())
    }

    /// The changes that may shorten an outage of this length.
    pub fn for_outage(&self, length: Span) -> Vec<JobRow> {
        let work = work_under(&self.row.job, &self.row.lock);
        // A lease that is not renewed has to outlast the work.
        let least = if self.row.lock.renewal().is_some() { Span::ZERO } else { work + Span(work.0 / 4) };
        let shorter = |lease: Span| self.with_lease(whole_seconds(Span(lease.0 / 2).max(least)).min(lease));
        let lease =
            self.row.lock.lease().map_or_else(|| self.with_lease(SHORT_TIME.max(work + work)), shorter);
        let times = self.with_times(length, |time| match time {
            Span::ZERO => vec![SHORT_TIME.max(work + work)],
            _ if time > LONG_TIME => vec![SHORT_TIME],
            _ => vec![Span(time.0 / 2)],
        });
        self.distinct(self.with_renewal().into_iter().chain(lease).chain(times).collect())
    }

    /// The changes that may make a holder stop earlier if it cannot renew. They keep the lease and its renewals.
    pub fn for_reserve(&self) -> Vec<JobRow> {
        let lock = &self.row.lock;
        let Some(lease) = lock.lease() else { return Vec::new() };
        let spare = lease.saturating_sub(lock.configured_renewal().unwrap_or_default());
        let today = span_of(lock, RESERVE).unwrap_or_default();
        let reserve = rounded_down(Span(spare.0 / RESERVES_PER_SPARE).max(today + today));
        let own = self.with(&SuggestedChange::of(RESERVE, reserve));
        let times = self.with_times(lease, |time| match time {
            Span::ZERO => vec![lease.saturating_sub(reserve)],
            _ => vec![Span(time.0 / 2), time + time],
        });
        let mut all = Vec::from_iter(own.into_iter().chain(self.with_drift_allowance()).chain(times));
        all.retain(|row| (row.lock.lease(), row.lock.renewal()) == (lock.lease(), lock.renewal()));
        self.distinct(all)
    }

    /// The change of a number with which a library allows for more drift, and so ends its lease earlier.
    fn with_drift_allowance(&self) -> Option<JobRow> {
        let raised = options(&self.row.lock).into_iter().filter_map(|(spec, now)| match now {
            SettingValue::Number(now) => self.with(&SuggestedChange::of(spec.name, now * DRIFT_FACTOR)),
            _ => None,
        });
        let before = self.row.lock.settings.get(DRIFT_ALLOWANCE);
        raised.into_iter().find(|row| row.lock.settings.get(DRIFT_ALLOWANCE) != before)
    }

    /// A short lease that is renewed; `None` unless the lock has a much longer one, which is not.
    fn with_renewal(&self) -> Option<JobRow> {
        let lock = &self.row.lock;
        lock.lease().filter(|lease| *lease > RENEWED_LEASE.saturating_mul(2) && lock.renewal().is_none())?;
        let short = lock.adjusted(Adjustment::Lease(RENEWED_LEASE), self.vocabulary)?;
        let renewed =
            |share| short.adjusted(Adjustment::Renewal(Span(RENEWED_LEASE.0 / share)), self.vocabulary);
        self.with_lock(renewed(3).or_else(|| renewed(2))?)
    }

    /// The row without any change.
    pub fn unchanged(&self) -> JobRow {
        self.row.clone()
    }

    fn with_lease(&self, lease: Span) -> Option<JobRow> {
        self.with_lock(self.row.lock.adjusted(Adjustment::Lease(lease), self.vocabulary)?)
    }

    /// The options in which a changed row differs.
    pub fn changes(&self, changed: &JobRow) -> Vec<SettingChange> {
        let values = |row: &JobRow| {
            let options =
                row.lock.options().into_iter().map(|(spec, value)| (spec.name.to_owned(), value.to_string()));
            let mut all = BTreeMap::from_iter(options);
            all.insert("--write-timeout".to_owned(), write_timeout(&row.job).to_string());
            all.extend(program_keys(&row.lock).map(|(key, word)| (key.to_owned(), word.to_owned())));
            all
        };
        SettingChange::between(&values(&self.row), &values(changed))
    }

    /// Changes each of the lock's times. A limit is seldom far from the time that sets it, so the nearest comes first.
    fn with_times(&self, near: Span, values: impl Fn(Span) -> Vec<Span>) -> Vec<JobRow> {
        let mut times = time_options(&self.row.lock);
        times.sort_by_key(|it| u128::from(near.max(it.now).0) * 100 / u128::from(near.min(it.now).0.max(1)));
        let changes = times
            .iter()
            .flat_map(|it| values(it.now).into_iter().map(|then| SuggestedChange::of(&it.name, then)));
        changes.filter_map(|change| self.with(&change)).collect()
    }

    pub fn with(&self, change: &SuggestedChange) -> Option<JobRow> {
        self.with_lock(changed_lock(&self.row.lock, change, self.vocabulary)?)
    }

    /// The longer leases that may widen a margin by `deficit`, the shortest first.
    pub fn for_deficit(&self, deficit: Span) -> Vec<JobRow> {
        let raised = |halves: u64| {
            let lease = self.row.lock.lease()? + Span(deficit.0 / 2).saturating_mul(halves);
            self.with_lease(whole_seconds(lease))
        };
        RAISES.into_iter().filter_map(raised).collect()
    }

    /// `None` if the lock needs other machines, or loses its tokens or its lease.
    fn with_lock(&self, lock: Variant) -> Option<JobRow> {
        let deployment = |it: &Variant| {
            (it.descriptor.name, (it.descriptor.machines)(&it.settings).len(), it.features().tokens)
        };
        let keeps_lease = lock.lease().is_some() || self.row.lock.lease().is_none();
        (keeps_lease && deployment(&lock) == deployment(&self.row.lock))
            .then(|| JobRow { lock, ..self.row.clone() })
    }

    /// Leaves out the rows that would run like the unchanged one, or like an earlier one.
    fn distinct(&self, rows: Vec<JobRow>) -> Vec<JobRow> {
        let mut all: Vec<JobRow> = Vec::new();
        for row in rows {
            if !all
                .iter()
                .chain([&self.row])
                .any(|it| it.job == row.job && it.lock.settings == row.lock.settings)
            {
                all.push(row);
            }
        }
        all
    }
}

/// Rounds down to whole seconds or, below one, to milliseconds.
fn rounded_down(time: Span) -> Span {
    match time.as_millis() {
        millis @ ..1_000 => Span::from_millis(millis),
        millis => Span::from_secs(millis / 1_000),
    }
}
