//! Decompresses the bodies of requests and responses.

use super::message::Head;
use flate2::read::{DeflateDecoder, MultiGzDecoder, ZlibDecoder};
use std::io::Read;

/// The largest size to which a body is decompressed.
const MAX_BYTES: u64 = 64 << 20;

/// Undoes each `Content-Encoding`. A body that cannot be decoded stays as it is.
pub fn decode(head: &Head, body: &[u8]) -> Vec<u8> {
    let declared = head.header("content-encoding").to_ascii_lowercase();
    // A gzip file holds the time at which it was made, so equal uploads would differ.
    let codings = if declared.is_empty() && body.starts_with(b"\x1f\x8b") { "gzip" } else { &declared };
    let decoded = codings.rsplit(',').try_fold(body.to_vec(), |bytes, coding| match coding.trim() {
        "" | "identity" => Some(bytes),
        "gzip" | "x-gzip" => read(MultiGzDecoder::new(&*bytes)),
        "deflate" => read(ZlibDecoder::new(&*bytes)).or_else(|| read(DeflateDecoder::new(&*bytes))),
        "br" => read(brotli_decompressor::Decompressor::new(&*bytes, 4096)),
        "zstd" => {
            let mut rest = &*bytes;
            read(ruzstd::decoding::StreamingDecoder::new(&mut rest).ok()?).filter(|_| rest.is_empty())
        }
        _ => None,
    });
    decoded.unwrap_or_else(|| body.to_vec())
}

fn read(decoder: impl Read) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    (decoder.take(MAX_BYTES).read_to_end(&mut bytes).ok()? < MAX_BYTES as usize).then_some(bytes)
}
