# Tests a lock that is written in Rust with fencepost, runs its scenarios, and guards the margins of its job files.
# Written by `fencepost new workflow lock`; change it as you like.

name: lock

{{triggers}}

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # With the history, to find the baseline.
          fetch-depth: 0
{{fencepost}}
      - name: Test the lock
        run: cargo test
      - name: Verify the lock
        run: cargo run --release -- verify --format github
      - name: Run the scenarios and the kept regressions
        run: if test -d scenarios; then cargo run --release -- run scenarios --format github; fi
{{margins}}
