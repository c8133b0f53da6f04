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
    Section { anchor: "unexpected", title: "Unexpected results", tell: unexpected::tell },
    Section { anchor: "matrix", title: "What went wrong, lock by lock", tell: matrix::tell },
    Section { anchor: "patterns", title: "Patterns and workloads", tell: patterns::tell },
    Section { anchor: "unclear", title: "Open questions", tell: unclear::tell },
    Section { anchor: "exercised", title: "Which faults were tried", tell: exercised::tell },
    Section { anchor: "teeth", title: "Does the search find known bugs?", tell: detection::tell },
    Section { anchor: "comparison", title: "Costs without faults", tell: comparison::tell },
    Section { anchor: "latency", title: "How long clients wait for the lock", tell: latency::tell },
    Section { anchor: "deaths", title: "After a crash", tell: deaths::tell },
    Section { anchor: "overlaps", title: "How long two clients held it at once", tell: overlaps::tell },
    Section { anchor: "edge", title: "How long a pause may be", tell: edge::tell },
    Section { anchor: "breaks", title: "An example of each failure", tell: breaks::tell },
    Section { anchor: "against", title: "Changes since the earlier run", tell: against::tell },
    Section { anchor: "repeat", title: "Run it again", tell: repeat::tell },
    Section { anchor: "glossary", title: "What the words mean", tell: glossary::tell },
];
