//! Reads a file of any size as UTF-8, also if PowerShell or an editor has saved it as UTF-16.

use std::io::{self, BufRead, Cursor, Read};

/// Reads a code unit in one of the two byte orders.
type Unit = fn([u8; 2]) -> u16;

/// The text of the source in UTF-8, without a byte-order mark.
pub(super) fn as_utf8<'a>(mut source: impl BufRead + 'a) -> io::Result<Box<dyn Read + 'a>> {
    let (mark, unit): (usize, Option<Unit>) = match source.fill_buf()? {
        [0xef, 0xbb, 0xbf, ..] => (3, None),
        [0xff, 0xfe, ..] => (2, Some(u16::from_le_bytes)),
        [0xfe, 0xff, ..] => (2, Some(u16::from_be_bytes)),
        [1..=0x7f, 0, ..] => (0, Some(u16::from_le_bytes)),
        [0, 1..=0x7f, ..] => (0, Some(u16::from_be_bytes)),
        _ => (0, None),
    };
    source.consume(mark);
    Ok(match unit {
        Some(unit) => Box::new(Utf16 { source, unit, decoded: Cursor::default() }),
        None => Box::new(source),
    })
}

struct Utf16<R> {
    source: R,
    unit: Unit,
    decoded: Cursor<String>,
}

impl<R: Read> Utf16<R> {
    fn units(&mut self, count: u64) -> io::Result<Vec<u16>> {
        let mut bytes = Vec::new();
        self.source.by_ref().take(2 * count).read_to_end(&mut bytes)?;
        Ok(bytes.chunks_exact(2).map(|pair| (self.unit)([pair[0], pair[1]])).collect())
    }
}

impl<R: Read> Read for Utf16<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.decoded.fill_buf()?.is_empty() {
            let mut units = self.units(4096)?;
            if units.last().is_some_and(|unit| (0xd800..0xdc00).contains(unit)) {
                units.extend(self.units(1)?);
            }
            self.decoded = Cursor::new(String::from_utf16_lossy(&units));
        }
        self.decoded.read(buffer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_character_may_span_two_blocks() {
        let text = format!("{{{}", "😀".repeat(5000));
        for mark in ["", "\u{feff}"] {
            let marked = format!("{mark}{text}");
            let wide = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
            for bytes in [wide(u16::to_le_bytes), wide(u16::to_be_bytes), marked.clone().into_bytes()] {
                assert_eq!(io::read_to_string(as_utf8(&bytes[..]).unwrap()).unwrap(), text);
            }
        }
    }
}
