//! Reads text files that may be gzipped.

use fencepost_sweep::text_stream::decoded;
use flate2::bufread::MultiGzDecoder;
use std::io::{self, BufRead, BufReader, Read};

const GZIP: &[u8] = &[0x1f, 0x8b];

/// Returns the text of a source in UTF-8, without a byte-order mark.
pub(crate) fn text_source<'a>(source: impl Read + 'a) -> io::Result<Box<dyn Read + 'a>> {
    let mut source = BufReader::with_capacity(1 << 16, source);
    if source.fill_buf()?.starts_with(GZIP) {
        return Ok(Box::new(decoded(MultiGzDecoder::new(source))));
    }
    Ok(Box::new(decoded(source)))
}
