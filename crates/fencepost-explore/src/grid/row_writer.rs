//! Stores the search of one scenario variant: its findings, its margins, and the runs that reports show.

use super::search::{HarmLimit, RowSearch};
use super::{Harm, Story};
use crate::search::{FoundViolation, SearchTarget};
use fencepost_sim::Runtime;
use fencepost_sweep::store::{Store, StoredMargin, StoredSearch};
use fencepost_sweep::{Catalogue, FaultRole, Refused, Replayed, record_if_short, status_of};

pub(super) struct RowWriter<'a> {
    pub catalogue: &'a Catalogue,
    pub target: &'a SearchTarget<'a>,
    /// The scenario's name on the command line.
    pub called: &'a str,
    pub store: &'a Store,
}

/// The limit of the harm that begins first; `None` unless all margins are known.
pub(super) fn smallest(limits: &[HarmLimit]) -> Option<&HarmLimit> {
    let first = limits.iter().min_by_key(|limit| limit.margin.as_ref().map(StoredMargin::rank));
    first.filter(|limit| limit.margin.is_some())
}

impl RowWriter<'_> {
    /// Stores the stories of the worst violation, of wrong tokens and of two holders. Returns the search in its stored form.
    pub fn store(
        &self,
        search: &RowSearch<'_, '_>,
        limits: &[HarmLimit],
        two_holders: Option<&HarmLimit>,
    ) -> Result<StoredSearch, Refused> {
        let found = violations(search, limits);
        if let Some(worst) = found.first() {
            self.store_story(worst, None)?;
            let of_tokens =
                found.iter().find(|it| harm_of(it) == Harm::Fencing && harm_of(worst) != Harm::Fencing);
            of_tokens.map(|it| self.store_story(it, Some(Story::Harm(Harm::Fencing)))).transpose()?;
        }
        two_holders
            .map(|it| self.store_story(&search.illustrated(it.found.clone()), Some(Story::TwoHolders)))
            .transpose()?;

        let in_words = |it: &FoundViolation| self.store.violation(it.property, &it.violation, &it.roster);
        let mut stored = StoredSearch::default();
        stored.scenario = self.target.scenario.id.clone();
        stored.variant = self.target.variant.name.clone();
        stored.runs = search.findings.runs;
        stored.unclear = search.doubt.clone();
        stored.found = found.iter().map(in_words).collect();
        stored.longest_outage = search.longest_outage.as_ref().map(|run| run.length);
        stored.margins = limits.iter().filter_map(HarmLimit::stored).collect();
        stored.margin = smallest(limits).and_then(HarmLimit::stored);
        stored.two_holders = two_holders.and_then(HarmLimit::stored);
        Ok(stored)
    }

    /// `story` is `None` for the worst violation. A run that ends the process is not stored.
    fn store_story(&self, found: &FoundViolation, story: Option<Story>) -> Result<(), Refused> {
        if found.is_fatal() {
            return Ok(());
        }
        let Ok(result) = record_if_short(self.catalogue, &found.plan, Runtime::best()) else { return Ok(()) };
        let word = story.unwrap_or(Story::Harm(harm_of(found))).word();
        let called = format!("{}/{}@{word}", self.called, self.target.variant.name);
        let (plan, scenario) = ((*found.plan).clone(), self.target.scenario.clone());
        let (status, second) = (status_of(&plan, Some(&scenario), &result), Some(result.digest));
        // The plan has only the faults that it needs.
        let fault_roles = vec![FaultRole::Cause; plan.faults.len()];
        let replayed =
            Replayed { called, plan, scenario: Some(scenario), result, second, status, fault_roles };
        self.store.store_story(&replayed, &self.target.variant.descriptor, story)
    }
}

fn harm_of(found: &FoundViolation) -> Harm {
    Harm::of_property(found.property)
}

/// The violations from worst to mildest. Those of one harm begin with its story.
fn violations(search: &RowSearch<'_, '_>, limits: &[HarmLimit]) -> Vec<FoundViolation> {
    let mut found = Vec::new();
    for same in search.sorted().chunk_by(|one, next| harm_of(one) == harm_of(next)) {
        let harm = harm_of(same[0]);
        let limit = limits.iter().find(|limit| limit.harm == harm);
        let story = search.story(harm, limit).expect("the search has found this harm");
        let others =
            same.iter().filter(|it| (it.property, &it.standing) != (story.property, &story.standing));
        let others = Vec::from_iter(others.map(|it| (*it).clone()));
        found.extend([story].into_iter().chain(others));
    }
    found
}
