# Runs a sweep in {{parts}} parts on GitHub Actions, and judges the whole.
# Written by `fencepost new sweep github`; change it as you like.

name: sweep

on:
  # Starts when somebody presses "Run workflow".
  workflow_dispatch:

permissions:
  contents: read

jobs:
  part:
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        part: [{{numbers}}]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
{{install}}
      # Exit codes up to 3 are results, which are judged together below.
      - name: Run the part
        run: |
          {{run}} \
            --partition ${{ matrix.part }}/{{parts}} --quiet --out part || test $? -le 3
      - uses: actions/upload-artifact@v7
        with:
          name: part-${{ matrix.part }}
          path: part
          overwrite: true

  whole:
    needs: part
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
{{install}}
      - uses: actions/download-artifact@v8
        with:
          pattern: part-*
          path: parts
      # If a part is missing, this says which one. "Re-run failed jobs" runs only that part again.
      - name: Join the parts and judge the whole
        run: fencepost merge parts --out whole --format github --junit junit.xml
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: whole
          path: |
            whole
            junit.xml
