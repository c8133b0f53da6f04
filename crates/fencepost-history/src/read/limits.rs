//! Limits that keep the memory of a reader bounded, whatever a file contains.

/// Bytes in a line of our own format or of a log.
pub const LINE_BYTES: usize = 1 << 20;
/// Bytes in a string, a number or a word.
pub const TEXT_BYTES: usize = 1 << 20;
/// Nesting depth of maps and lists.
pub const DEPTH: u32 = 64;
/// Values in one record.
pub const VALUES: u32 = 1 << 20;
/// Bytes of text in one record.
pub const RECORD_BYTES: usize = 16 << 20;
/// Distinct owners in a file.
pub const OWNERS: usize = 1_000_000;
/// Distinct locks, registers or sets in a file.
pub const KEYS: usize = 100_000;
/// Distinct values in a file that are not numbers.
pub const WORDS: usize = 1_000_000;
