//! Draws bars for the times when a server grants the lock and when an owner thinks it holds it, with outages
//! on top.

use super::columns::BAR;
use super::diagram_layout::DiagramLayout;
use super::intervals::{Belief, Disruption, DisruptionKind, Promise};
use super::svg_writer::SvgWriter;
use crate::replay::mark::Lane;
use fencepost_model::Token;

/// Draws the vertical line of each lane.
pub(super) fn guides(svg: &mut SvgWriter, layout: &DiagramLayout<'_>) {
    let (top, bottom) = (layout.scale.top - 6, layout.scale.bottom);
    for lane in layout.sheet.lanes() {
        let x = match lane {
            Lane::Owner(index) => layout.sheet.owner(index) + BAR / 2,
            Lane::Resource => layout.sheet.resource,
            Lane::Service | Lane::Across => layout.sheet.promise(0) + BAR / 2,
        };
        svg.path(&format!("M{x}.5 {top}V{bottom}"), "class=\"guide\"", "");
    }
}

pub(super) fn bars(svg: &mut SvgWriter, layout: &DiagramLayout<'_>) {
    for promise in &layout.held.promises {
        promised(svg, layout, promise);
    }
    for belief in &layout.held.beliefs {
        believed(svg, layout, belief);
    }
    for stop in &layout.held.stops {
        stopped(svg, layout, stop);
    }
    for promise in &layout.held.promises {
        promise_ticks(svg, layout, promise);
    }
    for belief in &layout.held.beliefs {
        belief_ticks(svg, layout, belief);
    }
}

/// Draws a grant. The bar is hollow while the grant is still valid but the server has lost its data.
fn promised(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, promise: &Promise) {
    let (cast, x) = (layout.run.cast, layout.sheet.promise(promise.column));
    let (top, bottom) = layout.reach(promise.from, promise.gone.map(|(gone, _)| gone));
    let (number, node, owner) = (promise.tenure.0, cast.process(promise.node), cast.owner(promise.owner));
    let title = format!("{node} promises #{number} to {owner}{}", token(promise.token));
    let times = layout.times(promise.from, promise.gone.map(|(gone, _)| gone));
    if promise.is_owed() {
        let end = promise.ended.map_or(layout.scale.bottom, |ended| layout.event(ended));
        let says = format!("the state of #{number} is gone, and its promise to {owner} still stands");
        svg.rect((x, bottom, BAR, (end - bottom).max(4)), "class=\"owed\"", &says);
    }
    svg.rect((x, top, BAR, (bottom - top).max(4)), "class=\"promise\"", &format!("{title}: {times}"));
}

fn believed(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, belief: &Belief) {
    let owner = layout.run.cast.owner(layout.choice.owners[belief.lane]);
    let (x, until) = (layout.sheet.owner(belief.lane), belief.until.map(|(until, _)| until));
    let (top, bottom) = layout.reach(belief.from, until);
    let (number, times) = (belief.tenure.0, layout.times(belief.from, until));
    let title = format!("{owner} believes that it holds #{number}{}: {times}", token(belief.token));
    svg.rect((x, top, BAR, (bottom - top).max(4)), "class=\"belief\"", &title);
}

fn promise_ticks(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, promise: &Promise) {
    let (number, x) = (promise.tenure.0, layout.sheet.promise(promise.column));
    for extended in promise.extended.iter().filter(|extended| layout.scale.row_of(**extended).is_some()) {
        let y = layout.event(*extended);
        svg.path(&format!("M{} {y}h{}", x - 2, BAR + 4), "class=\"tick\"", "extended");
    }
    if let Some(ended) = promise.ended {
        let y = layout.event(ended);
        let says = format!("the promised time of #{number} is over");
        svg.path(&format!("M{} {y}h{}", x - 3, BAR + 6), "class=\"deadline\"", &says);
    }
}

fn belief_ticks(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, belief: &Belief) {
    let owner = layout.run.cast.owner(layout.choice.owners[belief.lane]);
    let (number, x) = (belief.tenure.0, layout.sheet.owner(belief.lane));
    for extended in belief.extended.iter().filter(|extended| layout.scale.row_of(**extended).is_some()) {
        let y = layout.event(*extended);
        svg.path(&format!("M{} {y}h{}", x - 2, BAR + 4), "class=\"tick\"", "extended");
    }
    if let Some(deadline) = belief.deadline {
        let y = layout.event(deadline);
        let says = format!("the deadline of #{number} passes on the clock of {owner}");
        svg.path(&format!("M{} {y}h{}", x - 5, BAR + 10), "class=\"deadline\"", &says);
    }
}

fn stopped(svg: &mut SvgWriter, layout: &DiagramLayout<'_>, stop: &Disruption) {
    let (from, until) = layout.reach(stop.from, stop.until);
    let (from, until) = (from.max(layout.scale.top), until.min(layout.scale.bottom));
    if until <= from {
        return;
    }
    let (bar, wide) = match stop.lane {
        Lane::Owner(index) => (layout.sheet.owner(index), BAR),
        Lane::Resource => (layout.sheet.resource - 4, 9),
        Lane::Service | Lane::Across => {
            let first = layout.sheet.promise(0);
            (first, layout.sheet.promise(layout.held.columns.max(1) - 1) + BAR - first)
        }
    };
    // Draw a network fault next to the bar rather than over it, because the process may still be running.
    let (left, wide) = if stop.kind == DisruptionKind::Cut { (bar - 8, 6) } else { (bar - 2, wide + 5) };
    let look = format!("fill=\"url(#@-{})\" class=\"stop\"", stop.kind.words().0);
    let title = format!("{}: {}", stop.what, layout.times(stop.from, stop.until));
    svg.rect((left, from, wide, until - from), &look, &title);
}

fn token(token: Option<Token>) -> String {
    token.map(|token| format!(", token {token}")).unwrap_or_default()
}
