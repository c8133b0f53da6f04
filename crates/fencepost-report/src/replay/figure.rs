//! Pictures of a run in a page: one for wide screens, and one for phones. The page shows the one that
//! fits.

use super::focus::about_the_worst;
use super::headline::{headline, most_severe};
use super::recorded_run::RecordedRun;
use super::svg::{Caption, Picture, PictureForm, PictureOptions, draw, draw_with_caption};
use crate::sentence;
use fencepost_sweep::Replayed;
use maud::{Html, html};

/// The number of rows that fit on the first screen, below a headline.
pub(super) const FIRST_SCREEN: usize = 14;

/// Draws the worst violation and what led to it.
pub(super) fn first_screen(replayed: &Replayed) -> Html {
    first_screen_named(replayed, &PictureOptions::default().name)
}

/// Like [`first_screen`], for a page with several pictures. `name` has to be unique there.
pub(super) fn first_screen_named(replayed: &Replayed, name: &str) -> Html {
    let whole = RecordedRun::of(replayed);
    let judgement = about_the_worst(&whole);
    let run = RecordedRun { judgement: &judgement, ..whole };
    let options = PictureOptions::new(name, false, FIRST_SCREEN);
    figure(run, titles(replayed), options)
}

/// Draws the worst violation of a run and what led to it, below a headline, for use as image files. The first
/// picture is for wide screens, and the second for phones.
pub fn failure_pictures(replayed: &Replayed) -> [Picture; 2] {
    let whole = RecordedRun::of(replayed);
    let judgement = about_the_worst(&whole);
    let run = RecordedRun { judgement: &judgement, ..whole };
    let worst = most_severe(&judgement);
    let (lock, title) = titles(replayed);
    let mut lines =
        vec![if title.is_empty() { format!("Lock: {lock}") } else { format!("{title}. Lock: {lock}") }];
    lines.extend(worst.map(|(property, it)| sentence::violation(property, it, run.roster).replace('`', "")));
    let caption = Caption { headline: headline(&judgement, run.roster.use_case), lines };
    [PictureForm::Page, PictureForm::Phone].map(|form| {
        draw_with_caption(
            run,
            &caption,
            &PictureOptions { rows: FIRST_SCREEN, form, ..PictureOptions::default() },
        )
    })
}

/// The names of the lock and of the scenario.
fn titles(replayed: &Replayed) -> (&str, &str) {
    (&replayed.plan.variant.lock, replayed.scenario.as_ref().map_or("", |scenario| &scenario.title))
}

/// Draws both pictures. `titles` are the title and the subtitle for screen readers.
pub(super) fn figure(run: RecordedRun<'_>, titles: (&str, &str), options: PictureOptions) -> Html {
    let phone =
        PictureOptions { name: format!("{}-phone", options.name), form: PictureForm::Phone, ..options };
    let wide = draw(run, titles, &PictureOptions { form: PictureForm::Page, ..options });
    let narrow = draw(run, titles, &phone);
    html! {
        figure.run {
            div.wide { (Html::from_already_escaped(wide.svg)) }
            div.narrow { (Html::from_already_escaped(narrow.svg)) }
        }
    }
}
