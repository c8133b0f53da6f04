//! Draws the messages of a run as a space-time diagram (Lamport, 1978). Time runs down, every line
//! is a process, and every arrow is a message.

mod flights;
mod notes;
mod rows;

use super::columns::{BAR, MARGIN};
use super::svg_writer::{Anchor, Hatching, SvgWriter, TextStyle};
use super::{Picture, PictureOptions, clipped, finish};
use crate::formatting::{counted, distinct};
use crate::replay::focus::Focus;
use crate::replay::recorded_run::RecordedRun;
use fencepost_model::{ProcessId, ProcessRole};
use fencepost_sweep::Replayed;
use flights::Message;
use notes::{Bar, Note};
use rows::{RowContent, Rows};

/// The maximum number of owners whose client process gets a vertical line.
const MAX_OWNERS: usize = 4;
/// Vertical position at which the lines begin.
const TOP: i64 = 108;
/// Width of the column with times.
const TIMES: i64 = 78;
/// Minimum and maximum distance in pixels between the vertical lines of two processes.
const SPACING: (i64, i64) = (128, 230);
/// Width in pixels of a picture whose contents need no more room.
const DEFAULT_WIDTH: i64 = 1_000;

struct Diagram<'a> {
    run: &'a RecordedRun<'a>,
    messages: Vec<Message>,
    notes: Vec<Note>,
    bars: Vec<Bar>,
    columns: Vec<ProcessId>,
    spacing: i64,
    rows: Rows,
}

pub fn messages(replayed: &Replayed, options: &PictureOptions) -> Picture {
    let (run, title) = (&RecordedRun::of(replayed), &replayed.name());
    let focus = Focus::of(run, MAX_OWNERS);
    let (messages, ineffective) = flights::flights(run, &focus);
    let mut notes = notes::notes(run, &focus);
    let columns = columns(run, &focus, &messages);
    notes.retain(|note| columns.contains(&note.process));
    let bars = notes::bars(run, &focus);
    let spacing =
        ((DEFAULT_WIDTH - 2 * MARGIN - TIMES) / columns.len().max(1) as i64).clamp(SPACING.0, SPACING.1);
    let rows = Rows::new(&messages, &notes, TOP);
    let diagram = Diagram { run, messages, notes, bars, columns, spacing, rows };
    let mut svg = SvgWriter::default();
    diagram.lines(&mut svg);
    diagram.arrows(&mut svg);
    diagram.words(&mut svg);
    diagram.heads(&mut svg, title);
    let height = diagram.foot(&mut svg, ineffective);
    let width = MARGIN * 2 + TIMES + diagram.spacing * diagram.columns.len() as i64;
    finish(svg, (width, height), &format!("messages of {title}"), options)
}

/// Returns the processes that get a line: the shown clients, and everybody they talk to.
fn columns(run: &RecordedRun<'_>, focus: &Focus, messages: &[Message]) -> Vec<ProcessId> {
    let mut columns = distinct(focus.owners.iter().map(|owner| run.roster.process_of(*owner)));
    let takes_part = |process: ProcessId| {
        messages.iter().any(|message| message.source == process || message.target == process)
    };
    for role in [ProcessRole::Server, ProcessRole::Resource] {
        let of_role =
            (0..run.roster.processes.len()).filter(|index| run.roster.processes[*index].role == role);
        columns.extend(of_role.map(|index| ProcessId(index as u32)).filter(|process| takes_part(*process)));
    }
    columns
}

impl Diagram<'_> {
    fn x(&self, process: ProcessId) -> Option<i64> {
        let index = self.columns.iter().position(|known| *known == process)?;
        Some(MARGIN + TIMES + index as i64 * self.spacing + 16)
    }

    fn lines(&self, svg: &mut SvgWriter) {
        let bottom = self.rows.bottom;
        for process in &self.columns {
            let x = self.x(*process).expect("every column has a position");
            svg.path(&format!("M{x}.5 {}V{bottom}", TOP - 8), "guide", "");
        }
        for bar in &self.bars {
            let Some(x) = self.x(bar.process) else { continue };
            let (from, until) = (self.rows.at(bar.from), bar.until.map_or(bottom, |at| self.rows.at(at)));
            if until <= from {
                continue;
            }
            let area = |wide: i64| (x - wide / 2, from, wide, until - from);
            match bar.is_belief {
                true => svg.rect(area(BAR), "belief", ""),
                false => svg.hatched(area(BAR + 6), Hatching::PAUSED, ""),
            }
        }
        for (y, lasted) in &self.rows.gaps {
            let times = MARGIN + TIMES - 14;
            svg.text(times, *y, TextStyle::MUTED, Anchor::End, &format!("⋮ {}", lasted.in_seconds()));
        }
    }

    fn arrows(&self, svg: &mut SvgWriter) {
        for (index, message) in self.messages.iter().enumerate() {
            let (Some(from), Some(to)) = (self.x(message.source), self.x(message.target)) else { continue };
            let Some(y) = self.rows.departure_y(index) else { continue };
            let way = (to - from).signum();
            let title = title(self.run, message);
            match message.arrived {
                Some(at) => {
                    let (class, end) =
                        (if message.held_up.is_some() { "flight" } else { "flow" }, self.rows.at(at));
                    let (start, tip) = (from + 6 * way, to - 7 * way);
                    svg.path(&format!("M{start} {y}L{tip} {end}"), class, &title);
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
            if !matches!(row.content, RowContent::Arrival) {
                svg.text(MARGIN + TIMES - 14, row.y, TextStyle::TIME, Anchor::End, &row.at.in_seconds());
            }
            match &row.content {
                RowContent::Departure(indices) => self.departure(svg, row.y, indices),
                RowContent::Note(index) => self.note(svg, row.y, &self.notes[*index]),
                RowContent::Arrival => {}
            }
        }
    }

    /// Writes the name of a message once, even if it was sent to several processes.
    fn departure(&self, svg: &mut SvgWriter, y: i64, indices: &[usize]) {
        let message = &self.messages[indices[0]];
        let (Some(from), Some(to)) = (self.x(message.source), self.x(message.target)) else { return };
        let lost = message.held_up.map(|by| format!(" ({by})")).unwrap_or_default();
        let text = clipped(TextStyle::LABEL, &format!("{}{lost}", message.label), self.spacing - 24);
        match to > from || from < MARGIN + TIMES + self.spacing {
            true => svg.text(from + 11, y - 6, TextStyle::LABEL, Anchor::Start, &text),
            false => svg.text(from - 11, y - 6, TextStyle::LABEL, Anchor::End, &text),
        }
    }

    fn note(&self, svg: &mut SvgWriter, y: i64, note: &Note) {
        let Some(x) = self.x(note.process) else { return };
        let bad =
            if note.flags.is_empty() { String::new() } else { format!(" ✗ {}", note.flags.join(", ")) };
        let style = if bad.is_empty() { TextStyle::LABEL } else { TextStyle::BAD_LABEL };
        let last = self.columns.last() == Some(&note.process);
        let room = if last { self.spacing + 40 } else { self.spacing - 14 };
        svg.circle((x, y), 3, if bad.is_empty() { "write" } else { "wrong" }, "");
        svg.text(x + 11, y, style, Anchor::Start, &clipped(style, &format!("{}{bad}", note.text), room));
    }

    fn heads(&self, svg: &mut SvgWriter, title: &str) {
        let room = self.spacing * self.columns.len() as i64;
        svg.text(
            MARGIN,
            26,
            TextStyle::TITLE,
            Anchor::Start,
            &clipped(TextStyle::TITLE, &format!("Messages of {title}"), room),
        );
        svg.text(MARGIN + TIMES - 14, TOP - 40, TextStyle::HEADING, Anchor::End, "time");
        for process in &self.columns {
            let x = self.x(*process).expect("every column has a position");
            let name = clipped(TextStyle::HEADING, self.run.roster.process(*process), self.spacing - 14);
            svg.text(x - 6, TOP - 40, TextStyle::HEADING, Anchor::Start, &name);
            let role = match self.run.roster.processes[process.index()].role {
                ProcessRole::Server => "server",
                ProcessRole::Resource => "what is protected",
                ProcessRole::Client | ProcessRole::Probe => "client",
            };
            svg.text(x - 6, TOP - 25, TextStyle::MUTED, Anchor::Start, role);
        }
    }

    fn foot(&self, svg: &mut SvgWriter, ineffective: usize) -> i64 {
        let mut notes = vec![
            "Time runs down, not to scale. Bars: the client thinks that it holds the lock. Hatched: paused or dead.".to_owned(),
        ];
        if ineffective > 0 {
            notes.push(format!("{} without success not shown", counted(ineffective as u64, "request")));
        }
        if self.rows.left_out > 0 {
            notes.push(format!("{} not shown", counted(self.rows.left_out as u64, "row")));
        }
        let mut y = self.rows.bottom + 22;
        for line in &notes {
            svg.text(MARGIN, y, TextStyle::MUTED, Anchor::Start, line);
            y += 16;
        }
        y + MARGIN
    }
}

fn title(run: &RecordedRun<'_>, message: &Message) -> String {
    let (source, target) = (run.roster.process(message.source), run.roster.process(message.target));
    let arrived = message.arrived.map(|at| format!(", arrived {}", at.in_seconds()));
    let held_up = message.held_up.map(|by| format!(", held up: {by}")).unwrap_or_default();
    let (label, sent) = (message.label, message.sent.in_seconds());
    format!("{label} from {source} to {target}, sent {sent}{}{held_up}", arrived.unwrap_or_default())
}
