# SPDX-License-Identifier: Apache-2.0
"""scripts/check-toolchains, and the choice of a Python by scripts/pytest, with mocks of the programs."""
import shutil
import subprocess

import pytest

from cairn_process import ROOT, run
from waiting import WAIT_SECONDS

CURRENT = {"javac": "javac 25", "mvn": "Apache Maven 3.10.3 (4234abdc)", "node": "v26.15.1", "go": "go version go1.27.5 linux/amd64"}


def check(folder, versions, *programs):
    for tool in ("bash", "sed", "sort"):
        (folder / tool).symlink_to(shutil.which(tool))
    for name, version in versions.items():
        (folder / name).write_text(f"#!/bin/sh\necho '{version}'\n")
        (folder / name).chmod(0o755)
    done = subprocess.run([ROOT / "scripts/check-toolchains", *programs], capture_output=True, text=True, timeout=WAIT_SECONDS,
                          env={"PATH": str(folder)})
    return done.returncode, done.stderr


def test_current_and_later_versions_pass(folder):
    assert check(folder, CURRENT | {"go": "go version go1.100.0 linux/amd64"}) == (0, "")


@pytest.mark.parametrize(("program", "version", "message"), [
    ("javac", "javac 17.0.15", "JDK 25 or newer; found 17.0.15"),
    ("mvn", "Apache Maven 3.9.16", "Maven 3.10 or newer; found 3.9.16"),
    ("node", "v8.20.4", "Node.js 26 or newer; found 8.20.4"),
    ("go", "no version", "Go 1.27 or newer; found none")])
def test_an_older_or_unknown_version_is_named(folder, program, version, message):
    code, output = check(folder, CURRENT | {program: version})
    assert code == 1 and message in output and len(output.splitlines()) == 1, output


def test_only_the_named_programs_must_exist(folder):
    code, output = check(folder, {"node": CURRENT["node"]}, "node", "go")
    assert code == 1 and "Go 1.27 or newer; found none" in output and len(output.splitlines()) == 1, output


def test_an_unknown_program_is_rejected(folder):
    code, output = check(folder, CURRENT, "java")
    assert code == 2 and "unknown program java; use javac, mvn, node or go" in output, output


def install_python(folder, name, version):
    """A mock that prints its version instead of running pytest, and counts the environments that it creates."""
    (folder / name).write_text(f"""#!/bin/sh
case "$1 $2" in
  "-c "*) echo "$0" ;;
  "-m venv") rm -rf "$4" && mkdir -p "$4/bin" && echo {version} >>{folder}/created
    ln -s "$0" "$4/bin/python" && ln -s "$0" "$4/bin/python{version}" && ln -s {shutil.which("true")} "$4/bin/pip" ;;
  "-m pytest") echo {version} ;;
esac
""")
    (folder / name).chmod(0o755)


def test_pytest_uses_python3_until_the_wanted_version_is_installed(folder):
    wanted = (ROOT / ".python-version").read_text().strip()
    for tool in ("bash", "cat", "date", "dirname", "ln", "mkdir", "rm"):
        (folder / tool).symlink_to(shutil.which(tool))
    for name in ("scripts/pytest", "packaging/use_conda.bash", "tests/requirements.txt", ".python-version"):
        (folder / "project" / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, folder / "project" / name)  # the copy has no conda environment, whose Python would come first

    def used_version():
        return run(folder / "project/scripts/pytest", env={"PATH": str(folder), "CAIRN_TEST_CACHE": str(folder / "cache")}).strip()
    install_python(folder, "python3", "3.11")
    assert [used_version(), used_version()] == ["3.11", "3.11"]
    install_python(folder, f"python{wanted}", wanted)
    assert [used_version(), used_version()] == [wanted, wanted]
    assert (folder / "created").read_text().split() == ["3.11", wanted]
