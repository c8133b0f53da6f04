#!/usr/bin/env python3
"""Records the interface of a release: `record.py BINARY CHECKOUT FOLDER`.

Writes FOLDER/command-line.txt, and the JSON output of every check in FOLDER/checks.toml that has `fields`.
release.rs describes the other steps of adding a release.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

BINARY, CHECKOUT, RELEASE = (Path(argument).resolve() for argument in sys.argv[1:])
ENVIRONMENT = {**os.environ, "FENCEPOST_COMMAND": "fencepost", "NO_COLOR": "1"}
# Commands that `--help` does not list.
HIDDEN = ["man", "worker", "survey"]
# A flag without a list of possible values is recorded with the first of these that it accepts.
VALUES = ["2", "2s", "1/2", "w1:9:31s", "w1:9", "w1:9:kill", "pause.hold", "pause.hold=300ms", "pause", "mutex",
          "exclusive-grant", "ttl", "flash-sale", "who=pod", "acquired=got", "ms", "UTC", "dmy", "times",
          "(?<who>.+):(?<acquired>got):(?<lock>.+)"]


def run(words: list[str], folder: Path | str = RELEASE) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BINARY, *words], cwd=folder, env=ENVIRONMENT, capture_output=True, text=True)


def accepts(line: str) -> bool:
    return run([*line.split(), "--help"]).returncode == 0


def entries(command: str) -> Iterator[tuple[list[str], bool, list[str]]]:
    """Yields each argument and flag in the help: its names, whether it takes a value, and its values."""
    for entry in re.split(r"\n(?= {2,6}[-<\[])", run([command, "--help"]).stdout)[1:]:
        text = " ".join(entry.split())
        listed = re.search(r"\[possible values: ([^]]*)]", text)
        described = re.findall(r"(?m)^ +- ([\w-]+)", entry)
        flag = re.match(r"(?:(-\w), )?(--[\w-]+)( <)?", text)
        names = [name for name in flag.group(1, 2) if name] if flag else []
        yield names, bool(flag and flag[3]), listed[1].split(", ") if listed else described


def command_lines() -> Iterator[str]:
    words = re.findall(r"[a-z]+", run(["--help"]).stdout)
    yield from ["-h", "-V", "--version"]
    for command in filter(accepts, dict.fromkeys(words + HIDDEN)):
        yield command
        for names, takes_value, values in entries(command):
            if not names:
                yield from (f"{command} {value}" for value in values)
            for name in names:
                if takes_value:
                    found = [line for value in values or VALUES if accepts(line := f"{command} {name} {value}")]
                    assert found, f"add a value for `{command} {name}` to VALUES"
                    yield from found if values else found[:1]
                elif name not in ("-h", "--help"):
                    yield f"{command} {name}"


def documented_commands() -> Iterator[str]:
    """Yields the commands of the manual, without what they pass to another program. Placeholders rule some out."""
    for page in sorted([*CHECKOUT.glob("README.md"), *CHECKOUT.glob("docs/*.md"), *CHECKOUT.glob("real/README.md"),
                        *CHECKOUT.glob("real/docs/*.md")]):
        for command in re.findall(r"(?m)(?:^|^\$ |`)fencepost ([^`#|>\n]+)", page.read_text()):
            line = " ".join(command.split(" -- ")[0].split())
            if re.fullmatch(r"[\w ./@=:,*-]+", line) and accepts(line):
                yield line


def record_output(check: dict[str, Any]) -> None:
    with tempfile.TemporaryDirectory() as folder:
        shutil.copytree(RELEASE / "files", folder, dirs_exist_ok=True)
        for archive in Path(folder).glob("*.tar.gz"):
            shutil.unpack_archive(archive, folder)
        for source, target in check.get("copy", {}).items():
            Path(folder, target).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(Path(folder, source), Path(folder, target))
        result = run(check["run"].replace("{fencepost}", str(BINARY)).split(), folder)
        output = Path(folder, check["writes"]).read_text() if "writes" in check else result.stdout
    if result.returncode != check.get("exit", 0):
        print(f"`{check['run']}` ends with {result.returncode}\n{result.stderr}", file=sys.stderr)
    if "fields" in check:
        (RELEASE / "json").mkdir(exist_ok=True)
        (RELEASE / "json" / check["fields"]).write_text(output.replace(str(BINARY), "fencepost"))


LINES = dict.fromkeys([*command_lines(), *documented_commands()])
(RELEASE / "command-line.txt").write_text("".join(f"{line}\n" for line in LINES))
for check in tomllib.loads((RELEASE / "checks.toml").read_text())["check"]:
    record_output(check)
