# SPDX-License-Identifier: Apache-2.0
"""The simulator runs the kinds that it lists, and rejects arguments that it does not know."""
import subprocess

import pytest

from cairn_process import BUILD
from waiting import WAIT_SECONDS


def simulate(*arguments):
    return subprocess.run([BUILD / "tests/simulation/cairn_simulate", "--seeds", "0", *arguments], capture_output=True, text=True,
                          timeout=WAIT_SECONDS, check=False)


def test_accepts_every_listed_kind():
    kinds = simulate("--list-kinds").stdout.splitlines()
    assert {"node", "storage", "consumer-groups", "share-groups", "streams-groups"} <= set(kinds)
    for kind in kinds:
        assert f"0 {kind} seeds" in simulate("--kind", kind).stdout


@pytest.mark.parametrize("arguments, message", [
    (["--kind", "groups"], 'unknown kind "groups"'),
    (["--seed", "1"], 'unknown option "--seed"'),
    (["--kind"], "--kind requires a value"),
    (["--first", "1x"], '--first requires a non-negative integer, not "1x"'),
    (["--mutant", "X9"], 'unknown mutant "X9"'),
    (["--mutants", "G1,X9"], 'unknown mutant "X9"'),
    (["--mutants", ""], 'unknown mutant ""'),
    (["--mutants", "G1", "--mutant", "G1"], "cannot be combined"),
])
def test_rejects_invalid_arguments(arguments, message):
    result = simulate(*arguments)
    assert (result.returncode, result.stdout) == (2, "")
    assert message in result.stderr
