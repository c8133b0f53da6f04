# Runs the program in try.toml under pauses, lost replies and other faults.
# Written by `fencepost new workflow try`; change it as you like.

name: lock under faults

{{triggers}}

permissions:
  contents: read

jobs:
  faults:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
{{install}}
{{setup}}
      - name: Run the program under faults
        run: fencepost try try.toml --format github --html fencepost.html --junit fencepost.xml
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: fencepost
          path: |
            fencepost.html
            fencepost.xml
