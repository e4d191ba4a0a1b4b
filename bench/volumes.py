# SPDX-License-Identifier: Apache-2.0
"""A volume with the limits of a small rented one: ext4 on a loop device in memory, with a cgroup limit on that device alone."""

import contextlib
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

SIZE = 9 << 30
LIMITS = {"write_bps_device": 125 << 20, "write_iops_device": 3000}
CONTROLLER = pathlib.Path("/sys/fs/cgroup/blkio")  # only its root group also limits write-back


def call(*command: object) -> str:
    return subprocess.run([str(word) for word in command], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


@contextlib.contextmanager
def mounted_at(path: pathlib.Path) -> Iterator[None]:
    if not CONTROLLER.exists():
        raise RuntimeError(f"the limited volume needs root and the blkio controller of cgroup v1 at {CONTROLLER}")
    with contextlib.ExitStack() as stack:
        memory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="cairn-volume-")))
        call("mount", "-t", "tmpfs", "-o", f"size={SIZE}", "tmpfs", memory)
        stack.callback(call, "umount", "--lazy", memory)
        call("fallocate", "--length", SIZE, memory / "image")  # or the first server would pay for the pages
        device = pathlib.Path(call("losetup", "--find", "--show", memory / "image"))
        stack.callback(call, "losetup", "--detach", device)
        call("mkfs.ext4", "-q", "-m", 0, "-E", "nodiscard,lazy_itable_init=0,lazy_journal_init=0", device)
        call("mount", device, path)
        stack.callback(call, "umount", path)
        number = pathlib.Path(f"/sys/block/{device.name}/dev").read_text().strip()
        for name, limit in LIMITS.items():
            setting = CONTROLLER / f"blkio.throttle.{name}"
            stack.callback(setting.write_text, f"{number} 0")
            setting.write_text(f"{number} {limit}")
        yield
