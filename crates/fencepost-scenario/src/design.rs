//! The parts of a file of designs that a scenario keeps beside their locks.

use crate::section::Section;
use crate::{Diagnostics, FigureFloors, Vocabulary, floors, words};
use fencepost_model::Span;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

pub struct DesignsFile {
    pub designs: BTreeMap<String, WrittenDesign>,
    /// Sentences about the keys that scenarios do not use as written. Each begins with its place.
    pub notes: Vec<String>,
}

/// A design in the words of its file, by which an edit is named and found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrittenDesign {
    pub file: String,
    /// The line of its `lock`.
    pub line: usize,
    /// The keys that its runs depend on.
    pub values: BTreeMap<String, WrittenValue>,
    /// The line of each floor and property that the design states for this scenario.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub lines: BTreeMap<String, usize>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrittenValue {
    pub value: String,
    /// The file of designs, or the application's file from which that takes the value.
    pub file: String,
    pub line: usize,
}

/// The table `scenario.ID` of a design, which adds to the `[expect]` and `[floor]` of that scenario.
#[derive(Clone, Debug, Default)]
pub struct DesignExpectations {
    pub(crate) floors: FigureFloors,
    pub(crate) may_break: Vec<&'static str>,
    pub(crate) accepted_margin: Option<Span>,
    /// The line of each floor and property.
    pub lines: BTreeMap<String, usize>,
}

impl DesignExpectations {
    pub fn read(
        section: &Section<'_>,
        vocabulary: &Vocabulary,
        errors: &mut Diagnostics,
    ) -> DesignExpectations {
        let mut own = DesignExpectations {
            floors: section.section("floor", errors).map(|it| floors::table(&it, errors)).unwrap_or_default(),
            accepted_margin: section.span("accept-margin", errors),
            ..DesignExpectations::default()
        };
        own.lines.extend(own.floors.iter().map(|(figure, floor)| (figure.word().to_owned(), floor.line)));
        for word in section.words("may-break", errors).unwrap_or_default() {
            own.may_break.extend(word.among(
                &vocabulary.properties,
                "unknown-property",
                "the properties are",
                errors,
            ));
            own.lines.insert(word.text.to_owned(), words::line_at(&errors.text, word.span.start));
        }
        own
    }
}
