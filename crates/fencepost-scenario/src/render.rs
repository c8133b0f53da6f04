//! Prints errors in the style of the Rust compiler.

use crate::words;
use crate::{Diagnostic, Diagnostics};
use annotate_snippets::{AnnotationKind, Level, Origin, Renderer, Snippet};
use std::fmt;
use std::ops::Range;

/// The number of errors that are shown; a last line counts the rest.
const SHOWN: usize = 20;

impl Diagnostics {
    /// Returns the errors as text for people: one paragraph each, with a line break at the end.
    pub fn render(&self, colour: bool) -> String {
        let renderer = if colour { Renderer::styled() } else { Renderer::plain() };
        let mut paragraphs: Vec<String> =
            self.entries.iter().take(SHOWN).map(|diagnostic| self.paragraph(&renderer, diagnostic)).collect();
        if self.len() > SHOWN {
            paragraphs.push(format!("and {} more in {}", self.len() - SHOWN, self.path));
        }
        paragraphs.join("\n\n") + "\n"
    }

    fn paragraph(&self, renderer: &Renderer, diagnostic: &Diagnostic) -> String {
        let title = Level::ERROR.primary_title(diagnostic.message.as_str()).id(diagnostic.code);
        let path = words::truncate(&self.path, usize::MAX);
        let help = Level::HELP.message(diagnostic.help.as_str());
        if self.text.is_empty() {
            // The file is empty, so show the error without a source snippet.
            return renderer.render(&[title.element(Origin::path(path.as_str())).element(help)]);
        }
        let (line, span) = self.line_around(&diagnostic.span);
        let mark = AnnotationKind::Primary.span(span).label(diagnostic.label.as_str());
        // Quote only the first source line of the error, to keep the output short. The renderer truncates
        // long lines.
        let snippet = Snippet::source(line)
            .line_start(words::line_at(&self.text, diagnostic.span.start))
            .path(path.as_str())
            .annotation(mark);
        renderer.render(&[title.element(snippet).element(help)])
    }

    /// The line in which a span begins, and the part of the span that lies in it.
    fn line_around(&self, span: &Range<usize>) -> (&str, Range<usize>) {
        let start = floor_boundary(&self.text, span.start);
        let first = self.text[..start].rfind('\n').map_or(0, |at| at + 1);
        let line = self.text[first..].split('\n').next().unwrap_or_default();
        let line = line.strip_suffix('\r').unwrap_or(line);
        let from = (start - first).min(line.len());
        let to = floor_boundary(line, span.end.saturating_sub(first)).max(from);
        (line, from..to)
    }
}

/// The last character boundary at or before `at`.
fn floor_boundary(text: &str, at: usize) -> usize {
    (0..=at.min(text.len())).rev().find(|at| text.is_char_boundary(*at)).unwrap_or(0)
}

impl fmt::Display for Diagnostics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.render(false).fmt(f)
    }
}

impl std::error::Error for Diagnostics {}
