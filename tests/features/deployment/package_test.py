# SPDX-License-Identifier: Apache-2.0
"""Installs the packages of scripts/package into fresh Debian roots, and uses them as docs/INSTALL.md describes."""
import platform
import re
import shutil

import pytest
from packaged import cluster_produces_and_consumes, documents_are_complete

from cairn_process import ROOT, free_port, run
from debian_root import RELEASES, debian
from needs import skip
from waiting import WAIT_SECONDS

PACKAGES = ROOT / "build/packages"
CONTAINED = {"Boost", "fmt", "ISA-L"}
APT = "apt-get -y -qq --no-install-recommends"

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.seconds(300)]


@pytest.fixture
def packages():
    if not (PACKAGES / "SHA256SUMS").exists():
        skip("the packages are not built")
    return PACKAGES


@pytest.fixture(params=RELEASES)
def root(request, debootstrap, packages):
    """A fresh Debian with the packages in /tmp/packages."""
    if request.param < int(platform.freedesktop_os_release()["VERSION_ID"]):
        skip("the packages were built on a newer Debian")
    with debian(request.param) as fresh:
        shutil.copytree(packages, fresh.path / "tmp/packages")
        yield fresh


def test_the_checksums_match(packages):
    assert len(run("sha256sum", "--check", "--strict", "SHA256SUMS", cwd=packages).splitlines()) == 9


def test_archive_runs(root):
    root.shell(f"""
        apt-get update -qq && {APT} install libssl3
        mkdir /opt/cairn && tar -C /opt/cairn --strip-components=1 -xf /tmp/packages/*-$(uname -m).tar.gz""")
    documents_are_complete(root.path / "opt/cairn", CONTAINED)
    cluster_produces_and_consumes(root, "/opt/cairn/bin")


def with_service(root, port, commands):
    """Runs the commands beside a node that is started as the unit file says. The root has no running systemd."""
    unit = dict(re.findall(r"^(\w+)=(.*)", (root.path / "usr/lib/systemd/system/cairnd.service").read_text(), re.M))
    return root.shell(f"""
        setpriv --reuid {unit["User"]} --regid {unit["Group"]} --clear-groups env {unit["Environment"]} {unit["ExecStart"]} &
        export CAIRN_BOOTSTRAP=127.0.0.1:{port}
        cairn cluster health --wait {WAIT_SECONDS}
        {commands}
        kill $!
        wait $!""")


def test_deb_keeps_data_and_configuration(root):
    root.shell(f"apt-get update -qq && {APT} install /tmp/packages/*.deb")
    documents_are_complete(root.path / "usr", CONTAINED)
    cluster_produces_and_consumes(root, "/usr/bin")
    assert root.shell("stat -c '%U %G %a' /var/lib/cairn /etc/cairn").split() == "cairn cairn 750 root cairn 750".split()

    configuration, port = root.path / "etc/cairn/cairn.yaml", free_port()
    edited = configuration.read_text().replace(":9092", f":{port}").replace(":9093", f":{free_port()}")
    edited = edited.replace(":9404", f":{free_port()}")
    configuration.write_text(edited)
    with_service(root, port, "cairn topic create kept && seq 100 | cairn produce kept")
    assert (root.path / "var/lib/cairn/kept-0").is_dir()
    is_kept = "cairn consume kept --exit | cmp - <(seq 100)"

    root.shell(f"""
        dpkg-deb --raw-extract /tmp/packages/*.deb /tmp/next
        sed -i 's/^Version: .*/&+next/' /tmp/next/DEBIAN/control
        dpkg-deb -Znone --build /tmp/next /tmp/next.deb
        {APT} install /tmp/next.deb
        dpkg-query --show cairn | grep +next""")
    assert configuration.read_text() == edited
    with_service(root, port, is_kept)

    root.shell(f"{APT} remove cairn")
    assert not (root.path / "usr/bin/cairnd").exists() and configuration.read_text() == edited
    root.shell(f"{APT} purge cairn")
    assert not configuration.exists()
    root.shell(f"{APT} install /tmp/packages/*.deb")
    configuration.write_text(edited)
    with_service(root, port, is_kept)
