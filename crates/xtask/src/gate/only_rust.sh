#!/bin/sh
# Cargo's runner for the tests that need only Rust. They find only the toolchain in PATH, so one that needs more fails everywhere.
# The test harness prints times only if RUSTC_BOOTSTRAP is set. The value names no crate, so it unlocks nothing in the compiler.
PATH="$(rustc --print sysroot)/bin" RUSTC_BOOTSTRAP=test_times exec "$@" -Z unstable-options --report-time
