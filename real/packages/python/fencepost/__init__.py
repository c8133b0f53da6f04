"""A pytest plug-in that runs `fencepost try`. Its fixture is called `fencepost`."""

import os
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from importlib import metadata
from pathlib import Path

import pytest

__all__ = ["Fencepost"]

StrPath = str | os.PathLike[str]
Option = StrPath | int | bool | Sequence[str | int] | None

_VERDICTS = {1: "fencepost found damage", 2: "the result of fencepost is unclear"}


class Fencepost:
    """Tests programs that start in the folder `root`."""

    def __init__(self, root: Path) -> None:
        self.root = root

    def check(
        self,
        program: Sequence[StrPath] = (),
        *,
        file: StrPath | None = None,
        cwd: StrPath = ".",
        env: Mapping[str, str] | None = None,
        **options: Option,
    ) -> str:
        """Fails the test unless all planned runs were done and none did damage. Returns the report.

        `program` is the start command, word by word. `file` is a try file, relative to `cwd`.
        `env` adds variables. The `options` are the keys of a try file, such as `request`, `before`
        and `faults`, with `_` for `-`, and `for_` for `for`.
        """
        if isinstance(program, str) or not (program or file):
            raise TypeError('check() needs `file`, or the program as a list: ["gunicorn", "shop.wsgi"]')
        try_file = [] if file is None else [os.path.join(".", file)]
        variables = {**os.environ, **(env or {})}
        # Programs of this virtual environment are found even if it is not activated.
        path = [os.path.dirname(sys.executable), variables.get("PATH", os.defpath)]
        result = subprocess.run(
            [_binary(), "try", *try_file, *_flags(options), "--", *program],
            cwd=self.root / cwd,
            env={**variables, "PATH": os.pathsep.join(path), "FENCEPOST_COMMAND": "fencepost"},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            errors="replace",
        )
        if result.returncode != 0:
            verdict = _VERDICTS.get(result.returncode, f"fencepost ended with code {result.returncode}")
            pytest.fail(f"{verdict}\n\n{result.stdout}", pytrace=False)
        return result.stdout


@pytest.fixture(scope="session")
def fencepost(pytestconfig: pytest.Config) -> Fencepost:
    """Runs a program in other orders and under faults, by default in pytest's root folder."""
    return Fencepost(pytestconfig.rootpath)


def _flags(options: Mapping[str, Option]) -> Iterator[str]:
    for key, value in options.items():
        flag = "--" + key.rstrip("_").replace("_", "-")
        for item in value if isinstance(value, Sequence) and not isinstance(value, str) else [value]:
            if item is not None and item is not False:
                yield flag if item is True else f"{flag}={item}"


def _binary() -> str:
    """Returns the program that `FENCEPOST_BINARY` names, or else the one from this wheel."""
    if named := os.environ.get("FENCEPOST_BINARY"):
        return named
    for file in metadata.files("fencepost") or []:
        if file.name == "fencepost" and Path(file.locate()).is_file():
            return str(file.locate())
    raise FileNotFoundError(
        "the wheel's program is missing: install the wheel again, or set FENCEPOST_BINARY"
    )
