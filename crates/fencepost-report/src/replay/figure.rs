//! Pictures of a run in a page: one for wide screens, and one for phones. The page shows the one that
//! fits.

use super::recorded_run::RecordedRun;
use super::svg::{PictureForm, PictureOptions, drawn};
use fencepost_explore::Replayed;
use maud::{Markup, PreEscaped, html};

/// The part of a run that a figure shows.
pub(super) struct Choice<'a> {
    /// Prefix of ids in the pictures. It has to be unique on a page.
    pub name: &'a str,
    pub every_event: bool,
    pub rows: usize,
}

impl Choice<'_> {
    /// Selects as many events as fit on the first screen, below a headline.
    pub fn first_screen(name: &str, every_event: bool) -> Choice<'_> {
        Choice { name, every_event, rows: 14 }
    }
}

/// Draws the most important events. Also returns how many were left out.
pub(crate) fn first_screen(replayed: &Replayed, name: &str) -> (Markup, usize) {
    figure(RecordedRun::of(replayed), titles(replayed), &Choice::first_screen(name, false))
}

/// The title and subtitle of a picture, for screen readers.
pub(super) fn titles(replayed: &Replayed) -> (&str, &str) {
    (&replayed.plan.variant.lock, replayed.scenario.as_ref().map_or("", |scenario| &scenario.title))
}

pub(super) fn figure(run: RecordedRun<'_>, titles: (&str, &str), choice: &Choice<'_>) -> (Markup, usize) {
    let picture = |form: PictureForm, suffix: &str| {
        let name = format!("{}{suffix}", choice.name);
        drawn(run, titles, &PictureOptions { name, every_event: choice.every_event, rows: choice.rows, form })
    };
    let (wide, narrow) = (picture(PictureForm::Page, ""), picture(PictureForm::Phone, "-phone"));
    let markup = html! {
        figure.run {
            div.wide { (PreEscaped(wide.svg)) }
            div.narrow { (PreEscaped(narrow.svg)) }
        }
    };
    (markup, wide.left_out)
}
