# Checks the settings in lock.toml, and whether a change makes the lock tolerate less.
# Written by `fencepost new workflow advice`; change it as you like.

name: lock settings

on:
  push:
    branches: [main, master]
  pull_request:

permissions:
  contents: read

jobs:
  settings:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          # With the history, to find the settings before this change.
          fetch-depth: 0
{{install}}
      - name: Get the settings before this change
{{baseline}}
          if test -z "$base" || ! git show "$base:./lock.toml" > before.toml 2> /dev/null; then
            echo "::notice::There are no earlier settings yet, so only the floor is checked."
            cp lock.toml before.toml
          # Exit codes up to 3 are results. Settings that cannot be read must not block the change that repairs them.
          elif ! { cmp -s lock.toml before.toml || fencepost advise before.toml > /dev/null 2>&1 || test $? -le 3; }; then
            echo "::warning::The earlier settings cannot be read, so only the floor is checked."
            cp lock.toml before.toml
          fi
      - name: Check the settings
        run: fencepost advise lock.toml --gate --against before.toml --format github
