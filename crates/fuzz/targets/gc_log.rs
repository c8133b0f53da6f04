//! Reads a garbage collection log, or a list of pauses.
#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    fencepost_jobfile::parse_gc_log(input).lines();
});
