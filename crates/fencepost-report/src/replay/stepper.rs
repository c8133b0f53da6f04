//! Writes a run into a page as JSON, from which the script in `page/stepper` builds the stepper.
//!
//! Stored stories contain this JSON, so the script has to keep reading every format. `run.js` describes the fields.

use super::machine_clock::ReplayedClock;
use super::recorded_run::RecordedRun;
use super::steps::{BandKind, RunSteps, StepKind, StepLimits};
use crate::formatting::thousands;
use crate::inert::visible;
use crate::page::{format, stepper::FIGURE};
use fencepost_model::{EventKind, Instant, ProcessRole};
use maud::{Html, html};
use serde::Serialize;
use std::collections::BTreeMap;

const FORMAT: u32 = 1;

/// Times are microseconds. Kinds and texts are indexes into their tables, because most of them repeat.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct RunData<'a> {
    format: u32,
    lanes: Vec<(String, ProcessRole)>,
    step_kinds: Vec<StepKind>,
    texts: Vec<String>,
    steps: Vec<Vec<i64>>,
    proof: Vec<usize>,
    bands: Vec<(usize, BandKind, usize, usize, usize)>,
    clocks: Vec<[i64; 7]>,
    #[serde(skip)]
    text_indexes: BTreeMap<&'a str, usize>,
}

/// Renders the stepper; nothing if the run has no steps. `more` tells how to see the steps that are left out.
pub(super) fn stepper(run: &RecordedRun<'_>, limits: StepLimits, more: &str) -> Html {
    let shown = RunSteps::of(run, limits);
    if shown.steps.is_empty() {
        return html! {};
    }
    let json = serde_json::to_string(&RunData::of(run, &shown)).expect("numbers and texts are valid JSON");
    // Nothing in a text may end the element, or look like a command to a CI server.
    let json = json.replace('<', "\\u003c").replace("##", "#\\u0023");
    let [left_out, total] = [shown.left_out, shown.total].map(|count| thousands(count as u64));
    html! {
        (Html::from_already_escaped_const(FIGURE))
        script type="application/json" { (Html::from_already_escaped(json)) }
        @if shown.left_out > 0 {
            figcaption { (left_out) " of the run's " (total) " steps are left out. " (format::sentence(more)) }
        }
        (Html::from_already_escaped_const("</figure>"))
    }
}

fn micros(nanos: u64) -> i64 {
    (nanos / 1_000) as i64
}

impl<'a> RunData<'a> {
    fn of(run: &RecordedRun<'_>, shown: &'a RunSteps) -> RunData<'a> {
        let RunSteps { steps, lanes, .. } = shown;
        let roles = lanes
            .all
            .iter()
            .map(|it| it.map_or(ProcessRole::Client, |it| run.roster.processes[it.index()].role));
        let mut data = RunData {
            format: FORMAT,
            lanes: lanes.names(run.roster).into_iter().map(visible).zip(roles).collect(),
            step_kinds: Vec::new(),
            texts: Vec::new(),
            steps: Vec::with_capacity(steps.len()),
            proof: (0..steps.len()).filter(|index| steps[*index].is_proof).collect(),
            bands: Vec::new(),
            clocks: clocks(run, shown),
            text_indexes: BTreeMap::new(),
        };
        let (lane, mut before) = (|process| lanes.of_process(process) as i64, 0);
        for step in steps {
            let kind = data.step_kinds.iter().position(|kind| *kind == step.kind).unwrap_or_else(|| {
                data.step_kinds.push(step.kind);
                data.step_kinds.len() - 1
            });
            let at = micros(step.at.0);
            let mut row =
                vec![at - before, kind as i64, step.process.map_or(-1, lane), data.text(&step.text) as i64];
            if let Some((target, took)) = step.flight {
                // Round both ends of a flight as steps are rounded, so that its arrow begins at its cause.
                let took = if step.kind == StepKind::Message {
                    at - micros(step.at.0 - took.0)
                } else {
                    micros(took.0)
                };
                row.extend([lane(target), took]);
            }
            data.steps.push(row);
            before = at;
        }
        for band in &shown.bands {
            let text = data.text(&band.text);
            data.bands.push((lanes.of_process(band.process), band.kind, text, band.from, band.until));
        }
        data
    }

    fn text(&mut self, text: &'a str) -> usize {
        *self.text_indexes.entry(text).or_insert_with(|| {
            self.texts.push(visible(text));
            self.texts.len() - 1
        })
    }
}

/// The readings and the rate of each lane's clocks, at the start and after each change.
fn clocks(run: &RecordedRun<'_>, shown: &RunSteps) -> Vec<[i64; 7]> {
    let changes = run.history.iter().enumerate().filter(|(_, it)| matches!(it.kind, EventKind::World(_)));
    let (changes, mut all) = (Vec::from_iter(changes), Vec::new());
    for (lane, process) in (0..).zip(&shown.lanes.all) {
        let Some(process) = process else { continue };
        let mut clock = ReplayedClock::new(run.roster, run.roster.machine_of(*process));
        let mut note = |clock: &ReplayedClock, step: usize, at: Instant| {
            let ((wall, mono), ppm) = (clock.readings(at), clock.ppm.into());
            all.push([
                lane,
                step as i64,
                micros(at.0),
                wall / 1_000,
                mono / 1_000,
                ppm,
                clock.is_suspended.into(),
            ]);
        };
        note(&clock, 0, Instant::START);
        for (index, event) in &changes {
            if clock.apply(run.roster, event) && shown.step_of(*index) < shown.steps.len() {
                note(&clock, shown.step_of(*index), event.at);
            }
        }
    }
    all
}
