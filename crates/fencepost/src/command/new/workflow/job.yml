# Fails if a lock falls below the floors in its job file, or has smaller margins than before the change.
# Written by `fencepost new workflow job`; change it as you like.

name: lock margins

on:
  push:
    branches: [main, master]
  pull_request:

permissions:
  contents: read

jobs:
  margins:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          # With the history, to find the baseline.
          fetch-depth: 0
{{install}}
      - name: Measure the margins before this change
{{baseline}}
          if test -z "$base"; then
            echo "::notice::There is no baseline yet, so only the floors are checked."
            exit 0
          fi
          change=$(git rev-parse HEAD)
          git checkout --quiet --detach "$base"
          set -- {{files}}
          for job in "$@"; do
            before="fencepost-baseline/${job%.toml}"
            if ! test -f "$job"; then
              echo "::notice::$job is new, so only its floors are checked."
            # Exit codes up to 3 are results. A baseline that cannot run must not block the change that repairs it.
            elif ! { fencepost compare "$job" --out "$before" > /dev/null 2>&1 || test $? -le 3; }; then
              rm -rf "$before"
              echo "::warning::The earlier $job cannot be run, so only its floors are checked."
            fi
          done
          git checkout --quiet --force --detach "$change"
      - name: Check the margins
        run: |
          check() {
            name=${1%.toml}
            if test -d "fencepost-baseline/$name"; then set -- "$1" --against "fencepost-baseline/$name"; fi
            mkdir -p "$(dirname "fencepost-run/$name")"
            fencepost compare "$@" --format github --junit "fencepost-run/$name.xml" --out "fencepost-run/$name"
          }
          status=0
          set -- {{files}}
          for job in "$@"; do check "$job" || status=$?; done
          exit "$status"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: fencepost
          path: fencepost-run
