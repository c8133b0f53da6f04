//! Draws bars for the times when a server grants the lock and when an owner thinks it holds it, with outages
//! on top.

use super::columns::BAR;
use super::diagram_layout::DiagramLayout;
use super::intervals::Outage;
use super::svg_writer::{Hatching, SvgWriter};
use crate::replay::event_words::with_token;
use crate::replay::lost_grants::is_lost_early;
use crate::replay::mark::Lane;
use fencepost_check::{BeliefPeriod, PromisePeriod};

/// Draws the vertical line of each lane.
pub(super) fn guides(svg: &mut SvgWriter, layout: &DiagramLayout<'_>) {
    let (top, bottom) = (layout.scale.top - 6, layout.scale.bottom);
    for lane in layout.columns.lanes() {
        let x = match lane {
            Lane::Owner(index) => layout.columns.owner(index) + BAR / 2,
            Lane::Resource => layout.columns.resource,
            Lane::Service | Lane::Across => layout.columns.promise(0) + layout.columns.promise_width() / 2,
        };
        svg.path(&format!("M{x}.5 {top}V{bottom}"), "guide", "");
    }
}

pub(super) fn bars(svg: &mut SvgWriter, layout: &DiagramLayout<'_>) {
    for (column, promise) in &layout.intervals.promises {
        grant_bar(svg, layout, layout.columns.promise(*column), promise);
    }
    for (lane, belief) in &layout.intervals.beliefs {
        belief_bar(svg, layout, layout.columns.owner(*lane), belief);
    }
    for outage in &layout.intervals.outages {
        outage_bar(svg, layout, outage);
    }
    for (column, promise) in &layout.intervals.promises {
        let title = format!("the guaranteed time of #{} is over", promise.tenure.0);
        let wide = layout.columns.promise_width();
        let bar = (layout.columns.promise(*column), wide);
        ticks(svg, layout, bar, &promise.extended, (promise.ended, wide / 3, &title));
    }
    for (lane, belief) in &layout.intervals.beliefs {
        let (number, owner) = (belief.tenure.0, layout.run.roster.owner_label(belief.owner));
        let title = format!("the deadline of #{number} passes on the clock of {owner}");
        ticks(
            svg,
            layout,
            (layout.columns.owner(*lane), BAR),
            &belief.extended,
            (belief.deadline, 5, &title),
        );
    }
}

/// Draws a grant. The bar is hollow while the grant is still valid but the server has lost its data.
fn grant_bar(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, x: i64, promise: &PromisePeriod) {
    let (roster, wide) = (layout.run.roster, layout.columns.promise_width());
    let (top, bottom) = layout.vertical_extent(promise.from, promise.gone.map(|(gone, _)| gone));
    let (number, node, owner) =
        (promise.tenure.0, roster.process(promise.node), roster.owner_label(promise.owner));
    let title = format!("{node} guarantees #{number} to {owner}{}", with_token(promise.token));
    let times = layout.times(promise.from, promise.gone.map(|(gone, _)| gone));
    if is_lost_early(promise) {
        let end = promise.ended.map_or(layout.scale.bottom, |ended| layout.event(ended));
        let tooltip = format!("the state of #{number} is gone, and its guarantee to {owner} still stands");
        svg.rect((x, bottom, wide, (end - bottom).max(4)), "owed", &tooltip);
    }
    svg.rect((x, top, wide, (bottom - top).max(4)), "guarantee", &format!("{title}: {times}"));
}

fn belief_bar(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, x: i64, belief: &BeliefPeriod) {
    let (owner, until) = (layout.run.roster.owner_label(belief.owner), belief.until);
    let (top, bottom) = layout.vertical_extent(belief.from, until);
    let (number, times) = (belief.tenure.0, layout.times(belief.from, until));
    let title = format!("{owner} believes that it holds #{number}{}: {times}", with_token(belief.token));
    svg.rect((x, top, BAR, (bottom - top).max(4)), "belief", &title);
}

/// Draws tick marks across the bar of a grant or a belief: one for each lease extension, and a wider one at
/// the expiry.
fn ticks(
    svg: &mut SvgWriter,
    layout: &DiagramLayout<'_>,
    (x, wide): (i64, i64),
    extended: &[usize],
    (end, overhang, title): (Option<usize>, i64, &str),
) {
    let line =
        |event, overhang: i64| format!("M{} {}h{}", x - overhang, layout.event(event), wide + 2 * overhang);
    for extended in extended.iter().filter(|extended| layout.scale.row_of(**extended).is_some()) {
        svg.path(&line(*extended, 2), "tick", "extended");
    }
    if let Some(end) = end {
        svg.path(&line(end, overhang), "deadline", title);
    }
}

fn outage_bar(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, outage: &Outage) {
    let (from, until) = layout.vertical_extent(outage.from, outage.until);
    let (from, until) = (from.max(layout.scale.top), until.min(layout.scale.bottom));
    if until <= from {
        return;
    }
    let (bar, wide) = match outage.lane {
        Lane::Owner(index) => (layout.columns.owner(index), BAR),
        Lane::Resource => (layout.columns.resource - 4, 9),
        Lane::Service | Lane::Across => {
            let first = layout.columns.promise(0);
            let last = layout.columns.promise(layout.intervals.columns.max(1) - 1);
            (first, last + layout.columns.promise_width() - first)
        }
    };
    // Draw a network fault next to the bar rather than over it, because the process may still be running.
    let (left, wide) = if outage.kind == Hatching::CUT { (bar - 8, 6) } else { (bar - 2, wide + 5) };

    let title = format!("{}: {}", outage.what, layout.times(outage.from, outage.until));
    svg.hatched((left, from, wide, until - from), outage.kind, &title);
}
