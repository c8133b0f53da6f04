//! Aggregates stored runs into one row per scenario variant, and compares each with the scenario's
//! expectations.

use super::Comparison;
use super::files::{Finished, Head, RowHead, ScenarioHead, StoredFault, StoredRun, StoredViolation};
use super::head::RowIndices;
use super::searches::StoredSearch;
use crate::results::expectation::{PropertyExpectation, VerdictCounts};
use crate::results::figures::{Required, is_stall};
use crate::results::tally::keep_smallest_seed;
use crate::{
    ConditionResult, Crash, Exit, FigureTally, Harm, PropertyResult, RowStatus, Shortfall, StandingKind,
    Summary,
};
use fencepost_model::{Span, Standing};
use fencepost_scenario::Figure;
use std::collections::BTreeSet;

/// The results of one scenario and variant. Counts have the same meaning as in
/// [`RunCounts`](crate::RunCounts).
#[derive(Clone, Debug, Default, PartialEq)]
pub struct StoredRow {
    pub head: RowHead,
    pub of: ScenarioHead,
    /// The worst status among the properties and `sometimes` conditions of this variant.
    pub status: RowStatus,
    pub properties: Vec<StoredProperty>,
    pub sights: Vec<(String, ConditionResult)>,
    pub figures: FigureTally,
    pub shortfalls: Vec<Shortfall>,
    pub seen: Vec<(String, u64)>,
    pub faults: Vec<StoredFault>,
    pub runs: u64,
    pub virtual_time: Span,
    pub messages: u64,
    pub events: u64,
    pub syncs: u64,
    pub digest: u64,
    pub crashes: u64,
    pub first_crash: Option<Crash>,
    pub lost: Option<u64>,
    /// The number of requested seeds for which nothing is stored.
    pub missing: u64,
    /// Whether these counts cover only one part of a sweep that was split over several machines.
    pub partial: bool,
    /// The results of the grid's search; `None` if there was none.
    pub search: Option<StoredSearch>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct StoredProperty {
    pub property: String,
    pub opinion: PropertyResult,
    pub broken: u64,
    pub first: Option<u64>,
    /// The violations, grouped by which of the lock's assumptions were exceeded. Those that exceeded none
    /// come first.
    pub standings: Vec<StoredStanding>,
    pub unclear: u64,
    pub first_unclear: Option<(u64, String)>,
    pub first_panic: Option<(u64, String)>,
    pub not_offered: u64,
}

/// A group of violations of one property that relate to the lock's claims in the same way: inside them, not
/// claimed, or outside them with the same assumptions exceeded.
#[derive(Clone, Debug, PartialEq)]
pub struct StoredStanding {
    pub standing: StandingKind,
    pub runs: u64,
    pub example: StoredExample,
}

/// One violation, with the seed of its run.
#[derive(Clone, Debug, PartialEq)]
pub struct StoredExample {
    pub seed: u64,
    pub violation: StoredViolation,
}

/// The requested runs of one scenario variant that are not stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MissingRuns {
    pub scenario: String,
    pub variant: String,
    pub seeds: u64,
    /// The total number of seeds requested for this scenario variant. In a split sweep, only this part's
    /// seeds count.
    pub of: u64,
    pub first: u64,
}

/// Adds up stored runs, one at a time, into one row of results per scenario variant.
pub struct RowCounter {
    rows: Vec<StoredRow>,
    row_indices: RowIndices,
    /// The index of the previous run's scenario variant, cached because the next run usually has the same
    /// one.
    last: usize,
    /// For each row, the places of the faults that took effect.
    fired: Vec<BTreeSet<usize>>,
}

impl RowCounter {
    pub fn new(head: &Head) -> RowCounter {
        let rows = head.rows.iter().map(|row| empty(row, head)).collect();
        RowCounter {
            rows,
            row_indices: head.row_indices(),
            last: 0,
            fired: vec![BTreeSet::new(); head.rows.len()],
        }
    }

    /// Counts one run. Returns the index of its scenario variant; `None` if `run.json` does not list it.
    pub fn add(&mut self, run: &StoredRun) -> Option<usize> {
        let is_of = |row: &StoredRow| row.head.scenario == run.scenario && row.head.variant == run.variant;
        if !self.rows.get(self.last).is_some_and(is_of) {
            self.last = *self.row_indices.get(&(run.scenario.clone(), run.variant.clone()))?;
        }
        self.rows[self.last].add(run);
        self.fired[self.last].extend(&run.fired);
        Some(self.last)
    }

    /// Adds the results of the grid's search to their rows.
    pub fn add_searches(&mut self, searches: Vec<StoredSearch>) {
        for search in searches {
            if let Some(index) = self.row_indices.get(&(search.scenario.clone(), search.variant.clone())) {
                self.rows[*index].search = Some(search);
            }
        }
    }

    /// Returns the results for each scenario variant, judged against the scenario's expectations. `partial`
    /// means that the runs are only one part of a split sweep.
    pub fn finish(mut self, partial: bool) -> Vec<StoredRow> {
        let mut fired = self.fired.into_iter();
        for rows in self.rows.chunk_by_mut(|one, next| one.head.scenario == next.head.scenario) {
            let fired: BTreeSet<usize> = fired.by_ref().take(rows.len()).flatten().collect();
            let is_complete =
                |row: &StoredRow| row.runs == row.head.seeds.count() && row.head.seeds.cover(row.of.seeds);
            let is_known = !partial && rows.iter().all(is_complete);
            for row in rows {
                let missed =
                    row.of.required_faults.iter().filter(|(place, _)| is_known && !fired.contains(place));
                row.head.unused.extend(missed.map(|(_, unused)| unused.clone()));
                row.judge(partial);
            }
        }
        self.rows
    }
}

fn empty(row: &RowHead, head: &Head) -> StoredRow {
    let of = head.scenarios.iter().find(|scenario| scenario.id == row.scenario).cloned();
    StoredRow {
        properties: row.properties.iter().map(|property| StoredProperty::empty(property)).collect(),
        head: row.clone(),
        of: of.unwrap_or_else(|| ScenarioHead {
            id: row.scenario.clone(),
            called: row.scenario.clone(),
            seeds: row.seeds.count(),
            ..ScenarioHead::default()
        }),
        ..StoredRow::default()
    }
}

impl StoredRow {
    fn add(&mut self, run: &StoredRun) {
        if let Some(message) = &run.crash {
            self.crashes += 1;
            let crash = Crash { seed: run.seed, message: message.clone() };
            keep_smallest_seed(&mut self.first_crash, Some(crash), |crash| crash.seed);
            return;
        }
        if run.lost.is_some() {
            self.lost = Some(self.lost.map_or(run.seed, |lost| lost.min(run.seed)));
        } else {
            self.runs += 1;
            self.figures.add(run.seed, run.longest_outage, run.work);
        }
        self.virtual_time += run.virtual_time;
        self.messages += run.messages;
        self.events += run.events;
        self.syncs += run.syncs;
        self.digest = self.digest.wrapping_add(run.digest);
        for word in &run.seen {
            match self.seen.binary_search_by(|(known, _)| known.cmp(word)) {
                Ok(index) => self.seen[index].1 += 1,
                Err(index) => self.seen.insert(index, (word.clone(), 1)),
            }
        }
        for fault in &run.faults {
            match self.faults.binary_search_by(|known| known.word.cmp(&fault.word)) {
                Ok(index) => self.faults[index].add(fault),
                Err(index) => self.faults.insert(index, fault.clone()),
            }
        }
        for property in &mut self.properties {
            property.add(run);
        }
    }

    fn judge(&mut self, partial: bool) {
        self.partial = partial;
        let ran_all = !partial && self.runs == self.head.seeds.count();
        let complete = ran_all && self.head.seeds.cover(self.of.seeds);
        let expect = &self.head.expect;
        for property in &mut self.properties {
            let planted = !self.head.defects.is_empty() && !expect.promised.contains(&property.property);
            let must = expect.broken.contains(&property.property);
            let may = must || expect.may_break.contains(&property.property);
            let unasked = expect.unasked.contains(&property.property);
            property.opinion = PropertyResult::of(
                property.counts(self.runs),
                PropertyExpectation { may, must, unasked, planted, allows_bug: expect.allows_bug, complete },
            );
        }
        let seen = |word: &str| self.seen.iter().any(|(known, _)| known == word);
        let lacking = |word: &str| {
            let kind = word.strip_prefix("fired:").unwrap_or_default();
            self.faults.iter().any(|it| it.word == kind && it.not_offered > 0 && it.not_fired == 0)
        };
        let sight = |word: &String| (word.clone(), ConditionResult::of(seen(word), lacking(word), complete));
        self.sights = expect.sometimes.iter().map(sight).collect();
        let is_stalled = self.properties.iter().any(|it| it.broken > 0 && is_stall(&it.property));
        let required =
            Required { floors: &expect.floors, needs_job: expect.needs_job, is_complete: complete };
        self.shortfalls = self.figures.shortfalls(&required, self.runs, is_stalled);
        let parts = self.properties.iter().map(|property| property.opinion.status());
        let parts = parts.chain(self.shortfalls.iter().map(|it| it.status));
        let parts = parts.chain(self.sights.iter().map(|(_, opinion)| opinion.status()));
        let parts = parts.chain(self.unexpected_in_search().map(|_| RowStatus::Unexpected));
        let parts = parts.chain(self.unclear_in_search().map(|_| RowStatus::Unclear));
        let parts = parts.chain(RowStatus::of_unused(&self.head.unused));
        self.status = RowStatus::of(parts, self.crashes, ran_all);
    }

    /// The violations that only the search found, and that break a promise of the lock or a requirement of the file.
    /// Each property has at most one.
    pub fn unexpected_in_search(&self) -> impl Iterator<Item = &StoredViolation> {
        let mut named = BTreeSet::new();
        self.search.iter().flat_map(|search| &search.found).filter(move |found| {
            let is_new = match self.property(&found.property).map(|it| it.opinion) {
                Some(PropertyResult::BrokeInsideClaims) => false,
                _ if self.breaks_promise(found) => true,
                Some(PropertyResult::Broke) => false,
                _ => self.head.expect.required_in_search.contains(&found.property),
            };
            is_new && named.insert(found.property.clone())
        })
    }

    /// Whether this violation fails the run, whatever `[expect]` allows.
    pub fn breaks_promise(&self, found: &StoredViolation) -> bool {
        found.standing == Standing::Inside
            && self.head.defects.is_empty()
            && !self.head.expect.allows_bug
            && !self.head.expect.unasked.contains(&found.property)
    }

    /// Whether a run or the search has violated this property, whatever `[expect]` allows.
    pub fn breaks_promise_of(&self, property: &str) -> bool {
        let mut found = self.search.iter().flat_map(|search| &search.found);
        self.property(property).is_some_and(|it| it.opinion == PropertyResult::BrokeInsideClaims)
            || found.any(|it| it.property == property && self.breaks_promise(it))
    }

    /// The reason why the search does not vouch for its result. `None` if it does, if nothing is required or asked,
    /// or if the lock has no target for the faults.
    pub fn unclear_in_search(&self) -> Option<&str> {
        let has_no_target = self.lacks_faults() && self.faults.iter().all(|fault| fault.not_fired == 0);
        let expect = &self.head.expect;
        let matters = (expect.ask || !expect.required_in_search.is_empty()) && !has_no_target;
        self.search.as_ref()?.unclear.as_deref().filter(|_| matters)
    }

    /// Whether all seeds that the scenario declares were run.
    pub fn has_all_seeds(&self) -> bool {
        !self.partial && self.missing == 0 && self.head.seeds.cover(self.of.seeds)
    }

    /// Whether the scenario has faults, but none of them took effect.
    pub fn lacks_faults(&self) -> bool {
        !self.faults.is_empty() && self.faults.iter().all(|fault| fault.fired == 0)
    }

    /// The name of the shortest run with this harm (`scenario/variant@data`), as `fencepost replay` accepts it.
    pub fn story(&self, harm: Harm) -> String {
        format!("{}/{}@{}", self.of.called, self.head.variant, harm.word())
    }

    /// Takes the expectations of the same row in a changed file, and recomputes its status.
    pub fn expect_as(&mut self, changed: RowHead) {
        (self.head.expect, self.head.design) = (changed.expect, changed.design);
        self.judge(self.partial);
    }

    /// The case id for a seed (`scenario/variant@seed`), as `fencepost replay` accepts it.
    pub fn typed(&self, seed: u64) -> String {
        format!("{}/{}@{seed}", self.of.called, self.head.variant)
    }

    pub fn property(&self, name: &str) -> Option<&StoredProperty> {
        self.properties.iter().find(|property| property.property == name)
    }

    /// The file and the line that name a property, a `sometimes` condition or a floor. The line is 1 if unknown.
    pub fn place_of(&self, word: &str) -> (&str, usize) {
        let of_design =
            self.head.design.as_ref().and_then(|it| Some((it.file.as_str(), *it.lines.get(word)?)));
        let expect = &self.head.expect;
        let floor = Figure::of(word).and_then(|figure| expect.floors.get(&figure));
        of_design.unwrap_or((
            &self.of.path,
            expect.lines.get(word).copied().or(floor.map(|it| it.line)).unwrap_or(1),
        ))
    }
}

impl StoredProperty {
    pub(crate) fn empty(name: &str) -> StoredProperty {
        StoredProperty { property: name.to_owned(), ..StoredProperty::default() }
    }

    fn add(&mut self, run: &StoredRun) {
        if run.not_offered.contains(&self.property) {
            self.not_offered += 1;
        }
        for unclear in run.unclear.iter().filter(|unclear| unclear.property == self.property) {
            self.unclear += 1;
            let stored = (run.seed, unclear.why.clone());
            if unclear.panicked {
                keep_smallest_seed(&mut self.first_panic, Some(stored.clone()), |(seed, _)| *seed);
            }
            keep_smallest_seed(&mut self.first_unclear, Some(stored), |(seed, _)| *seed);
        }
        // A run can violate a property twice, at the resource and at the provider. Count it only once if both
        // violations exceed the same assumptions.
        let mut kinds = Vec::new();
        for violation in &run.broken {
            let kind = || StandingKind::of(&violation.standing);
            if violation.property == self.property && !kinds.contains(&kind()) {
                kinds.push(kind());
                self.add_violation(run.seed, violation);
            }
        }
        if !kinds.is_empty() {
            self.broken += 1;
            self.first = Some(self.first.map_or(run.seed, |first| first.min(run.seed)));
        }
    }

    fn add_violation(&mut self, seed: u64, violation: &StoredViolation) {
        let standing = StandingKind::of(&violation.standing);
        let example = || StoredExample { seed, violation: violation.clone() };
        match self.standings.binary_search_by(|known| known.standing.cmp(&standing)) {
            Ok(index) => {
                let known = &mut self.standings[index];
                known.runs += 1;
                if seed < known.example.seed {
                    known.example = example();
                }
            }
            Err(index) => {
                self.standings.insert(index, StoredStanding { standing, runs: 1, example: example() });
            }
        }
    }

    fn counts(&self, runs: u64) -> VerdictCounts {
        let StoredProperty { broken, unclear, not_offered, .. } = *self;
        let inside = self.standings.iter().any(|standing| standing.standing == StandingKind::Inside);
        VerdictCounts { runs, broken, unclear, not_offered, inside, panicked: self.first_panic.is_some() }
    }

    /// The violation to show first: inside the claims if possible, then by smallest seed.
    pub fn gravest(&self) -> Option<&StoredStanding> {
        self.standings.iter().min_by_key(|one| (one.standing != StandingKind::Inside, one.example.seed))
    }
}

impl StoredFault {
    fn add(&mut self, other: &StoredFault) {
        self.fired += other.fired;
        self.not_fired += other.not_fired;
        self.not_offered += other.not_offered;
    }
}

impl Summary {
    /// The totals and the exit code of a sweep. `swept` says how many runs were repeated, and whether it was stopped.
    pub fn judged(rows: &[StoredRow], swept: &Summary, comparison: Option<&Comparison>) -> Summary {
        let mut summary = Summary::of_stored(rows);
        summary.take_runs(swept);
        summary.exit = comparison.map(Comparison::exit).into_iter().fold(summary.exit, Exit::worst);
        summary
    }

    /// Totals the stored results of all scenario variants. Does not set the counts of determinism checks or
    /// the `stopped` flag, because the rows do not contain them.
    pub fn of_stored(rows: &[StoredRow]) -> Summary {
        let mut summary = Summary::default();
        for row in rows {
            summary.count(row.status, row.runs, row.virtual_time);
        }
        summary
    }

    pub fn take_end(&mut self, end: &Finished) {
        self.close(end.repeated, end.not_repeated.len() as u64, end.stopped);
    }

    /// Copies two things from another summary of the same sweep: how many runs were repeated to check
    /// determinism (and how many differed), and whether the sweep was interrupted.
    pub fn take_runs(&mut self, other: &Summary) {
        self.close(other.repeated, other.not_repeated, other.stopped);
    }
}
