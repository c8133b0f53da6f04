#!/bin/sh
# Builds the client of fencepost-tokio into the folder bin.
set -e
cd "$(dirname "$0")"
cargo install --quiet --locked --debug --force --no-track --no-default-features --root . \
    --path ../../../crates/fencepost-tokio --example system_client
