# SPDX-License-Identifier: Apache-2.0
"""Which way scripts/install-packages takes on systems other than Debian 12 and 13. apt and conda are mocks."""
import shutil
import subprocess

import pytest

from cairn_process import ROOT
from waiting import WAIT_SECONDS

UBUNTU, MINT, FEDORA = 'ID=ubuntu\nVERSION_ID="24.04"\nID_LIKE=debian', 'ID=linuxmint\nID_LIKE="ubuntu debian"', "ID=fedora"
LIBRARIES = """libspdlog-dev libfmt-dev libyaml-cpp-dev libcli11-dev zlib1g-dev liblz4-dev libzstd-dev libsnappy-dev libisal-dev libre2-dev
    libssl-dev nlohmann-json3-dev libkrb5-dev libpcre2-dev libcurl4-openssl-dev libpugixml-dev libprotobuf-dev libprotoc-dev"""
OFFERED = f"""clang-18 clang-19 clang-20 lld-19 libboost1.74-dev libboost1.83-dev cmake ninja-build pkgconf python3 esbuild libjs-chart.js
    git {LIBRARIES}""".split()
TOOLS = "bash cat comm dirname env grep rm sed sort touch".split()


def install(folder, system, offered=(), *options, has_conda=True, **variables):
    """The exit code and the output."""
    programs, scripts = folder / "bin", folder / "scripts"
    for made in (programs, scripts, folder / "build/conda"):
        made.mkdir(parents=True, exist_ok=True)
    shutil.copy(ROOT / "scripts/install-packages", scripts)
    (folder / "os-release").write_text(system + "\n")
    mocks = {programs / tool: f'exec {shutil.which(tool)} "$@"' for tool in TOOLS}
    mocks |= {programs / tool: "" for tool in ("cmake", "ninja", "pkg-config", "python3", "dpkg-query")}
    mocks |= {programs / "id": "echo 0", programs / "apt-get": 'echo "apt-get $*"',
              programs / "dpkg": '[ "$(printf "%s\\n" "$2" "$4" | sort -V | sed 1q)" = "$4" ]',
              programs / "apt-cache": f'printf "%s\\n" {" ".join(offered)} | grep "^$2"',
              scripts / "conda-environment": f'[ "$1" = --check ] || echo "conda environment"; exit {int(not has_conda)}'}
    for path, script in mocks.items():
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)
    done = subprocess.run([scripts / "install-packages", *options], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=WAIT_SECONDS, env={"PATH": str(programs), "CAIRN_OS_RELEASE": str(folder / "os-release"), **variables})
    return done.returncode, done.stdout


@pytest.mark.parametrize("system", [UBUNTU, MINT])
def test_apt_supplies_the_lowest_suitable_versions_and_omits_test_tools_that_it_lacks(folder, system):
    code, output = install(folder, system, OFFERED)
    installed = output.splitlines()[-1].split()
    assert code == 0 and installed[:2] == ["apt-get", "install"], output
    assert {"clang-19", "libboost1.83-dev", "git"} <= set(installed) and "xfsprogs" not in installed
    assert "apt does not offer xfsprogs" in output


@pytest.mark.parametrize("lacking", ["libboost1.83-dev", "libjs-chart.js"])
def test_conda_forge_supplies_everything_if_apt_lacks_a_requirement(folder, lacking):
    code, output = install(folder, UBUNTU, [name for name in OFFERED if name != lacking])
    assert code == 0 and "conda environment" in output and "apt-get install" not in output, output
    assert install(folder, UBUNTU, OFFERED) == (0, "conda environment\n"), "the build folder depends on the first choice"
    assert "apt-get install" in install(folder, UBUNTU, OFFERED, CAIRN_PACKAGES="apt")[1]


def test_a_system_without_apt_gets_conda_forge_or_else_the_requirements(folder):
    for options in ({"has_conda": False}, {"CAIRN_PACKAGES": "system"}):
        code, output = install(folder, FEDORA, **options)
        assert code == 0 and all(word in output for word in ("micromamba", "Clang 19", "g++ 16", "Boost 1.81", "docker compose")), output
    assert install(folder, FEDORA) == (0, "conda environment\n")


def test_unknown_options_and_ways_are_rejected(folder):
    assert install(folder, FEDORA, (), "--with-client")[0] == 2
    assert install(folder, FEDORA, CAIRN_PACKAGES="dnf")[0] == 2
