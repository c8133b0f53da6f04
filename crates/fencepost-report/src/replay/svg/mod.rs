//! Draws one run as an SVG picture: grants, beliefs and accepted operations, with time running
//! down.
//!
//! All sizes are whole pixels, so the same run gives the same bytes everywhere. The picture is one
//! SVG element with its own light and dark styles. It needs no script, font or other file. Several
//! pictures on one page need different names.

mod bar;
mod clock;
mod columns;
mod diagram_layout;
mod events;
mod footer;
mod intervals;
mod messages;
mod operation;
mod row;
mod scale;
mod svg_writer;
#[cfg(test)]
mod tests;
mod text;
mod violation_marks;

pub use messages::messages;
pub use svg_writer::PlacedText;

use super::mark::Lane;
use super::recorded_run::{RecordedRun, resource_name, service_name};
use columns::MARGIN;
use diagram_layout::DiagramLayout;
use fencepost_sweep::Replayed;
use svg_writer::{Anchor, Hatching, SvgWriter, TextStyle};
use text::escaped;

const STYLE: &str = include_str!("style.css");

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PictureOptions {
    /// Prefix of ids in the SVG, made of letters, digits and `-`. It has to be unique on a page.
    pub name: String,
    /// Whether to show every event, rather than only those of the relevant lock holders.
    pub every_event: bool,
    /// The maximum number of rows to draw. Faults take priority. Violations, and the events that the worst
    /// one rests on, are drawn even beyond it.
    pub rows: usize,
    pub form: PictureForm,
}

/// Where a picture will be displayed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PictureForm {
    /// A file of its own, with a title, the verdicts and notes.
    #[default]
    File,
    /// Embedded in a page that already shows the title and the verdicts.
    Page,
    /// Embedded in a page on a phone: bars close together, with all text next to them.
    Phone,
}

impl PictureForm {
    /// Vertical position at which the lanes begin.
    fn top(self) -> i64 {
        match self {
            PictureForm::File => 122,
            PictureForm::Page => 50,
            PictureForm::Phone => 28,
        }
    }

    /// The maximum height in pixels that elapsed time may add between two rows. Longer periods are cut out.
    fn longest_gap(self) -> i64 {
        if self == PictureForm::File { 60 } else { 16 }
    }
}

impl PictureOptions {
    pub(super) fn new(name: &str, every_event: bool, rows: usize) -> PictureOptions {
        PictureOptions { name: name.to_owned(), every_event, rows, form: PictureForm::File }
    }
}

impl Default for PictureOptions {
    fn default() -> PictureOptions {
        PictureOptions::new("lanes", false, 80)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Picture {
    /// One SVG element.
    pub svg: String,
    /// The width in pixels.
    pub width: i64,
    /// The height in pixels.
    pub height: i64,
    /// The number of rows for which there was no room.
    pub left_out: usize,
    /// Every text with the largest area that it may cover, so that tests can find overlaps.
    pub labels: Vec<PlacedText>,
}

pub fn picture(replayed: &Replayed, options: &PictureOptions) -> Picture {
    let run = RecordedRun::of(replayed);
    let lock = &replayed.plan.variant.lock;
    let title = replayed.scenario.as_ref().map(|scenario| scenario.title.as_str());
    let subtitle = title.map_or_else(|| format!("lock {lock}"), |title| format!("{title} · lock {lock}"));
    draw(run, (&replayed.name(), &subtitle), options)
}

/// Draws a picture. `titles` holds the title and the subtitle.
pub(super) fn draw(run: RecordedRun<'_>, titles: (&str, &str), options: &PictureOptions) -> Picture {
    let layout = DiagramLayout::new(run, options);
    let (mut svg, height) = diagram(&layout, options.form);
    if options.form == PictureForm::File {
        title(&mut svg, &layout, titles);
    }
    let description = format!("{}: {}", titles.0, titles.1);
    Picture { left_out: layout.more, ..finish(svg, (layout.columns.width, height), &description, options) }
}

/// The text above a picture that has no page around it.
pub(super) struct Caption {
    pub headline: String,
    pub lines: Vec<String>,
}

/// Draws a picture in one of the forms for a page, below a caption.
pub(super) fn draw_with_caption(
    run: RecordedRun<'_>,
    caption: &Caption,
    options: &PictureOptions,
) -> Picture {
    let layout = DiagramLayout::new(run, options);
    let mut svg = SvgWriter::default();
    let mut y = footer::paragraph(&mut svg, &layout, 24, TextStyle::TITLE, &caption.headline) + 2;
    for line in &caption.lines {
        y = footer::paragraph(&mut svg, &layout, y, TextStyle::PROSE, line);
    }
    let (drawing, height) = diagram(&layout, options.form);
    svg.append(drawing, y + 4);
    let description = format!("{}. {}", caption.headline, caption.lines.join(". "));
    let size = (layout.columns.width, y + 4 + height);
    Picture { left_out: layout.more, ..finish(svg, size, &description, options) }
}

/// Draws the lanes and all below them layer by layer, from back to front. Also returns the height.
fn diagram(layout: &DiagramLayout<'_>, form: PictureForm) -> (SvgWriter, i64) {
    let mut svg = SvgWriter::default();
    violation_marks::draw_bands(&mut svg, layout);
    bar::guides(&mut svg, layout);
    events::row_guides(&mut svg, layout);
    bar::bars(&mut svg, layout);
    events::time_gaps(&mut svg, layout);
    operation::operations(&mut svg, layout);
    events::times(&mut svg, layout);
    events::words(&mut svg, layout);
    violation_marks::margin(&mut svg, layout);
    heads(&mut svg, layout, form);
    let height = match form {
        PictureForm::File => footer::footer(&mut svg, layout),
        PictureForm::Page | PictureForm::Phone => footer::legend(&mut svg, layout, layout.scale.bottom + 14),
    };
    (svg, height + MARGIN)
}

/// Wraps the drawing in an SVG element, which becomes wider if a text needs it.
fn finish(
    writer: SvgWriter,
    (width, height): (i64, i64),
    description: &str,
    options: &PictureOptions,
) -> Picture {
    let SvgWriter { body, labels } = writer;
    let is_narrow = options.form == PictureForm::Phone;
    let margin = if is_narrow { 0 } else { MARGIN };
    let width = labels.iter().map(|label| label.right + margin).max().unwrap_or(0).max(width);
    let class = if is_narrow { "fp-lanes fp-narrow" } else { "fp-lanes" };
    let name: String = options.name.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '-').collect();
    let svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" class=\"{class}\" width=\"{width}\" height=\"{height}\" \
         viewBox=\"0 0 {width} {height}\" role=\"img\" aria-label=\"{}\">\n<style>{STYLE}</style>\n<defs>\n{}\
         </defs>\n<rect width=\"{width}\" height=\"{height}\" class=\"paper\"/>\n{}</svg>\n",
        escaped(description),
        patterns(&name),
        body.replace("url(#@-", &format!("url(#{name}-")),
    );
    Picture { svg, width, height, left_out: 0, labels }
}

fn title(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, (title, run): (&str, &str)) {
    let room = layout.columns.width - 2 * MARGIN;
    svg.text(MARGIN, 26, TextStyle::TITLE, Anchor::Start, &clipped(TextStyle::TITLE, title, room));
    svg.text(MARGIN, 50, TextStyle::PROSE, Anchor::Start, &clipped(TextStyle::PROSE, run, room));
}

/// Writes the headings of the lanes.
fn heads(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, form: PictureForm) {
    let below = form.top() - 25;
    let is_narrow = form == PictureForm::Phone;
    let names = if is_narrow { form.top() - 17 } else { form.top() - 40 };
    let mut head = |x: i64, anchor: Anchor, room: i64, name: &str, word: &str| {
        svg.text(x, names, TextStyle::HEADING, anchor, &clipped(TextStyle::HEADING, name, room));
        if !is_narrow && !word.is_empty() {
            svg.text(x, below, TextStyle::MUTED, anchor, &clipped(TextStyle::MUTED, word, room));
        }
    };
    let (time, whose) = if layout.run.imported.is_some() { ("line", "in the file") } else { ("time", "") };
    head(layout.columns.times(), Anchor::End, 60, time, whose);
    if !is_narrow {
        for (column, clock) in (1..).zip(&layout.clocks) {
            let x = layout.columns.clock(column);
            head(x, Anchor::End, columns::CLOCK - 8, layout.run.roster.machine(clock.machine), clock.name);
        }
    }
    for lane in layout.columns.lanes() {
        let (left, right) = layout.columns.lane(lane);
        // On a phone, start each heading at the lane's left edge rather than at its bar, to gain space.
        let place = |bar: i64| if is_narrow { left + 2 } else { bar };
        let (x, name, word) = match lane {
            Lane::Service => {
                (place(layout.columns.promise(0)), service_name(layout.run.roster), "grants the lock")
            }
            Lane::Owner(index) => {
                let name = layout.run.roster.owner_label(layout.focus.owners[index]).to_owned();
                (place(layout.columns.owner(index)), name, "client")
            }
            Lane::Resource | Lane::Across => {
                (left, resource_name(layout.run.roster).to_owned(), "protected by the lock")
            }
        };
        head(x, Anchor::Start, right - x, &name, word);
    }
}

/// Cuts text to this width in pixels.
fn clipped(style: TextStyle, text: &str, room: i64) -> String {
    let text: String = text.chars().take(400).collect();
    if style.width(&text) <= room {
        return text;
    }
    let mut kept = text;
    while style.width(&format!("{kept}…")) > room && kept.pop().is_some() {}
    kept + "…"
}

/// The hatching patterns for each kind of outage.
fn patterns(name: &str) -> String {
    let pattern = |Hatching { id, tile: (size, path), .. }| {
        format!(
            "<pattern id=\"{name}-{id}\" width=\"{size}\" height=\"{size}\" patternUnits=\"userSpaceOnUse\">\
             <path d=\"{path}\" class=\"hatch\"/></pattern>\n"
        )
    };
    Hatching::ALL.map(pattern).concat()
}
