# SPDX-License-Identifier: Apache-2.0
"""The lock file of the conda environment, and what scripts/conda-environment installs. micromamba is a mock."""
import json
import operator
import os
import re
import shutil
import subprocess

import pytest

from cairn_process import ROOT
from waiting import WAIT_SECONDS

LOCK = "packaging/environment-linux-64.lock.yaml"
BOUNDS = {">=": operator.ge, "<": operator.lt, "=": lambda version, wanted: version[:len(wanted)] == wanted}
# The mock keeps the file that it is given. It then prints the plan of a dry run, if the test has one, and otherwise fails.
MICROMAMBA = 'for last; do :; done; cp "$last" given.yaml; echo "$CONDA_OVERRIDE_GLIBC" >glibc; cat plan.json'


def dependencies(file):
    return re.findall(r"^  - (\S+)", file.read_text(), re.MULTILINE)


def numbers(version):
    return [int(number) for number in re.findall(r"\d+", version)]


@pytest.fixture
def script(folder):
    for name in ("scripts/conda-environment", "packaging/environment.yaml", "packaging/lock_environment.py", LOCK):
        (folder / name).parent.mkdir(exist_ok=True)
        shutil.copy(ROOT / name, folder / name)
    (folder / "bin").mkdir()

    def run_on(machine, *options):
        for name, text in {"micromamba": MICROMAMBA, "uname": f"echo {machine}"}.items():
            (folder / "bin" / name).write_text(f"#!/bin/sh\n{text}\n")
            (folder / "bin" / name).chmod(0o755)
        return subprocess.run([folder / "scripts/conda-environment", *options], capture_output=True, text=True, timeout=WAIT_SECONDS,
                              env=os.environ | {"PATH": f"{folder / 'bin'}:{os.environ['PATH']}"}, check=False)
    return run_on


def test_the_lock_has_an_exact_package_for_each_requirement():
    exact = [re.fullmatch(r"([\w.-]+)==([\w.]+)=\w+\[sha256=[0-9a-f]{64}\]", line) for line in dependencies(ROOT / LOCK)]
    assert all(exact)
    versions = {match[1]: numbers(match[2]) for match in exact}
    for requirement in dependencies(ROOT / "packaging/environment.yaml"):
        name = re.match(r"[\w.-]+", requirement)[0]
        bounds = re.findall(r"([<>=!]+)([\d.]+)", requirement)
        is_met = name in versions and all(BOUNDS[sign](versions[name], numbers(bound)) for sign, bound in bounds)
        assert is_met, f"{LOCK} does not satisfy {requirement}: run scripts/conda-environment --lock"


def test_the_locked_packages_are_installed_and_never_replaced_by_others(script, folder):
    done = script("x86_64")
    assert (folder / "given.yaml").read_text() == (ROOT / LOCK).read_text()
    assert done.returncode == 1 and f"delete {LOCK}" in done.stderr


@pytest.mark.parametrize(("machine", "sysroot"), [("x86_64", "sysroot_linux-64=2.28"), ("aarch64", "sysroot_linux-aarch64=2.28")])
def test_an_architecture_without_a_lock_gets_the_newest_packages(script, folder, machine, sysroot):
    if machine == "x86_64":
        (folder / LOCK).unlink()
    script(machine)
    assert {sysroot, "cli11"} <= set(dependencies(folder / "given.yaml"))


def test_an_environment_is_outdated_once_the_lock_changes(script, folder):
    (folder / "build/conda").mkdir(parents=True)
    shutil.copy(ROOT / LOCK, folder / "build/conda/environment.yaml")
    assert script("x86_64").returncode == 0 and not (folder / "given.yaml").exists()
    (folder / LOCK).write_text("dependencies:\n  - fmt==13.0.0=h1_0\n")
    script("x86_64")
    assert dependencies(folder / "given.yaml") == ["fmt==13.0.0=h1_0"]


def test_a_refresh_solves_for_the_oldest_glibc_and_records_no_address(script, folder):
    packages = [{"name": name, "version": "1.2", "build": "h3_0", "sha256": "ab", "url": f"https://mirror.invalid/{name}"}
                for name in ("zstd", "fmt")]
    (folder / "plan.json").write_text(json.dumps({"actions": {"LINK": packages}}))
    assert script("x86_64", "--lock").returncode == 0
    assert "cli11" in dependencies(folder / "given.yaml") and (folder / "glibc").read_text() == "2.28\n"
    assert dependencies(folder / LOCK) == ["fmt==1.2=h3_0[sha256=ab]", "zstd==1.2=h3_0[sha256=ab]"]
    assert "mirror" not in (folder / LOCK).read_text()


def test_a_failed_refresh_keeps_the_lock(script, folder):
    assert script("x86_64", "--lock").returncode == 1
    assert (folder / LOCK).read_text() == (ROOT / LOCK).read_text()
