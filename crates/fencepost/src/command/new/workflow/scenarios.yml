# Runs the scenarios in the folder `scenarios`, also the regression tests in `scenarios/regressions`.
# Fails if a result is unexpected, or if a lock is less safe or less useful than on the main branch.
# Written by `fencepost new workflow scenarios`; change it as you like.

name: lock scenarios

{{triggers}}

permissions:
  contents: read

jobs:
  scenarios:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # With the history, to find the baseline.
          fetch-depth: 0
{{install}}
      - name: Run the baseline
{{baseline}}
          if test -z "$base" || test -z "$(git ls-tree "$base" scenarios)"; then
            echo "::notice::There is no baseline yet, so only the expectations of the scenarios are checked."
            exit 0
          fi
          change=$(git rev-parse HEAD)
          git checkout --quiet --detach "$base"
          # Exit codes up to 3 are results. A baseline that cannot run must not block the change that repairs it.
          if ! { {{fencepost}} run scenarios --grid --out fencepost-baseline > /dev/null || test $? -le 3; }; then
            rm -rf fencepost-baseline
            echo "::warning::The baseline cannot be run, so only the expectations of the scenarios are checked."
          fi
          git checkout --quiet --force --detach "$change"
      - name: Run the scenarios
        run: |
          if test -d fencepost-baseline; then set -- --against fencepost-baseline; fi
          {{fencepost}} run scenarios --grid "$@" --format github --junit fencepost.xml --html fencepost.html --out fencepost-run
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: fencepost
          path: |
            fencepost.html
            fencepost.xml
            .fencepost
          # That folder has the baseline's version of each changed scenario, for `replay`.
          include-hidden-files: true
