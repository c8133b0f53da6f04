name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests expect Debian 12's servers, and need ptrace and namespaces.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v6
        with:
          go-version-file: real/systems/go/go.mod
          cache: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - run: rustup component add rustfmt clippy
      - run: git config --system --add safe.directory "$PWD"
      - run: bash .ci/run

  simulator:
    strategy:
      matrix:
        os: [ubuntu-24.04, macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install 1.100 --profile minimal
      - run: cargo +1.100 check --locked -p fencepost --no-default-features
