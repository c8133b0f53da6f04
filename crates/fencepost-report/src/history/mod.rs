//! Reports of `fencepost check`, on a history that was recorded elsewhere.

mod checked;
pub mod diagram;
mod events;
pub mod json;
pub mod junit;
mod story;
pub mod text;

pub use checked::{Checked, ClockDoubt, display_name};
