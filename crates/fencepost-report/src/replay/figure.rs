//! Pictures of a run in a page: one for wide screens, and one for phones. The page shows the one that
//! fits.

use super::recorded_run::RecordedRun;
use super::svg::{PictureForm, PictureOptions, draw};
use fencepost_explore::Replayed;
use maud::{Markup, PreEscaped, html};

/// The number of rows that fit on the first screen, below a headline.
pub(super) const FIRST_SCREEN: usize = 14;

/// Draws the most important events. Also returns how many were left out.
pub(crate) fn first_screen(replayed: &Replayed) -> (Markup, usize) {
    of_replay(replayed, PictureOptions { rows: FIRST_SCREEN, ..PictureOptions::default() })
}

pub(super) fn of_replay(replayed: &Replayed, options: PictureOptions) -> (Markup, usize) {
    let title = replayed.scenario.as_ref().map_or("", |scenario| &scenario.title);
    figure(RecordedRun::of(replayed), (&replayed.plan.variant.lock, title), options)
}

/// Draws both pictures, and returns how many rows the wide one leaves out. `titles` are the title and the
/// subtitle for screen readers.
pub(super) fn figure(run: RecordedRun<'_>, titles: (&str, &str), options: PictureOptions) -> (Markup, usize) {
    let phone =
        PictureOptions { name: format!("{}-phone", options.name), form: PictureForm::Phone, ..options };
    let wide = draw(run, titles, &PictureOptions { form: PictureForm::Page, ..options });
    let narrow = draw(run, titles, &phone);
    let markup = html! {
        figure.run {
            div.wide { (PreEscaped(wide.svg)) }
            div.narrow { (PreEscaped(narrow.svg)) }
        }
    };
    (markup, wide.left_out)
}
