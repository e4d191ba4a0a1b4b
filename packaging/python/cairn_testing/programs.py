# SPDX-License-Identifier: Apache-2.0
"""Finds and runs the programs `cairn` and `cairnd`."""

from __future__ import annotations

import os
import pathlib
import shlex
import signal
import subprocess
import sys
from collections.abc import Sequence
from typing import NoReturn


class CairnError(RuntimeError):
    """A `cairn` command has failed. The message is the command's own."""


def program(name: str) -> pathlib.Path:
    """The wheel's copy, or the one in the folder CAIRN_PROGRAMS."""
    path = pathlib.Path(os.environ.get("CAIRN_PROGRAMS") or pathlib.Path(__file__).parent / "prefix/bin", name).absolute()
    if not os.access(path, os.X_OK):
        raise CairnError(f"{path} is missing or not executable; install the wheel, or set CAIRN_PROGRAMS to the folder of the programs")
    return path


def run_cairn(arguments: Sequence[str], home: pathlib.Path, variables: dict[str, str], stdin: str, timeout: float) -> str:
    """Ignores the user's variables, profiles and local cluster, which may lead to a real cluster."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("CAIRN_", "KAFKA_"))}
    environment.update(variables, XDG_CONFIG_HOME=str(home), XDG_DATA_HOME=str(home))
    command = shlex.join(["cairn", *arguments])
    try:
        done = subprocess.run([str(program("cairn")), *arguments], env=environment, input=stdin.encode(), capture_output=True,
                              timeout=timeout, check=False)
    except subprocess.TimeoutExpired:
        raise CairnError(f"`{command}` has not ended after {timeout:g} s") from None
    output = done.stdout.decode(errors="replace")
    if done.returncode != 0:
        message = done.stderr.decode(errors="replace").strip() or output.strip()
        raise CairnError(f"`{command}` failed with exit code {done.returncode}:\n{message}")
    return output


def become(name: str) -> NoReturn:
    try:
        path = program(name)
    except CairnError as error:
        sys.exit(f"{name}: {error}")
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)  # Python ignores it, and the program would inherit that
    os.execv(path, [str(path), *sys.argv[1:]])


def cairn() -> NoReturn:
    become("cairn")


def cairnd() -> NoReturn:
    become("cairnd")
