# SPDX-License-Identifier: Apache-2.0
"""A clone of the repository, for the tests of scripts that read its history."""
import os
import shutil
import subprocess

import pytest

from cairn_process import ROOT, run
from needs import skip
from waiting import WAIT_SECONDS


class Clone:
    def __init__(self, path):
        self.path = path

    def git(self, *words):
        return run("git", "-C", self.path, "-c", "user.name=test", "-c", "user.email=test@example.invalid", *words).strip()

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "-qm", "Change")
        return self.git("rev-parse", "HEAD")

    def script(self, name, *words, **variables):
        omitted = ("CAIRN_LINT_BASE", "CAIRN_FIRST_SEED", "CAIRN_SEED")
        environment = {name: value for name, value in os.environ.items() if name not in omitted} | variables
        return subprocess.run([self.path / "scripts" / name, *words], env=environment, capture_output=True, text=True, timeout=WAIT_SECONDS,
                              check=False)


@pytest.fixture
def clone(folder):
    """Its last commit has the scripts of this work tree."""
    if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", "ac03813"], capture_output=True, check=False).returncode != 0:
        skip("no git history")
    run("git", "clone", "--quiet", "--shared", ROOT, folder / "clone")
    shutil.copytree(ROOT / "scripts", folder / "clone/scripts", dirs_exist_ok=True)
    made = Clone(folder / "clone")
    made.commit()
    return made
