//! Length-prefixed records in the log files of servers. The length reveals a record that a power cut has torn.

use fencepost_sim::ServerContext;

/// Appends one record to `log`: a four-byte length, followed by the bytes that `write` produces.
pub(super) fn framed(log: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>)) {
    let start = log.len();
    log.extend_from_slice(&[0; 4]);
    write(log);
    let length = (log.len() - start - 4) as u32;
    log[start..start + 4].copy_from_slice(&length.to_le_bytes());
}

/// Iterates over length-prefixed frames, stopping at the first incomplete one.
pub(super) fn frames(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut at = 0;
    std::iter::from_fn(move || {
        let length = u32::from_le_bytes(number(bytes, at)?) as usize;
        let framed = bytes.get(at + 4..at + 4 + length)?;
        at += 4 + length;
        Some(framed)
    })
}

pub(super) fn number<const N: usize>(bytes: &[u8], at: usize) -> Option<[u8; N]> {
    bytes.get(at..at + N)?.try_into().ok()
}

/// The total length of all complete frames.
pub(super) fn complete_length(bytes: &[u8]) -> usize {
    frames(bytes).map(|frame| 4 + frame.len()).sum()
}

/// Removes an incomplete frame from the end of a file, and returns the remaining length.
pub(super) fn drop_torn_tail(world: &mut ServerContext<'_>, file: &'static str) -> usize {
    let length = complete_length(world.disk().read(file));
    if length < world.disk().read(file).len() {
        let complete = world.disk().read(file)[..length].to_vec();
        world.disk().replace(file, complete);
    }
    length
}
