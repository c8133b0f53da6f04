//! The sections of the report, in reading order.

mod against;
mod comparison;
mod coverage;
mod detection;
mod examples;
mod glossary;
mod header;
mod latency;
mod matrix;
mod overlaps;
mod patterns;
mod pause_length;
mod recovery;
mod repeat;
mod unclear;
mod unexpected;

pub use header::{header, title};

use super::ReportContext;
use maud::Markup;

pub struct Section {
    /// The section's HTML id, for links.
    pub anchor: &'static str,
    pub title: &'static str,
    /// Renders the content. `None` if there is nothing to show.
    pub render: fn(&ReportContext<'_>) -> Option<Markup>,
}

pub const SECTIONS: &[Section] = &[
    Section { anchor: "unexpected", title: "Unexpected results", render: unexpected::render },
    Section { anchor: "matrix", title: "What went wrong, lock by lock", render: matrix::render },
    Section { anchor: "patterns", title: "Patterns and workloads", render: patterns::render },
    Section { anchor: "unclear", title: "Open questions", render: unclear::render },
    Section { anchor: "exercised", title: "Which faults were tried", render: coverage::render },
    Section { anchor: "detection", title: "Does the search find known bugs?", render: detection::render },
    Section { anchor: "comparison", title: "Costs without faults", render: comparison::render },
    Section { anchor: "latency", title: "How long clients wait for the lock", render: latency::render },
    Section { anchor: "deaths", title: "After a crash", render: recovery::render },
    Section { anchor: "overlaps", title: "How long two clients held it at once", render: overlaps::render },
    Section { anchor: "edge", title: "How long a pause may be", render: pause_length::render },
    Section { anchor: "breaks", title: "An example of each failure", render: examples::render },
    Section { anchor: "against", title: "Changes since the earlier run", render: against::render },
    Section { anchor: "repeat", title: "Run it again", render: repeat::render },
    Section { anchor: "glossary", title: "What the words mean", render: glossary::render },
];
