# SPDX-License-Identifier: Apache-2.0
"""The host's systemd as the first process of new namespaces. Its root is an empty folder with the host's /usr, read-only, and its
only network is loopback. It knows none of the host's units, and cannot change the host's devices or kernel settings."""
import contextlib
import os
import pathlib
import re
import shlex
import subprocess

from cairn_process import CAIRN, CAIRND, ROOT, run
from needs import skip
from waiting import WAIT_SECONDS, wait_until

SYSTEMD = "/usr/lib/systemd/systemd"
UNITS = ("cairnd", "cairn-backup")
PATH = "/opt/cairn/bin:/usr/sbin:/usr/bin"
FILES = {"etc/passwd": "root:x:0:0::/root:/bin/sh\n", "etc/group": "root:x:0:\n", "etc/hosts": "127.0.0.1 localhost\n",
         "etc/os-release": "ID=test\n", "etc/machine-id": "", "opt/cairn/bin/cairn": "", "opt/cairn/bin/cairnd": "",
         # A program of the preset coverage would leave its counts in the service's private /tmp.
         "etc/systemd/system.conf": "[Manager]\nLogTarget=null\nShowStatus=no\nDefaultEnvironment=LLVM_PROFILE_FILE=/dev/null\n",
         **{f"etc/systemd/system/{name}.target": "[Unit]\nDefaultDependencies=no\n" for name in ("default", "sysinit", "basic")}}
BOOT = f"""mount --bind "$0" "$0" && cd "$0"
mkdir -p usr proc sys dev run old home root var/log var/lib/dpkg etc/cairn && mkdir -m 1777 tmp var/tmp
for name in bin sbin lib lib64; do ln -s usr/$name $name; done
mount --bind -o ro /usr usr && mount --bind -o ro "$1" opt/cairn/bin/cairn && mount --bind -o ro "$2" opt/cairn/bin/cairnd
mount -t proc proc proc && mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys && mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev && cp -a /dev/null /dev/zero /dev/random /dev/urandom dev && ln -s /proc/self/fd dev/fd
mkdir dev/pts && mount -t devpts -o newinstance devpts dev/pts && ln -s pts/ptmx dev/ptmx
pivot_root . old && umount --lazy /old && mount --make-rshared /
exec env -i container=test SYSTEMD_UNIT_PATH=/etc/systemd/system SYSTEMD_GENERATOR_PATH=/none SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/none \\
    setpriv --bounding-set -sys_module,-sys_time,-sys_rawio,-sys_boot {SYSTEMD}"""


def unit_file(unit, form):
    """As the Debian package or the archive has it, but for programs in /opt/cairn."""
    account = re.search(rf'cairn_install_service\({form} \S+\s+"?(.*?)"?\)', (ROOT / "cmake/package.cmake").read_text())
    assert account, form
    values = {"prefix": "/opt/cairn", "configuration": "/etc/cairn", "account": account[1].replace("\\n", "\n")}
    return re.sub(r"@(\w+)@", lambda name: values[name[1]], (ROOT / f"config/systemd/{unit}.service.in").read_text())


class Booted:
    def __init__(self, root, pid):
        self.root, self.pid = root, pid

    def shell(self, script, **options):
        return run("nsenter", "--target", self.pid, "--mount", "--pid", "--net", "--ipc", "--uts", "env", "-i", f"PATH={PATH}",
                   "CAIRN_BOOTSTRAP=127.0.0.1:9092", "bash", "-euc", script, **options)

    def cairn(self, *words, **options):
        return self.shell(shlex.join(["cairn", *map(str, words)]), **options)

    def write(self, path, text):
        (file := self.root / path.lstrip("/")).parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def install(self, form):
        """Returns what the package's script prints."""
        for unit in UNITS:
            self.write(f"/etc/systemd/system/{unit}.service", unit_file(unit, form) + f"[Service]\nStandardOutput=append:/var/log/{unit}\n")
        self.shell("systemctl daemon-reload")
        return self.shell("sh -s configure 0.3.0", stdin=(ROOT / "packaging/debian/postinst").read_text()) if form == "debian" else ""

    def override(self, unit, settings):
        self.write(f"/etc/systemd/system/{unit}.service.d/override.conf", f"[Service]\n{settings}\n")
        self.shell("systemctl daemon-reload")

    def log(self, unit):
        return file.read_text() if (file := self.root / "var/log" / unit).exists() else ""


@contextlib.contextmanager
def own_control_group():
    """A new one below that of this process."""
    mount = re.search(r"^\S+ (\S+) cgroup2 rw", pathlib.Path("/proc/mounts").read_text(), re.M)
    own = re.search(r"^0::/(.*)", pathlib.Path("/proc/self/cgroup").read_text(), re.M)
    if not mount or not own:
        skip("no writable cgroup v2")
    assert mount and own
    (group := pathlib.Path(mount[1]) / own[1] / f"cairn-systemd-{os.getpid()}").mkdir()
    try:
        yield group
    finally:
        wait_until(lambda: "populated 0" in (group / "cgroup.events").read_text(), "the end of the machine's processes")
        for path, _, _ in os.walk(group, topdown=False):
            os.rmdir(path)


@contextlib.contextmanager
def booted(root):
    if os.geteuid() != 0:
        skip("needs root")
    if not os.path.exists(SYSTEMD):
        skip("no systemd")
    root.mkdir(mode=0o755)
    for path, text in FILES.items():
        Booted(root, 0).write(path, text)
    unshare = ["unshare", "--mount", "--pid", "--net", "--ipc", "--uts", "--cgroup", "--fork", "--kill-child"]
    with own_control_group() as group, subprocess.Popen(
            ["sh", "-ec", 'echo $$ > "$0/cgroup.procs"; exec "$@"', group, *unshare, "sh", "-ec", BOOT, root, CAIRN, CAIRND],
            stdin=subprocess.DEVNULL) as parent:
        try:
            children = pathlib.Path(f"/proc/{parent.pid}/task/{parent.pid}/children")
            machine = Booted(root, int(wait_until(children.read_text, "the first process")))
            # Before pivot_root, a command in the namespaces would reach the host's files and systemd.
            wait_until(lambda: pathlib.Path(f"/proc/{machine.pid}/comm").read_text() == "systemd\n", "the start of systemd")
            wait_until(lambda: machine.shell("systemctl is-active default.target", check=False) == "active\n", "the boot")
            yield machine
            print(*map(machine.log, UNITS))  # pytest shows it if the test has failed
        finally:
            parent.kill()
            parent.wait(WAIT_SECONDS)
