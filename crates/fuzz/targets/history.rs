//! Reads a history in any format.
#![no_main]

mod judge;

libfuzzer_sys::fuzz_target!(|input: &[u8]| judge::judge(input, None));
