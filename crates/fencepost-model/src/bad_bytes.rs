//! The mark that decoding leaves for bytes that are not text, and the words of the error about them.
//!
//! Such bytes are harmless in a comment or an ignored line. Each reader checks the names and values that it uses.

pub const MARK: char = char::REPLACEMENT_CHARACTER;
/// Follows its subject, such as `line 3`.
pub const CAUSE: &str = "has bytes that are not text in UTF-8";
pub const HELP: &str = "save the file as UTF-8, or as UTF-16 with a byte-order mark";
