# SPDX-License-Identifier: Apache-2.0
"""A real file system on a device that can lose power, hang, flush slowly and fail reads. loop_disk_server.py serves an image as one
FUSE file, and a loop device mounts that file in a private mount namespace. The benchmarks use this module too, without pytest."""
import contextlib
import fcntl
import functools
import json
import os
import pathlib
import random
import shutil
import struct
import subprocess

import mounts
from cairn_process import run

SYSTEM_PYTHON = "/usr/bin/python3"  # it sees Debian's python3-pyfuse3
SERVER = pathlib.Path(__file__).with_name("loop_disk_server.py")
MIB = 1 << 20
FIBMAP, BLOCK = 1, 4096
SMALLEST_XFS = 320 * MIB
# ext4 gets no reserve for root, and no initialization in the background.
FORMAT_OPTIONS = {"ext4": ["-b", "4096", "-m", "0", "-E", "lazy_itable_init=0"], "xfs": [], "btrfs": []}


def mkfs(file_system):
    return shutil.which(f"mkfs.{file_system}", path=f"{os.environ['PATH']}:/usr/sbin:/sbin")


def can_open(device):
    with contextlib.suppress(OSError), open(device, "r+b", buffering=0):
        return True
    return False


@functools.cache
def why_unavailable(file_system):
    """What this machine lacks for a LoopDisk, or None."""
    if not mounts.private_mounts():
        return "faulty disks need root"
    if not can_open("/dev/loop-control") or not can_open("/dev/loop0"):
        return "no loop devices"
    if not can_open("/dev/fuse"):
        return "no FUSE"
    if not os.path.exists(SYSTEM_PYTHON) or subprocess.run([SYSTEM_PYTHON, "-c", "import pyfuse3"], capture_output=True).returncode:
        return "no python3-pyfuse3: run scripts/install-packages"
    if not mkfs(file_system):
        return f"no mkfs.{file_system}: run scripts/install-packages"
    is_loaded = file_system in pathlib.Path("/proc/filesystems").read_text().split()
    if not is_loaded and not any(pathlib.Path("/lib/modules", os.uname().release).glob(f"kernel/fs/{file_system}")):
        return f"the kernel has no {file_system}"
    return None


class LoopDisk:
    """A file system at `root`, whose image is in a directory beside it. The loop device is detached with the last unmount."""
    roots = set()  # of all open disks
    environment = None  # of a node on this disk

    def __init__(self, root, file_system, size=SMALLEST_XFS):
        if why := why_unavailable(file_system):
            raise RuntimeError(why)
        self.root, self.file_system, self.server = root, file_system, None
        files = root.with_name(f"{root.name}.device")
        self.image, self.saved, self.served = files / "image", files / "snapshot", files / "fuse"
        self.ballast = root / ".ballast"
        with contextlib.ExitStack() as on_failure:
            on_failure.callback(self.close)
            self.root.mkdir(parents=True)
            self.served.mkdir(parents=True)
            self.format(size)
            self.serve()
            self.mount()
            with contextlib.suppress(FileNotFoundError):
                (root / "lost+found").rmdir()  # Kafka rejects it in a log directory
            run("sync", "--file-system", root)
            on_failure.pop_all()

    def hang(self):
        """No read, write or flush completes until recover()."""
        self.call("hang")

    def delay_flushes(self, seconds):
        self.call("delay_flushes", seconds)

    def break_sector(self, path, offset):
        """On ext4 or XFS: every read of the sector at this offset of the file fails."""
        with open(path, "rb") as file:
            [block] = struct.unpack("i", fcntl.ioctl(file, FIBMAP, struct.pack("i", offset // BLOCK)))
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        assert block, f"{path} has no block at {offset}"
        self.call("break_sector", block * BLOCK + offset % BLOCK)

    def recover(self):
        self.call("recover")

    def cut_power(self):
        """The device hangs in the middle of a flush. Next, send SIGKILL to the node, and call recover() so that it can exit."""
        self.call("cut_power")

    def restore_power(self, keep=0.0):
        """After recover() and the exit of the node. Each unflushed sector survives with the probability `keep`."""
        run("umount", self.root)
        seed = random.getrandbits(32)
        writes = self.call("restore_power", keep, seed)
        print(f"power loss at {self.root}: {writes} unflushed writes, keep={keep}, seed={seed}")
        self.mount()

    def snapshot(self):
        """As of a volume in use: without the data that is only in the page cache."""
        self.hang()
        run("cp", "--sparse=always", self.image, self.saved)
        self.recover()

    def restore_snapshot(self):
        """After the node has exited."""
        run("umount", self.root)
        self.call("restore_power", 1, 0)  # empties the server's list of unflushed writes
        run("cp", "--sparse=always", self.saved, self.image)
        self.mount()

    def fill(self, leave=0):
        """Takes all free space except `leave` bytes."""
        mounts.fill(self.ballast)
        os.truncate(self.ballast, self.ballast.stat().st_size - leave)
        with open(self.ballast, "rb") as file:
            os.fsync(file.fileno())  # the disk is still full after a power loss

    def free_bytes(self):
        return shutil.disk_usage(self.root).free

    def close(self):
        if self.server is None:
            return
        with contextlib.suppress(OSError):
            self.recover()
        mounts.detach(self.root)
        mounts.detach(self.served)
        self.roots.discard(self.root)
        self.server.kill()
        self.server.wait()
        self.server = None

    def format(self, size):
        with open(self.image, "wb") as image:
            image.truncate(size)
        run(mkfs(self.file_system), "-q", *FORMAT_OPTIONS[self.file_system], self.image)

    def serve(self):
        # In its own session it outlives Ctrl-C, which must not fail the device before the nodes have been killed.
        self.server = subprocess.Popen([SYSTEM_PYTHON, "-B", SERVER, self.image, self.served, *self.roots], text=True,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)
        self.roots.add(self.root)
        self.response()

    def mount(self):
        run("mount", "-t", self.file_system, "-o", "loop", self.served / "disk", self.root)

    def call(self, *words):
        print(json.dumps(words), file=self.server.stdin, flush=True)
        return self.response()

    def response(self):
        if not (line := self.server.stdout.readline()):
            raise OSError(f"the server of {self.image} has exited")
        return json.loads(line)
