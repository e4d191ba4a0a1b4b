# SPDX-License-Identifier: Apache-2.0
"""The README's two commands on a fresh Debian 12 and 13, from a clone of the last commit. Every build starts with an empty
cache, so this takes hours. Debian 11 lacks the libraries, so it takes everything from conda-forge. Select one release with `-k 12`."""
import shutil
import time

import pytest

from cairn_process import ROOT, run
from debian_root import OLDEST, SUITES, debian
from needs import skip

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.seconds(7200), pytest.mark.usefixtures("debootstrap")]


@pytest.mark.parametrize("release", SUITES)
def test_the_readme_commands_work_on_a_fresh_debian(release):
    if release == OLDEST and not shutil.which("micromamba"):
        skip("no micromamba")
    with debian(release) as root:
        if release == OLDEST:
            root.copy_micromamba()
        root.copy_pip_configuration()  # scripts/test installs pytest from PyPI
        run("git", "clone", "--quiet", ROOT.as_uri(), root.path / "root/cairn")
        commands = {"scripts/quickstart": "none lost, none twice", "scripts/test": "tests passed"}
        for command, expected in commands.items():
            began = time.monotonic()
            output = root.shell(f"cd /root/cairn && {command}", seconds=5400)
            assert expected in output, output[-4000:]
            print(f"ok on Debian {release} after {(time.monotonic() - began) / 60:.0f} min: {command}", flush=True)
            print("".join(line for line in output.splitlines(keepends=True) if line.startswith("FLAKY")), end="")
