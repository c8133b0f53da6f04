//! Frames messages, and reads the fields of those that a program sends.

/// The result of looking for a message at the start of some bytes.
pub(super) enum Frame<'a> {
    Complete(&'a [u8]),
    Partial,
    Invalid,
}

/// Finds the first message. Only those that open a connection have no tag.
pub(super) fn frame(bytes: &[u8], has_tag: bool) -> Frame<'_> {
    let (start, lengths) = if has_tag { (1, 4..=1 << 30) } else { (0, 8..=10_000) };
    match bytes.get(start..).and_then(|rest| Fields(rest).int32()) {
        None => Frame::Partial,
        Some(length) if !lengths.contains(&length) => Frame::Invalid,
        Some(length) => bytes.get(..start + length as usize).map_or(Frame::Partial, Frame::Complete),
    }
}

pub(super) fn encode(tag: u8, body: &[u8]) -> Vec<u8> {
    [&[tag][..], &(body.len() as u32 + 4).to_be_bytes(), body].concat()
}

/// The unread part of a message. Each method returns `None` if the message ends too early.
pub(super) struct Fields<'a>(pub &'a [u8]);

impl<'a> Fields<'a> {
    pub fn take(&mut self, length: usize) -> Option<&'a [u8]> {
        self.0.split_off(..length)
    }

    pub fn int16(&mut self) -> Option<u16> {
        self.take(2)?.try_into().ok().map(u16::from_be_bytes)
    }

    pub fn int32(&mut self) -> Option<u32> {
        self.take(4)?.try_into().ok().map(u32::from_be_bytes)
    }

    pub fn text(&mut self) -> Option<String> {
        let text = self.take(self.0.iter().position(|byte| *byte == 0)?)?;
        self.take(1)?;
        Some(String::from_utf8_lossy(text).into_owned())
    }

    /// Reads a value with its length. The inner `None` is NULL.
    pub fn value(&mut self) -> Option<Option<&'a [u8]>> {
        match self.int32()? {
            u32::MAX => Some(None),
            length => self.take(length as usize).map(Some),
        }
    }

    pub fn list<T>(&mut self, item: impl Fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        (0..self.int16()?).map(|_| item(self)).collect()
    }
}
