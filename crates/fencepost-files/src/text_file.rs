//! Reads the text files that users write, up to a size limit. They are in UTF-8, or in UTF-16 with a byte-order mark.

use fencepost_model::bad_bytes::{CAUSE, HELP, MARK};
use fencepost_scenario::MAX_FILE_BYTES;
use std::fs::File;
use std::io::{self, Error, ErrorKind, Read};
use std::path::Path;
use toml_parser::lexer::TokenKind;

/// A kind of file, and its size limit.
#[derive(Clone, Copy, Debug)]
pub struct TextFile {
    /// A noun with its article, for error messages.
    noun: &'static str,
    max_bytes: u64,
    /// Whether it is TOML, whose comments may have any bytes.
    skips_comments: bool,
}

/// A text in which [`MARK`] stands for bytes that are not text.
#[derive(Debug)]
pub struct LossyText {
    pub text: String,
    /// `false` if each mark is a character of the file itself.
    pub has_bad_bytes: bool,
}

impl TextFile {
    pub const SCENARIO: TextFile = TextFile::toml("a scenario");
    pub const JOB: TextFile = TextFile::toml("a job file");
    pub const TRY: TextFile = TextFile::toml("a try file");
    pub const SYSTEM: TextFile = TextFile::toml("a system file");
    pub const CONFIG: TextFile = TextFile::toml("a configuration file");
    pub const APPLICATION: TextFile = TextFile::new("a file of an application", 1 << 24);
    pub const PLAN: TextFile = TextFile::new("a plan", 1 << 28);
    pub const RESULTS: TextFile = TextFile::new("a file of results", 1 << 28);
    pub const LOG: TextFile = TextFile::new("a log", 1 << 30);
    pub const OUTPUT: TextFile = TextFile::new("an output", 1 << 30);

    const fn new(noun: &'static str, max_bytes: u64) -> TextFile {
        TextFile { noun, max_bytes, skips_comments: false }
    }

    const fn toml(noun: &'static str) -> TextFile {
        TextFile { noun, max_bytes: MAX_FILE_BYTES as u64, skips_comments: true }
    }

    /// Fails if the file is too large, or has bytes that are not text outside its comments.
    pub fn read(self, path: impl AsRef<Path>) -> io::Result<String> {
        let LossyText { text, has_bad_bytes } = self.read_lossy(path)?;
        // UTF-16 without a byte-order mark is read as UTF-8 with zero bytes.
        let is_bad = |letter: char| letter == '\0' || has_bad_bytes && letter == MARK;
        let first = match self.skips_comments {
            true => find_outside_comments(&text, is_bad),
            false => text.find(is_bad),
        };
        let Some(offset) = first else { return Ok(text) };
        let line = text[..offset].matches('\n').count() + 1;
        Err(invalid(format!("line {line} {CAUSE}; {HELP}")))
    }

    /// Reads a file that is to be written again. Its comments have to be text too, or they would lose letters.
    pub fn read_to_edit(self, path: impl AsRef<Path>) -> io::Result<String> {
        TextFile { skips_comments: false, ..self }.read(path)
    }

    /// Reads a file of which only parts are used. The caller checks those parts for bad bytes.
    pub fn read_lossy(self, path: impl AsRef<Path>) -> io::Result<LossyText> {
        self.read_through(path.as_ref(), |file| Ok(Box::new(file)))
    }

    /// Like [`read_lossy`](TextFile::read_lossy), for a file that `unpack` may have to decompress.
    pub fn read_through(
        self,
        path: &Path,
        unpack: fn(File) -> io::Result<Box<dyn Read>>,
    ) -> io::Result<LossyText> {
        let file = File::open(path)?;
        let (metadata, TextFile { noun, max_bytes, .. }) = (file.metadata()?, self);
        if metadata.len() > max_bytes {
            return Err(invalid(format!(
                "{} bytes are too many for {noun}, which has at most {max_bytes}",
                metadata.len()
            )));
        }
        let mut bytes = Vec::new();
        unpack(file)?.take(max_bytes + 1).read_to_end(&mut bytes)?;
        if bytes.len() as u64 > max_bytes {
            return Err(invalid(format!("it is too long for {noun}, which has at most {max_bytes} bytes")));
        }
        let (text, _, has_bad_bytes) = encoding_rs::UTF_8.decode(&bytes);
        // Classic Mac OS ends a line with CR.
        let text = if text.contains('\n') { text.into_owned() } else { text.replace('\r', "\n") };
        Ok(LossyText { text, has_bad_bytes })
    }
}

fn invalid(why: String) -> Error {
    Error::new(ErrorKind::InvalidData, why)
}

/// The offset of the first such character in a TOML text.
fn find_outside_comments(text: &str, is_wanted: impl Fn(char) -> bool) -> Option<usize> {
    let tokens = toml_parser::Source::new(text).lex();
    let mut spans = tokens.filter(|token| token.kind() != TokenKind::Comment).map(|token| token.span());
    spans.find_map(|span| {
        let inside = text[span.start()..span.end()].find(&is_wanted)?;
        Some(span.start() + inside)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(bytes: &[u8]) -> tempfile::NamedTempFile {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, bytes).unwrap();
        file
    }

    fn utf_16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn a_text_is_the_same_in_every_encoding() {
        let text = "a = 'größer – 5 € \u{fffd}'\nb = 1\n";
        let marked = format!("\u{feff}{text}");
        for bytes in [
            text.into(),
            text.replace('\n', "\r").into(),
            utf_16(&marked, u16::to_le_bytes),
            utf_16(&marked, u16::to_be_bytes),
            marked.into_bytes(),
        ] {
            assert_eq!(TextFile::TRY.read(file(&bytes)).unwrap(), text, "{bytes:?}");
        }
    }

    #[test]
    fn bad_bytes_are_refused_with_their_line() {
        for (kind, bytes, line) in [
            (TextFile::TRY, &b"# caf\xe9\na = '# caf\xe9'\n"[..], 2),
            (TextFile::TRY, b"a = '''\n\n# caf\xe9'''\n", 3),
            (TextFile::TRY, b"\xff\xfea\0\n\0\x00\xd8", 2),
            (TextFile::TRY, &utf_16("# no mark\na = 1\n", u16::to_le_bytes), 2),
            (TextFile::PLAN, b"{\n\"a\": 1} # caf\xe9", 2),
        ] {
            let error = kind.read(file(bytes)).unwrap_err().to_string();
            assert!(error.starts_with(&format!("line {line} {CAUSE}")), "{bytes:?}: {error}");
        }
    }

    #[test]
    fn a_comment_may_have_bad_bytes_unless_it_is_written_again() {
        let file = file(b"a = 1 # caf\xe9\n");
        assert!(TextFile::TRY.read(&file).unwrap().starts_with("a = 1 #"));
        assert!(TextFile::TRY.read_to_edit(&file).is_err());
    }

    #[test]
    fn the_limit_holds_for_a_source_without_an_end() {
        let small = Path::new(env!("CARGO_MANIFEST_DIR")).join("Cargo.toml");
        let error = TextFile::TRY.read_through(&small, |_| Ok(Box::new(io::repeat(b'#')))).unwrap_err();
        assert_eq!(error.to_string(), "it is too long for a try file, which has at most 1048576 bytes");
    }
}
