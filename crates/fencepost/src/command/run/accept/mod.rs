//! `--accept` and `--accept-weaker`: write the results of a run into the files that judge it.
//!
//! Whatever is about one design of a file of designs goes into that file, so that no scenario names the design.

mod expectations;
mod floors;
mod margins;

use crate::output::print_stderr;
use crate::output_file::save_edited;
use fencepost_jobfile::{DesignEdit, LoadedJob, toml_keys};
use fencepost_model::Span;
use fencepost_scenario::{Accept, ExpectationChange, Figure, Scenario};
use fencepost_sweep::edited_file::with_line_ends_of;
use fencepost_sweep::selection::origin::parse_file;
use fencepost_sweep::store::{Comparison, RowHead, ScenarioHead, StoredRequest, StoredRow};
use fencepost_sweep::{Catalogue, Refused, TextFile};
use std::path::Path;

pub(super) struct Accepting<'a> {
    pub catalogue: &'a Catalogue,
    pub asked: &'a StoredRequest,
    pub how: Accept,
    /// `None` if there is no baseline.
    pub comparison: Option<&'a Comparison>,
}

/// The changes that accept the results of one scenario.
#[derive(Default)]
struct Edits {
    expectations: Vec<ExpectationChange>,
    /// Each with the table that gets it.
    floors: Vec<(Vec<String>, Figure, u64)>,
    accepted_margin: Option<Span>,
    /// The changes to the file of designs, each with its design.
    designs: Vec<(String, DesignEdit)>,
    /// A line for the user about each change.
    messages: Vec<String>,
}

impl Accepting<'_> {
    /// Changes the files of a scenario, and updates its `rows` to match. Fails if a file has changed since it was run.
    pub fn accept(&self, scenario: &Scenario, rows: &mut [StoredRow]) -> Result<(), Refused> {
        let mut edits = Edits::default();
        for row in rows.iter() {
            self.add_expectations(scenario, row, &mut edits);
            self.add_floors(scenario, row, &mut edits);
            self.add_margin(row, &mut edits);
        }
        if edits.messages.is_empty() {
            return Ok(());
        }
        let changed = self.save(&rows[0].of, scenario, &edits)?;
        print_stderr(&edits.messages.concat());
        for row in rows {
            row.of.digest = changed.digest;
            if let Some(variant) = changed.variant(&row.head.variant) {
                row.expect_as(RowHead::of(self.catalogue, &changed, variant, self.asked));
            }
        }
        Ok(())
    }

    /// Writes no file unless both are valid with their edits. Returns the scenario as it is afterwards.
    fn save(&self, head: &ScenarioHead, scenario: &Scenario, edits: &Edits) -> Result<Scenario, Refused> {
        let (ScenarioHead { id, path, digest, .. }, vocabulary) = (head, self.catalogue.vocabulary());
        let text = read_to_edit(TextFile::SCENARIO, path)?;
        if !parse_file(id, path, &text, &vocabulary).is_ok_and(|it| it.digest == *digest) {
            return Err(Refused::bad(format!("`{path}` was changed during the run"), "run it again"));
        }
        let changed =
            with_line_ends_of(&text, &edits.applied_to(&text, scenario).ok_or_else(|| unchangeable(path))?);
        if !edits.are_in(&parse_file(id, path, &changed, &vocabulary)?) {
            return Err(unchangeable(path));
        }
        if let Some(design) = edits.designs.first().and_then(|(name, _)| scenario.design(name)) {
            let (file, text) = (Path::new(&design.file), read_to_edit(TextFile::JOB, &design.file)?);
            let designs = LoadedJob::of_text(&vocabulary, file, &text)?.with_edits(&text, id, &edits.designs);
            let designs = with_line_ends_of(&text, &designs.ok_or_else(|| unchangeable(&design.file))?);
            LoadedJob::of_text(&vocabulary, file, &designs).map_err(|_| unchangeable(&design.file))?;
            save_edited(file, &designs)?;
        }
        if changed != text {
            save_edited(Path::new(path), &changed)?;
        }
        parse_file(id, path, &changed, &vocabulary)
    }
}

impl Edits {
    fn tell(&mut self, row: &StoredRow, is_in_design: bool, change: &str) {
        let design = row.head.design.as_ref().filter(|_| is_in_design);
        let place =
            design.map_or(row.of.path.clone(), |it| format!("{}, for {}", it.file, row.head.scenario));
        self.messages.push(format!("Accepted {place}: {change}\n"));
    }

    fn edit_design(&mut self, row: &StoredRow, edit: DesignEdit) {
        self.designs.push((row.head.variant.clone(), edit));
    }

    /// The text of the scenario's file with its share of the edits.
    fn applied_to(&self, text: &str, scenario: &Scenario) -> Option<String> {
        let mut text = text.to_owned();
        if !self.expectations.is_empty() {
            text = fencepost_scenario::accept(&scenario.expect.by_variant_in(&text)?, &self.expectations)
                .ok()?;
        }
        if self.floors.is_empty() && self.accepted_margin.is_none() {
            return Some(text);
        }
        let mut document = text.parse().ok()?;
        for (table, figure, limit) in &self.floors {
            let path = [&table[..], &[figure.word().to_owned()]].concat();
            toml_keys::set(&mut document, &path, Some(figure.to_toml(*limit)))?;
        }
        if let Some(size) = self.accepted_margin {
            let path = ["expect", "accept-margin"].map(str::to_owned);
            toml_keys::set(&mut document, &path, Some(size.to_string().into()))?;
        }
        Some(document.to_string())
    }

    /// Whether a file has the changed expectations. One whose `expect` has an odd form does not.
    fn are_in(&self, changed: &Scenario) -> bool {
        let is_allowed = |it: &ExpectationChange| changed.expect.may_violate(&it.variant, &it.property);
        let mut added =
            self.expectations.iter().filter(|it| it.expected != fencepost_scenario::NewExpectation::Held);
        added.all(is_allowed)
    }
}

fn read_to_edit(kind: TextFile, path: &str) -> Result<String, Refused> {
    let help = "only scenario files can be changed, not built-in scenarios";
    kind.read_to_edit(path).map_err(|error| Refused::unreadable(path, error, help))
}

fn unchangeable(path: &str) -> Refused {
    Refused::bad(format!("the expectations and floors of `{path}` cannot be changed"), "edit it by hand")
}
