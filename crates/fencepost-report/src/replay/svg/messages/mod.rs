//! Draws the messages of a run as a space-time diagram (Lamport, 1978). Time runs down, every line
//! is a process, and every arrow is a message.

mod flights;
mod notes;
mod rows;

use super::columns::{BAR, MARGIN};
use super::svg_writer::{Anchor, Hatching, Letters, SvgWriter};
use super::{Picture, PictureOptions, clipped, framed};
use crate::formatting::{counted, distinct};
use crate::replay::focus::Focus;
use crate::replay::recorded_run::RecordedRun;
use fencepost_explore::Replayed;
use fencepost_model::{ProcessId, ProcessRole};
use flights::Flight;
use notes::{Note, Stretch};
use rows::{Rows, What};

/// At most this many owners are shown, each by the line of its client.
const OWNERS: usize = 4;
/// Vertical position at which the lines begin.
const TOP: i64 = 108;
/// Width of the column with times.
const TIMES: i64 = 78;
/// Minimum and maximum distance between lines.
const APART: (i64, i64) = (128, 230);
/// Width of a picture, unless it needs more.
const USUAL: i64 = 1_000;

struct Diagram<'a> {
    run: &'a RecordedRun<'a>,
    flights: Vec<Flight>,
    notes: Vec<Note>,
    stretches: Vec<Stretch>,
    columns: Vec<ProcessId>,
    apart: i64,
    rows: Rows,
}

pub fn messages(replayed: &Replayed, detail: &PictureOptions) -> Picture {
    let (run, title) = (&RecordedRun::of(replayed), &replayed.plan.case.to_string());
    let focus = Focus::of(run, OWNERS);
    let (flights, in_vain) = flights::flights(run, &focus);
    let mut notes = notes::notes(run, &focus);
    let columns = columns(run, &focus, &flights);
    notes.retain(|note| columns.contains(&note.process));
    let stretches = notes::stretches(run, &focus);
    let apart = ((USUAL - 2 * MARGIN - TIMES) / columns.len().max(1) as i64).clamp(APART.0, APART.1);
    let rows = Rows::new(&flights, &notes, TOP);
    let diagram = Diagram { run, flights, notes, stretches, columns, apart, rows };
    let mut svg = SvgWriter::default();
    diagram.lines(&mut svg);
    diagram.arrows(&mut svg);
    diagram.words(&mut svg);
    diagram.heads(&mut svg, title);
    let height = diagram.foot(&mut svg, in_vain);
    let width = MARGIN * 2 + TIMES + diagram.apart * diagram.columns.len() as i64;
    framed(svg, (width, height), &format!("messages of {title}"), detail)
}

/// Returns the processes that get a line: the shown clients, and everybody they talk to.
fn columns(run: &RecordedRun<'_>, focus: &Focus, flights: &[Flight]) -> Vec<ProcessId> {
    let mut columns = distinct(focus.owners.iter().map(|owner| run.cast.process_of(*owner)));
    let takes_part = |process: ProcessId| {
        flights.iter().any(|flight| flight.source == process || flight.target == process)
    };
    for role in [ProcessRole::Server, ProcessRole::Resource] {
        let of_role = (0..run.cast.processes.len()).filter(|index| run.cast.processes[*index].role == role);
        columns.extend(of_role.map(|index| ProcessId(index as u32)).filter(|process| takes_part(*process)));
    }
    columns
}

impl Diagram<'_> {
    fn x(&self, process: ProcessId) -> Option<i64> {
        let place = self.columns.iter().position(|known| *known == process)?;
        Some(MARGIN + TIMES + place as i64 * self.apart + 16)
    }

    fn lines(&self, svg: &mut SvgWriter) {
        let bottom = self.rows.bottom;
        for process in &self.columns {
            let x = self.x(*process).expect("it has a line");
            svg.path(&format!("M{x}.5 {}V{bottom}", TOP - 8), "guide", "");
        }
        for stretch in &self.stretches {
            let Some(x) = self.x(stretch.process) else { continue };
            let (from, until) =
                (self.rows.at(stretch.from), stretch.until.map_or(bottom, |at| self.rows.at(at)));
            if until <= from {
                continue;
            }
            let area = |wide: i64| (x - wide / 2, from, wide, until - from);
            match stretch.is_belief {
                true => svg.rect(area(BAR), "belief", ""),
                false => svg.hatched(area(BAR + 6), Hatching::PAUSED, ""),
            }
        }
        for (y, lasted) in &self.rows.gaps {
            let times = MARGIN + TIMES - 14;
            svg.text(times, *y, Letters::MUTED, Anchor::End, &format!("⋮ {}", lasted.in_seconds()));
        }
    }

    fn arrows(&self, svg: &mut SvgWriter) {
        for (index, flight) in self.flights.iter().enumerate() {
            let (Some(from), Some(to)) = (self.x(flight.source), self.x(flight.target)) else { continue };
            let Some(y) = self.rows.left(index) else { continue };
            let way = (to - from).signum();
            let title = title(self.run, flight);
            match flight.arrived {
                Some(at) => {
                    let (look, end) =
                        (if flight.held_up.is_some() { "flight" } else { "flow" }, self.rows.at(at));
                    let (start, tip) = (from + 6 * way, to - 7 * way);
                    svg.path(&format!("M{start} {y}L{tip} {end}"), look, &title);
                    let head =
                        format!("M{} {}L{tip} {end}L{} {}", tip - 5 * way, end - 4, tip - 5 * way, end + 4);
                    svg.path(&head, "flow", "");
                }
                None => {
                    let stop = from + (to - from) / 3;
                    svg.path(&format!("M{} {y}L{stop} {}", from + 6 * way, y + 6), "wrongflight", &title);
                    let cross = format!("M{} {}l8 8m0 -8l-8 8", stop - 4, y + 2);
                    svg.path(&cross, "wrongflow", &title);
                }
            }
        }
    }

    fn words(&self, svg: &mut SvgWriter) {
        for row in &self.rows.all {
            if !matches!(row.what, What::Arrival) {
                svg.text(MARGIN + TIMES - 14, row.y, Letters::TIME, Anchor::End, &row.at.in_seconds());
            }
            match &row.what {
                What::Departure(indices) => self.departure(svg, row.y, indices),
                What::Note(index) => self.note(svg, row.y, &self.notes[*index]),
                What::Arrival => {}
            }
        }
    }

    /// Writes the name of a message once, even if it was sent to several processes.
    fn departure(&self, svg: &mut SvgWriter, y: i64, indices: &[usize]) {
        let flight = &self.flights[indices[0]];
        let (Some(from), Some(to)) = (self.x(flight.source), self.x(flight.target)) else { return };
        let lost = flight.held_up.map(|by| format!(" ({by})")).unwrap_or_default();
        let text = clipped(Letters::LABEL, &format!("{}{lost}", flight.label), self.apart - 24);
        match to > from || from < MARGIN + TIMES + self.apart {
            true => svg.text(from + 11, y - 6, Letters::LABEL, Anchor::Start, &text),
            false => svg.text(from - 11, y - 6, Letters::LABEL, Anchor::End, &text),
        }
    }

    fn note(&self, svg: &mut SvgWriter, y: i64, note: &Note) {
        let Some(x) = self.x(note.process) else { return };
        let bad =
            if note.flags.is_empty() { String::new() } else { format!(" ✗ {}", note.flags.join(", ")) };
        let letters = if bad.is_empty() { Letters::LABEL } else { Letters::BAD_LABEL };
        let last = self.columns.last() == Some(&note.process);
        let room = if last { self.apart + 40 } else { self.apart - 14 };
        svg.circle((x, y), 3, if bad.is_empty() { "write" } else { "wrong" }, "");
        svg.text(x + 11, y, letters, Anchor::Start, &clipped(letters, &format!("{}{bad}", note.text), room));
    }

    fn heads(&self, svg: &mut SvgWriter, title: &str) {
        let room = self.apart * self.columns.len() as i64;
        svg.text(
            MARGIN,
            26,
            Letters::TITLE,
            Anchor::Start,
            &clipped(Letters::TITLE, &format!("Messages of {title}"), room),
        );
        svg.text(MARGIN + TIMES - 14, TOP - 40, Letters::HEADING, Anchor::End, "time");
        for process in &self.columns {
            let x = self.x(*process).expect("it has a line");
            let name = clipped(Letters::HEADING, self.run.cast.process(*process), self.apart - 14);
            svg.text(x - 6, TOP - 40, Letters::HEADING, Anchor::Start, &name);
            let role = match self.run.cast.processes[process.index()].role {
                ProcessRole::Server => "server",
                ProcessRole::Resource => "what is protected",
                ProcessRole::Client | ProcessRole::Probe => "client",
            };
            svg.text(x - 6, TOP - 25, Letters::MUTED, Anchor::Start, role);
        }
    }

    fn foot(&self, svg: &mut SvgWriter, in_vain: usize) -> i64 {
        let mut said = vec![
            "Time runs down, not to scale. Bars: the client thinks that it holds the lock. Hatched: paused or dead.".to_owned(),
        ];
        if in_vain > 0 {
            said.push(format!("{} without success not shown", counted(in_vain as u64, "request")));
        }
        if self.rows.left_out > 0 {
            said.push(format!("{} not shown", counted(self.rows.left_out as u64, "row")));
        }
        let mut y = self.rows.bottom + 22;
        for line in &said {
            svg.text(MARGIN, y, Letters::MUTED, Anchor::Start, line);
            y += 16;
        }
        y + MARGIN
    }
}

fn title(run: &RecordedRun<'_>, flight: &Flight) -> String {
    let (source, target) = (run.cast.process(flight.source), run.cast.process(flight.target));
    let arrived = flight.arrived.map(|at| format!(", arrived {}", at.in_seconds()));
    let held_up = flight.held_up.map(|by| format!(", held up: {by}")).unwrap_or_default();
    let (label, sent) = (flight.label, flight.sent.in_seconds());
    format!("{label} from {source} to {target}, sent {sent}{}{held_up}", arrived.unwrap_or_default())
}
