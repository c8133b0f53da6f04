//! Reads advice files. They describe one lock with its settings, measurements from the place where
//! it runs, and the tolerances that it must keep.
//!
//! Values that the file leaves out are `None` here. The code that gives the advice chooses a
//! replacement and shows it.

mod environment;
mod floor;
mod places;
mod sample;

pub use environment::{ClockFigures, Environment, FailoverFigures, HoldFigures};
pub use floor::{LeastTolerance, RequiredTolerance};
pub use places::{KeyPosition, KeyPositions};
pub use sample::{LogSource, TimeSample};

use crate::section::Section;
use crate::{Diagnostics, Variant, Vocabulary, keys, toml_text, variants};
use fencepost_model::{Span, UseCase};

/// The content of an advice file. Read one with [`parse_advice`].
#[derive(Clone)]
pub struct Advice {
    /// The file's name in error messages.
    pub path: String,
    pub title: Option<String>,
    /// The work that the lock protects. This affects only the wording of the advice, not its figures.
    pub use_case: Option<UseCase>,
    /// The lock with all its settings and its gate, named after the preset or the lock.
    pub variant: Variant,
    /// Whether owners check their deadline before they write. This is `false` unless the file says
    /// otherwise, because hardly any program does.
    pub obeys_deadline: bool,
    /// The headroom that the lock should have beyond the largest measured value.
    pub headroom: Option<Span>,
    pub environment: Environment,
    /// The tolerances that the lock must keep, in the order of the file.
    pub floor: Vec<RequiredTolerance>,
    pub places: KeyPositions,
    pub text: String,
}

/// Reads an advice file. `path` is its name in messages, and `text` is its content. `logs` returns
/// the content of a log that the file names, or the reason why it cannot be read.
///
/// Fails with all errors in the text, or only syntax errors if it is not valid TOML.
pub fn parse_advice(
    path: &str,
    text: &str,
    vocabulary: &Vocabulary,
    logs: &dyn Fn(&str) -> Result<Vec<u8>, String>,
) -> Result<Advice, Diagnostics> {
    let document = toml_text::document(path, text, &toml_text::ADVICE)?;
    let mut errors = Diagnostics::none(path, text);
    let found = &mut errors;
    let top = Section::open(&keys::ADVICE, document.get_ref(), 0..0, found);
    let variant = variants::advised(&top, vocabulary, found);
    let title = top.word("title", found).map(|word| word.text.to_owned());
    let use_case = crate::workload::workload_name("workload", &top, vocabulary, found)
        .and_then(|name| UseCase::of(&name));
    let obeys_deadline = top.flag("obeys-deadline", found).unwrap_or(false);
    let headroom = top.span("headroom", found);
    let section = top.section("environment", &keys::ENVIRONMENT, found);
    let environment =
        section.map(|section| environment::environment(&section, logs, found)).unwrap_or_default();
    let floor = top.section("floor", &keys::FLOOR, found);
    let floor = floor.map(|section| floor::floor(&section, found)).unwrap_or_default();
    let Some(variant) = variant.filter(|_| errors.is_empty()) else { return Err(errors.sorted()) };
    let use_case = if variant.is_semaphore() { Some(UseCase::Pool) } else { use_case };
    Ok(Advice {
        path: path.to_owned(),
        title,
        variant,
        use_case,
        obeys_deadline,
        headroom,
        environment,
        floor,
        places: KeyPositions::of_document(text, document.get_ref()),
        text: text.to_owned(),
    })
}
