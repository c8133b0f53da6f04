//! The sections of the report, in reading order.

mod against;
mod breaks;
mod comparison;
mod deaths;
mod detection;
mod edge;
mod exercised;
mod first;
mod glossary;
mod latency;
mod matrix;
mod overlaps;
mod patterns;
mod repeat;
mod unclear;
mod unexpected;

pub use first::{first, title};

use super::ReportContext;
use maud::Markup;

pub struct Section {
    /// The section's HTML id, for links.
    pub anchor: &'static str,
    pub title: &'static str,
    /// Renders the content. `None` if there is nothing to show.
    pub tell: fn(&ReportContext<'_>) -> Option<Markup>,
}

pub const SECTIONS: &[Section] = &[
    Section { anchor: "unexpected", title: "Unexpected results", tell: unexpected::render },
    Section { anchor: "matrix", title: "What went wrong, lock by lock", tell: matrix::render },
    Section { anchor: "patterns", title: "Patterns and workloads", tell: patterns::render },
    Section { anchor: "unclear", title: "Open questions", tell: unclear::render },
    Section { anchor: "exercised", title: "Which faults were tried", tell: exercised::render },
    Section { anchor: "detection", title: "Does the search find known bugs?", tell: detection::render },
    Section { anchor: "comparison", title: "Costs without faults", tell: comparison::render },
    Section { anchor: "latency", title: "How long clients wait for the lock", tell: latency::render },
    Section { anchor: "deaths", title: "After a crash", tell: deaths::render },
    Section { anchor: "overlaps", title: "How long two clients held it at once", tell: overlaps::render },
    Section { anchor: "edge", title: "How long a pause may be", tell: edge::render },
    Section { anchor: "breaks", title: "An example of each failure", tell: breaks::render },
    Section { anchor: "against", title: "Changes since the earlier run", tell: against::render },
    Section { anchor: "repeat", title: "Run it again", tell: repeat::render },
    Section { anchor: "glossary", title: "What the words mean", tell: glossary::render },
];
