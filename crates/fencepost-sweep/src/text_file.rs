//! Reads the text files that users write, in the encodings that their editors and shells use, up to a size limit.

use fencepost_scenario::MAX_FILE_BYTES;
use std::fs::File;
use std::io::{self, Error, ErrorKind, Read};
use std::path::Path;

/// A kind of file, and its size limit.
#[derive(Clone, Copy, Debug)]
pub struct TextFile {
    /// A noun with its article, for error messages.
    noun: &'static str,
    max_bytes: u64,
}

/// The first bytes of files that are mistaken for text.
const PACKED: [(&[u8], &str); 5] = [
    (b"PK\x03\x04", "a spreadsheet or a zip archive"),
    (b"\xd0\xcf\x11\xe0", "a spreadsheet or another office document"),
    (b"\x1f\x8b", "compressed with gzip"),
    (b"\x28\xb5\x2f\xfd", "compressed with zstd"),
    (b"\xfd7zXZ\0", "compressed with xz"),
];
/// The characters of Windows-1252 for the bytes from 0x80 to 0x9f. Its other bytes equal their code points.
const WINDOWS_1252: &str = "€\u{fffd}‚ƒ„…†‡ˆ‰Š‹Œ\u{fffd}Ž\u{fffd}\u{fffd}‘’“”•–—˜™š›œ\u{fffd}žŸ";
/// The number of bytes by which a device or a pipe is judged to be text.
const SAMPLE_BYTES: u64 = 4096;

impl TextFile {
    pub const SCENARIO: TextFile = TextFile::toml("a scenario");
    pub const ADVICE: TextFile = TextFile::toml("an advice file");
    pub const TRY: TextFile = TextFile::toml("a try file");
    pub const SYSTEM: TextFile = TextFile::toml("a system file");
    pub const CONFIG: TextFile = TextFile::toml("a configuration file");
    pub const APPLICATION: TextFile = TextFile { noun: "a file of an application", max_bytes: 1 << 24 };
    pub const PLAN: TextFile = TextFile { noun: "a plan", max_bytes: 1 << 28 };
    pub const RESULTS: TextFile = TextFile { noun: "a file of results", max_bytes: 1 << 28 };
    pub const LOG: TextFile = TextFile { noun: "a log", max_bytes: 1 << 30 };

    const fn toml(noun: &'static str) -> TextFile {
        TextFile { noun, max_bytes: MAX_FILE_BYTES as u64 }
    }

    /// Reads a file in UTF-8, UTF-16, UTF-32 or Windows-1252. Fails if it is too large, or is not text.
    pub fn read(self, path: impl AsRef<Path>) -> io::Result<String> {
        self.read_through(path.as_ref(), |file| Ok(Box::new(file)))
    }

    /// Like [`read`](TextFile::read), for a file that `unpack` may have to decompress.
    pub fn read_through(
        self,
        path: &Path,
        unpack: fn(File) -> io::Result<Box<dyn Read>>,
    ) -> io::Result<String> {
        let file = File::open(path)?;
        let (metadata, TextFile { noun, max_bytes }) = (file.metadata()?, self);
        if metadata.len() > max_bytes {
            return Err(invalid(format!(
                "{} bytes are too many for {noun}, which has at most {max_bytes}",
                metadata.len()
            )));
        }
        let (mut source, mut bytes) = (unpack(file)?.take(max_bytes + 1), Vec::new());
        source.by_ref().take(SAMPLE_BYTES).read_to_end(&mut bytes)?;
        // A device may never end. A real log may begin with zero bytes, after it was rotated by truncation.
        if !metadata.is_file() && bytes.contains(&0) && wide_encoding(&bytes).is_none() {
            return Err(invalid("it is not text".to_owned()));
        }
        source.read_to_end(&mut bytes)?;
        if bytes.len() as u64 > max_bytes {
            return Err(invalid(format!("it is too long for {noun}, which has at most {max_bytes} bytes")));
        }
        decode(bytes)
    }
}

fn invalid(why: String) -> Error {
    Error::new(ErrorKind::InvalidData, why)
}

/// Recognises UTF-16 and UTF-32, by a byte-order mark or by the zero bytes of ASCII. Returns the bytes in a code
/// unit, and whether the most significant one comes first.
fn wide_encoding(bytes: &[u8]) -> Option<(usize, bool)> {
    match bytes {
        [0xff, 0xfe, 0, 0, ..] => Some((4, false)),
        [0, 0, 0xfe, 0xff, ..] => Some((4, true)),
        [0xff, 0xfe, ..] | [1..=0x7f, 0, 1..=0x7f, 0, ..] => Some((2, false)),
        [0xfe, 0xff, ..] | [0, 1..=0x7f, 0, 1..=0x7f, ..] => Some((2, true)),
        _ => None,
    }
}

fn decode(bytes: Vec<u8>) -> io::Result<String> {
    if let Some((_, kind)) = PACKED.iter().find(|(start, _)| bytes.starts_with(start)) {
        return Err(invalid(format!("it is {kind}; save it as plain text")));
    }
    let mut text = match wide_encoding(&bytes) {
        Some((width, is_big_endian)) => of_wide(&bytes, width, is_big_endian).ok_or_else(|| {
            invalid(format!("it begins as UTF-{}, but does not go on so; save it as UTF-8", width * 8))
        })?,
        None => String::from_utf8(bytes).unwrap_or_else(|error| of_windows_1252(error.as_bytes())),
    };
    text.drain(..text.len() - text.trim_start_matches('\u{feff}').len());
    // DOS ends a file with Ctrl-Z, and classic Mac OS ends a line with CR.
    text.truncate(text.trim_end_matches('\u{1a}').len());
    Ok(if text.contains('\n') { text } else { text.replace('\r', "\n") })
}

fn of_wide(bytes: &[u8], width: usize, is_big_endian: bool) -> Option<String> {
    let append = |unit: u32, byte: &u8| unit << 8 | u32::from(*byte);
    let units = bytes.chunks_exact(width).map(|unit| match is_big_endian {
        true => unit.iter().fold(0, append),
        false => unit.iter().rev().fold(0, append),
    });
    match width {
        _ if !bytes.len().is_multiple_of(width) => None,
        2 => char::decode_utf16(units.map(|unit| unit as u16)).map(Result::ok).collect(),
        _ => units.map(char::from_u32).collect(),
    }
}

/// Keeps what is valid UTF-8, because files are often edited with more than one program.
fn of_windows_1252(bytes: &[u8]) -> String {
    let letter = |byte: &u8| WINDOWS_1252.chars().nth(usize::from(*byte) - 0x80).unwrap_or(char::from(*byte));
    bytes
        .utf8_chunks()
        .flat_map(|chunk| chunk.valid().chars().chain(chunk.invalid().iter().map(letter)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_the_same_in_every_encoding() {
        let text = "a = 'größer – 5 €'\nb = 1\n";
        let marked = format!("\u{feff}{text}");
        let mut files =
            vec![b"a = 'gr\xf6\xdfer \x96 5 \x80'\nb = 1\n\x1a".to_vec(), text.replace('\n', "\r").into()];
        for text in [text, &marked] {
            files.push(text.into());
            files.extend(
                [u16::to_le_bytes, u16::to_be_bytes]
                    .map(|bytes| text.encode_utf16().flat_map(bytes).collect()),
            );
        }
        files.extend(
            [u32::to_le_bytes, u32::to_be_bytes]
                .map(|bytes| marked.chars().map(u32::from).flat_map(bytes).collect()),
        );
        for bytes in files {
            assert_eq!(decode(bytes.clone()).unwrap(), text, "{bytes:?}");
        }
    }

    #[test]
    fn what_is_no_text_is_refused_with_its_cause() {
        for (bytes, cause) in [
            (&b"\xff\xfe\x00\xd8"[..], "UTF-16"),
            (b"\xff\xfea\0b", "UTF-16"),
            (b"PK\x03\x04", "spreadsheet"),
        ] {
            assert!(
                decode(bytes.to_vec()).is_err_and(|error| error.to_string().contains(cause)),
                "{bytes:?}"
            );
        }
    }

    #[test]
    fn the_limit_holds_for_a_source_without_an_end() {
        let small = Path::new(env!("CARGO_MANIFEST_DIR")).join("Cargo.toml");
        let error = TextFile::TRY.read_through(&small, |_| Ok(Box::new(io::repeat(b'#')))).unwrap_err();
        assert_eq!(error.to_string(), "it is too long for a try file, which has at most 1048576 bytes");
    }
}
