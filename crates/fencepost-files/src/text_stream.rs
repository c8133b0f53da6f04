//! Reads text of any size, piece by piece.

use encoding_rs_io::DecodeReaderBytesBuilder;
use flate2::bufread::MultiGzDecoder;
use std::io::{self, BufRead, BufReader, Read};

const GZIP: &[u8] = &[0x1f, 0x8b];

/// Decompresses a source that begins like a gzip file, as rotated logs do.
pub fn unpacked<'a>(source: impl Read + 'a) -> io::Result<Box<dyn Read + 'a>> {
    let mut source = BufReader::with_capacity(1 << 16, source);
    let is_packed = source.fill_buf()?.starts_with(GZIP);
    Ok(if is_packed { Box::new(MultiGzDecoder::new(source)) } else { Box::new(source) })
}

/// Converts UTF-16 with a byte-order mark to UTF-8, and drops the mark. Other bytes pass unchanged.
pub fn decoded<R: Read>(source: R) -> impl Read {
    DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(source)
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::{Compression, read::GzEncoder};

    #[test]
    fn a_text_is_the_same_in_every_form() {
        let text = "größer 💡\r\n";
        let marked = format!("\u{feff}{text}");
        let [little, big] = [u16::to_le_bytes, u16::to_be_bytes]
            .map(|bytes| Vec::from_iter(marked.encode_utf16().flat_map(bytes)));
        let mut packed = Vec::new();
        GzEncoder::new(&little[..], Compression::fast()).read_to_end(&mut packed).unwrap();
        for bytes in [text.as_bytes(), marked.as_bytes(), &little, &big, &packed] {
            assert_eq!(io::read_to_string(decoded(unpacked(bytes).unwrap())).unwrap(), text);
        }
    }
}
