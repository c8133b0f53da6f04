# Tests a lock that is written in Rust with fencepost.
# Written by `fencepost new workflow lock`; change it as you like.

name: lock

on:
  push:
    branches: [main, master]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
{{fencepost}}
      - name: Test the lock
        run: cargo test
      - name: Verify the lock
        run: cargo run --release -- verify --format github
