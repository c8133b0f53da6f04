name: long

on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # A push runs only a sixth of the tests of real programs.
  whole-gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # The same machine as that of the gate in ci.yml.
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
      - run: bash .ci/run --all

  part:
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # The same machine as that of the gate in ci.yml.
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
      # Some tests build lock projects offline.
      - run: cargo fetch --locked
      - run: cargo xtask test --long --all --partition ${{ matrix.part }}/${{ strategy.job-total }}
