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
          # With the commit before this change, to compare the settings.
          fetch-depth: 2
{{install}}
      - name: Get the settings before this change
        run: git show HEAD^1:lock.toml > before.toml || cp lock.toml before.toml
      - name: Check the settings
        run: fencepost advise lock.toml --gate --against before.toml --format github
