"""Helps the scripts that show a bug without fencepost. `systems/libraries/show-bugs.sh` runs them."""

import sys
from collections.abc import Callable


def compare(harm: str, happens: Callable[[bool], bool]) -> None:
    """Runs an experiment without and with the way round. Exits unless only the first run does harm."""
    usual, careful = happens(False), happens(True)
    print(f"{harm}: {usual}; with the way round: {careful}")
    if not usual or careful:
        sys.exit("unexpected result")
