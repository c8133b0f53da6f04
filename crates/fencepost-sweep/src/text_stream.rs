//! Reads text of any size, piece by piece.

use encoding_rs_io::DecodeReaderBytesBuilder;
use std::io::Read;

/// Converts UTF-16 with a byte-order mark to UTF-8, and drops the mark. Other bytes pass unchanged.
pub fn decoded<R: Read>(source: R) -> impl Read {
    DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(source)
}
