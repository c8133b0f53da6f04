//! Diagrams of histories that were recorded outside the simulator.

use super::recorded_run::{ImportedTexts, RecordedRun};
use super::{PictureOptions, ReplayOptions, figure, lanes, svg};
use fencepost_model::{Event, Judgement, Roster};

/// A few events of an imported history, with the verdicts on them.
#[derive(Clone, Copy, Debug)]
pub struct HistoryDiagram<'a> {
    pub title: &'a str,
    pub subtitle: &'a str,
    pub roster: &'a Roster,
    /// The violations to mark.
    pub judgement: &'a Judgement,
    pub history: &'a [Event],
    /// The position of each event in its file. It is shown instead of the true time, which is unknown.
    pub positions: &'a [String],
    /// Sentences to show below the diagram.
    pub captions: &'a [String],
}

impl HistoryDiagram<'_> {
    fn recorded(&self) -> RecordedRun<'_> {
        let HistoryDiagram { roster, judgement, history, positions, captions, .. } = *self;
        let imported = Some(ImportedTexts { positions, captions });
        RecordedRun {
            plan: None,
            faults: &[],
            fault_roles: &[],
            roster,
            judgement,
            history,
            story: None,
            imported,
        }
    }

    /// Draws the diagram as text. It may exceed `width` if there is no room for two owners.
    pub fn lanes(&self, width: usize) -> String {
        lanes::lanes(&self.recorded(), &ReplayOptions { width, ..ReplayOptions::default() })
    }

    /// Draws the diagram as SVG. `name` consists of letters, digits and `-`, and must be unique on a page.
    pub fn svg(&self, name: &str) -> String {
        svg::draw(self.recorded(), (self.title, self.subtitle), &PictureOptions::new(name, true, usize::MAX))
            .svg
    }

    /// Draws the most important events for a page, with the times of the events. `name` is the prefix
    /// of its ids, and must be unique on the page.
    pub fn figure(&self, name: &str) -> String {
        let run = RecordedRun { imported: None, ..self.recorded() };
        let options = PictureOptions::new(name, true, figure::FIRST_SCREEN);
        figure::figure(run, (self.title, self.subtitle), options).into_string()
    }
}
