# Runs the program in try.toml under pauses, lost replies and other faults, in {{parts}} parts.
# Written by `fencepost new workflow try`; change it as you like.

name: lock under faults

{{triggers}}

permissions:
  contents: read

jobs:
  part:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        part: [{{numbers}}]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
{{install}}
{{setup}}
      # Exit codes up to 2 are results, which are judged together below.
      - name: Run the part
        run: fencepost try try.toml --partition ${{ matrix.part }}/{{parts}} --out fencepost-part || test $? -le 2
      - uses: actions/upload-artifact@v7
        with:
          name: fencepost-part-${{ matrix.part }}
          path: fencepost-part
          overwrite: true

  faults:
    needs: part
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
{{install}}
      - uses: actions/download-artifact@v8
        with:
          pattern: fencepost-part-*
          path: fencepost-parts
      # If a part is missing, this says which one. "Re-run failed jobs" runs only that part again.
      - name: Join the parts and judge the whole
        run: fencepost merge fencepost-parts --out fencepost-whole --format github --junit fencepost.xml
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: fencepost
          path: |
            fencepost-whole
            fencepost.xml
          overwrite: true
