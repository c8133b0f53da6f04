//! Shows the grid in a terminal, in Markdown and as JSON. The page has it in `page/section/grid.rs`.
//!
//! All of them take their words from `words`, and their figures from [`Grid`](fencepost_explore::grid::Grid).

mod json;
pub(crate) mod margin;
mod markdown;
pub(crate) mod other_harms;
pub(crate) mod safety;
pub(crate) mod settings;
pub(crate) mod short;
mod terminal;
pub(crate) mod words;

pub use json::json_line;
pub use markdown::markdown;
pub(crate) use terminal::{TableLine, lock_columns, short_terminal, style};
pub use terminal::{next_command, terminal};
