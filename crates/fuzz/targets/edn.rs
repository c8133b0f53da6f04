//! Reads a history as EDN.
#![no_main]

mod judge;

use fencepost_history::read::Format;

libfuzzer_sys::fuzz_target!(|input: &[u8]| judge::judge(input, Some(Format::Edn)));
