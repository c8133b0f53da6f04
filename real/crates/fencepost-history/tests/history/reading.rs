//! Test helpers that read a whole history.

use fencepost_history::read::{Format, ReadError, ReadOptions, Reader};
use fencepost_history::{HistoryEvent, Phase};

pub fn events(text: &[u8], format: Option<Format>) -> Result<Vec<HistoryEvent>, ReadError> {
    let mut reader = Reader::open(text, format)?;
    std::iter::from_fn(|| reader.next_event().transpose()).collect()
}

/// Reads a log, and returns its events as `OWNER ACTION LOCK`, or else why it is in doubt or refused.
pub fn told(text: &str, options: &ReadOptions) -> Result<Vec<String>, ReadError> {
    let mut reader = Reader::open_all(vec![Box::new(text.as_bytes())], options)?;
    let events: Vec<_> = std::iter::from_fn(|| reader.next_event().transpose()).collect::<Result<_, _>>()?;
    if let Some(doubt) = reader.doubt() {
        return Err(doubt.clone());
    }
    let tell = |event: &HistoryEvent| {
        let (who, lock) = (reader.owners().name(event.who.0), reader.keys().name(event.key.0));
        format!("{who} {} {lock}", event.action.word())
    };
    Ok(events.iter().filter(|event| event.phase == Phase::Ok).map(tell).collect())
}
