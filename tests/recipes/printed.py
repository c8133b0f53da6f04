"""Loads the recipes that fencepost prints, and checks their form."""

import ast
import inspect
import re
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).resolve().parents[2] / "crates/fencepost-report/src/recipe"
MARKER = "# printed from here\n"
# Begins a further line of a statement under `# Once:`.
CONTINUATION = "\n#       "
MAX_STATEMENTS = 26
# A terminal of 80 columns indents the code by two.
MAX_COLUMNS = 78

sys.path.append(str(FOLDER))


@dataclass(frozen=True)
class Program:
    """A job's function, and the statements that prepare the database for it."""

    function: Callable[..., None]
    once: tuple[str, ...] = ()


def names() -> set[str]:
    return {path.stem for path in FOLDER.glob("*.py")} - {"interfaces"}


def load(name: str, driver_errors: dict[str, type[Exception]]) -> Program:
    """Compiles a recipe. The driver's exceptions replace those of `interfaces.py`."""
    path = FOLDER / f"{name}.py"
    head, printed = path.read_text().split(MARKER)
    _, *imports = ast.parse(head).body
    assert all(isinstance(it, ast.Import | ast.ImportFrom) for it in imports), (
        f"{name} has code that is not printed"
    )
    lines = printed.splitlines()
    assert max(map(len, lines)) <= MAX_COLUMNS, f"{name} has a line that is too long"
    [definition] = ast.parse(printed).body
    assert isinstance(definition, ast.FunctionDef), f"{name} is not one function"
    statements = [node for node in ast.walk(definition) if isinstance(node, ast.stmt)]
    assert len(statements) <= MAX_STATEMENTS, f"{name} has too many statements"

    scope: dict[str, Any] = {}
    exec(compile(head + MARKER + printed, path, "exec", dont_inherit=True), scope)
    scope.update(driver_errors)
    unfolded = printed.replace(CONTINUATION, " ")
    once = re.findall(r"^# Once: (.+)$", unfolded, re.MULTILINE)
    return Program(scope[definition.name], tuple(once))


def parameters(program: Program) -> list[str]:
    return list(inspect.signature(program.function).parameters)
