"""Tests the plug-in with the program that `FENCEPOST_BINARY` names."""

from pathlib import Path

import pytest

from fencepost import Fencepost

ATOMIC = ["redis-cli", "incr", "stock"]
RACY = ["sh", "-c", "redis-cli set stock $(($(redis-cli get stock) + 1))"]


def test_a_correct_program_passes_with_its_folder_and_variables(fencepost: Fencepost, tmp_path: Path) -> None:
    (tmp_path / "-try.toml").write_text('program = ["sh", "-c", "redis-cli incr $KEY"]')
    report = fencepost.check(
        file="-try.toml",
        cwd=tmp_path,
        env={"KEY": "sold"},
        faults=["none"],
        for_="4m",
        cold=False,
        floor=None,
    )
    assert "they change sold" in " ".join(report.split())


def test_damage_fails_with_its_story(fencepost: Fencepost) -> None:
    with pytest.raises(pytest.fail.Exception, match=r"(?s)found damage.*an update was lost.*w2 +reads stock"):
        fencepost.check(RACY, faults="none", verbose=True)


def test_an_unclear_result_fails(fencepost: Fencepost) -> None:
    with pytest.raises(pytest.fail.Exception, match=r"(?s)is unclear.*UNCLEAR"):
        fencepost.check(["sh", "-c", "redis-cli incr stock; exit 3"], faults="none")


def test_a_wrong_call_fails(fencepost: Fencepost) -> None:
    with pytest.raises(pytest.fail.Exception, match=r"(?s)code 254.*--re-quest"):
        fencepost.check(ATOMIC, re_quest="POST /buy")
    for program in ["redis-cli incr stock", []]:
        with pytest.raises(TypeError):
            fencepost.check(program)
