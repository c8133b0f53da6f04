//! Puts the compared locks on the same axes, each with the same colour in every chart of a page.

use crate::page::contest::{Contest, Contestant};
use crate::page::plot::{COLOURS, Curve, Panel};
use maud::{Html, html};

/// Draws the curve of each lock into a copy of `empty`, a panel without curves. If there are more locks than colours,
/// several panels have the same axes. Locks without points are named below the panel as not measured.
pub fn chart(contest: &Contest<'_>, empty: &Panel, curve_of: impl Fn(&Contestant<'_>) -> Curve) -> Html {
    let panel = |locks: &[&Contestant<'_>]| {
        let curve = |(series, one): (usize, &Contestant<'_>)| Curve {
            series,
            is_dashed: one.head.gate != "none",
            ..curve_of(one)
        };
        let curves: Vec<Curve> = locks.iter().copied().enumerate().map(curve).collect();
        let key = html! { ul.key { @for (one, curve) in locks.iter().zip(&curves) { li {
            span class={ "swatch bs" (curve.series) @if curve.is_dashed { " dashed" } } {} (one.name)
            @if curve.points.is_empty() { " (not measured)" }
        } } } };
        let has_points = curves.iter().any(|curve| !curve.points.is_empty());
        let svg = has_points.then(|| Panel { curves, ..empty.clone() }.draw())?;
        Some(
            html! { figure.panel { figcaption { strong { (empty.name) } } (Html::from_already_escaped(svg)) (key) } },
        )
    };
    // A check at the data does not change the lock, so that curve would only cover its twin.
    let repeats = |one: &Contestant<'_>| {
        let mut plain = contest.contestants.iter().filter(|it| it.head.gate == "none");
        one.head.gate != "none"
            && plain.any(|it| (&it.head.lock, &it.head.settings) == (&one.head.lock, &one.head.settings))
    };
    let locks = Vec::from_iter(contest.contestants.iter().filter(|one| !repeats(one)));
    let per_panel = locks.len().div_ceil(locks.len().div_ceil(COLOURS).max(1)).max(1);
    html! { @for figure in locks.chunks(per_panel).filter_map(panel) { (figure) } }
}

/// The text of a section whose runs were stored without measurements.
pub fn not_measured() -> Html {
    html! { p { "Not measured. Add " code { "--grid" } " or " code { "--measure" } " to " code { "fencepost run" } "." } }
}
