//! The findings and warnings of a comparison with a baseline.

use super::finding::{CiFinding, finding, of_whole_run};
use crate::comparison::{NOTHING_IN_COMMON, change_in_words, gone_rows, margin_in_words};
use crate::figures;
use crate::formatting::distinct;
use crate::grid::words::some_of;
use fencepost_sweep::store::{
    ChangeKind, Comparison, FigureChange, FigureTrend, MarginChange, MarginTrend, PropertyChange, RowChanges,
    StoredRow, quoted,
};
use fencepost_sweep::{Harm, RowStatus};

pub(super) struct Changes<'a> {
    pub comparison: &'a Comparison,
    /// Today's rows.
    pub rows: &'a [StoredRow],
}

impl Changes<'_> {
    /// A finding for each property, margin and guarded figure that got worse, and for what could not be compared.
    pub fn findings(&self) -> Vec<CiFinding> {
        let mut all = Vec::from_iter(self.comparison.worse().filter_map(|change| self.of_property(change)));
        all.extend(self.of_margins(MarginTrend::Smaller));
        all.extend(self.of_margins(MarginTrend::Unknown));
        all.extend(self.of_figures(FigureTrend::Worse));
        let Comparison { compared, not_asked_again, .. } = self.comparison;
        if !not_asked_again.is_empty() {
            let title =
                format!("the lock and the scenario have both changed in {}", some_of(not_asked_again));
            let text = "Only `run --against` can run the baseline's scenario with today's lock.";
            all.push(of_whole_run("baseline", &title, text));
        } else if *compared == 0 {
            all.push(of_whole_run("baseline", NOTHING_IN_COMMON, "Make the baseline from the same suite."));
        }
        all
    }

    /// A warning for each result that got worse without failing the run.
    pub fn tolerated(&self) -> Vec<CiFinding> {
        let accepted = self.comparison.changes.iter().filter(|change| change.kind == ChangeKind::Accepted);
        let mut all = Vec::from_iter(accepted.filter_map(|change| {
            let row = self.row(&change.scenario, &change.variant)?;
            let title = format!("this change accepts that {} breaks", change.property);
            Some(finding(row, &change.property, RowStatus::Ok, title, change_in_words(change), None))
        }));
        all.extend(self.of_margins(MarginTrend::Accepted));
        all.extend(self.of_figures(FigureTrend::Accepted));
        all.extend(self.of_figures(FigureTrend::WorseWithoutFloor));
        all
    }

    /// A warning for each scenario that asks less, and for the rows that only one of the two runs has.
    pub fn reductions(&self) -> Vec<CiFinding> {
        let warning = |title: &str, text: &str| CiFinding {
            status: RowStatus::Ok,
            ..of_whole_run("baseline", title, text)
        };
        let Comparison { reductions, gone, new, other_selection, .. } = self.comparison;
        let mut all = Vec::new();
        for same in reductions.chunk_by(|one, next| one.scenario == next.scenario) {
            let scenario = &same[0].scenario;
            let rows = Vec::from_iter(self.rows.iter().filter(|row| row.head.scenario == *scenario));
            let line = |sentence: &String| {
                let variants =
                    Vec::from_iter(same.iter().filter(|it| it.sentence == *sentence).map(|it| &it.variant));
                if variants.len() == rows.len() {
                    sentence.clone()
                } else {
                    format!("{}: {sentence}", some_of(variants))
                }
            };
            let lines = Vec::from_iter(distinct(same.iter().map(|it| &it.sentence)).into_iter().map(line));
            let title = format!("{scenario} asks less than in the baseline");
            all.push(CiFinding { path: rows[0].of.path.clone(), ..warning(&title, &lines.join("\n")) });
        }
        all.extend(gone_rows(self.comparison).map(|title| warning(&title, &gone.join(", "))));
        all.extend(other_selection.iter().map(|command| {
            let text =
                format!("It was made by `{command}`. Make it with the same scenarios and locks as this run.");
            warning(&format!("the baseline lacks {}, so nothing is compared there", some_of(new)), &text)
        }));
        all
    }

    fn of_property(&self, change: &PropertyChange) -> Option<CiFinding> {
        let (row, name) = (self.row(&change.scenario, &change.variant)?, &change.property);
        let title = format!("{name} ({}) got worse", row.head.describe(name));
        let case = change.case.as_deref().unwrap_or_default();
        let in_runs =
            row.property(name).and_then(|it| it.gravest()).map(|it| it.example.violation.sentence.as_str());
        let story = if Harm::of_case(case).is_some() { found_by_search(row, name) } else { in_runs };
        let text =
            Vec::from_iter(story.map(str::to_owned).into_iter().chain([change_in_words(change)])).join("\n");
        let next = format!("fencepost replay {}", quoted(case));
        Some(CiFinding { next, ..finding(row, name, RowStatus::Unexpected, title, text, None) })
    }

    fn of_margins(&self, trend: MarginTrend) -> Vec<CiFinding> {
        let (status, remark) = match trend {
            MarginTrend::Smaller => (RowStatus::Unexpected, None),
            MarginTrend::Unknown => (RowStatus::Unclear, Some("The search could not measure it.")),
            _ => (RowStatus::Ok, Some("`accept-margin` allows that.")),
        };
        let of_margin = |(changes, margin): (&RowChanges, &MarginChange)| {
            let row = self.row(&changes.scenario, &changes.variant)?;
            let property = &margin.now.as_ref().unwrap_or(&margin.before).property;
            let text = Vec::from_iter(found_by_search(row, property).into_iter().chain(remark)).join("\n");
            let next = format!("fencepost replay {}", quoted(&margin.case));
            Some(CiFinding { next, ..finding(row, property, status, margin_in_words(margin), text, None) })
        };
        self.comparison.margins(trend).filter_map(of_margin).collect()
    }

    fn of_figures(&self, trend: FigureTrend) -> Vec<CiFinding> {
        let (status, help) = match trend {
            FigureTrend::Worse => (RowStatus::Unexpected, "`[floor]` guards this figure."),
            FigureTrend::WorseWithoutFloor => (RowStatus::Ok, "With a table `[floor]`, this would fail."),
            _ => (RowStatus::Ok, "The new floor allows that."),
        };
        let of_figure = |(changes, change): (&RowChanges, &FigureChange)| {
            let row = self.row(&changes.scenario, &changes.variant)?;
            let (title, seed) = (figures::change_in_words(change), change.shift.map(|it| it.seed));
            Some(finding(row, change.figure.word(), status, title, help.to_owned(), seed))
        };
        self.comparison.figures().filter(|(_, it)| it.trend == trend).filter_map(of_figure).collect()
    }

    /// The row whose results were compared.
    fn row(&self, scenario: &str, variant: &str) -> Option<&StoredRow> {
        let today =
            || self.rows.iter().find(|row| row.head.scenario == scenario && row.head.variant == variant);
        self.comparison.answer(scenario, variant).or_else(today)
    }
}

fn found_by_search<'a>(row: &'a StoredRow, property: &str) -> Option<&'a str> {
    let mut found = row.search.as_ref()?.found.iter();
    found.find(|found| found.property == property).map(|found| found.sentence.as_str())
}
