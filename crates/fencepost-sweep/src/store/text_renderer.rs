//! The trait that renders sentences and diagrams for stored runs, so that they can be read without the locks'
//! code. `fencepost-report` implements it.

use crate::Replayed;
use fencepost_model::{Roster, Standing, UnclearReason, Violation};

/// Turns evidence into text.
pub trait TextRenderer: Send + Sync {
    /// Says in a sentence how a run violated the property.
    fn violation(&self, property: &str, violation: &Violation, roster: &Roster) -> String;

    /// Says in a sentence whether a violation is inside the claims.
    fn standing(&self, standing: &Standing) -> String;

    /// Gives the reason for an unclear verdict, as part of a sentence.
    fn why(&self, why: &UnclearReason) -> String;

    /// Draws the history of a run as SVG.
    fn lanes(&self, replayed: &Replayed) -> String;

    /// Tells a run in a picture and in words, as a part of an HTML page.
    fn story(&self, replayed: &Replayed) -> String {
        self.lanes(replayed)
    }
}
