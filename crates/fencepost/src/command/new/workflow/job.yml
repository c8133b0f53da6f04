# Fails if a lock falls below the floors in its job file, or has smaller margins than before the change.
# Written by `fencepost new workflow job`; change it as you like.

name: lock margins

{{triggers}}

permissions:
  contents: read

jobs:
  margins:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # With the history, to find the baseline.
          fetch-depth: 0
{{install}}
{{margins}}
