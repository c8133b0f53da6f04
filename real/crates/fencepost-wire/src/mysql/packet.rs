//! Frames packets, and reads their fields.

/// The length of a header: three bytes of length, and the sequence number.
pub(super) const HEADER: usize = 4;

/// A payload of this length continues in the next packet.
pub(super) const FULL: usize = 0xff_ffff;

/// Returns the first packet together with those that continue it; `None` if it is not complete.
pub(super) fn frame(bytes: &[u8]) -> Option<&[u8]> {
    let mut fields = Fields(bytes);
    loop {
        let length = fields.int(HEADER)? as usize & FULL;
        fields.take(length)?;
        if length < FULL {
            return Some(&bytes[..bytes.len() - fields.0.len()]);
        }
    }
}

/// Returns the payload of a framed packet, without its continuations.
pub(super) fn payload(packet: &[u8]) -> &[u8] {
    packet.get(HEADER..packet.len().min(HEADER + FULL)).unwrap_or_default()
}

/// Frames a payload that is shorter than [`FULL`].
pub(super) fn encode(sequence: u8, payload: &[u8]) -> Vec<u8> {
    [&payload.len().to_le_bytes()[..3], &[sequence], payload].concat()
}

pub(super) fn lossy(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// The unread part of a payload. Each method returns `None` if the payload ends too early.
pub(super) struct Fields<'a>(pub &'a [u8]);

impl<'a> Fields<'a> {
    pub fn take(&mut self, length: usize) -> Option<&'a [u8]> {
        self.0.split_off(..length)
    }

    pub fn int(&mut self, length: usize) -> Option<u64> {
        Some(self.take(length)?.iter().rev().fold(0, |value, byte| value << 8 | u64::from(*byte)))
    }

    /// Reads a length-encoded integer.
    pub fn count(&mut self) -> Option<u64> {
        match self.int(1)? {
            0xfc => self.int(2),
            0xfd => self.int(3),
            0xfe => self.int(8),
            count => Some(count),
        }
    }

    /// Reads a length-encoded string.
    pub fn counted(&mut self) -> Option<&'a [u8]> {
        let length = self.count()?;
        self.take(length.try_into().ok()?)
    }

    /// Reads a string that ends with a zero byte.
    pub fn text(&mut self) -> Option<String> {
        let text = self.take(self.0.iter().position(|byte| *byte == 0)?)?;
        self.take(1)?;
        Some(lossy(text))
    }
}
