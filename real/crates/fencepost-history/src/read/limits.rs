//! Limits that keep the memory of a reader bounded, whatever a file contains.

/// The most bytes in a line of a JSON Lines file or of a log.
pub const LINE_BYTES: usize = 1 << 20;
/// The most bytes in a string, a number or a word.
pub const TEXT_BYTES: usize = 1 << 20;
/// The largest nesting depth of maps and lists.
pub const DEPTH: u32 = 64;
/// The most values in one record.
pub const VALUES: u32 = 1 << 20;
/// The most bytes of text in one record.
pub const RECORD_BYTES: usize = 16 << 20;
/// The most distinct owners in a history.
pub const OWNERS: usize = 5_000_000;
/// The most distinct locks, registers or sets in a history.
pub const KEYS: usize = 5_000_000;
/// The most events that are sorted by their times. A history that is in order may have any number.
pub const SORTED_EVENTS: usize = 16_000_000;
/// The most distinct values in a file that are not numbers.
pub const WORDS: usize = 1_000_000;
