//! A judged history, and the names of its files, owners and lines.

use fencepost_history::read::{
    EventOrder, Format, OtherGuess, ReadError, ReadNote, ReadOptions, Reader, Skipped, WrittenTime, place,
    printable,
};
use fencepost_history::{HistoryOwnerId, HistoryRules, HistoryVerdict, NameTable, ObjectId, Report, Stamp};
use fencepost_model::Span;

/// The result of checking a history file: its verdicts, and the names and options needed to print them.
pub struct Checked {
    pub(super) files: Vec<String>,
    pub(super) format: Format,
    pub(super) syntax: &'static str,
    /// The rules as the user stated them.
    pub rules: HistoryRules,
    pub(super) is_sorted: bool,
    /// Whether the user said that the lines are in their true order, whatever their times are.
    pub(super) trusts_lines: bool,
    pub(super) has_tied_handover: bool,
    pub(super) notes: Vec<ReadNote>,
    /// The reason why the history is not known to hold, even if no violation is found.
    pub doubt: Option<ReadError>,
    /// Whether the times might be in another unit.
    pub(super) is_unit_open: bool,
    /// The other ways to read the history that could change its verdict.
    pub other_guesses: Vec<OtherGuess>,
    pub changes_hands: bool,
    /// Whether the owners and locks were inferred from a log.
    pub is_inferred: bool,
    pub(super) lines: u64,
    /// The times of the events that are shown.
    pub written: Vec<WrittenTime>,
    pub(super) guessed: bool,
    pub(super) owners: NameTable,
    pub(super) keys: NameTable,
    pub(super) skipped: Skipped,
    pub report: Report,
    /// `None` unless a violation is unclear only because no clock error was stated.
    pub clock_doubt: Option<ClockDoubt>,
}

/// The properties that are broken if all clocks are exact, but may hold if they differ by up to `error`.
pub struct ClockDoubt {
    pub error: Span,
    pub properties: Vec<&'static str>,
}

/// The name of the input in messages.
pub fn display_name(file: &str) -> String {
    if file == "-" { "standard input".to_owned() } else { printable(file) }
}

impl Checked {
    pub fn new(
        files: &[String],
        options: &ReadOptions,
        reader: Reader<'_>,
        rules: HistoryRules,
        report: Report,
        is_model_guessed: bool,
    ) -> Checked {
        let (format, syntax, skipped) = (reader.format(), reader.syntax(), reader.skipped());
        let (notes, doubt) = (reader.notes().to_vec(), reader.doubt().cloned());
        let (has_tied_handover, is_unit_open) = (reader.has_tied_handover(), reader.unit_doubt().is_some());
        let other_guesses = reader.other_guesses(matches!(report.worst(), HistoryVerdict::Violated(_)));
        let (changes_hands, lines) = (reader.changes_hands(), reader.lines());
        let is_inferred = reader.is_inferred();
        let [owners, keys] = reader.into_names();
        Checked {
            files: files.to_vec(),
            format,
            syntax,
            rules,
            is_sorted: options.sort,
            trusts_lines: options.order == Some(EventOrder::Lines),
            has_tied_handover,
            notes,
            doubt,
            is_unit_open,
            other_guesses,
            changes_hands,
            is_inferred,
            lines,
            written: Vec::new(),
            guessed: is_model_guessed,
            owners,
            keys,
            skipped,
            report,
            clock_doubt: None,
        }
    }

    /// Whether real times of several machines have ordered the events, and nobody has said how far their clocks may
    /// differ. A file that is in order may have been sorted by a log service, so its hosts count too.
    pub fn has_unknown_clocks(&self) -> bool {
        let has_several_hosts = self.written.windows(2).any(|pair| pair[0].host != pair[1].host);
        let is_merged = self.is_sorted || has_several_hosts && !self.trusts_lines;
        is_merged && !self.is_unit_open && !self.rules.order_shows_beliefs
    }

    /// The names of the files, for people.
    pub(super) fn title(&self) -> String {
        self.files.iter().map(|file| display_name(file)).collect::<Vec<_>>().join(", ")
    }

    /// The name of an owner, safe to print.
    pub(super) fn owner(&self, who: HistoryOwnerId) -> String {
        printable(self.owners.name(who.0))
    }

    /// The name of a lock, safe to print.
    pub(super) fn key(&self, key: ObjectId) -> String {
        printable(self.keys.name(key.0))
    }

    /// Names a line: `line 3`, or `a.log:3` if there are several files.
    pub(super) fn position(&self, line: u64) -> String {
        match (place(line), self.files.len()) {
            ((_, line), 1) => format!("line {line}"),
            ((file, line), _) => format!("{}:{line}", display_name(&self.files[file])),
        }
    }

    /// The time of an event as its line has it; `None` if it has none.
    pub(super) fn time(&self, stamp: Stamp) -> Option<String> {
        let at = stamp.at?;
        let written = self.written.iter().find(|time| (time.line, time.at) == (stamp.line, at));
        Some(written.map_or_else(|| at.to_string(), |time| time.text.clone()))
    }

    /// Returns what was inferred or left out while the history was read.
    pub(super) fn reading_notes(&self) -> Vec<String> {
        let note = |note: &ReadNote| match note.line {
            Some(line) => format!("{}: {}", self.position(line), note.text),
            None => note.text.clone(),
        };
        let sorted = match self.rules.clock_error {
            _ if !self.is_sorted => None,
            Some(_) => Some("events were sorted by their times"),
            None => {
                Some("events were sorted by their times; --clock-error says how far the clocks may differ")
            }
        };
        self.notes.iter().map(note).chain(sorted.map(str::to_owned)).collect()
    }

    /// Returns notes on what could not be checked because the history lacks the necessary data.
    pub(super) fn not_shown(&self) -> Vec<&'static str> {
        let mut notes = Vec::new();
        if self.report.of("exclusive-belief") == Some(&HistoryVerdict::NotOffered) {
            notes.push(
                "belief: whether two owners believed at once needs clocks that can be trusted (--clock-error)",
            );
        }
        if self.report.of("exclusive-effect").is_none() && self.rules.model.has_tenures() {
            notes
                .push("effect: what reached the resource needs its own `read` and `write` lines, with tokens or tenures");
        }
        notes
    }
}
