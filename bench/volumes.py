# SPDX-License-Identifier: Apache-2.0
"""File systems that a set-up creates for its servers: ext4 on a loop device. They need root."""

import contextlib
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

LIMITED_SIZE, SEPARATE_SIZE = 9 << 30, 5 << 30
LIMITS = {"write_bps_device": 125 << 20, "write_iops_device": 3000}
CONTROLLER = pathlib.Path("/sys/fs/cgroup/blkio")  # only its root group also limits write-back


def call(*command: object) -> str:
    return subprocess.run([str(word) for word in command], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


@contextlib.contextmanager
def mounted(image: pathlib.Path, path: pathlib.Path, *options: str) -> Iterator[pathlib.Path]:
    """Formats the image, and yields its device. `options` are those of losetup."""
    with contextlib.ExitStack() as stack:
        device = pathlib.Path(call("losetup", "--find", "--show", *options, image))
        stack.callback(call, "losetup", "--detach", device)
        call("mkfs.ext4", "-q", "-m", 0, "-E", "nodiscard,lazy_itable_init=0,lazy_journal_init=0", device)
        call("mount", device, path)
        stack.callback(call, "umount", path)
        yield device


@contextlib.contextmanager
def separate(path: pathlib.Path) -> Iterator[None]:
    """On the disk that holds `path`. With direct I/O the image has no dirty pages, so a flush of that disk's file system writes none."""
    with tempfile.NamedTemporaryFile(dir=path.parent, suffix=".image") as image:
        # A write to a block that is only allocated would also change the metadata of the outer file system.
        call("dd", "if=/dev/zero", f"of={image.name}", "bs=16M", f"count={SEPARATE_SIZE >> 24}", "oflag=direct", "status=none")
        with mounted(pathlib.Path(image.name), path, "--direct-io=on"):
            yield


@contextlib.contextmanager
def limited(path: pathlib.Path) -> Iterator[None]:
    """With the limits of a small rented volume. It is in memory, and has a cgroup limit on its device alone."""
    if not CONTROLLER.exists():
        raise RuntimeError(f"the limited volume needs root and the blkio controller of cgroup v1 at {CONTROLLER}")
    with contextlib.ExitStack() as stack:
        memory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="cairn-volume-")))
        call("mount", "-t", "tmpfs", "-o", f"size={LIMITED_SIZE}", "tmpfs", memory)
        stack.callback(call, "umount", "--lazy", memory)
        call("fallocate", "--length", LIMITED_SIZE, memory / "image")  # or the first server would pay for the pages
        device = stack.enter_context(mounted(memory / "image", path))
        number = pathlib.Path(f"/sys/block/{device.name}/dev").read_text().strip()
        for name, limit in LIMITS.items():
            setting = CONTROLLER / f"blkio.throttle.{name}"
            stack.callback(setting.write_text, f"{number} 0")
            setting.write_text(f"{number} {limit}")
        yield
