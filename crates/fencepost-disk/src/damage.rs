//! The effects of the faults `disk-error`, `corrupt` and `wipe`.

use crate::content::{BLOCK, Content, SECTOR};
use crate::power_cut::below;
use std::io;
use std::ops::Range;
use std::path::Path;

/// A failed write stores less than this.
const MAX_PART: u64 = 1 << 20;

/// The story's words for a `wipe`.
pub const WIPED: &str = "lost all its files";

/// The number of bytes that a write to a failing disk stores before its error; `None` if it succeeds.
///
/// Within the `length` of the file, it stops only between two sectors.
pub fn failed_write(
    Range { start, end }: Range<u64>,
    length: u64,
    mut draw: impl FnMut() -> u64,
) -> Option<u64> {
    match below(draw(), 8) {
        0..3 => Some(0),
        3 => {
            let stop = start + below(draw(), (end - start).min(MAX_PART));
            Some(if stop < length { stop - stop % SECTOR } else { stop }.saturating_sub(start))
        }
        _ => None,
    }
}

/// Whether a sync on a failing disk fails.
pub const fn sync_fails(drawn: u64) -> bool {
    below(drawn, 4) < 3
}

/// The story's words for a write that failed after `stored` bytes, or for a failed sync (`None`).
pub fn describe_failure(name: &Path, stored: Option<u64>) -> String {
    let name = name.display();
    match stored {
        None => format!("failed to sync `{name}`"),
        Some(0) => format!("failed to write to `{name}`"),
        Some(stored) => format!("failed to write to `{name}` after {}", bytes(stored)),
    }
}

pub(crate) fn bytes(count: u64) -> String {
    format!("{count} byte{}", if count == 1 { "" } else { "s" })
}

/// Flips a bit, or fills a sector with zeros or noise. Returns the story's words; `None` if the file has only zeros.
pub fn corrupt(
    content: &mut dyn Content,
    name: &Path,
    mut draw: impl FnMut() -> u64,
) -> io::Result<Option<String>> {
    let Some(used) = used_length(content)? else { return Ok(None) };
    let (at, name) = (below(draw(), used), name.display());
    let (start, end) = (at - at % SECTOR, (at - at % SECTOR + SECTOR).min(used));
    let mut sector = content.read_range(start..end)?;
    let what = match below(draw(), 4) {
        0 if sector.iter().any(|byte| *byte != 0) => {
            sector.fill(0);
            format!("has zeros in bytes {start} to {} of `{name}`", end - 1)
        }
        1 => {
            sector.iter_mut().for_each(|byte| *byte ^= 1 + below(draw(), 255) as u8);
            format!("has noise in bytes {start} to {} of `{name}`", end - 1)
        }
        _ => {
            sector[(at - start) as usize] ^= 1 << below(draw(), 8);
            format!("has a flipped bit in byte {at} of `{name}`")
        }
    };
    content.write_from(start, &sector).map(|()| Some(what))
}

/// The length without the zeros at the end, which make up most of a preallocated log.
fn used_length(content: &mut dyn Content) -> io::Result<Option<u64>> {
    let mut end = content.length()?;
    while end > 0 {
        let start = end.saturating_sub(16 * BLOCK);
        if let Some(last) = content.read_range(start..end)?.iter().rposition(|byte| *byte != 0) {
            return Ok(Some(start + last as u64 + 1));
        }
        end = start;
    }
    Ok(None)
}
