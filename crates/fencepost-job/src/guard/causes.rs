//! Finds out which changed setting has cost a margin, and which lease would bring it back.

use super::losses::Loss;
use super::{GuardedLock, Regression};
use crate::changes::steps::Steps;
use crate::margins::table::SearchedJob;
use crate::margins::what_if::Tolerated;
use crate::rows::JobRow;
use fencepost_jobfile::PlacedLock;
use fencepost_model::Span;
use fencepost_sweep::store::SettingChange;

pub(super) struct Causes<'a> {
    pub job: &'a SearchedJob<'a>,
    pub row: &'a JobRow,
    pub lock: &'a GuardedLock,
    pub placed: PlacedLock<'a>,
    /// The changes that `row` lacks, because the baseline's values decide.
    pub taken_back: &'a [SettingChange],
}

impl Causes<'_> {
    pub fn of(&self, losses: Vec<Loss>, changes: Vec<SettingChange>) -> Vec<Regression> {
        let mut groups: Vec<(Vec<SettingChange>, Vec<Loss>)> = Vec::new();
        for loss in losses {
            for cause in self.causes_of(&loss, &changes) {
                match groups.iter_mut().find(|(known, _)| *known == cause) {
                    Some((_, same)) => same.push(loss.clone()),
                    None => groups.push((cause, vec![loss.clone()])),
                }
            }
        }
        groups.into_iter().filter_map(|(cause, losses)| self.regression(cause, losses)).collect()
    }

    /// Of several changes, each is taken back alone. It is a cause if that undoes the loss. Otherwise the
    /// changes that lessen the loss are one cause together.
    fn causes_of(&self, loss: &Loss, changes: &[SettingChange]) -> Vec<Vec<SettingChange>> {
        if loss.before.is_none() {
            return vec![Vec::new()];
        }
        let (mut alone, mut together) = (Vec::new(), Vec::new());
        for change in changes.iter().filter(|_| changes.len() > 1) {
            let is_better = |it: &Tolerated| loss.now.tolerated.is_below(it, loss.now.tried);
            match self.reverted(change).and_then(|row| self.search(&row, loss, is_better)) {
                Some(tolerated) if loss.is_undone_by(&tolerated) => alone.push(vec![change.clone()]),
                Some(_) => together.push(change.clone()),
                None => {}
            }
        }
        match together.len() {
            _ if !alone.is_empty() => alone,
            0 | 1 => vec![changes.to_vec()],
            _ => vec![together],
        }
    }

    fn regression(&self, changes: Vec<SettingChange>, losses: Vec<Loss>) -> Option<Regression> {
        let floor = losses.first()?.now.key();
        let place = match (changes.first(), &self.lock.overridden) {
            (Some(change), _) => self.lock.place_of(&change.key),
            (None, Some(overridden)) => overridden.place.clone(),
            (None, None) => self.lock.place_of(&floor),
        };
        let row = self.row;
        let sets_lease = |change: &SettingChange| {
            self.reverted(change).is_some_and(|old| old.lock.lease() != row.lock.lease())
        };
        let restoring_lease =
            if changes.iter().any(sets_lease) { None } else { self.restoring_lease(row, &losses) };
        let as_written =
            |change: SettingChange| SettingChange { key: self.lock.place_of(&change.key).key, ..change };
        let changes = changes.into_iter().map(as_written).collect();
        Some(Regression { lock: self.lock.name.clone(), changes, place, losses, restoring_lease })
    }

    fn reverted(&self, change: &SettingChange) -> Option<JobRow> {
        let changes = [self.taken_back, std::slice::from_ref(change)].concat();
        crate::file_rows::reverted(self.placed, &changes, &self.job.what_if.catalogue.vocabulary())
    }

    fn restoring_lease(&self, row: &JobRow, losses: &[Loss]) -> Option<Span> {
        let deficit = losses.iter().map(Loss::deficit).collect::<Option<Vec<_>>>()?.into_iter().min()?;
        let vocabulary = self.job.what_if.catalogue.vocabulary();
        let restores = |longer: &JobRow| {
            losses.iter().all(|loss| self.search(longer, loss, |it| loss.is_undone_by(it)).is_some())
        };
        Steps::of(row, &vocabulary).for_deficit(deficit).into_iter().find(restores)?.lock.lease()
    }

    fn search(
        &self,
        changed: &JobRow,
        loss: &Loss,
        is_good: impl Fn(&Tolerated) -> bool,
    ) -> Option<Tolerated> {
        self.job.tolerated_by(changed, (loss.now.faults, loss.now.harm), is_good)
    }
}
