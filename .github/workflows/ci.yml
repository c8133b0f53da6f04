name: ci

on:
  push:
    branches: [main]
  pull_request:
  merge_group:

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
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version-file: real/systems/go/go.mod
          cache: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # Python comes from conda-forge, because setup-python has no build for Debian. So does Kubernetes' API server.
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: |
          micromamba create --yes --prefix /opt/python --override-channels --channel conda-forge python=3.15 pip
          echo /opt/python/bin >> "$GITHUB_PATH"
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
        with:
          persist-credentials: false
      - run: rustup toolchain install 1.100 --profile minimal
      - run: cargo +1.100 check --locked -p fencepost --no-default-features
