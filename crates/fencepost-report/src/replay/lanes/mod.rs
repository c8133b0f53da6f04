//! Draws a run as text: one column for each participant, and one row for each event.
//!
//! ```text
//!            redis              c2              c4             resource
//!    7.412s  grants #1 to c2
//!    7.415s                     ┐ holds #1
//!    7.415s                     ┊ paused 3.000s
//! ```
//!
//! `│` marks an owner that believes it holds the lock, `┊` a stopped one, and `×` a dead one. `┐`
//! and `┘` begin and end a belief, and `├` is an operation at the resource.

mod canvas;

use super::ReplayOptions;
use super::focus::Focus;
use super::lane_state::LaneState;
use super::mark::{Lane, Mark, Marker};
use super::proof::keep_proof_and_earliest;
use super::recorded_run::{RecordedRun, resource_name, service_name, violations_by_event};
use crate::formatting::counted;
use crate::paint::{BAD, HEAD, MUTED, paint};
use crate::width::wrapped;
use canvas::LaneColumns;
use fencepost_model::EventKind;

/// The maximum number of rows in the diagram. It does not apply if the user asks for all events or for
/// messages.
const MAX_ROWS: usize = 80;

pub(super) fn lanes(run: &RecordedRun<'_>, options: &ReplayOptions) -> String {
    let focus = Focus::of(run, LaneColumns::max_owners(options.width));
    let (rows, more) = rows(run, &focus, options);
    let owners = focus.owners.iter().map(|owner| run.roster.owner_label(*owner).to_owned());
    let names =
        [service_name(run.roster)].into_iter().chain(owners).chain([resource_name(run.roster).to_owned()]);
    let marks: Vec<Mark> = rows.iter().map(|row| row.mark.clone()).collect();
    let columns = LaneColumns::new(options.width, names.collect(), &marks);
    let mut text = format!("{}\n", paint(HEAD, columns.head()));
    for row in &rows {
        let mut line = columns.row(&row.stamp, &row.mark, &row.states);
        if row.mark.lane == Lane::Across && line.chars().count() > options.width {
            line = wrapped(&format!("{:>9}  ", row.stamp), &" ".repeat(11), &row.mark.text, options.width)
                .trim_end()
                .to_owned();
        }
        if let Some(remark) = &row.mark.remark {
            text += &format!("{line}\n");
            line = columns.remark(remark, options.width, &row.states);
        }
        let fits = line.chars().count() + 3 + row.flag.chars().count() <= options.width;
        let gap = if fits { "   ".to_owned() } else { format!("\n{:11}", "") };
        let flag = if row.flag.is_empty() { String::new() } else { gap + &paint(BAD, &row.flag) };
        text += &format!("{line}{flag}\n");
    }
    let clipped =
        columns.is_clipped.then(|| "some texts are cut off: for more room, set `COLUMNS=120`".to_owned());
    for note in notes(run, &focus, rows.len(), more).into_iter().chain(clipped) {
        text += &paint(MUTED, wrapped("", "  ", &note, options.width).trim_end());
        text.push('\n');
    }
    text
}

struct DiagramRow {
    stamp: String,
    mark: Mark,
    /// The states of the owners after the event.
    states: Vec<LaneState>,
    /// The properties that the event violates. Empty if there are none.
    flag: String,
    /// Whether the worst violation rests on the event.
    is_proof: bool,
}

/// Returns the rows to draw, and the number of those that were left out.
fn rows(run: &RecordedRun<'_>, focus: &Focus, options: &ReplayOptions) -> (Vec<DiagramRow>, usize) {
    let flags = violations_by_event(run);
    let marker = Marker { run: *run, focus, every_event: options.every_event, messages: options.messages };
    let mut rows = Vec::new();
    marker.for_each_event(|index, mark, states| {
        let (Some(mark), event) = (mark, &run.history[index]) else { return };
        let flag = flags.get(&event.n).filter(|_| !matches!(event.kind, EventKind::Trace(_)));
        let flag = flag.map(|names| format!("✗ {}", names.join(", "))).unwrap_or_default();
        let is_proof = focus.proof.contains(event);
        rows.push(DiagramRow { stamp: run.stamp(index), mark, states: states.to_vec(), flag, is_proof });
    });
    let most = if options.every_event || options.messages { rows.len() } else { MAX_ROWS };
    keep_proof_and_earliest(rows, most, |row| row.is_proof)
}

/// Lists everything that the diagram leaves out.
fn notes(run: &RecordedRun<'_>, focus: &Focus, drawn: usize, more: usize) -> Vec<String> {
    let mut notes = Vec::new();
    if drawn == 0 {
        notes.push("nobody got the lock".to_owned());
    }
    if more > 0 {
        notes.push(format!("{} more: --all shows them", counted(more as u64, "row")));
    }
    if !focus.left_out.is_empty() {
        let names =
            focus.left_out.iter().map(|owner| run.roster.owner_label(*owner)).collect::<Vec<_>>().join(", ");
        notes.push(format!("also involved: {names} (for more columns, set `COLUMNS=120`)"));
    }
    let others = focus.bystanders(run.roster);
    if !others.is_empty() {
        notes.push(format!("not shown: {}", others.join(", ")));
    }
    notes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{self, plain};
    use fencepost_model::Judgement;

    fn drawn(width: usize) -> String {
        plain(&lanes(
            &testing::TestRun::default().recorded(),
            &ReplayOptions { width, ..ReplayOptions::default() },
        ))
    }

    #[test]
    fn the_classic_in_lanes() {
        let expected = "
           store                     c1               c2            resource
   7.412s  grants #1 to c1, token 1
   7.413s                            ┐ holds #1
   7.415s                            ┊ paused 3.000s
   9.412s  lease of #1 ends          ┊
   9.412s  #1 expired                ┊
   9.430s  grants #2 to c2, token 2  ┊
   9.431s                            ┊                ┐ holds #2   ✗ belief
   9.441s                            ┊                ├─ write #2 ▶ version 1
   9.900s                            ┊                ┘ releases
  10.415s                            │ wakes
  10.416s                            ├─ write #1 ─────────────────▶ version 2
           ✗ effect
  10.502s                            ┘ releases
not shown: c3
";
        assert_eq!(format!("\n{}", drawn(80)), expected);
    }

    #[test]
    fn lines_fit_where_there_is_room_for_two_owners() {
        for width in [80, 100, 160] {
            for line in drawn(width).lines() {
                assert!(line.chars().count() <= width, "{width}: {line}");
            }
        }
    }

    #[test]
    fn without_a_violation_the_first_tenures_are_shown() {
        let run = testing::TestRun { judgement: Judgement::default(), ..Default::default() };
        let drawn = plain(&lanes(&run.recorded(), &ReplayOptions::default()));
        assert!(drawn.contains("grants #1 to c1"), "{drawn}");
        assert!(!drawn.contains('✗'), "{drawn}");
    }
}
