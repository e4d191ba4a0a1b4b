# SPDX-License-Identifier: Apache-2.0
"""A fresh minimal Debian system in a temporary directory, created by debootstrap. Needs root. docker_engine.py imports this
module without pytest."""
import ast
import contextlib
import pathlib
import shutil
import subprocess
import sys
import tempfile

from cairn_process import CACHE, run

RELEASES = {12: "bookworm", 13: "trixie"}
OLDEST = 11  # that the mirror has; only the portable archive runs there
SUITES = {OLDEST: "bullseye", **RELEASES}
MIRROR = "http://deb.debian.org/debian"
SOURCES = """Types: deb
URIs: {mirror}
Suites: {suite} {suite}-updates
Components: main
Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg

Types: deb
URIs: {mirror}-security
Suites: {suite}-security
Components: main
Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg
"""
PIP_OPTIONS = ("index-url", "extra-index-url", "trusted-host", "proxy", "timeout", "default-timeout", "cert")
LEFT_OUT = ("usr/share/doc", "usr/share/man", "usr/share/locale", "var/cache/apt/archives", "var/lib/apt/lists")
# Runs in new mount and PID namespaces, so that no mount and no process outlives the command. The root becomes a mount
# point because tests inside it create mount namespaces of their own.
ENTER = """mount --bind "$0" "$0" && mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && mount --rbind /sys "$0/sys" &&
chroot "$0" env -i PATH=/usr/sbin:/usr/bin HOME=/root DEBIAN_FRONTEND=noninteractive bash -euo pipefail -c "$1" """


def archive_of(suite):
    """A tar file much like Debian's slim image. It is kept in the test cache."""
    kept = CACHE / f"{suite}-slim.tar"
    if kept.exists():
        return kept
    with tempfile.TemporaryDirectory(prefix="cairn-debootstrap-") as folder:
        root = pathlib.Path(folder) / "root"
        run("debootstrap", "--variant=minbase", suite, root, MIRROR, seconds=900)
        (root / "etc/apt/sources.list").write_text("")
        (root / "etc/apt/sources.list.d/debian.sources").write_text(SOURCES.format(mirror=MIRROR, suite=suite))
        for path in LEFT_OUT:
            shutil.rmtree(root / path, ignore_errors=True)
            (root / path).mkdir()
        CACHE.mkdir(parents=True, exist_ok=True)
        run("tar", "-C", root, "-cf", root.with_suffix(".tar"), ".", seconds=300)
        shutil.move(root.with_suffix(".tar"), kept)
    return kept


class Root:
    def __init__(self, path):
        self.path = path

    def shell(self, script, seconds=600):
        """Runs a script as root inside, and returns its output. The test fails if the script does."""
        done = subprocess.run(["unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-c", ENTER, self.path, script],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              errors="replace", timeout=seconds, check=False)
        assert done.returncode == 0, f"{script}\nended with {done.returncode}:\n{done.stdout[-8000:]}"
        return done.stdout

    def copy_micromamba(self):
        """With the host's CAs for it and for npm, because a minimal Debian has none."""
        shutil.copy(shutil.which("micromamba"), self.path / "usr/bin")
        shutil.copyfile("/etc/ssl/certs/ca-certificates.crt", self.path / "etc/host-ca.crt")
        (self.path / "root/.condarc").write_text("ssl_verify: /etc/host-ca.crt\n")
        (self.path / "root/.npmrc").write_text("cafile=/etc/host-ca.crt\n")

    def copy_pip_configuration(self):
        """Lets pip reach the host's package index. Of the host's configuration files and PIP_* variables, the variables win."""
        listed = (line.split("=", 1) for line in run(sys.executable, "-m", "pip", "config", "list").splitlines())
        host = {key: ast.literal_eval(value) for key, value in listed}
        options = {name: host[key] for section in ("global", "install", ":env:") for name in PIP_OPTIONS
                   if (key := f"{section}.{name}") in host}
        if "cert" in options:  # the package ca-certificates would overwrite the bundle at its usual path
            shutil.copyfile(options["cert"], self.path / "etc/pip-ca.crt")
            options["cert"] = "/etc/pip-ca.crt"
        file = self.path / "etc/pip.conf"
        file.touch(0o600)  # a URL may contain a password
        file.write_text("[global]\n" + "".join(f"{name} = {' '.join(value.split())}\n" for name, value in options.items()))


@contextlib.contextmanager
def debian(release):
    with tempfile.TemporaryDirectory(prefix=f"cairn-debian-{release}-") as folder:
        run("tar", "-C", folder, "-xf", archive_of(SUITES[release]), seconds=300)
        for name in ("etc/resolv.conf", "etc/hosts"):
            shutil.copyfile(f"/{name}", f"{folder}/{name}")
        yield Root(pathlib.Path(folder))
