//! Writes SVG elements and records the position of every text.

use super::text::{LINE, bold_width, escaped, width};
use std::fmt::Write;

/// A text in a picture, with the largest area that it may cover, in pixels.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlacedText {
    pub text: String,
    pub left: i64,
    pub top: i64,
    pub right: i64,
    pub bottom: i64,
}

impl PlacedText {
    /// Whether the areas of two texts overlap.
    pub fn overlaps(&self, other: &PlacedText) -> bool {
        let across = self.left < other.right && other.left < self.right;
        across && self.top < other.bottom && other.top < self.bottom
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Letters {
    /// Class in the style sheet.
    pub class: &'static str,
    pub size: i64,
    pub bold: bool,
}

impl Letters {
    pub const fn new(class: &'static str, size: i64) -> Letters {
        Letters { class, size, bold: false }
    }

    pub const fn bold(class: &'static str, size: i64) -> Letters {
        Letters { class, size, bold: true }
    }

    pub fn width(self, text: &str) -> i64 {
        if self.bold { bold_width(text, self.size) } else { width(text, self.size) }
    }
}

/// The side of a text that its x coordinate refers to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Anchor {
    Start,
    End,
}

#[derive(Default)]
pub(super) struct SvgWriter {
    pub body: String,
    pub labels: Vec<PlacedText>,
}

impl SvgWriter {
    /// Writes a line of text. `y` is the middle of the line.
    pub fn text(&mut self, x: i64, y: i64, letters: Letters, anchor: Anchor, text: &str) {
        let wide = letters.width(text);
        let (left, end) = match anchor {
            Anchor::Start => (x, ""),
            Anchor::End => (x - wide, " text-anchor=\"end\""),
        };
        let (top, base) = (y - letters.size * 11 / 20, y + letters.size * 9 / 25);
        let bottom = top + letters.size * 6 / 5;
        self.labels.push(PlacedText { text: text.to_owned(), left, top, right: left + wide, bottom });
        let _ = writeln!(
            self.body,
            "<text x=\"{x}\" y=\"{base}\" class=\"{}\"{end}>{}</text>",
            letters.class,
            escaped(text)
        );
    }

    /// Writes several lines of text. `y` is the middle of the first one.
    pub fn lines(&mut self, x: i64, y: i64, letters: Letters, lines: &[String]) {
        for (place, line) in (0..).zip(lines) {
            self.text(x, y + place * LINE, letters, Anchor::Start, line);
        }
    }

    /// Draws a rectangle, with a tooltip if `title` is not empty.
    pub fn rect(&mut self, (x, y, width, height): (i64, i64, i64, i64), look: &str, title: &str) {
        let start = format!("<rect x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{height}\" {look}");
        self.element("rect", &start, title);
    }

    pub fn path(&mut self, path: &str, look: &str, title: &str) {
        self.element("path", &format!("<path d=\"{path}\" {look}"), title);
    }

    pub fn diamond(&mut self, (x, y): (i64, i64), look: &str, title: &str) {
        self.path(&format!("M{x} {}l7 7 -7 7 -7 -7z", y - 7), look, title);
    }

    pub fn circle(&mut self, (x, y): (i64, i64), radius: i64, look: &str, title: &str) {
        self.element("circle", &format!("<circle cx=\"{x}\" cy=\"{y}\" r=\"{radius}\" {look}"), title);
    }

    fn element(&mut self, name: &str, start: &str, title: &str) {
        self.body += start;
        let end = match title {
            "" => "/>\n".to_owned(),
            _ => format!("><title>{}</title></{name}>\n", escaped(title)),
        };
        self.body += &end;
    }
}
