//! Reads and writes users' files, and refuses wrong input with a message and an exit code.
//!
//! Start at [`TextFile`] to read, and at [`whole_file`] to write.

pub mod edited_file;
mod exit;
mod refused;
mod text_file;
pub mod text_stream;
pub mod whole_file;

pub use exit::Exit;
pub use refused::{Refused, cannot_read};
pub use text_file::{LossyText, TextFile};
