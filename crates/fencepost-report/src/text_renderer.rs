//! The texts and pictures that are stored with runs.

use crate::{PictureOptions, picture, sentence};
use fencepost_model::{Roster, Standing, UnclearReason, Violation};
use fencepost_sweep::Replayed;
use fencepost_sweep::store::TextRenderer;

/// Renders the descriptions and diagrams of violations that are saved with a sweep's results.
pub struct StoredTextRenderer;

impl TextRenderer for StoredTextRenderer {
    fn violation(&self, property: &str, violation: &Violation, roster: &Roster) -> String {
        sentence::violation(property, violation, roster)
    }

    fn standing(&self, standing: &Standing) -> String {
        sentence::standing(standing)
    }

    fn why(&self, why: &UnclearReason) -> String {
        sentence::why(why)
    }

    fn lanes(&self, replayed: &Replayed) -> String {
        picture(replayed, &PictureOptions::default()).svg
    }

    fn story(&self, replayed: &Replayed) -> String {
        crate::replay::story_in_a_page(replayed, crate::replay::StepLimits::STORY)
    }
}
