//! Reads text files that may be gzipped, have a byte-order mark, or be in UTF-16, which PowerShell writes for
//! redirected output.

use flate2::bufread::MultiGzDecoder;
use std::io::{self, BufRead, BufReader, Cursor, Error, ErrorKind, Read};

const GZIP: &[u8] = &[0x1f, 0x8b];
const UTF_8_MARK: &[u8] = &[0xef, 0xbb, 0xbf];
const LITTLE_ENDIAN_MARK: &[u8] = &[0xff, 0xfe];
const BIG_ENDIAN_MARK: &[u8] = &[0xfe, 0xff];

/// Returns the text of a source in UTF-8, without a byte-order mark.
pub(crate) fn text_source<'a>(source: impl Read + 'a) -> io::Result<Box<dyn BufRead + 'a>> {
    let mut source = buffered(source);
    if source.fill_buf()?.starts_with(GZIP) {
        return decoded(buffered(MultiGzDecoder::new(source)));
    }
    decoded(source)
}

fn buffered<R: Read>(source: R) -> BufReader<R> {
    BufReader::with_capacity(1 << 16, source)
}

fn decoded<'a>(mut source: impl BufRead + 'a) -> io::Result<Box<dyn BufRead + 'a>> {
    let head = source.fill_buf()?;
    let unit = match head {
        _ if head.starts_with(LITTLE_ENDIAN_MARK) => u16::from_le_bytes,
        _ if head.starts_with(BIG_ENDIAN_MARK) => u16::from_be_bytes,
        _ => {
            let mark = if head.starts_with(UTF_8_MARK) { UTF_8_MARK.len() } else { 0 };
            source.consume(mark);
            return Ok(Box::new(source));
        }
    };
    source.consume(LITTLE_ENDIAN_MARK.len());
    let mut bytes = Vec::new();
    source.read_to_end(&mut bytes)?;
    let units = bytes.chunks_exact(2).map(|pair| unit([pair[0], pair[1]]));
    let text: Result<String, _> = char::decode_utf16(units).collect();
    let text = text.map_err(|error| Error::new(ErrorKind::InvalidData, error))?;
    Ok(Box::new(Cursor::new(text)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::{Compression, write::GzEncoder};
    use std::io::Write;

    fn read(bytes: &[u8]) -> io::Result<String> {
        let mut text = String::new();
        text_source(bytes)?.read_to_string(&mut text)?;
        Ok(text)
    }

    #[test]
    fn a_text_is_the_same_in_every_encoding() {
        let text = "größer 💡\r\n";
        let [little, big] = [u16::to_le_bytes, u16::to_be_bytes]
            .map(|bytes| format!("\u{feff}{text}").encode_utf16().flat_map(bytes).collect::<Vec<u8>>());
        let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
        packed.write_all(&little).unwrap();
        let marked = format!("\u{feff}{text}").into_bytes();
        for bytes in [text.as_bytes(), &marked, &little, &big, &packed.finish().unwrap()] {
            assert_eq!(read(bytes).unwrap(), text);
        }
        assert_eq!(read(b"").unwrap(), "");
        assert!(read(&[0xff, 0xfe, 0x00, 0xd8]).is_err(), "half of a character");
    }
}
