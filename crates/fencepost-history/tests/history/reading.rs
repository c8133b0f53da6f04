//! Test helpers that read a whole history.

use fencepost_history::HistoryEvent;
use fencepost_history::read::{Format, ReadError, Reader};

pub fn events(text: &[u8], format: Option<Format>) -> Result<Vec<HistoryEvent>, ReadError> {
    let mut reader = Reader::open(text, format)?;
    std::iter::from_fn(|| reader.next_event().transpose()).collect()
}
